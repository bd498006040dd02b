/* What a kernel and a sequencer share about an application's timers. docs/spec/kernel.md#timers has the rules. */
#ifndef COMMON_WALLET_TIMERS_H
#define COMMON_WALLET_TIMERS_H

#include <stdint.h>

/* A transaction that does nothing. A sequencer submits it so that a pre-block exists. The last byte is its version. */
#define TIMERS_WAKEUP "DSNWAKE\1"

/* Absent until a timer is set. */
#define TIMERS_PATH "/state/timers"

/* As stored, little-endian. */
struct timers_summary {
    uint64_t earliest; /* the time of the next timer; 0: there is none */
    uint64_t last_id;
    uint64_t preblock;  /* the last one in which timers began to run, */
    uint64_t count;     /* how many have run in it, */
    uint64_t caught_up; /* how many they have set for that same pre-block, */
    uint64_t
        has_given_up; /* and 1 if the rest wait for the next one, because the kernel itself trapped */
};

#endif
