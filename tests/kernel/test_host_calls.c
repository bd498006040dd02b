/* The host functions, called one by one with good and bad arguments. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "rollup-kernel/host/pvm_state.h"

#define MEMORY_BYTES 65536u
#define AT_PATH      100u
#define AT_OTHER     1000u
#define AT_DATA      4000u

static uint8_t memory[MEMORY_BYTES];
static struct pvm *machine;
static struct engine_call call;

/* Nobody has any page. */
static size_t reveal_nothing(void *context, uint8_t *ret_page, const struct digest *digest)
{
    (void)context;
    (void)ret_page;
    (void)digest;
    return 0;
}

static int open_machine(void **state)
{
    const struct pvm_options options = {
        .address = {9, 8, 7}, .origination_level = 77, .reveal = reveal_nothing};

    (void)state;
    machine = pvm_new(&options, NULL, durable_new());
    call = (struct engine_call){
        .host = &host_calls, .context = machine, .memory = memory, .memory_bytes = sizeof memory};
    memset(memory, 0xaa, sizeof memory);
    return 0;
}

static int close_machine(void **state)
{
    (void)state;
    pvm_close(machine);
    return 0;
}

static uint32_t put_at(uint32_t at, const char *text)
{
    const struct bytes view = durable_path(text);

    memcpy(memory + at, view.data, view.len);
    return (uint32_t)view.len;
}

static uint32_t path(const char *text)
{
    return put_at(AT_PATH, text);
}

static void assert_code(uint32_t result, int32_t expected)
{
    assert_int_equal((int32_t)result, expected);
}

static void reads_and_writes_move_2048_bytes_at_the_most(void **state)
{
    (void)state;
    uint32_t len = path("/a");
    assert_code(host_calls.store_write(&call, AT_PATH, len, 0, AT_DATA, 2049),
                DURABLE_IO_TOO_LARGE);
    assert_code(host_calls.store_write(&call, AT_PATH, len, 0, AT_DATA, 2048), 0);
    assert_code(host_calls.store_write(&call, AT_PATH, len, 2048, AT_DATA, 100), 0);
    assert_code(host_calls.store_write(&call, AT_PATH, len, 2149, AT_DATA, 1),
                DURABLE_INVALID_ACCESS);
    assert_code(host_calls.store_value_size(&call, AT_PATH, len), 2148);
    assert_code(host_calls.store_read(&call, AT_PATH, len, 0, AT_DATA, 2049), DURABLE_IO_TOO_LARGE);
    assert_code(host_calls.store_read(&call, AT_PATH, len, 2000, AT_DATA, 2048), 148);
    assert_code(host_calls.store_read(&call, AT_PATH, len, 2148, AT_DATA, 1),
                DURABLE_INVALID_ACCESS);
    len = path("/b");
    assert_code(host_calls.store_read(&call, AT_PATH, len, 0, AT_DATA, 1), DURABLE_NOT_A_VALUE);
    assert_code(host_calls.store_value_size(&call, AT_PATH, len), DURABLE_NOT_A_VALUE);
    /* An empty value is there, but has nothing at offset 0. */
    assert_code(host_calls.store_write(&call, AT_PATH, len, 0, AT_DATA, 0), 0);
    assert_code(host_calls.store_has(&call, AT_PATH, len), 1);
    assert_code(host_calls.store_read(&call, AT_PATH, len, 0, AT_DATA, 1), DURABLE_INVALID_ACCESS);
}

static void paths_are_checked(void **state)
{
    (void)state;
    uint32_t len = path("/readonly/x");
    assert_code(host_calls.store_write(&call, AT_PATH, len, 0, AT_DATA, 1), DURABLE_READONLY);
    assert_code(host_calls.store_delete(&call, AT_PATH, len), DURABLE_READONLY);
    assert_code(host_calls.store_create(&call, AT_PATH, len, 1), DURABLE_READONLY);
    assert_code(host_calls.store_has(&call, AT_PATH, len), 0);
    len = path("/a//b");
    assert_code(host_calls.store_write(&call, AT_PATH, len, 0, AT_DATA, 1), DURABLE_INVALID_KEY);
    assert_code(host_calls.store_has(&call, AT_PATH, len), DURABLE_INVALID_KEY);
    assert_int_equal((int64_t)host_calls.store_list_size(&call, AT_PATH, len), DURABLE_INVALID_KEY);
    assert_code(host_calls.store_has(&call, AT_PATH, 241), DURABLE_KEY_TOO_LARGE);
}

