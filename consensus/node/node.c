#include "consensus/node/node.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/supervisor.h"
#include "consensus/core/core.h"
#include "consensus/node/internal.h"
#include "consensus/node/pacing/processors.h"

void node_stop(struct node *node, enum status result, const char *why)
{
    if (node->stopping) return;
    node->stopping = true;
    node->result = result;
    if (result == OK)
        log_info("node: stopping: %s", why);
    else
        log_error("node: stopping: %s", why);
    event_base_loopbreak(node->base);
}

/* ---- requests of the gRPC thread ------------------------------------------------------------- */

static void on_api(evutil_socket_t fd, short what, void *context)
{
    struct node *node = context;
    struct api_request *request;
    int taken = 0;

    (void)fd;
    (void)what;
    api_drain_fd(node->api);
    while (!node->stopping && (request = api_take(node->api)) != NULL) {
        switch (request->kind) {
        case API_REQUEST_BATCH:
            submissions_add(node, request);
            request = NULL;
            break;
        case API_REQUEST_WANT:
            exports_want(node->exports, request->index, request->certified);
            break;
        }
        api_request_free(request);
        if (++taken == TAKE_MAX) {
            event_active(node->api_in, EV_READ, 0);
            break;
        }
    }
}

/* ---- housekeeping ---------------------------------------------------------------------------- */

static void on_bridge(void *node)
{
    struct epoch *epoch = epochs_present(node);

    if (epoch != NULL) epoch_feed(epoch, &(struct core_event){.kind = CORE_EVENT_TIMER});
}

uint64_t node_stretched_beat_us(const struct node *node)
{
    const uint32_t doublings = node->tempo.doublings;

    return doublings > 0 ? node->options.parameters.beat_us << doublings : 0;
}

bool node_prechecks(const struct node *node)
{
    return node->precheck != NULL &&
           (node->options.precheck == PRECHECK_ALWAYS || node->tempo.is_ample);
}

static void keep_tempo(struct node *node)
{
    api_set_share(node->api, node->tempo.share_bytes);
    if (tempo_note(&node->tempo, clock_now_us(), tempo_waited_us()))
        api_set_slower(node->api, node->tempo.doublings);
}

/* Once a second. */
static void on_housekeeping(evutil_socket_t fd, short what, void *context)
{
    struct node *node = context;

    (void)fd;
    (void)what;
    keep_tempo(node);
    bridge_watch_ask(&node->bridge, node->base);
    for (struct epoch *epoch = node->oldest; epoch != NULL; epoch = epoch->next)
        if (epoch->core != NULL) epoch_turn(epoch);
    retention_turn(node);
    epochs_wake(node);
    node_publish(node);
}

static void on_publishing(evutil_socket_t fd, short what, void *context)
{
    (void)fd;
    (void)what;
    node_publish(context);
}

static void on_signal(evutil_socket_t fd, short what, void *context)
{
    (void)what;
    node_stop(context, OK, fd == SIGTERM ? "SIGTERM" : "SIGINT");
}

static void on_hangup(evutil_socket_t fd, short what, void *context)
{
    (void)fd;
    (void)what;
    node_access_reload(context);
}

/* ---- life ------------------------------------------------------------------------------------ */

/* gRPC does not say why it cannot listen: the system does. True when `address` is the reason. */
static bool explain_address(char *ret_error, const char *field, const char *text)
{
    struct address address;
    struct error_line error;
    int fd;

    if (address_parse(&address, text) != OK) return false;
    const enum status status = address_listen(&fd, &address, &error);
    if (status == OK) (void)close(fd);
    if (status == ERR_IO) snprintf(ret_error, NODE_ERROR_BYTES, "%s: %.450s", field, error.text);
    return status == ERR_IO;
}

static enum status open_api(struct node *node, char *ret_error)
{
    struct api_options *options = &node->options.api;

    const enum status status = api_open(&node->api, options);

    if (status == OK || explain_address(ret_error, "export_listen", options->export_address) ||
        explain_address(ret_error, "transactions_listen", options->transactions_address))
        return status;
    snprintf(ret_error, NODE_ERROR_BYTES,
             "export_listen, transactions_listen: cannot serve on %s and %s: %s",
             options->export_address, options->transactions_address, status_text(status));
    return status;
}

static struct event *add_event(struct node *node, int fd, short what, event_callback_fn callback)
{
    struct event *event = event_new(node->base, fd, what, callback, node);
    CHECK(event != NULL);
    if (fd >= 0) event_add(event, NULL);
    return event;
}

