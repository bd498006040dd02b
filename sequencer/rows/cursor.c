#include "sequencer/rows/cursor.h"

#define TAG_BYTES 4u

bool rows_cursor_read(uint8_t ret_key[TABLE_KEY_BYTES_MAX],
                      const struct table_schema *schema,
                      const char *text)
{
    const size_t digits = strcspn(text, "."), len = digits / 2, key_len = schema->key.bytes;
    struct digest tag;

    if (len > TABLE_KEY_BYTES_MAX || !hex_decode(ret_key, len, text, digits)) return false;
    if (len == key_len) return true;
    crypto_hash(&tag, &schema->name, 1);
    return len == key_len + TAG_BYTES && memcmp(ret_key + key_len, tag.bytes, TAG_BYTES) == 0;
}
