/* dsn dev: starts the programs of plan.h in order, and stops all of them when one ends. */
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/ask.h"
#include "cli/committee/petition.h"
#include "cli/dev/election.h"
#include "cli/dev/next_steps.h"
#include "cli/dev/plan.h"
#include "cli/dev/rehearsal.h"
#include "cli/dsn.h"
#include "common/clock.h"
#include "common/log.h"

#define POLL_US          50000u
#define PROBE_TIMEOUT_US 2000000u
#define ASK_TIMEOUT_US   30000000u /* of a request that is not repeated */
#define STOP_TIMEOUT_US  10000000u /* from SIGTERM to SIGKILL */
#define NOTICE_AFTER_US  15000000u /* a start that takes longer says what it waits for */
#define STALL_US         15000000u /* without a further pre-block in the state */

#define STATE_PROBE      "/v1/state?path=/index"

/* In /readyz of a node whose member was removed. It is never ready again, but still serves its pre-blocks. */
#define REMOVED_TEXT "no member of the present committee"

struct service {
    struct child child;
    struct address http;
};

struct dev {
    struct plan plan;
    struct workspace workspace;
    struct service services[WORKSPACE_NODES_MAX + 2]; /* nodes, sequencer, observer */
    size_t count;
    size_t dispensable;   /* the first so many may end: a governance can replace the committee */
    uint64_t deadline_us; /* of the start */
};

static volatile sig_atomic_t is_stopping;

static void on_signal(int number)
{
    (void)number;
    is_stopping = 1;
}

static void take_signals(void)
{
    (void)signal(SIGINT, on_signal);
    (void)signal(SIGTERM, on_signal);
    if (signal(SIGHUP, on_signal) == SIG_IGN) (void)signal(SIGHUP, SIG_IGN); /* nohup */
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGCHLD, SIG_DFL);
}

/* One step of every wait. Fails after a signal, or when a service has ended. */
static enum status pause_and_check(struct dev *dev, struct error_line *error)
{
    (void)usleep(POLL_US);
    if (is_stopping) return error_line_set(error, ERR_IO, "interrupted");
    for (size_t i = 0; i < dev->count; i++)
        if (!child_is_running(&dev->services[i].child) && i >= dev->dispensable)
            return child_explain(&dev->services[i].child, error);
    return OK;
}

static struct answer probe(const struct service *service,
                           const char *path,
                           struct error_line *reason)
{
    char url[ADDRESS_TEXT_BYTES_MAX];
    const struct server server = {service->child.name, url, "", "", PROBE_TIMEOUT_US};
    struct answer answer;

    address_format(url, &service->http);
    answer.json = ask_with_code(&answer.code, &server, path, NULL, reason);
    return answer;
}

/* 0 without an answer. */
static int ask_code(const struct service *service, const char *path, struct error_line *reason)
{
    const struct answer answer = probe(service, path, reason);

    json_decref(answer.json);
    return answer.code;
}

/* Until it answers a GET of `path` with 200. */
static enum status wait_for(struct dev *dev,
                            const struct service *service,
                            const char *path,
                            struct error_line *error)
{
    uint64_t notice_us = clock_now_us() + NOTICE_AFTER_US;
    struct error_line reason = {""};

    for (int code; (code = ask_code(service, path, &reason)) != 200;) {
        if (strstr(reason.text, REMOVED_TEXT) != NULL) break;
        const enum status status = pause_and_check(dev, error);

        if (status != OK) return status;
        if (clock_now_us() >= dev->deadline_us)
            return error_line_set(error, ERR_IO, "not ready within --timeout: %s (log: %s)",
                                  reason.text, service->child.log_path);
        if (clock_now_us() < notice_us) continue;
        if (code == 0) /* it does not listen yet */
            log_info("dev: %s is still starting (log: %s)", service->child.name,
                     service->child.log_path);
        else
            log_info("dev: waiting for %s (log: %s)", reason.text, service->child.log_path);
        notice_us = UINT64_MAX;
    }
    return OK;
}

static enum status wait_for_services(struct dev *dev, size_t first, struct error_line *error)
{
    enum status status = OK;

    for (size_t i = first; status == OK && i < dev->count; i++)
        status = wait_for(dev, &dev->services[i], "/readyz", error);
    return status;
}

/* Starts the services from `first` on, and waits until they are ready. */
static enum status start_services(struct dev *dev, size_t first, struct error_line *error)
{
    enum status status = OK;

    for (size_t i = first; status == OK && i < dev->count; i++)
        status = child_start(&dev->services[i].child, error);
    return status == OK ? wait_for_services(dev, first, error) : status;
}

/* Stops the services from `first` on. */
static void stop_services(struct dev *dev, size_t first)
{
    const uint64_t deadline_us = clock_now_us() + STOP_TIMEOUT_US;

    for (size_t i = first; i < dev->count; i++)
        child_signal(&dev->services[i].child, SIGTERM);
    while (dev->count > first) {
        struct child *child = &dev->services[--dev->count].child;

        while (child_is_running(child) && clock_now_us() < deadline_us)
            (void)usleep(POLL_US);
        child_close(child);
    }
}

