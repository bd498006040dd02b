/* Goal: a transaction runs whole or not at all, also in the level in which the wrapper replaces its version 2. Method: stories on
 * tests/lib/wrapped_guest.c. The twin has no bare guest here.
 *
 * Arguments: the bare guest, and as release 0.4.0 wrapped it, without its configuration. */
#include "tests/kernel/wrap/twin.h"
#include "tests/unit/unit.h"

#define KERNEL_PATH "/kernel/boot.wasm"

/* A loop ends soon, and a list of 300 messages fits. */
#define STEPS 50000000u

static struct blob guest, old, new;
static struct poster committee;

static int open_rollup(void **state)
{
    const struct blob *wrapped = *state;
    struct blob packed = {0};

    twin_open();
    poster_open(&committee, 1, twin.address, 100, 16);
    twin.poster = &committee;
    blob_add(&packed, wrapped->data, wrapped->len);
    poster_pack(&committee, &packed);
    twin_originate(blob_view(&packed));
    blob_free(&packed);
    twin_level();
    return 0;
}

static int close_rollup(void **state)
{
    (void)state;
    twin_close();
    poster_close(&committee);
    return 0;
}

static uint32_t count_messages(void)
{
    const struct bytes value = machine_value(twin.rollup, "/count");
    struct reader reader = reader_make(value.data, value.len);

    return reader_u32(&reader);
}

static bool has(const char *path)
{
    return durable_has(pvm_durable(twin.rollup), durable_path(path)) > 0;
}

#define SUBMIT(text) poster_add(&committee, text, sizeof(text) - 1)

static void run_preblock(void)
{
    poster_certify(&committee, twin.time * 1000, 0);
    twin_settle();
    assert_int_equal(twin_number("/dsn/index"), committee.chain.count);
}

/* The second transaction writes 65,536 keys, which Tezos would finish. */
static void a_limit_keeps_no_half_of_a_transaction(void **state)
{
    (void)state;
    SUBMIT("K\x10\0\0\0");
    run_preblock();
    assert_true(has("/keys/0000015"));

    SUBMIT("K\0\0\1\0");
    run_preblock();
    assert_false(has("/keys/0000016"));
    assert_false(has("/keys/0065535"));
}

/* A guest that acts only at the end of a level would lose all that it has read in the level of a trap. test_undo.c has such guests. */
static void a_trap_loses_no_transaction_that_the_guest_has_read(void **state)
{
    (void)state;
    SUBMIT("first");
    SUBMIT("t");
    run_preblock();
    assert_int_equal(count_messages(), 2);
    assert_int_equal(twin_progress().levels, 2);
}

static void submit_list(uint32_t count)
{
    struct blob list = {0};

    blob_add(&list, WRAPPED_LIST_PREFIX, WRAPPED_LIST_PREFIX_BYTES);
    while (count-- > 0)
        blob_add(&list, "\1\0x", 3);
    poster_add(&committee, list.data, list.len);
    blob_free(&list);
}

static void a_long_list_is_read(void **state)
{
    (void)state;
    submit_list(256);
    submit_list(300);
    run_preblock();
    assert_int_equal(count_messages(), 556);
}

/* The level goes on in the new kernel, and the loop behind the upgrade has a level that can be undone. */
static void todays_wrapper_takes_over_inside_a_level(void **state)
{
    (void)state;
    durable_set(pvm_durable(twin.rollup), durable_path("/next"), blob_view(&new));
    SUBMIT("obefore");
    SUBMIT("m/next\0" KERNEL_PATH);
    SUBMIT("b");
    SUBMIT("l");
    SUBMIT("oafter");
    run_preblock();
    assert_int_equal(twin_progress().options.version, WRAPPED_VERSION);
    assert_int_equal(twin_progress().dropped, 1);
    assert_int_equal(count_messages(), 4);
    assert_int_equal(twin_number("/dsn/out/sent"), 2);
}

#define STORY(test, kernel) \
    cmocka_unit_test_prestate_setup_teardown(test, open_rollup, close_rollup, &(kernel))

static int run_stories(void)
{
    const struct CMUnitTest tests[] = {
        STORY(a_limit_keeps_no_half_of_a_transaction, new),
        STORY(a_trap_loses_no_transaction_that_the_guest_has_read, new),
        STORY(a_long_list_is_read, new),
        STORY(todays_wrapper_takes_over_inside_a_level, new),
        STORY(todays_wrapper_takes_over_inside_a_level, old),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

int main(int argc, char **argv)
{
    const struct wrap_request request = {.steps = STEPS, .level_seconds = WRAPPED_LEVEL_SECONDS};
    struct wrapped_options options;
    struct error_line error;

    CHECK(argc == 3);
    CHECK(kernel_file_read(&guest.data, &guest.len, argv[1], &error) == OK);
    CHECK(kernel_file_read(&old.data, &old.len, argv[2], &error) == OK);
    CHECK(wrap_kernel(&new.data, &new.len, blob_view(&guest), &request, &error) == OK);
    CHECK(wrapped_read_options(&options, blob_view(&old)) && options.version == 2);
    options.steps = STEPS;
    memcpy(old.data + WRAPPED_OPTIONS_AT, &options, sizeof options);
    return run_stories() > 0;
}
