/* Goal: a hush follows the pre-block of a stretched beat, and never holds up who has more to do. Method: a clock by hand. */
#include "consensus/node/pacing/hush.h"

#include "tests/unit/unit.h"

#define BEAT_US 80000u

/* A hundred pre-blocks, so many rounds and so long apart; returns for how long it is hushed in all. */
static uint64_t hushed_us(round_t rounds, uint64_t apart_us, uint64_t beat_us)
{
    struct hush hush = {0};
    uint64_t sum_us = 0;

    for (uint64_t i = 1; i <= 100; i++) {
        const uint64_t now_us = BEAT_US + i * apart_us;

        hush_note_preblock(&hush, i * rounds, beat_us, now_us);
        sum_us += u64_min(u64_minus(hush.until_us, now_us), apart_us);
    }
    return sum_us;
}

static void each_stretched_beat_has_one(void **state)
{
    (void)state;
    assert_int_equal(hushed_us(2, BEAT_US, BEAT_US), 100 * BEAT_US / 16);
    assert_int_equal(hushed_us(2, BEAT_US, 0), 0);
}

static void rounds_that_all_have_payload_go_on(void **state)
{
    (void)state;
    assert_int_equal(hushed_us(1, BEAT_US, BEAT_US), 0);
}

static void who_catches_up_loses_an_eighth_at_most(void **state)
{
    (void)state;
    assert_in_range(hushed_us(2, 4000, BEAT_US), 1, 100 * 4000 / 8);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_stretched_beat_has_one),
        cmocka_unit_test(rounds_that_all_have_payload_go_on),
        cmocka_unit_test(who_catches_up_loses_an_eighth_at_most),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
