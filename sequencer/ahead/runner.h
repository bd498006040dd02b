/* A thread that runs a wrapped kernel, because one run of a guest can take seconds and cannot be interrupted.
 *
 * Between runner_start and `done` the machine and its tree are the thread's. The loop may use snapshots of that tree meanwhile
 * (rollup-kernel/host/durable.h). The engine stays the loop's: the thread ends its job when the kernel changes. */
#ifndef SEQUENCER_AHEAD_RUNNER_H
#define SEQUENCER_AHEAD_RUNNER_H

#include "rollup-kernel/host/host.h"

struct event_base;
struct runner;

struct runner *runner_open(struct event_base *base); /* never NULL */

/* Waits for the end of a run, so call it before the engine is closed. No job may be left that is not abandoned. NULL is fine. */
void runner_close(struct runner *runner);

/* Steps a loaded machine until its level ends, it waits or breaks, or its kernel changes. `done` is then called from the loop,
 * with the last result. One job at a time. */
typedef void runner_done(void *context, enum pvm_result result);
void runner_start(struct runner *runner, struct pvm *pvm, runner_done *done, void *context);

/* Ends the job without `done`, and does not wait. The runner closes the machine when the current run has ended. */
void runner_abandon(struct runner *runner);

#endif
