/* Goal: a member is silent only after a whole period in which the node heard a quorum without it. Method: seven members,
 * of which those in a set of bits speak every ten seconds. */
#include "tests/unit/common/election/sample.h"
#include "tests/unit/unit.h"

#define DAY_S 86400u

static const struct committee *const committee = &sample_network.newest.committee;
static struct election_terms terms;
static struct election_hearing hearing;
static uint64_t now_ms;

static int begin(void **state)
{
    (void)state;
    terms = sample_terms(3);
    sample_begin(4, 3, &terms);
    hearing = (struct election_hearing){.count = 0};
    hearing_begin(&hearing, committee);
    now_ms = 0;
    return 0;
}

/* Returns the silent members. */
static uint64_t run(uint64_t speakers, uint32_t seconds)
{
    for (uint32_t passed = 0; passed < seconds; passed += 10) {
        now_ms += 10000;
        for (authority_t i = 0; i < committee->count; i++)
            if (speakers >> i & 1) hearing_note(&hearing, i, now_ms);
        hearing_advance(&hearing, committee, &terms, now_ms);
    }
    return hearing.silent.words[0];
}

static void a_member_is_heard_for_a_minute(void **state)
{
    (void)state;
    run(0x03, 10);
    run(0x01, 50);
    assert_int_equal(hearing.heard.words[0], 0x03);
    run(0x01, 10);
    assert_int_equal(hearing.heard.words[0], 0x01);
    terms.period_s = 8;
    assert_int_equal(hearing_window_ms(&terms), 2000);
}

static void silence_takes_a_period_and_one_message_ends_it(void **state)
{
    (void)state;
    run(0x7f, 10);
    assert_int_equal(run(0x3f, DAY_S), 0);
    assert_int_equal(run(0x3f, 60), 0x40);
    assert_int_equal(run(0x7f, 10), 0);
    assert_int_equal(run(0x3f, DAY_S), 0);
}

static void time_without_a_quorum_does_not_count(void **state)
{
    (void)state;
    assert_int_equal(run(0x0f, 2 * DAY_S), 0);
    assert_int_equal(run(0x1f, DAY_S - 10), 0);
    assert_int_equal(run(0x1f, 10), 0x60);
}

static void a_stopped_process_finds_nobody_silent(void **state)
{
    (void)state;
    run(0x7f, 10);
    now_ms += 2000 * DAY_S;
    assert_int_equal(run(0x1f, 10), 0);
}

static void silence_follows_its_member_through_a_handover(void **state)
{
    (void)state;
    assert_int_equal(run(0x3f, DAY_S - 100), 0);
    sample_hand_over(sample_step(4, sample_entry(10), 1));
    hearing_begin(&hearing, committee);
    assert_int_equal(run(0x1f, 100),
                     0x20); /* member 6 is now member 5, and the newcomer has a period of its own */
    assert_int_equal(run(0x1f, DAY_S - 100), 0x60);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_member_is_heard_for_a_minute, begin),
        cmocka_unit_test_setup(silence_takes_a_period_and_one_message_ends_it, begin),
        cmocka_unit_test_setup(time_without_a_quorum_does_not_count, begin),
        cmocka_unit_test_setup(a_stopped_process_finds_nobody_silent, begin),
        cmocka_unit_test_setup(silence_follows_its_member_through_a_handover, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
