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
#include "common/hangup.h"
#include "common/supervisor.h"
#include "common/timer.h"
#include "consensus/core/core.h"
#include "consensus/node/access.h"
#include "consensus/node/disk.h"
#include "consensus/node/internal.h"
#include "consensus/node/preblocks/loss.h"
#include "consensus/node/preblocks/retention.h"
#include "consensus/node/status/http.h"

/* ---- requests of the gRPC thread ------------------------------------------------------------- */

static void on_api(evutil_socket_t fd, short what, void *context)
{
    struct node *node = context;
    struct api_request *request;
    int taken = 0;

    (void)fd;
    (void)what;
    api_drain_fd(node->runtime.api);
    while (!node->runtime.stopping && (request = api_take(node->runtime.api)) != NULL) {
        switch (request->kind) {
        case API_REQUEST_BATCH:
            submissions_add(node->submissions, request);
            request = NULL;
            break;
        case API_REQUEST_WANT:
            exports_want(node->history.exports, request->index, request->certified);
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

static void on_bridge(void *context)
{
    const struct node *node = context;
    struct epoch *epoch = epochs_present(&node->epochs);

    /* On a full disk, rollup nodes answer before the epoch starts. */
    if (epoch != NULL && epoch->mesh != NULL)
        epoch_feed(epoch, &(struct core_event){.kind = CORE_EVENT_TIMER});
}

/* Once a second. */
static void on_housekeeping(evutil_socket_t fd, short what, void *context)
{
    struct node *node = context;

    (void)fd;
    (void)what;
    disk_turn(&node->history, node->quotas.wanted_bytes);
    node_access_turn(&node->access, &node->runtime);
    rollups_turn(&node->rollups);
    for (struct epoch *epoch = node->epochs.oldest; epoch != NULL; epoch = epoch->next)
        if (epoch->core != NULL) epoch_turn(epoch);
    if (quotas_turn(&node->quotas)) on_bridge(node);
    if (elector_turn(node->elector)) on_bridge(node);
    retention_turn(&node->history, &node->rollups.holds);
    loss_turn(&node->history.stores, node->runtime.options.data_directory);
    runtime_wake(&node->runtime);
    publish_now(node->publisher);
}

static void on_publishing(evutil_socket_t fd, short what, void *context)
{
    const struct node *node = context;

    (void)fd;
    (void)what;
    publish_now(node->publisher);
}

/* A namespace may have become too large to be kept, and so to be fetched, from its beginning. A fetch can also
 * fill a small disk between two turns. */
static void on_fetched(void *context)
{
    struct node *node = context;

    disk_turn(&node->history, node->quotas.wanted_bytes);
    if (quotas_turn(&node->quotas)) on_bridge(node);
    publish_now(node->publisher);
}

static void on_signal(evutil_socket_t fd, short what, void *context)
{
    struct node *node = context;

    (void)what;
    runtime_stop(&node->runtime, OK, fd == SIGTERM ? "SIGTERM" : "SIGINT");
}

static void on_hangup(evutil_socket_t fd, short what, void *context)
{
    struct node *node = context;

    (void)fd;
    (void)what;
    node_access_reload(&node->access, &node->runtime);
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
    struct api_options *options = &node->runtime.options.api;

    if (node->access.guard != NULL &&
        node_http_open_proxied(&node->proxied_http, &options->status_port, ret_error,
                               &node->runtime, node->board, node->access.guard) != OK)
        return ERR_IO;
    const enum status status = api_open(&node->runtime.api, options);

    if (status == OK || explain_address(ret_error, "export_listen", options->export_address) ||
        explain_address(ret_error, "transactions_listen", options->transactions_address))
        return status;
    snprintf(ret_error, NODE_ERROR_BYTES,
             "export_listen, transactions_listen: cannot serve on %s and %s: %s",
             options->export_address, options->transactions_address, status_text(status));
    return status;
}

static enum status open_gate(struct node *node, char *ret_error)
{
    node->knocks = (struct knocks){
        .runtime = &node->runtime,
        .epochs = &node->epochs,
        .motions = node->motions,
        .migrator = node->history.migrator,
        .elector = node->elector,
    };
    return knocks_open(&node->knocks, ret_error);
}

static struct event *add_event(struct node *node, int fd, short what, event_callback_fn callback)
{
    struct event *event = event_new(node->runtime.base, fd, what, callback, node);
    CHECK(event != NULL);
    if (fd >= 0) event_add(event, NULL);
    return event;
}

static void open_events(struct node *node)
{
    const struct timeval second = {1, 0};

    node->api_in = add_event(node, api_fd(node->runtime.api), EV_READ | EV_PERSIST, on_api);
    node->signals[0] = add_event(node, SIGTERM, EV_SIGNAL | EV_PERSIST, on_signal);
    node->signals[1] = add_event(node, SIGINT, EV_SIGNAL | EV_PERSIST, on_signal);
    node->signals[2] = hangup_open(node->runtime.base, on_hangup, node);
    node->housekeeping = event_new(node->runtime.base, -1, EV_PERSIST, on_housekeeping, node);
    event_add(node->housekeeping, &second);
    node->runtime.publishing = evtimer_new(node->runtime.base, on_publishing, node);
}

static void open_parts(struct node *node)
{
    node->runtime.tickets = tickets_open(node->runtime.api);
    rollups_open(&node->rollups, &node->runtime, &node->history.stores, on_bridge, node);
    history_serve(&node->history, &node->rollups.holds);
    quotas_open(&node->quotas, &node->history, &node->rollups);
}

/* On a full disk the loop runs before the epochs start, so the gate opens only afterwards. */
static enum status open_all(struct node *node, char *ret_error)
{
    const char *directory = node->runtime.options.data_directory;
    bool is_full = disk_release_reserve(directory);
    enum status status = succession_open(node, ret_error);

    if (status == OK) status = disk_open(&node->history, ret_error);
    is_full |= node->history.space.level == SPACE_GONE;
    if (status == OK && !is_full) status = open_gate(node, ret_error);
    if (status == OK) status = open_api(node, ret_error);
    if (status == OK) open_parts(node);
    if (status == OK && is_full)
        status = disk_make_room(&node->history, &node->rollups.holds, ret_error);
    if (status == OK && is_full) status = open_gate(node, ret_error);
    if (status == OK || is_full) (void)disk_keep_reserve(directory);
    return status;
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
    node->runtime.options = *options;
    node->runtime.network = options->network;
    node->runtime.started_us = clock_now_us();
    disk_survey(&node->runtime);
    node->runtime.segment_bytes = disk_segment_bytes(options, node->runtime.room_bytes);
    node->runtime.base = open_base();
    node->board = snapshot_board_new();
    node->publisher = publish_open(node);
    node->epochs.network = options->network;
    node->motions = motions_open(&node->runtime);
    node->elector = elector_open(&node->runtime, &node->epochs, node->motions);
    node->submissions = submissions_open(&node->runtime, &node->epochs);
    node->history =
        (struct node_history){.runtime = &node->runtime, .on_fetched = on_fetched, .context = node};
    status = node_access_open(&node->access, &node->runtime, ret_error);
    if (status == OK) status = open_all(node, ret_error);
    if (status == OK) {
        open_events(node);
        publish_now(node->publisher);
        status = node_http_open(&node->http, ret_error, &node->runtime, node->board,
                                &node->access.files);
    }
    if (status == OK) node_announce(node);
    if (status == OK) status = succession_start(node, ret_error);
    if (status != OK) {
        node_close(node);
        return status;
    }
    node->supervisor = supervisor_open(node->runtime.base);
    *ret_node = node;
    return OK;
}

enum status node_run(struct node *node)
{
    if (!node->runtime.stopping) event_base_dispatch(node->runtime.base);
    return node->runtime.result;
}

bool node_restarts(const struct node *node)
{
    return node->runtime.restarts;
}

void node_close(struct node *node)
{
    if (node == NULL) return;
    node->runtime.stopping = true;
    supervisor_close(node->supervisor);
    if (node->runtime.api != NULL) api_stop(node->runtime.api);
    if (node->runtime.tickets != NULL) tickets_stop(node->runtime.tickets);
    submissions_refuse(node->submissions);
    node_http_close(node->http);
    node_http_close(node->proxied_http);
    knocks_close(&node->knocks);
    for (struct epoch *epoch = node->epochs.oldest; epoch != NULL; epoch = epoch->next)
        epoch_stop(epoch);
    api_close(node->runtime.api);
    submissions_close(node->submissions);
    timer_free(node->api_in);
    timer_free(node->housekeeping);
    timer_free(node->runtime.publishing);
    timer_free(node->signals[0]);
    timer_free(node->signals[1]);
    hangup_close(node->signals[2]);
    succession_close(node);
    elector_close(node->elector);
    motions_close(node->motions);
    tickets_close(node->runtime.tickets);
    rollups_close(&node->rollups);
    node_access_close(&node->access);
    publish_close(node->publisher);
    snapshot_board_free(node->board);
    event_base_free(node->runtime.base);
    runtime_repeat_failure(&node->runtime);
    free(node);
}
