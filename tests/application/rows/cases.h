/* What generated.py writes for each table. It appends that to application.c. */
#ifndef TESTS_APPLICATION_ROWS_CASES_H
#define TESTS_APPLICATION_ROWS_CASES_H

#include "rollup-kernel/application/tables.h"

struct row_member {
    uint32_t offset, size; /* size 0: the end of the list */
    uint8_t mask;          /* of the bits that each byte may have */
};

struct row_case {
    const struct dsn_table *table;
    uint32_t key_size, value_size;
    const struct row_member *key, *value;

    /* table_put and table_get, with pointers to the table's structs. */
    void (*put)(const void *key, const void *value);
    bool (*get)(const void *key, void *ret_value);
};

extern const struct row_case cases[];

/* test.c sets these. Unchecked calls go to the kernel's functions directly, as they do in a rollup. */
extern const struct row_case *chosen;
extern const struct dsn_table *chosen_tables[2];
extern bool is_checked;

#endif
