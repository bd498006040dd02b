/* Goal: a run's records are given in order with the right origin, and nothing of the exchange stays in the storage. Method: the
 * test writes what a kernel would write. */
#include "tests/unit/unit.h"

#include <stdio.h>

#include "sequencer/ahead/reports.h"

#define ITEMS 12u

static char origins[ITEMS + 1];

static void take(void *context, const struct outcome_report *report)
{
    const struct outcome *outcome = &report->outcome;

    (void)context;
    assert_int_equal(outcome->item, strlen(origins) + 1);
    origins[outcome->item - 1] = report->origin == OUTCOME_FORCED_BY_L1 ? 'F' : '-';
}

static void add_forcing(struct durable *durable, uint64_t number, uint64_t done, uint64_t last)
{
    uint8_t bytes[32] = {0};
    struct writer writer = writer_make(bytes + 16, 16);
    char path[32];

    writer_u64(&writer, done);
    writer_u64(&writer, last);
    (void)snprintf(path, sizeof path, "/forced/%u", (unsigned)number);
    durable_set(durable, durable_path(path), (struct bytes){bytes, sizeof bytes});
    durable_set_number(durable, durable_path("/forced"), number);
}

static void add_records(struct durable *durable)
{
    uint8_t bytes[OUTCOME_HEAD_BYTES];
    char path[32];

    for (uint32_t i = 0; i <= ITEMS; i++) {
        struct writer writer = writer_make(bytes, sizeof bytes);

        outcome_encode(&writer, &(struct outcome){.item = i + 1, .entries = text_view("")});
        writer.len -= i == ITEMS; /* the last one is cut short */
        (void)snprintf(path, sizeof path, OUTCOME_RECORDS_PATH "/%u", i);
        durable_set(durable, durable_path(path), writer_view(&writer));
    }
}

static void test_drain(void **unused)
{
    struct durable *durable = durable_new();
    struct outcome_features features;
    struct digest before, after;

    (void)unused;
    add_forcing(durable, 1, 2, 4);
    add_forcing(durable, 2, 4, 5);
    add_forcing(durable, 3, 8, 10);
    durable_set_number(durable, durable_path("/state/app/x"), 1);
    durable_hash(&before, durable, durable_path(""));
    assert_true(reports_ask(durable));
    assert_false(reports_features(&features, durable));

    add_records(durable);
    durable_set_number(durable, durable_path(OUTCOME_FEATURES_PATH), 1);
    durable_copy(durable, durable_path(OUTCOME_RECORDS_PATH), durable_path("/stage/outcomes"));
    durable_copy(durable, durable_path(OUTCOME_RECORDS_PATH), durable_path("/undo/outcomes"));
    assert_int_equal(reports_drain(durable, take, NULL), 1);
    assert_string_equal(origins, "--FFF---FF--");
    durable_hash(&after, durable, durable_path(""));
    assert_memory_equal(&before, &after, sizeof before);
    durable_close(durable);
}

static void test_a_kernel_that_uses_the_path_is_not_asked(void **unused)
{
    struct durable *durable = durable_new();

    (void)unused;
    durable_set_number(durable, durable_path(OUTCOME_REQUEST_PATH), 77);
    assert_false(reports_ask(durable));
    assert_int_equal(durable_number(durable, durable_path(OUTCOME_REQUEST_PATH)), 77);
    durable_close(durable);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_drain),
        cmocka_unit_test(test_a_kernel_that_uses_the_path_is_not_asked),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
