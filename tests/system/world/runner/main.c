/* system: runs seeds or a plan of the whole-system simulation. See tests/system/world/README.md. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/config/config.h"
#include "tests/system/world/runner/runner.h"

#define PLAN_BYTES_MAX (64u * 1024u)

struct options {
    uint64_t seed, count, steps;
    uint64_t cpu, shrink;
    char *plan, *programs;
    uint32_t trace;
    bool print, twice, keep_going;
};

#define FIELD(member) .offset = offsetof(struct options, member)

static const char *const trace_choices[] = {"nothing", "steps", "logs", NULL};

static const struct config_field fields[] = {
    {"seed", CONFIG_U64, FIELD(seed), "1", 0, 0, NULL, "first seed", 0},
    {"count", CONFIG_U64, FIELD(count), "1", 1, 0, NULL, "number of seeds", 0},
    {"cpu", CONFIG_DURATION, FIELD(cpu), "0us", 0, 0, NULL,
     "run seeds for this CPU time, instead of --count", 0},
    {"steps", CONFIG_U64, FIELD(steps), "24", 0, 100, NULL, "most steps in a seed's plan", 0},
    {"plan", CONFIG_STRING, FIELD(plan), "", 0, 0, NULL,
     "file with a plan to run, instead of seeds", 0},
    {"print", CONFIG_BOOL, FIELD(print), "false", 0, 0, NULL, "only print the plans", 0},
    {"trace", CONFIG_CHOICE, FIELD(trace), "nothing", 0, 0, trace_choices,
     "print each step, or also the programs' logs", 0},
    {"twice", CONFIG_BOOL, FIELD(twice), "false", 0, 0, NULL,
     "run each plan twice, and fail if the runs differ", 0},
    {"shrink", CONFIG_DURATION, FIELD(shrink), "1m", 0, 0, NULL,
     "CPU time for shrinking a failed plan", 0},
    {"keep_going", CONFIG_BOOL, FIELD(keep_going), "false", 0, 0, NULL,
     "go on after a failure, without shrinking it", 0},
    {"programs", CONFIG_STRING, FIELD(programs), "", 0, 0, NULL,
     "directory of the programs' shared objects; empty: the build's", 0},
};

static const struct config_program program = {
    .name = "system",
    .about =
        "Runs DSN's programs on simulated machines, injects faults, and checks their promises.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

struct totals {
    uint64_t runs, failures, simulated_us, cpu_us;
};

static void show_shrunk(const char *plan, const struct outcome *failure, uint64_t cpu_us)
{
    char *small = shrink(plan, failure, cpu_us);
    struct outcome outcome;

    printf("\nThis plan fails too. Save it, and run it with --plan FILE --trace logs.\n\n%s\n",
           small);
    child_run(&outcome, small, TRACE_STEPS, RUN_TIME_MAX);
    free(small);
}

static void run_plan(struct totals *totals, const char *plan, const struct options *options)
{
    struct outcome outcome, again;

    child_run(&outcome, plan, (enum trace)options->trace, RUN_TIME_MAX);
    if (options->twice && !outcome.has_failed) {
        child_run(&again, plan, TRACE_NOTHING, RUN_TIME_MAX);
        outcome.has_failed = again.hash != outcome.hash;
        if (outcome.has_failed)
            (void)snprintf(outcome.text, sizeof outcome.text, "two runs differ");
    }
    printf("%.*s: %s%s%s%.0f s in %.2f CPU s, hash %016" PRIx64 "\n", (int)strcspn(plan, "\n"),
           plan, outcome.has_failed ? "FAILED: " : "", outcome.text,
           outcome.has_failed ? "; at " : "", (double)outcome.simulated_us / SIM_SECOND,
           (double)outcome.cpu_us / SIM_SECOND, outcome.hash);
    totals->runs++;
    totals->failures += outcome.has_failed;
    totals->simulated_us += outcome.simulated_us;
    totals->cpu_us += outcome.cpu_us;
    if (outcome.has_failed && !options->keep_going && options->shrink > 0)
        show_shrunk(plan, &outcome, options->shrink);
}

static void run_seeds(struct totals *totals, const struct options *options)
{
    for (uint64_t i = 0; options->cpu > 0 ? totals->cpu_us < options->cpu : i < options->count;
         i++) {
        char *plan = child_draw(options->seed + i, options->steps);

        if (options->print)
            puts(plan);
        else
            run_plan(totals, plan, options);
        free(plan);
        if (totals->failures > 0 && !options->keep_going) return;
    }
}

static int run_file(struct totals *totals, const struct options *options)
{
    struct text_file file;
    struct error_line error;

    if (text_file_read(&file, options->plan, PLAN_BYTES_MAX, false, &error) != OK) {
        fprintf(stderr, "system: --plan: %s\n", error.text);
        return EXIT_USAGE;
    }
    run_plan(totals, file.text, options);
    text_file_free(&file);
    return totals->failures > 0 ? SIM_EXIT_FAILED : EXIT_SUCCESS;
}

int main(int argc, char **argv)
{
    static struct options options;
    struct totals totals = {0};
    const int code = config_start(&options, NULL, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    sim_load_programs(options.programs[0] != '\0' ? options.programs : NULL);
    if (options.plan[0] != '\0') return run_file(&totals, &options);
    run_seeds(&totals, &options);
    if (totals.runs > 0)
        printf("%" PRIu64 " runs, %" PRIu64 " failed, %.0f simulated s in %.1f CPU s\n",
               totals.runs, totals.failures, (double)totals.simulated_us / SIM_SECOND,
               (double)totals.cpu_us / SIM_SECOND);
    return totals.failures > 0 ? SIM_EXIT_FAILED : EXIT_SUCCESS;
}
