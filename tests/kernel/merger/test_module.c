/* What the merger refuses, the file that it writes, and how such a file is packed. */
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/file.h"
#include "tests/kernel/merger/guests.h"

#define MEMORY       "(memory (export \"m\") 1)"
#define RUN(body)    "(func (export \"kernel_run\") " body ")"
#define KERNEL(body) MEMORY RUN(body)
#define BYTES(text)  ((struct bytes){(const uint8_t *)(text), sizeof(text) - 1})

/* A kernel up to its code section, with every number padded. */
#define PADDED_HEAD                  \
    "\0asm\1\0\0\0"                  \
    "\0\x84\0\1xyz"                  \
    "\1\x87\0\x81\0\x60\x80\0\x80\0" \
    "\3\4\x81\0\x80\0"               \
    "\5\5\x81\0\0\x81\0"             \
    "\7\x16\2\x81\0m\2\x80\0\x8a\0kernel_run\0\x80\0"

static void expect_refusal(enum status expected,
                           const char *words,
                           struct bytes guest,
                           const struct wrap_request *request)
{
    struct error_line error = {""};
    uint8_t *wrapped;
    size_t len;
    const enum status status = wrap_kernel(&wrapped, &len, guest, request, &error);

    if (status != expected || strstr(error.text, words) == NULL || strchr(error.text, '\n') != NULL)
        fail_msg("%d, \"%s\"; expected %d, \"%s\"", status, error.text, expected, words);
}

/* Frees `text`. */
static void expect_text_refused(enum status expected, const char *words, char *text)
{
    const struct bytes guest = assemble(text);

    expect_refusal(expected, words, guest, &default_request);
    release(guest);
    free(text);
}

static void what_a_rollup_refuses_is_named(void **state)
{
    static const char *const rows[][2] = {
        {"floating point", KERNEL("f32.const 1 drop")},
        {"floating point", KERNEL("(local f64)")},
        {"SIMD", KERNEL("v128.const i64x2 0 0 drop")},
        {"multi-value", KERNEL("i32.const 0 block (param i32) drop end")},
        {"type mismatch", KERNEL("i32.const 0")},
        {"extended constant", KERNEL("") "(global i32 (i32.add (i32.const 1) (i32.const 1)))"},
        {"an element segment of externref", KERNEL("") "(elem externref (ref.null extern))"},
        {"imports env.print; expected only", "(import \"env\" \"print\" (func))" KERNEL("")},
        {"smart_rollup_core.run, which is not", IMPORT("run", "") KERNEL("")},
        {"store_has with another type", IMPORT("store_has", "(param i32 i32)") KERNEL("")},
        {"store_has with another type",
         IMPORT("store_has", "(param i32 i64) (result i32)") KERNEL("")},
        {"an imported memory", "(import \"smart_rollup_core\" \"m\" (memory 1))" RUN("")},
        {"does not export kernel_run", MEMORY},
        {"does not export kernel_run", KERNEL("(param i32)")},
        {"does not export kernel_run", KERNEL("(result i32) i32.const 0")},
        {"does not export its memory", "(memory 1)" RUN("")},
        {"data segment 1 lies outside", KERNEL("") "(data \"\") (data (i32.const 65535) \"ab\")"},
        {"data segment 0 lies outside", KERNEL("") "(data (i32.const -1) \"ab\")"},
        {"element segment 0 lies outside", KERNEL("") "(table 1 funcref) (elem (i32.const 1) 0)"},
    };

    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++)
        expect_text_refused(ERR_MALFORMED, rows[i][0], format("%s", rows[i][1]));
    expect_text_refused(ERR_MALFORMED, "a name of more than 512 bytes",
                        format(KERNEL("") "(export \"%s\" (func 0))", repeat("x", 513)));
    expect_refusal(ERR_MALFORMED, "not a WebAssembly module", BYTES("0061736d"), &default_request);
    expect_refusal(ERR_MALFORMED, "a memory index of several bytes",
                   BYTES(PADDED_HEAD "\x0a\x0e\1\x0c\0\x41\0\x41\0\x41\0\xfc\x0b\x80\0\x0b"),
                   &default_request);
}

