/* Finds tables and their rows. A table that has `moved_from` consists of its pages and of the values that are still under that name
 * (docs/spec/tables.md).
 *
 * Functions with a status give ERR_VERSION or ERR_CORRUPT for a state that they cannot read. Their work is bounded whatever it holds. */
#ifndef SEQUENCER_ROWS_SCAN_H
#define SEQUENCER_ROWS_SCAN_H

#include "common/tables/tables.h"
#include "sequencer/rows/storage.h"

/* A page of a fetched state ends when it has cost the rollup node this much, and has a row. */
#define ROWS_FETCHED_MAX       128u
#define ROWS_FETCHED_BYTES_MAX (512u * 1024u)

/* The value for table_list_at and table_list_find. It is empty if the kernel has no tables, or uses that path for something else. */
struct bytes rows_list(struct rows_storage *storage);

/* Where the row of a key is until it moves, or with NULL the directory of such rows. False if the table has no `moved_from`. */
bool rows_old_path(char ret_path[ROWS_PATH_BYTES],
                   const struct rows_storage *storage,
                   const struct table_schema *schema,
                   const uint8_t *key);

/* True if a name in that directory is a key, as the kernel writes it: in lower-case hex. */
bool rows_name_is_key(uint8_t ret_key[TABLE_KEY_BYTES_MAX],
                      const struct table_schema *schema,
                      struct bytes name);

/* It must stay in place, and lasts as long as the storage's views. */
struct rows_table {
    struct rows_storage *storage;
    const struct table_schema *schema;
    struct table_reader reader; /* of the pages alone */
};

enum status rows_table_open(struct rows_table *ret_table,
                            struct rows_storage *storage,
                            const struct table_schema *schema);

/* True until every old value has moved. The head does not count those. */
bool rows_table_is_moving(const struct rows_table *table);

/* The keys from `low` to `high`, both included. */
struct rows_range {
    uint8_t low[TABLE_KEY_BYTES_MAX];
    uint8_t high[TABLE_KEY_BYTES_MAX];
    bool is_backward;
    uint32_t limit;
};

/* What a scan has found. It outlives the storage's views, so a scan that has stopped for a need goes on from here. */
struct rows_page {
    json_t *rows; /* an array of {"key", "value"} */
    bool has_cursor;
    uint8_t cursor[TABLE_KEY_BYTES_MAX]; /* the scan goes on beyond this key */
    bool has_more;                       /* the range may have rows there */
};

enum status rows_scan(struct rows_page *page,
                      const struct rows_table *table,
                      const struct rows_range *range);

#endif
