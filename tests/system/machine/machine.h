/* Simulated computers that run the production programs, all in one thread of one real process.
 *
 * A host has an address, a wall clock and a disk (../disk/disk.h). A process is a private copy of a
 * program, started at its `main`. A task is a coroutine: a thread of a process, or code of the test
 * that belongs to no process. Exactly one task runs at a time, until it blocks. Computing takes no
 * simulated time. One queue of timers decides what runs next, so the seed fixes the whole run.
 *
 * Code runs in one of two contexts. A task may block. A timer's callback, and the code that calls
 * sim_run, must not.
 *
 * A program reaches the outside only through functions that the simulator replaces:
 *   - For the C library, or a function of DSN, write SIM_SEAM below the replacement. Only the
 *     programs are redirected, so the simulator's own calls reach the real function.
 *   - For another library, such as libevent, RocksDB or gRPC, define the function under its own
 *     name. The simulator's own calls then reach the replacement too.
 *
 * The machine's state is global and is never freed: fork a child for each seed. */
#ifndef TESTS_SYSTEM_MACHINE_MACHINE_H
#define TESTS_SYSTEM_MACHINE_MACHINE_H

#include <time.h>

#include "common/format/base.h"
#include "tests/sim/random.h"

/* Sends the programs' calls of `name` to `replacement`, a function of the same type in this file.
 * The build finds the seams in the simulator's objects, so no list needs an edit. */
