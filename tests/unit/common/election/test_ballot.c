/* Goal: the ballots of a quorum make a valid motion for one step, and for nothing else. Method: members 0 to 3 are
 * appointed and 4 and 5 elected, with three seats. All of them sign a true step in which one thing was changed. */
#include "tests/unit/common/election/golden.h"

#define ALL    UINT64_MAX
#define PERIOD 20819u
#define DAY_MS UINT64_C(86400000)

static struct committee_file next;
static struct election_terms terms;
static struct error_line error;

static int begin(void **state)
{
    (void)state;
    terms = sample_terms(3);
    sample_begin(4, 2, &terms);
    terms.period = PERIOD;
    next = sample_network.newest;
    return 0;
}

static enum status judge(const struct change *change, uint64_t signers)
{
    return ballot_judge(sample_motion(change, signers, SCOPE_BALLOT), &sample_network, &error);
}

/* Judges `next` with `terms`, and resets `next` to the newest committee. */
static enum status judge_next(void)
{
    const enum status status = judge(sample_change(&next, terms_encode(&terms)), ALL);

    next = sample_network.newest;
    return status;
}

static void assert_refused(const char *words)
{
    assert_int_equal(judge_next(), ERR_CONFIG);
    if (strstr(error.text, words) == NULL) fail_msg("%s", error.text);
}

static void drop(authority_t member)
{
    next.committee.count--;
    for (authority_t i = member; i < next.committee.count; i++) {
        next.committee.members[i] = next.committee.members[i + 1];
        next.entries[i] = next.entries[i + 1];
    }
}

/* If this fails, members of two releases would sign different roots and refuse each other's steps. */
static void the_golden_step_and_its_ballot_are_valid(void **state)
{
    struct reader reader = golden_read("ballot");
    struct ballot ballot;
    struct motion motion;

    (void)state;
    assert_int_equal(reader.left, BALLOT_BYTES);
    ballot_decode(&ballot, &reader);
    assert_true(reader_done(&reader));
    reader = golden_read("step");
    motion_decode(&motion, &reader);
    assert_true(reader_done(&reader));
    assert_int_equal(ballot_judge(&motion, &sample_network, &error), OK);
    assert_memory_equal(&ballot.root, &motion.change.root, sizeof ballot.root);
    assert_memory_equal(&ballot.signature, &motion.signatures.signatures[0],
                        sizeof ballot.signature);
}

static void a_member_joins_leaves_or_is_replaced(void **state)
{
    (void)state;
    sample_add(&next, 10, true);
    assert_int_equal(judge_next(), OK);
    for (authority_t leaver = 4; leaver < 6; leaver++) {
        drop(leaver);
        assert_int_equal(judge_next(), OK);
        drop(leaver);
        sample_add(&next, 11, true);
        assert_int_equal(judge_next(), OK);
    }
}

static void only_the_ballots_of_a_quorum_count(void **state)
{
    const struct change *change = sample_step(5, sample_entry(10), PERIOD);
    struct motion motion = *sample_motion(change, ALL, SCOPE_BALLOT);
    uint32_t mover;

    (void)state;
    assert_int_equal(judge(change, 0x3e), OK);
    assert_int_equal(judge(change, 0x3c), ERR_QUORUM);
    assert_int_equal(judge(change, 0), ERR_QUORUM);
    motion.signatures.signatures[5].bytes[0] ^= 1;
    assert_int_equal(ballot_judge(&motion, &sample_network, &error), ERR_SIGNATURE);
    assert_int_equal(
        ballot_judge(sample_motion(change, ALL, SCOPE_MOTION), &sample_network, &error),
        ERR_SIGNATURE);

    /* Members 4 and 5 sign motions by hand with the same keys. */
    assert_int_equal(
        motion_judge(&mover, sample_motion(change, 0x30, SCOPE_BALLOT), &sample_network, 0, &error),
        ERR_SIGNATURE);
}

static void a_step_changes_exactly_one_seat(void **state)
{
    (void)state;
    assert_refused("changes no seat");
    drop(4);
    drop(4);
    assert_refused("one seat, and of nothing else");
    drop(5);
    sample_add(&next, 10, true);
    sample_add(&next, 11, true);
    assert_refused("one seat, and of nothing else");
    drop(4);
    drop(4);
    sample_add(&next, 10, true);
    sample_add(&next, 11, true);
    assert_refused("one seat, and of nothing else");
    drop(4);
    sample_add(&next, 4, true);
    assert_refused("keys and a name that no member has");
}

