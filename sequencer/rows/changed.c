#include "sequencer/rows/changed.h"

#include "common/json_hex.h"
#include "sequencer/rows/fields.h"

/* A part's name: the outcome's place, the digest of its further parts, and a number u32 BE. */
#define NAME_BYTES (PLACE_BYTES + sizeof(struct digest) + sizeof(uint32_t))

static json_t *name_json(const struct outcome_row *row, uint32_t number)
{
    uint8_t name[NAME_BYTES];
    struct writer writer = writer_make(name, sizeof name);

    if (number >= row->changes.parts) return json_null();
    place_encode(&writer, row->place);
    writer_copy(&writer, row->changes.further.bytes, sizeof row->changes.further);
    writer_u32_be(&writer, number);
    return json_hex(name, sizeof name);
}

static json_t *fields_json(const struct table_fields *fields, const uint8_t *stored)
{
    return stored == NULL ? json_null() : rows_fields_json(fields, stored);
}

/* Takes `next`. The rows are null if the part is corrupt. */
static json_t *part_json(struct bytes part, json_t *next)
{
    json_t *rows = json_array(), *tables = json_array();
    struct changes_reader changes = {.rest = part};
    const struct table_schema *schema = &changes.schema;

    while (changes_next(&changes)) {
        if (changes.type == CHANGE_TABLE)
            json_array_append_new(tables,
                                  json_pack("{s:s%, s:o, s:o}", "name", changes.name.data,
                                            changes.name.len, "key", rows_types_json(&schema->key),
                                            "value", rows_types_json(&schema->value)));
        else
            json_array_append_new(rows, json_pack("{s:s%, s:o, s:o}", "table", changes.name.data,
                                                  changes.name.len, "key",
                                                  fields_json(&schema->key, changes.key), "value",
                                                  fields_json(&schema->value, changes.value)));
    }
    json_t *json = json_pack("{s:O?, s:o, s:o}", "rows", changes.rest.len == 0 ? rows : NULL,
                             "tables", tables, "more_rows", next);
    json_decref(rows);
    return json;
}

json_t *rows_outcome_json(const struct outcome_row *row,
                          const struct outcomes_view *view,
                          bool has_rows)
{
    json_t *json = outcome_json(row, view);

    if (!has_rows) return json;
    json_t *part = part_json(row->changes.first, name_json(row, 1));
    if (row->changes.parts == 0 && place_preblock(row->place) < view->header->rows_from)
        json_object_set_new(part, "rows", json_null());
    json_object_update(json, part);
    json_decref(part);
    return json;
}

enum status rows_part_json(json_t **ret_json, const struct outcomes_view *view, const char *name)
{
    uint8_t bytes[NAME_BYTES];
    struct outcome_row row;
    struct digest further;

    if (!hex_decode(bytes, sizeof bytes, name, strlen(name))) return ERR_MALFORMED;
    struct reader reader = reader_make(bytes, sizeof bytes);
    const struct place place = place_decode(&reader);
    reader_copy(&reader, further.bytes, sizeof further);
    const uint32_t number = reader_u32_be(&reader);

    if (!outcome_store_get(&row, view->store, place) ||
        !digest_equal(&row.changes.further, &further))
        return ERR_MISSING;
    const struct bytes part = outcome_store_get_part(view->store, place, number);
    if (part.data == NULL) return ERR_MISSING;
    *ret_json = part_json(part, name_json(&row, number + 1));
    return OK;
}
