/* Goal: on lossy links, a late batch is not requested, and a withheld one still is. Method: plain calls with a made-up clock. */
#include "tests/unit/consensus/core/batch_table_fixture.h"

/* The author keeps its stream moving, with new batches and with duplicates, and never sends the ordered one. */
static void on_lossy_links_a_moving_stream_is_waited_for_within_a_bound(void **state)
{
    const struct batch_stored withheld = stored_make(1000, 2, 100);
    const uint64_t step = BATCH_PATIENCE_US / 4;
    struct fixture fixture;
    uint64_t deadline;
    uint32_t arrived;

    (void)state;
    fixture_open(&fixture, 4);
    fixture.table.has_lossy_links = true;
    const uint32_t entry = name(&fixture, &withheld, 2, 3);
    batch_table_pin(&fixture.table, entry);
    const uint64_t bound = batch_table_entry(&fixture.table, entry)->due_us + BATCH_PATIENCE_US;
    batch_table_urge(&fixture.table, entry, 0);
    for (uint64_t now = 0; now < bound; now += step) {
        const struct batch_stored older = stored_make(1 + now / step, 2, 100);

        if (now < bound / 2)
            assert_int_equal(batch_table_store(&fixture.table, &arrived, &older, 3, now + step),
                             OK);
        else
            batch_table_note_late(&fixture.table, 2, now + step);
        assert_int_equal(
            batch_table_fetch_due(&fixture.table, &deadline, u64_min(now + step, bound) - 1),
            BATCH_NONE);
    }
    batch_table_note_late(&fixture.table, 2, 2 * bound);
    assert_int_equal(batch_table_fetch_due(&fixture.table, &deadline, bound), entry);
    assert_int_equal(batch_table_fetch_due(&fixture.table, &deadline, bound), BATCH_NONE);
    assert_int_equal(deadline, bound + BATCH_FETCH_RETRY_US + BATCH_LOSSY_RETRY_US);
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(on_lossy_links_a_moving_stream_is_waited_for_within_a_bound),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
