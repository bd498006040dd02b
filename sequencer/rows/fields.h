/* Converts between a row's stored bytes and their forms in the API (docs/reference/http.md#tables). The clients do the same when they
 * read a rollup node, and tests/golden/table_rows_v1.json keeps all of them equal. */
#ifndef SEQUENCER_ROWS_FIELDS_H
#define SEQUENCER_ROWS_FIELDS_H

#include <jansson.h>

#include "common/config/config.h"
#include "common/tables/tables.h"

/* These two return a new reference: [{"name", "type"}], and {NAME: value}. Any `fields->bytes` bytes have such a form. */
json_t *rows_types_json(const struct table_fields *fields);
json_t *rows_fields_json(const struct table_fields *fields, const uint8_t *stored);

/* Reads the first fields of a key, or with `is_whole` all of them, and writes their bytes over the beginning of `key`. The text has
 * commas between the fields, or is a JSON array. False with a line that names the field. */
bool rows_key_parse(uint8_t key[TABLE_KEY_BYTES_MAX],
                    const struct table_fields *fields,
                    const char *text,
                    bool is_whole,
                    struct error_line *error);

#endif
