/* Goal: a member is silent only once it has missed a whole period more than it worked, while the node saw a quorum work.
 * Method: the view of member 0 of seven. Those in a set of bits speak every ten seconds. */
#include "tests/unit/common/election/sample.h"
#include "tests/unit/unit.h"

#define HOUR_S 3600u
#define DAY_S  86400u
#define LAST   6u
#define ALL    0x7fu
#define OTHERS 0x3fu

static const struct committee *const committee = &sample_network.newest.committee;
static struct election_terms terms;
static struct election_hearing hearing;
static struct hearing_view view;
static uint64_t now_ms;
static uint64_t linked, attesters;
static bool is_busy;

static int begin(void **state)
{
    (void)state;
    terms = sample_terms(3);
    sample_begin(4, 3, &terms);
    hearing = (struct election_hearing){.count = 0};
    hearing_begin(&hearing, committee);
    view = (struct hearing_view){.self = 0};
    now_ms = 0;
    linked = attesters = ALL;
    is_busy = false;
    return 0;
}

/* Each signature is made once. The hearing takes the round and the digest on trust. */
static void attest(authority_t member, round_t round)
{
    static struct signature signatures[SAMPLE_IDS];
    static bool is_made[SAMPLE_IDS];
    const uint32_t id = sample_id(&committee->members[member].key);
    const struct digest digest = {{1}};

    if (!is_made[id]) crypto_sign(&signatures[id], SCOPE_PREBLOCK, &digest, sample_key(id));
    is_made[id] = true;
    hearing_note_attestation(&hearing, member, round, &digest, &signatures[id]);
}

/* Returns the silent members. */
static uint64_t run(uint64_t speakers, uint32_t seconds)
{
    view.linked.words[0] = linked;
    for (uint32_t passed = 0; passed < seconds; passed += 10) {
        now_ms += 10000;
        view.made_round += is_busy;
        for (authority_t i = 0; i < committee->count; i++) {
            if (speakers >> i & 1) hearing_note(&hearing, i, now_ms);
            if (view.made_round > 0 && (speakers & attesters) >> i & 1) attest(i, view.made_round);
        }
        hearing_advance(&hearing, committee, &terms, &view, now_ms);
    }
    return hearing.silent.words[0];
}

