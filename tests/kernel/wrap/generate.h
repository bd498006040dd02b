/* Random guests. Each has many small programs, and writes their results to storage as they come, so that the place of a trap shows.
 * None does what docs/build/wrap.md lists as an exception, and each program ends. */
#ifndef TESTS_KERNEL_WRAP_GENERATE_H
#define TESTS_KERNEL_WRAP_GENERATE_H

#include "tests/kernel/chain.h"

/* An external message is: the number of a program u8 | its two arguments u32. */
#define GENERATE_PROGRAMS 48u

/* Only programs from this one on call read_input themselves. */
#define GENERATE_FIRST_READER 32u

/* Further numbers, which are the same in every guest. */
enum { GENERATE_TRAP = GENERATE_PROGRAMS, GENERATE_LOOP, GENERATE_RECURSE, GENERATE_NOTHING };

/* What kernel_run has read. */
#define GENERATE_READS "/reads"

struct generate_read {
    uint32_t level;
    uint32_t id;
    uint32_t len;
    uint32_t zero;
    uint8_t message[72];
};

/* The results, 8 bytes each. */
#define GENERATE_LOG "/log"

struct blob generate_guest(uint64_t seed);

#endif
