/* Goal: a setup file means what it means to Tezos' installer. Method: files and their encoding, and the storage of a rollup that
 * adopts a kernel with them. */
#include <ftw.h>
#include <stdlib.h>
#include <unistd.h>

#include "tests/kernel/merger/guests.h"

#define BYTES(text) ((struct bytes){(const uint8_t *)(text), sizeof(text) - 1})
#define LIST        "instructions:\n"
#define SET(fields) LIST "- set: {" fields "}\n"
#define GOOD        SET("value: 00ff, to: /a")
#define ENCODED     BYTES("\2/a\2\0\0\0\0\xff")

static char folder[] = "/tmp/dsn-setup-XXXXXX";

/* Returns the path, from malloc. */
static char *write_file(const char *name, struct bytes content)
{
    char *path = format("%s/%s", folder, name);
    FILE *file = fopen(path, "wbe");

    assert_int_equal(fwrite(content.data, 1, content.len, file), content.len);
    assert_int_equal(fclose(file), 0);
    return path;
}

/* Only its section with rules counts. */
static struct bytes ruling_guest = {(const uint8_t *)"", 0};

static enum status read_setup(struct wrap_setup *ret_setup,
                              const char *text,
                              struct error_line *error)
{
    char *path = write_file("setup.yaml", text_view(text));
    const enum status status = wrap_read_setup(ret_setup, path, folder, ruling_guest, error);

    free(path);
    return status;
}

/* `warning` is "" for none. */
static void expect_setup(const char *text, struct bytes expected, const char *warning)
{
    struct error_line error;
    struct wrap_setup setup;

    if (read_setup(&setup, text, &error) != OK) fail_msg("%s: %s", text, error.text);
    const char *found = "";

    for (size_t i = 0; i < WRAP_SETUP_WARNINGS && found[0] == '\0'; i++)
        found = setup.warnings[i].text;
    if (strstr(found, warning) == NULL || (warning[0] == '\0' && found[0] != '\0'))
        fail_msg("%s: the warning is \"%s\"", text, found);
    assert_int_equal(setup.len, expected.len);
    assert_memory_equal(setup.data, expected.data, expected.len);
    free(setup.data);
}

/* Frees `text`. */
static void expect_refusal(const char *words, char *text)
{
    struct error_line error = {""};
    struct wrap_setup setup;

    if (read_setup(&setup, text, &error) == OK || strstr(error.text, words) == NULL)
        fail_msg("%.200s: \"%s\"; expected \"%s\"", text, error.text, words);
    free(text);
}

static void any_style_of_yaml_is_read(void **state)
{
    static const char *const texts[] = {
        LIST "- set:\n    value: >-\n      00fF\n    to: /a\n",
        LIST "- { set: { value: 00ff, to: /a } } # note\r\n...\r\n",
        "{\"instructions\":[{\"move\":null,\"set\":{\"value\":\"00ff\",\"to\":\"\\/a\"}}]}",
        "old: &fee 11\nnew: &fee 00ff\n" SET("value: *fee, to: /a"),
        "cycle: &self [*self]\n" SET("to: !!str /a, value: \"00\\\n  ff\""),
    };

    (void)state;
    for (size_t i = 0; i < COUNT(texts); i++)
        expect_setup(texts[i], ENCODED, "");
    expect_setup(LIST, BYTES(""), "");
    expect_setup(SET("value: , to: /a"), BYTES("\2/a\0\0\0\0"), "");
    expect_setup(SET("value: 1e10, to: /a") "- move: {from: /a, to: /b}",
                 BYTES("\2/a\2\0\0\0\x1e\x10\0\2/a\2/b"), "");
}

static void what_may_have_no_effect_gets_a_warning(void **state)
{
    (void)state;
    expect_setup(GOOD "  mvoe: {from: /a, to: /b}", ENCODED, ":3: the key \"mvoe\" has no effect");
    expect_setup(GOOD "  reveal: 5\n  to: /b", ENCODED, ":3: the key \"reveal\"");
    expect_setup("move: {from: /a, to: /b}\n" GOOD, ENCODED, ":1: the key \"move\"");
    expect_setup(LIST "- move: {from: /a, to: /b}", BYTES("\0\2/a\2/b"), "anything at /a;");
}

