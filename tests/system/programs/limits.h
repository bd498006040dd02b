#ifndef TESTS_SYSTEM_PROGRAMS_LIMITS_H
#define TESTS_SYSTEM_PROGRAMS_LIMITS_H

#include <stdint.h>

/* Of every node's batch log. The product's are at least 2 MiB. */
extern uint64_t limits_segment_bytes;

#endif
