/* Threads that do the event loop's long work: they run kernels and verify signatures.
 *
 * From runner_add until `done`, a job and all that it uses belong to the runner. The loop may use snapshots of the job's trees
 * meanwhile (rollup-kernel/host/durable.h). A job cannot be interrupted. */
#ifndef SEQUENCER_AHEAD_RUNNER_H
#define SEQUENCER_AHEAD_RUNNER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

/* The loop cannot keep more threads busy, and each holds the memory of a kernel. */
#define RUNNER_THREADS_MAX 16u

struct event_base;
struct runner;

struct job {
    void (*run)(void *context);                     /* on a thread */
    void (*done)(void *context, bool is_cancelled); /* from the loop; it may add or free jobs */
    void *context;
    bool is_urgent;  /* it starts before all jobs that are not */
    uint32_t client; /* any number that stands for one */
    STAILQ_ENTRY(job) link;
};

/* One for each core that the process may use, up to RUNNER_THREADS_MAX. */
uint32_t runner_default_threads(void);

/* Starts a thread when a job finds none idle, up to `threads_max`; 0: the default. `name` outlives it. Never NULL. */
struct runner *runner_open(struct event_base *base, const char *name, uint32_t threads_max);

/* Cancels all jobs, so call it before the engine is closed. NULL is fine. */
void runner_close(struct runner *runner);

/* One client's jobs start in the order in which they are added, and can end in any order. A free thread serves the client with the
 * fewest running jobs, and equal ones in turn. So one client's slow jobs do not keep the threads from another's quick ones. */
void runner_add(struct runner *runner, struct job *job);

/* Waits for the jobs that have started. Then it calls `done` of every job as cancelled, which must add no other. */
void runner_cancel(struct runner *runner);

#endif