static enum status run_command(struct dev *dev, struct child *child, struct error_line *error)
{
    enum status status = child_start(child, error);

    while (status == OK && child_is_running(child))
        status = pause_and_check(dev, error);
    if (status == OK && child->wait_status != 0) status = child_explain(child, error);
    if (status == OK && child->shows_output) child_forward_log(child, stderr, "");
    child_close(child);
    return status;
}

static enum status create_committee(struct dev *dev, struct error_line *error)
{
    struct child child;

    plan_committee(&child, &dev->plan, &dev->workspace);
    return run_command(dev, &child, error);
}

static bool has_namespace(const struct dev *dev)
{
    static struct network network; /* large */
    const struct committee *start;
    struct error_line ignored; /* the commands of the motion report the same problem */
    const bool found =
        network_load(&network, dev->workspace.committee_path, &ignored) == OK &&
        namespace_start(&start, &network, (namespace_t)dev->plan.namespace, &ignored) == OK;

    network_close(&network);
    return found;
}

/* `child` writes the motion. Every node's offline key then signs it. */
static enum status pass_motion(struct dev *dev, struct child *child, struct error_line *error)
{
    enum status status = run_command(dev, child, error);

    for (uint32_t step = 1; status == OK && step <= dev->workspace.nodes + 1; step++) {
        plan_motion(child, &dev->plan, &dev->workspace, step, NULL);
        status = run_command(dev, child, error);
    }
    return status;
}

static enum status add_namespace(struct dev *dev, struct error_line *error)
{
    struct child child;

    if (dev->plan.namespace == 0 || has_namespace(dev)) return OK;
    plan_motion(&child, &dev->plan, &dev->workspace, 0, NULL);
    enum status status = pass_motion(dev, &child, error);
    /* The motion of an interrupted start may have passed meanwhile. */
    if (status != OK && !is_stopping && has_namespace(dev)) status = OK;
    return status == OK ? wait_for_services(dev, 0, error) : status;
}

static enum status open_election(struct dev *dev, struct error_line *error)
{
    struct child child;

    if (dev->plan.seats == 0 || dev_election_is_open(&dev->workspace)) return OK;
    dev_election_motion(&child, &dev->plan, &dev->workspace);
    enum status status = pass_motion(dev, &child, error);
    if (status != OK && !is_stopping && dev_election_is_open(&dev->workspace)) status = OK;
    return status == OK ? wait_for_services(dev, 0, error) : status;
}

/* The new rollup finds past upgrades in the handovers beside committee.json. A command that was given a copy of that file has
 * not written them there. */
static void fetch_handovers(const struct workspace *workspace)
{
    static struct petition petition; /* large */
    struct error_line ignored;       /* the sequencer reports the same problem */

    petition.path = workspace->committee_path;
    if (network_load(&petition.network, petition.path, &ignored) == OK)
        (void)petition_update(&petition, &ignored);
    network_close(&petition.network);
}

static enum status start_committee(struct dev *dev, struct error_line *error)
{
    struct workspace *workspace = &dev->workspace;
    enum status status = workspace->is_new
                             ? create_committee(dev, error)
                             : workspace_set_ports(workspace, dev->plan.port_base, error);

    if (status != OK) return status;
    for (uint32_t node = 1; node <= workspace->nodes; node++) {
        struct service *service = &dev->services[dev->count++];

        service->http = plan_node(&service->child, &dev->plan, workspace, node);
    }
    status = start_services(dev, 0, error);
    if (status == OK && !workspace->is_new) fetch_handovers(workspace);
    return status == OK ? workspace_complete(workspace, error) : status;
}

/* Only the URL goes to stdout, so that a script can wait for that line. */
static void announce(const struct dev *dev, const struct service *observer)
{
    char text[ADDRESS_TEXT_BYTES_MAX];
    const struct server server = {observer->child.name, text, "", "", ASK_TIMEOUT_US};
    struct error_line ignored; /* without an answer, the next steps are those of any kernel */

    address_format(text, &observer->http);
    json_t *rollup = ask(&server, "/v1/rollup", NULL, &ignored);
    json_t *tables = ask(&server, "/v1/tables", NULL, &ignored);

    log_info("dev: %s a committee of %u in %s; sequencer on port %u, rollup node on port %u; "
             "Ctrl-C stops them",
             dev->workspace.is_new ? "created" : "resumed", dev->workspace.nodes,
             dev->workspace.path, dev->plan.sequencer_port, dev->plan.rollup_port);
    next_steps_log(&dev->plan, text, rollup, tables);
    dev_election_log_steps(&dev->plan, &dev->workspace);
    json_decref(rollup);
    json_decref(tables);
    printf("http://%s\n", text);
    (void)fflush(stdout);
}

static enum status run_for_rehearsal(void *dev, struct child *child, struct error_line *error)
{
    return run_command(dev, child, error);
}

