/* Goal: a rope keeps its pieces alive without a copy, and knows what they hold. Method: plain calls; a buffer that went back
 * to the pool would be the next one given. */
#include "common/rope.h"

#include "tests/unit/unit.h"

static void pieces_outlive_their_makers(void **state)
{
    struct buffer *text = buffer_new(100), *batch = buffer_new(20000);
    struct rope *rope = rope_new(3);

    (void)state;
    rope_add(rope, text, 0, 10);
    rope_add(rope, batch, BUFFER_BATCH, 19000);
    rope_add(rope, text, 10, 5);
    assert_int_equal(rope->len, 19015);
    assert_int_equal(rope->memory, text->capacity + batch->capacity);
    buffer_unref(text);
    buffer_unref(batch);
    rope_unref(rope_ref(rope));

    struct buffer *other = buffer_new(20000);
    assert_ptr_not_equal(other, batch);
    assert_ptr_equal(rope->pieces[1].buffer, batch);
    rope_unref(rope);

    struct buffer *again = buffer_new(20000);
    assert_ptr_equal(again, batch);
    buffer_unref(again);
    buffer_unref(other);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(pieces_outlive_their_makers)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