/* The engine's validator accepts these, but Octez does not. */
static void encodings_of_other_features_are_refused(void **state)
{
    const struct {
        const char *words;
        struct bytes guest;
    } rows[] = {
        {"five bytes", BYTES("\0asm\1\0\0\0\5\x08\1\0\x81\x80\x80\x80\x80\0")},
        {"five bytes", BYTES("\0asm\1\0\0\0\5\x09\1\1\1\x81\x80\x80\x80\x80\0")},
        {"five bytes", BYTES("\0asm\1\0\0\0\4\x09\1\x70\0\x81\x80\x80\x80\x80\0")},
        {"a typed reference", BYTES("\0asm\1\0\0\0\4\5\1\x63\x70\0\1")},
    };
    struct error_line error;

    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++) {
        expect_refusal(ERR_MALFORMED, rows[i].words, rows[i].guest, &default_request);
        assert_false(kernel_module_check(rows[i].guest, error.text, sizeof error.text));
    }
}

static void what_exceeds_a_limit_is_named(void **state)
{
    (void)state;
    expect_text_refused(ERR_TOO_LARGE, "starts with 32740 pages",
                        format("(memory (export \"m\") 32740)" RUN("")));
    expect_text_refused(ERR_TOO_LARGE, "100 tables",
                        format(KERNEL("") "%s", repeat("(table 0 funcref)", 100)));
    expect_text_refused(ERR_TOO_LARGE, "more than 10000000 elements",
                        format(KERNEL("") "(table 10000001 funcref)"));
    expect_text_refused(ERR_TOO_LARGE, "function 0 has 50000 locals",
                        format(KERNEL("(local %s)"), repeat("i32 ", 50000)));
    expect_text_refused(ERR_TOO_LARGE, "and 50000 operands",
                        format(KERNEL("%s return"), repeat("i32.const 0 ", 50000)));
    expect_text_refused(ERR_CORRUPT, "data segments",
                        format(KERNEL("") "%s", repeat("(data \"\")", 100000)));
}

static void padded_numbers_and_custom_sections_change_nothing(void **state)
{
    const struct bytes plain = assemble(KERNEL("(local i32) i32.const 0 i32.load drop call 0"));
    const struct bytes expected = wrap_or_fail(plain, &default_request);
    const struct bytes found = wrap_or_fail(
        BYTES(PADDED_HEAD "\x0a\x97\0\x81\0\x93\0\x81\0\x81\0\x7f\x41\0\x28\x82\0\x80\x80\0\x1a"
                          "\x10\x80\x80\0\x0b\0\2\1z"),
        &default_request);

    (void)state;
    assert_int_equal(found.len, expected.len);
    assert_memory_equal(found.data, expected.data, found.len);
    release(plain);
    release(expected);
    release(found);
}

static void the_header_points_at_the_setup_and_the_guest(void **state)
{
    const struct bytes setup = BYTES("\2/a\1\0\0\0x\4/b/c\0\0\0\0"), guest = assemble(KERNEL(""));
    const struct bytes first =
        wrap_or_fail(guest, &(struct wrap_request){.steps = 9, .setup = setup});
    const struct bytes last =
        wrap_or_fail(guest, &(struct wrap_request){WRAPPED_LEAVE, 9, 0, {NULL, 0}});
    struct wrapped_options options;
    struct rollup rollup;
    struct bytes value;

    (void)state;
    assert_true(wrapped_read_options(&options, last));
    assert_int_equal(options.guest_len, guest.len);
    assert_memory_equal(last.data + options.guest_at, guest.data, guest.len);
    rollup_open(&rollup, first);
    assert_true(durable_value(&value, pvm_durable(rollup.pvm), durable_path("/a")));
    assert_true(value.len == 1 && value.data[0] == 'x');
    assert_true(durable_value(&value, pvm_durable(rollup.pvm), durable_path("/b/c")));
    rollup_close(&rollup);
    expect_refusal(ERR_CONFLICT, "wrapped already", first, &default_request);
    release(guest);
    release(first);
    release(last);
}

static void the_header_is_golden_and_earlier_ones_are_read(void **state)
{
    const struct bytes guest = assemble(KERNEL(""));
    const struct bytes wrapped = wrap_or_fail(
        guest, &(struct wrap_request){WRAPPED_NEW_COMMITTEE, 5000000000, 6, {NULL, 0}});
    uint8_t golden[WRAPPED_HEADER_BYTES + 1];
    size_t len;

    (void)state;
    assert_true(file_read(golden, &len, sizeof golden, GOLDEN "/wrapped_header_v4.bin"));
    assert_int_equal(len, WRAPPED_HEADER_BYTES);
    assert_memory_equal(wrapped.data, golden, len);

    struct wrapped_options options = {0};
    assert_true(file_read(golden, &len, sizeof golden, GOLDEN "/wrapped_header_v1.bin"));
    assert_true(wrapped_read_options(&options, (struct bytes){golden, len}));
    assert_true(options.version == 1 && options.steps == 5000000000);
    assert_true(file_read(golden, &len, sizeof golden, GOLDEN "/wrapped_header_v2.bin"));
    assert_true(wrapped_read_options(&options, (struct bytes){golden, len}));
    assert_true(options.version == 2 && options.steps == 5000000000);
    assert_true(file_read(golden, &len, sizeof golden, GOLDEN "/wrapped_header_v3.bin"));
    assert_true(wrapped_read_options(&options, (struct bytes){golden, len}));
    assert_true(options.version == 3 && options.steps == 5000000000);
    release(guest);
    release(wrapped);
}