static void clear_files_that_the_installer_refuses_get_a_warning(void **state)
{
    (void)state;
    expect_setup(SET("value: 0x00ff, to: /a"), ENCODED, ":2: value: the 0x was skipped");
    expect_setup("\xef\xbb\xbf---\r\n" GOOD, ENCODED, ":1: the byte order mark was skipped");
}

#define NO_BREAK "\xc2\xa0"

static void a_set_outside_the_list_is_refused(void **state)
{
    static const char *const rows[][2] = {
        {":1: this set is outside", "set: {value: 00, to: /b}\n" GOOD},
        {":2: this set is outside", LIST "set:\n  value: 00ff\n  to: /a\n"},
        {":2: this set is outside", LIST "set:\nvalue: 00ff\nto: /a\n"},
        {":3: this set is outside", GOOD "set: {value: 01, to: /b}"},
        {":2: this set is outside", LIST NO_BREAK "- set: {value: 00ff, to: /a}"},
        {":3: this set is outside", GOOD NO_BREAK " - \"set\": {value: 01, to: /b}"},
        {":3: this set is outside", GOOD "  " NO_BREAK "set: {value: 01, to: /b}"},
    };

    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++)
        expect_refusal(rows[i][0], format("%s", rows[i][1]));
    expect_setup("offset: &fee 00ff\n" SET("value: *fee, to: /a"), ENCODED, "");
}

static void ignored_instructions_outside_the_list_get_a_warning(void **state)
{
    (void)state;
    expect_setup(GOOD NO_BREAK "- move: {from: /a, to: /b}", ENCODED, ":3: the key");
    expect_setup(LIST "steps:\n- set: {value: 01, to: /a}", BYTES(""),
                 ":2: this is outside the list of instructions, which is empty");
}

static void a_shorter_value_gets_a_warning(void **state)
{
    (void)state;
    expect_setup(GOOD "- set: {value: 01, to: /a}", BYTES("\2/a\2\0\0\0\0\xff\2/a\1\0\0\0\1"),
                 "/a is set again with a shorter value");
    expect_setup(GOOD "- set: {value: 0102, to: /a}", BYTES("\2/a\2\0\0\0\0\xff\2/a\2\0\0\0\1\2"),
                 "");
}

static void a_wrong_file_gets_its_line(void **state)
{
    static const char *const rows[][2] = {
        {":1: the file is empty", ""},
        {":1: expected instructions:", "steps: []"},
        {"indent with spaces, not tabs", LIST "\t- set:\n\t\tvalue: 00ff\n\t\tto: /a\n"},
        {":2: expected one instruction", LIST "- set:\n  value: 00ff\n  to: /a\n"},
        {":3: expected instructions: once", GOOD GOOD},
        {":3: a second document", GOOD "---\n" GOOD},
        {":2: value: expected pairs", SET("value: 0, to: /a")},
        {":2: value: expected pairs", SET("value: hi, to: /a")},
        {":2: value: expected pairs", SET("value: {{ feed }}, to: /a")},
        {":2: value: expected pairs", SET("value: [10], to: /a")},
        {":4: value: expected pairs", LIST "- set:\n    value:\n    - 10\n    to: /a"},
        {":3: value: expected pairs", LIST "- set:\n    value: 00#ff\n    to: /a"},
        {":3: not YAML", LIST " [{set: {value: 00, to: /a}},\n"},
        {":3: expected a value without a !tag", GOOD "  note: [!x y]"},
        {":2: set: expected value: and to:", SET("value: 00")},
        {":2: set: expected value: and to:", SET("value: 00, to: /a, to: /b")},
        {":2: expected a path like", SET("value: 00, to: a")},
        {":2: expected a path like", SET("value: 00, to: ''")},
        {":2: expected a path outside", SET("value: 00, to: /kernel/boot.wasm")},
        {":2: expected a path outside", SET("value: 00, to: /readonly")},
        {":2: expected a path outside", LIST "- move: {from: /kernel, to: /a}"},
        {":2: expected one instruction", GOOD "  move: {from: /a, to: /b}"},
        {":3: reveal: expected a root hash", GOOD "- reveal: 00\n  to: /b\n"},
        {":2: expected an &anchor", SET("value: *fee, to: /a")},
        {"misreads this alias", "x: [&a 00, &a 11, &b 22]\n" SET("value: *a, to: /a")},
        {"expected one instruction", "instructions: &self [*self]"},
    };

    (void)state;
    for (size_t i = 0; i < COUNT(rows); i++)
        expect_refusal(rows[i][0], format("%s", rows[i][1]));
}

