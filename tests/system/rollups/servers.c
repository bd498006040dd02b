/* The service manager of a rollup's programs. It also checks that they raise no alarm but for a liar, and fail only
 * with that or with their disk. */
#include <signal.h>
#include <stdlib.h>

#include "tests/system/rollups/rollups.h"

#define PERIOD        (100 * SIM_MS)
#define RESTART_DELAY SIM_SECOND

#define LIAR_ALARM    "ALARM: --own-node-url http://" OWN_LIAR_ADDRESS " sent another pre-block"

/* Only the loss of pre-blocks at all members excuses one. */
static void check_rebuilds(const struct server *server, const char *news)
{
    for (const char *line = news; (line = strstr(line, "cannot be rebuilt")) != NULL; line++) {
        const size_t len = strcspn(line, "\n");

        if (memmem(line, len, "--export-url", strlen("--export-url")) == NULL)
            sim_fail("rebuilt: %s: %.*s", sim_host_name(server->host), (int)len, line);
        server->rollup->has_lost_preblocks = true;
    }
}

static void check_log(struct server *server)
{
    static const char *const alarms[] = {"ALARM",
                                         "diverged from the rollup",
                                         "do not decode",
                                         "its results are not L1's",
                                         "the kernel trapped",
                                         "without its certificate; trying again"};
    struct service *service = &server->service;
    const char *news = sim_process_log(service->process) + service->log_read;

    service->log_read += strlen(news);
    const char *caught = server->rollup->was_lied_to ? strstr(news, LIAR_ALARM) : NULL;
    server->has_caught_liar |= caught != NULL;
    check_rebuilds(server, news);
    for (size_t i = 0; i < sizeof alarms / sizeof alarms[0]; i++) {
        const char *found = strstr(news, alarms[i]);

        if (found != NULL && found != caught)
            sim_fail("alarm: %s: %.*s", sim_host_name(server->host), (int)strcspn(found, "\n"),
                     found);
    }
}

static void check_exit(const struct server *server)
{
    const struct sim_process *process = server->service.process;
    const int status = sim_process_status(process);

    if (server->service.down_until > 0 &&
        (status == EXIT_SUCCESS || status == 128 + SIGKILL || status == 128 + SIGTERM))
        return;
    if (status == EXIT_FAILURE && (sim_now() < server->may_fail_until || server->has_caught_liar))
        return;
    sim_fail("exit: %s on %s ended with status %d: %s", sim_process_name(process),
             sim_host_name(server->host), status, command_last_line(process));
}

static void manage(void *argument)
{
    struct server *server = argument;
    struct service *service = &server->service;

    for (;; sim_sleep(PERIOD)) {
        if (service->process != NULL) {
            check_log(server);
            if (sim_process_status(service->process) == SIM_RUNNING) continue;
            check_exit(server);
            /* The operator clears it. An earlier life may have stored it, and been killed before it could say so. */
            if (server->rollup->was_lied_to)
                (void)sim_disk_remove(server->host, SEQUENCER_DIRECTORY "/alarm");
            server->has_caught_liar = false;
            service->process = NULL;
            if (service->down_until == 0) service->down_until = sim_now() + RESTART_DELAY;
        }
        if (sim_now() >= service->down_until)
            *service =
                (struct service){.process = command_start(server->host, server->command(server))};
    }
}

void server_start(struct server *server)
{
    if (server->host != NULL) world_start(manage, server);
}

void server_stop(struct server *server, int signal, uint64_t duration)
{
    struct service *service = &server->service;

    service->down_until = u64_max(service->down_until, world_fault_lasts(duration));
    if (service->process != NULL) sim_process_signal(service->process, signal);
}
