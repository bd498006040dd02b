#include "consensus/node/l1/backlog.h"

#include "common/clock.h"
#include "common/dev_clock.h"
#include "common/log.h"
#include "consensus/node/l1/rollup_watch.h"

#define SAVE_EVERY_US 30000000u

static bool awaits_answer(const struct backlog *backlog)
{
    for (size_t i = 0; i < backlog->others_count; i++)
        if (!rollup_watch_has_polled(backlog->others[i].watch)) return true;
    return !backlog->has_polled;
}

const struct rollup_watch *backlog_leading_watch(const struct backlog *backlog)
{
    const bool is_served = rollup_watch_state(backlog->watch) == ROLLUP_NODE_OK;

    for (size_t i = 0; !is_served && i < backlog->others_count; i++)
        if (rollup_watch_state(backlog->others[i].watch) == ROLLUP_NODE_OK)
            return backlog->others[i].watch;
    return backlog->watch;
}

void backlog_publish(struct backlog *backlog)
{
    if (backlog->pressure == NULL) return;
    const struct epoch *epoch = epochs_present(backlog->epochs);

    backlog->view = pressure_view(backlog->pressure, clock_now_us());
    backlog->view.is_stale = !rollup_watch_is_current(backlog_leading_watch(backlog));
    backlog->view.is_replaced = backlog->is_replaced;
    backlog->view.awaits_answer = awaits_answer(backlog);
    if (backlog->view.is_assumed && backlog->runtime->options.allows_absent_rollup)
        backlog->view.limit_bytes = 0;
    if (epoch != NULL)
        api_set_pressure(backlog->runtime->api, &backlog->view, epoch->file.committee.count,
                         epoch->seat.self, backlog->namespace);
}

/* Rollups can share namespace 0, and another one may take what this one's wrapper drops. */
static bool may_have_other_rollups(const struct backlog *backlog)
{
    const struct node_options *options = &backlog->runtime->options;
    const struct url *node = &options->rollup_nodes[0];

    if (backlog->namespace > 0) return false;
    for (size_t i = 0; i < options->retain_for_count; i++)
        if (!url_is_same(&options->retain_for[i], node)) return true;
    return false;
}

static void publish_wrapper(struct backlog *backlog)
{
    const uint32_t wrapper =
        may_have_other_rollups(backlog) ? 0 : rollup_watch_wrapper(backlog->watch);

    if (wrapper == backlog->wrapper) return;
    backlog->wrapper = wrapper;
    api_set_wrapper(backlog->runtime->api, wrapper, backlog->namespace);
}

void backlog_add(struct backlog *backlog, const struct preblock *header)
{
    if (backlog->pressure == NULL) return;
    if (backlog->witness != NULL) witness_note_own(backlog->witness, header);
    pressure_note_ordered(backlog->pressure, header->index, header->bytes, clock_now_us());
    backlog_publish(backlog);
}

static void note_stored(void *context, const struct preblock_record *record)
{
    const struct backlog *backlog = context;
    const struct preblock *header = &record->header;

    if (backlog->witness != NULL) witness_note_own(backlog->witness, header);
    if (header->index > backlog->applied && !dev_clock_is_used())
        pressure_note_ordered(backlog->pressure, header->index, header->bytes, clock_now_us());
}

/* Pre-blocks in run files and closed stores count at their mean size, as long as they are older than the open stores'. */
static void recover_past(struct backlog *backlog, const struct past_view *past)
{
    const namespace_t ns = backlog->namespace;
    const uint64_t count = ranges_size(&past->held[ns]);
    uint64_t end = backlog->epochs->newest->preblocks[ns].made + 1;

    for (const struct epoch *epoch = backlog->epochs->oldest; epoch != NULL; epoch = epoch->next)
        if (epoch->preblocks[ns].oldest <= epoch->preblocks[ns].made)
            end = u64_min(end, epoch->preblocks[ns].oldest);
    const uint64_t first =
        u64_max(u64_minus(end, EPOCHS_RECENT_MAX), tagged(ns, backlog->applied) + 1);
    for (uint64_t index = ranges_next(&past->held[ns], first); index > 0 && index < end;
         index = ranges_next(&past->held[ns], index + 1))
        pressure_note_ordered(backlog->pressure, tagged_number(index), past->bytes.of[ns] / count,
                              clock_now_us());
}

/* The backlog begins as the stored pre-blocks above `applied`. The L1 of `dsn dev` takes those at full speed. */
static void recover(struct backlog *backlog)
{
    const struct stores *stores = backlog->stores;

    pressure_free(backlog->pressure);
    backlog->pressure = pressure_new(&backlog->runtime->options.pressure);
    if (stores->epochs->newest == NULL) return;
    if (!dev_clock_is_used()) recover_past(backlog, past_view(stores->past));
    epochs_read_recent(stores->epochs, backlog->namespace, note_stored, backlog);
}

static void save(struct backlog *backlog)
{
    const struct applied_file content = {backlog->applied, backlog->is_replaced};

    if (backlog->saved.applied == content.applied &&
        backlog->saved.is_replaced == content.is_replaced)
        return;
    if (applied_file_write(backlog->runtime->options.data_directory, backlog->namespace, content))
        backlog->saved = content;
    backlog->saved_us = clock_now_us();
}

