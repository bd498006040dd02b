#include "sequencer/outcomes/changes.h"

#include <stdlib.h>

static void append(struct changes_writer *writer, const void *data, size_t len)
{
    if (writer->len + len > writer->capacity) {
        writer->capacity = 2 * (writer->len + len);
        writer->data = realloc(writer->data, writer->capacity);
        CHECK(writer->data != NULL);
    }
    if (len > 0) memcpy(writer->data + writer->len, data, len);
    writer->len += len;
}

static void append_text(struct changes_writer *writer, struct bytes text, size_t length_bytes)
{
    CHECK(text.len >> (8 * length_bytes) == 0);
    append(writer, (uint8_t[]){(uint8_t)text.len, (uint8_t)(text.len >> 8)}, length_bytes);
    append(writer, text.data, text.len);
}

static void append_type(struct changes_writer *writer, enum change_type type)
{
    append(writer, &(uint8_t){(uint8_t)type}, 1);
}

static void end_part(struct changes_writer *writer)
{
    if (writer->count == 0) return;
    struct writer length = writer_make(writer->data + writer->part, sizeof(uint32_t));

    writer_u32(&length, (uint32_t)(writer->len - writer->part - sizeof(uint32_t)));
    writer->count = 0;
    writer->is_declared = false;
}

static void count_change(struct changes_writer *writer)
{
    if (writer->count == CHANGES_PART_MAX) end_part(writer);
    if (writer->count++ > 0) return;
    writer->part = writer->len;
    append(writer, &(uint32_t){0}, sizeof(uint32_t));
}

void changes_clear(struct changes_writer *writer, struct bytes name)
{
    count_change(writer);
    append_type(writer, CHANGE_CLEAR);
    append_text(writer, name, sizeof(uint8_t));
}

void changes_begin_table(struct changes_writer *writer, struct change_table table)
{
    writer->table = table;
    writer->is_declared = false;
}

void changes_add(struct changes_writer *writer, struct bytes key, struct bytes value)
{
    count_change(writer);
    if (!writer->is_declared) {
        append_type(writer, CHANGE_TABLE);
        append_text(writer, writer->table.name, sizeof(uint8_t));
        append_text(writer, writer->table.key, sizeof(uint16_t));
        append_text(writer, writer->table.value, sizeof(uint16_t));
        writer->is_declared = true;
    }
    append_type(writer, value.data != NULL ? CHANGE_PUT : CHANGE_DELETE);
    append(writer, key.data, key.len);
    if (value.data != NULL) append(writer, value.data, value.len);
}

struct bytes changes_finish(struct changes_writer *writer)
{
    const struct bytes changes = {writer->data, writer->len};

    end_part(writer);
    writer->len = 0;
    return changes;
}

void changes_writer_close(struct changes_writer *writer)
{
    free(writer->data);
    *writer = (struct changes_writer){0};
}

struct bytes changes_next_part(struct bytes *changes)
{
    if (changes->len == 0) return *changes;
    struct reader reader = reader_make(changes->data, changes->len);
    const struct bytes part = reader_view(&reader, reader_u32(&reader));

    CHECK(!reader.failed);
    *changes = (struct bytes){reader.next, reader.left};
    return part;
}

bool changes_next(struct changes_reader *changes)
{
    struct reader reader = reader_make(changes->rest.data, changes->rest.len);
    struct table_schema *schema = &changes->schema;

    if (changes->rest.len == 0) return false;
    const uint8_t type = reader_u8(&reader);
    if (type > CHANGE_DELETE) return false;
    changes->type = type;
    changes->key = changes->value = NULL;
    changes->name = type <= CHANGE_TABLE ? reader_view(&reader, reader_u8(&reader)) : schema->name;
    if (!table_is_name(changes->name)) return false;
    if (type == CHANGE_TABLE) {
        const struct bytes key = reader_view(&reader, reader_u16(&reader));
        const struct bytes value = reader_view(&reader, reader_u16(&reader));

        if (reader.failed || table_schema_parse(schema, changes->name, key, value) != NULL)
            return false;
    }
    if (type >= CHANGE_PUT) changes->key = reader_view(&reader, schema->key.bytes).data;
    if (type == CHANGE_PUT) changes->value = reader_view(&reader, schema->value.bytes).data;
    if (reader.failed) return false;
    changes->rest = (struct bytes){reader.next, reader.left};
    return true;
}
