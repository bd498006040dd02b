#include "consensus/node/l1/rollup_watch.h"

#include <event2/event.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/log.h"

static const struct timeval period = {.tv_sec = 1};
static const char no_answer[] = "does not answer";
static const char wrong_rollup[] = "shows no rollup of this committee";
static const char replaced[] = "shows that the rollup has replaced this committee";

#define TIMEOUT_MS         10000u
#define RESPONSE_BYTES_MAX 65536u
#define NEEDED_KEYS        (ROLLUP_APPLIED | ROLLUP_SETTINGS)

struct rollup_watch {
    struct rollup_watch_options options;
    struct event *timer;
    struct rollup_poll poll;
    struct tezos_call l1_call;
    struct tezos_constants constants; /* a failed request keeps them */
    struct rollup_health health;
    struct pressure_head head; /* being read */
    int32_t level;             /* of the last complete head */
    uint32_t wrapper;          /* its version there; 0: none */
    bool is_up;                /* the last poll succeeded */
    bool was_up;
    bool has_polled;
    bool is_wrong;    /* the last poll found no rollup of this committee and namespace */
    bool is_replaced; /* and that one has been */
    struct log_change logged;
    struct log_change foreign_logged;
};

/* `problem` is NULL after a successful poll. */
static void finish(struct rollup_watch *watch,
                   const struct pressure_head *head,
                   const char *problem)
{
    const struct url *node = &watch->options.node;
    struct witness *witness = watch->options.witness;

    if (witness != NULL) witness->awaited_until_us = 0;
    watch->has_polled = true;
    watch->is_up = problem == NULL;
    watch->was_up |= watch->is_up;
    watch->is_replaced = problem == replaced;
    watch->is_wrong = problem == wrong_rollup || problem == replaced;
    if (witness != NULL && watch->is_wrong) witness->applied.index = 0;
    if (head != NULL) watch->level = head->level;
    if (log_changed(&watch->logged, watch->is_up ? 0 : watch->is_wrong ? 1 : 2)) {
        if (watch->is_up)
            log_info("backpressure: following the rollup node at %s:%u", node->host, node->port);
        else if (watch->was_up)
            log_warn("backpressure: the rollup node at %s:%u %s; new pre-blocks count as backlog",
                     node->host, node->port, problem);
        else
            log_info(
                "backpressure: all pre-blocks count as backlog while the rollup node at %s:%u %s",
                node->host, node->port, problem);
    }
    watch->options.on_poll(watch->options.context, head);
}

static void on_constants(void *context, const struct tezos_reply *reply)
{
    struct rollup_watch *watch = context;

    (void)tezos_constants_read_l1(&watch->constants, reply->json);
}

/* Gives the head the known constants, and asks for those of the next one. */
static void take_constants(struct rollup_watch *watch, const struct rollup_values *values)
{
    struct tezos_rollup rollup = {.uses_dal = values->settings.mode == CONFIG_MODE_DAL,
                                  .format = values->format};
    struct tezos_client l1 = watch->poll.client;
    char path[TEZOS_PATH_BYTES];

    if (watch->options.l1_node.port == 0) return;
    memcpy(rollup.indexes, values->settings.slots, sizeof rollup.indexes);
    pressure_take_constants(&watch->head, tezos_slots(&watch->constants, &rollup),
                            tezos_inbox(&watch->constants));
    if (tezos_call_is_active(&watch->l1_call)) return;
    l1.url = watch->options.l1_node;
    (void)snprintf(path, sizeof path, TEZOS_CONSTANTS_PATH, "head");
    tezos_get(&watch->l1_call, &l1, path, on_constants, watch);
}

static void on_state(void *context, const struct rollup_read *read)
{
    struct rollup_watch *watch = context;
    const struct url *node = &watch->options.node;
    const bool is_foreign = read->status == ERR_CONFIG;

    if (read->status == ERR_IO) {
        finish(watch, NULL, no_answer);
        return;
    }
    if (log_changed(&watch->foreign_logged, is_foreign) && is_foreign)
        log_warn("backpressure: %s:%u: %s", node->host, node->port, read->error.text);
    if ((read->values.present & NEEDED_KEYS) != NEEDED_KEYS) {
        finish(watch, NULL, read->has_replaced ? replaced : wrong_rollup);
        return;
    }
    pressure_take_settings(&watch->head, &read->values.settings);
    take_constants(watch, &read->values);
    watch->head.format = read->values.format;
    watch->head.applied = u64_min(read->values.applied, TAGGED_NUMBER_MAX);
    pressure_take_wrapper(&watch->head, read->is_wrapped, read->values.cursor);
    watch->wrapper = read->progress.options.version;
    if (watch->options.witness != NULL)
        watch->options.witness->applied = (struct witnessed){
            (read->values.present & ROLLUP_APPLIED_DIGEST) != 0 ? watch->head.applied : 0,
            read->values.applied_digest};
    finish(watch, &watch->head, NULL);
}

