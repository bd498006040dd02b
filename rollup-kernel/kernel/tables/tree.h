/* Changes the B+ tree of a table (docs/spec/tables.md), in the cache.
 *
 * A page that overflows is split, and one that shrinks below a quarter is joined with a neighbour. So whatever the keys are, the height
 * is logarithmic, and a change touches at most three pages on each level. The tree depends only on the sequence of changes.
 *
 * A leaf also holds the ids of calls (ids.h). Whenever an entry is added to a leaf or removed from it, its expired ids go too. */
#ifndef KERNEL_TABLES_TREE_H
#define KERNEL_TABLES_TREE_H

#include "rollup-kernel/kernel/tables/cache.h"

struct tree {
    struct cache_table table;
    uint8_t key_bytes; /* for the head of a new table */
    uint8_t value_bytes;
};

/* Ids whose minute is at most this one may be deleted from now on. 0: none. */
void tree_forget(uint32_t minute);

/* Begins an operation: the reader, and what it finds, are valid until the next one. ERR_VERSION or ERR_CORRUPT. */
enum status tree_open(struct table_reader *ret_reader, struct tree *tree);

/* True if the table must get no more entries. A few leaves are still left then. */
bool tree_is_full(const struct table_head *head);

/* These end the operation. Both return whether the entry existed. */
bool tree_put(struct table_reader *reader, struct bytes key, struct bytes value);
bool tree_delete(struct table_reader *reader, struct bytes key);

#endif
