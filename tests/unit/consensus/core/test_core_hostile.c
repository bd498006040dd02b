/* Whole cores in virtual time (core_world.h) with one member that signs what it likes. Goal: nothing a
 * member says makes an honest node lose a batch, stop, or store without bound. Method: node 3 of four is
 * stopped and the test speaks for it with its key. */
#include <stdlib.h>

#include "common/format/bcs.h"
#include "common/format/codec.h"
#include "common/format/crypto.h"
#include "consensus/core/checkpoint.h"
#include "consensus/core/wire.h"
#include "tests/unit/consensus/core/core_world.h"
#include "tests/unit/consensus/core/core_world_store.h"
#include "tests/unit/consensus/core/hostile.h"

/* A member makes up a batch of an honest one, with a number that would close all that this one is owed. Nobody votes for
 * its header, since the honest one never named the batch. */
static void a_batch_that_its_author_never_named_gets_no_vote(void **state)
{
    struct world *world = open_world();
    struct seen seen = {.cuts = 0};
    struct batch_info forged = world_batch(world, 0);
    struct digest batch;

    (void)state;
    forged.id.number += 2 * EXECUTED_WINDOW;
    struct header header = header_in_time(world, &seen, &forged);
    for (uint32_t i = 1; i < HOSTILE; i++) {
        world_store(world, i, &forged);
        seen.header = send_header(world, i, &header, HOSTILE);
    }
    batch = world_submit(world, 0, 500);
    world_run(world, 2000000);
    for (uint32_t i = 0; i < HOSTILE; i++) {
        assert_false(seen.voted[i]);
        assert_int_equal(world_executed(world, i, &forged.digest), 0);
    }
    assert_everywhere(world, &batch);
    world_close(world);
}

/* A member names an honest node's batch, already before that node has sealed it, in header after header
 * that nobody can vote for. */
static void batch_cannot_be_kept_back_by_naming_it(void **state)
{
    struct world *world = open_world();
    struct batch_info batch = world_batch(world, 0);

    (void)state;
    for (uint32_t i = 0; i < 2000; i++) {
        for (round_t ahead = 1; ahead <= 2; ahead++) {
            struct header header = header_make(world, quorum_round(world, 0) + ahead);

            header_name(&header, &batch);
            (void)send_header(world, 0, &header, HOSTILE);
        }
        if (i == 0) {
            for (uint32_t n = 0; n < HOSTILE; n++)
                world_store(world, n, &batch);
        }
        world_run(world, 2000);
    }
    assert_everywhere(world, &batch.digest);
    world_close(world);
}

/* Of an author that signs two headers in every round only so much evidence is kept. */
static void evidence_is_bounded(void **state)
{
    struct world *world = open_world();
    round_t last = 0;
    uint32_t rounds = 0;

    (void)state;
    while (rounds < 60) {
        round_t round = quorum_round(world, 0) + 1;

        if (round > last) {
            struct header header = header_make(world, round);

            (void)send_header(world, 0, &header, HOSTILE);
            header.created_at++;
            (void)send_header(world, 0, &header, HOSTILE);
            last = round;
            rounds++;
            (void)world_submit(world, 1, 500);
        }
        world_run(world, 5000);
    }
    assert_true(world_rows(world, 0, TABLE_EVIDENCE) >= 1);
    assert_true(world_rows(world, 0, TABLE_EVIDENCE) <= 16);
    assert_null(world_alarm(world, 0));
    world_close(world);
}

/* Who passes on a header with a bad signature did not check it, or made it: each costs us a check. */
static void who_passes_on_a_bad_signature_is_cut(void **state)
{
    struct world *world = open_world();
    struct header header = header_make(world, quorum_round(world, 0) + 1);
    struct seen seen = {.cuts = 0};

    (void)state;
    world_watch(world, see, &seen);
    header.author = 2;
    (void)send_header(world, 0, &header, HOSTILE);
    assert_int_equal(seen.cuts, 1);
    world_close(world);
}

