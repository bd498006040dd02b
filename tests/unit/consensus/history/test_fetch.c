/* The real fetch, supply and run_check under a simulated clock and network, with peers that lie. */
#include <stdlib.h>

#include "consensus/history/history.h"
#include "proto/proto.h"
#include "tests/lib/short.h"
#include "tests/unit/proto/epoch_world.h"
#include "tests/unit/unit.h"

#define LAST    24u
#define PEERS   4u
#define STEP_US 50000u

enum conduct { HONEST, SILENT, DOWN, UNREADABLE, FORGING, PADDING, SHIFTING, GARBLING, CONDUCTS };

struct peer {
    enum conduct conduct;
    struct range held;
    uint64_t run_max; /* it cannot read more pre-blocks at once */
    uint64_t delay_us;
    uint64_t open_us; /* added to the first read of each run */
    bool is_cut;      /* the last byte of each answer never arrives */
    struct supply supply;
    uint64_t reading; /* index; 0: none */
    uint64_t read_us;
    uint32_t questions;
};

static struct {
    uint64_t random;
    uint64_t now_us;
    struct peer peers[PEERS];
    struct fetch fetch;
    struct ranges lacking[NAMESPACES_MAX];
    bool is_valid; /* the run that is being stored */
    uint32_t refused;
    bool has_digests;  /* of the batches, so the fetch needs no anchor */
    struct range lost; /* no peer can read these */
} world;

static struct lineage *lineage;
static struct buffer *items[LAST + 1];
static struct preblock headers[LAST + 1];

static struct buffer *copy_of(struct bytes bytes, size_t spare)
{
    struct buffer *buffer = buffer_new(bytes.len + spare);

    memset(buffer->data, 0, bytes.len + spare);
    memcpy(buffer->data, bytes.data, bytes.len);
    buffer->len = bytes.len + spare;
    return buffer;
}

static struct preblock header_of(struct bytes item)
{
    struct preblock header;
    struct subdag subdag;

    assert_int_equal(subdag_open(&subdag, item), OK);
    struct reader reader = reader_make(subdag.preblock_header.data, subdag.preblock_header.len);
    preblock_decode(&header, &reader);
    return header;
}

static void find_anchor(void *context, uint64_t index)
{
    struct digest digest;

    (void)context;
    preblock_digest(&digest, &headers[index]);
    if (world.has_digests)
        fetch_without_anchor(&world.fetch);
    else
        fetch_set_anchor(&world.fetch, &digest, world.now_us);
}

static void send_question(void *context, authority_t at, struct bytes body)
{
    struct peer *peer = &world.peers[at];

    (void)context;
    assert_int_not_equal(peer->conduct, DOWN);
    peer->questions++;
    if (peer->conduct != SILENT) assert_true(supply_receive(&peer->supply, PEERS, body));
}

static void take_run(void *context,
                     struct buffer *bytes,
                     struct range asked,
                     const struct digest *anchor)
{
    static struct run run;
    struct error_line error;
    struct digest own;

    (void)context;
    assert_int_equal(anchor == NULL, world.has_digests);
    preblock_digest(&own, &headers[asked.end - 1]);
    if (anchor == NULL) anchor = &own;
    world.is_valid = run_check(&run, (struct bytes){bytes->data, bytes->len}, asked, anchor,
                               lineage, &error) == OK;
    world.refused += !world.is_valid;
    for (uint64_t i = 0; world.is_valid && i < range_size(run.range); i++) {
        const uint64_t index = run.range.end - 1 - i;
        const struct preblock header = header_of(run.items[i]);

        assert_int_equal(header.index, index);
        assert_int_equal(header.timestamp, headers[index].timestamp);
        assert_int_equal(run.items[i].len, items[index]->len);
    }
    if (world.is_valid) ranges_remove(world.lacking, run.range);
    buffer_unref(bytes);
}

static enum supply_read begin_read(void *context, uint64_t index)
{
    struct peer *peer = context;

    if (!range_has(peer->held, index)) return SUPPLY_NOT_HELD;
    if (peer->conduct == UNREADABLE || peer->supply.count == peer->run_max ||
        range_has(world.lost, index))
        return SUPPLY_UNREADABLE;
    peer->reading = index;
    peer->read_us = world.now_us + peer->delay_us + (peer->supply.count == 0 ? peer->open_us : 0);
    return SUPPLY_READING;
}

