#include "cli/state/table_text.h"

#include "cli/bridge/tez_text.h"
#include "cli/escaped.h"
#include "common/format/format.h"
#include "common/json_fields.h"

#define COLUMN_GAP 2u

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
static json_t *line_of(const json_t *table, const json_t *row)
{
    json_t *line = json_array(), *field;
    size_t i;

    for (size_t part = 0; part < sizeof parts / sizeof parts[0]; part++) {
        json_array_foreach(json_object_get(table, parts[part]), i, field)
        {
            const char *name = json_text_of(field, "name");
            json_t *value = json_object_get(json_object_get(row, parts[part]), name);

            json_array_append_new(line, row == NULL ? json_string(name)
                                                    : cell_of(value, json_text_of(field, "type")));
        }
    }
    return line;
}

void table_text_print_rows(const json_t *table, const json_t *rows)
{
    json_t *lines = json_pack("[o]", line_of(table, NULL)), *row;
    size_t i;

    json_array_foreach(rows, i, row) json_array_append_new(lines, line_of(table, row));
    print_columns(lines);
}
