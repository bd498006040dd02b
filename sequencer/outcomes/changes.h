/* The rows of tables that an outcome has changed. A migration can change millions, so they come in parts, and each part can be read
 * alone.
 *
 *   changes   for each part: length u32 | entries
 *   entry     00 | length u8 | name                                         the table loses all its rows, and its declaration
 *             01 | length u8 | name | length u16 | key | length u16 | value   declares the table of the next entries, as in /tables
 *             02 | key | value                                              a new or changed row, in its stored form
 *             03 | key                                                      a deleted row
 *
 * Integers are little-endian. Entries 00 come first, in the order of the old /tables. The other tables follow in the order of the
 * new one, with their rows by key. Every part but the last has exactly CHANGES_PART_MAX entries other than 01. So equal changes have
 * equal bytes. */
#ifndef SEQUENCER_OUTCOMES_CHANGES_H
#define SEQUENCER_OUTCOMES_CHANGES_H

#include "common/tables/tables.h"

/* With the widest rows, a part's JSON is below the 1 MiB that clients allow an event. */
#define CHANGES_PART_MAX 256u

enum change_type { CHANGE_CLEAR, CHANGE_TABLE, CHANGE_PUT, CHANGE_DELETE };

/* The fields of a line of /tables. All are views. */
struct change_table {
    struct bytes name;
    struct bytes key;
    struct bytes value;
};

/* Starts as zeros. */
struct changes_writer {
    uint8_t *data;
    size_t len;
    size_t capacity;
    size_t part;    /* the offset of the last one */
    uint32_t count; /* of its changes */
    struct change_table table;
    bool is_declared; /* in that part */
};

void changes_clear(struct changes_writer *writer, struct bytes name);

/* The views must last until the next table. `value.data` NULL deletes the row. */
void changes_begin_table(struct changes_writer *writer, struct change_table table);
void changes_add(struct changes_writer *writer, struct bytes key, struct bytes value);

/* Returns the changes, which last until the next one is added, and begins anew. */
struct bytes changes_finish(struct changes_writer *writer);
void changes_writer_close(struct changes_writer *writer);

/* Takes the first part off `changes`. It is empty at the end. */
struct bytes changes_next_part(struct bytes *changes);

/* Set `rest` to a part, and leave the others zero. */
struct changes_reader {
    struct bytes rest;
    struct table_schema schema; /* of the last CHANGE_TABLE */

    enum change_type type;
    struct bytes name;
    const uint8_t *key;
    const uint8_t *value;
};

/* False at the end, and where the part is corrupt: `rest` is then not empty. */
bool changes_next(struct changes_reader *changes);

#endif
