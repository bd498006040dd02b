/* The SDK's calls.h as native tests see it (tests/application/checked/place.h). */
#ifndef SDK_ROLLUP_KERNEL_APPLICATION_CALLS_H
#define SDK_ROLLUP_KERNEL_APPLICATION_CALLS_H

#include_next "rollup-kernel/application/calls.h"

#include "tests/application/checked/place.h"

#define dsn_fail(...)            DSN_TEST_AT(dsn_fail(__VA_ARGS__))
#define dsn_require(...)         DSN_TEST_AT(dsn_require(__VA_ARGS__))
#define dsn_require_signer(...)  DSN_TEST_AT(dsn_require_signer(__VA_ARGS__))
#define dsn_require_payable(...) DSN_TEST_AT(dsn_require_payable(__VA_ARGS__))
#define dsn_take_number(...)     DSN_TEST_AT(dsn_take_number(__VA_ARGS__))
#define dsn_take_address(...)    DSN_TEST_AT(dsn_take_address(__VA_ARGS__))

#endif
