/* In a native test, compares the C type of each key and value with its table's declaration. The kernel knows only their sizes.
 *
 *   the test ends if       a member that is not zero lies where the table stores nothing
 *                          a member above 1 is stored as a bool
 *                          a declared field lies in the struct's padding, which holds garbage in a kernel
 *                          a field takes all of a long, size_t or pointer, which has only 4 bytes in a kernel
 *   it warns once if       a member lies where the table stores nothing, but has been zero so far
 *                          a member has another type than its field, or the name of another field
 *                          a bit-field is in a key or under a bool, where garbage in the spare bits would count
 *
 * What only warns loses no data, and can be meant: an application may have a reserved member, or one struct for two tables. The
 * struct's own padding is never read.
 *
 * C cannot list a struct's members. So DSN_TEST_TYPED leaves a variable of the pointer's type in the debug information, from which
 * scripts/kernel_row_types.py writes the `struct dsn_test_type` that the macro refers to. */
#ifndef TESTS_APPLICATION_CHECKED_ROWS_H
#define TESTS_APPLICATION_CHECKED_ROWS_H

#include "rollup-kernel/application/tables.h"
#include "tests/application/checked/place.h"

enum dsn_test_kind {
    DSN_TEST_UNSIGNED,
    DSN_TEST_SIGNED,
    DSN_TEST_BOOL,
    DSN_TEST_ADDRESS,
    DSN_TEST_TOKEN,
    DSN_TEST_BYTES,  /* an array of them */
    DSN_TEST_SHARED, /* in a union */
    DSN_TEST_WORD,   /* the 4 bytes of a long or a pointer that a kernel has too */
    DSN_TEST_BITS,   /* the bytes that a bit-field touches */
    DSN_TEST_SPARE,  /* all bytes of its type; listed after the struct's members */
};

/* Nested structs, and arrays of anything but bytes, are taken apart. */
struct dsn_test_member {
    const char *name; /* "": the variable is no struct */
    enum dsn_test_kind kind;
    uint32_t offset;
    uint32_t size;
};

struct dsn_test_type {
    uint32_t count;
    const struct dsn_test_member *members;
};

struct dsn_test_variable {
    const void *address;
    uint32_t size;
    const struct dsn_test_type *type; /* NULL: unknown, as for a pointer to void */
};

/* DSN_TEST_UNIT names the file that is compiled. */
#define DSN_TEST_TYPED(pointer)                DSN_TEST_NUMBERED((pointer), DSN_TEST_UNIT, __COUNTER__)
#define DSN_TEST_NUMBERED(pointer, unit, site) DSN_TEST_VARIABLE(pointer, unit, site)
#define DSN_TEST_VARIABLE(pointer, unit, site)                                                     \
    ((struct dsn_test_variable){                                                                   \
        SIZED(pointer), __extension__({                                                            \
            static __typeof__(pointer) *const dsn_test_site_##unit##_##site                        \
                __attribute__((used)) = 0;                                                         \
            extern const struct dsn_test_type dsn_test_type_##unit##_##site __attribute__((weak)); \
            &dsn_test_type_##unit##_##site;                                                        \
        })})

/* These check the variables, and call the functions of tables.h. */
bool dsn_test_table_get(const struct dsn_table *table,
                        struct dsn_test_variable key,
                        struct dsn_test_variable ret_value);
void dsn_test_table_put(const struct dsn_table *table,
                        struct dsn_test_variable key,
                        struct dsn_test_variable value);
bool dsn_test_table_delete(const struct dsn_table *table, struct dsn_test_variable key);
bool dsn_test_table_seek(const struct dsn_table *table,
                         enum table_seek where,
                         struct dsn_test_variable key,
                         struct dsn_test_variable ret_value);
uint32_t dsn_test_table_range(const struct dsn_table *table,
                              struct dsn_test_variable first,
                              struct dsn_test_variable last,
                              struct dsn_test_variable ret_keys,
                              struct dsn_test_variable ret_values,
                              uint32_t capacity);

#endif
