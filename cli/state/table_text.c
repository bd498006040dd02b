#include "cli/state/table_text.h"

#include <time.h>
#include <unistd.h>

#include "cli/bridge/tez_text.h"
#include "cli/escaped.h"
#include "common/format/format.h"
#include "common/json_fields.h"

#define COLUMN_GAP 2u

/* What an application has in a field that it never set. */
#define ZERO_ADDRESS "tz1Ke2h7sDdakHJQh8WX4Z372du1KChsksyU"

/* The end of the year 9999. A later time, such as UINT64_MAX for "never", stays a number. */
#define DATE_MS_MAX UINT64_C(253402300799999)

static const char *const parts[] = {"key", "value"};

static size_t width_of(const json_t *cell)
{
    return escaped_width(json_string_value(cell), json_string_length(cell));
}

/* Takes `lines`: arrays of strings, none longer than the first. */
static void print_columns(json_t *lines)
{
    size_t *widths = calloc(json_array_size(json_array_get(lines, 0)) + 1, sizeof *widths);
    json_t *line, *cell;
    size_t i, column;

    CHECK(widths != NULL);
    json_array_foreach(lines, i, line)
    {
        json_array_foreach(line, column, cell)
        {
            if (width_of(cell) > widths[column]) widths[column] = width_of(cell);
        }
    }
    json_array_foreach(lines, i, line)
    {
        size_t spaces = 0;

        json_array_foreach(line, column, cell)
        {
            if (json_string_length(cell) > 0) {
                printf("%*s", (int)spaces, "");
                escaped_print(json_string_value(cell), json_string_length(cell));
                spaces = 0;
            }
            spaces += widths[column] - width_of(cell) + COLUMN_GAP;
        }
        putchar('\n');
    }
    free(widths);
    json_decref(lines);
}

/* As the application declares them: "price: u64.6, id: u64". */
static json_t *declaration_of(const json_t *fields)
{
    json_t *text = json_string(""), *field;
    size_t i;

    json_array_foreach(fields, i, field)
    {
        json_t *longer = json_sprintf("%s%s%s: %s", json_string_value(text), i > 0 ? ", " : "",
                                      json_text_of(field, "name"), json_text_of(field, "type"));

        CHECK(longer != NULL);
        json_decref(text);
        text = longer;
    }
    return text;
}

/* NULL if the value is best shown as it is. */
static json_t *readable_cell_of(const json_t *value, const char *type)
{
    const char *text = json_is_string(value) ? json_string_value(value) : "";

    if (strcmp(type, "address") == 0 && strcmp(text, ZERO_ADDRESS) == 0) return json_string("none");
    if (strcmp(type, "time") != 0) return NULL;

    const uint64_t ms =
        json_is_integer(value) ? (uint64_t)json_integer_value(value) : strtoull(text, NULL, 10);
    const time_t seconds = (time_t)(ms / 1000);
    char date[sizeof "9999-12-31 23:59:59"];
    struct tm parts_of_date;

    if (ms == 0 || ms > DATE_MS_MAX) return NULL;
    CHECK(gmtime_r(&seconds, &parts_of_date) != NULL);
    CHECK(strftime(date, sizeof date, "%Y-%m-%d %H:%M:%S", &parts_of_date) > 0);
    return json_sprintf("%s.%03u UTC", date, (unsigned)(ms % 1000));
}

static json_t *cell_of(json_t *value, const char *type)
{
    if (json_is_integer(value)) return json_sprintf("%lld", json_integer_value(value));
    if (json_is_boolean(value)) return json_string(json_is_true(value) ? "true" : "false");
    if (!json_is_string(value)) return json_string("?");
    if (strcmp(type, "tez") != 0) return json_incref(value);
    return json_sprintf("%s tez", tez_of(strtoull(json_string_value(value), NULL, 10)).text);
}

void table_text_print_list(const json_t *tables)
{
    json_t *lines = json_pack("[[s, s, s, s]]", "table", "rows", "key", "value"), *table;
    size_t i;

    json_array_foreach(tables, i, table)
    {
        json_array_append_new(lines, json_pack("[s, o, o, o]", json_text_of(table, "name"),
                                               cell_of(json_object_get(table, "rows"), ""),
                                               declaration_of(json_object_get(table, "key")),
                                               declaration_of(json_object_get(table, "value"))));
    }
    print_columns(lines);
}

/* The heading, if `row` is NULL. */
static json_t *line_of(const json_t *table, const json_t *row, bool is_for_person)
{
    json_t *line = json_array(), *field;
    size_t i;

    for (size_t part = 0; part < sizeof parts / sizeof parts[0]; part++) {
        json_array_foreach(json_object_get(table, parts[part]), i, field)
        {
            const char *name = json_text_of(field, "name");
            json_t *value = json_object_get(json_object_get(row, parts[part]), name);
            const char *type = json_text_of(field, "type");
            json_t *cell = row == NULL ? json_string(name) : NULL;

            if (cell == NULL && is_for_person) cell = readable_cell_of(value, type);
            json_array_append_new(line, cell != NULL ? cell : cell_of(value, type));
        }
    }
    return line;
}

void table_text_print_rows(const json_t *table, const json_t *rows)
{
    const bool is_for_person = isatty(STDOUT_FILENO);
    json_t *lines = json_pack("[o]", line_of(table, NULL, is_for_person)), *row;
    size_t i;

    json_array_foreach(rows, i, row)
        json_array_append_new(lines, line_of(table, row, is_for_person));
    print_columns(lines);
}
