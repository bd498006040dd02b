#include <fnmatch.h>
#include <string.h>

#include "common/config/help_tables.h"
#include "common/config/value.h"

#define HELP_COLUMNS 100u
#define HELP_INDENT  8u
#define HELP_GROUPS  (sizeof help_groups / sizeof help_groups[0])

/* A program with at most so many flags lists them under one heading. */
#define UNGROUPED_FIELDS_MAX 12u

static void format_unit(char *ret,
                        uint64_t value,
                        const char *const *suffixes,
                        const uint64_t *factors,
                        size_t count)
{
    size_t i = count - 1;
    while (i > 0 && (value == 0 || value % factors[i] != 0)) {
        i--;
    }
    snprintf(ret, 32, "%llu%s", (unsigned long long)(value / factors[i]), suffixes[i]);
}

void config_format_duration(char *ret, uint64_t microseconds)
{
    static const char *const suffixes[] = {"us", "ms", "s", "m", "h"};
    static const uint64_t factors[] = {1, 1000, 1000000, 60000000, 3600000000};
    format_unit(ret, microseconds, suffixes, factors, 5);
}

void config_format_size(char *ret, uint64_t bytes)
{
    static const char *const suffixes[] = {"", "KiB", "MiB", "GiB"};
    static const uint64_t factors[] = {1, 1024, 1024 * 1024, 1024 * 1024 * 1024};
    format_unit(ret, bytes, suffixes, factors, 4);
}

static void format_number(char *ret, const struct config_field *field, uint64_t value)
{
    if (field->kind == CONFIG_DURATION) {
        config_format_duration(ret, value);
    } else if (field->kind == CONFIG_SIZE) {
        config_format_size(ret, value);
    } else {
        snprintf(ret, 32, "%llu", (unsigned long long)value);
    }
}

/* `usual` if the field allows it, else the nearest bound. */
static void format_example(char *ret, const struct config_field *field, uint64_t usual)
{
    char value[32];

    if (field->max != 0) usual = u64_min(usual, field->max);
    format_number(value, field, u64_max(usual, field->min));
    snprintf(ret, 48, " (such as %s)", value);
}

static void expected_number(char *ret, const struct config_field *field)
{
    const char *what = "a number";
    char example[48] = "";
    char min[32];
    char max[32];

    if (field->kind == CONFIG_DURATION) {
        what = "a duration";
        format_example(example, field, 100000);
    } else if (field->kind == CONFIG_SIZE) {
        what = "a size";
        format_example(example, field, 65536);
    }
    format_number(min, field, field->min);
    format_number(max, field, field->max);
    if (field->max != 0) {
        snprintf(ret, CONFIG_EXPECTED_BYTES_MAX, "%s from %s to %s%s", what, min, max, example);
    } else if (field->min != 0) {
        snprintf(ret, CONFIG_EXPECTED_BYTES_MAX, "%s of at least %s%s", what, min, example);
    } else {
        snprintf(ret, CONFIG_EXPECTED_BYTES_MAX, "%s%s", what, example);
    }
}

static void expected_choice(char *ret, const struct config_field *field)
{
    size_t len = (size_t)snprintf(ret, CONFIG_EXPECTED_BYTES_MAX, "one of");
    for (size_t i = 0; field->choices[i] != NULL && len < CONFIG_EXPECTED_BYTES_MAX; i++) {
        len += (size_t)snprintf(ret + len, CONFIG_EXPECTED_BYTES_MAX - len, "%s %s",
                                i == 0 ? "" : ",", field->choices[i]);
    }
}

void config_expected(char *ret, const struct config_field *field)
{
    const char *text = "";

    switch (field->kind) {
    case CONFIG_BOOL:
        text = "true or false";
        break;
    case CONFIG_U32:
    case CONFIG_U64:
    case CONFIG_SIZE:
    case CONFIG_DURATION:
        expected_number(ret, field);
        return;
    case CONFIG_STRING:
        text = "a text";
        break;
    case CONFIG_ADDRESS:
        text = "host:port";
        break;
    case CONFIG_HOST:
        text = "host";
        break;
    case CONFIG_PORT:
        text = "a number from 0 to 65535";
        break;
    case CONFIG_CHOICE:
        expected_choice(ret, field);
        return;
    case CONFIG_LIST:
        text = "a list of at most 64 texts";
        break;
    }
    snprintf(ret, CONFIG_EXPECTED_BYTES_MAX, "%s", text);
}

/* Output that wraps at HELP_COLUMNS. */
struct paragraph {
    FILE *stream;
    size_t indent;
    size_t column; /* 0 at the start of a line */
};

static void end_line(struct paragraph *paragraph)
{
    fputc('\n', paragraph->stream);
    paragraph->column = 0;
}

