#include "sequencer/rows/cursor.h"

#define TAG_BYTES 4u

/* Returns the number of bytes, which is 0 after a long key. */
static size_t tag_of(struct digest *ret, const struct table_schema *schema)
{
    crypto_hash(ret, &schema->name, 1);
    return schema->key.bytes + TAG_BYTES <= TABLE_KEY_BYTES_MAX ? TAG_BYTES : 0;
}

void rows_cursor_write(char ret_text[ROWS_CURSOR_TEXT_BYTES],
                       const struct table_schema *schema,
                       const uint8_t *key)
{
    struct digest tag;
    const size_t tag_len = tag_of(&tag, schema);

    hex_encode(ret_text, key, schema->key.bytes);
    hex_encode(ret_text + 2 * (size_t)schema->key.bytes, tag.bytes, tag_len);
}

static bool is_written_for(const struct table_schema *schema, const uint8_t *cursor, size_t len)
{
    struct digest tag;
    const size_t tag_len = tag_of(&tag, schema);

    return len == schema->key.bytes + tag_len &&
           memcmp(cursor + schema->key.bytes, tag.bytes, tag_len) == 0;
}

bool rows_cursor_read(uint8_t ret_key[TABLE_KEY_BYTES_MAX],
                      const struct table_schema *schema,
                      struct bytes list,
                      const char *text)
{
    const size_t len = strlen(text) / 2;
    struct table_schema other;

    if (len > TABLE_KEY_BYTES_MAX || !hex_decode(ret_key, len, text, strlen(text))) return false;
    if (is_written_for(schema, ret_key, len)) return true;
    /* A key alone has the length of another table's cursor if that table's key is 4 bytes shorter. */
    for (uint32_t i = 0; table_list_at(&other, list, i) == OK; i++)
        if (is_written_for(&other, ret_key, len)) return false;
    return len == schema->key.bytes;
}
