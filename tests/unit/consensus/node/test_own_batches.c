/* Goal: carry-over finds a member's batches in the same order after every start, wherever the log has moved them. */
#include "consensus/node/epochs/own_batches.h"
#include "tests/unit/unit.h"

static void add(struct own_batches *own, uint64_t number)
{
    struct batch_record record = {.id.number = number, .own = true};

    memcpy(record.digest.bytes, &number, sizeof number);
    own_batches_add(own, &record);
}

static void assert_consecutive(const struct own_batches *own, uint64_t first, uint64_t last)
{
    assert_int_equal(own->count, last + 1 - first);
    for (size_t i = 0; i < own->count; i++)
        assert_int_equal(own_batches_at(own, i)->id.number, first + i);
}

static void moved_batches_keep_their_places(void **state)
{
    (void)state;
    static const uint64_t log[] = {3, 4, 6, 2, 1, 4, 7, 5, 3, 7};
    struct own_batches own = {0};

    for (size_t i = 0; i < sizeof log / sizeof log[0]; i++)
        add(&own, log[i]);
    assert_consecutive(&own, 1, 7);
    own_batches_close(&own);
}

static void a_full_list_keeps_the_highest_numbers(void **state)
{
    (void)state;
    struct own_batches own = {0};

    for (uint64_t number = 2; number <= 100000; number++)
        if (number != 90000) add(&own, number);
    add(&own, 90000);
    add(&own, 1);
    assert_consecutive(&own, 100000 - 65535, 100000);
    own_batches_close(&own);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(moved_batches_keep_their_places),
        cmocka_unit_test(a_full_list_keeps_the_highest_numbers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