/* The bytes stay on one line. */
static void put_unbroken(struct paragraph *paragraph, const char *text, size_t len)
{
    if (paragraph->column > 0 && paragraph->column + 1 + len > HELP_COLUMNS) end_line(paragraph);
    const size_t spaces = paragraph->column == 0 ? paragraph->indent : 1;
    fprintf(paragraph->stream, "%*s%.*s", (int)spaces, "", (int)len, text);
    paragraph->column += spaces + len;
}

/* Keeps the text's line breaks. A line that begins with a space is printed as it is. */
static void put_text(struct paragraph *paragraph, const char *text)
{
    while (*text != '\0') {
        const bool is_verbatim = *text == ' ' && paragraph->column == 0;
        const size_t len = strcspn(text, is_verbatim ? "\n" : " \n");

        if (len > 0) put_unbroken(paragraph, text, len);
        text += len;
        if (*text == '\n') end_line(paragraph);
        if (*text != '\0') text++;
    }
}

/* The values that a field takes; "" where its description says enough. */
static void describe_values(char *ret, const struct config_field *field)
{
    config_expected(ret, field);
    char *example = strstr(ret, " (such as");

    if (example != NULL) *example = '\0';
    if (field->kind == CONFIG_BOOL || field->kind == CONFIG_STRING || strcmp(ret, "a number") == 0)
        ret[0] = '\0';
    if (field->kind == CONFIG_LIST) snprintf(ret, CONFIG_EXPECTED_BYTES_MAX, "comma-separated");
}

/* "[a number from 1 to 10; default 7]", or nothing. */
static void put_values(struct paragraph *paragraph, const struct config_field *field)
{
    char values[CONFIG_EXPECTED_BYTES_MAX];
    char text[2 * CONFIG_EXPECTED_BYTES_MAX];
    const char *initial = field->initial == NULL ? "" : field->initial;

    if (field->kind == CONFIG_BOOL && strcmp(initial, "false") == 0) return;
    /* Such a description gives the value that applies. */
    if (strstr(field->help, "0 means the default") != NULL) initial = "";
    const char *label = field->initial == NULL ? "required" : initial[0] != '\0' ? "default " : "";
    describe_values(values, field);
    if (values[0] == '\0' && label[0] == '\0') return;
    if (field->kind == CONFIG_CHOICE)
        snprintf(text, sizeof text, "%s (%s%s)", values, label, initial);
    else
        snprintf(text, sizeof text, "[%s%s%s%s]", values,
                 values[0] != '\0' && label[0] != '\0' ? "; " : "", label, initial);
    if (paragraph->indent + strlen(text) <= HELP_COLUMNS)
        put_unbroken(paragraph, text, strlen(text));
    else
        put_text(paragraph, text);
}

static bool matches_any(const char *const patterns[HELP_PATTERNS_MAX], const char *name)
{
    for (size_t i = 0; i < HELP_PATTERNS_MAX && patterns[i] != NULL; i++) {
        if (fnmatch(patterns[i], name, 0) == 0) return true;
    }
    return false;
}

const char *config_value_name(const struct config_program *program,
                              const struct config_field *field)
{
    switch (field->kind) {
    case CONFIG_BOOL:
        return "";
    case CONFIG_U32:
    case CONFIG_U64:
        return fnmatch("*_port", field->name, 0) == 0 ? "PORT" : "NUMBER";
    case CONFIG_SIZE:
        return "SIZE";
    case CONFIG_DURATION:
        return "DURATION";
    case CONFIG_ADDRESS:
        return "HOST:PORT";
    case CONFIG_HOST:
        return "HOST";
    case CONFIG_PORT:
        return "PORT";
    case CONFIG_CHOICE:
        return "CHOICE";
    case CONFIG_STRING:
    case CONFIG_LIST:
        break;
    }
    for (size_t i = 0; i < sizeof help_values / sizeof help_values[0]; i++) {
        const struct help_value *value = &help_values[i];

        if (value->program != NULL && strcmp(value->program, program->name) != 0) continue;
        if (matches_any(value->patterns, field->name)) return value->name;
    }
    return "TEXT";
}

static void print_field(FILE *stream,
                        const struct config_program *program,
                        const struct config_field *field)
{
    struct paragraph paragraph = {.stream = stream, .indent = HELP_INDENT};
    char name[CONFIG_NAME_BYTES_MAX];

    config_flag_name(name, field);
    fprintf(stream, "  ");
    if (field->short_name != 0) fprintf(stream, "-%c, ", field->short_name);
    fprintf(stream, "--%s%s%s\n", name, field->kind == CONFIG_BOOL ? "" : " ",
            config_value_name(program, field));
    if (field->kind == CONFIG_CHOICE) {
        put_values(&paragraph, field);
        end_line(&paragraph);
    }
    put_text(&paragraph, field->help);
    if (field->kind != CONFIG_CHOICE) put_values(&paragraph, field);
    end_line(&paragraph);
}

