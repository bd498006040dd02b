/* Applies the measured CPU contention (tempo.h) to the batch interval and to signature checks (precheck.h). */
#ifndef CONSENSUS_NODE_PACING_CPU_H
#define CONSENSUS_NODE_PACING_CPU_H

#include "consensus/node/pacing/precheck.h"
#include "consensus/node/pacing/tempo.h"
#include "consensus/node/runtime.h"

struct cpu {
    const struct runtime *runtime;
    struct tempo tempo;
    struct precheck *precheck; /* NULL: never */
};

void cpu_open(struct cpu *cpu, const struct runtime *runtime);
void cpu_close(struct cpu *cpu); /* accepts a zero-filled one */

/* Once a second: measures, and tells the API. */
void cpu_turn(struct cpu *cpu);

/* The batch interval while contention extends it; else 0. */
uint64_t cpu_stretched_beat_us(const struct cpu *cpu);

/* True while signatures are to be checked off the loop. */
bool cpu_prechecks(const struct cpu *cpu);

#endif