static void only_read_input_keeps_off_the_last_byte(void **state)
{
    (void)state;
    uint32_t len = path("/a");
    assert_code(host_calls.store_write(&call, AT_PATH, len, 0, MEMORY_BYTES - 9, 10),
                DURABLE_MEMORY_ACCESS);
    assert_code(host_calls.store_write(&call, AT_PATH, len, 0, MEMORY_BYTES - 10, 10), 0);
    assert_code(host_calls.store_read(&call, AT_PATH, len, 0, MEMORY_BYTES - 9, 10),
                DURABLE_MEMORY_ACCESS);
    assert_code(host_calls.store_read(&call, AT_PATH, len, 0, MEMORY_BYTES - 10, 10), 10);
    /* What the value does not fill may lie outside. */
    assert_code(host_calls.store_read(&call, AT_PATH, len, 4, MEMORY_BYTES - 6, 2048), 6);
    assert_code(host_calls.store_read(&call, AT_PATH, len, 0, UINT32_MAX, 10),
                DURABLE_MEMORY_ACCESS);
    assert_code(host_calls.store_has(&call, UINT32_MAX - 1, 2), DURABLE_MEMORY_ACCESS);
    assert_code(host_calls.read_input(&call, 0, MEMORY_BYTES - 4096, 4096), DURABLE_MEMORY_ACCESS);
    assert_code(host_calls.read_input(&call, MEMORY_BYTES - 8, 0, 4096), DURABLE_MEMORY_ACCESS);
    assert_code(host_calls.read_input(&call, MEMORY_BYTES - 9, MEMORY_BYTES - 4097, 4096), 0);
    assert_code(host_calls.write_output(&call, MEMORY_BYTES - 9, 10), DURABLE_MEMORY_ACCESS);
    host_calls.write_debug(&call, MEMORY_BYTES - 9, 10); /* nothing happens */
    assert_code(host_calls.reveal_metadata(&call, MEMORY_BYTES - 23, 24), DURABLE_MEMORY_ACCESS);
    assert_code(host_calls.reveal_metadata(&call, MEMORY_BYTES - 24, 24), 24);
    assert_code(host_calls.reveal_preimage(&call, MEMORY_BYTES - 32, 33, 0, 10),
                DURABLE_MEMORY_ACCESS);
}

/* The expected codes follow Octez' host_funcs.ml and durable.ml. */
static void errors_come_in_the_order_of_octez(void **state)
{
    (void)state;
    uint32_t len = path("/a");
    assert_code(host_calls.store_has(&call, AT_PATH, 0x80000000u), DURABLE_GENERIC);
    assert_code(host_calls.store_read(&call, AT_PATH, len, 0, AT_DATA, UINT32_MAX),
                DURABLE_NOT_A_VALUE);
    assert_code(host_calls.store_write(&call, AT_PATH, len, 0, AT_DATA, INT32_MAX),
                DURABLE_IO_TOO_LARGE);
    assert_code(host_calls.store_write(&call, AT_PATH, len, 0, AT_DATA, 1), 0);
    assert_code(host_calls.store_write(&call, AT_PATH, len, 0, AT_DATA, INT32_MAX),
                DURABLE_VALUE_TOO_LARGE);
    assert_code(host_calls.store_write(&call, AT_PATH, len, 0, AT_DATA, UINT32_MAX),
                DURABLE_VALUE_TOO_LARGE);
    assert_code(host_calls.store_write(&call, AT_PATH, len, UINT32_MAX, AT_DATA, 1),
                DURABLE_GENERIC);
    assert_code(host_calls.store_read(&call, AT_PATH, len, 0, AT_DATA, UINT32_MAX),
                DURABLE_GENERIC);
    assert_code(host_calls.store_read(&call, AT_PATH, len, 0, UINT32_MAX, 0), 0);
    assert_code(host_calls.write_output(&call, AT_DATA, UINT32_MAX), DURABLE_GENERIC);
    assert_code(host_calls.read_input(&call, 0, AT_DATA, UINT32_MAX), DURABLE_MEMORY_ACCESS);
    assert_code(host_calls.reveal(&call, 0, 4097, AT_DATA, 1), DURABLE_IO_TOO_LARGE);

    len = path("/readonly/x");
    assert_code(host_calls.store_write(&call, AT_PATH, len, 0, MEMORY_BYTES, 1),
                DURABLE_MEMORY_ACCESS);
    assert_code(host_calls.store_write(&call, AT_PATH, len, 0, 0, 2049), DURABLE_IO_TOO_LARGE);
    assert_code(host_calls.store_create(&call, AT_PATH, len, UINT32_MAX), DURABLE_VALUE_TOO_LARGE);
    assert_code(host_calls.store_move(&call, AT_PATH, len, AT_OTHER, put_at(AT_OTHER, "//")),
                DURABLE_INVALID_KEY);
    assert_code(host_calls.store_move(&call, AT_PATH, len, AT_OTHER, put_at(AT_OTHER, "/b")),
                DURABLE_READONLY);
}

