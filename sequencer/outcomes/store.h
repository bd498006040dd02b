/* Outcomes and their index in a RocksDB database, on disk or in memory.
 *
 *   "H"             header.h
 *   "O" place       added u64 | revised u64 | count u16 | so many earlier tags | changes, as in row.h | the kernel's record
 *   "R" place N     part N of its changes, from 1; N is a u32 BE
 *   "T" tag place   empty; for each tag of the record, and each earlier one
 *
 * Bit 15 of `count` says that the changes are present, and bit 14 is `is_silent`. Versions 1 and 2 set neither.
 *
 * Places are as in place.h, and other integers are little-endian. A write does not wait for the disk: it survives the end of the
 * process, and after outcome_store_sync also that of the machine.
 *
 * After a failure the files stay as they are. Commits are then held in memory, where reads find them, until a retry succeeds. */
#ifndef SEQUENCER_OUTCOMES_STORE_H
#define SEQUENCER_OUTCOMES_STORE_H

#include "common/config/config.h"
#include "sequencer/outcomes/header.h"
#include "sequencer/outcomes/row.h"
#include "sequencer/outcomes/tags.h"

struct db_gate;
struct outcome_store;

/* `directory` NULL: in memory. A new store has a header of zeros. ERR_VERSION, ERR_CORRUPT, ERR_CONFLICT or ERR_IO with a
 * line. On a full disk it opens, and has a failure. `gate` may be NULL. */
enum status outcome_store_open(struct outcome_store **ret_store,
                               struct outcome_header *ret_header,
                               const char *directory,
                               const struct db_gate *gate,
                               struct error_line *error);
void outcome_store_close(struct outcome_store *store); /* NULL is fine */

/* Renames a store that is not open to the first free one of DIRECTORY.old, DIRECTORY.old.2 and so on. The caller frees the new
 * name. NULL: the store is still there. */
char *outcome_store_set_aside(const char *directory);

/* These two take effect at the commit, and keep the header's `rows`, `bytes` and `last`. A row is removed before its place is
 * used again. */
void outcome_store_put(struct outcome_store *store,
                       struct outcome_header *header,
                       const struct outcome_row *row);
void outcome_store_remove(struct outcome_store *store,
                          struct outcome_header *header,
                          const struct outcome_row *row);

/* For each further part of the changes of a row that is put. */
void outcome_store_put_part(struct outcome_store *store,
                            struct place place,
                            uint32_t number,
                            struct bytes part);

/* Writes those changes and the header atomically, if there is anything new. */
bool outcome_store_has_changes(const struct outcome_store *store);
void outcome_store_commit(struct outcome_store *store, const struct outcome_header *header);

/* db_release and db_discard. The second reads the header of the last commit that is left; false if it cannot. */
void outcome_store_release(struct outcome_store *store);
bool outcome_store_discard(struct outcome_store *store, struct outcome_header *ret_header);

/* The one function that another thread may call. */
void outcome_store_sync(struct outcome_store *store);

/* The first failure since the last good retry; NULL: none. */
const char *outcome_store_failure(const struct outcome_store *store);
size_t outcome_store_held_bytes(const struct outcome_store *store);

/* False since a read has failed, because such a read finds nothing. */
bool outcome_store_is_readable(const struct outcome_store *store);

/* After a failure: opens the files again, and writes what is held. No other thread may use the store meanwhile. */
void outcome_store_retry(struct outcome_store *store);

/* The row is valid until the next get or find. */
bool outcome_store_get(struct outcome_row *ret_row,
                       struct outcome_store *store,
                       struct place place);

/* A further part of a row's changes, which is valid as long; `data` NULL: none. */
struct bytes outcome_store_get_part(struct outcome_store *store,
                                    struct place place,
                                    uint32_t number);

/* The first row after a place that has the tag. */
bool outcome_store_find(struct outcome_row *ret_row,
                        struct outcome_store *store,
                        const struct tag *tag,
                        struct place after);

struct outcome_scan {
    const struct tag *tag; /* only the rows that have or had it; NULL: all */
    struct place after;
    struct place until; /* included */
    bool is_descending;
    bool (*visit)(void *context, const struct outcome_row *row); /* false ends the scan */
    void *context;
};

/* False if `visit` ended it. */
bool outcome_store_scan(struct outcome_store *store, const struct outcome_scan *scan);

/* The same for the rows that have or had all of 1 to OUTCOME_SEARCH_TAGS_MAX tags, which it finds in the index alone. `visit` also
 * gets each place that it tries in vain, as a row of zeros but for the place, and so can end a long search. */
#define OUTCOME_SEARCH_TAGS_MAX 4u
bool outcome_store_search(struct outcome_store *store,
                          const struct outcome_scan *scan,
                          const struct tag *tags,
                          uint32_t count);

#endif