static void on_level(void *context, const struct tezos_reply *reply)
{
    struct rollup_watch *watch = context;
    const uint32_t keys = NEEDED_KEYS | ROLLUP_FORMAT |
                          (watch->head.is_wrapped ? ROLLUP_CURSOR : 0) |
                          (watch->options.witness != NULL ? ROLLUP_APPLIED_DIGEST : 0);
    char block[16];

    if (!rollup_read_level(&watch->head.level, reply->json)) {
        finish(watch, NULL, reply->json == NULL ? no_answer : wrong_rollup);
    } else if (watch->is_up && watch->head.level == watch->level) {
        finish(watch, NULL, NULL);
    } else {
        (void)snprintf(block, sizeof block, "%" PRId32, watch->head.level);
        rollup_poll_start(&watch->poll, block, keys, on_state, watch);
    }
}

static void on_health(void *context, const struct tezos_reply *reply)
{
    struct rollup_watch *watch = context;

    if (reply->json == NULL) {
        finish(watch, NULL, no_answer);
        return;
    }
    watch->health = rollup_health_read(reply->json);
    tezos_get(&watch->poll.call, &watch->poll.client, "/global/block/head/level", on_level, watch);
}

static void ask_health(struct rollup_watch *watch)
{
    tezos_get(&watch->poll.call, &watch->poll.client, "/health", on_health, watch);
}

static void on_timer(evutil_socket_t fd, short what, void *context)
{
    struct rollup_watch *watch = context;

    (void)fd;
    (void)what;
    if (!tezos_call_is_active(&watch->poll.call)) ask_health(watch);
}

struct rollup_watch *rollup_watch_open(struct event_base *base,
                                       const struct rollup_watch_options *options)
{
    struct rollup_watch *watch = calloc(1, sizeof *watch);

    CHECK(watch != NULL);
    watch->options = *options;
    watch->constants = tezos_constants_assumed();
    watch->poll.source = (struct rollup_source){.committee = options->committee,
                                                .namespace = options->namespace,
                                                .prefix = options->prefix,
                                                .asks_if_replaced = true};
    watch->poll.client = (struct tezos_client){.base = base,
                                               .url = options->node,
                                               .timeout_ms = TIMEOUT_MS,
                                               .reply_bytes_max = RESPONSE_BYTES_MAX};
    watch->timer = event_new(base, -1, EV_PERSIST, on_timer, watch);
    CHECK(watch->timer != NULL);
    event_add(watch->timer, &period);
    ask_health(watch);
    return watch;
}

void rollup_watch_close(struct rollup_watch *watch)
{
    if (watch == NULL) return;
    tezos_call_cancel(&watch->poll.call);
    tezos_call_cancel(&watch->l1_call);
    event_free(watch->timer);
    free(watch);
}

bool rollup_watch_has_polled(const struct rollup_watch *watch)
{
    return watch->has_polled;
}

bool rollup_watch_is_current(const struct rollup_watch *watch)
{
    return watch->is_up && !watch->health.is_degraded &&
           watch->health.blocks_late <= ROLLUP_HEALTH_LATE_MAX;
}

uint32_t rollup_watch_wrapper(const struct rollup_watch *watch)
{
    return rollup_watch_is_current(watch) ? watch->wrapper : 0;
}

enum rollup_node_state rollup_watch_state(const struct rollup_watch *watch)
{
    if (watch == NULL) return ROLLUP_NODE_NONE;
    if (watch->is_replaced) return ROLLUP_NODE_REPLACED;
    if (!watch->is_up) return watch->is_wrong ? ROLLUP_NODE_WRONG_ROLLUP : ROLLUP_NODE_UNREACHABLE;
    return rollup_watch_is_current(watch) ? ROLLUP_NODE_OK : ROLLUP_NODE_BEHIND;
}
