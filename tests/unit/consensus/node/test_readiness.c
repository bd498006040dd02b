/* Readiness: every reason for and against it, and which of two comes first. */
#include "consensus/node/status/readiness.h"
#include "tests/unit/unit.h"

static struct core_status status_in_step(void)
{
    return (struct core_status){.ready = true,
                                .quorum_round = 1000,
                                .peer_round = 1000 + LAG_ROUNDS_READY,
                                .preblock_index = 5000,
                                .network_index = 5000 + LAG_PREBLOCKS_READY};
}

static void assert_not_ready(const struct core_status *status,
                             bool begun,
                             bool reaches_quorum,
                             const char *code,
                             const char *text)
{
    const struct readiness readiness = readiness_judge(status, begun, reaches_quorum);
    char line[READINESS_TEXT_BYTES];

    assert_int_not_equal(readiness.kind, READINESS_READY);
    readiness_text(line, &readiness);
    assert_string_equal(line, text);
    assert_string_equal(readiness_code(&readiness), code);
}

static void node_in_step_is_ready(void **state)
{
    struct core_status status = status_in_step();

    (void)state;
    assert_int_equal(readiness_judge(&status, true, true).kind, READINESS_READY);
    assert_int_equal(readiness_lag_rounds(&status), 0);
    assert_int_equal(readiness_lag_preblocks(&status), LAG_PREBLOCKS_READY);
}

static void node_that_reaches_no_quorum_is_not_ready(void **state)
{
    struct core_status status = status_in_step();

    (void)state;
    assert_not_ready(&status, false, true, "not_ready",
                     "waiting for a quorum of peers (mesh: in the log)");
    assert_not_ready(&status, true, false, "not_ready",
                     "waiting for a quorum of peers (mesh: in the log)");
    status.syncing = true;
    assert_not_ready(&status, false, false, "not_ready", "catching up with peers");
    assert_not_ready(&status, true, false, "not_ready",
                     "waiting for a quorum of peers (mesh: in the log)");
}

static void node_whose_rounds_are_behind_is_not_ready(void **state)
{
    struct core_status status = status_in_step();

    (void)state;
    status.peer_round++;
    assert_not_ready(&status, true, true, "lagging", "5 rounds behind");
    assert_int_equal(readiness_lag_rounds(&status), 5);
}

/* Rejoined: its rounds are in step, its pre-blocks are being made. */
static void node_whose_preblocks_are_behind_is_not_ready(void **state)
{
    struct core_status status = status_in_step();

    (void)state;
    status.network_index++;
    assert_not_ready(&status, true, true, "executing", "129 pre-blocks behind");
    status.preblock_index = 12;
    assert_not_ready(&status, true, true, "executing", "5117 pre-blocks behind");
    assert_int_equal(readiness_lag_preblocks(&status), 5117);
}

static int spare_members(const uint32_t *stakes, uint32_t count, uint32_t reached_count)
{
    struct committee committee = {.count = count};
    struct authority_set reached = {0};

    for (uint32_t i = 0; i < count; i++) {
        committee.members[i].stake = stakes[i];
        committee.members[i].key.bytes[0] = (uint8_t)(i + 1);
        committee.members[i].network_key.bytes[0] = (uint8_t)(i + 101);
        if (i < reached_count) authority_set_add(&reached, (authority_t)i);
    }
    assert_int_equal(committee_finish(&committee), OK);
    return readiness_spare_members(&committee, &reached);
}

static void spare_members_are_those_that_can_still_be_lost(void **state)
{
    const uint32_t equal[] = {1, 1, 1, 1, 1, 1, 1};
    const uint32_t unequal[] = {1, 1, 1, 1, 3};

    (void)state;
    assert_int_equal(spare_members(equal, 7, 7), 2);
    assert_int_equal(spare_members(equal, 7, 6), 1);
    assert_int_equal(spare_members(equal, 7, 5), 0);
    assert_int_equal(spare_members(equal, 7, 4), -1);
    assert_int_equal(spare_members(equal, 1, 1), 0);
    /* Of 7 the quorum is 5: without the strongest there is none, though two others could go. */
    assert_int_equal(spare_members(unequal, 5, 5), 0);
}

/* Looks once a second for ten seconds, while the round and the certified index grow by these steps. */
static bool halts(struct core_status status, round_t rounds, uint64_t preblocks)
{
    struct halt_watch watch = {0};
    bool is_halted = false;

    for (uint64_t second = 1; second <= 10; second++) {
        status.quorum_round += rounds;
        is_halted = readiness_is_halted(&watch, &status, second * preblocks, second * 1000000);
        assert_false(is_halted && second <= HALTED_US / 1000000);
    }
    return is_halted;
}

static void a_batch_can_halt_the_preblocks_or_the_rounds(void **state)
{
    const struct core_status ordered = {.missing_batches = 1, .wanted_batches = 1};
    const struct core_status in_a_header = {.wanted_batches = 1};

    (void)state;
    assert_true(halts(ordered, 1, 0));
    assert_false(halts(ordered, 1, 1));
    assert_true(halts(in_a_header, 0, 0));
    assert_false(halts(in_a_header, 1, 0));
    assert_false(halts((struct core_status){0}, 0, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(node_in_step_is_ready),
        cmocka_unit_test(node_that_reaches_no_quorum_is_not_ready),
        cmocka_unit_test(node_whose_rounds_are_behind_is_not_ready),
        cmocka_unit_test(node_whose_preblocks_are_behind_is_not_ready),
        cmocka_unit_test(a_batch_can_halt_the_preblocks_or_the_rounds),
        cmocka_unit_test(spare_members_are_those_that_can_still_be_lost),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