static uint64_t refusals(struct world *world, enum core_refusal reason)
{
    struct core_status status;

    core_get_status(world_core(world, 0), &status);
    return status.refusals[reason];
}

/* Members of release 0.5.0 send kinds 23 to 26 while a committee upgrades. */
static void retired_kinds_are_dropped_quietly(void **state)
{
    struct world *world = open_world();
    struct seen seen = {.cuts = 0};
    uint8_t body[17] = {0};

    (void)state;
    world_watch(world, see, &seen);
    for (body[0] = 23; body[0] <= 26; body[0]++)
        world_inject(world, 0, HOSTILE, (struct bytes){body, sizeof body});
    for (int reason = 0; reason < CORE_REFUSALS; reason++)
        assert_int_equal(refusals(world, (enum core_refusal)reason), 0);
    assert_int_equal(seen.cuts, 0);
    body[0] = 200;
    world_inject(world, 0, HOSTILE, (struct bytes){body, sizeof body});
    assert_int_equal(refusals(world, REFUSED_UNKNOWN_KIND), 1);
    world_close(world);
}

/* As many certificates as a frame may hold, of headers that nobody else ever saw. Each would cost a quorum of checks:
 * the signatures of two are good, and the third is not. */
static void send_junk_certificates(struct world *world)
{
    static uint8_t memory[FRAME_BYTES_MAX];
    static struct certificate certificate;
    struct writer writer = writer_make(memory, sizeof memory);
    const uint32_t count = WIRE_ANSWER_CERTIFICATES_MAX;

    writer_u8(&writer, WIRE_CERTIFICATES);
    writer_u8(&writer, 1);
    bcs_write_length(&writer, count);
    certificate.header = header_make(world, quorum_round(world, 0) + 1);
    certificate_begin(&certificate, world_committee(world));
    certificate.quorum.count = 3;
    for (uint32_t i = 0; i < count; i++) {
        struct digest digest;

        certificate.header.created_at++;
        header_digest(&digest, &certificate.header);
        for (uint32_t k = 0; k < 3; k++) {
            certificate.quorum.signers[k] = (uint8_t)(k + 1);
            crypto_sign(&certificate.quorum.signatures[k], SCOPE_HEADER, &digest,
                        world_key(world, k == 0 ? 1 : HOSTILE));
        }
        certificate_encode(&writer, &certificate);
    }
    assert_false(writer.failed);
    world_inject(world, 0, HOSTILE, writer_view(&writer));
    world_run(world, 1000);
}

/* One member sent frames of certificates all the time, and others did nothing but check them. */
static void certificates_nobody_asked_for_are_not_looked_at(void **state)
{
    struct world *world = open_world();
    struct seen seen = {.cuts = 0};

    (void)state;
    world_watch(world, see, &seen);
    for (uint32_t i = 1; i <= 3; i++) {
        send_junk_certificates(world);
        assert_int_equal(refusals(world, REFUSED_UNSOLICITED), i);
        assert_int_equal(refusals(world, REFUSED_SIGNATURE), 0);
    }
    assert_int_equal(seen.cuts, 0);
    world_close(world);
}

/* When it was asked, by the position that everybody hears on a new connection, the first bad signature ends it. */
static void a_bad_signature_in_an_answer_cuts_its_sender(void **state)
{
    struct world *world = open_world();
    struct seen seen = {.cuts = 0};

    (void)state;
    world_watch(world, see, &seen);
    world_start(world, HOSTILE, false);
    world_run(world, 500);
    send_junk_certificates(world);
    assert_int_equal(refusals(world, REFUSED_SIGNATURE), 1);
    assert_int_equal(seen.cuts, 1);
    world_close(world);
}

/* A quorum of signatures that the hostile member made alone. */
static struct quorum forged_quorum(struct world *world, int scope, const struct digest *digest)
{
    struct quorum quorum = {.count = 3};

    for (uint32_t i = 0; i < quorum.count; i++) {
        quorum.signers[i] = (uint8_t)i;
        crypto_sign(&quorum.signatures[i], (enum crypto_scope)scope, digest,
                    world_key(world, HOSTILE));
    }
    return quorum;
}

