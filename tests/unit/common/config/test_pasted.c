/* Goal: a pasted value or a path is read as it was meant, or refused with the cause, wherever it is given, and a user's text stays.
 * Method: each case as a flag, a variable, a field of a file and, for paths, an argument. */
#include "tests/unit/unit.h"

#include <jansson.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/config/fields.h"
#include "common/config/value.h"

struct values {
    char *texts[5];
    struct config_list upgrades;
};

enum { DIRECTORY, HEX, TEXT, KEY, NEXT, FILES };
static const struct config_field fields[] = {
    FIELDS_ROW("data_dir", CONFIG_STRING, struct values, texts[DIRECTORY], "", "a folder"),
    FIELDS_ROW("signed", CONFIG_STRING, struct values, texts[HEX], "", "hex"),
    FIELDS_ROW("text", CONFIG_STRING, struct values, texts[TEXT], "", "a text"),
    FIELDS_ROW("low", CONFIG_STRING, struct values, texts[KEY], "", "a key"),
    FIELDS_ROW("committee_next", CONFIG_STRING, struct values, texts[NEXT], "", "a file"),
    FIELDS_ROW("upgrades", CONFIG_LIST, struct values, upgrades, "", "files"),
};
static const struct config_program program = {.name = "dsn table",
                                              .arguments_max = 2,
                                              .fields = fields,
                                              .fields_count = sizeof fields / sizeof fields[0]};

static char directory[] = "/tmp/dsn-pasted-XXXXXX";

/* `wanted` is the field's value or else the last argument, or "!" and a part of the error. */
static void expect_of(size_t field, const char *first, const char *second, const char *wanted)
{
    char words[2][256], *argv[] = {directory, words[0], words[1]};
    struct config_arguments arguments;
    struct error_line error;
    struct values values;

    (void)snprintf(words[0], sizeof words[0], "%s", first);
    (void)snprintf(words[1], sizeof words[1], "%s", second != NULL ? second : "");
    if (config_load(&values, &arguments, &program, second != NULL ? 3 : 2, argv, &error) != OK) {
        if (wanted[0] != '!' || strstr(error.text, wanted + 1) == NULL) fail_msg("%s", error.text);
        return;
    }
    assert_string_equal(arguments.count > 0 ? arguments.items[arguments.count - 1]
                        : field == FILES    ? values.upgrades.items[0]
                                            : values.texts[field],
                        wanted);
    config_free(&values, &program);
}

static void expect_in_file(size_t field, const char *given, const char *wanted)
{
    json_t *file = json_pack(field == FILES ? "{s:[s]}" : "{s:s}", fields[field].name, given);

    assert_int_equal(json_dump_file(file, "settings.json", 0), 0);
    json_decref(file);
    expect_of(field, "--config", "'settings.json'\r", wanted);
}

static void expect(size_t field, const char *given, const char *wanted)
{
    char name[CONFIG_NAME_BYTES_MAX + 2] = "--";

    config_flag_name(name + 2, &fields[field]);
    expect_of(field, name, given, wanted);
    config_variable_name(name, &fields[field]);
    assert_int_equal(setenv(name, given, 1), 0);
    expect_of(field, "--", NULL, wanted);
    assert_int_equal(unsetenv(name), 0);
    expect_in_file(field, given, wanted);
    if (field == DIRECTORY) expect_of(field, given, NULL, wanted);
    if (field == KEY) expect_of(field, "table", given, wanted);
}

static void what_surrounds_a_value_goes(void **state)
{
    static const char *const forms[] = {"ab",       "ab\r",          "ab\r\n",         " ab\t",
                                        "\ufeffab", "ab\u00a0",      "\u202aab\u200b", "\"ab\"\r",
                                        "'ab'",     "\u201cab\u201d"};

    (void)state;
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        expect(HEX, forms[i], "ab");
        expect(DIRECTORY, forms[i], "ab");
        expect(FILES, forms[i], "ab");
        expect(TEXT, forms[i], forms[i]);
    }
    expect(HEX, "\r\n", "");
    expect(HEX, "ab\r\ncd", "!line break");
    expect(KEY, "\ufeff\" a\" \r", "\" a\" ");
    expect(DIRECTORY, "it's a~$b'", "it's a~$b'");
}

static void a_path_is_expanded_or_refused(void **state)
{
    (void)state;
    assert_int_equal(setenv("HOME", "/al", 1), 0);
    expect(DIRECTORY, "~", "/al");
    expect(DIRECTORY, "\"~/a b\"\r", "/al/a b");
    expect(FILES, "~/a", "/al/a");
    expect(NEXT, "~/a", "/al/a");
    expect(TEXT, "~/a", "~/a");
    expect(DIRECTORY, "./~/a", "./~/a");
    expect(DIRECTORY, "~bob/a", "!only ~/");
    expect(DIRECTORY, "$HOME/a", "!not expanded");
    expect(DIRECTORY, "${HOME}/a", "!not expanded");
    expect(DIRECTORY, "%APPDATA%/a", "!not expanded");
    expect(DIRECTORY, "file:///a", "!without file://");
    expect(DIRECTORY, "\"a", "!without a partner");
    expect(DIRECTORY, "a\"", "!without a partner");
    expect(DIRECTORY, "\u201ca", "!without a partner");
    expect(DIRECTORY, "C:\\a", "!Windows");
    expect_of(DIRECTORY, "--data-dir", "{dir}/a", "!--config");

    char beside[sizeof directory + 2];
    (void)snprintf(beside, sizeof beside, "%s/a", directory);
    expect_in_file(FILES, "{dir}/a", beside);

    assert_int_equal(mkdir("~", 0700), 0);
    expect(DIRECTORY, "~", "!ambiguous");
    assert_int_equal(rmdir("~"), 0);
    assert_int_equal(unsetenv("HOME"), 0);
    expect(DIRECTORY, "~/a", "!HOME is not set");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_surrounds_a_value_goes),
        cmocka_unit_test(a_path_is_expanded_or_refused),
    };

    if (mkdtemp(directory) == NULL || chdir(directory) != 0) return EXIT_FAILURE;
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return unlink("settings.json") != 0 || rmdir(directory) != 0 || failed;
}
