/* When a header is due (docs/spec/certification.md#timers): by the clock and by what is in, no cluster around it. */
#include "consensus/core/proposer.h"

#include <stdlib.h>

#include "common/format/format.h"
#include "consensus/core/core.h"
#include "tests/unit/unit.h"

#define COUNT 7u

struct fixture {
    struct committee committee;
    struct core_parameters parameters;
    struct proposer proposer;
    void *memory;
};

static void fixture_open(struct fixture *fixture)
{
    struct region region = region_make(NULL, 0);

    memset(fixture, 0, sizeof *fixture);
    fixture->committee.count = COUNT;
    fixture->parameters = core_parameters_default();
    proposer_place(&fixture->proposer, &region, &fixture->committee, &fixture->parameters, 0);
    fixture->memory = calloc(1, region.used + 64);
    assert_non_null(fixture->memory);
    region = region_make((void *)(((uintptr_t)fixture->memory + 63) / 64 * 64), region.used);
    proposer_place(&fixture->proposer, &region, &fixture->committee, &fixture->parameters, 0);
}

static void fixture_close(struct fixture *fixture)
{
    free(fixture->memory);
}

static struct proposer_facts facts_at(uint64_t now_us)
{
    return (struct proposer_facts){.now_us = now_us, .leader_in = true, .work = true};
}

/* When a header is due, if nothing changes. */
static uint64_t due_us(const struct fixture *fixture, struct proposer_facts facts)
{
    uint64_t deadline_us = 0;

    facts.now_us = 0;
    if (proposer_is_due(&fixture->proposer, &deadline_us, &facts)) return 0;
    facts.now_us = deadline_us;
    assert_true(proposer_is_due(&fixture->proposer, &deadline_us, &facts));
    return facts.now_us;
}

/* Rounds pass faster than this node's wait is long: each jump would begin it anew, for ever. */
static void who_is_overtaken_proposes_all_the_same(void **state)
{
    struct fixture fixture;
    uint64_t deadline_us;
    uint64_t now_us = 1000000;
    round_t round = 1;

    (void)state;
    fixture_open(&fixture);
    fixture.proposer.delay_us = 50000;
    proposer_note_round(&fixture.proposer, round, now_us);
    fixture.proposer.wait_since_us = now_us;
    for (;;) {
        struct proposer_facts facts = facts_at(now_us);
        facts.anchor_round = round;
        if (proposer_is_due(&fixture.proposer, &deadline_us, &facts)) break;
        assert_true(now_us < 1050000);
        now_us += 10000;
        proposer_note_round(&fixture.proposer, ++round, now_us);
    }
    assert_int_equal(now_us, 1050000);
    fixture_close(&fixture);
}

static void the_wait_ends_when_all_are_in(void **state)
{
    struct fixture fixture;
    struct proposer_facts facts = facts_at(0);

    (void)state;
    fixture_open(&fixture);
    fixture.proposer.delay_us = 50000;
    assert_int_equal(due_us(&fixture, facts), 50000);
    facts.all_in = true;
    assert_int_equal(due_us(&fixture, facts), 0);
    fixture_close(&fixture);
}

static void the_wait_stays_within_its_flags(void **state)
{
    struct fixture fixture;

    (void)state;
    fixture_open(&fixture);
    assert_int_equal(due_us(&fixture, facts_at(0)), fixture.parameters.anchor_wait_us_min);
    fixture.proposer.delay_us = 9000000;
    assert_int_equal(due_us(&fixture, facts_at(0)), fixture.parameters.header_delay_us_max);
    fixture_close(&fixture);
}

static void a_slow_member_costs_one_message_delay(void **state)
{
    struct fixture fixture;

    (void)state;
    fixture_open(&fixture);
    for (round_t round = 1; round <= PROPOSER_SAMPLES; round++) {
        proposer_note_proposed(&fixture.proposer, round, true, round * 1000000);
        proposer_note_round(&fixture.proposer, round,
                            round * 1000000 + (round % 3 == 0 ? 900000 : 40000));
    }
    assert_int_equal(proposer_delay_us(&fixture.proposer), 20000);
    fixture_close(&fixture);
}

