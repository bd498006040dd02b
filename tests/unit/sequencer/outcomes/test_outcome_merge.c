/* Goal: a store that takes rebuilt outcomes never lets a reader pass a missing one, and ends equal to one that lost none. Method: a
 * store lacks the first pre-blocks, or those in the middle. Readers at every cursor are tried after each step of the merge. */
#include "tests/unit/unit.h"

#include "sequencer/outcomes/outcomes.h"

/* Each has a transaction, and then two forced items. */
#define PREBLOCKS UINT64_C(60)
#define EACH      3u
#define LOST      UINT64_C(50)

static void run(struct outcomes *outcomes, uint64_t first, uint64_t last)
{
    static const uint8_t entries[3 + 2560] = {OUTCOME_DEBUG, 0, 2560 / 256};

    (void)outcomes_start(
        outcomes,
        &(struct outcomes_start){.identity = {{1}}, .index = first - 1, .items = 2 * (first - 1)});
    for (uint64_t index = first; index <= last; index++) {
        struct outcome_report report = {
            {.preblock = index, .fee = EACH * index, .entries = {entries, sizeof entries}},
            OUTCOME_ORDERED,
            {0}};

        outcomes_begin_run(outcomes, 0, index - 1);
        outcomes_add(outcomes, &report);
        report.origin = OUTCOME_FORCED_BY_L1;
        report.outcome.kind = OUTCOME_DEPOSIT;
        report.outcome.preblock++;
        for (report.outcome.item = 2 * index - 1; report.outcome.item <= 2 * index;
             report.outcome.item++) {
            report.outcome.fee++;
            outcomes_add(outcomes, &report);
        }
        outcomes_end_run(outcomes, index);
    }
    outcomes_settle(outcomes, last, &(struct outcomes_final){.index = last, .items = 2 * last});
}

/* The fees count the outcomes. */
static bool take(void *next, const struct outcome_row *row, enum outcome_news news)
{
    assert_int_equal(news, OUTCOME_NEWS_FINAL);
    assert_int_equal(row->outcome.fee, (*(uint64_t *)next)++);
    return true;
}

/* Returns how many readers got all that follows their cursor. The others wait, or are told of a gap. */
static uint64_t read_everywhere(const struct outcomes *outcomes, bool may_have_gap)
{
    const struct outcomes_view view = outcomes_view(outcomes);
    uint64_t served = 0;

    for (uint64_t after = 0; after < PREBLOCKS; after++) {
        uint64_t next = after == 0 ? EACH : EACH * after + 1;
        struct outcome_reader reader = {.filter.has_rows = true,
                                        .cursor = outcomes_cursor_after(&view, after),
                                        .take = take,
                                        .context = &next};
        const uint64_t first = next;

        if (outcomes_has_gap(&reader, &view)) {
            assert_true(may_have_gap);
            continue;
        }
        while (outcomes_follow(&reader, &view))
            continue;
        assert_int_equal(next, outcomes_must_wait(&reader, &view) ? first : EACH * (PREBLOCKS + 1));
        served += next > first;
    }
    return served;
}

/* Returns how many readers are served in the end. */
static uint64_t merge(uint64_t kept, uint64_t bytes_max, uint64_t rebuilt_bytes_max)
{
    struct outcomes *outcomes = outcomes_new(NULL, bytes_max),
                    *rebuilt = outcomes_new(NULL, rebuilt_bytes_max);
    const bool is_pruned = u64_min(bytes_max, rebuilt_bytes_max) < UINT32_MAX;
    struct place until = place_last(LOST);
    uint32_t steps = 0;

    if (kept > 0) run(outcomes, 1, kept);
    run(outcomes, LOST + 1, PREBLOCKS);
    run(rebuilt, 1, LOST + 1);
    assert_int_equal(outcomes_lacking(outcomes), LOST + 1);
    outcomes_expect_rebuild(outcomes, true);
    assert_int_equal(read_everywhere(outcomes, false), PREBLOCKS - LOST - 1);
    for (enum status status = ERR_FULL; status != OK; steps++) {
        status = outcomes_merge(outcomes, rebuilt, &until);
        assert_true(status == OK || status == ERR_FULL);
        (void)read_everywhere(outcomes, is_pruned);
    }
    const uint64_t served = read_everywhere(outcomes, is_pruned);
    assert_true(steps > 2 && outcomes_lacking(outcomes) == 0);
    assert_true(outcomes_view(outcomes).header->bytes <= bytes_max);
    if (!is_pruned) assert_int_equal(outcomes_view(outcomes).header->rows, EACH * PREBLOCKS);
    outcomes_close(outcomes);
    outcomes_close(rebuilt);
    return served;
}

static void test_no_reader_passes_a_missing_outcome(void **unused)
{
    (void)unused;
    for (uint64_t kept = 0; kept <= 10; kept += 10) {
        assert_int_equal(merge(kept, UINT32_MAX, UINT32_MAX), PREBLOCKS);
        assert_in_range(merge(kept, 300000, UINT32_MAX), 30, 40);
        assert_in_range(merge(kept, UINT32_MAX, 200000), 30, 40);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_no_reader_passes_a_missing_outcome)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
