/* Among honest members, no program raises an alarm, and none exits with an error unless its disk or its signer fails. */
#include <signal.h>
#include <stdlib.h>

#include "common/config/config.h"
#include "tests/system/world/checkers/checkers.h"

static void on_log(const struct machine *machine, const char *line)
{
    static const char *const alarms[] = {"than ours", "signed with our key", "two certificates",
                                         "ordering record", "the last pre-block is missing"};

    for (size_t i = 0; i < sizeof alarms / sizeof alarms[0]; i++)
        if (strstr(line, alarms[i]) != NULL) sim_fail("alarm: %s: %s", machine->name, line);
}

/* A node does not log that another member has signed twice or wrongly. It only counts that, for monitoring/alerts.yml. */
static void on_metrics(const struct machine *machine, const char *metrics)
{
    static const char *const counters[] = {"dsn_refused_total{reason=\"EQUIVOCATION\"}",
                                           "dsn_refused_total{reason=\"SIGNATURE\"}"};

    for (size_t i = 0; i < sizeof counters / sizeof counters[0]; i++) {
        const char *line = strstr(metrics, counters[i]);

        if (line == NULL || strtod(line + strlen(counters[i]), NULL) > 0)
            sim_fail("alarm: %s: %s is not 0", machine->name, counters[i]);
    }
}

/* One member cannot keep the others from ordering more than it may delete. Two can. */
static bool stops_for_space(const struct machine *machine, const struct service *service)
{
    static const struct machine *only;
    const char *line = command_last_line(service->process);

    if (!machine->has_small_disk || (strstr(line, "the disk is nearly full") == NULL &&
                                     strstr(line, "let the rollups catch up") == NULL))
        return false;
    if (only == NULL) only = machine;
    return only == machine;
}

static void on_service_exit(const struct machine *machine, const struct service *service)
{
    const int status = sim_process_status(service->process);
    const bool was_stopped = service->down_until > 0;

    /* SIGTERM ends a node at once if it has not yet set its handler. */
    if (was_stopped &&
        (status == EXIT_SUCCESS || status == 128 + SIGKILL || status == 128 + SIGTERM))
        return;
    if (status == EXIT_SUCCESS && machine->is_leaving) return;
    if ((status == EXIT_FAILURE || status == EXIT_USAGE) && machine->is_rotten) return;
    if (status == EXIT_FAILURE && stops_for_space(machine, service)) return;
    if (status == EXIT_FAILURE && sim_now() < machine->may_fail_until) return;
    sim_fail("exit: %s on %s ended with status %d: %s", sim_process_name(service->process),
             machine->name, status, command_last_line(service->process));
}

static void report(FILE *out)
{
    uint32_t checkpoint_starts = 0;

    for (uint32_t i = 0; i < machines_count; i++)
        checkpoint_starts += machines[i].checkpoint_starts;
    fprintf(out, "checkpoint starts %u, ", checkpoint_starts);
}

const struct checker health_checker = {.on_log = on_log,
                                       .on_metrics = on_metrics,
                                       .on_exit = on_service_exit,
                                       .report = report};