static void who_is_short_of_processors_waits_a_whole_delay(void **state)
{
    struct fixture fixture;

    (void)state;
    fixture_open(&fixture);
    fixture.proposer.delay_us = 3000;
    proposer_set_slower(&fixture.proposer, 0);
    assert_int_equal(due_us(&fixture, facts_at(0)), 6000);
    assert_int_equal(proposer_company_us(&fixture.proposer, true), 3000);
    proposer_set_slower(&fixture.proposer, 2);
    assert_int_equal(due_us(&fixture, facts_at(0)), 24000);
    assert_int_equal(proposer_company_us(&fixture.proposer, true), 24000);
    fixture.parameters.header_delay_us_max = 20000;
    assert_int_equal(due_us(&fixture, facts_at(0)), 20000);
    assert_int_equal(proposer_company_us(&fixture.proposer, true), 20000);
    fixture_close(&fixture);
}

static void nothing_is_sent_again_within_three_rounds(void **state)
{
    struct fixture fixture;

    (void)state;
    fixture_open(&fixture);
    fixture.proposer.delay_us = 3000;
    assert_int_equal(proposer_retry_us(&fixture.proposer), fixture.parameters.retry_delay_us);
    fixture.parameters.header_delay_us_max = 150000;
    fixture.proposer.delay_us = 140000;
    assert_int_equal(proposer_retry_us(&fixture.proposer), 840000);
    fixture.proposer.delay_us = 5000000; /* after a partition */
    assert_int_equal(proposer_retry_us(&fixture.proposer), 900000);
    fixture_close(&fixture);
}

static void one_member_cannot_drive_rounds_on(void **state)
{
    struct fixture fixture;
    struct proposer_facts facts = {.all_in = true, .begun = true};

    (void)state;
    fixture_open(&fixture);
    fixture.proposer.pace_us = 10000;
    for (round_t round = 1; round <= 20; round++) {
        const uint64_t at_us = due_us(&fixture, facts);

        assert_int_equal(at_us, 10000 * u64_minus(round, 1 + PROPOSER_BURST));
        proposer_note_proposed(&fixture.proposer, round, true, at_us);
        proposer_note_round(&fixture.proposer, round, at_us);
    }
    facts.joined = true;
    assert_int_equal(due_us(&fixture, facts), 0);
    fixture_close(&fixture);
}

/* Two rounds in each of its beats, and none waits for our pace. */
static void a_member_with_half_the_beat_has_its_rounds(void **state)
{
    const struct proposer_facts facts = {.all_in = true, .begun = true};
    struct fixture fixture;

    (void)state;
    for (uint32_t doublings = 1; doublings <= 3; doublings++) {
        fixture_open(&fixture);
        proposer_set_slower(&fixture.proposer, doublings);
        for (round_t round = 1; round <= 40; round++) {
            const uint64_t at_us = round / 2 * (fixture.parameters.beat_us << (doublings - 1));

            assert_true(due_us(&fixture, facts) <= at_us);
            proposer_note_proposed(&fixture.proposer, round, true, at_us);
            proposer_note_round(&fixture.proposer, round, at_us);
        }
        fixture_close(&fixture);
    }
}

/* In each of `count` more rounds, the certificate of author 1 comes `lag_us` after the quorum. */
static void certify_rounds(struct fixture *fixture, unsigned count, uint64_t lag_us)
{
    while (count-- > 0) {
        const round_t round = fixture->proposer.round + 1;

        proposer_note_certificate(&fixture->proposer, round, 2, round * 1000000);
        proposer_note_round(&fixture->proposer, round, round * 1000000);
        proposer_note_certificate(&fixture->proposer, round, 1, round * 1000000 + lag_us);
    }
}

static void an_author_is_often_late_from_a_quarter_of_its_certificates(void **state)
{
    struct fixture fixture;

    (void)state;
    for (uint32_t lanes = 1; lanes <= LANES_MAX; lanes++) {
        fixture_open(&fixture);
        fixture.parameters.lanes = lanes;
        fixture.proposer.delay_us = 100000;
        certify_rounds(&fixture, 100, 50000);
        assert_false(proposer_is_often_late(&fixture.proposer, 1));
        certify_rounds(&fixture, 4 * lanes - 1, 50001);
        assert_false(proposer_is_often_late(&fixture.proposer, 1));
        certify_rounds(&fixture, 1, 50001);
        certify_rounds(&fixture, 12 * lanes, 0);
        assert_true(proposer_is_often_late(&fixture.proposer, 1));
        assert_false(proposer_is_often_late(&fixture.proposer, 2));
        certify_rounds(&fixture, 1, 0);
        assert_false(proposer_is_often_late(&fixture.proposer, 1));
        fixture_close(&fixture);
    }
}

