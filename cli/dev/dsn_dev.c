/* dsn dev: starts the programs of plan.h in order, and stops all of them when one ends. */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/ask.h"
#include "cli/committee/petition.h"
#include "cli/dev/accounts.h"
#include "cli/dev/advance.h"
#include "cli/dev/control.h"
#include "cli/dev/election.h"
#include "cli/dev/next_steps.h"
#include "cli/dev/plan.h"
#include "cli/dev/rehearsal.h"
#include "cli/dev/reload.h"
#include "cli/dev/report.h"
#include "cli/dev/rewind.h"
#include "cli/dsn.h"
#include "common/clock.h"
#include "common/log.h"

#define POLL_US_MIN      2000u /* a pause grows by an eighth, from each new wait on */
#define POLL_US_MAX      50000u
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
    size_t dispensable; /* the first so many may end: a governance can replace the committee */
    uint32_t pause_us;
    uint64_t deadline_us; /* of the start, or of a reload */
    char urls[3][ADDRESS_TEXT_BYTES_MAX];
    struct running running;
    struct report *report;
    bool is_reporting;        /* in every wait */
    struct dev_stamp settled; /* the last run of the sequencer whose state was waited for */
    int control;              /* listens; -1: not yet */
    int rewinder;             /* the connection of the dsn rewind that is being served, or -1 */
    uint64_t rewound_to;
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

static bool is_warning(const char *line)
{
    return strstr(line, " WARN ") != NULL || strstr(line, " ERROR ") != NULL;
}

/* About --setup or --kernel. */
static bool is_about_a_flag(const char *line)
{
    return strstr(line, " WARN --") != NULL;
}

/* What the kernel has written, and the begin and the end of a reload. The rest stays in sequencer.log. */
static bool is_for_the_author(const char *line)
{
    return is_warning(line) || log_is_on(LOG_LEVEL_DEBUG) ||
           (strstr(line, " INFO kernel: ") != NULL &&
            strstr(line, " INFO kernel: compil") == NULL) ||
           strstr(line, " INFO migration: ") != NULL ||
           strstr(line, " INFO sequencer: a new kernel ") != NULL ||
           strstr(line, " INFO sequencer: API on port ") != NULL;
}

static bool is_never(const char *line)
{
    (void)line;
    return false;
}

static void report_news(struct dev *dev)
{
    child_forward_log(&dev->services[dev->workspace.nodes].child,
                      dev->plan.kernel[0] != '\0' ? is_for_the_author : is_never);
    report_step(dev->report);
}

static void doze(struct dev *dev)
{
    (void)usleep(dev->pause_us);
    dev->pause_us = (uint32_t)u64_min(dev->pause_us + dev->pause_us / 8, POLL_US_MAX);
}

/* Fails after a signal, or when a service has ended. */
static enum status check_services(struct dev *dev, struct error_line *error)
{
    if (is_stopping) return error_line_set(error, ERR_IO, "interrupted");
    for (size_t i = 0; i < dev->count; i++)
        if (!child_is_running(&dev->services[i].child) && i >= dev->dispensable)
            return child_explain(&dev->services[i].child, error);
    if (dev->is_reporting) report_news(dev);
    return OK;
}

/* One step of every wait. */
static enum status pause_and_check(struct dev *dev, struct error_line *error)
{
    doze(dev);
    return check_services(dev, error);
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

