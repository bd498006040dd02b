/* A process, for the rest of the machine. */
#ifndef TESTS_SYSTEM_MACHINE_PROCESS_H
#define TESTS_SYSTEM_MACHINE_PROCESS_H

#include <signal.h>

#include "tests/system/machine/host.h"
#include "tests/system/machine/task.h"

#define PROCESS_VARIABLES_MAX 32u

struct program_copy;
struct sim_file;

/* A growing text with a NUL after it. */
struct text {
    char *data;
    size_t len;
    size_t capacity;
};

struct process_hook {
    sim_callback *callback;
    void *argument;
    struct process_hook *next;
};

struct sim_process {
    char *name;
    struct sim_host *host;
    struct sim_process *next_of_host;
    int id;
    int status;
    bool is_paused;
    bool has_lost_power;

    char **arguments;
    char *variables[PROCESS_VARIABLES_MAX + 1]; /* NAME=value, up to a NULL */
    struct program_copy *copy;                  /* NULL: its code is the simulator's */
    struct sim_task *tasks;
    struct random schedule; /* decides when its tasks run */
    struct random entropy;  /* what it reads as random bytes */

    struct sim_file **files; /* by descriptor */
    size_t files_count;
    struct text input;
    struct text output;
    struct text log;
    mode_t umask;

    sighandler_t handlers[NSIG];
    struct process_hook *exit_hooks; /* of atexit */
    struct process_hook *end_hooks;
    struct process_local *locals;
    struct sim_waiters waiters; /* for its end */
};

/* The current process. A seam that is called without one is a fault of the simulator. */
struct sim_process *process_self(void);

/* One of its tasks is about to run. */
void process_enter(struct sim_process *process);

/* Ends its tasks and closes its descriptors. It returns even to one of those tasks. */
void process_end(struct sim_process *process, int status);

/* stdio.c: descriptors 0 to 2, and the streams that exit flushes. */
void stdio_open(struct sim_process *process);
void stdio_flush(struct sim_process *process);

/* loop.c: activates the process's events for this signal. False if it has none. */
bool loop_take_signal(struct sim_process *process, int signal);

#endif