static void an_appointed_member_stays(void **state)
{
    (void)state;
    drop(3);
    assert_refused("removes node-3: expected an elected member");
    drop(0);
    sample_add(&next, 10, true);
    assert_refused("removes node-0");
    sample_add(&next, 10, false);
    assert_refused("nothing else");
}

/* Each line changes one thing, beside the step. */
static bool change_field(uint32_t field)
{
    struct authority_entry *newcomer = &next.entries[6];

    sample_add(&next, 10, true);
    terms = sample_terms(3);
    terms.period = PERIOD;
    if (field-- == 0) next.lanes = 0;
    if (field-- == 0) next.lanes++;
    if (field-- == 0) next.has_scaled_windows = true;
    if (field-- == 0) next.header_bytes--;
    if (field-- == 0) next.quotas[1].daily_bytes++;
    if (field-- == 0) next.quotas[0].held_bytes = QUOTA_BYTES_MIN;
    if (field-- == 0) next.quotas[++next.last_namespace] = next.quotas[0];
    if (field-- == 0) next.committee.members[0].stake++;
    if (field-- == 0) next.committee.members[5].network_key = sample_entry(11)->network_key;
    if (field-- == 0) next.entries[1].has_offline_key = false;
    if (field-- == 0) next.entries[4].worker.port++;
    if (field-- == 0) next.committee.members[6].stake++;
    if (field-- == 0) newcomer->name[5]++;
    if (field-- == 0) newcomer->http.port++;
    if (field-- == 0) newcomer->worker = (struct address){"127.0.0.1", newcomer->worker.port};
    if (field-- == 0) terms.seats++;
    if (field-- == 0) terms.wrapped++;
    if (field-- == 0) terms.is_local = true;
    if (field-- == 0) terms.minimum_tez--;
    if (field-- == 0) terms.period_s++;
    if (field-- == 0) terms.contract[0]++;
    return field > INT32_MAX;
}

static void a_step_leaves_everything_else(void **state)
{
    uint32_t field = 0;

    (void)state;
    for (; change_field(field); field++)
        assert_refused("one seat, and of nothing else");
    assert_int_equal(field, 21);
    assert_int_equal(judge_next(), OK);
}

static void a_step_upgrades_no_kernel(void **state)
{
    (void)state;
    sample_add(&next, 10, true);
    assert_int_equal(judge(sample_change(&next, (struct upgrade){{1}, {{2}}}), ALL), ERR_NOT_FOUND);
    assert_int_equal(judge(sample_change(&next, (struct upgrade){{0}, {{0}}}), ALL), ERR_NOT_FOUND);
}

static void a_newcomer_has_a_public_numeric_address(void **state)
{
    struct election_entry entry = *sample_entry(10);

    (void)state;
    sample_add(&next, 10, true);
    next.entries[6].primary = (struct address){"example.org", 2000};
    assert_refused("expected an IP address");
    sample_add(&next, 10, true);
    assert_true(entry_set_address(&entry, &(struct address){"10.0.0.1", 2000}));
    entry_describe(&next.entries[6], &entry);
    assert_refused("expected a public unicast address");
}

static void a_period_has_one_step(void **state)
{
    const struct change *first = sample_step(STEP_NOBODY, sample_entry(10), PERIOD);

    (void)state;
    sample_hand_over(first);
    assert_int_equal(judge(first, ALL), ERR_EPOCH);
    assert_int_equal(judge(sample_step(4, NULL, PERIOD), ALL), ERR_STALE);

    next = sample_network.newest;
    sample_hand_over(sample_change(&next, (struct upgrade){{1}, {{2}}}));
    assert_int_equal(judge(sample_step(4, NULL, PERIOD), ALL), ERR_STALE);
    assert_int_equal(judge(sample_step(4, NULL, PERIOD - 1), ALL), ERR_STALE);
    assert_int_equal(judge(sample_step(4, NULL, PERIOD + 1), ALL), OK);
}

