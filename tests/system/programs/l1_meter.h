/* What the blocks of all simulated L1s have taken from their batchers. */
#ifndef TESTS_SYSTEM_PROGRAMS_L1_METER_H
#define TESTS_SYSTEM_PROGRAMS_L1_METER_H

#include <stdint.h>

extern struct l1_meter {
    uint64_t levels;
    uint64_t busy_levels; /* with a message; each is one operation of a single batching key */
    uint64_t bytes;       /* of the messages, with their lengths */
} l1_meter;

#endif
