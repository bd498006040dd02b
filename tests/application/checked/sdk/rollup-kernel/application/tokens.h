/* The SDK's tokens.h as native tests see it (tests/application/checked/place.h). */
#ifndef SDK_ROLLUP_KERNEL_APPLICATION_TOKENS_H
#define SDK_ROLLUP_KERNEL_APPLICATION_TOKENS_H

#include_next "rollup-kernel/application/tokens.h"

#include "tests/application/checked/place.h"

#define dsn_take_amount(...) DSN_TEST_AT(dsn_take_amount(__VA_ARGS__))
#define dsn_take_token(...)  DSN_TEST_AT(dsn_take_token(__VA_ARGS__))

#endif
