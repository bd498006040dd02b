/* The tables of a run: the application's, and those that the kernel keeps for itself.
 *
 *   tables.c     declarations, rows and the digest of results    tree.h   changes a table's B+ tree
 *   requests.h   what metered code asks for, and its steps       cache.h  keeps pages in memory, and undoes an item
 *   ids.h        the ids of calls, in their senders' pages       moved.h  rows that state_put has written
 *   bulk.h       moves and drops whole tables
 *
 * Steps and the digest depend only on rows, and never on pages or on the cache. The run pays for the work that really happens. */
#ifndef KERNEL_TABLES_TABLES_H
#define KERNEL_TABLES_TABLES_H

#include "rollup-kernel/application/tables.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/tables/tree.h"

#define TABLES_UNDECLARED "it is not among the first 32 of application.tables"

/* A table with its declaration. */
struct known_table {
    struct tree tree;
    struct dsn_table declared;
    struct table_schema schema;
    const char *problem; /* of the declaration; NULL: none */

    char moved_from[TABLE_NAME_BYTES_MAX + 1]; /* empty: none */
    bool had_old_values;                       /* when the run began */
    bool is_written;                           /* since then, by a put or a move to it */
};

/* In the first run of a level: writes the application's declarations to TABLE_LIST_PATH. */
void tables_publish(void);

/* runtime/journal.c calls these from its functions of the same names. Changes outside an item cannot be undone. */
void tables_open(void);
void tables_begin(void);
void tables_undo(void);
void tables_commit(void);
void tables_save(void);
void tables_close(void);

/* A table of the application or of the kernel. NULL if this run has none of that name. */
struct known_table *tables_find(const char *name);

/* The same by position, from 0. */
const struct known_table *tables_at(uint32_t index);

/* As tables_find, but a table that only an earlier kernel declared is added, to look at its entries. */
struct known_table *tables_find_stored(const char *name);

/* The table of application.accounts as `init` left it, or NULL. */
struct known_table *tables_accounts(void);

/* tree_open. Returns NULL, or why the table cannot be used. */
const char *tables_read(struct table_reader *ret_reader, struct known_table *table);

/* tree_put and tree_delete for a row in its stored form, which also add the change to the digest of results. */
bool tables_put_row(struct table_reader *reader, const void *key, const void *value);
bool tables_delete_row(struct table_reader *reader, const void *key);

struct table_search tables_search(enum table_seek where, const void *key);

/* ---- for the kernel's own tables ------------------------------------------------------------- */

/* As in application/tables.h, but for code without a step counter. The name begins with `.`, and variables have the stored form. */
bool tables_get(const struct dsn_table *table, const void *key, void *ret_value);
void tables_put(const struct dsn_table *table, const void *key, const void *value);
bool tables_delete(const struct dsn_table *table, const void *key);
bool tables_seek(const struct dsn_table *table, enum table_seek where, void *key, void *ret_value);
uint64_t tables_count(const struct dsn_table *table);

#endif