static void send_answer(void *context, authority_t to, struct bytes body)
{
    const struct peer *peer = context;
    struct buffer *copy = copy_of(body, 0);

    assert_int_equal(to, PEERS);
    copy->len -= peer->is_cut;
    if (peer->conduct == GARBLING) {
        const size_t reach = unit_random_below(&world.random, 2) ? body.len : u64_min(body.len, 24);

        copy->data[1 + unit_random_below(&world.random, reach - 1)] ^=
            (uint8_t)unit_random(&world.random);
    }
    (void)fetch_receive(&world.fetch, (authority_t)(peer - world.peers),
                        (struct bytes){copy->data, copy->len}, world.now_us);
    buffer_unref(copy);
}

/* A forgery has a valid certificate, as retired keys can make. Padding is an unknown field of 2^19 bytes. */
static struct buffer *item_of(const struct peer *peer, uint64_t index)
{
    static const uint8_t unknown_field[] = {15 << 3 | 2, 0x80, 0x80, 0x20};
    struct preblock forged = headers[index];

    forged.timestamp += 1000;
    if (peer->conduct == FORGING) return copy_of(epoch_item(forged, 0, 0), 0);
    if (peer->conduct == SHIFTING) return buffer_ref(items[index % LAST + 1]);
    if (peer->conduct != PADDING) return buffer_ref(items[index]);
    struct buffer *padded = copy_of((struct bytes){items[index]->data, items[index]->len},
                                    sizeof unknown_field + (1u << 19));
    memcpy(padded->data + items[index]->len, unknown_field, sizeof unknown_field);
    return padded;
}

static void run_for(uint64_t seconds)
{
    for (const uint64_t end_us = world.now_us + seconds * 1000000u;
         world.now_us < end_us && world.lacking->count > 0; world.now_us += STEP_US) {
        struct fetch_peers peers = {.count = PEERS};

        for (authority_t at = 0; at < PEERS; at++) {
            struct peer *peer = &world.peers[at];

            if (peer->conduct != DOWN) authority_set_add(&peers.reachable, at);
            if (peer->reading > 0 && world.now_us >= peer->read_us) {
                struct buffer *item = item_of(peer, peer->reading);
                struct rope *rope = rope_of(item);

                peer->reading = 0;
                supply_add(&peer->supply, rope, world.now_us);
                rope_unref(rope);
                buffer_unref(item);
            }
            (void)supply_step(&peer->supply, world.now_us);
        }
        if (world.fetch.phase == FETCH_STORING)
            fetch_stored(&world.fetch, world.is_valid, world.now_us);
        fetch_step(&world.fetch, world.lacking, &peers, world.now_us);
    }
}

static void change_committee(void)
{
    fetch_reset(&world.fetch);
    for (uint32_t i = 0; i < PEERS; i++)
        supply_reset(&world.peers[i].supply);
}

/* All peers behave alike and hold everything. This member lacks everything. */
static void begin(enum conduct conduct)
{
    change_committee();
    memset(&world, 0, sizeof world);
    world.fetch.options = (struct fetch_options){find_anchor, send_question, take_run, NULL};
    ranges_add(world.lacking, (struct range){1, LAST + 1});
    for (struct peer *peer = world.peers; peer < world.peers + PEERS; peer++)
        *peer = (struct peer){
            conduct, {1, LAST + 1}, 1, .supply.options = {begin_read, send_answer, peer}};
}

static void one_honest_holder_is_enough(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= short_or_full(24, 100); seed++) {
        begin(HONEST);
        world.random = seed;
        for (struct peer *peer = world.peers; peer < world.peers + PEERS; peer++) {
            peer->conduct = (enum conduct)unit_random_below(&world.random, CONDUCTS);
            peer->run_max = 1 + unit_random_below(&world.random, 8);
            peer->held.begin = 1 + unit_random_below(&world.random, LAST);
        }
        world.peers[seed % PEERS].conduct = HONEST;
        world.peers[seed % PEERS].held.begin = 1;
        ranges_remove(world.lacking, (struct range){seed % LAST, seed % LAST + 2});
        run_for(unit_random_below(&world.random, 3));
        change_committee();
        run_for(120);
        if (world.lacking->count > 0) fail_msg("seed %d: pre-blocks are still missing", (int)seed);
    }
}

static void false_runs_are_refused(void **state)
{
    (void)state;
    for (enum conduct conduct = FORGING; conduct <= SHIFTING; conduct++) {
        begin(conduct);
        run_for(6);
        assert_int_equal(world.refused, PEERS);
        assert_int_equal(ranges_size(&world.fetch.chains[0].stalled), LAST);
        assert_int_equal(ranges_size(&world.fetch.chains[0].denied), 0);
    }
}