static enum status pause_for_rehearsal(void *dev, struct error_line *error)
{
    return pause_and_check(dev, error);
}

/* 0 without an answer. */
static uint64_t last_preblock(const struct service *observer)
{
    struct error_line ignored;
    json_t *status = probe(observer, "/v1/status", &ignored).json;
    const json_int_t last =
        json_integer_value(json_object_get(json_object_get(status, "archive"), "last"));

    json_decref(status);
    return (uint64_t)last;
}

static enum status rehearse(struct dev *dev,
                            const struct service *observer,
                            struct error_line *error)
{
    const struct rehearsal rehearsal = {
        &dev->plan,        &dev->workspace,     last_preblock(observer),
        run_for_rehearsal, pause_for_rehearsal, dev};

    return rehearsal_run(&rehearsal, error);
}

/* A sequencer is ready when it takes submissions, which is before it serves the state. The state of a resumed network then
 * still lacks the last pre-blocks. A kernel that never applies them must not keep its author from the network. */
static enum status wait_for_state(struct dev *dev,
                                  const struct service *observer,
                                  struct error_line *error)
{
    struct error_line reason = {""}, before = {""};
    enum status status = wait_for(dev, observer, STATE_PROBE, error);
    uint64_t stall_us = 0;
    char path[sizeof STATE_PROBE + 64];

    if (status != OK) return status;
    (void)snprintf(path, sizeof path, STATE_PROBE "&timeout_ms=500&after=%" PRIu64,
                   last_preblock(observer));
    while (status == OK && ask_code(observer, path, &reason) != 200) {
        if (strcmp(reason.text, before.text) != 0) stall_us = clock_now_us() + STALL_US;
        before = reason;
        if (clock_now_us() >= u64_min(stall_us, dev->deadline_us)) {
            log_warn("dev: the state does not catch up: %s", reason.text);
            break;
        }
        status = pause_and_check(dev, error);
    }
    return status;
}

/* Returns only on a failure or a signal. */
static enum status serve(struct dev *dev, struct error_line *error)
{
    struct service *sequencer = &dev->services[dev->count++];
    struct service *observer = &dev->services[dev->count++];

    sequencer->http = plan_sequencer(&sequencer->child, &dev->plan, &dev->workspace);
    observer->http = plan_observer(&observer->child, &dev->plan, &dev->workspace);
    enum status status = start_services(dev, dev->workspace.nodes, error);
    if (status == OK && dev->plan.upgrade_to[0] != '\0') status = rehearse(dev, observer, error);
    if (status == OK) status = wait_for_state(dev, observer, error);
    if (status != OK) return status;
    child_forward_log(&sequencer->child, stderr, " WARN --"); /* about --setup or --kernel */
    if (dev->plan.governance[0] != '\0') dev->dispensable = dev->workspace.nodes;
    announce(dev, observer);
    /* The sequencer's log tells an author whether a changed kernel was loaded. */
    while ((status = pause_and_check(dev, error)) == OK)
        child_forward_log(&sequencer->child, dev->plan.kernel[0] != '\0' ? stderr : NULL, "");
    return status;
}

static enum status run(struct dev *dev, char *const *argv, struct error_line *error)
{
    take_signals();
    enum status status = plan_check_flags(&dev->plan, argv, error);
    if (status == OK && dev->plan.upgrade_to[0] != '\0')
        status = rehearsal_prepare(&dev->plan, error);
    if (status == OK)
        status = workspace_open(&dev->workspace, dev->plan.data_dir, dev->plan.nodes, error);
    if (status != OK) return status;
    dev->deadline_us = clock_now_us() + dev->plan.timeout;
    status = dev_election_settle(&dev->plan, &dev->workspace, error);
    if (status == OK) status = plan_check_ports(&dev->plan, dev->workspace.nodes, error);
    if (status == OK) status = start_committee(dev, error);
    if (status == OK) status = add_namespace(dev, error);
    if (status == OK) status = open_election(dev, error);
    if (status == OK) status = serve(dev, error);
    if (is_stopping) status = OK;
    stop_services(dev, dev->workspace.nodes);
    stop_services(dev, 0);
    workspace_close(&dev->workspace);
    return status;
}

/* One environment often serves several commands, and DSN_LEVEL has other values for dsn submit. */
static void ignore_submit_level(void)
{
    const char *level = getenv("DSN_LEVEL");

    for (size_t i = 0; level != NULL && wrap_levels[i] != NULL; i++)
        if (strcmp(level, wrap_levels[i]) == 0) return;
    (void)unsetenv("DSN_LEVEL");
}

int dsn_dev(int argc, char **argv)
{
    static struct dev dev; /* large */
    struct error_line error = {""};

    ignore_submit_level();
    const int code = config_start(&dev.plan, NULL, &plan_program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const enum status status = run(&dev, argv, &error);
    config_free(&dev.plan, &plan_program);
    return status == OK ? EXIT_SUCCESS : dsn_fail(plan_program.name, &error, status);
}
