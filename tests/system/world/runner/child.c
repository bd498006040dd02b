/* One run of the world, in a child process. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/system/world/runner/runner.h"
#include "tests/system/world/world.h"

/* A program that loops without blocking never lets simulated time pass. */
#define CPU_SECONDS_MAX 600u

static struct outcome *shared; /* with the parent */
static enum trace trace_level;
static uint64_t time_max;

static void on_log(struct sim_process *process, const char *line)
{
    const bool is_world = strcmp(sim_process_name(process), "world") == 0;

    if (trace_level < (is_world && line[0] != ' ' ? TRACE_STEPS : TRACE_LOGS)) return;
    printf("%9.3f  ", (double)sim_now() / SIM_SECOND);
    if (!is_world)
        printf("  %s %s: ", sim_host_name(sim_process_host(process)), sim_process_name(process));
    puts(line);
    (void)fflush(stdout); /* a signal may end the run */
}

static void note_end(const char *text)
{
    (void)snprintf(shared->text, sizeof shared->text, "%s", text);
    shared->simulated_us = sim_now();
    shared->hash = sim_hash();
}

static void run_world(void *arguments)
{
    struct sim_process *process =
        sim_spawn(sim_host_create("world", WORLD_ADDRESS, 1024 * MIB), arguments);
    const int status = sim_process_wait(process, time_max);

    if (status == SIM_RUNNING) sim_fail("endless: the plan has not ended");
    if (status != EXIT_SUCCESS) sim_fail("the world has failed");
    note_end(sim_process_output(process));
}

static _Noreturn void be_child(uint64_t seed, const char **arguments)
{
    /* This fails only under a lower limit. */
    (void)setrlimit(RLIMIT_CPU, &(struct rlimit){CPU_SECONDS_MAX, CPU_SECONDS_MAX});
    if (trace_level == TRACE_NOTHING) CHECK(freopen("/dev/null", "w", stderr) != NULL);
    sim_init(seed);
    sim_on_log(on_log);
    sim_on_failure(note_end);
    sim_run(run_world, arguments);
    sim_exit(EXIT_SUCCESS);
}

static void run(struct outcome *ret, uint64_t seed, const char **arguments)
{
    struct rusage usage;
    int status;

    shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    CHECK(shared != MAP_FAILED && fflush(stdout) == 0);
    const pid_t child = fork();
    if (child == 0) be_child(seed, arguments);
    CHECK(child > 0 && wait4(child, &status, 0, &usage) == child);
    *ret = *shared;
    CHECK(munmap(shared, sizeof *shared) == 0);
    ret->has_failed = status != 0;
    ret->cpu_us = (uint64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * SIM_SECOND +
                  (uint64_t)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
    if (WIFSIGNALED(status))
        (void)snprintf(ret->text, sizeof ret->text, "signal: %s", strsignal(WTERMSIG(status)));
}

char *child_draw(uint64_t seed, uint64_t steps_max)
{
    char seed_text[24], steps_text[24];
    struct outcome outcome;

    (void)snprintf(seed_text, sizeof seed_text, "%" PRIu64, seed);
    (void)snprintf(steps_text, sizeof steps_text, "%" PRIu64, steps_max);
    trace_level = TRACE_STEPS;
    time_max = RUN_TIME_MAX;
    run(&outcome, seed, (const char *[]){"world", "draw", seed_text, steps_text, NULL});
    CHECK(!outcome.has_failed && strlen(outcome.text) + 1 < sizeof outcome.text);
    return strdup(outcome.text);
}

char *child_normalize(const char *plan)
{
    struct outcome outcome;

    trace_level = TRACE_NOTHING;
    time_max = RUN_TIME_MAX;
    run(&outcome, 0, (const char *[]){"world", "normalize", plan, NULL});
    return strdup(outcome.has_failed || strlen(outcome.text) + 1 == sizeof outcome.text
                      ? plan
                      : outcome.text);
}

void child_run(struct outcome *ret, const char *plan, enum trace trace, uint64_t simulated_us_max)
{
    const bool has_seed = strncmp(plan, "seed ", strlen("seed ")) == 0;

    trace_level = trace;
    time_max = simulated_us_max;
    run(ret, has_seed ? strtoull(plan + strlen("seed "), NULL, 10) : 0,
        (const char *[]){"world", "run", plan, NULL});
}