/* Each cost a check and nothing else, as often as the member liked. */
static void who_sends_a_forged_proof_is_cut(void **state)
{
    struct world *world = open_world();
    struct preblock preblock = {.epoch = world_committee(world)->epoch, .index = 1000000};
    struct seen seen = {.cuts = 0};
    uint8_t memory[4096];
    struct writer writer = writer_make(memory, sizeof memory);
    struct quorum quorum;
    struct digest digest;

    (void)state;
    world_watch(world, see, &seen);
    preblock_digest(&digest, &preblock);
    quorum = forged_quorum(world, SCOPE_PREBLOCK, &digest);
    wire_write_preblock_certificate(&writer, &preblock, &quorum);
    world_inject(world, 0, HOSTILE, writer_view(&writer));
    assert_int_equal(refusals(world, REFUSED_SIGNATURE), 1);
    assert_int_equal(seen.cuts, 1);
    world_close(world);
}

/* Requests for certificates by name tripled the latency of whoever answered them. */
static void one_member_has_so_many_certificates_read(void **state)
{
    struct world *world = open_world();
    struct vertex_ref refs[WIRE_WANT_REFS_MAX];
    struct seen seen = {.names = 0};
    static uint8_t memory[32768];
    struct writer writer = writer_make(memory, sizeof memory);

    (void)state;
    world_watch(world, see, &seen);
    for (uint32_t i = 0; i < WIRE_WANT_REFS_MAX; i++)
        refs[i] = (struct vertex_ref){.round = 1 + i / NODES, .author = (authority_t)(i % NODES)};
    wire_write_want(&writer, refs, WIRE_WANT_REFS_MAX);
    for (uint32_t i = 0; i < 1000; i++) {
        world_inject(world, 0, HOSTILE, writer_view(&writer));
        world_run(world, 1000);
    }
    assert_true(seen.names > 0);
    assert_true(seen.names < 15000);
    assert_int_equal(seen.cuts, 1); /* to refuse costs, too */
    world_close(world);
}

/* A node comes back and waits for a batch that all others have. Members of stake V say, unasked, that they do not have
 * it. A start from a checkpoint would take history from those who follow this node. */
static void nobody_is_sent_to_a_checkpoint_unasked(void **state)
{
    struct world_options options = world_options_default(NODES);
    struct world *world = world_open(&options);
    struct seen seen = {.restores = 0};
    struct core_status status = {.missing_batches = 0};
    uint8_t body[33] = {WIRE_NO_BATCH};
    struct digest batch;

    (void)state;
    world_start_all(world);
    world_run(world, 100000);
    for (uint32_t i = 1; i < NODES; i++)
        world_cut(world, 0, i, true);
    batch = world_submit(world, 1, 500);
    memcpy(body + 1, batch.bytes, sizeof batch.bytes);
    world_run(world, 500000);
    for (uint32_t i = 1; i < NODES; i++)
        world_cut(world, 0, i, false);
    world_watch(world, see, &seen);
    while (status.missing_batches == 0) {
        world_run(world, 100);
        core_get_status(world_core(world, 0), &status);
    }
    world_inject(world, 0, 2, (struct bytes){body, sizeof body});
    world_inject(world, 0, HOSTILE, (struct bytes){body, sizeof body});
    world_run(world, 3000000);
    assert_int_equal(seen.restores, 0);
    assert_everywhere(world, &batch);
    world_close(world);
}

/* Certificates as node 1 stores them: the first of each of its two newest rounds. */
struct newest {
    struct seen seen;
    round_t round;
    uint8_t rows[2][1 + CERTIFICATE_BYTES_MAX];
    size_t lens[2];
};

