/* The SDK's tables.h as native tests see it (tests/application/checked/rows.h). */
#ifndef SDK_ROLLUP_KERNEL_APPLICATION_TABLES_H
#define SDK_ROLLUP_KERNEL_APPLICATION_TABLES_H

#include_next "rollup-kernel/application/tables.h"

#include "tests/application/checked/rows.h"

#undef table_get
#undef table_put
#undef table_delete
#undef table_seek
#undef table_range
#undef table_count

#define table_get(table, key, ret_value) \
    DSN_TEST_AT(dsn_test_table_get(table, DSN_TEST_TYPED(key), DSN_TEST_TYPED(ret_value)))
#define table_put(table, key, value) \
    DSN_TEST_AT(dsn_test_table_put(table, DSN_TEST_TYPED(key), DSN_TEST_TYPED(value)))
#define table_delete(table, key) DSN_TEST_AT(dsn_test_table_delete(table, DSN_TEST_TYPED(key)))
#define table_seek(table, where, key, ret_value) \
    DSN_TEST_AT(dsn_test_table_seek(table, where, DSN_TEST_TYPED(key), DSN_TEST_TYPED(ret_value)))
#define table_range(table, first, last, ret_keys, ret_values, capacity)                    \
    DSN_TEST_AT(dsn_test_table_range(table, DSN_TEST_TYPED(first), DSN_TEST_TYPED(last),   \
                                     DSN_TEST_TYPED(ret_keys), DSN_TEST_TYPED(ret_values), \
                                     capacity))
#define table_count(table) DSN_TEST_AT(dsn_table_count(table))

#endif
