/* Tests consensus/core/pending.h with a small ring, so that it fills and wraps often. */
#include "tests/unit/unit.h"

#include "consensus/core/pending.h"

#define RECORD_BYTES_MAX 1000u

static struct pending open_queue(void)
{
    static _Alignas(REGION_ALIGN) uint8_t memory[512 * 1024];
    struct region region = region_make(memory, sizeof memory);
    struct pending pending;

    pending_place(&pending, &region, RECORD_BYTES_MAX);
    return pending;
}

/* Valid until the next call. */
static struct bytes record_of(round_t round)
{
    static uint8_t bytes[RECORD_BYTES_MAX];

    memset(bytes, (uint8_t)round, sizeof bytes);
    return (struct bytes){bytes, 1 + round * 617 % RECORD_BYTES_MAX};
}

static void assert_record(struct bytes bytes, round_t round)
{
    assert_int_equal(bytes.len, record_of(round).len);
    assert_memory_equal(bytes.data, record_of(round).data, bytes.len);
}

static void records_stay_whole_in_a_full_ring(void **state)
{
    struct pending pending = open_queue();
    round_t next = 1;

    (void)state;
    for (round_t oldest = 1; oldest < 2 * PENDING_RECORDS_MAX; oldest++) {
        pending_begin_step(&pending);
        for (; pending_has_room(&pending); next++)
            pending_push(&pending, next, record_of(next));
        pending_check(&pending);
        assert_record(pending_get(&pending, next - 1), next - 1);
        assert_record(pending_oldest(&pending), oldest);
        assert_false(pending.has_popped);
        assert_int_equal(pending_pop(&pending), oldest);
        assert_true(pending.has_popped);
    }
}

static void the_number_of_records_is_limited(void **state)
{
    struct pending pending = open_queue();
    const uint8_t byte = 0;

    (void)state;
    for (round_t round = 1; pending_has_room(&pending); round++)
        pending_push(&pending, round, (struct bytes){&byte, 1});
    assert_int_equal(pending.count, PENDING_RECORDS_MAX);
}

static void a_missing_batch_belongs_to_one_record(void **state)
{
    struct pending pending = open_queue();
    struct digest batch = {{7}}, missing;

    (void)state;
    assert_false(pending_waits(&pending, &missing));
    pending_push(&pending, 1, record_of(1));
    pending_push(&pending, 2, record_of(2));
    pending_note_missing(&pending, &batch);
    assert_true(pending_waits(&pending, &missing));
    assert_true(digest_equal(&missing, &batch));
    (void)pending_pop(&pending);
    assert_false(pending_waits(&pending, &missing));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(records_stay_whole_in_a_full_ring),
        cmocka_unit_test(the_number_of_records_is_limited),
        cmocka_unit_test(a_missing_batch_belongs_to_one_record),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
