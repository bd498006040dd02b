/* The life of a process: its start, its environment, signals, and its end. */
#include "tests/system/machine/process.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/system/machine/descriptor.h"
#include "tests/system/machine/program.h"

#define FIRST_ID 1000

struct process_local {
    const void *key;
    void *value;
    struct process_local *next;
};

struct signal_delivery {
    sighandler_t handler;
    int signal;
};

static char **current_environment;

struct sim_process *sim_process_current(void)
{
    const struct sim_task *task = task_current();

    return task != NULL ? task->process : NULL;
}

struct sim_process *process_self(void)
{
    struct sim_process *process = sim_process_current();

    CHECK(process != NULL);
    return process;
}

void process_enter(struct sim_process *process)
{
    current_environment = process->variables;
}

static void add_hook(struct process_hook **hooks, sim_callback *callback, void *argument)
{
    struct process_hook *hook = sim_allocate(sizeof *hook);

    *hook = (struct process_hook){callback, argument, *hooks};
    *hooks = hook;
}

/* The newest first. */
static void run_hooks(struct process_hook **hooks)
{
    while (*hooks != NULL) {
        const struct process_hook hook = **hooks;

        free(*hooks);
        *hooks = hook.next;
        hook.callback(hook.argument);
    }
}

/* ---- the end --------------------------------------------------------------------------------- */

void process_end(struct sim_process *process, int status)
{
    struct sim_process **link = &process->host->processes;

    if (process->status != SIM_RUNNING) return;
    process->status = status;
    process->is_paused = false;
    while (*link != process)
        link = &(*link)->next_of_host;
    *link = process->next_of_host;
    for (struct sim_task *task = process->tasks; task != NULL; task = task->next_of_process)
        task_kill(task);
    run_hooks(&process->end_hooks);
    descriptor_close_all(process);
    if (process->copy != NULL) program_release(process->copy);
    sim_hash_add(&status, sizeof status);
    sim_wake_all(&process->waiters);
}

static _Noreturn void exit_at_once(int code)
{
    process_end(process_self(), code & 0xff);
    task_leave_if_ended();
    abort();
}

static _Noreturn void exit_in_order(int code)
{
    run_hooks(&process_self()->exit_hooks);
    stdio_flush(process_self());
    exit_at_once(code);
}

static void call_exit_function(void *argument)
{
    void (**function)(void) = argument;

    (*function)();
    free(function);
}

static int call_at_exit(void (*function)(void))
{
    void (**copy)(void) = sim_allocate(sizeof *copy);

    *copy = function;
    add_hook(&process_self()->exit_hooks, call_exit_function, copy);
    return 0;
}

/* A failed CHECK has logged its condition just before. */
static _Noreturn void fail_on_abort(void)
{
    const struct sim_process *process = process_self();
    const char *log = sim_process_log(process);
    const size_t len = u64_minus(process->log.len, 1);
    const char *newline = memrchr(log, '\n', len);
    const char *line = newline != NULL ? newline + 1 : log;

    sim_fail("%s on %s aborted: %.*s", process->name, process->host->name, (int)(log + len - line),
             line);
}

static _Noreturn void fail_on_assert(const char *condition,
                                     const char *file,
                                     unsigned line,
                                     const char *function)
{
    sim_fail("%s on %s aborted: %s:%u: %s: %s", process_self()->name, process_self()->host->name,
             file, line, function, condition);
}

/* ---- the start ------------------------------------------------------------------------------- */

/* The random streams depend on the host alone, so that a change on one host disturbs no other. */
static struct sim_process *create(struct sim_host *host, const char *name)
{
    struct sim_process *process = sim_allocate(sizeof *process);
    char purpose[256];

    process->name = strdup(name);
    process->host = host;
    process->id = FIRST_ID + (int)host->spawns++;
    process->status = SIM_RUNNING;
    process->umask = 0022;
    (void)snprintf(purpose, sizeof purpose, "schedule of %d on %s", process->id, host->name);
    process->schedule = sim_random(purpose);
    (void)snprintf(purpose, sizeof purpose, "entropy of %d on %s", process->id, host->name);
    process->entropy = sim_random(purpose);
    process->next_of_host = host->processes;
    host->processes = process;
    stdio_open(process);
    return process;
}

static void run_program(void *argument)
{
    struct sim_process *process = argument;
    int count = 0;

    while (process->arguments[count] != NULL)
        count++;
    process->copy = program_take(process->name);
    exit_in_order(program_main(process->copy)(count, process->arguments));
}

struct sim_process *sim_spawn(struct sim_host *host, const char *const *argv)
{
    struct sim_process *process = create(host, argv[0]);
    size_t count = 0;

    while (argv[count] != NULL)
        count++;
    process->arguments = sim_allocate((count + 1) * sizeof *process->arguments);
    for (size_t i = 0; i < count; i++)
        process->arguments[i] = strdup(argv[i]);
    task_start(process, run_program, process);
    return process;
}

static void run_function(void *argument)
{
    struct process_hook *main = argument;

    run_hooks(&main);
    exit_in_order(EXIT_SUCCESS);
}

