/* The machine around kernels: a kernel that does what messages tell it (commands.wat), for runs, reboots, traps,
 * upgrades and the outbox. */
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

static void expect_broken(const char *letters, const char *words)
{
    struct digest before, after;

    durable_hash(&before, pvm_durable(pvm), durable_path(""));
    assert_int_equal(run_level(letters), PVM_BROKEN);
    assert_non_null(strstr(pvm_error(pvm), words));
    durable_hash(&after, pvm_durable(pvm), durable_path(""));
    assert_true(digest_equal(&before, &after));
    pvm->in_level = false; /* as a node that is started again: the level is made anew */
}

static void without_the_slow_engine_what_the_fast_one_cannot_run_ends_the_node(void **state)
{
    (void)state;
    pvm->options.slow_vm_fallback = false;
    for (const char *trap = "TBZI"; *trap != '\0'; trap++)
        assert_int_equal(run_level((char[]){*trap, '\0'}), PVM_LEVEL_DONE);
    expect_broken("WV", "--slow-vm-fallback");
    expect_broken("WD", "for good");
    expect_broken("WP", "for good");
    upgrade("not a kernel");
    expect_broken("", "--slow-vm-fallback");
}

static void the_slow_engine_does_not_save_a_rollup_that_is_stuck(void **state)
{
    (void)state;
    pvm->options.can_get_stuck = true;
    assert_int_equal(run_level("V"), PVM_LEVEL_DONE);
    expect_broken("WD", "60000 nested calls");
    expect_broken("WP", "null pointer");
}

static void a_kernel_that_traps_before_its_run_cannot_run(void **state)
{
    struct blob wasm;
    struct bytes value;

    (void)state;
    read_file(&wasm, KERNEL_NO_START);
    durable_set(pvm_durable(pvm), durable_path("/upgrade"), (struct bytes){wasm.data, wasm.len});
    assert_int_equal(run_level("U"), PVM_LEVEL_DONE);
    pvm->options.slow_vm_fallback = false;
    expect_broken("", "--slow-vm-fallback");
    pvm->options.slow_vm_fallback = true;
    assert_int_equal(run_level(""), PVM_LEVEL_DONE);
    assert_true(has("/readonly/kernel/env/upgrade_error"));
    assert_true(durable_value(&value, pvm_durable(pvm), durable_path("/kernel/boot.wasm")));
    assert_int_equal(value.len, commands.len);
    assert_int_equal(run_level("W"), PVM_LEVEL_DONE);
    assert_true(has("/mark"));
    blob_free(&wasm);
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

#define KERNEL(name) cmocka_unit_test_setup_teardown(name, open_kernel, close_kernel)

int main(void)
{
    const struct CMUnitTest tests[] = {
        KERNEL(another_kernel_runs),
        KERNEL(a_trap_keeps_what_was_written_and_drops_what_was_not_read),
        KERNEL(after_a_trap_a_run_that_was_asked_for_reads_on),
        KERNEL(between_levels_the_machine_is_about_to_reboot),
        KERNEL(reboots_end_after_a_thousand),
        KERNEL(the_outbox_takes_a_hundred_messages_a_level),
        KERNEL(without_the_slow_engine_what_the_fast_one_cannot_run_ends_the_node),
        KERNEL(the_slow_engine_does_not_save_a_rollup_that_is_stuck),
        KERNEL(a_kernel_that_traps_before_its_run_cannot_run),
        KERNEL(a_kernel_that_cannot_run_gives_way_to_the_last_one_that_did),
        KERNEL(a_rollup_whose_first_kernel_cannot_run_is_broken_and_says_so),
        KERNEL(an_installer_puts_its_kernel_in_its_place),
        cmocka_unit_test(kernels_that_the_engines_refuse_are_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
