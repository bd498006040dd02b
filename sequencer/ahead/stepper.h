/* Steps a machine on a runner, because one run of a kernel can take seconds. The loop sees the state from before the job until that
 * has ended. The engine stays the loop's, so a job ends when the kernel changes. */
#ifndef SEQUENCER_AHEAD_STEPPER_H
#define SEQUENCER_AHEAD_STEPPER_H

#include "rollup-kernel/host/host.h"
#include "sequencer/ahead/runner.h"

/* The caller sets the first four fields. */
struct stepper {
    struct runner *runner;

    /* Both from the loop. What `prepare` writes is not in stepper_state before `done`. It returns true if it has asked for
     * outcomes, whose rows the runs then trace (tracing.h). `before` is valid during the call, which may close the stepper. */
    bool (*prepare)(void *context, struct durable *state);
    void (*done)(void *context, enum pvm_result result, const struct durable *before);
    void *context;

    struct pvm *pvm;      /* not to be used during a job */
    struct stepping *job; /* or NULL */
};

/* Takes a new machine, or NULL to close. It does not wait for a job: that ends after its current run, without `done`. */
void stepper_replace(struct stepper *stepper, struct pvm *pvm);

/* Steps the loaded machine until its level ends, it waits or breaks, or its kernel changes. One job at a time. */
void stepper_start(struct stepper *stepper);

struct durable *stepper_state(const struct stepper *stepper);

/* Changes that state, and also the one that a job will leave. */
void stepper_set(struct stepper *stepper, struct bytes path, struct bytes value);

#endif
