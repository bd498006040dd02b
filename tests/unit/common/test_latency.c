/* Goal: each time is counted once, in the first bucket that it fits. Method: times on both sides of the bounds, and
 * pre-blocks whose certificates come late, together or never. */
#include "common/latency.h"
#include "tests/unit/unit.h"

static void time_is_counted_in_the_first_bucket_that_it_fits(void **state)
{
    const uint64_t last_us = (uint64_t)LATENCY_FIRST_US << (LATENCY_BUCKETS - 1);
    struct latency latency = {0};

    (void)state;
    latency_add(&latency, 0);
    latency_add(&latency, LATENCY_FIRST_US);
    latency_add(&latency, LATENCY_FIRST_US + 1);
    latency_add(&latency, last_us);
    latency_add(&latency, last_us + 1);
    assert_int_equal(latency.counts[0], 2);
    assert_int_equal(latency.counts[1], 1);
    assert_int_equal(latency.counts[LATENCY_BUCKETS - 1], 1);
    assert_int_equal(latency.count, 5);
    assert_int_equal(latency.sum_us, 2 * LATENCY_FIRST_US + 2 * last_us + 2);
}

static void certificate_covers_all_preblocks_before_its_own(void **state)
{
    struct preblock_latency times = {0};

    (void)state;
    for (uint64_t index = 10; index < 15; index++)
        preblock_latency_made(&times, index, 1000 * index);
    preblock_latency_certified(&times, 12, 20000);
    assert_int_equal(times.latency.count, 3);
    assert_int_equal(times.latency.sum_us, 10000 + 9000 + 8000);
    preblock_latency_certified(&times, 12, 30000);
    preblock_latency_certified(&times, 14, 20000);
    assert_int_equal(times.latency.count, 5);
    assert_int_equal(times.latency.sum_us, 27000 + 7000 + 6000);
}

/* After a start, and when certificates come long after the pre-blocks. */
static void preblocks_of_unknown_times_are_not_counted(void **state)
{
    struct preblock_latency times = {0};

    (void)state;
    preblock_latency_certified(&times, 7, 1000);
    assert_int_equal(times.latency.count, 0);
    for (uint64_t index = 9; index < 9 + 3 * LATENCY_PREBLOCKS; index++)
        preblock_latency_made(&times, index, 1000);
    preblock_latency_certified(&times, 8 + 3 * LATENCY_PREBLOCKS, 1001);
    assert_int_equal(times.latency.count, LATENCY_PREBLOCKS);
    assert_int_equal(times.latency.sum_us, LATENCY_PREBLOCKS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(time_is_counted_in_the_first_bucket_that_it_fits),
        cmocka_unit_test(certificate_covers_all_preblocks_before_its_own),
        cmocka_unit_test(preblocks_of_unknown_times_are_not_counted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
