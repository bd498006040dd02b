/* What test_timers.c tells its application: a list of operations, each followed by one byte, its number. */
#ifndef TESTS_KERNEL_TIMERS_SCRIPT_H
#define TESTS_KERNEL_TIMERS_SCRIPT_H

#include <stdint.h>

/* The number that stands for the item's own time: the timestamp, or the time of the timer. Others count ms from there. */
#define SCRIPT_NOW 50u

/* The work of a run and of a level, u64 LE each. */
#define SCRIPT_LIMITS_PATH "/readonly/limits"

enum script_operation {
    SCRIPT_SET,    /* length u8 and the timer's script follow */
    SCRIPT_REPEAT, /* sets a timer with this same script */
    SCRIPT_CANCEL, /* the number is the id */
    SCRIPT_SPILL,  /* a write that the journal cannot keep in its cache */
    SCRIPT_FAIL,
    SCRIPT_CHECK,
    SCRIPT_LOOP,
    SCRIPT_TRAP, /* of the engine */
};

/* The value `trace` takes in the times that items saw, and what the functions of timers returned. */
static inline uint64_t script_mix(uint64_t trace, uint64_t number)
{
    return (trace ^ trace >> 29 ^ number) * UINT64_C(0x9e3779b97f4a7c15) + 1;
}

#endif