static void see_newest(void *context, uint32_t node, const struct core_action *action)
{
    struct newest *newest = context;
    authority_t author;
    round_t round;

    see(&newest->seen, node, action);
    if (node != 1 || action->kind != CORE_ACTION_PERSIST || action->table != TABLE_CERTIFICATES)
        return;
    assert_int_equal(slot_of_key(&round, &author, action->key), OK);
    if (round <= newest->round) return;
    newest->round = round;
    memcpy(newest->rows[round % 2], action->value.data, action->value.len);
    newest->lens[round % 2] = action->value.len;
}

/* Node 0 is far behind, and the only answers that reach it hold so many of the newest rounds. */
static uint32_t restores_after_answers_of(round_t rounds)
{
    static uint8_t memory[FRAME_BYTES_MAX];
    static struct newest newest;
    const struct world_options options = world_options_default(NODES);
    struct world *world = world_open(&options);
    struct wire_answer answer;

    newest = (struct newest){.round = 0};
    world_watch(world, see_newest, &newest);
    world_start_all(world);
    world_stop(world, 0);
    while (newest.round < 30) {
        (void)world_submit(world, 1, 500);
        world_run(world, 50000);
    }
    wire_answer_begin(&answer, memory, world_committee(world));
    for (round_t r = newest.round + 1 - rounds; r <= newest.round; r++)
        assert_true(
            wire_answer_append(&answer, (struct bytes){newest.rows[r % 2], newest.lens[r % 2]}));
    const struct bytes body = wire_answer_finish(&answer, true);
    world_lose(world, WIRE_CERTIFICATES);
    world_start(world, 0, false);
    for (uint32_t i = 0; i < 300; i++) {
        world_run(world, 10000);
        world_inject(world, 0, 1 + i % 3, body);
    }
    world_close(world);
    return newest.seen.restores;
}

/* Else a member that is catching up would pass over pre-blocks that all its peers have. */
static void an_answer_about_parents_is_no_reason_for_a_checkpoint(void **state)
{
    (void)state;
    assert_int_equal(restores_after_answers_of(1), 0);
    assert_true(restores_after_answers_of(2) > 0);
}

/* A header that waits for the clock names a batch that is executed meanwhile: it gets its votes when its time comes. */
static void execution_takes_no_batch_from_a_vote(void **state)
{
    struct world *world = open_world();
    struct seen seen = {.cuts = 0};
    struct digest batch;
    struct batch_info named;
    struct header header;

    (void)state;
    world_run(world, 3000000);
    world_watch(world, see, &seen);
    batch = world_submit(world, 0, 500);
    while (seen.newest.round == 0)
        world_run(world, 1000);
    header = seen.newest; /* its parents are good for anybody */
    header.author = HOSTILE;
    header.created_at = world_wall_ms(world) + 1800;
    header.payload_count = 0;
    named = world_info(world, &batch);
    header_name(&header, &named);
    for (uint32_t i = 0; i < HOSTILE; i++)
        seen.header = send_header(world, i, &header, HOSTILE);
    world_run(world, 600000);
    assert_everywhere(world, &batch);
    for (uint32_t i = 0; i < HOSTILE; i++)
        assert_false(seen.voted[i]);
    world_run(world, 1500000);
    for (uint32_t i = 0; i < HOSTILE; i++)
        assert_true(seen.voted[i]);
    world_close(world);
}

/* Clocks that differ make every round slow, and no refusal is counted. */
static void a_header_that_waits_for_the_clock_tells_how_far_it_is_behind(void **state)
{
    struct world *world = open_world();
    struct seen seen = {.cuts = 0};
    struct core_status status;
    struct header header;

    (void)state;
    world_run(world, 1000000);
    world_watch(world, see, &seen);
    (void)world_submit(world, 0, 500);
    while (seen.newest.round == 0)
        world_run(world, 1000);
    core_get_status(world_core(world, 0), &status);
    assert_int_equal(status.clock_waits, 0);
    header = seen.newest;
    header.author = HOSTILE;
    header.created_at = world_wall_ms(world) + 10000;
    header.payload_count = 0;
    (void)send_header(world, 0, &header, HOSTILE);
    world_run(world, 300000);
    core_get_status(world_core(world, 0), &status);
    assert_int_equal(status.clock_waits, 1); /* judged more than once */
    assert_in_range(status.clock_ahead_ms, 9000, 10000);
    assert_int_equal(status.clock_author, HOSTILE);
    world_close(world);
}

