#include "consensus/node/l1/bridge_watch.h"

#include "common/log.h"

static void note_problem(struct bridge_watch *watch, const struct rollup_read *read)
{
    const struct error_line *problem = &read->error;

    if (strcmp(problem->text, watch->problem.text) == 0) return;
    watch->problem = *problem;
    if (problem->text[0] == '\0')
        log_info("bridge: the rollup node answers");
    else
        log_warn("bridge: %s:%u: %s; deposits wait for the reports of other members",
                 watch->node.host, watch->node.port, problem->text);
}

static void on_checked_count(void *context, const struct rollup_read *read)
{
    struct bridge_watch *watch = context;
    const uint64_t before = watch->count;

    if (read->status == OK) watch->count = u64_min(read->values.items, TAGGED_NUMBER_MAX);
    note_problem(watch, read);
    if (watch->count > before) watch->on_more(watch->context);
}

/* The count seldom changes, so most polls leave out the block's hash and the identity. Another count is read again, with them. */
static void on_count(void *context, const struct rollup_read *read)
{
    struct bridge_watch *watch = context;

    if (read->status != OK || u64_min(read->values.items, TAGGED_NUMBER_MAX) == watch->count) {
        note_problem(watch, read);
        return;
    }
    watch->poll.source = watch->source;
    rollup_poll_start(&watch->poll, "finalized", ROLLUP_ITEMS, on_checked_count, watch);
}

void bridge_watch_ask(struct bridge_watch *watch, struct event_base *base)
{
    if (watch->source.log == NULL || tezos_call_is_active(&watch->poll.call)) return;
    watch->poll.client = (struct tezos_client){
        .base = base, .url = watch->node, .timeout_ms = 10000, .reply_bytes_max = 65536};
    watch->poll.source = (struct rollup_source){.log = watch->source.log};
    rollup_poll_start(&watch->poll, "finalized", ROLLUP_ITEMS, on_count, watch);
}

void bridge_watch_close(struct bridge_watch *watch)
{
    tezos_call_cancel(&watch->poll.call);
}
