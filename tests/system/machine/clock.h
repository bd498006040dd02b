/* Conversions between microseconds and the C library's times. */
#ifndef TESTS_SYSTEM_MACHINE_CLOCK_H
#define TESTS_SYSTEM_MACHINE_CLOCK_H

#include "tests/system/machine/machine.h"

/* Rounded up. */
uint64_t clock_us_of(const struct timespec *time);
struct timespec clock_timespec_of(uint64_t us);

#endif
