/* Goal: under guarded terms of version 3, the appointed stake that could sign a change before the election still can, and
 * nothing less can. The terms always tell a kernel who is elected. Method: every set of signers, in several committees. */
#include "tests/unit/common/election/sample.h"
#include "tests/unit/unit.h"

static struct committee_file next;
static struct election_terms terms;
static struct error_line error;

static void begin(uint32_t appointed, uint32_t elected, uint8_t seats, uint32_t quota_kb)
{
    terms = sample_terms(seats);
    terms.quota_kb = quota_kb;
    sample_begin(appointed, elected, &terms);
    assert_int_equal(terms_newest(&terms, sample_network.lineage, &error), OK);

    /* sample_motion signs with the signing keys. */
    next = sample_network.newest;
    for (uint32_t i = 0; i < appointed; i++)
        next.entries[i].has_offline_key = false;
    sample_hand_over(sample_change(&next, (struct upgrade){0}));
}

static enum status judge(struct upgrade upgrade, uint64_t signers, enum crypto_scope scope)
{
    uint32_t mover = 0;
    const enum status status =
        election_judge_motion(&mover, sample_motion(sample_change(&next, upgrade), signers, scope),
                              &sample_network, 0, &error);

    if (status == OK) assert_int_equal(mover, MOTION_OF_QUORUM);
    return status;
}

static void exactly_the_two_quorums_can_sign(void **state)
{
    static const struct {
        uint8_t appointed, elected, seats, quota_kb;
        bool has_rule;
    } cases[] = {
        {4, 1, 1, 1, true},  {5, 2, 2, 1, true},  {7, 1, 3, 1, true},
        {4, 1, 1, 0, false}, {4, 1, 2, 1, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const int appointed = cases[i].appointed, all = appointed + cases[i].elected;

        begin(cases[i].appointed, cases[i].elected, cases[i].seats, cases[i].quota_kb);
        for (unsigned signers = 0; signers < 1u << all; signers++) {
            const int founders = __builtin_popcount(signers % (1u << appointed));
            const bool is_enough = 3 * __builtin_popcount(signers) > 2 * all ||
                                   (cases[i].has_rule && 3 * founders > 2 * appointed);

            assert_int_equal(judge((struct upgrade){0}, signers, SCOPE_MOTION),
                             is_enough ? OK : ERR_QUORUM);
        }
    }
}

static void the_present_terms_decide_and_every_other_check_stays(void **state)
{
    (void)state;
    begin(4, 1, 1, 0);
    terms.quota_kb = terms.taken = 1;
    assert_int_equal(judge(terms_encode(&terms), 0x07, SCOPE_MOTION), ERR_QUORUM);

    begin(4, 1, 1, 1);
    assert_int_equal(judge((struct upgrade){0}, 0x13, SCOPE_MOTION), ERR_QUORUM);
    assert_non_null(strstr(error.text, "appointed members of stake 3 are enough"));
    assert_int_equal(judge((struct upgrade){0}, 0x07, SCOPE_BALLOT), ERR_SIGNATURE);
    next.last_namespace = 0;
    assert_int_equal(judge((struct upgrade){0}, 0x07, SCOPE_MOTION), ERR_CONFIG);

    next = sample_network.newest;
    terms.quota_kb = 0;
    assert_int_equal(judge(terms_encode(&terms), 0x07, SCOPE_MOTION), OK);
    sample_hand_over(sample_change(&next, terms_encode(&terms)));
    assert_int_equal(judge((struct upgrade){0}, 0x07, SCOPE_MOTION), ERR_QUORUM);
}

static void a_step_needs_a_quorum_of_all_and_counts_the_seats(void **state)
{
    (void)state;
    begin(5, 1, 2, 1);
    const struct change *step = sample_step(STEP_NOBODY, sample_entry(9), 20819);
    assert_int_equal(ballot_judge(sample_motion(step, 0x0f, SCOPE_BALLOT), &sample_network, &error),
                     ERR_QUORUM);
    assert_int_equal(ballot_judge(sample_motion(step, 0x1f, SCOPE_BALLOT), &sample_network, &error),
                     OK);
    assert_int_equal(terms_decode(&terms, &step->upgrade, &error), OK);
    assert_int_equal(terms.taken, 2);
}

static void assert_refused(struct upgrade upgrade, const char *words)
{
    assert_int_equal(judge(upgrade, UINT64_MAX, SCOPE_MOTION), ERR_CONFIG);
    if (strstr(error.text, words) == NULL) fail_msg("%s", error.text);
}

static void no_change_hides_a_seat_from_the_kernel(void **state)
{
    const struct upgrade none = {0};

    (void)state;
    begin(7, 1, 3, 1);
    memcpy(next.entries[7].name, "promoted", sizeof "promoted");
    assert_refused(none, "0 elected members: expected 1");
    assert_refused(terms_encode(&terms), "0 elected members: expected 1");

    next = sample_network.newest;
    terms_seat_name(next.entries[2].name, &next.committee.members[2].key);
    assert_refused(none, "2 elected members: expected 1");
    terms.taken = 2;
    assert_refused(terms_encode(&terms), "after the appointed ones");

    sample_add(&next, 8, false);
    terms_fit(&terms, &next);
    assert_int_equal(judge(terms_encode(&terms), 0x1f, SCOPE_MOTION), OK);
    for (uint32_t i = 0; i < 9; i++) {
        const uint32_t id = (uint32_t[]){0, 1, 3, 4, 5, 6, 8, 2, 7}[i];

        assert_int_equal(sample_id(&next.committee.members[i].key), id);
        assert_int_equal(next.entries[i].primary.port, sample_entry(id)->port);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(exactly_the_two_quorums_can_sign),
        cmocka_unit_test(the_present_terms_decide_and_every_other_check_stays),
        cmocka_unit_test(a_step_needs_a_quorum_of_all_and_counts_the_seats),
        cmocka_unit_test(no_change_hides_a_seat_from_the_kernel),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