#define SIM_SEAM(name, replacement)                                 \
    extern __typeof__(name) seam_of_##name __asm__("__wrap_" #name) \
        __attribute__((alias(#replacement)))

/* The same for `__name`, which the C library declares only in a fortified build. */
#define SIM_FORTIFIED_SEAM(name, replacement)                                \
    extern __typeof__(replacement) seam_of_##name __asm__("__wrap___" #name) \
        __attribute__((alias(#replacement)))

struct event_base;
struct sim_host;
struct sim_process;
struct sim_task;

typedef void sim_callback(void *argument);

/* ---- the run --------------------------------------------------------------------------------- */

#define SIM_EXIT_FAILED 4

/* Loads the programs, NAME.so, of a directory. Call it once, before any fork. NULL: the directory
 * `programs` of the build. */
void sim_load_programs(const char *directory);
const char *sim_programs_directory(void);

/* Sets the seed. Call it once, before anything below. */
void sim_init(uint64_t seed);

/* Promises that no kernel will check a pre-block, so its signatures may be cheap too. Call it
 * before the first is signed. */
void sim_run_without_kernels(void);

/* Runs `main` as a task, and the machine with it, until `main` returns. */
void sim_run(sim_callback *main, void *argument);

/* Reports a violated promise: prints the time and the text, calls the hook, and ends the real
 * process with SIM_EXIT_FAILED. The machine calls it too, for a deadlock and when a program aborts
 * or crashes. */
_Noreturn void sim_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
void sim_on_failure(void (*hook)(const char *text));

/* Ends the real process with this code, after it has saved the programs' coverage counters. */
_Noreturn void sim_exit(int code);

/* A generator that depends only on the seed and the purpose. The caller keeps it. */
struct random sim_random(const char *purpose);

/* A hash of all that happened: every timer's time, and all bytes that were logged, sent or written.
 * Two runs of a seed must end with the same. */
uint64_t sim_hash(void);
void sim_hash_add(const void *data, size_t len);

/* calloc that cannot fail. */
void *sim_allocate(size_t size);

/* ---- time ------------------------------------------------------------------------------------ */

#define SIM_MS     UINT64_C(1000)
#define SIM_SECOND UINT64_C(1000000)
#define SIM_NEVER  UINT64_MAX

/* Microseconds since the start of the run. Every time and delay here has this unit. */
uint64_t sim_now(void);

/* What clock_gettime shows to the current process. Every clock advances as sim_now does. */
uint64_t sim_clock_us(clockid_t clock);

/* Timers fire in the order of their times, and then in the order in which they were set. */
struct sim_timer {
    sim_callback *callback;
    void *argument;
    size_t position; /* private; 0 while the timer is not set */
};

/* Sets or moves the timer. A time in the past means now, and SIM_NEVER cancels. */
void sim_timer_set(struct sim_timer *timer, uint64_t time);

/* A timer that cannot be cancelled. */
void sim_after(uint64_t delay, sim_callback *callback, void *argument);

/* ---- tasks ----------------------------------------------------------------------------------- */

/* Starts a task. It is a thread of `process`, and pauses and dies with it. NULL: of no process. */
void sim_task_start(struct sim_process *process, sim_callback *main, void *argument);

void sim_sleep(uint64_t delay);

/* Tasks that wait for something. All zero is empty. A task that dies leaves the queue. */
struct sim_waiters {
    struct sim_task *first;
    struct sim_task *last;
};

/* Blocks until a wake (true) or the deadline (false). The task resumes a few microseconds after
 * the wake, so test the condition again. */
bool sim_wait(struct sim_waiters *waiters, uint64_t deadline);
void sim_wake_one(struct sim_waiters *waiters);
void sim_wake_all(struct sim_waiters *waiters);

/* Runs the callback in the next turn of a process's event loop, or never if the loop is freed
 * first. libevent's own event_new, event_add and event_active also work from any context. */
void sim_loop_post(struct event_base *base, sim_callback *callback, void *argument);

/* ---- hosts and the network ------------------------------------------------------------------- */

#define SIM_HOSTS_MAX 128u

/* `address` is IPv4, as "10.0.0.1". The name resolves to it. */
struct sim_host *sim_host_create(const char *name, const char *address, uint64_t disk_bytes);
const char *sim_host_name(const struct sim_host *host);
const char *sim_host_address(const struct sim_host *host);

/* The host with this name or address, as `from` sees it: 127.0.0.1, 0.0.0.0 and localhost are
 * `from` itself. NULL if there is none. */
struct sim_host *sim_host_find(struct sim_host *from, const char *name_or_address);

/* Kills the host's processes, and its disk loses what was not synced. Peers get no notice: their
 * connections are reset when they next send. A process may be spawned again at once. */
void sim_host_cut_power(struct sim_host *host);

/* Sets the distance of the host's wall clock from the true time. */
void sim_host_skew_clock(struct sim_host *host, int64_t skew);

/* Draws the delay of one packet. SIM_NEVER while that direction is cut. Sockets keep what they
 * cannot deliver, and try again every SIM_RETRANSMIT. */
#define SIM_RETRANSMIT (200 * SIM_MS)
uint64_t sim_network_delay(const struct sim_host *from, const struct sim_host *to);

/* One direction. A delay is `least` plus an exponential part with the mean `jitter`. The default is
 * 200 and 50 microseconds, and a tenth of that inside a host. */
void sim_network_set_delay(struct sim_host *from,
                           struct sim_host *to,
                           uint64_t least,
                           uint64_t jitter);
void sim_network_set_cut(struct sim_host *from, struct sim_host *to, bool is_cut);

/* Resets every stream socket between the two hosts. */
void sim_network_reset(struct sim_host *one, struct sim_host *other);

/* ---- processes ------------------------------------------------------------------------------- */

#define SIM_RUNNING (-1)

/* Starts the program argv[0], such as "dsn-node", with a copy of the NULL-terminated arguments. Its
 * working directory is "/", and its input and environment are empty. The handle stays valid for the
 * whole run. */
struct sim_process *sim_spawn(struct sim_host *host, const char *const *argv);

/* Starts a process whose main function is the simulator's own code. */
struct sim_process *sim_spawn_function(struct sim_host *host,
                                       const char *name,
                                       sim_callback *main,
                                       void *argument);

/* Before the process first runs: sets a variable of its environment, or its standard input. */
void sim_process_set_variable(struct sim_process *process, const char *name, const char *value);
void sim_process_set_input(struct sim_process *process, struct bytes input);

/* As kill(2). SIGKILL ends the process at once, and SIGSTOP and SIGCONT pause and resume it. */
void sim_process_signal(struct sim_process *process, int signal);

/* SIM_RUNNING, the exit code, or 128 plus the signal that ended it. */
int sim_process_status(const struct sim_process *process);

/* Blocks until the process ends or the deadline passes. Returns the status. */
int sim_process_wait(struct sim_process *process, uint64_t deadline);

/* All that it wrote to stdout, and to stderr. Valid until the process runs again. */
const char *sim_process_output(const struct sim_process *process);
const char *sim_process_log(const struct sim_process *process);

/* Calls the hook for each line that any process writes to stderr. The line has no newline. */
void sim_on_log(void (*hook)(struct sim_process *process, const char *line));

/* The process of the running task. NULL in a timer's callback and in a task of no process. */
struct sim_process *sim_process_current(void);
struct sim_host *sim_process_host(const struct sim_process *process);
const char *sim_process_name(const struct sim_process *process);
bool sim_process_is_paused(const struct sim_process *process);

/* Calls the hook when the process ends, after its tasks are gone. The hook must not block. The
 * process's heap stays readable, but its stacks and globals do not. */
void sim_process_on_end(struct sim_process *process, sim_callback *hook, void *argument);

/* In such a hook: the host lost power, so peers must not see connections close. */
bool sim_process_lost_power(const struct sim_process *process);

/* A pointer that belongs to the process and `key`, for the state of a replaced library. NULL at
 * first. Use the address of a static variable as the key. */
void **sim_process_local(struct sim_process *process, const void *key);

#endif
