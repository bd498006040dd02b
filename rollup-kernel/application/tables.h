/* Ordered tables. Many rows share a page of storage, so a rollup node spends less time on them than on state_get and state_put.
 *
 *     DSN_RECORD(order_key, (price, u64, 6), (id, u64));
 *     DSN_RECORD(order, (owner, address), (quantity, u32));
 *
 *     static const struct dsn_table orders = {.name = "order", .key = DSN_FIELDS(order_key), .value = DSN_FIELDS(order)};
 *     static const struct dsn_table balances = {.name = "balance", .key = "account: address", .value = "balance: tez"};
 *
 *     const struct application application = {.call = call, .tables = TABLES(&balances, &orders), .accounts = &balances};
 *
 *     uint64_t mutez;
 *     table_get(&balances, &call->sender, &mutez);
 *
 *     struct order_key key = {0};
 *     struct order order;
 *     for (bool found = table_seek(&orders, TABLE_AT_LEAST, &key, &order); found; found = table_next(&orders, &key, &order))
 *
 * A key or a value is a list of fields, such as "price: u64.6, id: u64". The functions take a pointer to a C struct with these fields
 * in this order, or to the only field. DSN_RECORD makes the struct and the text from one list. Rows are sorted by the key's first
 * field, then by its second, and so on.
 *
 *   type                 in C                  readers show
 *   u8, u16, u32, u64    uint8_t to uint64_t   a number
 *   i64                  int64_t               a number
 *   u128                 dsn_amount            a number
 *   u64.6, i64.2, ...    as without the dot    a number with so many decimals, at most 38
 *   tez                  uint64_t              mutez, as tez
 *   time                 uint64_t              milliseconds since 1970, as a date
 *   bool                 bool                  true or false
 *   address              struct dsn_address    tz1..., KT1... or 0x...
 *   token                struct dsn_token      KT1...:7
 *   text20, bytes32, ... char[20], uint8_t[32] UTF-8 up to the first zero; hex
 *
 * All bytes of a text count, so fill the rest with zeros. Keep larger or growing values with state_put, under the row's key.
 *
 * A wrong declaration, a table that is not in `application.tables`, and a variable of the wrong size fail the callback with a reason.
 * `make test` also compares each member of a variable with its field (docs/build/rollup.md#tables).
 *
 * Tables and the names of state_put are separate. The steps of each function are fixed (docs/build/kernel.md#work-limits), and no
 * choice of keys makes it slow. A later kernel may rename fields. To change their sizes, it needs migration.h. */
#ifndef ROLLUP_KERNEL_APPLICATION_TABLES_H
#define ROLLUP_KERNEL_APPLICATION_TABLES_H

#include "common/tables/record.h"
#include "rollup-kernel/application/tokens.h"

/* Defines `struct NAME` with 1 to 16 fields, each as (NAME, TYPE). Decimals and sizes come third, in decimal digits or as a macro for
 * them: (price, u64, 6) is "price: u64.6", and (note, text, 20) is "note: text20". Use it outside of functions. */
#define DSN_RECORD(name, ...)                                          \
    struct name {                                                      \
        DSN_RECORD_EACH(DSN_RECORD_MEMBER, , __VA_ARGS__)              \
    };                                                                 \
    __attribute__((unused)) static const char dsn_fields_of_##name[] = \
        DSN_RECORD_EACH(DSN_RECORD_TEXT, ", ", __VA_ARGS__)

/* The fields of a DSN_RECORD, for a table's `key` or `value`. */
#define DSN_FIELDS(name) dsn_fields_of_##name

struct dsn_table {
    /* 1 to 24 letters, digits, `_` and `-`, as are the names of fields. Names that begin with `.` are the kernel's. */
    const char *name;

    const char *key;   /* 1 to 64 bytes, without padding, in at most 16 fields */
    const char *value; /* up to 160 bytes in at most 16 fields. NULL or "": the table is a set */