static void wrong_requests_are_refused(void **state)
{
    const struct {
        const char *words;
        struct wrap_request request;
    } rows[] = {
        {"--steps", {.steps = 0}},
        {"--steps", {.steps = WRAP_STEPS_MAX + 1}},
        {"--new-committee: not with --leave",
         {.flags = WRAPPED_LEAVE | WRAPPED_NEW_COMMITTEE, .steps = 1}},
        {"--setup: not with --leave",
         {.flags = WRAPPED_LEAVE, .steps = 1, .setup = BYTES("\2/a\0\0\0\0")}},
        {"/kernel: expected a path outside", {.steps = 1, .setup = BYTES("\7/kernel\0\0\0\0")}},
        {"/kernel: expected a path outside", {.steps = 1, .setup = BYTES("\0\7/kernel\2/a")}},
        {"cut off", {.steps = 1, .setup = BYTES("\2/a\1\0\0\0")}},
    };
    const struct bytes guest = assemble(KERNEL(""));

    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++)
        expect_refusal(ERR_CONFIG, rows[i].words, guest, &rows[i].request);
    release(guest);
}

/* ---- packing --------------------------------------------------------------------------------- */

static void ignore_page(void *context,
                        enum page_kind kind,
                        const struct digest *digest,
                        const uint8_t *page,
                        size_t len)
{
    (void)context, (void)kind, (void)digest, (void)page, (void)len;
}

static void a_guests_texts_do_not_mislead_packing(void **state)
{
    static struct config config = {.settings.mode = CONFIG_MODE_REVEAL, .namespace.number = 1},
                         found;
    const struct bytes guest = assemble(KERNEL("") "(data \"no config /mode bridge_v2 paid\")");
    const struct bytes wrapped = wrap_or_fail(guest, &default_request);
    struct secret_key secret;
    uint8_t *packed, *installer;
    size_t len, installer_len;

    (void)state;
    assert_true(pack_is_stock_kernel(guest) && pack_takes_first_layout(guest) &&
                pack_lacks_namespaces(guest));
    assert_false(pack_is_stock_kernel(wrapped) || pack_takes_first_layout(wrapped) ||
                 pack_lacks_namespaces(wrapped));
    assert_int_equal(pack_bridge_version(wrapped), 1);

    config.committee.count = config.committee.members[0].stake = 1;
    crypto_key_pair(&config.committee.members[0].key, &secret, (uint8_t[32]){1});
    crypto_key_pair(&config.committee.members[0].network_key, &secret, (uint8_t[32]){2});
    assert_int_equal(committee_finish(&config.committee), OK);
    pack_wrapped(&config, 700);
    config.namespace.number = 0;
    assert_int_equal(pack_kernel(&packed, &len, guest, &config), ERR_VERSION);
    config.namespace.number = 1;
    assert_int_equal(pack_kernel(&packed, &len, wrapped, &config), OK);
    assert_int_equal(pack_read_config(&found, (struct bytes){packed, len}), OK);
    assert_true(found.has_bridge && found.bridge.timeout == 700);
    pack_installer(&installer, &installer_len, (struct bytes){packed, len}, ignore_page, NULL);
    assert_int_equal(pack_read_config(&found, (struct bytes){installer, installer_len}), OK);
    assert_int_equal(found.settings.mode, CONFIG_MODE_REVEAL);
    expect_refusal(ERR_CONFLICT, "installer of dsn kernel pack",
                   (struct bytes){installer, installer_len}, &default_request);
    expect_text_refused(ERR_CONFLICT, "wrap the kernel that it installs",
                        format(KERNEL("") "(data \"/installer/kernel/boot.wasm\")"));
    free(installer);
    free(packed);

    /* Only a wrapped kernel may have a bridge in that mode. */
    assert_int_equal(pack_kernel(&packed, &len, engine_builtin_wasm(), &config), ERR_CONFIG);
    config.bridge.contract[0] = 1; /* mode reveal would lock a contract's deposits in */
    assert_int_equal(pack_kernel(&packed, &len, wrapped, &config), ERR_CONFIG);
    release(guest);
    release(wrapped);
}