/* NULL for the program's main flags. */
static const struct help_group *group_of(const struct config_program *program,
                                         const struct config_field *field)
{
    if (program->fields_count <= UNGROUPED_FIELDS_MAX) return NULL;
    for (size_t i = 0; i < HELP_GROUPS; i++) {
        if (matches_any(help_groups[i].patterns, field->name)) return &help_groups[i];
    }
    return NULL;
}

static void print_group(FILE *stream,
                        const struct config_program *program,
                        const struct help_group *group)
{
    size_t printed = 0;

    for (size_t i = 0; i < program->fields_count; i++) {
        const struct config_field *field = &program->fields[i];

        if (config_is_hidden(field) || group_of(program, field) != group) continue;
        if (printed++ == 0) fprintf(stream, "\n%s:\n", group == NULL ? "flags" : group->heading);
        print_field(stream, program, field);
    }
}

/* Breaks the line before a flag, with a backslash, so that it can be pasted into a shell. */
static void print_example(FILE *stream, const struct help_example *example)
{
    size_t column = (size_t)fprintf(stream, "    %s", example->program);

    for (const char *text = example->arguments; *text != '\0';) {
        const char *next = strstr(text, " --");
        const size_t len = next == NULL ? strlen(text) : (size_t)(next - text);

        if (column + 1 + len + 2 > HELP_COLUMNS) {
            column = HELP_INDENT - 1;
            fprintf(stream, " \\\n%*s", (int)column, "");
        }
        fprintf(stream, " %.*s", (int)len, text);
        column += 1 + len;
        text += next == NULL ? len : len + 1;
    }
    fputc('\n', stream);
}

static void print_examples(FILE *stream, const struct config_program *program)
{
    size_t printed = 0;

    for (size_t i = 0; i < sizeof help_examples / sizeof help_examples[0]; i++) {
        if (strcmp(help_examples[i].program, program->name) != 0) continue;
        if (printed++ == 0) fprintf(stream, "\nexamples:\n");
        print_example(stream, &help_examples[i]);
    }
}

void config_print_help(FILE *stream, const struct config_program *program)
{
    struct paragraph about = {.stream = stream};

    fprintf(stream, "usage: %s [flags]%s%s\n\n", program->name,
            program->arguments == NULL ? "" : " ",
            program->arguments == NULL ? "" : program->arguments);
    put_text(&about, program->about);
    end_line(&about);
    print_examples(stream, program);
    print_group(stream, program, NULL);
    for (size_t i = 0; i < HELP_GROUPS; i++) {
        print_group(stream, program, &help_groups[i]);
    }
    fprintf(stream, "\nflags of every program:\n");
    for (size_t i = 0; i < CONFIG_COMMON_FIELDS; i++) {
        print_field(stream, program, &config_common_fields[i]);
    }
    fprintf(stream,
            "  --help, --help-all, --version\n\n"
            "You can also set --some-name as DSN_SOME_NAME in the environment, or as \"some_name\" "
            "in the\nconfiguration file. A flag overrides the environment, which overrides the "
            "file.\nDurations look like 100ms or 1m30s, and sizes like 4096 or 64KiB.\n"
            "Exit codes: 0 success, 1 failure while running, 2 invalid flags, files or values.\n");
}

void config_print_hidden(FILE *stream, const struct config_program *program)
{
    size_t printed = 0;

    for (size_t i = 0; i < program->fields_count; i++) {
        if (!config_is_hidden(&program->fields[i])) continue;
        if (printed++ == 0) fprintf(stream, "\nflags for DSN's tests:\n");
        print_field(stream, program, &program->fields[i]);
    }
}

static void print_markdown_field(FILE *stream, const struct config_field *field)
{
    char name[CONFIG_NAME_BYTES_MAX];
    char expected[CONFIG_EXPECTED_BYTES_MAX];

    config_flag_name(name, field);
    config_expected(expected, field);
    fprintf(stream, "| `%s` | `--%s` | %s | %s | ", field->name, name,
            field->initial == NULL ? "required" : field->initial, expected);
    for (const char *c = field->help; *c != '\0'; c++) {
        if (*c == '|') fputc('\\', stream);
        fputc(*c, stream);
    }
    fprintf(stream, " |\n");
}

/* The manual lists the common fields once. They appear here only if the table would be empty. */
void config_print_markdown(FILE *stream, const struct config_program *program)
{
    fprintf(stream, "| field | flag | default | value | meaning |\n|---|---|---|---|---|\n");
    for (size_t i = 0; i < program->fields_count; i++) {
        if (!config_is_hidden(&program->fields[i]))
            print_markdown_field(stream, &program->fields[i]);
    }
    for (size_t i = 0; program->fields_count == 0 && i < CONFIG_COMMON_FIELDS; i++) {
        print_markdown_field(stream, &config_common_fields[i]);
    }
}

void config_print_hidden_markdown(FILE *stream, const struct config_program *program)
{
    for (size_t i = 0; i < program->fields_count; i++) {
        if (config_is_hidden(&program->fields[i]))
            print_markdown_field(stream, &program->fields[i]);
    }
}
