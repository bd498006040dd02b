/* Random guests. Each has many small programs, and writes their results to storage as they come, so that the place of a trap shows.
 * None does what docs/build/wrap.md lists as an exception, and each run ends. */
#ifndef TESTS_KERNEL_WRAP_GENERATE_H
#define TESTS_KERNEL_WRAP_GENERATE_H

#include "tests/kernel/chain.h"

/* An external message is: the number of a program u8 | its two arguments u32. */
#define GENERATE_PROGRAMS 48u

/* The results, 8 bytes each. */
#define GENERATE_LOG "/log"

struct blob generate_guest(uint64_t seed);

#endif
