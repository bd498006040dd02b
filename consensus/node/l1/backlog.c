#include "consensus/node/l1/backlog.h"

#include <stdlib.h>

#include "common/clock.h"
#include "consensus/node/l1/rollup_watch.h"

/* Stored pre-blocks that are read at startup: more than 20 levels at 60 pre-blocks a second. */
#define RECOVERED_MAX 8192u

static void publish(struct backlog *backlog)
{
    const struct epoch *epoch = epochs_present(backlog->epochs);

    backlog->view = pressure_view(backlog->pressure, clock_now_us());
    backlog->view.is_stale = !rollup_watch_is_current(backlog->watch);
    if (epoch != NULL && backlog->view.level_bytes > 0)
        api_set_pressure(backlog->runtime->api, &backlog->view, epoch->file.committee.count,
                         epoch->seat.self, backlog->namespace);
}

static void on_poll(void *context, const struct pressure_head *head)
{
    struct backlog *backlog = context;

    if (head != NULL) pressure_note_head(backlog->pressure, head, clock_now_us());
    publish(backlog);
}

void backlog_add(struct backlog *backlog, const struct preblock *header)
{
    if (backlog->pressure == NULL) return;
    pressure_note_ordered(backlog->pressure, header->index, header->bytes, clock_now_us());
    publish(backlog);
}

/* The first poll removes the pre-blocks that the rollup has applied. */
static void recover(struct backlog *backlog, const struct epoch *epoch)
{
    const namespace_t ns = backlog->namespace;
    const uint64_t first =
        u64_max(epoch->preblocks[ns].oldest,
                u64_minus(backlog->epochs->newest->preblocks[ns].made, RECOVERED_MAX));

    for (uint64_t index = first; index <= epoch->preblocks[ns].made; index++) {
        uint8_t memory[CORE_KEY_BYTES_MAX], *row;
        const struct bytes key = {memory, key_of_number(memory, index)};
        struct preblock_record record;
        size_t len;

        if (store_get(storage_store(epoch->storage), &row, &len, TABLE_PREBLOCKS, key) != OK)
            continue;
        if (preblock_record_open(&record, (struct bytes){row, len}) == OK)
            pressure_note_ordered(backlog->pressure, record.header.index, record.header.bytes,
                                  clock_now_us());
        free(row);
    }
}

void backlog_open(struct backlog *backlog,
                  const struct runtime *runtime,
                  const struct epoch_list *epochs,
                  namespace_t ns,
                  const struct address *node)
{
    const struct rollup_watch_options options = {
        .node = *node,
        .prefix = ns == 0 ? runtime->options.rollup_prefix : (struct bytes){(const uint8_t *)"", 0},
        .namespace = ns,
        .committee = &runtime->network->first.committee,
        .on_poll = on_poll,
        .context = backlog,
    };

    if (options.node.port == 0) return;
    backlog->runtime = runtime;
    backlog->epochs = epochs;
    backlog->namespace = ns;
    if (backlog->pressure == NULL) {
        backlog->pressure = pressure_new(&runtime->options.pressure);
        for (const struct epoch *epoch = epochs->oldest; epoch != NULL; epoch = epoch->next)
            recover(backlog, epoch);
    }
    rollup_watch_close(backlog->watch);
    backlog->watch = rollup_watch_open(runtime->base, &options);
    publish(backlog);
}

void backlog_close(struct backlog *backlog)
{
    rollup_watch_close(backlog->watch);
    pressure_free(backlog->pressure);
}
