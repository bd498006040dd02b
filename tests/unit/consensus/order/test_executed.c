/* Goal: consensus/order/executed.h never forgets what was executed, and closes nothing too early. Method: random
 * numbers next to a plain list; authors that jump. */
#include "tests/unit/unit.h"

#include "consensus/order/executed.h"

#define NUMBERS (5 * EXECUTED_WINDOW)

/* One run: a number is open when it is above the window's lower end, and was not executed. */
static void it_agrees_with_a_list(void **state)
{
    (void)state;
    static bool done[NUMBERS + 2];
    struct executed executed = {0};
    uint64_t seed = 11;
    uint64_t top = 0;

    while (top < NUMBERS) {
        const uint64_t number = 1 + unit_random_below(&seed, u64_min(top + 40, NUMBERS));
        const bool open = !done[number] && number + EXECUTED_WINDOW > top;
        assert_int_equal(executed_is_open(&executed, number), open);
        if (!open) continue;
        executed_add(&executed, number);
        done[number] = true;
        top = u64_max(top, number);
        assert_int_equal(executed_top(&executed), top);
        assert_false(executed_is_open(&executed, number));
    }
    assert_int_equal(executed.runs_count, 1);
    executed_check(&executed);
}

/* A jump leaves open what was, above what is executed, too: an author that lost its store goes on far above, and others
 * name its old batches. */
static void a_jump_closes_nothing(void **state)
{
    (void)state;
    struct executed executed = {0};

    executed_add(&executed, 7);
    executed_add(&executed, 100 * EXECUTED_WINDOW);
    assert_int_equal(executed.runs_count, 2);
    assert_int_equal(executed_top(&executed), 100 * EXECUTED_WINDOW);
    for (uint64_t number = 1; number < 7 + EXECUTED_WINDOW; number++)
        assert_int_equal(executed_is_open(&executed, number), number != 7);
    executed_add(&executed, 12);
    executed_add(&executed, 5);
    assert_int_equal(executed.runs_count, 2);
    assert_false(executed_is_open(&executed, 12));
    assert_true(executed_is_open(&executed, 11));
    assert_true(executed_is_open(&executed, 99 * EXECUTED_WINDOW + 1));
    executed_check(&executed);
}

/* Nothing was executed before the author lost its store, and what it was owed then is open all the same. */
static void a_jump_closes_nothing_of_who_never_executed(void **state)
{
    (void)state;
    struct executed executed = {0};

    executed_add(&executed, 100 * EXECUTED_WINDOW);
    assert_true(executed_is_open(&executed, 1));
    executed_add(&executed, 3);
    assert_true(executed_is_open(&executed, 1));
    assert_int_equal(executed_top(&executed), 100 * EXECUTED_WINDOW);
    executed_check(&executed);
}

/* It lost its store twice, and the third life is ordered before the second. */
static void a_late_jump_closes_nothing(void **state)
{
    (void)state;
    struct executed executed = {0};

    executed_add(&executed, 7);
    executed_add(&executed, 100 * EXECUTED_WINDOW);
    executed_add(&executed, 50 * EXECUTED_WINDOW);
    assert_true(executed_is_open(&executed, 8));
    assert_false(executed_is_open(&executed, 7));
    assert_int_equal(executed_top(&executed), 100 * EXECUTED_WINDOW);
    executed_check(&executed);
}

/* Whatever the author does: executed once, never open again. */
static void nothing_opens_again(void **state)
{
    (void)state;
    static uint64_t closed[20000];
    struct executed executed = {0};
    uint64_t seed = 5;
    uint64_t near = 1;
    size_t count = 0;

    while (count < sizeof closed / sizeof closed[0]) {
        if (unit_random_below(&seed, 50) == 0)
            near = 1 + unit_random_below(&seed, 40 * EXECUTED_WINDOW);
        const uint64_t number = near + unit_random_below(&seed, 2 * EXECUTED_WINDOW);
        if (executed_is_open(&executed, number)) executed_add(&executed, number);
        closed[count++] = number;
        if (count % 50 != 0) continue;
        executed_check(&executed);
        for (size_t i = 0; i < count; i += 1 + count / 500)
            assert_false(executed_is_open(&executed, closed[i]));
    }
}

static void only_the_last_runs_are_kept(void **state)
{
    (void)state;
    struct executed executed = {0};

    executed_add(&executed, 1);
    for (uint64_t run = 1; run < EXECUTED_RUNS; run++)
        executed_add(&executed, 10 * run * EXECUTED_WINDOW);
    assert_true(executed_is_open(&executed, 2));
    executed_add(&executed, UINT64_MAX);
    assert_false(executed_is_open(&executed, 2));
    assert_true(executed_is_open(&executed, 10 * EXECUTED_WINDOW - 1));
    assert_true(executed_is_open(&executed, UINT64_MAX - 1));
    executed_check(&executed);
}

static void what_was_written_is_read(void **state)
{
    (void)state;
    static uint8_t memory[EXECUTED_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);
    struct executed executed = {0};
    struct executed read;

    for (uint64_t run = 1; run < EXECUTED_RUNS; run++)
        executed_add(&executed, 10 * run * EXECUTED_WINDOW);
    executed_encode(&writer, &executed);
    assert_int_equal(writer.len, EXECUTED_BYTES_MAX);
    struct reader reader = reader_make(memory, writer.len);
    executed_decode(&read, &reader);
    assert_true(reader_done(&reader));
    assert_memory_equal(&read, &executed, sizeof read);
    /* Runs that do not ascend were not written by us. */
    memcpy(memory + 1, memory + 1 + EXECUTED_RUN_BYTES, 16);
    reader = reader_make(memory, writer.len);
    executed_decode(&read, &reader);
    assert_true(reader.failed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_agrees_with_a_list),
        cmocka_unit_test(a_jump_closes_nothing),
        cmocka_unit_test(a_jump_closes_nothing_of_who_never_executed),
        cmocka_unit_test(a_late_jump_closes_nothing),
        cmocka_unit_test(nothing_opens_again),
        cmocka_unit_test(only_the_last_runs_are_kept),
        cmocka_unit_test(what_was_written_is_read),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
