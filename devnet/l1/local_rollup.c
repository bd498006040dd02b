#include "devnet/l1/local_rollup.h"

#include <event2/event.h>
#include <stdlib.h>
#include <time.h>

#include "common/clock.h"
#include "common/log.h"
#include "devnet/l1/rpc.h"

/* A run that waits for a preimage is redone after this. */
static const struct timeval waiting_time = {.tv_usec = 500000};
static const struct timeval no_time = {0};

static struct timeval time_of(uint64_t us)
{
    return (struct timeval){(time_t)(us / 1000000), (suseconds_t)(us % 1000000)};
}

struct local_rollup {
    struct local_rollup_options options;
    struct rollup_node *node;
    struct rpc *rpc;
    struct seats *seats;
    struct event *tick;
    struct event *step;
    struct event *inject;
    uint64_t next_tick_us;
    uint64_t busy_us;      /* that the level at hand took so far */
    struct digest waiting; /* preimage waited for, logged once */
    bool is_waiting;
};

static void log_waiting(struct local_rollup *rollup)
{
    const struct digest *missing = rollup_node_missing(rollup->node);
    char hex[2 * sizeof missing->bytes + 1];

    if (rollup->is_waiting && digest_equal(missing, &rollup->waiting)) return;
    rollup->is_waiting = true;
    rollup->waiting = *missing;
    hex_encode(hex, missing->bytes, sizeof missing->bytes);
    if (digest_is_zero(missing))
        log_warn("rollup: waiting for the DAL node");
    else
        log_warn("rollup: waiting for preimage 00%s", hex);
}

static void take_block(struct local_rollup *rollup)
{
    const struct rollup_block *head = rollup_node_head(rollup->node);
    const struct timeval half = time_of(u64_minus(rollup->next_tick_us, clock_now_us()) / 2);

    event_add(rollup->inject, &half);
    rollup->is_waiting = false;
    log_debug("rollup: level %d, %u messages, %.1f ms", head->level, head->messages,
              (double)rollup->busy_us / 1000.0);
    rollup->busy_us = 0;
    rpc_new_block(rollup->rpc);
}

static void on_step(evutil_socket_t fd, short what, void *context)
{
    struct local_rollup *rollup = context;
    struct error_line error;
    const uint64_t begun = clock_now_us();

    (void)fd;
    (void)what;
    const enum rollup_step step = rollup_node_step(rollup->node, &error);
    const uint64_t pages_us = rollup_node_take_delay(rollup->node);
    const struct timeval delay = time_of(pages_us);
    rollup->busy_us += clock_now_us() - begun + pages_us;
    switch (step) {
    case ROLLUP_IDLE:
        break;
    case ROLLUP_AGAIN:
        event_add(rollup->step, &delay);
        break;
    case ROLLUP_BLOCK:
        take_block(rollup);
        event_add(rollup->step, &no_time);
        break;
    case ROLLUP_WAITING:
        log_waiting(rollup);
        event_add(rollup->step, &waiting_time);
        break;
    case ROLLUP_COMPILING:
        event_add(rollup->step, &(struct timeval){0, ENGINE_POLL_US});
        break;
    case ROLLUP_FAILED:
        log_error("rollup: %s", error.text);
        event_del(rollup->tick);
        if (rollup->options.on_failed != NULL) rollup->options.on_failed(rollup->options.context);
        break;
    }
}

static void on_inject(evutil_socket_t fd, short what, void *context)
{
    struct local_rollup *rollup = context;

    (void)fd;
    (void)what;
    rollup_node_inject(rollup->node);
}

static void on_tick(evutil_socket_t fd, short what, void *context)
{
    struct local_rollup *rollup = context;

    (void)fd;
    (void)what;
    rollup->next_tick_us = clock_now_us() + rollup->options.block_time_us;
    rollup_node_tick(rollup->node, (int64_t)(clock_wall_ms() / 1000));
    if (!event_pending(rollup->step, EV_TIMEOUT, NULL)) event_add(rollup->step, &no_time);
}

void local_rollup_tick(struct local_rollup *rollup)
{
    const struct timeval period = time_of(rollup->options.block_time_us);

    if (!event_pending(rollup->tick, EV_TIMEOUT, NULL)) return; /* it has failed */
    event_add(rollup->tick, &period);
    on_tick(-1, 0, rollup);
}

static void on_advance(void *rollup)
{
    local_rollup_tick(rollup);
}

enum status local_rollup_open(struct local_rollup **ret_rollup,
                              struct event_base *base,
                              const struct local_rollup_options *options,
                              struct error_line *error)
{
    const struct timeval period = time_of(options->block_time_us);
    struct local_rollup *rollup = calloc(1, sizeof *rollup);

    CHECK(rollup != NULL);
    rollup->options = *options;
    enum status status = rollup_node_open(&rollup->node, &options->node, error);
    if (status == OK && options->committee_path != NULL)
        status = seats_open(&rollup->seats, options->committee_path, &options->network, error);
    if (status == OK)
        status =
            rpc_open(&rollup->rpc, base, &options->address, options->any_host, rollup->node, error);
    if (status != OK) {
        local_rollup_close(rollup);
        return status;
    }
    const struct past_upgrades_options past = {
        options->committee_path, options->asks_members, options->upgrades,
        options->node.prefix != NULL ? options->node.prefix : ""};
    if (past.committee_path != NULL && past.directory != NULL)
        rollup_node_replay_upgrades(rollup->node, &past);
    rpc_set_seats(rollup->rpc, rollup->seats);
    rpc_set_on_advance(rollup->rpc, on_advance, rollup);
    rollup->tick = event_new(base, -1, EV_PERSIST, on_tick, rollup);
    rollup->step = event_new(base, -1, 0, on_step, rollup);
    rollup->inject = event_new(base, -1, 0, on_inject, rollup);
    CHECK(rollup->tick != NULL && rollup->step != NULL && rollup->inject != NULL);
    event_add(rollup->tick, &period);
    *ret_rollup = rollup;
    return OK;
}

void local_rollup_close(struct local_rollup *rollup)
{
    if (rollup == NULL) return;
    if (rollup->tick != NULL) event_free(rollup->tick);
    if (rollup->step != NULL) event_free(rollup->step);
    if (rollup->inject != NULL) event_free(rollup->inject);
    rpc_close(rollup->rpc);
    seats_close(rollup->seats);
    rollup_node_close(rollup->node);
    free(rollup);
}

struct rollup_node *local_rollup_node(const struct local_rollup *rollup)
{
    return rollup->node;
}

uint16_t local_rollup_port(const struct local_rollup *rollup)
{
    return rpc_port(rollup->rpc);
}
