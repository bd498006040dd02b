/* Goal: a node signs each step that passes its tests once, and a quorum's ballots become a valid motion. Method: seven
 * appointed members and two candidates. Slots 0 and 1 replace silent members, and slots 2 and 3 are the bids. */
#include "tests/unit/common/election/sample.h"
#include "tests/unit/unit.h"

#define PERIOD 20819u
#define ALL    0x7fu

static struct election_line line;
static struct election_tally *tally;
static struct error_line error;

static int begin(void **state)
{
    const struct election_terms terms = sample_terms(3);

    (void)state;
    sample_begin(7, 0, &terms);
    const struct election_snapshot snapshot = {
        .count = 2,
        .bids = {{*sample_entry(10), 200 * SAMPLE_TEZ}, {*sample_entry(11), 100 * SAMPLE_TEZ}}};
    assert_int_equal(line_make(&line, &sample_network, &terms, &snapshot, &error), OK);
    return tally_open(&tally, &sample_network, PERIOD, &line, &error);
}

static int end(void **state)
{
    (void)state;
    tally_close(tally);
    return 0;
}

static uint32_t advance(uint64_t heard, uint64_t answering, uint64_t open_slots)
{
    const struct election_hearing hearing = {.working = {{heard}}};

    return tally_advance(tally, &hearing, answering,
                         (UINT64_C(256) * PERIOD + open_slots) * 337500);
}

static uint32_t newcomer_of(uint32_t step)
{
    return sample_id(&tally_step(tally, step)->step.newcomer->key);
}

static void every_open_slot_is_signed_once(void **state)
{
    (void)state;
    assert_int_equal(line.count, 4);
    assert_int_equal(advance(ALL, 3, 2), 0);
    assert_int_equal(advance(ALL, 3, 3), 1);
    assert_int_equal(advance(ALL, 3, 4), 2);
    assert_int_equal(advance(ALL, 3, 255), 2);
    assert_true(newcomer_of(0) == 10 && newcomer_of(1) == 11);
}

static void a_slot_waits_for_its_candidate_and_for_the_guard(void **state)
{
    (void)state;
    assert_int_equal(advance(0x1f, 3, 4), 0);
    assert_int_equal(advance(0x3f, 0, 4), 0);
    assert_int_equal(advance(0x3f, 2, 4), 1);
    assert_int_equal(advance(0x3f, 1, 5), 2);
    assert_true(newcomer_of(0) == 11 && newcomer_of(1) == 10);
}

static void a_snapshot_serves_only_its_period(void **state)
{
    (void)state;
    assert_int_equal(advance(ALL, 3, 256 + 4), 0);
}

static void the_ballots_of_a_quorum_make_the_motion(void **state)
{
    static uint8_t memory[MOTION_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);
    const struct digest root = sample_step(STEP_NOBODY, sample_entry(10), PERIOD)->root;
    struct ballot ballot = ballot_sign(&root, sample_key(0));
    struct election_tally *second;
    struct motion motion;

    (void)state;
    assert_int_equal(tally_add(tally, 0, &ballot), ERR_NOT_FOUND);
    assert_int_equal(advance(ALL, 3, 4), 2);
    assert_int_equal(tally_add(tally, 1, &ballot), ERR_SIGNATURE);
    for (authority_t member = 6; member >= 2; member--) {
        assert_false(tally_motion(&writer, tally, &root));
        ballot = ballot_sign(&root, sample_key(member));
        assert_int_equal(tally_add(tally, member, &ballot), OK);
        assert_int_equal(tally_add(tally, member, &ballot), ERR_DUPLICATE);
    }
    assert_false(tally_motion(&writer, tally, &tally_step(tally, 1)->root));
    assert_true(tally_motion(&writer, tally, &root));

    struct reader reader = reader_make(memory, writer.len);
    motion_decode(&motion, &reader);
    assert_true(reader_done(&reader));
    assert_int_equal(ballot_judge(&motion, &sample_network, &error), OK);
    sample_hand_over(&motion.change);
    assert_int_equal(tally_open(&second, &sample_network, PERIOD, &line, &error), ERR_STALE);
}

static void a_step_beyond_the_limits_of_a_committee_is_not_signed(void **state)
{
    static struct committee_file file;

    (void)state;
    tally_close(tally);
    file = sample_network.newest;
    file.committee.members[0].stake = UINT32_MAX - 6;
    sample_hand_over(sample_change(&file, (struct upgrade){{0}, {{0}}}));
    assert_int_equal(tally_open(&tally, &sample_network, PERIOD, &line, &error), OK);
    assert_int_equal(advance(ALL, 3, 4), 0);
}

static void steps_leave_the_last_64_handovers(void **state)
{
    struct election_tally *later;

    (void)state;
    /* The tally counts handovers by epochs, so the test need not sign thousands. */
    sample_network.first.committee.epoch = sample_network.newest.committee.epoch - 4031;
    assert_int_equal(tally_open(&later, &sample_network, PERIOD, &line, &error), OK);
    tally_close(later);
    sample_network.first.committee.epoch--;
    assert_int_equal(tally_open(&later, &sample_network, PERIOD, &line, &error), ERR_FULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(every_open_slot_is_signed_once, begin, end),
        cmocka_unit_test_setup_teardown(a_slot_waits_for_its_candidate_and_for_the_guard, begin,
                                        end),
        cmocka_unit_test_setup_teardown(a_snapshot_serves_only_its_period, begin, end),
        cmocka_unit_test_setup_teardown(the_ballots_of_a_quorum_make_the_motion, begin, end),
        cmocka_unit_test_setup_teardown(a_step_beyond_the_limits_of_a_committee_is_not_signed,
                                        begin, end),
        cmocka_unit_test_setup_teardown(steps_leave_the_last_64_handovers, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
