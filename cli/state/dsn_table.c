/* dsn table: an application's tables, and their rows (docs/reference/command.md). */
#include "cli/state/commands.h"
#include "cli/state/reading.h"
#include "cli/state/table_text.h"
#include "common/log.h"

/* The server's limit. */
#define PAGE_ROWS_MAX 1000u

/* The command holds all rows in memory, to find the columns' widths. */
#define ROWS_MAX 100000u

struct settings {
    struct reading_flags reading;
    char *key_prefix;
    char *low;
    char *high;
    bool is_descending;
    uint32_t limit;
};

#define AT(member) .offset = offsetof(struct settings, member)
static const struct config_field fields[] = {
    {.name = "key_prefix",
     .kind = CONFIG_STRING,
     AT(key_prefix),
     .initial = "",
     .help = "only rows whose key begins with these fields"},
    {.name = "low",
     .kind = CONFIG_STRING,
     AT(low),
     .initial = "",
     .help = "first fields of the lowest key to print"},
    {.name = "high",
     .kind = CONFIG_STRING,
     AT(high),
     .initial = "",
     .help = "first fields of the highest key to print"},
    {.name = "descending",
     .kind = CONFIG_BOOL,
     AT(is_descending),
     .initial = "false",
     .help = "begin with the highest key"},
    {.name = "limit",
     .kind = CONFIG_U32,
     AT(limit),
     .initial = "100",
     .min = 1,
     .max = ROWS_MAX,
     .help = "most rows to print"},
    READING_FIELDS,
};

static const struct config_program program = {
    .name = "dsn table",
    .arguments = "[NAME [KEY]]",
    .arguments_max = 2,
    .about = "Lists the tables of the rollup's application. With NAME it prints that table's rows, "
             "and with KEY one row. Join a key's fields with commas, or write them as a JSON "
             "array. " READING_EXIT_HELP,
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

static const char *unless_empty(const char *text)
{
    return text[0] != '\0' ? text : NULL;
}

/* The answer must have an array under `name`. */
static enum status ask_list(json_t **ret_answer, struct reading *reading, const char *name)
{
    json_t *answer;
    const enum status status = reading_ask(&answer, reading);

    if (status != OK) return status;
    if (json_is_array(json_object_get(answer, name))) {
        *ret_answer = answer;
        return OK;
    }
    json_decref(answer);
    return error_line_set(&reading->error, ERR_IO, "--sequencer-url: the answer has no %s", name);
}

/* The last page, with the rows of all pages. */
static enum status ask_rows(json_t **ret_answer,
                            struct reading *reading,
                            const struct settings *settings,
                            const char *name,
                            const char *key)
{
    json_t *rows = json_array(), *page = NULL;
    const char *cursor = NULL;

    do {
        char limit[16];

        (void)snprintf(limit, sizeof limit, "%u",
                       (unsigned)u64_min(settings->limit - json_array_size(rows), PAGE_ROWS_MAX));
        reading_begin(reading, "/v1/tables/", name);
        reading_add(reading, "key", key);
        reading_add(reading, "prefix", unless_empty(settings->key_prefix));
        reading_add(reading, "from", unless_empty(settings->low));
        reading_add(reading, "to", unless_empty(settings->high));
        reading_add(reading, "order", settings->is_descending ? "desc" : NULL);
        reading_add(reading, "limit", limit);
        reading_add(reading, "cursor", cursor);
        reading_add(reading, "history", cursor != NULL ? unless_empty(ask_history()) : NULL);
        json_decref(page);
        const enum status status = ask_list(&page, reading, "rows");
        if (status != OK) {
            json_decref(rows);
            return status;
        }
        json_array_extend(rows, json_object_get(page, "rows"));
        cursor = json_string_value(json_object_get(page, "next"));
    } while (cursor != NULL && json_array_size(rows) < settings->limit);
    json_object_set_new(page, "rows", rows);
    *ret_answer = page;
    return OK;
}

static enum status ask_tables(json_t **ret_answer, struct reading *reading)
{
    reading_begin(reading, "/v1/tables", "");
    return ask_list(ret_answer, reading, "tables");
}

/* Only the list of tables has the fields' types. */
static enum status print_rows(struct reading *reading, const char *name, const json_t *rows)
{
    json_t *list = NULL, *table;
    size_t i;
    enum status status = ask_tables(&list, reading);

    if (status != OK) return status;
    status = error_line_set(&reading->error, ERR_IO, "%s: the table is no longer listed", name);
    json_array_foreach(json_object_get(list, "tables"), i, table)
    {
        const char *listed = json_string_value(json_object_get(table, "name"));

        if (listed == NULL || strcmp(listed, name) != 0) continue;
        table_text_print_rows(table, rows);
        status = OK;
    }
    json_decref(list);
    return status;
}

static enum status show_rows(struct reading *reading,
                             const struct settings *settings,
                             const char *name,
                             const char *key)
{
    json_t *answer = NULL;
    enum status status = ask_rows(&answer, reading, settings, name, key);

    if (status != OK) return status;
    const json_t *rows = json_object_get(answer, "rows");

    if (settings->reading.json) reading_print_json(answer);
    if (key != NULL && json_array_size(rows) == 0)
        status =
            error_line_set(&reading->error, ERR_NOT_FOUND, "%s: no row has the key %s", name, key);
    else if (!settings->reading.json)
        status = print_rows(reading, name, rows);
    if (status == OK && json_is_string(json_object_get(answer, "next"))) {
        (void)fflush(stdout);
        log_plain("%s: more rows may follow; raise --limit, or set --low and --high", program.name);
    }
    json_decref(answer);
    return status;
}

static enum status show_tables(struct reading *reading)
{
    json_t *answer = NULL;
    enum status status = ask_tables(&answer, reading);

    if (status != OK) return status;
    const json_t *tables = json_object_get(answer, "tables");

    if (reading->flags->json) reading_print_json(answer);
    if (json_array_size(tables) == 0)
        status = error_line_set(&reading->error, ERR_NOT_FOUND,
                                "the application has no tables; dsn state reads its values");
    else if (!reading->flags->json)
        table_text_print_list(tables);
    json_decref(answer);
    return status;
}

int dsn_table(int argc, char **argv)
{
    struct settings settings;
    struct config_arguments arguments;
    struct reading reading;
    const int code = config_start(&settings, &arguments, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    enum status status = reading_init(&reading, &settings.reading);

    if (status == OK && arguments.count == 0)
        status = show_tables(&reading);
    else if (status == OK && arguments.items[0][0] == '\0')
        status = error_line_set(&reading.error, ERR_CONFIG, "NAME: expected a table's name");
    else if (status == OK)
        status = show_rows(&reading, &settings, arguments.items[0],
                           arguments.count == 2 ? arguments.items[1] : NULL);
    config_free(&settings, &program);
    return reading_finish(&reading, program.name, status);
}