    dev->pause_us = POLL_US_MIN;
    for (int code; (code = ask_code(service, path, &reason)) != 200;) {
        if (strstr(reason.text, REMOVED_TEXT) != NULL) break;
        const enum status status = pause_and_check(dev, error);

        if (status != OK) return status;
        if (clock_now_us() >= dev->deadline_us)
            return error_line_set(error, ERR_IO, "not ready within %s: %s (log: %s)",
                                  dev->is_reporting ? PLAN_TIMEOUT_TEXT : "--timeout", reason.text,
                                  service->child.log_path);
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
static void stop_services(struct dev *dev, size_t first, int signal)
{
    const uint64_t deadline_us = clock_now_us() + STOP_TIMEOUT_US;

    dev->pause_us = POLL_US_MIN;
    for (size_t i = first; i < dev->count; i++)
        child_signal(&dev->services[i].child, signal);
    while (dev->count > first) {
        struct child *child = &dev->services[--dev->count].child;

        while (child_is_running(child) && clock_now_us() < deadline_us)
            doze(dev);
        child_close(child);
    }
}

static enum status run_command(struct dev *dev, struct child *child, struct error_line *error)
{
    enum status status = child_start(child, error);

    while (status == OK && child_is_running(child))
        status = pause_and_check(dev, error);
    if (status == OK && child->wait_status != 0) status = child_explain(child, error);
    if (status == OK && child->shows_output) child_forward_log(child, NULL);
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
    const bool is_rewound = rewind_is_prepared(workspace);
    enum status status = is_rewound ? rewind_apply(workspace, error) : OK;

    if (status != OK) return status;
    workspace->has_no_stores = workspace->is_new || is_rewound;
    status = workspace->is_new ? create_committee(dev, error)
                               : workspace_set_ports(workspace, dev->plan.port_base, error);

    if (status != OK) return status;
    for (uint32_t node = 1; node <= workspace->nodes; node++) {
        struct service *service = &dev->services[dev->count++];

        service->http = plan_node(&service->child, &dev->plan, workspace, node);
    }
    status = start_services(dev, 0, error);
    if (status == OK && is_rewound) status = rewind_finish(workspace, error);
    if (status == OK && !workspace->is_new) fetch_handovers(workspace);
    return status == OK ? workspace_complete(workspace, error) : status;
}

static enum status run_for_rehearsal(void *dev, struct child *child, struct error_line *error)
{
    return run_command(dev, child, error);
}

static enum status take_pause(void *dev, struct error_line *error)
{
    return pause_and_check(dev, error);
}

/* The members know it. After a rewind, the observer's archive fills again from the start. */
static uint64_t last_ordered(const struct dev *dev)
{
    uint64_t last = running_last_preblock(&dev->running);

    for (size_t i = dev->dispensable; i < dev->workspace.nodes; i++) {
        struct error_line ignored; /* the next pause finds a member that has ended */
        json_t *status = probe(&dev->services[i], "/status", &ignored).json;

        last =
            u64_max(last, (uint64_t)json_integer_value(json_object_get(status, "preblock_index")));
        json_decref(status);
    }
    return last;
}

/* Whether the observer has that pre-block, and the state after it. */
static bool has_reached(const struct dev *dev, uint64_t index, struct error_line *reason)
{
    const uint64_t archived = running_last_preblock(&dev->running);
    char path[sizeof STATE_PROBE + 64];

    if (archived < index) {
        (void)error_line_set(reason, ERR_IO, "the observer has pre-block %" PRIu64 " of %" PRIu64,
                             archived, index);
        return false;
    }
    (void)snprintf(path, sizeof path, STATE_PROBE "&timeout_ms=500&after=%" PRIu64, index);
    return ask_code(&dev->services[dev->count - 1], path, reason) == 200;
}

static enum status rehearse(struct dev *dev, struct error_line *error)
{
    const struct rehearsal rehearsal = {&dev->plan,        &dev->workspace, last_ordered(dev),
                                        run_for_rehearsal, take_pause,      dev};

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

    if (status != OK) return status;
    const uint64_t last = last_ordered(dev);

    while (status == OK && !has_reached(dev, last, &reason)) {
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

static enum status settle(struct dev_stamp *ret_run, void *context, struct error_line *error)
{
    struct dev *dev = context;
    enum status status = OK;

    if (dev->is_reporting) dev->deadline_us = clock_now_us() + dev->plan.timeout;
    while (status == OK && reload_disturbs(&dev->running, dev->settled)) {
        if (reload_state(&dev->running) != RELOAD_PENDING) {
            const struct dev_stamp run = reload_run(&dev->running);

            status = wait_for_state(dev, &dev->services[dev->count - 1], error);
            if (status == OK) dev->settled = run;
        } else if (clock_now_us() < dev->deadline_us) {
            status = pause_and_check(dev, error);
        } else {
            status = error_line_set(error, ERR_IO, "%s was not loaded within " PLAN_TIMEOUT_TEXT,
                                    dev->plan.kernel);
        }
    }
    *ret_run = dev->settled;
    return status;
}

/* ---- the network is ready -------------------------------------------------------------------- */

static void describe_running(struct dev *dev, const struct service *observer)
{
    plan_urls(dev->urls[0], dev->urls[1], &dev->plan);
    address_format(dev->urls[2], &observer->http);
    dev->running = (struct running){&dev->plan,
                                    &dev->workspace,
                                    {"rollup node", dev->urls[0], "", "", ASK_TIMEOUT_US},
                                    {"sequencer", dev->urls[1], "", "", ASK_TIMEOUT_US},
                                    {"observer", dev->urls[2], "", "", ASK_TIMEOUT_US},
                                    take_pause,
                                    settle,
                                    dev};
}

static enum status fund(const struct dev *dev, const json_t *rollup, struct error_line *error)
{
    if (!dev->plan.is_funded) return OK;
    if (accounts_can_fund(rollup)) return accounts_fund(&dev->running, rollup, error);
    log_warn("dev: --funded: no account is funded; expected an application that takes calls of tz1 "
             "or ethereum wallets");
    return OK;
}

/* Only the URL goes to stdout, so that a script can wait for that line. */
static enum status announce(struct dev *dev, struct error_line *error)
{
    const struct server *observer = &dev->running.observer;
    struct error_line ignored; /* without an answer, the next steps are those of any kernel */
    json_t *rollup = ask(observer, "/v1/rollup", NULL, &ignored);
    json_t *tables = ask(observer, "/v1/tables", NULL, &ignored);
    const bool is_first = dev->rewinder < 0;

    if (is_first)
        log_info("dev: %s a committee of %u in %s; sequencer on port %u, rollup node on port %u; "
                 "Ctrl-C stops them",
                 dev->workspace.is_new ? "created" : "resumed", dev->workspace.nodes,
                 dev->workspace.path, dev->plan.sequencer_port, dev->plan.rollup_port);
    dev->report = report_new(&dev->running);
    report_step(dev->report);
    const enum status status = is_first || dev->rewound_to == 0 ? fund(dev, rollup, error) : OK;

    if (status == OK && is_first) {
        next_steps_log(&dev->running, rollup, tables);
        dev_election_log_steps(&dev->plan, &dev->workspace);
        dev->control = control_listen(dev->plan.rollup_port);
        if (dev->control < 0)
            log_warn("dev: dsn advance and dsn rewind will not work: %s", strerror(errno));
        printf("http://%s\n", observer->url);
        (void)fflush(stdout);
    }
    json_decref(rollup);
    json_decref(tables);
    return status;
}

static void answer_rewinder(struct dev *dev)
{
    struct error_line line;
    char time[ADVANCE_TIME_BYTES];

    (void)error_line_set(&line, OK, "returned to pre-block %" PRIu64 "; the time is %s",
                         dev->rewound_to, advance_time_text(time));
    log_info("dev: %s", line.text);
    control_answer(dev->rewinder, OK, &line);
    dev->rewinder = -1;
}

/* A rewind that is prepared gets its answer when the network is ready again. */
static void take_request(struct dev *dev)
{
    struct control_request request;
    struct error_line line;
    struct dev_stamp run;
    const int connection = control_accept(&request, dev->control);

    if (connection < 0) return;
    dev->pause_us = POLL_US_MIN;
    enum status status = settle(&run, dev, &line);

    /* Who gives up during that wait, or behind another request, does not expect an effect later. */
    if (status == OK && control_is_abandoned(connection))
        status = error_line_set(&line, ERR_IO, "interrupted");
    if (status == OK)
        status = request.kind == CONTROL_REWIND
                     ? rewind_prepare(&dev->running, request.number, &line)
                     : advance_run(&dev->running, request.number, &line);
    if (status == OK && request.kind == CONTROL_REWIND) {
        dev->rewinder = connection;
        dev->rewound_to = request.number;
        return;
    }
    report_step(dev->report);
    control_answer(connection, status, &line);
}

/* OK: a rewind is prepared. */
static enum status serve(struct dev *dev, struct error_line *error)
{
    struct service *sequencer = &dev->services[dev->count++];
    struct service *observer = &dev->services[dev->count++];
    struct dev_stamp run;

    sequencer->http = plan_sequencer(&sequencer->child, &dev->plan, &dev->workspace);
    observer->http = plan_observer(&observer->child, &dev->plan, &dev->workspace);
    describe_running(dev, observer);
    enum status status = start_services(dev, dev->workspace.nodes, error);
    if (status == OK && dev->plan.upgrade_to[0] != '\0') status = rehearse(dev, error);
    if (status == OK) status = settle(&run, dev, error);
    if (status != OK) return status;
    child_forward_log(&sequencer->child, is_about_a_flag);
    if (dev->plan.governance[0] != '\0') dev->dispensable = dev->workspace.nodes;
    status = announce(dev, error);
    if (status == OK && dev->rewinder >= 0) answer_rewinder(dev);
    dev->is_reporting = true;
    while (status == OK && dev->rewinder < 0) {
        (void)poll(&(struct pollfd){.fd = dev->control, .events = POLLIN}, 1, POLL_US_MAX / 1000);
        status = check_services(dev, error);
        if (status == OK) take_request(dev);
    }
    dev->is_reporting = false;
    report_free(dev->report);
    return status;
}

/* From the start of the members to their stop. Returns as `serve`. */
static enum status run_network(struct dev *dev, struct error_line *error)
{
    dev->dispensable = 0;
    dev->deadline_us = clock_now_us() + dev->plan.timeout;
    enum status status = start_committee(dev, error);
    if (status == OK) status = add_namespace(dev, error);
    if (status == OK) status = open_election(dev, error);
    if (status == OK) status = serve(dev, error);
    stop_services(dev, dev->workspace.nodes, SIGTERM);
    stop_services(dev, 0, status == OK ? SIGKILL : SIGTERM); /* a rewind deletes their stores */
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
    status = dev_election_settle(&dev->plan, &dev->workspace, error);
    if (status == OK) status = plan_check_ports(&dev->plan, &dev->workspace, error);
    if (status == OK) status = advance_open_clock(&dev->plan, &dev->workspace, error);
    while (status == OK && (status = run_network(dev, error)) == OK && !is_stopping)
        status = workspace_reload(&dev->workspace, error);
    if (is_stopping) status = OK;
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

    dev.control = dev.rewinder = -1;
    dev.pause_us = POLL_US_MIN;
    ignore_submit_level();
    const int code = config_start(&dev.plan, NULL, &plan_program, argc, argv);

    if (code != CONFIG_RUN) return code;
    const enum status status = run(&dev, argv, &error);
    config_free(&dev.plan, &plan_program);
    return status == OK ? EXIT_SUCCESS : dsn_fail(plan_program.name, &error, status);
}