/* ---- large modules --------------------------------------------------------------------------- */

/* In four bytes. */
static void add_number(struct writer *writer, size_t number)
{
    for (unsigned shift = 0; shift < 28; shift += 7)
        writer_u8(writer, (uint8_t)((number >> shift & 0x7f) | (shift < 21 ? 0x80 : 0)));
}

/* So many functions, each `piece` so many times, and a custom section. */
static struct bytes large_module(uint32_t functions,
                                 struct bytes piece,
                                 size_t pieces,
                                 size_t custom)
{
    static const char exports[] = "\5\3\1\0\1\7\x12\2\1m\2\0\x0akernel_run\0\0";
    const size_t body_len = 2 + pieces * piece.len;
    struct writer writer = writer_make(calloc(1, KERNEL_FILE_BYTES_MAX), KERNEL_FILE_BYTES_MAX);

    writer_copy(&writer, "\0asm\1\0\0\0\1\4\1\x60\0\0\3", 15);
    add_number(&writer, 4 + functions);
    add_number(&writer, functions);
    writer.len += functions;
    writer_copy(&writer, exports, sizeof exports - 1);
    writer_u8(&writer, 10);
    add_number(&writer, 4 + functions * (4 + body_len));
    add_number(&writer, functions);
    for (uint32_t i = 0; i < functions; i++) {
        add_number(&writer, body_len);
        writer_u8(&writer, 0);
        for (size_t k = 0; k < pieces; k++)
            writer_copy(&writer, piece.data, piece.len);
        writer_u8(&writer, 0x0b);
    }
    writer_u8(&writer, 0);
    add_number(&writer, 1 + custom);
    writer.len += 1 + custom;
    assert_false(writer.failed);
    return writer_view(&writer);
}

static void expect_large(const char *words, struct bytes guest, const struct wrap_request *request)
{
    assert_true(guest.len >= 40000000);
    if (words == NULL)
        release(wrap_or_fail(guest, request));
    else
        expect_refusal(ERR_TOO_LARGE, words, guest, request);
    release(guest);
}

/* The test's time limit fails a merger whose time is not linear. */
static void modules_of_40_mb_end_in_bounded_memory(void **state)
{
    const struct bytes load = BYTES("\x41\0\x28\2\0\x1a"), call = BYTES("\x10\0");
    struct rusage usage;

    (void)state;
    expect_large(NULL, large_module(8000, load, 100, 36000000), &default_request);
    expect_large("sequencer cannot copy", large_module(1, load, 1, 40000000),
                 &(struct wrap_request){.flags = WRAPPED_LEAVE, .steps = 1});
    expect_large("sequencer cannot copy", large_module(8000, load, 840, 0), &default_request);
    expect_large("sequencer cannot copy", large_module(999000, call, 18, 0), &default_request);
    expect_large("function 0 would have more than", large_module(6, call, 3500000, 0),
                 &default_request);
    assert_int_equal(getrusage(RUSAGE_SELF, &usage), 0);
    print_message("at most %ld MiB\n", usage.ru_maxrss >> 10);
#ifndef __SANITIZE_ADDRESS__
    assert_in_range(usage.ru_maxrss >> 10, 40, 512);
#endif
}

int main(int argc, char **argv)
{
    const struct CMUnitTest large[] = {cmocka_unit_test(modules_of_40_mb_end_in_bounded_memory)};
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_a_rollup_refuses_is_named),
        cmocka_unit_test(what_exceeds_a_limit_is_named),
        cmocka_unit_test(padded_numbers_and_custom_sections_change_nothing),
        cmocka_unit_test(the_header_points_at_the_setup_and_the_guest),
        cmocka_unit_test(the_header_is_golden_and_earlier_ones_are_read),
        cmocka_unit_test(wrong_requests_are_refused),
        cmocka_unit_test(encodings_of_other_features_are_refused),
        cmocka_unit_test(a_guests_texts_do_not_mislead_packing),
    };

    if (argc > 1 && strcmp(argv[1], "--large") == 0)
        return cmocka_run_group_tests_name("merger_large", large, NULL, NULL);
    return cmocka_run_group_tests_name("merger_module", tests, NULL, NULL);
}
