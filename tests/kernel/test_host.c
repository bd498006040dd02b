/* The machine around kernels: host functions called one by one with good and bad arguments, and a kernel that does
 * what messages tell it (commands.wat), for runs, reboots, traps, upgrades and the outbox. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "rollup-kernel/host/kernel_compile.h"
#include "rollup-kernel/host/pack.h"
#include "rollup-kernel/host/pvm_state.h"
#include "tests/kernel/chain.h"

/* ---- host functions ---- */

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
    memcpy(memory + at, text, strlen(text));
    return (uint32_t)strlen(text);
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
                DURABLE_MEMORY_ACCESS);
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
    assert_code(host_calls.store_write(&call, AT_PATH, len, 0, 0, 2049), DURABLE_READONLY);
    assert_code(host_calls.store_create(&call, AT_PATH, len, UINT32_MAX), DURABLE_VALUE_TOO_LARGE);
    assert_code(host_calls.store_move(&call, AT_PATH, len, AT_OTHER, put_at(AT_OTHER, "//")),
                DURABLE_INVALID_KEY);
    assert_code(host_calls.store_move(&call, AT_PATH, len, AT_OTHER, put_at(AT_OTHER, "/b")),
                DURABLE_READONLY);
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
            assert_int_equal(end, ENGINE_FAILED);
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

/* The list is the answer of Octez 25.1 in the scenario wrapped_key_order. The empty name is the path's own value. */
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

/* ---- the kernel of commands ---- */

static struct engine *engine;
static struct pvm *pvm;
static struct blob commands;

static void read_file(struct blob *ret, const char *name)
{
    FILE *file = fopen(name, "rb");
    uint8_t part[4096];
    size_t len;

    memset(ret, 0, sizeof *ret);
    assert_non_null(file);
    while ((len = fread(part, 1, sizeof part, file)) > 0) {
        blob_add(ret, part, len);
    }
    fclose(file);
}

static int open_kernel(void **state)
{
    const struct pvm_options options = {.origination_level = 1, .slow_vm_fallback = true};

    (void)state;
    read_file(&commands, KERNEL_COMMANDS);
    engine = engine_new(KERNEL_CACHE);
    pvm = pvm_new(&options, engine, pvm_originate((struct bytes){commands.data, commands.len}));
    return 0;
}

static int close_kernel(void **state)
{
    (void)state;
    pvm_close(pvm);
    engine_close(engine);
    blob_free(&commands);
    return 0;
}

/* A level with one message for each letter. */
static enum pvm_result run_level(const char *letters)
{
    static int32_t level = 1;
    struct pvm_level begin = {.level = level++};
    struct bytes messages[32];
    size_t count = strlen(letters);

    for (size_t i = 0; i < count; i++) {
        messages[i] = (struct bytes){(const uint8_t *)letters + i, 1};
    }
    pvm_begin(pvm, &begin, messages, count);
    return pvm_finish(pvm);
}

static bool has(const char *text)
{
    return durable_has(pvm_durable(pvm), durable_path(text)) != 0;
}

static int32_t last_result(void)
{
    struct bytes value;
    int32_t result;

    assert_true(durable_value(&value, pvm_durable(pvm), durable_path("/result")));
    memcpy(&result, value.data, sizeof result);
    return result;
}

static void another_kernel_runs(void **state)
{
    (void)state;
    assert_int_equal(run_level("WN"), PVM_LEVEL_DONE);
    assert_true(has("/mark"));
    assert_int_equal(last_result(), 1);
    assert_int_equal(run_level("H"), PVM_LEVEL_DONE);
    assert_int_equal(last_result(), 32);
    assert_int_equal(run_level("M"), PVM_LEVEL_DONE);
    assert_int_equal(last_result(), 1 - 1); /* one page before, and no growth beyond the limit */
    assert_true(has("/readonly/kernel/boot.wasm"));
}

