/* Goal: a run is told only of the calls that its own kernel has verified, and the list has a limit. */
#include "tests/unit/unit.h"

#include "sequencer/ahead/reports.h"
#include "sequencer/ahead/verified.h"

#define ONE_PATH \
    OUTCOME_VERIFIED_PATH "/0100000000000000000000000000000000000000000000000000000000000000"

static struct digest hash_of(uint32_t number)
{
    return (struct digest){{(uint8_t)number, (uint8_t)(number >> 8)}};
}

static void add(struct verified *verified, const struct durable *state, uint32_t number)
{
    const struct digest hash = hash_of(number);

    verified_add(verified, state, &hash);
}

static size_t count_offered(const struct verified *verified, const struct durable *state)
{
    struct durable *copy = durable_snapshot(state);

    verified_offer(verified, copy);
    const size_t count = durable_list_size(copy, durable_path(OUTCOME_VERIFIED_PATH));
    durable_close(copy);
    return count;
}

static void test_a_run_gets_the_list_and_leaves_nothing(void **unused)
{
    struct durable *state = pvm_originate(text_view("kernel"));
    const struct digest one = hash_of(1);
    struct verified verified = {0};
    struct digest before, after;

    (void)unused;
    durable_hash(&before, state, durable_path(""));
    add(&verified, state, 1);
    assert_true(reports_ask(state));
    verified_offer(&verified, state);
    verified_remove(&verified, &one);
    assert_int_equal(durable_has(state, durable_path(ONE_PATH)), 1);
    assert_int_equal(reports_drain(state, NULL, NULL), 0);
    verified_offer(&verified, state);
    durable_hash(&after, state, durable_path(""));
    assert_memory_equal(&before, &after, sizeof before);
    verified_clear(&verified);
    durable_close(state);
}

static void test_another_kernel_verifies_again(void **unused)
{
    struct durable *old = pvm_originate(text_view("old")), *new = pvm_originate(text_view("new"));
    struct verified verified = {0};

    (void)unused;
    add(&verified, old, 1);
    add(&verified, old, 2);
    assert_int_equal(count_offered(&verified, old), 2);
    assert_int_equal(count_offered(&verified, new), 0);
    add(&verified, new, 3);
    assert_int_equal(count_offered(&verified, old), 0);
    assert_int_equal(count_offered(&verified, new), 1);
    verified_clear(&verified);
    durable_close(old);
    durable_close(new);
}

static void test_a_full_list_begins_anew(void **unused)
{
    struct durable *state = pvm_originate(text_view("kernel"));
    struct verified verified = {0};

    (void)unused;
    for (uint32_t i = 0; i < VERIFIED_CALLS_MAX; i++)
        add(&verified, state, i);
    assert_int_equal(count_offered(&verified, state), VERIFIED_CALLS_MAX);
    add(&verified, state, VERIFIED_CALLS_MAX);
    assert_int_equal(count_offered(&verified, state), 1);
    verified_clear(&verified);
    durable_close(state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_run_gets_the_list_and_leaves_nothing),
        cmocka_unit_test(test_another_kernel_verifies_again),
        cmocka_unit_test(test_a_full_list_begins_anew),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
