/* Goal: the rules of upgrades and of time each prevent a loss, and leave the nearest correct use as it is. */
#include "tests/kernel/upgrades/world.h"

static void begin_with_funds(void)
{
    world_begin(6);
    deposit(1, 100);
    level();
    level_after(DAY);
}

static void upgrade_to(enum version version)
{
    ripen(version);
    name_kernel();
    level();
}

static bool is_exit_paid(void)
{
    force(VAULT_EXIT, 1);
    level();
    level_after(DAY);
    level();
    return number_at("/withdrawals") == 1;
}

static void a_kernel_that_cannot_use_the_state_closes_no_exit(void **unused)
{
    static const enum version versions[] = {ONLY_TRAPS, MIGRATION_FAILS, OTHER_TABLE, NEXT_LAYOUT};

    (void)unused;
    for (size_t i = 0; i < sizeof versions / sizeof versions[0]; i++) {
        const bool is_correct = versions[i] == NEXT_LAYOUT;

        begin_with_funds();
        upgrade_to(versions[i]);
        assert_int_equal(is_upgraded(), is_correct);
        assert_true(is_exit_paid());
        end();
    }
}

/* A handover that only comes early waits for its kernel. */
static void no_lapse_or_cancellation_stops_the_rollup(void **unused)
{
    enum { LAPSED, CANCELLED, EARLY };

    (void)unused;
    for (int story = LAPSED; story <= EARLY; story++) {
        begin_with_funds();
        propose(NEXT_LAYOUT);
        level();
        level();
        if (story == LAPSED) level_after(2 * WEEK);
        if (story == CANCELLED) cancel();
        name_kernel();
        level();
        for (int days = 0; days < 100; days += 4)
            level_after(4 * DAY);
        assert_int_equal(number_at("/index"), 1);
        assert_int_equal(is_upgraded(), story == EARLY);
        end();
    }
}

/* Calls expire by the time that the application sees. */
static void a_false_date_moves_no_clock(void **unused)
{
    (void)unused;
    for (int is_false = 0; is_false <= 1; is_false++) {
        const int64_t ahead = is_false ? 3650 * DAY : HOUR;

        world_begin(6);
        order(VAULT_SET_TIMER, 0);
        level();
        const int64_t dated = rig.time + ahead;
        order(VAULT_NOTHING, ahead);
        level();
        const bool is_taken = !is_false;
        assert_int_equal(has("/state/app/rang"), is_taken);

        durable_delete(storage(), durable_path("/state/app/clock"));
        force(VAULT_NOTHING, 0);
        level();
        level_after(DAY);
        assert_int_equal(number_at("/state/app/clock") / 1000 >= (uint64_t)dated - 1, is_taken);
        end();
    }
}

static bool is_ripe(void)
{
    return announcement().from == 0;
}

static bool is_forced(void)
{
    return number_at("/state/locked") > 0;
}

/* To the hour. The period has begun in the last level. */
static int64_t hours_until(bool (*has_ended)(void))
{
    int64_t hours = 0;

    for (; !has_ended(); hours++) {
        assert_true(hours < 200);
        level_after(HOUR + 6);
    }
    end();
    return hours;
}

static void short_blocks_shorten_no_notice_or_timeout(void **unused)
{
    (void)unused;
    for (uint32_t block_seconds = 3; block_seconds <= 6; block_seconds += 3) {
        world_begin(block_seconds);
        propose(FIRST);
        level();
        assert_int_equal(hours_until(is_ripe), 7 * 24);

        world_begin(block_seconds);
        deposit(0, 1);
        level();
        assert_int_equal(hours_until(is_forced), 12);
    }
}

int run_loss_tests(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_kernel_that_cannot_use_the_state_closes_no_exit),
        cmocka_unit_test(no_lapse_or_cancellation_stops_the_rollup),
        cmocka_unit_test(a_false_date_moves_no_clock),
        cmocka_unit_test(short_blocks_shorten_no_notice_or_timeout),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