static enum status check_first_handover(uint64_t signers, uint32_t attached)
{
    static struct run run;
    struct lineage *known = epoch_lineage(1);
    const struct bytes item = epoch_item(epoch_preblock(2), signers, attached);
    struct writer writer = writer_make(malloc(4 + item.len), 4 + item.len);
    struct error_line error;

    writer_u32(&writer, (uint32_t)item.len);
    writer_copy(&writer, item.data, item.len);
    const enum status status = run_check(&run, writer_view(&writer), (struct range){1, 3},
                                         &lineage_end(known, 0)->digest, known, &error);
    free(writer.data);
    lineage_free(known);
    return status;
}

static void a_handover_comes_with_its_certificate_and_nothing_else(void **state)
{
    (void)state;
    assert_int_equal(check_first_handover(0, 0), OK);
    assert_int_equal(check_first_handover(WORLD_EPOCHS, 0), ERR_QUORUM);
    assert_int_equal(check_first_handover(0, 1), ERR_MALFORMED);
}

static void a_hole_is_denied_only_when_every_peer_says_so(void **state)
{
    (void)state;
    for (enum conduct conduct = SILENT; conduct <= UNREADABLE; conduct++) {
        begin(HONEST);
        for (uint32_t i = 1; i < PEERS; i++)
            world.peers[i].held.begin = 11;
        world.peers[0].conduct = conduct;
        run_for(60);
        assert_int_equal(ranges_size(&world.fetch.chains[0].stalled), 10);
        assert_int_equal(ranges_size(&world.fetch.chains[0].denied), 0);
        world.peers[0].conduct = HONEST;
        world.peers[0].held.begin = 5;
        run_for(100);
        assert_int_equal(ranges_size(world.lacking), 4);
        assert_int_equal(ranges_size(&world.fetch.chains[0].denied), 4);
    }
}

static void without_anchors_a_loss_on_all_peers_holds_up_nothing_older(void **state)
{
    (void)state;
    for (uint32_t has_digests = 0; has_digests <= 1; has_digests++) {
        begin(HONEST);
        world.has_digests = has_digests;
        world.lost = (struct range){9, 21};
        run_for(120);
        assert_int_equal(ranges_size(world.lacking), has_digests ? 12 : 20);
        assert_true(ranges_have(&world.fetch.chains[0].refused, 20));
        assert_int_equal(ranges_size(&world.fetch.chains[0].denied), 0);
        world.lost = (struct range){0};
        run_for(60);
        assert_int_equal(world.lacking->count, 0);
    }
}

static void a_slow_peer_gets_only_its_share_of_time(void **state)
{
    (void)state;
    begin(HONEST);
    world.peers[0].delay_us = FETCH_TIMEOUT_US * 9 / 10;
    run_for(20);
    assert_int_equal(world.lacking->count, 0);
    assert_int_equal(world.peers[0].questions, 1);
}

static void a_trickle_counts_as_stalled(void **state)
{
    (void)state;
    begin(DOWN);
    world.peers[0].conduct = HONEST;
    world.peers[0].delay_us = FETCH_TIMEOUT_US * 4 / 10;
    run_for(50);
    assert_int_equal(world.fetch.chains[0].stalled.count, 0);
    assert_in_range(world.peers[0].questions, 6, 8); /* the supplier pauses as long as it reads */
    run_for(30);
    assert_true(ranges_have(&world.fetch.chains[0].stalled, 1));
    run_for(200);
    assert_int_equal(world.lacking->count, 0);
}

static void slow_reads_end_a_run_before_the_timeout(void **state)
{
    (void)state;
    begin(DOWN);
    world.peers[0].conduct = HONEST;
    world.peers[0].run_max = LAST;
    world.peers[0].delay_us = FETCH_TIMEOUT_US / 10;
    run_for(10);
    assert_in_range(ranges_size(world.lacking), 1, LAST - 4);
    run_for(49);
    assert_int_equal(world.lacking->count, 0);
}

static void opening_a_store_does_not_end_a_run(void **state)
{
    (void)state;
    begin(DOWN);
    world.peers[0].conduct = HONEST;
    world.peers[0].run_max = LAST;
    world.peers[0].open_us = 2 * (uint64_t)SUPPLY_RUN_US;
    run_for(60);
    assert_int_equal(world.lacking->count, 0);
    assert_int_equal(world.peers[0].questions, 1);
}

static void an_unfinished_answer_keeps_its_whole_preblocks(void **state)
{
    (void)state;
    begin(DOWN);
    world.peers[0].conduct = HONEST;
    world.peers[0].run_max = 10;
    world.peers[0].is_cut = true;
    run_for(11);
    assert_int_equal(ranges_size(world.lacking), LAST - 9);
    assert_int_equal(world.refused, 0);
}