/* Load until the quorum round of node 0 is this far. */
static void reach_round(struct world *world, round_t round)
{
    while (quorum_round(world, 0) < round) {
        (void)world_submit(world, 1, 500);
        world_run(world, 20000);
    }
}

/* A member names an executed batch in a header that is certified too late to be anybody's parent. The batch is not
 * owed again, however long ago it was executed when that vertex is collected. */
static void executed_batch_is_not_owed_to_who_names_it(void **state)
{
    struct world *world = open_world();
    struct digest batch = world_submit(world, 0, 500);
    struct seen seen = {.promised = batch};
    struct batch_info named;
    struct header header;

    (void)state;
    world_run(world, 500000);
    assert_int_equal(world_executed(world, 0, &batch), 1);
    reach_round(world, quorum_round(world, 0) + 70);
    world_watch(world, see, &seen);
    while (seen.newest.round == 0) {
        (void)world_submit(world, 1, 500);
        world_run(world, 1000);
    }
    header = seen.newest; /* its parents are good for anybody */
    header.author = HOSTILE;
    header.payload_count = 0;
    named = world_info(world, &batch);
    header_name(&header, &named);
    reach_round(world, header.round + 5);
    header_digest(&seen.header, &header);
    for (uint32_t i = 0; i < HOSTILE; i++)
        (void)send_header(world, i, &header, HOSTILE);
    reach_round(world, header.round + 200);
    for (uint32_t i = 0; i < HOSTILE; i++) {
        assert_true(seen.voted[i]);
        assert_int_equal(world_executed(world, i, &batch), 1);
    }
    world_close(world);
}

static uint64_t network_index(struct world *world, uint32_t node)
{
    struct core_status status;

    core_get_status(world_core(world, node), &status);
    return status.network_index;
}

/* One member says that it has made pre-blocks that nobody else has: no honest node takes itself for behind.
 * Two that say so have an honest one among them. */
static void one_member_cannot_claim_that_we_are_behind(void **state)
{
    struct world *world = open_world();
    struct wire_attestation attestation = {.index = 1000000, .authority = HOSTILE};
    const struct wire_position position = {.certified_index = 2000000};
    uint8_t memory[256];
    struct writer writer = writer_make(memory, sizeof memory);

    (void)state;
    const uint64_t before = network_index(world, 0);
    wire_write_attestation(&writer, &attestation);
    world_inject(world, 0, HOSTILE, writer_view(&writer));
    writer = writer_make(memory, sizeof memory);
    wire_write_position(&writer, &position);
    world_inject(world, 0, HOSTILE, writer_view(&writer));
    assert_int_equal(network_index(world, 0), before);
    writer = writer_make(memory, sizeof memory);
    wire_write_position(&writer, &(struct wire_position){.certified_index = 500});
    world_inject(world, 0, 1, writer_view(&writer));
    assert_int_equal(network_index(world, 0), 500);
    attestation = (struct wire_attestation){.index = 700, .authority = 1};
    writer = writer_make(memory, sizeof memory);
    wire_write_attestation(&writer, &attestation);
    world_inject(world, 0, 1, writer_view(&writer));
    assert_int_equal(network_index(world, 0), 700);
    world_close(world);
}

/* ---- stores that say what was not ---------------------------------------------------------------- */

struct kept {
    struct table tables[CORE_TABLES];
};

/* Node 0's store, as it writes it. */
static void keep(void *context, uint32_t node, const struct core_action *action)
{
    struct kept *kept = context;
    struct table *table;

    if (node != 0 || action->table >= CORE_TABLES) return;
    table = &kept->tables[action->table];
    if (action->kind == CORE_ACTION_PERSIST) world_table_put(table, action->key, action->value);
    if (action->kind == CORE_ACTION_ERASE) world_table_erase_key(table, action->key);
    if (action->kind == CORE_ACTION_ERASE_BELOW)
        world_table_erase(table, 0, world_table_lower(table, action->key));
}