static void an_author_is_awaited_while_others_are_late_too(void **state)
{
    struct fixture fixture;

    (void)state;
    fixture_open(&fixture);
    fixture.proposer.delay_us = 100000;
    certify_rounds(&fixture, 7, 50001);
    for (authority_t a = 0; a < COUNT; a++) {
        assert_true(proposer_is_often_late(&fixture.proposer, 1));
        if (a != 1) proposer_note_certificate(&fixture.proposer, 1, a, 7000000);
    }
    assert_false(proposer_is_often_late(&fixture.proposer, 1));
    certify_rounds(&fixture, 1, 50001);
    assert_true(proposer_is_often_late(&fixture.proposer, 1));
    fixture_close(&fixture);
}

/* The time of such a round's quorum has been overwritten by that of a newer round. */
static void a_certificate_of_a_forgotten_round_is_late(void **state)
{
    struct fixture fixture;

    (void)state;
    fixture_open(&fixture);
    fixture.proposer.delay_us = 100000;
    certify_rounds(&fixture, 100, 0);
    for (unsigned i = 0; i < PROPOSER_LATE_MIN; i++)
        proposer_note_certificate(&fixture.proposer, 100 - PROPOSER_ROUNDS, 3, 100000000);
    assert_true(proposer_is_often_late(&fixture.proposer, 3));
    fixture_close(&fixture);
}

/* `count` rounds were ordered, by deciders two rounds above them or higher up. */
static void order_rounds(struct fixture *fixture, unsigned count, bool late)
{
    while (count-- > 0)
        proposer_note_ordered(&fixture->proposer, late);
}

static void leaders_that_decide_nothing_lengthen_the_wait_for_one(void **state)
{
    struct fixture fixture;
    struct proposer_facts facts = facts_at(0);

    (void)state;
    fixture_open(&fixture);
    fixture.proposer.delay_us = 10000;
    order_rounds(&fixture, 3, true);
    assert_int_equal(due_us(&fixture, facts), 10000); /* it is in: only the others are waited for */
    facts.leader_in = false;
    assert_int_equal(due_us(&fixture, facts), 80000);
    order_rounds(&fixture, 1, true);
    assert_int_equal(due_us(&fixture, facts), 150000); /* header_delay_max */
    order_rounds(&fixture, 2, true);
    assert_int_equal(due_us(&fixture, facts), 600000); /* which doubles from the fifth on */
    order_rounds(&fixture, 100, true);
    assert_int_equal(due_us(&fixture, facts), PROPOSER_DELAY_US_MAX);
    order_rounds(&fixture, 24, false);
    assert_int_equal(due_us(&fixture, facts), 10000);
    fixture_close(&fixture);
}

static void an_idle_node_proposes_at_the_tick(void **state)
{
    struct fixture fixture;
    struct proposer_facts facts = facts_at(0);

    (void)state;
    fixture_open(&fixture);
    facts.all_in = true;
    facts.work = false;
    assert_int_equal(due_us(&fixture, facts), fixture.parameters.idle_delay_us);
    for (round_t round = 1; round <= 3 * PROPOSER_QUIET_ROUNDS; round++) {
        proposer_note_proposed(&fixture.proposer, round, false, 0);
        proposer_note_round(&fixture.proposer, round, 0);
    }
    assert_int_equal(due_us(&fixture, facts), fixture.parameters.idle_delay_us * 8);
    facts.begun = true;
    assert_int_equal(due_us(&fixture, facts), 0);
    facts.begun = false;
    proposer_wake(&fixture.proposer);
    assert_int_equal(due_us(&fixture, facts), fixture.parameters.idle_delay_us);
    fixture_close(&fixture);
}

