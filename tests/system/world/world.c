/* The world's main: `world draw SEED STEPS` and `world normalize PLAN` print a plan, and `world run PLAN` runs one. */
#include "tests/system/world/world.h"

#include <stdarg.h>
#include <stdlib.h>

#include "tests/system/programs/limits.h"
#include "tests/system/world/checkers/checkers.h"
#include "tests/system/world/clients.h"
#include "tests/system/world/operator.h"
#include "tests/system/world/stand_in.h"
#include "tests/system/world/steps.h"

#define POLL       (100 * SIM_MS)
#define TEXT_BYTES 1024u

struct world world;

void world_note(const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    (void)vfprintf(stderr, format, arguments);
    va_end(arguments);
    (void)fputc('\n', stderr);
}

void world_start(sim_callback *main, void *argument)
{
    sim_task_start(sim_process_current(), main, argument);
}

uint64_t world_fault_lasts(uint64_t duration)
{
    world.faults_end = u64_max(world.faults_end, sim_now() + duration);
    return sim_now() + duration;
}

void world_keep_waiting(uint64_t since, const char *format, ...)
{
    char what[TEXT_BYTES];
    va_list arguments;

    if (sim_now() < u64_max(since, world.faults_end) + PATIENCE) {
        sim_sleep(POLL);
        return;
    }
    va_start(arguments, format);
    (void)vsnprintf(what, sizeof what, format, arguments);
    va_end(arguments);
    sim_fail("progress: %s", what);
}

void world_wait(const struct step *step)
{
    sim_sleep(step_value(step, "ms") * SIM_MS);
}

/* Lets the faults end, stops the traffic, and checks all that must hold then. */
void world_rest(const struct step *step)
{
    (void)step;
    while (world.background_steps > 0 || sim_now() < world.faults_end)
        sim_sleep(POLL);
    clients_pause_traffic(true);
    checkers_at_pause();
    stand_ins_resume();
    checkers_at_rest();
    clients_pause_traffic(false);
}

static void run_in_background(void *argument)
{
    const struct step *step = argument;

    sim_sleep(step_value(step, "after_ms") * SIM_MS);
    world_note("%s", step->line);
    step->kind->run(step);
    world.background_steps--;
}

static void start_network(void)
{
    if (world.namespaces_count > 0) return;
    limits_segment_bytes = world.settings.segment_bytes;
    operator_create_network();
    clients_start();
}

static void run_step(struct step *step)
{
    if (step->kind->mode != STEP_SETTING)
        start_network();
    else if (world.namespaces_count > 0)
        sim_fail("plan: %s: expected it before the other steps", step->line);
    if (step->kind->mode == STEP_BACKGROUND) {
        world.background_steps++;
        world_start(run_in_background, step);
        return;
    }
    if (step->kind->mode != STEP_SETTING) world_note("%s", step->line);
    step->kind->run(step);
}

static void run_plan(char *plan)
{
    world.host = sim_process_host(sim_process_current());
    settings_set_defaults();
    world.has_sequencers = strstr(plan, "payments") != NULL;
    if (!world.has_sequencers) sim_run_without_kernels();
    while (plan != NULL) {
        struct step *step = sim_allocate(sizeof *step);

        if (step_parse(step, strsep(&plan, "\n"))) run_step(step);
    }
    start_network();
    world_note("the plan has ended");
    world_rest(NULL);
    printf("epochs %" PRIu64 ", namespaces %u, ", world.epoch + 1, world.namespaces_count);
    checkers_report(stdout);
}

int main(int argc, char **argv)
{
    if (argc == 4 && strcmp(argv[1], "draw") == 0) {
        plan_draw(stdout, strtoull(argv[2], NULL, 10), strtoull(argv[3], NULL, 10));
        return EXIT_SUCCESS;
    }
    if (argc == 3 && strcmp(argv[1], "normalize") == 0) {
        plan_normalize(stdout, argv[2]);
        return EXIT_SUCCESS;
    }
    CHECK(argc == 3 && strcmp(argv[1], "run") == 0);
    run_plan(argv[2]);
    return EXIT_SUCCESS;
}
