/* Seeded operations on three tables, which the application runs on the real ones and a test on a model. Both must get the same
 * checksum of all answers. A row is a number below SCRIPT_ROWS, and its value is a stamp that is never 0. */
#ifndef TESTS_KERNEL_TABLES_SCRIPT_H
#define TESTS_KERNEL_TABLES_SCRIPT_H

#include "rollup-kernel/application/tables.h"

#define SCRIPT_ROWS 2048u

/* WIDE has the largest rows, and keys that need long separators. A set's stamp is 1. */
enum script_table { SCRIPT_WIDE, SCRIPT_SET, SCRIPT_ACCOUNTS, SCRIPT_TABLES };

struct script_row {
    uint32_t number;
    uint32_t stamp; /* 0: there is none */
};

struct script_store {
    uint32_t (*get)(enum script_table table, uint32_t number);
    void (*put)(enum script_table table, struct script_row row);
    bool (*remove)(enum script_table table, uint32_t number);
    struct script_row (*seek)(enum script_table table, enum table_seek where, uint32_t number);
    uint64_t (*count)(enum script_table table);
    void (*write_state)(void); /* something that makes the journal spill */
};

struct script {
    uint64_t seed;
    uint32_t operations;
    uint32_t growth; /* in percent: the share of writes that put a row */
    bool is_by_key;  /* no seek and no count, as while old values remain */
};

static inline uint32_t script_random(uint64_t *state, uint32_t bound)
{
    *state = *state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(*state >> 33) % bound;
}

static inline void script_fill(uint8_t *ret_bytes, size_t len, uint64_t seed)
{
    for (size_t i = 0; i < len; i++)
        ret_bytes[i] = (uint8_t)script_random(&seed, 256);
}

/* For payments: a tz1 address that looks like a hash. */
static inline struct dsn_address script_account(uint64_t number)
{
    struct dsn_address account = {0};

    number *= UINT64_C(0x9e3779b97f4a7c15);
    script_fill(account.bytes + 2, L1_HASH_BYTES, number ^ number >> 29);
    return account;
}

static inline uint64_t script_write(const struct script_store *store,
                                    enum script_table table,
                                    struct script_row row,
                                    bool is_put,
                                    bool is_by_key)
{
    if (is_put) {
        store->put(table, row);
        return 0;
    }
    if (is_by_key) return store->remove(table, row.number);

    /* Half of the deletions find a row, so that a table can become empty. */
    if (row.number % 2 == 0) row = store->seek(table, TABLE_AT_LEAST, row.number);
    if (row.stamp == 0) row = store->seek(table, TABLE_LAST, 0);
    return store->remove(table, row.number);
}

static inline uint64_t script_run(const struct script_store *store, struct script script)
{
    uint64_t state = script.seed, checksum = 0;
    const bool is_sequential = script_random(&state, 3) == 0;
    uint32_t number = script_random(&state, SCRIPT_ROWS);

    for (uint32_t i = 0; i < script.operations; i++) {
        const enum script_table table = (enum script_table)script_random(&state, SCRIPT_TABLES);
        const uint32_t kind = script_random(&state, 100);
        const uint32_t stamp = table == SCRIPT_SET ? 1 : 1 + script_random(&state, 1000000);
        uint64_t answer = 0;

        number = is_sequential ? (number + 1) % SCRIPT_ROWS : script_random(&state, SCRIPT_ROWS);
        if (kind < 70) {
            answer = script_write(store, table, (struct script_row){number, stamp},
                                  script_random(&state, 100) < script.growth, script.is_by_key);
        } else if (kind < 78 || (script.is_by_key && kind < 99)) {
            answer = store->get(table, number);
        } else if (kind < 96) {
            const struct script_row row = store->seek(table, (enum table_seek)(kind % 6), number);

            answer = (uint64_t)row.number << 32 | row.stamp;
        } else if (kind < 99) {
            answer = store->count(table);
        } else {
            store->write_state();
        }
        checksum = checksum * 1000003 + answer;
    }
    return checksum;
}

#endif
