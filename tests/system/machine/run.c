/* The run as a whole: its seed, its hash, and how it fails. */
#include <execinfo.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "tests/system/machine/process.h"
#include "tests/system/machine/program.h"

#define FAILURE_BYTES_MAX  2048
#define SIGNAL_STACK_BYTES (256u * 1024u)
#define FRAMES_MAX         48

static uint64_t run_seed;
static uint64_t run_hash;
static void (*failure_hook)(const char *text);

void *sim_allocate(size_t size)
{
    void *memory = calloc(1, size > 0 ? size : 1);

    CHECK(memory != NULL);
    return memory;
}

/* ---- hashes and random streams --------------------------------------------------------------- */

static uint64_t mix(uint64_t hash, uint64_t word)
{
    hash = (hash ^ word) * UINT64_C(0x9e3779b97f4a7c15);
    return hash ^ hash >> 29;
}

static uint64_t hash_bytes(uint64_t hash, const uint8_t *data, size_t len)
{
    for (uint64_t word; len >= sizeof word; data += sizeof word, len -= sizeof word) {
        memcpy(&word, data, sizeof word);
        hash = mix(hash, word);
    }
    for (size_t i = 0; i < len; i++)
        hash = mix(hash, data[i]);
    return hash;
}

void sim_hash_add(const void *data, size_t len)
{
    run_hash = hash_bytes(run_hash, data, len);
}

uint64_t sim_hash(void)
{
    return run_hash;
}

struct random sim_random(const char *purpose)
{
    return random_make(run_seed, hash_bytes(0, (const uint8_t *)purpose, strlen(purpose)));
}

/* ---- ending ---------------------------------------------------------------------------------- */

void sim_on_failure(void (*hook)(const char *text))
{
    failure_hook = hook;
}

void sim_exit(int code)
{
    (void)fflush(stdout);
    program_unload_all();
    _exit(code);
}

void sim_fail(const char *format, ...)
{
    void (*const hook)(const char *) = failure_hook;
    char text[FAILURE_BYTES_MAX];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    (void)fflush(stdout);
    fprintf(stderr, "FAILED at %.6f s: %s\n", (double)sim_now() / 1e6, text);
    failure_hook = NULL; /* it may fail too */
    if (hook != NULL) hook(text);
    sim_exit(SIM_EXIT_FAILED);
}

static void on_crash(int signal)
{
    const struct sim_process *process = sim_process_current();
    void *frames[FRAMES_MAX];

    backtrace_symbols_fd(frames, backtrace(frames, FRAMES_MAX), STDERR_FILENO);
    if (process == NULL) sim_fail("the simulator crashed: %s", strsignal(signal));
    sim_fail("%s on %s crashed: %s", process->name, process->host->name, strsignal(signal));
}

/* On a stack of its own, because a task's may have overflowed. */
static void catch_crashes(void)
{
#ifdef __SANITIZE_ADDRESS__
    static const int signals[] = {SIGABRT}; /* the sanitizer says more about the others */
#else
    static const int signals[] = {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV};
#endif
    const stack_t stack = {.ss_sp = sim_allocate(SIGNAL_STACK_BYTES),
                           .ss_size = SIGNAL_STACK_BYTES};
    const struct sigaction action = {.sa_handler = on_crash,
                                     .sa_flags = (int)(SA_ONSTACK | SA_RESETHAND)};

    CHECK(sigaltstack(&stack, NULL) == 0);
    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++)
        CHECK(sigaction(signals[i], &action, NULL) == 0);
}

/* ---- running --------------------------------------------------------------------------------- */

void sim_init(uint64_t seed)
{
    run_seed = seed;
    catch_crashes();
}

void sim_run(sim_callback *main, void *argument)
{
    const struct sim_task *task = task_start(NULL, main, argument);

    while (!task->has_ended) {
        if (!timer_fire_next()) sim_fail("deadlock: every task waits, and no timer is set");
    }
}
