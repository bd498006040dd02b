/* dsn state: one value of a rollup's state, or the names under a path (docs/reference/command.md). */
#include <stdlib.h>

#include "cli/escaped.h"
#include "cli/state/commands.h"
#include "cli/state/reading.h"

/* An amount of a token has 16 bytes, and a word of the EVM 32. */
#define NUMBER_BYTES_MAX  32u
#define NUMBER_DIGITS_MAX 78u

enum form { FORM_HEX, FORM_NUMBER, FORM_TEXT };
static const char *const forms[] = {"hex", "number", "text", NULL};

struct settings {
    struct reading_flags reading;
    uint32_t form;
    bool lists;
};

static const struct config_field fields[] = {
    {.name = "as",
     .kind = CONFIG_CHOICE,
     .offset = offsetof(struct settings, form),
     .initial = "hex",
     .choices = forms,
     .help = "how to print the value; a number is unsigned and big-endian, as state_put_u64 "
             "writes it"},
    {.name = "list",
     .kind = CONFIG_BOOL,
     .offset = offsetof(struct settings, lists),
     .initial = "false",
     .help = "print the paths directly under PATH in the optimistic state, instead of its value"},
    READING_FIELDS,
};

static const struct config_program program = {
    .name = "dsn state",
    .arguments = "PATH",
    .arguments_max = 1,
    .about = "Prints the value at a path of the rollup's state. An application's values are under "
             "/state/app, and dsn table reads its tables. " READING_EXIT_HELP,
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

/* Divides the bytes by ten until they are zero. */
static void print_number(uint8_t *bytes, size_t len)
{
    char digits[NUMBER_DIGITS_MAX + 1] = "";
    size_t first = NUMBER_DIGITS_MAX;

    CHECK(len <= NUMBER_BYTES_MAX);
    for (bool is_zero = false; !is_zero;) {
        unsigned rest = 0;

        is_zero = true;
        for (size_t i = 0; i < len; i++) {
            rest = rest * 256 + bytes[i];
            bytes[i] = (uint8_t)(rest / 10);
            rest %= 10;
            is_zero = is_zero && bytes[i] == 0;
        }
        digits[--first] = (char)('0' + rest);
    }
    fputs(digits + first, stdout);
}

static enum status print_value(const json_t *value, enum form form, struct error_line *error)
{
    const size_t len = json_string_length(value) / 2;
    uint8_t *bytes = malloc(len + 1);
    enum status status = OK;

    CHECK(bytes != NULL);
    if (!json_is_string(value) ||
        !hex_decode(bytes, len, json_string_value(value), json_string_length(value)))
        status = error_line_set(error, ERR_IO, "--sequencer-url: the answer has no value in hex");
    else if (form == FORM_HEX)
        fputs(json_string_value(value), stdout);
    else if (form == FORM_TEXT)
        escaped_print((const char *)bytes, len);
    else if (len > 0 && len <= NUMBER_BYTES_MAX)
        print_number(bytes, len);
    else
        status = error_line_set(error, ERR_CONFIG,
                                "--as number: the value has %zu bytes; expected 1 to %u", len,
                                NUMBER_BYTES_MAX);
    if (status == OK) putchar('\n');
    free(bytes);
    return status;
}

static enum status show_value(struct reading *reading, const char *path, enum form form)
{
    json_t *answer;

    reading_begin(reading, "/v1/state", "");
    reading_add(reading, "path", path);
    enum status status = reading_ask(&answer, reading);
    if (status != OK) return status;
    const json_t *value = json_object_get(answer, "value");

    if (reading->flags->json) reading_print_json(answer);
    if (json_is_null(value))
        status = error_line_set(&reading->error, ERR_NOT_FOUND,
                                "%s: no value; --list shows the paths under it", path);
    else if (!reading->flags->json)
        status = print_value(value, form, &reading->error);
    json_decref(answer);
    return status;
}

static enum status show_names(struct reading *reading, const char *path)
{
    const bool is_root = strcmp(path, "/") == 0;
    json_t *names, *name;
    size_t i;

    if (reading->flags->is_final)
        return error_line_set(&reading->error, ERR_CONFIG, "--list: not with --final");
    reading_begin(reading, "/state/subkeys", "");
    reading_add(reading, "path", path);
    enum status status = reading_ask(&names, reading);
    if (status != OK) return status;
    if (!json_is_array(names))
        status = error_line_set(&reading->error, ERR_IO, "--sequencer-url: the answer is no list");
    else if (json_array_size(names) == 0)
        status = error_line_set(&reading->error, ERR_NOT_FOUND, "%s: nothing is there", path);
    if (reading->flags->json) reading_print_json(names);
    json_array_foreach(reading->flags->json ? NULL : names, i, name)
    {
        /* The empty name stands for the path's own value. */
        printf("%s%s", path, is_root || json_string_length(name) == 0 ? "" : "/");
        escaped_print(json_string_value(name), json_string_length(name));
        putchar('\n');
    }
    json_decref(names);
    return status;
}

int dsn_state(int argc, char **argv)
{
    struct settings settings;
    struct config_arguments arguments;
    struct reading reading;
    const int code = config_start(&settings, &arguments, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const char *path = arguments.count == 1 ? arguments.items[0] : "";
    enum status status = reading_init(&reading, &settings.reading);

    if (status == OK && path[0] != '/')
        status = error_line_set(&reading.error, ERR_CONFIG,
                                "PATH: expected a path that begins with /, such as /state/app");
    if (status == OK)
        status = settings.lists ? show_names(&reading, path)
                                : show_value(&reading, path, (enum form)settings.form);
    config_free(&settings, &program);
    return reading_finish(&reading, program.name, status);
}