/* However long the network keeps back what could be ordered, the DAG has room for more rounds. */
static void rounds_that_order_nothing_slow_down(void **state)
{
    struct fixture fixture;
    struct proposer_facts facts = facts_at(0);

    (void)state;
    fixture_open(&fixture);
    fixture.proposer.delay_us = 10000;
    facts.anchor_round = 100;
    facts.slot = true;
    facts.leader_in = false;
    proposer_note_round(&fixture.proposer, 100 + GC_DEPTH - 1, 0);
    assert_false(proposer_is_stuck(&fixture.proposer, 100));
    assert_int_equal(due_us(&fixture, facts), 10000);
    for (unsigned i = 1; i < 30; i++) {
        const uint64_t doubled = 10000ull << (i < 20 ? i : 20);
        const uint64_t longest = (uint64_t)PROPOSER_DELAY_US_MAX << (i < 24 ? 0 : 1);
        proposer_note_round(&fixture.proposer, 100 + GC_DEPTH - 1 + i, 0);
        assert_true(proposer_is_stuck(&fixture.proposer, 100));
        assert_int_equal(due_us(&fixture, facts), doubled < longest ? doubled : longest);
    }
    /* In other rounds, and when the leader is in, there is nothing to wait for. */
    facts.slot = false;
    assert_int_equal(due_us(&fixture, facts), 10000);
    facts.slot = true;
    facts.leader_in = true;
    assert_int_equal(due_us(&fixture, facts), 10000);
    facts.leader_in = false;
    proposer_note_round(&fixture.proposer, 100 + DAG_ROUNDS - 2 * GC_DEPTH, 0);
    assert_true(due_us(&fixture, facts) > 30ull * 365 * 86400 * 1000000);
    fixture_close(&fixture);
}

static void nothing_is_due_beside_an_own_header_as_high(void **state)
{
    struct fixture fixture;
    struct proposer_facts facts = facts_at(1000000);
    uint64_t deadline_us = 0;

    (void)state;
    fixture_open(&fixture);
    facts.all_in = true;
    proposer_note_proposed(&fixture.proposer, 1, true, 0);
    assert_false(proposer_is_due(&fixture.proposer, &deadline_us, &facts));
    assert_int_equal(deadline_us, UINT64_MAX);
    proposer_note_round(&fixture.proposer, 1, 500000);
    assert_true(proposer_is_due(&fixture.proposer, &deadline_us, &facts));
    fixture_close(&fixture);
}

/* What a header is filled from. */
struct stock {
    struct batch_table batches;
    struct orderer *orderer;
    void *memory[2];
};

static void *zeroes(size_t bytes)
{
    void *memory = aligned_alloc(64, (bytes + 63) / 64 * 64);

    assert_non_null(memory);
    return memset(memory, 0, bytes);
}

static void stock_open(struct stock *stock, const struct committee *committee)
{
    const struct orderer_options options =
        orderer_options_default(committee, &(struct commit_parameters){.stride = 1});
    struct region region = region_make(NULL, 0);

    *stock = (struct stock){0};
    batch_table_place(&stock->batches, &region, committee, 0, 1);
    stock->memory[0] = zeroes(region.used);
    region = region_make(stock->memory[0], region.used);
    batch_table_place(&stock->batches, &region, committee, 0, 1);
    stock->memory[1] = zeroes(orderer_bytes(&options));
    orderer_init(&stock->orderer, stock->memory[1], &options);
}

static void stock_close(struct stock *stock)
{
    free(stock->memory[0]);
    free(stock->memory[1]);
}

static uint32_t add_batch(struct stock *stock, uint64_t number, authority_t author, uint32_t bytes)
{
    struct batch_stored stored = {.info.id = {author, number},
                                  .bytes = bytes,
                                  .transactions = 1,
                                  .streamed = author != 0,
                                  .sealed = author == 0};
    uint32_t entry;

    crypto_hash_one(&stored.info.digest, &number, sizeof number);
    assert_int_equal(batch_table_store(&stock->batches, &entry, &stored, 1, UINT64_MAX), OK);
    if (author == 0) return entry;
    assert_int_equal(batch_table_name(&stock->batches, &entry, &stored.info, author, 1, 0), OK);
    batch_table_make_nameable(&stock->batches, entry);
    return entry;
}

static struct header filled(struct fixture *fixture, struct stock *stock, round_t round)
{
    struct header header = {.author = 0, .round = round};