    /* For bindings of other languages: variables have the stored form. It has no padding, numbers are big-endian, and an i64 has its
     * top bit inverted. */
    bool is_packed;

    /* The name under which an earlier kernel kept these rows with state_put, or NULL. Its keys and values must have the stored form,
     * as those of state_put_u64 and state_put_amount do. Such a value is the row until table_put or table_delete removes it.
     *
     * Nothing can list the old values, so seeks, ranges and table_count fail while any remains. table_get fails for one of the wrong
     * size. state_put and state_append fail for this name, and state_get sees only what has not moved. */
    const char *moved_from;
};

/* For `application.tables`: at most 32. */
#define TABLES(...) ((const struct dsn_table *const[]){__VA_ARGS__, NULL})

enum table_seek {
    TABLE_FIRST, /* these two ignore the key that they are given */
    TABLE_LAST,
    TABLE_AT_LEAST,
    TABLE_AT_MOST,
    TABLE_ABOVE,
    TABLE_BELOW,
};

/* False if there is no such row; the value is then all zeros. `ret_value` can be NULL, here and below. */
#define table_get(table, key, ret_value) dsn_table_get(table, SIZED(key), SIZED(ret_value))

/* Adds the row, or replaces its value. In a set, `value` is NULL. */
#define table_put(table, key, value) dsn_table_put(table, SIZED(key), SIZED(value))

/* False if there was no such row. */
#define table_delete(table, key) dsn_table_delete(table, SIZED(key))

/* Finds the nearest row in that direction, and replaces `*key` with its key. False, and nothing is changed, if there is none. A loop
 * has no other state than the key, so it may put and delete rows on its way. */
#define table_seek(table, where, key, ret_value) \
    dsn_table_seek(table, where, SIZED(key), SIZED(ret_value))
#define table_first(table, ret_key, ret_value) table_seek(table, TABLE_FIRST, ret_key, ret_value)
#define table_last(table, ret_key, ret_value)  table_seek(table, TABLE_LAST, ret_key, ret_value)
#define table_next(table, key, ret_value)      table_seek(table, TABLE_ABOVE, key, ret_value)
#define table_previous(table, key, ret_value)  table_seek(table, TABLE_BELOW, key, ret_value)

/* Fills two arrays with the rows from the key `first` to the key `last`, both included, and returns how many: at most `capacity`.
 * A bound that is NULL is that end of the table. */
#define table_range(table, first, last, ret_keys, ret_values, capacity) \
    dsn_table_range(table, SIZED(first), SIZED(last), SIZED(ret_keys), SIZED(ret_values), capacity)

/* How many rows the table has. */
#define table_count(table) dsn_table_count(table)

/* ---- what the macros call -------------------------------------------------------------------- */

/* A pointer, and the size of what it points to. The size of NULL is ignored. For a key or value that is one array, pass `&array`. */
#define SIZED(pointer) (pointer), (uint32_t)(__extension__ sizeof *(pointer))

bool dsn_table_get(const struct dsn_table *table,
                   const void *key,
                   uint32_t key_size,
                   void *ret_value,
                   uint32_t value_size);
void dsn_table_put(const struct dsn_table *table,
                   const void *key,
                   uint32_t key_size,
                   const void *value,
                   uint32_t value_size);
bool dsn_table_delete(const struct dsn_table *table, const void *key, uint32_t key_size);
bool dsn_table_seek(const struct dsn_table *table,
                    enum table_seek where,
                    void *key,
                    uint32_t key_size,
                    void *ret_value,
                    uint32_t value_size);
uint32_t dsn_table_range(const struct dsn_table *table,
                         const void *first,
                         uint32_t first_size,
                         const void *last,
                         uint32_t last_size,
                         void *ret_keys,
                         uint32_t key_size,
                         void *ret_values,
                         uint32_t value_size,
                         uint32_t capacity);
uint64_t dsn_table_count(const struct dsn_table *table);

#endif
