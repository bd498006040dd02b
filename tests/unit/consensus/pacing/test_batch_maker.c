/* Goal: an idle node seals soon, a loaded one seals full batches, and no batch waits past its delay
 * or grows past its size. Method: plain calls with a made-up clock; rates are played for some
 * seconds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "consensus/pacing/batch_maker.h"

#define KB 1000u

static struct batch_maker make(void)
{
    struct batch_maker maker;
    assert_int_equal(batch_maker_init(&maker, 200 * KB, 2000, 25000), OK);
    return maker;
}

/* Plays transactions of 512 bytes at `per_second` for `seconds`; returns the mean batch in bytes
 * and checks that each batch is sealed in time. */
static size_t play(struct batch_maker *maker,
                   uint64_t start_us,
                   uint64_t per_second,
                   uint64_t seconds)
{
    uint64_t count = per_second * seconds;
    uint64_t sealed = 0;
    for (uint64_t i = 0; i < count; i++) {
        uint64_t now_us = start_us + i * 1000000 / per_second;
        uint64_t deadline_us = batch_maker_deadline_us(maker);
        if (deadline_us <= now_us) {
            assert_true(deadline_us <= maker->opened_us + 25000);
            batch_maker_seal(maker);
            sealed++;
        }
        if (batch_maker_would_overflow(maker, 515)) {
            batch_maker_seal(maker);
            sealed++;
        }
        batch_maker_add(maker, now_us, 515);
        assert_true(maker->open_bytes <= batch_maker_target(maker));
    }
    assert_true(sealed > 0);
    return (size_t)(count * 515 / sealed);
}

static void batch_maker_seals_soon_when_idle(void **unused)
{
    (void)unused;
    struct batch_maker maker = make();
    assert_true(batch_maker_deadline_us(&maker) == UINT64_MAX);
    for (uint64_t now_us = 1000000; now_us < 20000000; now_us += 1000000) {
        batch_maker_add(&maker, now_us, 515);
        assert_in_range(batch_maker_deadline_us(&maker), now_us + 2000, now_us + 2100);
        assert_false(batch_maker_is_due(&maker, now_us + 1999));
        assert_true(batch_maker_is_due(&maker, now_us + 2100));
        batch_maker_seal(&maker);
    }
}

static void batch_maker_waits_longer_under_load(void **unused)
{
    (void)unused;
    struct batch_maker maker = make();
    size_t low = play(&maker, 1000000, 200, 5);
    maker = make();
    size_t middle = play(&maker, 1000000, 3000, 5);
    maker = make();
    size_t high = play(&maker, 1000000, 20000, 5);
    maker = make();
    size_t full = play(&maker, 1000000, 400000, 1);
    assert_in_range(low, 4 * 515, 6 * 515);
    assert_in_range(middle, 37 * KB, 40 * KB);
    assert_in_range(high, 125 * KB, 135 * KB); /* in each beat a full one and the rest */
    assert_in_range(full, 198 * KB, 200 * KB);
}

static void batch_maker_seals_when_a_beat_of_the_wall_clock_begins(void **unused)
{
    (void)unused;
    for (uint32_t doublings = 0; doublings <= 3; doublings++) {
        struct batch_maker maker = make();
        maker.doublings = doublings;
        batch_maker_set_clock(&maker, 123, 1700000000000000u);
        batch_maker_add(&maker, 1000, 515);
        batch_maker_seal(&maker);
        batch_maker_add(&maker, 7777, 515);
        assert_int_equal(batch_maker_deadline_us(&maker), 123 + (25000u << doublings));
    }
}

static void batch_maker_forgets_load_after_a_pause(void **unused)
{
    (void)unused;
    struct batch_maker maker = make();
    play(&maker, 1000000, 10000, 3);
    if (maker.open_bytes > 0) batch_maker_seal(&maker);
    uint64_t now_us = maker.opened_us + 60000000;
    batch_maker_add(&maker, now_us, 515);
    assert_in_range(batch_maker_deadline_us(&maker), now_us + 2000, now_us + 2500);
}

static void batch_maker_is_due_at_once_when_full(void **unused)
{
    (void)unused;
    struct batch_maker maker = make();
    batch_maker_add(&maker, 5, 100 * KB);
    batch_maker_add(&maker, 5, 50 * KB);
    assert_false(batch_maker_is_due(&maker, 6));
    assert_true(batch_maker_would_overflow(&maker, 50 * KB + 1));
    assert_false(batch_maker_would_overflow(&maker, 50 * KB));
    batch_maker_add(&maker, 6, 50 * KB);
    assert_true(batch_maker_is_due(&maker, 6));
    batch_maker_seal(&maker);
    assert_false(batch_maker_is_due(&maker, UINT64_MAX - 1));
    /* One transaction larger than the target goes alone. */
    assert_false(batch_maker_would_overflow(&maker, 262 * KB));
    batch_maker_add(&maker, 7, 262 * KB);
    assert_true(batch_maker_is_due(&maker, 7));
}

