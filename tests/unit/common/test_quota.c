/* Admission under a quota. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/quota.h"

#define MIB (1024u * 1024u)

/* 1000 bytes a second. */
static const struct quota_view limited = {.daily_bytes = 86400000, .burst_bytes = 2 * MIB};

static void no_quota_admits_everything(void **state)
{
    const struct quota_request request = {.bytes = 4 * MIB, .unordered_bytes = 24 * MIB};

    (void)state;
    assert_int_equal(quota_judge(&(struct quota_view){0}, &request).retry_ms, 0);
    for (enum quota_state each = QUOTA_FULL; each <= QUOTA_CLOSED; each++) {
        const struct verdict verdict =
            quota_judge(&(struct quota_view){.state = each}, &(struct quota_request){.bytes = 1});

        assert_true(verdict.reason == VERDICT_QUOTA);
        assert_non_null(strstr(verdict.text, "; retry in 30 s"));
    }
}

static void used_and_unordered_bytes_share_half_of_the_burst(void **state)
{
    struct quota_view view = limited;
    struct quota_request request = {.bytes = 1000, .unordered_bytes = MIB / 2};

    (void)state;
    view.used_bytes = MIB / 2 - 2000;
    assert_int_equal(quota_judge(&view, &request).retry_ms, 0);
    request.unordered_batches = 100;
    const struct verdict verdict = quota_judge(&view, &request);
    assert_int_equal(verdict.reason, VERDICT_QUOTA);
    assert_in_range(verdict.retry_ms, 8000, 9000);
    request.now_us = 1000 * ((uint64_t)verdict.retry_ms - 10);
    assert_int_equal(quota_judge(&view, &request).reason, VERDICT_DELAY);
    request.delayed_ms = VERDICT_DELAY_MS_MAX;
    assert_int_equal(quota_judge(&view, &request).reason, VERDICT_QUOTA);
    request.now_us += 11000;
    assert_int_equal(quota_judge(&view, &request).retry_ms, 0);
}

static void the_smallest_burst_takes_the_largest_transaction(void **state)
{
    struct quota_view view = limited;

    (void)state;
    view.burst_bytes = quota_burst_bytes(&(struct quota){.daily_bytes = QUOTA_BYTES_MIN});
    assert_int_equal(
        quota_judge(&view, &(struct quota_request){.bytes = TRANSACTION_BYTES_MAX}).retry_ms, 0);
    assert_true(BATCH_BYTES_MAX + 64 <= view.burst_bytes / 4 * 3);
    assert_int_equal(quota_largest_bytes(&view), 327584);
    assert_int_equal(quota_judge(&view, &(struct quota_request){.bytes = 327584}).retry_ms, 0);
    assert_int_equal(quota_burst_bytes(&(struct quota){.daily_bytes = 240 * MIB}), 10 * MIB);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_quota_admits_everything),
        cmocka_unit_test(used_and_unordered_bytes_share_half_of_the_burst),
        cmocka_unit_test(the_smallest_burst_takes_the_largest_transaction),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