static void trust_any_anchor(void *context, uint64_t index)
{
    (void)context, (void)index;
    fetch_set_anchor(&world.fetch, &(struct digest){{0}}, world.now_us);
}

/* Three holes in each namespace. One peer has none of them, and the others are down. */
static void every_namespace_gets_its_turn(void **state)
{
    struct fetch_peers peers = {.count = PEERS};
    uint32_t first_asked = 0;

    (void)state;
    begin(HONEST);
    world.fetch.options.find_anchor = trust_any_anchor;
    world.peers[0].held = (struct range){0};
    authority_set_add(&peers.reachable, 0);
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        world.lacking[ns].count = 0;
        for (uint64_t begin = 1; begin < 30; begin += 10)
            ranges_add(&world.lacking[ns],
                       (struct range){tagged(ns, begin), tagged(ns, begin + 5)});
    }
    for (; world.now_us < 3 * FETCH_RETRY_US; world.now_us += STEP_US) {
        fetch_step(&world.fetch, world.lacking, &peers, world.now_us);
        if (world.peers[0].questions <= NAMESPACES_MAX)
            first_asked |= 1u << tagged_namespace(world.fetch.hole.begin);
        (void)supply_step(&world.peers[0].supply, world.now_us);
    }
    assert_int_equal(first_asked, UINT32_MAX);
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        assert_int_equal(ranges_size(&world.fetch.chains[ns].stalled), 15);
        assert_int_equal(world.fetch.chains[ns].denied.count, 0);
    }
}

static void the_timeout_grows_for_slow_links(void **state)
{
    (void)state;
    begin(SILENT);
    world.peers[2].conduct = HONEST;
    world.peers[2].delay_us = 15u * FETCH_TIMEOUT_US;
    run_for(30000);
    assert_int_equal(world.lacking->count, 0);
}

static void a_stalled_hole_does_not_delay_another(void **state)
{
    (void)state;
    begin(SILENT);
    world.peers[1].conduct = HONEST;
    world.peers[1].held.end = 10;
    ranges_remove(world.lacking, (struct range){1, 20});
    run_for(3000);
    ranges_add(world.lacking, (struct range){1, 10});
    run_for(10);
    assert_int_equal(ranges_next(world.lacking, 1), 20);
}

static void ranges_agree_with_a_bit_set(void **state)
{
    struct ranges set = {0};
    uint64_t bits = 0, random = 1;

    (void)state;
    for (uint32_t i = 0; i < 5000; i++) {
        const uint64_t first = 1 + unit_random_below(&random, 55),
                       count = unit_random_below(&random, 8);
        const uint64_t mask = ((1ull << count) - 1) << first;

        (i % 2 ? ranges_add : ranges_remove)(&set, (struct range){first, first + count});
        bits = i % 2 ? bits | mask : bits & ~mask;
        assert_int_equal(ranges_size(&set), __builtin_popcountll(bits));
        assert_int_equal(set.count, __builtin_popcountll(bits & ~(bits << 1)));
        for (uint64_t index = 0; index < 64; index++)
            assert_int_equal(ranges_have(&set, index), bits >> index & 1);
    }
    for (uint64_t i = 0; i < RANGES_MAX; i++)
        ranges_add(&set, (struct range){100 + 2 * i, 101 + 2 * i});
    assert_int_equal(ranges_next(&set, 1), 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_honest_holder_is_enough),
        cmocka_unit_test(false_runs_are_refused),
        cmocka_unit_test(a_handover_comes_with_its_certificate_and_nothing_else),
        cmocka_unit_test(a_hole_is_denied_only_when_every_peer_says_so),
        cmocka_unit_test(without_anchors_a_loss_on_all_peers_holds_up_nothing_older),
        cmocka_unit_test(a_slow_peer_gets_only_its_share_of_time),
        cmocka_unit_test(a_trickle_counts_as_stalled),
        cmocka_unit_test(slow_reads_end_a_run_before_the_timeout),
        cmocka_unit_test(opening_a_store_does_not_end_a_run),
        cmocka_unit_test(an_unfinished_answer_keeps_its_whole_preblocks),
        cmocka_unit_test(every_namespace_gets_its_turn),
        cmocka_unit_test(the_timeout_grows_for_slow_links),
        cmocka_unit_test(a_stalled_hole_does_not_delay_another),
        cmocka_unit_test(ranges_agree_with_a_bit_set),
    };

    lineage = epoch_lineage(0);
    for (uint64_t index = 1; index <= LAST; index++) {
        const struct bytes item = epoch_run_item(index, index % 3 == 0);

        items[index] = copy_of(item, 0);
        headers[index] = header_of(item);
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
