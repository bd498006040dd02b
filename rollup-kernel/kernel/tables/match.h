/* Whether this kernel can reach every row that the state holds. A kernel cannot list a directory, so the tables of the previous
 * kernel are those in its TABLE_LIST_PATH. */
#ifndef KERNEL_TABLES_MATCH_H
#define KERNEL_TABLES_MATCH_H

#include "rollup-kernel/kernel/tables/tables.h"

struct mismatch {
    char name[TABLE_NAME_BYTES_MAX + 1];
    const char *problem; /* NULL: there is none */
};

/* Both after tables_open, for the tables that are saved in /stage. This one checks those that the kernel declares. */
struct mismatch match_sizes(void);

/* Checks those of the previous kernel. Only a migration may give the same bytes other fields, and to move a field it must write to
 * the table. `written` is the union of match_written over its runs. */
struct mismatch match_listed(bool is_migrated, uint64_t written);

/* The tables that this run has written to, as a bit for each position. */
uint64_t match_written(void);

bool match_has_rows(const char *name);

#endif
