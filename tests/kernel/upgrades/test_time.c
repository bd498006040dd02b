/* Goal: no period ends early when Tezos shortens its blocks, and no header runs far ahead of L1. Method: each period is measured in
 * seconds, with blocks of each length, and with a new protocol in its middle. */
#include "tests/kernel/upgrades/world.h"

#define EXPIRY (INT64_C(352800) * 6)

static const struct blocks {
    uint32_t before, after;
} cases[] = {{6, 6}, {3, 3}, {6, 3}, {6, 4}, {4, 1}, {8, 8}};

/* The period has begun in the last level. One that spans a change may be stretched as a whole. */
static void expect_period(struct blocks blocks, int64_t seconds, bool (*has_ended)(void))
{
    const int64_t begun = rig.time;
    const int64_t longest =
        blocks.before == blocks.after && blocks.after <= 6 ? seconds : 2 * seconds;

    level_after(seconds / 2);
    rig.migration = "next_026";
    level();
    rig.block_seconds = blocks.after;
    level();
    level_after(begun + seconds - rig.time - 16);
    assert_false(has_ended());
    level_after(begun + longest - rig.time + 30);
    assert_true(has_ended());
    end();
}

static bool is_deposited(void)
{
    return number_at("/state/locked") > 0;
}

static bool is_ripe(void)
{
    level();
    return announcement().from == 0;
}

static bool has_lapsed(void)
{
    return !has(PAGES);
}

static bool has_settings(void)
{
    return !has("/settings/next");
}

static bool is_sent_again(void)
{
    const struct bytes *outbox;
    struct blob again;

    message_frame(&again, &chain, BRIDGE_TAG_AGAIN);
    blob_little(&again, 1, 8);
    rig_junk(&rig, &again);
    level();
    return pvm_outbox(&outbox, rig.pvm) > 0;
}

/* The withdrawal leaves in the last level, and the notice ends there. */
static void begin_with_exit(struct blocks blocks)
{
    world_begin(blocks.before);
    deposit(0, 1);
    force(VAULT_EXIT, 0);
    propose(FIRST);
    level();
    level_after(DAY);
    rig.level = (int32_t)announcement().from;
    level();
    assert_int_equal(number_at("/withdrawals"), 1);
}

static void no_period_ends_early(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        world_begin(cases[i].before);
        deposit(0, 1);
        level();
        expect_period(cases[i], 12 * HOUR, is_deposited);

        world_begin(cases[i].before);
        propose(FIRST);
        level();
        expect_period(cases[i], WEEK, is_ripe);

        world_begin(cases[i].before);
        propose(FIRST);
        level();
        expect_period(cases[i], 2 * WEEK, has_lapsed);

        world_begin(cases[i].before);
        change_notice(0);
        level();
        expect_period(cases[i], WEEK, has_settings);

        begin_with_exit(cases[i]);
        expect_period(cases[i], EXPIRY, is_sent_again);

        begin_with_exit(cases[i]);
        level();
        expect_period(cases[i], EXPIRY - 8, is_ripe);
    }
}

static void a_header_waits_while_it_is_over_an_hour_ahead(void **unused)
{
    (void)unused;
    world_begin(6);
    order(VAULT_NOTHING, HOUR + 6);
    order(VAULT_NOTHING, HOUR + 7);
    order(VAULT_NOTHING, 3650 * DAY);
    deposit(0, 1);
    force(VAULT_EXIT, 0);
    level();
    assert_int_equal(number_at("/accepted"), 1);
    post(2);
    level();
    assert_int_equal(number_at("/index"), 2);
    level_after(11 * HOUR);
    assert_int_equal(number_at("/state/withdrawals"), 0);
    level_after(HOUR);
    assert_int_equal(number_at("/accepted"), 2);
    assert_int_equal(number_at("/state/withdrawals"), 1);
    assert_false(has("/fault/fork"));
    end();
}

/* Later kernels and programs must read these bytes. */
static void the_stored_time_has_its_format(void **unused)
{
    (void)unused;
    world_begin(3);
    level();
    assert_true(holds("/time", "\x03\xf1\x53\x65\0\0\0\0\x65\0\0\0\3\0\0\0", 16));
    end();
}

int run_time_tests(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_period_ends_early),
        cmocka_unit_test(a_header_waits_while_it_is_over_an_hour_ahead),
        cmocka_unit_test(the_stored_time_has_its_format),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