static void revision_6_checks_the_size_of_a_write_last(void **state)
{
    (void)state;
    durable_set(pvm_durable(machine), durable_path(PVM_VERSION_PATH), durable_path("2.0.0-r6"));
    assert_code(host_calls.store_write(&call, AT_PATH, path("/a"), 0, MEMORY_BYTES, 2049),
                DURABLE_MEMORY_ACCESS);
    assert_code(host_calls.store_write(&call, AT_PATH, path("/readonly/x"), 0, 0, 2049),
                DURABLE_READONLY);
    assert_code(host_calls.store_write(&call, AT_PATH, path("/a"), 0, 0, 2049),
                DURABLE_IO_TOO_LARGE);
}

static void an_empty_range_may_lie_outside_the_memory(void **state)
{
    (void)state;
    assert_code(host_calls.store_write(&call, AT_PATH, path("/a"), 0, UINT32_MAX, 0), 0);
    assert_code(host_calls.store_has(&call, UINT32_MAX, 0), 2); /* the root */
    assert_code(host_calls.write_output(&call, UINT32_MAX, 0), 0);
}

static void the_dal_parameters_are_revealed(void **state)
{
    (void)state;
    assert_code(host_calls.reveal(&call, AT_PATH, path("\3"), AT_DATA, 100), 32);
    assert_memory_equal(
        memory + AT_DATA,
        ((uint8_t[32]){[7] = 160, [15] = 5, [21] = 0x05, 0xcf, 0xa0, [30] = 0x0f, 0x7f}), 32);
}

/* As signed numbers they are negative, and these calls do not expect that. */
static void capacities_from_2_gib_on_fail_the_machine(void **state)
{
    (void)state;
    for (volatile int i = 0; i < 4; i++) {
        const int end = setjmp(call.end);
        if (end != 0) {
            assert_int_equal(end, ENGINE_STUCK);
            continue;
        }
        host_calls.store_write(&call, AT_PATH, path("/a"), 0, AT_DATA, 1);
        if (i == 0) host_calls.store_get_nth_key(&call, AT_PATH, 2, 0, AT_DATA, 0x80000000u);
        if (i == 1) host_calls.store_get_hash(&call, AT_PATH, 2, AT_DATA, 0x80000000u);
        if (i == 2) host_calls.reveal_metadata(&call, AT_DATA, UINT32_MAX);
        if (i == 3) host_calls.reveal(&call, AT_PATH, 0, AT_DATA, UINT32_MAX);
        fail_msg("call %d returned", i);
    }
}

static void subtrees_copy_and_move(void **state)
{
    (void)state;
    uint32_t len = path("/a/b");
    uint32_t other = put_at(AT_OTHER, "/c");
    assert_code(host_calls.store_copy(&call, AT_PATH, len, AT_OTHER, other), DURABLE_NOT_A_NODE);
    assert_code(host_calls.store_write(&call, AT_PATH, len, 0, AT_DATA, 7), 0);
    len = path("/a");
    assert_code(host_calls.store_copy(&call, AT_PATH, len, AT_OTHER, other), 0);
    assert_code(host_calls.store_has(&call, AT_OTHER, other), 2);
    other = put_at(AT_OTHER, "/readonly");
    assert_code(host_calls.store_move(&call, AT_PATH, len, AT_OTHER, other), DURABLE_READONLY);
    other = put_at(AT_OTHER, "/c/b");
    assert_code(host_calls.store_move(&call, AT_PATH, len, AT_OTHER, other), 0);
    assert_code(host_calls.store_exists(&call, AT_PATH, len), 0);
    other = put_at(AT_OTHER, "/c/b/b");
    assert_code(host_calls.store_value_size(&call, AT_OTHER, other), 7);
    assert_code(host_calls.store_delete_value(&call, AT_OTHER, other), 0);
    assert_code(host_calls.store_exists(&call, AT_OTHER, put_at(AT_OTHER, "/c")), 0);
}

static void expect_keys(const char *const *names, uint32_t count)
{
    const uint32_t len = path("/a");
    char key[16];

    assert_code(host_calls.store_delete(&call, AT_PATH, len), 0);
    for (uint32_t n = count; n-- > 0;) {
        (void)snprintf(key, sizeof key, "/a%s%s", names[n][0] == '\0' ? "" : "/", names[n]);
        assert_code(host_calls.store_create(&call, AT_OTHER, put_at(AT_OTHER, key), 1), 0);
    }
    for (uint32_t n = 0; n < count; n++) {
        assert_code(host_calls.store_get_nth_key(&call, AT_PATH, len, n, AT_DATA, 10),
                    (int32_t)strlen(names[n]));
        assert_memory_equal(memory + AT_DATA, names[n], strlen(names[n]));
    }
    assert_code(host_calls.store_get_nth_key(&call, AT_PATH, len, count, AT_DATA, 10),
                DURABLE_BAD_INDEX);
    assert_code(host_calls.store_get_nth_key(&call, AT_PATH, len, UINT64_MAX, AT_DATA, 10),
                DURABLE_BAD_INDEX);
}

