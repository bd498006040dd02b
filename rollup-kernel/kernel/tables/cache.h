/* Keeps the pages of tables in memory during a run, and makes one item's changes to them undoable.
 *
 * A changed page is written once, when its step is committed. Of a leaf, only the changed bytes are
 * written, because Octez copies them one by one. For each page that an item changes, a log keeps the bytes from before.
 * If that log or the cache is full, the item *spills*: the cache writes what earlier items changed, copies /stage/tables to
 * /undo-tables, and may then write any page. Undoing moves that copy back.
 *
 * An item that has not spilled writes no page, so the journal can restore /stage without the cache knowing. The stored bytes never
 * depend on when the cache wrote or dropped a page. */
#ifndef KERNEL_TABLES_CACHE_H
#define KERNEL_TABLES_CACHE_H

#include "common/tables/tables.h"

/* 32 of the application, and the kernel's. */
#define CACHE_TABLES_MAX 40u

/* A table in this run. */
struct cache_table {
    uint32_t index; /* below CACHE_TABLES_MAX */
    char name[TABLE_NAME_BYTES_MAX + 1];
};

/* First in each run that applies: forgets everything. */
void cache_open(void);

/* Before each operation on a tree. The bytes of the pages that it then reads stay in place until the next call. */
void cache_make_room(void);

struct bytes cache_read(const struct cache_table *table, struct table_place place);

/* Replaces a page that this operation has read, or adds a new one. A leaf is padded with zeros. New leaves must come in the order of
 * their numbers, because a value cannot have holes. */
void cache_write(const struct cache_table *table, struct table_place place, struct bytes page);

/* Replaces some bytes of a leaf that this operation has read. */
void cache_patch(const struct cache_table *table,
                 uint32_t leaf,
                 uint32_t offset,
                 struct bytes data);

/* As those of runtime/journal.h. cache_undo must come after the journal has restored /stage. */
void cache_begin(void);
void cache_undo(void);
void cache_commit(void);
void cache_save(void);
void cache_close(void);

#endif