static void a_trap_keeps_what_was_written_and_drops_what_was_not_read(void **state)
{
    (void)state;
    for (const char *trap = "TBZIDV"; *trap != '\0'; trap++) {
        char letters[] = {'W', *trap, 'H', '\0'};
        durable_delete(pvm_durable(pvm), durable_path("/mark"));
        durable_delete(pvm_durable(pvm), durable_path("/result"));
        assert_int_equal(run_level(letters), PVM_LEVEL_DONE);
        assert_true(has("/mark"));
        assert_false(has("/result"));
        assert_true(has("/readonly/kernel/env/stuck"));
        assert_int_equal(run_level(""), PVM_LEVEL_DONE);
        assert_false(has("/readonly/kernel/env/stuck"));
    }
    assert_int_equal(pvm_traps(pvm), 6);
}

static void after_a_trap_a_run_that_was_asked_for_reads_on(void **state)
{
    (void)state;
    assert_int_equal(run_level("RTW"), PVM_LEVEL_DONE);
    assert_true(has("/mark"));
    assert_int_equal(pvm_runs(pvm), 2);
}

static int reboot_counter(void)
{
    struct bytes counter;

    assert_true(durable_value(&counter, pvm_durable(pvm),
                              durable_path("/readonly/kernel/env/reboot_counter")));
    assert_int_equal(counter.len, 4);
    return counter.data[0] | counter.data[1] << 8;
}

static void between_levels_the_machine_is_about_to_reboot(void **state)
{
    const struct pvm_level level = {.level = 1};
    const struct bytes reboot = {(const uint8_t *)"R", 1};

    (void)state;
    pvm_begin(pvm, &level, &reboot, 1);
    assert_int_equal(pvm_step(pvm), PVM_AGAIN);
    assert_int_equal(reboot_counter(), 1000);
    assert_false(has("/kernel/env/reboot"));
    assert_int_equal(pvm_step(pvm), PVM_LEVEL_DONE);
    assert_int_equal(reboot_counter(), 1001);
    assert_true(has("/kernel/env/reboot"));
    assert_int_equal(run_level(""), PVM_LEVEL_DONE);
    assert_int_equal(pvm_runs(pvm), 3); /* the flag asks for no run of its own */
}

static void reboots_end_after_a_thousand(void **state)
{
    (void)state;
    assert_int_equal(run_level("R"), PVM_LEVEL_DONE);
    assert_int_equal(pvm_runs(pvm), 2);
    assert_int_equal(run_level("L"), PVM_LEVEL_DONE); /* from its next run on */
    assert_int_equal(pvm_runs(pvm), 3);
    assert_int_equal(run_level(""), PVM_LEVEL_DONE);
    assert_int_equal(pvm_runs(pvm), 3 + 1001);
    assert_true(has("/readonly/kernel/env/too_many_reboot"));
    durable_delete(pvm_durable(pvm), durable_path("/loop"));
    assert_int_equal(run_level(""), PVM_LEVEL_DONE);
    assert_false(has("/readonly/kernel/env/too_many_reboot"));
}

static void the_outbox_takes_a_hundred_messages_a_level(void **state)
{
    const struct bytes *messages;

    (void)state;
    assert_int_equal(run_level("O"), PVM_LEVEL_DONE);
    assert_int_equal(pvm_outbox(&messages, pvm), 60);
    assert_memory_equal(messages[59].data, "/mark", 5);
    assert_int_equal(last_result(), 0);
    assert_int_equal(run_level("OO"), PVM_LEVEL_DONE);
    assert_int_equal(pvm_outbox(&messages, pvm), PVM_OUTBOX_MAX);
    assert_int_equal(last_result(), DURABLE_OUTBOX_FULL);
    assert_int_equal(run_level(""), PVM_LEVEL_DONE);
    assert_int_equal(pvm_outbox(&messages, pvm), 0);
}

/* The text takes the place of the kernel, for the next level. */
static void upgrade(const char *text)
{
    struct bytes value;

    durable_set(pvm_durable(pvm), durable_path("/upgrade"), durable_path(text));
    assert_int_equal(run_level("U"), PVM_LEVEL_DONE);
    assert_true(durable_value(&value, pvm_durable(pvm), durable_path("/kernel/boot.wasm")));
    assert_int_equal(value.len, strlen(text));
}