/* What a core says to these rows at a start. */
static enum status try_recover(struct world *world, const struct kept *kept)
{
    const struct core_options options = {.committee = world_committee(world),
                                         .self = 0,
                                         .key = *world_key(world, 0),
                                         .parameters = core_parameters_default()};
    void *memory = calloc(1, core_bytes(&options) + 64);
    enum status status = OK;
    struct core *core;

    assert_non_null(memory);
    assert_int_equal(core_init(&core, (void *)(((uintptr_t)memory + 63) / 64 * 64), &options), OK);
    for (int t = 0; t < CORE_TABLES && status == OK; t++) {
        uint8_t key[CORE_KEY_BYTES_MAX];
        size_t len = core_recover_first(core, (enum core_table)t, key);
        const struct table *table = &kept->tables[t];

        if (len == SIZE_MAX) continue;
        size_t i = world_table_lower(table, (struct bytes){key, len});
        for (; i < table->count && status == OK; i++)
            status = core_recover(core, (enum core_table)t,
                                  (struct bytes){table->rows[i].key, table->rows[i].key_len},
                                  (struct bytes){table->rows[i].value, table->rows[i].value_len});
    }
    free(memory);
    return status;
}

/* The last checkpoint is signed again after a start: one that is not what the ordering records lead to, or that lies
 * beyond what was cut, would be a second signature for one round. */
static void a_checkpoint_that_was_not_made_is_refused_at_a_start(void **state)
{
    enum { ROUND_AT = 9, RECORD_AT = 17 };
    static const struct {
        size_t at;
        uint8_t with;
    } changes[] = {{ROUND_AT, CHECKPOINT_INTERVAL}, {RECORD_AT, 1}};
    struct world *world = open_world();
    static struct kept kept;

    (void)state;
    world_watch(world, keep, &kept);
    while (kept.tables[TABLE_CHECKPOINTS].count == 0) {
        (void)world_submit(world, 0, 100); /* idle rounds are very slow */
        world_run(world, 100000);
    }
    world_run(world, 500000);
    assert_int_equal(try_recover(world, &kept), OK);
    const struct table *checkpoints = &kept.tables[TABLE_CHECKPOINTS];
    uint8_t *value = checkpoints->rows[checkpoints->count - 1].value;
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        const uint8_t before = value[changes[i].at];
        value[changes[i].at] = (uint8_t)(before + changes[i].with);
        assert_int_equal(try_recover(world, &kept), ERR_CORRUPT);
        value[changes[i].at] = before;
    }
    for (int t = 0; t < CORE_TABLES; t++)
        world_table_free(&kept.tables[t]);
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_batch_that_its_author_never_named_gets_no_vote),
        cmocka_unit_test(batch_cannot_be_kept_back_by_naming_it),
        cmocka_unit_test(evidence_is_bounded),
        cmocka_unit_test(who_passes_on_a_bad_signature_is_cut),
        cmocka_unit_test(retired_kinds_are_dropped_quietly),
        cmocka_unit_test(certificates_nobody_asked_for_are_not_looked_at),
        cmocka_unit_test(a_bad_signature_in_an_answer_cuts_its_sender),
        cmocka_unit_test(who_sends_a_forged_proof_is_cut),
        cmocka_unit_test(one_member_has_so_many_certificates_read),
        cmocka_unit_test(nobody_is_sent_to_a_checkpoint_unasked),
        cmocka_unit_test(one_member_cannot_claim_that_we_are_behind),
        cmocka_unit_test(an_answer_about_parents_is_no_reason_for_a_checkpoint),
        cmocka_unit_test(execution_takes_no_batch_from_a_vote),
        cmocka_unit_test(a_header_that_waits_for_the_clock_tells_how_far_it_is_behind),
        cmocka_unit_test(executed_batch_is_not_owed_to_who_names_it),
        cmocka_unit_test(a_checkpoint_that_was_not_made_is_refused_at_a_start),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