static void everything_has_a_limit(void **state)
{
    (void)state;
    expect_refusal("at most 230 bytes", format(SET("value: 00, to: /dsn/%s"), repeat("x", 226)));
    expect_refusal("128 levels", format(GOOD "x: %s", repeat("[", 100000)));
    expect_refusal("TAG directives", format("%s---\n" GOOD, repeat("%TAG !a! b\n", 101)));
    expect_refusal("a tag of at most", format(GOOD "x: !%s y", repeat("x", 1024)));
    expect_refusal("bytes of paths and values",
                   format(LIST "- &a {set: {to: /a, value: %s}}\n%s", repeat("00", 20000),
                          repeat("- *a\n", 1000)));
    expect_refusal("aliases repeat too much",
                   format(LIST "- &a {%s set: {to: /a, value: 00}}\n%s",
                          repeat("instructions, ", 4000), repeat("- *a\n", 4000)));
}

/* ---- reveal ---------------------------------------------------------------------------------- */

struct page_name {
    uint8_t hash[PAGE_HASH_BYTES];
    char hex[2 * PAGE_HASH_BYTES + 1];
};

/* Its payload is `piece`, so many times. */
static struct page_name add_page(uint8_t kind, struct bytes piece, size_t count)
{
    uint8_t bytes[4096];
    struct writer page = writer_make(bytes, sizeof bytes);
    struct page_name name = {{0}, ""};
    struct digest digest;

    writer_u8(&page, kind);
    writer_u32_be(&page, (uint32_t)(count * piece.len));
    for (size_t i = 0; i < count; i++)
        writer_copy(&page, piece.data, piece.len);
    crypto_hash_one(&digest, bytes, page.len);
    memcpy(name.hash + 1, &digest, sizeof digest);
    hex_encode(name.hex, name.hash, sizeof name.hash);
    free(write_file(name.hex, writer_view(&page)));
    return name;
}

static struct page_name add_parent(struct page_name child, size_t count)
{
    return add_page(PAGE_HASHES, (struct bytes){child.hash, sizeof child.hash}, count);
}

static char *reveal(struct page_name root)
{
    return format(LIST "- reveal: %s\n  to: /a\n", root.hex);
}

static void expect_revealed(struct page_name root, struct bytes expected)
{
    char *text = reveal(root);

    expect_setup(text, expected, "");
    free(text);
}

static void a_reveal_becomes_a_set(void **state)
{
    uint8_t expected[7 + 2 * 4091] = "\2/a\xf6\x1f\0";
    const struct page_name full = add_page(PAGE_CONTENT, BYTES("x"), 4091);
    const struct page_name empty = add_page(PAGE_CONTENT, BYTES("x"), 0);
    const struct page_name deepest = add_parent(add_parent(add_parent(full, 2), 1), 1);

    (void)state;
    memset(expected + 7, 'x', sizeof expected - 7);
    expect_revealed(deepest, (struct bytes){expected, sizeof expected});
    expect_revealed(empty, BYTES("\2/a\0\0\0\0"));
    expect_revealed(add_parent(full, 0), BYTES(""));
    expect_refusal(":2: reveal: expected a tree of at most 4", reveal(add_parent(deepest, 1)));
    expect_refusal("100000 pages", reveal(add_parent(add_parent(add_parent(empty, 50), 50), 50)));
    expect_refusal("of content or of hashes", reveal(add_page(2, BYTES("x"), 1)));
    expect_refusal("of content or of hashes", reveal(add_page(PAGE_HASHES, BYTES("x"), 34)));

    char *path = write_file(full.hex, BYTES("\0\0\0\0\1y"));
    expect_refusal("is damaged", reveal(deepest));
    assert_int_equal(unlink(path), 0);
    expect_refusal("expected this page in --preimages", reveal(deepest));
    free(path);
}