static void open_events(struct node *node)
{
    const struct timeval second = {1, 0};

    node->api_in = add_event(node, api_fd(node->api), EV_READ | EV_PERSIST, on_api);
    node->signals[0] = add_event(node, SIGTERM, EV_SIGNAL | EV_PERSIST, on_signal);
    node->signals[1] = add_event(node, SIGINT, EV_SIGNAL | EV_PERSIST, on_signal);
    /* Without files to read again a hangup ends the process, as it always did. */
    if (!server_access_is_open(&node->access) || supervisor_is_there())
        node->signals[2] = add_event(node, SIGHUP, EV_SIGNAL | EV_PERSIST, on_hangup);
    node->housekeeping = event_new(node->base, -1, EV_PERSIST, on_housekeeping, node);
    event_add(node->housekeeping, &second);
    node->publishing = evtimer_new(node->base, on_publishing, node);
}

static void open_parts(struct node *node)
{
    const struct exports_options exports = {.api = node->api,
                                            .next = history_next,
                                            .read = history_read,
                                            .repair = history_repair,
                                            .context = node};

    node->tickets = tickets_open(node->api);
    node->exports = exports_open(&exports);
    node->transfer = transfer_open(node);
    node->bridge = (struct bridge_watch){.node = node->options.bridge_node,
                                         .path = node->options.bridge_log,
                                         .prefix = node->options.rollup_prefix,
                                         .committee = &node->network->first.committee,
                                         .on_more = on_bridge,
                                         .context = node};
    backlog_open(node);
    node->hold = hold_open(node->base, node->options.retain_for, node->options.retain_for_count);
    hold_expect(node->hold, &node->network->first.committee);
    if (node->options.precheck == PRECHECK_ALWAYS ||
        (node->options.precheck == PRECHECK_AUTO && processors_has_second()))
        node->precheck = precheck_open();
}

/* By default timers go by a clock that ticks every few milliseconds, which is as long as a round may take. */
static struct event_base *open_base(void)
{
    struct event_config *config = event_config_new();
    struct event_base *base;

    CHECK(config != NULL);
    event_config_set_flag(config, EVENT_BASE_FLAG_PRECISE_TIMER);
    base = event_base_new_with_config(config);
    CHECK(base != NULL);
    event_config_free(config);
    event_base_priority_init(base, 2);
    return base;
}

enum status node_open(struct node **ret_node, char *ret_error, const struct node_options *options)
{
    struct node *node = calloc(1, sizeof *node);
    enum status status;

    CHECK(node != NULL);
    node->options = *options;
    node->network = options->network;
    node->entry = options->entry;
    node->started_us = clock_now_us();
    node->base = open_base();
    node->board = snapshot_board_new();
    CHECK(pthread_mutex_init(&node->dag_lock, NULL) == 0);
    CHECK(pthread_mutex_init(&node->stores_lock, NULL) == 0);
    signing_open(node);
    status = node_access_open(node, ret_error);
    if (status == OK) status = epochs_open(node, ret_error);
    if (status == OK) status = knocks_open(node, ret_error);
    if (status == OK) status = open_api(node, ret_error);
    if (status == OK) {
        open_parts(node);
        open_events(node);
        node_publish(node);
        status = node_http_open(node, ret_error);
    }
    if (status == OK) node_announce(node);
    if (status == OK) status = epochs_start(node, ret_error);
    if (status != OK) {
        node_close(node);
        return status;
    }
    keep_tempo(node);
    node->supervisor = supervisor_open(node->base);
    *ret_node = node;
    return OK;
}

enum status node_run(struct node *node)
{
    if (!node->stopping) event_base_dispatch(node->base);
    return node->result;
}

bool node_restarts(const struct node *node)
{
    return node->restarts;
}

void node_close(struct node *node)
{
    if (node == NULL) return;
    node->stopping = true;
    supervisor_close(node->supervisor);
    if (node->api != NULL) api_stop(node->api);
    if (node->tickets != NULL) tickets_stop(node->tickets);
    submissions_refuse(node);
    http_server_close(node->http);
    gate_close(node->gate);
    for (struct epoch *epoch = node->oldest; epoch != NULL; epoch = epoch->next)
        epoch_stop(epoch);
    api_close(node->api);
    signer_caller_close(&node->receipts);
    timer_free(node->api_in);
    timer_free(node->housekeeping);
    timer_free(node->publishing);
    timer_free(node->signals[0]);
    timer_free(node->signals[1]);
    timer_free(node->signals[2]);
    epochs_close(node);
    tickets_close(node->tickets);
    exports_close(node->exports);
    transfer_close(node->transfer);
    bridge_watch_close(&node->bridge);
    backlog_close(node);
    hold_close(node->hold);
    precheck_close(node->precheck);
    pthread_mutex_destroy(&node->stores_lock);
    server_access_close(&node->access);
    snapshot_board_free(node->board);
    pthread_mutex_destroy(&node->dag_lock);
    event_base_free(node->base);
    free(node);
}
