#include "cli/kernel/wrap_report.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/log.h"

/* Compiling cannot be interrupted, and a guest decides how long it takes. */
#define PACE_CPU_SECONDS 120u
#define PACE_DATA_BYTES  ((rlim_t)4 << 30)

/* Until it reads a transaction, a guest has Tezos' limit of steps, which takes about an hour. */
#define RUN_CPU_SECONDS 5u

/* A kernel from this size on takes long enough for a word about it. */
#define SLOW_BYTES 500000u

/* The default of dsn-node's --batch-delay-max. */
#define DEFAULT_DELAY_MS 16u

static void print_imports(const struct wrap_imports *imports)
{
    printf("the guest imports:%s", imports->count == 0 ? " nothing" : "");
    for (size_t i = 0; i < imports->count; i++)
        printf(" %.*s", (int)imports->names[i].len, imports->names[i].data);
    printf("\n");
}

static void print_inbox_differences(const struct wrap_request *request)
{
    if ((request->flags & WRAPPED_ISOLATE) != 0)
        printf("  inbox: a level has one transaction, one transfer, or one direct message. An idle "
               "network makes none.\n");
    else
        printf("  inbox: a level has one pre-block's transactions, one transfer, or direct "
               "messages. An idle network makes none.\n"
               "  traps: a level that traps after several transactions is undone, and they get a "
               "new level in smaller groups.\n");
    if (request->level_seconds > 0)
        printf("  level numbers: they rise every %u s as on L1, so several levels can have the "
               "same.\n    A guest that expects consecutive numbers needs --level count.\n",
               request->level_seconds);
    else
        printf("  level numbers: they rise with every level, up to 375 times as fast as L1's. "
               "Timeouts in levels shrink.\n");
}

static void print_differences(const struct wrap_imports *imports,
                              const struct wrap_request *request)
{
    const bool has_reveal = wrap_has_import(imports, "reveal");

    printf("differences from L1:\n");
    if (wrap_has_import(imports, "read_input")) print_inbox_differences(request);
    if (wrap_has_import(imports, "write_output"))
        printf("  outbox: a message leaves in a later L1 level, so a level and index that the "
               "guest stores do not find it.\n");
    if (wrap_has_import(imports, "__internal_store_get_hash"))
        printf("  store_get_hash: it returns another hash than Tezos', which changes with every "
               "write of the guest.\n");
    if (wrap_has_import(imports, "store_get_nth_key"))
        printf("  store_get_nth_key: Octez and a sequencer may list keys in different orders, so "
               "the guest must not depend on that.\n");
    if (has_reveal || wrap_has_import(imports, "reveal_preimage"))
        printf("  preimages: every rollup node and sequencer needs their files. Whoever may name a "
               "preimage can stop the rollup.\n");
    if (has_reveal) printf("  DAL: the guest gets no slots, and every page is empty.\n");
    printf("  limits: a run ends after %" PRIu64
           " steps for each transaction, or when it recurses too deeply.\n"
           "    Such a transaction is dropped without any effect. Try the guest's heaviest input, "
           "and raise --steps if it needs more.\n",
           request->steps);
}

/* ---- the pace -------------------------------------------------------------------------------- */

/* SIGPROF ends the process. */
static void limit_run(void)
{
    (void)setitimer(ITIMER_PROF, &(struct itimerval){.it_value.tv_sec = RUN_CPU_SECONDS}, NULL);
}

static void print_sample(struct bytes wrapped)
{
    struct wrap_sample sample;
    struct error_line error;

    if (wrap_sample(&sample, wrapped, limit_run, &error) != OK) {
        printf("pace: not measured: %s\n", error.text);
        return;
    }
    const uint64_t delay_ms = wrap_sample_delay_ms(&sample, wrapped.len);

    printf("pace: a level with one message took %s%" PRIu64 " run%s and %" PRIu64 " steps\n",
           sample.is_finished ? "" : "at least ", sample.runs, sample.runs == 1 ? "" : "s",
           sample.work);
    if (sample.traps > 0)
        printf("  the guest trapped or reached a limit there, so real levels may differ\n");
    if (delay_ms <= DEFAULT_DELAY_MS)
        printf("  Octez keeps up with such levels at the default --batch-delay-max of %ums\n",
               DEFAULT_DELAY_MS);
    else
        printf("  Octez keeps up with such levels if the members have --batch-delay-max %" PRIu64
               "ms or more\n",
               delay_ms);
}

static _Noreturn void measure_in_child(struct bytes wrapped)
{
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    (void)setrlimit(RLIMIT_CPU, &(struct rlimit){PACE_CPU_SECONDS, PACE_CPU_SECONDS});
#ifndef __SANITIZE_ADDRESS__ /* it maps terabytes */
    (void)setrlimit(RLIMIT_DATA, &(struct rlimit){PACE_DATA_BYTES, PACE_DATA_BYTES});
#endif
    log_set_level(LOG_LEVEL_WARN);
    print_sample(wrapped);
    _exit(fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE);
}

static void print_pace(struct bytes wrapped)
{
    int status = 0;

    (void)fflush(stdout);
    if (wrapped.len >= SLOW_BYTES)
        fprintf(stderr,
                "dsn kernel wrap: the file is written; compiling it to measure the pace, for at "
                "most %u s of CPU (--no-pace skips this)\n",
                PACE_CPU_SECONDS);
    const pid_t child = fork();

    if (child == 0) measure_in_child(wrapped);
    if (child < 0 || waitpid(child, &status, 0) < 0)
        printf("pace: not measured: %s\n", strerror(errno));
    else if (WIFSIGNALED(status) && WTERMSIG(status) == SIGPROF)
        printf("pace: not measured: with one message, a run of the guest took more than %u s of "
               "CPU, so it may loop\n",
               RUN_CPU_SECONDS);
    else if (!WIFEXITED(status))
        printf("pace: not measured within %u s of CPU and %u GiB; a sequencer must compile the "
               "kernel too, so try dsn kernel compile\n",
               PACE_CPU_SECONDS, (unsigned)(PACE_DATA_BYTES >> 30));
}

/* ---- the report ------------------------------------------------------------------------------ */

static void print_next(const struct wrap_report *report)
{
    if ((report->request.flags & WRAPPED_LEAVE) != 0)
        printf("next: install %s by the guest's own upgrade; it needs no packing\n",
               report->output);
    else
        printf("next: dsn kernel pack --kernel %s --committee committee.json --output packed.wasm "
               "--installer pages\n",
               report->output);
}

void wrap_report_print(const struct wrap_report *report)
{
    struct wrap_imports imports;

    wrap_list_imports(&imports, report->guest);
    printf("%s: %zu bytes, from a guest of %zu\n", report->output, report->wrapped.len,
           report->guest.len);
    if ((report->request.flags & WRAPPED_LEAVE) == 0 &&
        report->wrapped.len + report->guest.len > WRAP_BYTES_MAX)
        printf("warning: with --leave this guest would be too large, so leaving DSN would take a "
               "smaller one\n");
    print_imports(&imports);
    print_differences(&imports, &report->request);
    if (report->measures_pace) print_pace(report->wrapped);
    print_next(report);
}