/* ---- the wrapper ----------------------------------------------------------------------------- */

/* NULL: there is none. */
static void expect_stored(const struct rollup *rollup, const char *path, const char *expected)
{
    struct bytes value;

    if (durable_value(&value, pvm_durable(rollup->pvm), durable_path(path)) != (expected != NULL))
        fail_msg("%s", path);
    if (expected == NULL) return;
    assert_int_equal(value.len, strlen(expected));
    assert_memory_equal(value.data, expected, value.len);
}

static void an_adoption_changes_the_running_storage(void **state)
{
    static const char text[] = LIST "- set: {value: 4e, to: /long}\n"
                                    "- move: {from: /old, to: /new}\n"
                                    "- move: {from: /dsn/own, to: /kernel/own}\n"
                                    "- set: {value: 4e, to: /dsn/wrapper}\n"
                                    "- move: {from: /absent, to: /long}\n"
                                    "- set: {value: 4e, to: /skipped}\n";
    static const char *const before[] = {"/long", "/old/key", "/new/replaced", "/dsn/own"};
    struct wrap_request request = default_request;
    struct wrap_setup setup;
    struct error_line error;
    struct rollup rollup;

    (void)state;
    assert_int_equal(read_setup(&setup, text, &error), OK);
    request.setup = (struct bytes){setup.data, setup.len};
    const struct bytes guest =
        assemble_cases("(memory (export \"m\") 1)", (const char *[]){"i64.const 7"}, 1);
    const struct bytes wrapped = wrap_or_fail(guest, &request);

    rollup_open(&rollup, guest);
    for (size_t i = 0; i < COUNT(before); i++)
        durable_set(pvm_durable(rollup.pvm), durable_path(before[i]), BYTES("old"));
    durable_set(pvm_durable(rollup.pvm), durable_path("/kernel/boot.wasm"), wrapped);
    pvm_begin(rollup.pvm, &(struct pvm_level){.level = ++rollup.level}, NULL, 0);
    assert_int_equal(pvm_finish(rollup.pvm), PVM_LEVEL_DONE);
    assert_int_equal(pvm_traps(rollup.pvm), 0);
    assert_non_null(strstr(rollup.debug, "keeps the end of a longer value at instruction 1\n"));
    assert_null(strstr(rollup.debug, "longer value at instruction 4"));
    rollup.is_wrapped = true;
    assert_int_equal(rollup_run(&rollup, 0).value, 7);
    expect_stored(&rollup, "/long", "Nld");
    expect_stored(&rollup, "/old/key", NULL);
    expect_stored(&rollup, "/new/key", "old");
    expect_stored(&rollup, "/new/replaced", NULL);
    expect_stored(&rollup, "/dsn/guest/kernel/own", "old");
    expect_stored(&rollup, "/dsn/guest/dsn/wrapper", "N");
    expect_stored(&rollup, "/skipped", NULL);
    rollup_close(&rollup);
    release(guest);
    release(wrapped);
    free(setup.data);
}

static void declare(const char *rules)
{
    static uint8_t memory[128];
    struct writer writer = writer_make(memory, sizeof memory);

    writer_copy(&writer, "\0asm\1\0\0\0\0", 9);
    writer_u8(&writer, (uint8_t)(10 + strlen(rules)));
    writer_copy(&writer, "\011dsn.setup", 10);
    writer_copy(&writer, rules, strlen(rules));
    assert_false(writer.failed);
    ruling_guest = writer_view(&writer);
}