static void without_the_slow_engine_what_the_fast_one_cannot_run_ends_the_node(void **state)
{
    struct digest before, after;

    (void)state;
    pvm->options.slow_vm_fallback = false;
    assert_int_equal(run_level("T"), PVM_LEVEL_DONE); /* a trap is a trap */
    durable_hash(&before, pvm_durable(pvm), durable_path(""));
    for (const char *letter = "DV"; *letter != '\0'; letter++) { /* no end of calls; an overflow */
        const char letters[] = {'W', *letter, '\0'};
        assert_int_equal(run_level(letters), PVM_BROKEN);
        assert_non_null(strstr(pvm_error(pvm), "--slow-vm-fallback"));
        durable_hash(&after, pvm_durable(pvm), durable_path(""));
        assert_true(digest_equal(&before, &after));
        pvm->in_level = false; /* as a node that is started again: the level is made anew */
    }
    upgrade("not a kernel");
    assert_int_equal(run_level(""), PVM_BROKEN);
    assert_non_null(strstr(pvm_error(pvm), "--slow-vm-fallback"));
}

static void a_kernel_that_cannot_run_gives_way_to_the_last_one_that_did(void **state)
{
    struct bytes value;

    (void)state;
    assert_int_equal(run_level(""), PVM_LEVEL_DONE);
    upgrade("not a kernel");
    const uint64_t runs = pvm_runs(pvm);
    assert_int_equal(run_level("W"), PVM_LEVEL_DONE); /* nobody reads this level's messages */
    assert_false(has("/mark"));
    assert_int_equal(pvm_runs(pvm), runs);
    assert_true(has("/readonly/kernel/env/upgrade_error"));
    assert_true(durable_value(&value, pvm_durable(pvm), durable_path("/kernel/boot.wasm")));
    assert_int_equal(value.len, commands.len);
    assert_int_equal(run_level("W"), PVM_LEVEL_DONE);
    assert_true(has("/mark"));
    assert_false(has("/readonly/kernel/env/upgrade_error"));

    /* One that can run takes over in the next run of the same level. */
    durable_set(pvm_durable(pvm), durable_path("/upgrade"), engine_builtin_wasm());
    assert_int_equal(run_level("UR"), PVM_LEVEL_DONE);
    assert_true(
        durable_value(&value, pvm_durable(pvm), durable_path("/readonly/kernel/boot.wasm")));
    assert_int_equal(value.len, engine_builtin_wasm().len);
    assert_int_equal(run_level(""), PVM_LEVEL_DONE);
    assert_false(has("/readonly/kernel/env/upgrade_error"));
}

static void a_rollup_whose_first_kernel_cannot_run_is_broken_and_says_so(void **state)
{
    const struct pvm_options options = {.origination_level = 1};
    struct digest before, after;

    (void)state;
    pvm_close(pvm);
    pvm = pvm_new(&options, engine, pvm_originate(durable_path("not a kernel")));
    durable_hash(&before, pvm_durable(pvm), durable_path(""));
    assert_int_equal(run_level("W"), PVM_BROKEN);
    assert_non_null(strstr(pvm_error(pvm), "wasm"));
    durable_hash(&after, pvm_durable(pvm), durable_path(""));
    assert_true(digest_equal(&before, &after));
}

/* ---- installing a larger kernel ---- */

#define PAGES_MAX 64

static struct {
    struct digest digest;
    uint8_t bytes[PVM_MESSAGE_BYTES_MAX];
    size_t len;
} pages[PAGES_MAX];
static size_t pages_count;

static void keep_page(void *context,
                      enum page_kind kind,
                      const struct digest *digest,
                      const uint8_t *page,
                      size_t len)
{
    (void)context;
    (void)kind;
    assert_true(pages_count < PAGES_MAX);
    pages[pages_count].digest = *digest;
    memcpy(pages[pages_count].bytes, page, len);
    pages[pages_count++].len = len;
}

static size_t reveal_page(void *context, uint8_t *ret_page, const struct digest *digest)
{
    (void)context;
    for (size_t i = 0; i < pages_count; i++) {
        if (!digest_equal(&pages[i].digest, digest)) continue;
        memcpy(ret_page, pages[i].bytes, pages[i].len);
        return pages[i].len;
    }
    return 0;
}