/* The list is the answer of Octez in the scenario wrapped_key_order. The empty name is the path's own value. */
static void keys_have_the_order_of_octez(void **state)
{
    static const char *const names[] = {"-", ".", "0", "9z", "", "A", "Z", "_", "a", "aa", "b"};
    const uint32_t all = sizeof names / sizeof names[0];

    (void)state;
    for (uint32_t first = 0; first < all; first++)
        for (uint32_t count = 1; first + count <= all; count++)
            expect_keys(names + first, count);
}

static void subkeys_hashes_and_creation(void **state)
{
    (void)state;
    uint32_t len = path("/a");
    assert_code(host_calls.store_create(&call, AT_PATH, len, 5), 0);
    assert_code(host_calls.store_create(&call, AT_PATH, len, 5), DURABLE_EXISTS);
    assert_code(host_calls.store_create(&call, AT_PATH, len, 0x80000000u), DURABLE_VALUE_TOO_LARGE);
    assert_code(host_calls.store_write(&call, AT_OTHER, put_at(AT_OTHER, "/a/kid"), 0, AT_DATA, 1),
                0);
    assert_int_equal(host_calls.store_list_size(&call, AT_PATH, len), 2);
    assert_code(host_calls.store_get_nth_key(&call, AT_PATH, len, 0, AT_DATA, 10), 0);
    assert_code(host_calls.store_get_nth_key(&call, AT_PATH, len, 1, AT_DATA, 10), 3);
    assert_memory_equal(memory + AT_DATA, "kid", 3);
    assert_code(host_calls.store_get_nth_key(&call, AT_PATH, len, 1, AT_DATA, 2), 2);
    assert_code(host_calls.store_get_nth_key(&call, AT_PATH, len, 2, AT_DATA, 10),
                DURABLE_BAD_INDEX);
    assert_code(host_calls.store_get_hash(&call, AT_PATH, len, AT_DATA, 32), 32);
    len = path("/none");
    assert_code(host_calls.store_get_hash(&call, AT_PATH, len, AT_DATA, 32), DURABLE_NOT_A_NODE);
    assert_code(host_calls.store_get_nth_key(&call, AT_PATH, len, 0, AT_DATA, 10),
                DURABLE_NOT_A_NODE);
    /* The empty path is the root. */
    assert_code(host_calls.store_has(&call, AT_PATH, 0), 2);
    assert_code(host_calls.store_create(&call, AT_PATH, 0, 1), DURABLE_READONLY);
}

static void metadata_and_reveals_of_nothing(void **state)
{
    static const uint8_t expected[24] = {9, 8, 7, [23] = 77};

    (void)state;
    assert_code(host_calls.reveal_metadata(&call, AT_DATA, 100), 24);
    assert_memory_equal(memory + AT_DATA, expected, 24);
    memory[AT_OTHER] = 1; /* the generic reveal of metadata */
    assert_code(host_calls.reveal(&call, AT_OTHER, 1, AT_DATA, 20), 20);
    memory[AT_OTHER] = 2; /* a page of a slot that is not attested */
    assert_code(host_calls.reveal(&call, AT_OTHER, 9, AT_DATA, 100), 0);
    assert_code(host_calls.reveal_preimage(&call, AT_OTHER, 32, AT_DATA, 100), 0); /* not a hash */
    memory[AT_OTHER] = 0;
    if (setjmp(call.end) == 0) {
        host_calls.reveal_preimage(&call, AT_OTHER, 33, AT_DATA, 100);
        fail_msg("a page that nobody has was revealed");
    }
    assert_memory_equal(pvm_missing(machine)->bytes, memory + AT_OTHER + 1, 32);
}

#define HOST(name) cmocka_unit_test_setup_teardown(name, open_machine, close_machine)

int main(void)
{
    const struct CMUnitTest tests[] = {
        HOST(reads_and_writes_move_2048_bytes_at_the_most),
        HOST(paths_are_checked),
        HOST(only_read_input_keeps_off_the_last_byte),
        HOST(errors_come_in_the_order_of_octez),
        HOST(revision_6_checks_the_size_of_a_write_last),
        HOST(an_empty_range_may_lie_outside_the_memory),
        HOST(the_dal_parameters_are_revealed),
        HOST(capacities_from_2_gib_on_fail_the_machine),
        HOST(subtrees_copy_and_move),
        HOST(keys_have_the_order_of_octez),
        HOST(subkeys_hashes_and_creation),
        HOST(metadata_and_reveals_of_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
