#include "consensus/node/l1/backlog.h"

#include "common/clock.h"
#include "consensus/node/l1/rollup_watch.h"

void backlog_publish(struct backlog *backlog)
{
    if (backlog->pressure == NULL) return;
    const struct epoch *epoch = epochs_present(backlog->epochs);

    backlog->view = pressure_view(backlog->pressure, clock_now_us());
    backlog->view.is_stale = !rollup_watch_is_current(backlog->watch);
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

static void on_poll(void *context, const struct pressure_head *head)
{
    struct backlog *backlog = context;

    if (head != NULL) pressure_note_head(backlog->pressure, head, clock_now_us());
    backlog_publish(backlog);
    publish_wrapper(backlog);
}

void backlog_add(struct backlog *backlog, const struct preblock *header)
{
    if (backlog->pressure == NULL) return;
    pressure_note_ordered(backlog->pressure, header->index, header->bytes, clock_now_us());
    backlog_publish(backlog);
}

static void note_stored(void *context, const struct preblock_record *record)
{
    pressure_note_ordered(context, record->header.index, record->header.bytes, clock_now_us());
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
    for (uint64_t index = ranges_next(&past->held[ns], u64_minus(end, EPOCHS_RECENT_MAX));
         index > 0 && index < end; index = ranges_next(&past->held[ns], index + 1))
        pressure_note_ordered(backlog->pressure, tagged_number(index), past->bytes.of[ns] / count,
                              clock_now_us());
}

/* The first poll removes the pre-blocks that the rollup has applied. */
static void recover(struct backlog *backlog, const struct stores *stores)
{
    if (stores->epochs->newest == NULL) return;
    recover_past(backlog, past_view(stores->past));
    epochs_read_recent(stores->epochs, backlog->namespace, note_stored, backlog->pressure);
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
        .committee = &runtime->network->first.committee,
        .on_poll = on_poll,
        .context = backlog,
    };

    if (options.node.port == 0) return;
    backlog->runtime = runtime;
    backlog->epochs = stores->epochs;
    backlog->namespace = ns;
    if (backlog->pressure == NULL) {
        backlog->pressure = pressure_new(&runtime->options.pressure);
        recover(backlog, stores);
    }
    rollup_watch_close(backlog->watch);
    backlog->watch = rollup_watch_open(runtime->base, &options);
    backlog_publish(backlog);
}

void backlog_close(struct backlog *backlog)
{
    rollup_watch_close(backlog->watch);
    pressure_free(backlog->pressure);
}