#define LINE(value, to) "- set: {value: '" value "', to: " to "}\n"
#define NUMBERED        LIST LINE("0100", "/id")

static void a_guests_rules_refuse_a_mistake_by_its_line(void **state)
{
    static const char *const cases[][2] = {
        {":2: /id: got 0, expected 1 to 256", LIST LINE("00", "/id")},
        {":2: /id: got 257, expected 1 to 256", LIST LINE("0101", "/id")},
        {":2: /id: got 9 bytes", LIST LINE("000000000000000001", "/id")},
        {":2: /id: got 0 bytes", LIST LINE("", "/id")},
        {":3: /id: it is set twice", NUMBERED LINE("01", "/id")},
        {":3: /ids: the kernel takes no such path", NUMBERED LINE("01", "/ids")},
        {":3: /te: the kernel takes no such path from a setup; the nearest is /test",
         NUMBERED LINE("01", "/te")},
        {":3: /a/0f: remove it", NUMBERED LINE("0000", "/a/0f") LINE("", "/test")},
        {":4: /a/0F: the kernel", NUMBERED LINE("", "/test") LINE("0000", "/a/0F")},
        {":4: /a/0f: got 1 bytes, expected 2", NUMBERED LINE("", "/test") LINE("00", "/a/0f")},
        {":3: expected set:", NUMBERED "- move: {from: /id, to: /test}\n"},
        {"expected a set of /id", LIST LINE("", "/test")},
    };
    struct error_line error;
    struct wrap_setup setup;

    (void)state;
    declare("/id number 1 256 required\n/test bytes 0 1 optional\n/a/## bytes 2 2 /test\n");
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        expect_refusal(cases[i][0], format("%s", cases[i][1]));
    const char *good = NUMBERED LINE("", "/test") LINE("0000", "/a/0f") LINE("0001", "/a/10");

    if (read_setup(&setup, good, &error) != OK) fail_msg("%s", error.text);
    free(setup.data);
    declare("/id number 1 256 optional\n/test bytes 0 1 /id=0100");
    expect_refusal(":2: /test: remove it", format("%s", LIST LINE("", "/test") LINE("01", "/id")));
    expect_refusal(":3: /test: remove it",
                   format("%s", LIST LINE("0001", "/id") LINE("", "/test")));
    static const char *const allowed[] = {NUMBERED LINE("", "/test"), LIST LINE("", "/test"),
                                          LIST LINE("01", "/id")};
    for (size_t i = 0; i < sizeof allowed / sizeof allowed[0]; i++) {
        if (read_setup(&setup, allowed[i], &error) != OK) fail_msg("%s", error.text);
        free(setup.data);
    }
    declare("/id number 1 256 required\n/test text 0 1 optional");
    expect_refusal("cannot be checked: line 2", format("%s", NUMBERED));
    ruling_guest.len = 0;
}

static int remove_entry(const char *path, const struct stat *stat, int kind, struct FTW *walk)
{
    (void)stat, (void)kind, (void)walk;
    return remove(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_style_of_yaml_is_read),
        cmocka_unit_test(what_may_have_no_effect_gets_a_warning),
        cmocka_unit_test(clear_files_that_the_installer_refuses_get_a_warning),
        cmocka_unit_test(a_set_outside_the_list_is_refused),
        cmocka_unit_test(ignored_instructions_outside_the_list_get_a_warning),
        cmocka_unit_test(a_shorter_value_gets_a_warning),
        cmocka_unit_test(a_wrong_file_gets_its_line),
        cmocka_unit_test(everything_has_a_limit),
        cmocka_unit_test(a_reveal_becomes_a_set),
        cmocka_unit_test(a_guests_rules_refuse_a_mistake_by_its_line),
        cmocka_unit_test(an_adoption_changes_the_running_storage),
    };

    CHECK(mkdtemp(folder) != NULL);
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);

    CHECK(nftw(folder, remove_entry, 2, FTW_DEPTH | FTW_PHYS) == 0);
    return failed;
}