static void an_installer_puts_its_kernel_in_its_place(void **state)
{
    const struct pvm_options options = {.origination_level = 1, .reveal = reveal_page};
    static const uint8_t log = CONFIG_APPLICATION_LOG;
    static struct config config, read;
    uint8_t *packed, *installer;
    size_t len, installer_len;
    struct bytes value;
    struct chain chain;
    struct blob body;

    (void)state;
    chain_open(&chain, 3, 7);
    chain_config(&body, &chain, 0, &log, sizeof log);
    assert_int_equal(config_decode(&config, (struct bytes){body.data, body.len}), OK);
    assert_int_equal(pack_kernel(&packed, &len, engine_builtin_wasm(), &config), OK);
    pack_installer(&installer, &installer_len, (struct bytes){packed, len}, keep_page, NULL);
    assert_true(installer_len < 4000);
    assert_int_equal(pack_read_config(&read, (struct bytes){installer, installer_len}), OK);
    assert_memory_equal(read.committee.digest.bytes, chain.genesis, 32);

    pvm_close(pvm);
    pvm = pvm_new(&options, engine, pvm_originate((struct bytes){installer, installer_len}));
    const size_t count = pages_count;
    pages_count--; /* the root comes later */
    assert_int_equal(run_level(""), PVM_WAITING);
    pages_count = count;
    assert_int_equal(pvm_finish(pvm), PVM_LEVEL_DONE);
    assert_true(durable_value(&value, pvm_durable(pvm), durable_path("/kernel/boot.wasm")));
    assert_int_equal(value.len, len);
    assert_memory_equal(value.data, packed, len);
    assert_true(has("/accepted")); /* it has run, in the same level */
    assert_int_equal(pvm_traps(pvm), 0);
    free(packed);
    free(installer);
    blob_free(&body);
    chain_close(&chain);
}

/* What kernel_compile must refuse, each with a word of its one line. */
static void kernels_that_the_engines_refuse_are_refused(void **state)
{
    static const struct {
        const char *path;
        const char *word;
    } refused[] = {{KERNEL_FLOAT, "floating point"},
                   {KERNEL_IMPORT, "env::puts"},
                   {KERNEL_NO_RUN, "does not export kernel_run"}};
    char error[512];

    (void)state;
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++) {
        struct blob wasm;
        const char *output = KERNEL_CACHE "/refused.so";
        read_file(&wasm, refused[i].path);
        enum status status =
            kernel_compile(output, (struct bytes){wasm.data, wasm.len}, error, sizeof error);
        assert_int_equal(status, ERR_MALFORMED);
        assert_non_null(strstr(error, refused[i].word));
        assert_int_not_equal(access(output, F_OK), 0);
        blob_free(&wasm);
    }
}

#define HOST(name)   cmocka_unit_test_setup_teardown(name, open_machine, close_machine)
#define KERNEL(name) cmocka_unit_test_setup_teardown(name, open_kernel, close_kernel)

int main(void)
{
    const struct CMUnitTest tests[] = {
        HOST(reads_and_writes_move_2048_bytes_at_the_most),
        HOST(paths_are_checked),
        HOST(only_read_input_keeps_off_the_last_byte),
        HOST(errors_come_in_the_order_of_octez),
        HOST(the_dal_parameters_are_revealed),
        HOST(capacities_from_2_gib_on_fail_the_machine),
        HOST(subtrees_copy_and_move),
        HOST(keys_have_the_order_of_octez),
        HOST(subkeys_hashes_and_creation),
        HOST(metadata_and_reveals_of_nothing),
        KERNEL(another_kernel_runs),
        KERNEL(a_trap_keeps_what_was_written_and_drops_what_was_not_read),
        KERNEL(after_a_trap_a_run_that_was_asked_for_reads_on),
        KERNEL(between_levels_the_machine_is_about_to_reboot),
        KERNEL(reboots_end_after_a_thousand),
        KERNEL(the_outbox_takes_a_hundred_messages_a_level),
        KERNEL(without_the_slow_engine_what_the_fast_one_cannot_run_ends_the_node),
        KERNEL(a_kernel_that_cannot_run_gives_way_to_the_last_one_that_did),
        KERNEL(a_rollup_whose_first_kernel_cannot_run_is_broken_and_says_so),
        KERNEL(an_installer_puts_its_kernel_in_its_place),
        cmocka_unit_test(kernels_that_the_engines_refuse_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
