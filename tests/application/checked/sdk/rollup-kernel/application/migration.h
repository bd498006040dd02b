/* The SDK's migration.h as native tests see it (tests/application/checked/place.h). */
#ifndef SDK_ROLLUP_KERNEL_APPLICATION_MIGRATION_H
#define SDK_ROLLUP_KERNEL_APPLICATION_MIGRATION_H

#include_next "rollup-kernel/application/migration.h"

#include "tests/application/checked/place.h"

#define dsn_table_move(...) DSN_TEST_AT(dsn_table_move(__VA_ARGS__))
#define dsn_table_drop(...) DSN_TEST_AT(dsn_table_drop(__VA_ARGS__))

#endif