static void batch_maker_is_due_when_its_last_message_would_not_fit_again(void **unused)
{
    (void)unused;
    struct batch_maker maker = make();
    for (uint32_t i = 1; i <= 3; i++) {
        batch_maker_add(&maker, 1000, 60 * KB);
        assert_int_equal(batch_maker_is_due(&maker, 1000), i == 3);
    }
}

static void batch_maker_grows_batches_with_the_beat(void **unused)
{
    (void)unused;
    struct batch_maker maker = make();
    maker.doublings = 1;
    assert_int_equal(batch_maker_target(&maker), 400 * KB);
    maker.doublings = 2;
    assert_int_equal(batch_maker_target(&maker), BATCH_ENTRIES_BYTES_MAX);
}

static void batch_maker_refuses_bad_options(void **unused)
{
    (void)unused;
    struct batch_maker maker;
    assert_int_equal(batch_maker_init(&maker, 0, 1, 2), ERR_CONFIG);
    assert_int_equal(batch_maker_init(&maker, BATCH_BYTES_MAX + 1, 1, 2), ERR_CONFIG);
    assert_int_equal(batch_maker_init(&maker, 1, 3, 2), ERR_CONFIG);
    assert_int_equal(batch_maker_init(&maker, 1, 3, BATCH_MAKER_DELAY_US_MAX + 1), ERR_CONFIG);
    assert_int_equal(batch_maker_init(&maker, BATCH_BYTES_MAX, 0, 0), OK);
    batch_maker_add(&maker, 9, 1);
    assert_true(batch_maker_is_due(&maker, 9));
}

static void batch_maker_holds_what_is_neither_full_nor_hurried(void **unused)
{
    (void)unused;
    struct batch_maker maker = make();
    batch_maker_hold(&maker, 1000000, 1100000, 1);
    batch_maker_add(&maker, 1000000, 515);
    assert_int_equal(batch_maker_deadline_us(&maker), 1100000);
    maker.hurried = true;
    assert_int_equal(batch_maker_deadline_us(&maker), 1002000);
    batch_maker_seal(&maker);
    batch_maker_add(&maker, 1010000, 515);
    assert_int_equal(batch_maker_deadline_us(&maker), 1100000);
    batch_maker_add(&maker, 1020000, 200 * KB);
    assert_true(batch_maker_is_due(&maker, 1020000));
}

/* How many batches leave during a hold, with one transaction in each interval. */
static unsigned sealed_during(uint64_t hold_us,
                              uint64_t interval_us,
                              uint32_t makers,
                              uint32_t doublings)
{
    struct batch_maker maker = make();
    unsigned count = 0;

    maker.doublings = doublings;
    batch_maker_hold(&maker, 0, hold_us, makers);
    for (uint64_t now_us = 0; now_us < hold_us; now_us += interval_us) {
        batch_maker_add(&maker, now_us, 515);
        if (!batch_maker_is_due(&maker, now_us)) continue;
        batch_maker_seal(&maker);
        count++;
    }
    return count;
}

static void batch_maker_lets_a_few_batches_leave_during_a_long_hold(void **unused)
{
    (void)unused;
    assert_in_range(sealed_during(800000, 1000, 1, 0), 6, BATCH_MAKER_HELD_BATCHES - 1);
    assert_in_range(sealed_during(240000, 1000, 1, 0), 5, BATCH_MAKER_HELD_BATCHES - 1);
    assert_int_equal(sealed_during(240000, 40000, 1, 0), 0); /* they would be small */
    assert_int_equal(sealed_during(45000, 1000, 1, 0), 0);
    assert_int_equal(sealed_during(240000, 1000, 1, 3), 0); /* CPU time is short */
    assert_int_equal(sealed_during(240000, 1000, 8, 0), 2);
    assert_int_equal(sealed_during(240000, 1000, NAMESPACES_MAX, 0), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(batch_maker_seals_when_a_beat_of_the_wall_clock_begins),
        cmocka_unit_test(batch_maker_seals_soon_when_idle),
        cmocka_unit_test(batch_maker_waits_longer_under_load),
        cmocka_unit_test(batch_maker_forgets_load_after_a_pause),
        cmocka_unit_test(batch_maker_is_due_at_once_when_full),
        cmocka_unit_test(batch_maker_is_due_when_its_last_message_would_not_fit_again),
        cmocka_unit_test(batch_maker_grows_batches_with_the_beat),
        cmocka_unit_test(batch_maker_holds_what_is_neither_full_nor_hurried),
        cmocka_unit_test(batch_maker_lets_a_few_batches_leave_during_a_long_hold),
        cmocka_unit_test(batch_maker_refuses_bad_options),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
