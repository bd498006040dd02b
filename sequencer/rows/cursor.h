/* The cursor of a table's page, in hex: the last key, and then the first 4 bytes of the hash of the table's name.
 *
 * Release 0.3.0 wrote the key alone, and such a cursor stays valid. Its clients take cursors of at most 64 bytes, so a key of
 * more than 60 bytes still stands alone. The clients' node readers write and read the same text. */
#ifndef SEQUENCER_ROWS_CURSOR_H
#define SEQUENCER_ROWS_CURSOR_H

#include "common/tables/tables.h"

#define ROWS_CURSOR_TEXT_BYTES (2 * TABLE_KEY_BYTES_MAX + 1)

void rows_cursor_write(char ret_text[ROWS_CURSOR_TEXT_BYTES],
                       const struct table_schema *schema,
                       const uint8_t *key);

/* False if the text is no cursor of this table. `list` has the application's tables, as for table_list_at. */
bool rows_cursor_read(uint8_t ret_key[TABLE_KEY_BYTES_MAX],
                      const struct table_schema *schema,
                      struct bytes list,
                      const char *text);

#endif