/* Only a node that follows L1 takes a replacement back: after a reorganization, or as the node of another rollup. */
static void note_replacement(struct backlog *backlog)
{
    enum rollup_node_state state = rollup_watch_state(backlog->watch);

    for (size_t i = 0; i < backlog->others_count; i++) {
        const enum rollup_node_state other = rollup_watch_state(backlog->others[i].watch);

        if (state == ROLLUP_NODE_REPLACED || other == ROLLUP_NODE_OK) state = other;
    }
    if (state == ROLLUP_NODE_REPLACED && !backlog->is_replaced)
        log_error("rollups: the rollup of namespace %u has replaced this committee, so this member "
                  "takes no transactions for it: docs/operate/lost-committee.md",
                  backlog->namespace);
    if (state == ROLLUP_NODE_OK && backlog->is_replaced)
        log_info("rollups: the rollup of namespace %u follows this committee again",
                 backlog->namespace);
    if (state == ROLLUP_NODE_REPLACED || state == ROLLUP_NODE_OK)
        backlog->is_replaced = state == ROLLUP_NODE_REPLACED;
    if (backlog->saved.is_replaced != backlog->is_replaced) save(backlog);
}

static void take_head(struct backlog *backlog,
                      const struct rollup_watch *watch,
                      const struct pressure_head *head)
{
    if (head == NULL || watch != backlog_leading_watch(backlog)) return;
    const bool is_new = backlog->view.is_assumed || watch != backlog->source;
    const bool was_overrated = is_new && head->applied < backlog->applied;

    backlog->source = watch;
    backlog->applied = head->applied;
    if (was_overrated) recover(backlog);
    pressure_note_head(backlog->pressure, head, clock_now_us());
}

static void on_other_poll(void *context, const struct pressure_head *head)
{
    const struct backlog_other *other = context;

    take_head(other->backlog, other->watch, head);
    note_replacement(other->backlog);
    backlog_publish(other->backlog);
}

static void ask_others(struct backlog *backlog)
{
    const struct runtime *runtime = backlog->runtime;
    const struct node_options *options = &runtime->options;

    if (backlog->namespace > 0 || backlog->others_count > 0) return;
    for (size_t i = 0; i < options->retain_for_count; i++) {
        struct backlog_other *place = &backlog->others[backlog->others_count];
        const struct rollup_watch_options other = {
            .node = options->retain_for[i],
            .prefix = options->rollup_prefix,
            .committee = &runtime->network->first.committee,
            .on_poll = on_other_poll,
            .context = place,
        };

        if (url_is_same(&other.node, &options->rollup_nodes[0])) continue;
        *place = (struct backlog_other){backlog, rollup_watch_open(runtime->base, &other)};
        backlog->others_count++;
    }
}

static void on_poll(void *context, const struct pressure_head *head)
{
    struct backlog *backlog = context;

    take_head(backlog, backlog->watch, head);
    backlog->has_polled = true;
    if (backlog->is_replaced || rollup_watch_state(backlog->watch) == ROLLUP_NODE_REPLACED)
        ask_others(backlog);
    note_replacement(backlog);
    if (backlog->saved_us == 0 || clock_now_us() - backlog->saved_us >= SAVE_EVERY_US)
        save(backlog);
    backlog_publish(backlog);
    publish_wrapper(backlog);
    if (backlog->witness != NULL) backlog->on_witnessed(backlog->context);
}

void backlog_open(struct backlog *backlog,
                  const struct runtime *runtime,
                  const struct stores *stores,
                  namespace_t ns,
                  const struct url *node)
{
    const struct rollup_watch_options options = {
        .node = *node,
        .l1_node = runtime->options.l1_node,
        .prefix = ns == 0 ? runtime->options.rollup_prefix : (struct bytes){(const uint8_t *)"", 0},
        .namespace = ns,
        .witness = backlog->witness,
        .committee = &runtime->network->first.committee,
        .on_poll = on_poll,
        .context = backlog,
    };

    if (options.node.port == 0) return;
    backlog->runtime = runtime;
    backlog->epochs = stores->epochs;
    backlog->namespace = ns;
    if (backlog->pressure == NULL) {
        backlog->stores = stores;
        backlog->saved = applied_file_read(runtime->options.data_directory, ns);
        backlog->applied = u64_min(backlog->saved.applied, TAGGED_NUMBER_MAX);
        backlog->is_replaced = backlog->saved.is_replaced;
        recover(backlog);
    }
    rollup_watch_close(backlog->watch);
    backlog->source = NULL;
    backlog->watch = rollup_watch_open(runtime->base, &options);
    backlog_publish(backlog);
}

void backlog_close(struct backlog *backlog)
{
    save(backlog);
    rollup_watch_close(backlog->watch);
    for (size_t i = 0; i < backlog->others_count; i++)
        rollup_watch_close(backlog->others[i].watch);
    pressure_free(backlog->pressure);
}