    proposer_fill(&fixture->proposer, &header, &stock->batches, stock->orderer, NULL, 1000000);
    return header;
}

/* Of a member that is gone more batches wait to be named again than are looked at for one header. */
static void others_batches_leave_room_for_own_ones(void **state)
{
    struct fixture fixture;
    struct stock stock;
    uint32_t own = 0;

    (void)state;
    fixture_open(&fixture);
    stock_open(&stock, &fixture.committee);
    for (uint64_t i = 1; i <= 100; i++)
        (void)add_batch(&stock, i, 0, 100);
    for (uint64_t i = 101; i <= 100 + 2 * PROPOSER_SCAN_MAX; i++)
        (void)add_batch(&stock, i, 3, 100);
    const struct header header = filled(&fixture, &stock, 5);
    assert_int_equal(header.payload_count, HEADER_BATCHES_MAX);
    for (uint32_t i = 0; i < header.payload_count; i++)
        own += batch_member(&header.payload[i].id) == 0;
    assert_int_equal(own, HEADER_BATCHES_MAX - HEADER_ADOPTED_MAX);
    stock_close(&stock);
    fixture_close(&fixture);
}

static void acknowledge(struct stock *stock, uint32_t entry)
{
    for (authority_t peer = 1; peer < COUNT; peer++)
        (void)batch_table_acknowledge(&stock->batches, entry, peer);
}

static void a_header_takes_what_the_links_carry_in_a_round(void **state)
{
    struct fixture fixture;
    struct stock stock;

    (void)state;
    fixture_open(&fixture);
    fixture.committee.quorum = 5;
    fixture.committee.total = COUNT;
    for (authority_t a = 0; a < COUNT; a++)
        fixture.committee.members[a].stake = 1;
    stock_open(&stock, &fixture.committee);
    uint32_t entries[61];
    fixture.parameters.header_bytes = HEADER_RAISED_BYTES_MAX;
    for (uint64_t number = 1; number <= 60; number++)
        entries[number] = add_batch(&stock, number, 0, 400000);
    assert_int_equal(filled(&fixture, &stock, 1).payload_count, 1);
    for (uint64_t number = 1; number <= 3; number++)
        acknowledge(&stock, entries[number]);
    assert_int_equal(filled(&fixture, &stock, 2).payload_count, 2 + 3);
    assert_int_equal(filled(&fixture, &stock, 3).payload_count, 1);

    acknowledge(&stock, entries[60]); /* the earlier acknowledgements are lost */
    const struct header header = filled(&fixture, &stock, 4);
    assert_int_equal(header.payload_count, HEADER_RAISED_BYTES_MAX / 400000);
    for (uint32_t i = 0; i < header.payload_count; i++)
        assert_int_equal(header.payload[i].id.number, 8 + i);
    fixture.parameters = core_parameters_default();
    assert_int_equal(filled(&fixture, &stock, 5).payload_count, HEADER_PAYLOAD_BYTES_MAX / 400000);
    stock_close(&stock);
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_slow_member_costs_one_message_delay),
        cmocka_unit_test(who_is_short_of_processors_waits_a_whole_delay),
        cmocka_unit_test(a_header_takes_what_the_links_carry_in_a_round),
        cmocka_unit_test(nothing_is_sent_again_within_three_rounds),
        cmocka_unit_test(one_member_cannot_drive_rounds_on),
        cmocka_unit_test(a_member_with_half_the_beat_has_its_rounds),
        cmocka_unit_test(who_is_overtaken_proposes_all_the_same),
        cmocka_unit_test(the_wait_ends_when_all_are_in),
        cmocka_unit_test(the_wait_stays_within_its_flags),
        cmocka_unit_test(an_author_is_often_late_from_a_quarter_of_its_certificates),
        cmocka_unit_test(an_author_is_awaited_while_others_are_late_too),
        cmocka_unit_test(a_certificate_of_a_forgotten_round_is_late),
        cmocka_unit_test(leaders_that_decide_nothing_lengthen_the_wait_for_one),
        cmocka_unit_test(an_idle_node_proposes_at_the_tick),
        cmocka_unit_test(rounds_that_order_nothing_slow_down),
        cmocka_unit_test(nothing_is_due_beside_an_own_header_as_high),
        cmocka_unit_test(others_batches_leave_room_for_own_ones),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