static void the_seats_and_the_smallest_committee_are_limits(void **state)
{
    (void)state;
    terms = sample_terms(2);
    sample_begin(2, 2, &terms);
    terms.period = PERIOD;
    next = sample_network.newest;
    sample_add(&next, 10, true);
    assert_refused("3 elected members: expected at most 2");
    drop(3);
    assert_refused("leaves 3 members");
}

static void a_key_does_not_return(void **state)
{
    (void)state;
    sample_hand_over(sample_step(STEP_NOBODY, sample_entry(10), 1));
    sample_hand_over(sample_step(6, NULL, 2));
    next = sample_network.newest;
    sample_add(&next, 10, true);
    assert_refused("not elected before");
}

static void no_step_follows_a_change_that_broke_the_conditions(void **state)
{
    (void)state;
    next.quotas[++next.last_namespace] = next.quotas[0];
    sample_hand_over(sample_change(&next, (struct upgrade){{0}, {{0}}}));
    sample_add(&next, 10, true);
    assert_refused("namespace 2 is not declared as wrapped");
}

static void a_step_is_current_only_in_its_period(void **state)
{
    const struct change *change = sample_step(4, NULL, PERIOD);

    (void)state;
    assert_true(ballot_is_needed(change));
    assert_false(ballot_is_current(change, PERIOD * DAY_MS - 1));
    assert_true(ballot_is_current(change, PERIOD * DAY_MS));
    assert_true(ballot_is_current(change, (PERIOD + 1) * DAY_MS - 1));
    assert_false(ballot_is_current(change, (PERIOD + 1) * DAY_MS));

    terms.period = 0;
    change = sample_change(&next, terms_encode(&terms));
    assert_false(ballot_is_needed(change));
    assert_false(ballot_is_current(change, 0));
    assert_int_equal(judge(change, ALL), ERR_STALE);
    assert_false(ballot_is_needed(sample_change(&next, (struct upgrade){{1}, {{2}}})));
}

static enum status check_by_hand(struct upgrade upgrade)
{
    return election_check_change(sample_change(&next, upgrade), &sample_network, &error);
}

static void a_change_by_hand_keeps_the_terms_or_brings_new_ones(void **state)
{
    const struct upgrade none = {0}, kernel = {{1}, {{2}}};

    (void)state;
    assert_int_equal(check_by_hand(none), OK);
    assert_int_equal(check_by_hand(terms_encode(&terms)), ERR_CONFIG);
    terms.period = 0;
    next.last_namespace = 2;
    assert_int_equal(check_by_hand(none), ERR_CONFIG);
    assert_non_null(strstr(error.text, "daily_bytes"));
    next.quotas[2] = next.quotas[0];
    assert_int_equal(check_by_hand(none), ERR_CONFIG);
    assert_int_equal(check_by_hand(kernel), ERR_CONFIG);
    assert_non_null(strstr(error.text, "namespace 2 is not declared as wrapped"));
    terms.wrapped = 3;
    assert_int_equal(check_by_hand(terms_encode(&terms)), OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_golden_step_and_its_ballot_are_valid),
        cmocka_unit_test_setup(a_member_joins_leaves_or_is_replaced, begin),
        cmocka_unit_test_setup(only_the_ballots_of_a_quorum_count, begin),
        cmocka_unit_test_setup(a_step_changes_exactly_one_seat, begin),
        cmocka_unit_test_setup(an_appointed_member_stays, begin),
        cmocka_unit_test_setup(a_step_leaves_everything_else, begin),
        cmocka_unit_test_setup(a_step_upgrades_no_kernel, begin),
        cmocka_unit_test_setup(a_newcomer_has_a_public_numeric_address, begin),
        cmocka_unit_test_setup(a_period_has_one_step, begin),
        cmocka_unit_test(the_seats_and_the_smallest_committee_are_limits),
        cmocka_unit_test_setup(a_key_does_not_return, begin),
        cmocka_unit_test_setup(no_step_follows_a_change_that_broke_the_conditions, begin),
        cmocka_unit_test_setup(a_change_by_hand_keeps_the_terms_or_brings_new_ones, begin),
        cmocka_unit_test_setup(a_step_is_current_only_in_its_period, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