static uint64_t silence_s(void)
{
    return hearing.members[LAST].silence.ms / 1000;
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

static void silence_takes_a_period_and_work_takes_as_much_off(void **state)
{
    (void)state;
    run(ALL, 10);
    assert_int_equal(run(OTHERS, DAY_S - 10), 0);
    assert_int_equal(run(OTHERS, 10), 0x40);
    assert_int_equal(run(OTHERS, DAY_S), 0x40);
    assert_int_equal(run(ALL, 100), 0);
    assert_int_equal(run(OTHERS, 90), 0);
    assert_int_equal(run(OTHERS, 10), 0x40);
    run(ALL, DAY_S);
    assert_int_equal(silence_s(), 0);
}

static void a_message_in_every_second_minute_keeps_no_seat(void **state)
{
    (void)state;
    for (uint32_t passed = 0; passed < 2 * DAY_S; passed += 80) {
        run(ALL, 10);
        run(OTHERS, 70);
    }
    assert_int_equal(hearing.silent.words[0], 0x40);
    assert_int_equal(hearing_lack(&hearing, LAST), LACK_ROUNDS);
}

static void a_message_in_each_minute_is_work(void **state)
{
    (void)state;
    run(OTHERS, HOUR_S);
    for (uint32_t passed = 0; passed <= HOUR_S + 50; passed += 50) {
        run(ALL, 10);
        run(OTHERS, 40);
    }
    assert_int_equal(silence_s(), 0);
}

static void an_idle_network_needs_both_links(void **state)
{
    (void)state;
    linked = OTHERS;
    assert_int_equal(run(ALL, DAY_S), 0x40);
    assert_int_equal(hearing.heard.words[0], ALL);
    assert_int_equal(hearing_lack(&hearing, LAST), LACK_LINK);
}

static void a_busy_network_needs_attestations(void **state)
{
    (void)state;
    is_busy = true;
    attesters = OTHERS;
    assert_int_equal(run(ALL, DAY_S), 0);
    assert_int_equal(run(ALL, 180), 0x40);
    assert_int_equal(hearing_lack(&hearing, LAST), LACK_ATTESTATIONS);
}

static void a_false_or_old_attestation_is_no_work(void **state)
{
    (void)state;
    is_busy = true;
    run(ALL, 300);
    attesters = OTHERS;
    for (uint32_t passed = 0; passed < 600; passed += 10) {
        hearing_note_attestation(&hearing, LAST, view.made_round, &(struct digest){{1}},
                                 &(struct signature){{2}});
        attest(LAST, view.made_round - 18);
        run(ALL, 10);
    }
    assert_int_equal(hearing.working.words[0], OTHERS);
    assert_in_range(silence_s(), 420, 600);
}

static void an_attestation_may_take_a_minute(void **state)
{
    (void)state;
    attesters = OTHERS;
    for (uint32_t passed = 0; passed < 1200; passed += 10) {
        static round_t made[120];

        is_busy = passed % 290 < 30;
        if (passed >= 60) attest(LAST, made[passed / 10 - 6]);
        run(ALL, 10);
        made[passed / 10] = view.made_round;
        assert_int_equal(hearing.working.words[0], ALL);
    }
}

static void idle_time_does_not_make_up_for_missed_preblocks(void **state)
{
    (void)state;
    attesters = OTHERS;
    for (uint32_t i = 0; i < 10; i++) {
        is_busy = true;
        run(ALL, 10);
        is_busy = false;
        run(ALL, 590);
    }
    assert_int_equal(silence_s(), 600);
    run(OTHERS, 300);
    run(ALL, HOUR_S);
    assert_int_equal(silence_s(), 600);
    attesters = ALL;
    run(ALL, 600);
    assert_int_equal(silence_s(), 0);
}

static void time_without_a_quorum_does_not_count(void **state)
{
    (void)state;
    assert_int_equal(run(0x0f, 2 * DAY_S), 0);
    assert_int_equal(run(0x1f, DAY_S - 10), 0);
    assert_int_equal(run(0x1f, 10), 0x60);
}

static void a_node_that_is_behind_judges_nobody(void **state)
{
    (void)state;
    view.is_behind = true;
    assert_int_equal(run(OTHERS, 2 * DAY_S), 0);
    assert_int_equal(hearing.working.words[0], 0x3e);
}

static void a_stopped_process_finds_nobody_silent(void **state)
{
    (void)state;
    run(ALL, 10);
    now_ms += 2000 * DAY_S;
    assert_int_equal(run(0x1f, 10), 0);
}

static void silence_follows_its_member_through_a_handover(void **state)
{
    (void)state;
    assert_int_equal(run(OTHERS, DAY_S - 100), 0);
    sample_hand_over(sample_step(4, sample_entry(10), 1));
    hearing_begin(&hearing, committee);
    assert_int_equal(run(0x1f, 100),
                     0x20); /* member 6 is now member 5, and the newcomer has a period of its own */
    assert_int_equal(run(0x1f, DAY_S - 100), 0x60);
}

static void half_an_hour_fails_and_an_hour_lapses(void **state)
{
    (void)state;
    run(ALL, HOUR_S);
    const uint64_t stopped_ms = now_ms;
    run(OTHERS, HOUR_S / 2 - 10);
    assert_int_equal(hearing.failing.words[0], 0);
    run(OTHERS, HOUR_S / 2);
    assert_int_equal(hearing.failing.words[0], 0x40);
    assert_int_equal(hearing.lapsed.words[0], 0);
    run(OTHERS, 10);
    assert_int_equal(hearing.lapsed.words[0], 0x40);
    assert_in_range(hearing.members[LAST].lapse_from_ms, stopped_ms, stopped_ms + 60000);
    run(ALL, HOUR_S / 2);
    assert_int_equal(hearing.lapsed.words[0], 0);
    assert_int_equal(hearing_reliable(&hearing).words[0], OTHERS);
    run(ALL, 10);
    assert_int_equal(hearing_reliable(&hearing).words[0], ALL);
}

static void a_lapse_covers_no_halt(void **state)
{
    (void)state;
    run(OTHERS, 600);
    run(0x03, DAY_S);
    const uint64_t resumed_ms = now_ms;
    run(OTHERS, HOUR_S);
    assert_int_equal(hearing.lapsed.words[0], 0x40);
    assert_int_equal(hearing.members[LAST].lapse_from_ms, resumed_ms);
}

static void a_lapse_covers_no_pause_of_the_node(void **state)
{
    (void)state;
    run(OTHERS, 600);
    now_ms += 1000 * DAY_S;
    const uint64_t resumed_ms = now_ms;
    run(OTHERS, HOUR_S);
    assert_int_equal(hearing.lapsed.words[0], 0x40);
    assert_in_range(hearing.members[LAST].lapse_from_ms, resumed_ms, resumed_ms + 10000);
}

static void a_lapse_covers_no_idle_day_after_a_missed_preblock(void **state)
{
    (void)state;
    attesters = OTHERS;
    is_busy = true;
    run(ALL, 10);
    is_busy = false;
    run(ALL, DAY_S);
    assert_int_equal(silence_s(), 60);
    const uint64_t stopped_ms = now_ms;
    run(OTHERS, HOUR_S);
    assert_int_equal(hearing.lapsed.words[0], 0x40);
    assert_in_range(hearing.members[LAST].lapse_from_ms, stopped_ms, stopped_ms + 60000);
}

/* Rounds begin anew with each epoch. */
static void an_attestation_of_the_last_epoch_is_no_work(void **state)
{
    (void)state;
    is_busy = true;
    run(ALL, HOUR_S);
    hearing_begin(&hearing, committee);
    view.made_round = 0;
    attesters = OTHERS;
    run(ALL, 300);
    assert_int_equal(hearing.working.words[0], OTHERS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_member_is_heard_for_a_minute, begin),
        cmocka_unit_test_setup(silence_takes_a_period_and_work_takes_as_much_off, begin),
        cmocka_unit_test_setup(a_message_in_every_second_minute_keeps_no_seat, begin),
        cmocka_unit_test_setup(a_message_in_each_minute_is_work, begin),
        cmocka_unit_test_setup(an_idle_network_needs_both_links, begin),
        cmocka_unit_test_setup(a_busy_network_needs_attestations, begin),
        cmocka_unit_test_setup(a_false_or_old_attestation_is_no_work, begin),
        cmocka_unit_test_setup(an_attestation_may_take_a_minute, begin),
        cmocka_unit_test_setup(idle_time_does_not_make_up_for_missed_preblocks, begin),
        cmocka_unit_test_setup(time_without_a_quorum_does_not_count, begin),
        cmocka_unit_test_setup(a_node_that_is_behind_judges_nobody, begin),
        cmocka_unit_test_setup(a_stopped_process_finds_nobody_silent, begin),
        cmocka_unit_test_setup(silence_follows_its_member_through_a_handover, begin),
        cmocka_unit_test_setup(half_an_hour_fails_and_an_hour_lapses, begin),
        cmocka_unit_test_setup(a_lapse_covers_no_halt, begin),
        cmocka_unit_test_setup(a_lapse_covers_no_pause_of_the_node, begin),
        cmocka_unit_test_setup(a_lapse_covers_no_idle_day_after_a_missed_preblock, begin),
        cmocka_unit_test_setup(an_attestation_of_the_last_epoch_is_no_work, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
