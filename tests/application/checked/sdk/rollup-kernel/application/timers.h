/* The SDK's timers.h as native tests see it (tests/application/checked/place.h). */
#ifndef SDK_ROLLUP_KERNEL_APPLICATION_TIMERS_H
#define SDK_ROLLUP_KERNEL_APPLICATION_TIMERS_H

#include_next "rollup-kernel/application/timers.h"

#include "tests/application/checked/place.h"

#define dsn_timer_set(...) DSN_TEST_AT(dsn_timer_set(__VA_ARGS__))

#endif
