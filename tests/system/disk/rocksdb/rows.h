/* Rows in the order of their keys, as a treap whose nodes are shared: a copy costs nothing, so an
 * iterator keeps the rows of the moment at which it was created. NULL is the empty set. */
#ifndef TESTS_SYSTEM_DISK_ROCKSDB_ROWS_H
#define TESTS_SYSTEM_DISK_ROCKSDB_ROWS_H

#include "common/format/base.h"

struct rows;

struct row {
    uint32_t references;
    struct bytes key;
    struct bytes value;
    uint8_t data[];
};

enum row_search { ROW_FROM, ROW_AFTER, ROW_UP_TO, ROW_BEFORE };

int rows_compare(struct bytes a, struct bytes b);

struct rows *rows_copy(struct rows *rows);
void rows_free(struct rows *rows);

void rows_put(struct rows **rows, struct bytes key, struct bytes value);
void rows_delete(struct rows **rows, struct bytes key);
void rows_delete_range(struct rows **rows, struct bytes from, struct bytes before);

/* These return NULL if there is no such row. A row lives as long as a set that has it. */
const struct row *rows_get(const struct rows *rows, struct bytes key);
const struct row *rows_search(const struct rows *rows, enum row_search search, struct bytes key);
const struct row *rows_last(const struct rows *rows);

#endif
