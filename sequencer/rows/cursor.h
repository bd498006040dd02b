/* The cursor of a table's page is the last key in hex, and then maybe a dot and its history, which the API's gate checks. The
 * clients' node readers write and read the same text.
 *
 * Release 0.4.0 appended the first 4 bytes of the hash of the table's name to a key of up to 60 bytes. Such a cursor stays
 * valid. It is not written, because the node readers of 0.3.0 refuse it. */
#ifndef SEQUENCER_ROWS_CURSOR_H
#define SEQUENCER_ROWS_CURSOR_H

#include "common/tables/tables.h"

/* False if the text is no cursor of this table. */
bool rows_cursor_read(uint8_t ret_key[TABLE_KEY_BYTES_MAX],
                      const struct table_schema *schema,
                      const char *text);

#endif