struct sim_process *sim_spawn_function(struct sim_host *host,
                                       const char *name,
                                       sim_callback *main,
                                       void *argument)
{
    struct sim_process *process = create(host, name);
    struct process_hook *call = NULL;

    add_hook(&call, main, argument);
    task_start(process, run_function, call);
    return process;
}

/* ---- the environment ------------------------------------------------------------------------- */

/* The variable's place, or the free one at the end. */
static char **find_variable(struct sim_process *process, const char *name)
{
    const size_t len = strlen(name);
    char **variable = process->variables;

    while (*variable != NULL && (strncmp(*variable, name, len) != 0 || (*variable)[len] != '='))
        variable++;
    return variable;
}

void sim_process_set_variable(struct sim_process *process, const char *name, const char *value)
{
    char **variable = find_variable(process, name);

    CHECK(variable < process->variables + PROCESS_VARIABLES_MAX);
    CHECK(asprintf(variable, "%s=%s", name, value) > 0);
}

static char *get_variable(const char *name)
{
    char *variable = *find_variable(process_self(), name);

    return variable != NULL ? variable + strlen(name) + 1 : NULL;
}

static int set_variable(const char *name, const char *value, int replaces)
{
    if (replaces || get_variable(name) == NULL)
        sim_process_set_variable(process_self(), name, value);
    return 0;
}

static int unset_variable(const char *name)
{
    for (char **variable = find_variable(process_self(), name); *variable != NULL; variable++)
        variable[0] = variable[1];
    return 0;
}

static pid_t get_id(void)
{
    return process_self()->id;
}

static mode_t swap_umask(mode_t mask)
{
    const mode_t before = process_self()->umask;

    process_self()->umask = mask;
    return before;
}

/* ---- signals --------------------------------------------------------------------------------- */

static void run_handler(void *argument)
{
    const struct signal_delivery delivery = *(struct signal_delivery *)argument;

    free(argument);
    delivery.handler(delivery.signal);
}

static void resume_tasks(struct sim_process *process)
{
    process->is_paused = false;
    for (struct sim_task *task = process->tasks; task != NULL; task = task->next_of_process) {
        if (task->is_due && !task->has_ended) sim_timer_set(&task->timer, sim_now());
    }
}

/* A handler runs as a thread of its own, so no call is ever interrupted. */
static void deliver(struct sim_process *process, int signal)
{
    const sighandler_t handler = process->handlers[signal];

    if (handler == SIG_DFL) {
        process_end(process, 128 + signal);
    } else if (handler != SIG_IGN) {
        struct signal_delivery *delivery = sim_allocate(sizeof *delivery);

        *delivery = (struct signal_delivery){handler, signal};
        task_start(process, run_handler, delivery);
    }
}

void sim_process_signal(struct sim_process *process, int signal)
{
    CHECK(signal > 0 && signal < NSIG);
    if (process->status != SIM_RUNNING) return;
    if (signal == SIGSTOP)
        process->is_paused = true;
    else if (signal == SIGCONT)
        resume_tasks(process);
    else if (!loop_take_signal(process, signal))
        deliver(process, signal);
    task_leave_if_ended();
}

static sighandler_t swap_handler(int signal, sighandler_t handler)
{
    const sighandler_t before = process_self()->handlers[signal];

    process_self()->handlers[signal] = handler;
    return before;
}

static int set_action(int signal, const struct sigaction *action, struct sigaction *ret_before)
{
    CHECK(action != NULL && ret_before == NULL);
    (void)swap_handler(signal, action->sa_handler);
    return 0;
}

/* ---- for the test ---------------------------------------------------------------------------- */

int sim_process_status(const struct sim_process *process)
{
    return process->status;
}

int sim_process_wait(struct sim_process *process, uint64_t deadline)
{
    if (process->status == SIM_RUNNING) (void)sim_wait(&process->waiters, deadline);
    return process->status;
}

struct sim_host *sim_process_host(const struct sim_process *process)
{
    return process->host;
}

const char *sim_process_name(const struct sim_process *process)
{
    return process->name;
}

bool sim_process_is_paused(const struct sim_process *process)
{
    return process->is_paused;
}

bool sim_process_lost_power(const struct sim_process *process)
{
    return process->has_lost_power;
}

void sim_process_on_end(struct sim_process *process, sim_callback *hook, void *argument)
{
    add_hook(&process->end_hooks, hook, argument);
}

void **sim_process_local(struct sim_process *process, const void *key)
{
    struct process_local *local = process->locals;

    while (local != NULL && local->key != key)
        local = local->next;
    if (local == NULL) {
        local = sim_allocate(sizeof *local);
        *local = (struct process_local){.key = key, .next = process->locals};
        process->locals = local;
    }
    return &local->value;
}

SIM_SEAM(__assert_fail, fail_on_assert);
SIM_SEAM(_exit, exit_at_once);
SIM_SEAM(abort, fail_on_abort);
SIM_SEAM(atexit, call_at_exit);
SIM_SEAM(environ, current_environment);
SIM_SEAM(exit, exit_in_order);
SIM_SEAM(getenv, get_variable);
SIM_SEAM(getpid, get_id);
SIM_SEAM(setenv, set_variable);
SIM_SEAM(sigaction, set_action);
SIM_SEAM(signal, swap_handler);
SIM_SEAM(umask, swap_umask);
SIM_SEAM(unsetenv, unset_variable);
