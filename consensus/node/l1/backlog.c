#include "consensus/node/l1/backlog.h"

#include <stdlib.h>

#include "common/clock.h"
#include "consensus/node/internal.h"
#include "consensus/node/l1/rollup_watch.h"

/* Stored pre-blocks that are read at startup: more than 20 levels at 60 pre-blocks a second. */
#define RECOVERED_MAX 8192u

static void publish(struct node *node)
{
    struct backlog *backlog = &node->backlog;
    const struct epoch *epoch = epochs_present(node);

    backlog->view = pressure_view(backlog->pressure, clock_now_us());
    backlog->view.is_stale = !rollup_watch_is_current(backlog->watch);
    if (epoch != NULL && backlog->view.level_bytes > 0)
        api_set_pressure(node->api, &backlog->view, epoch->file.committee.count, epoch->seat.self);
}

static void on_poll(void *context, const struct pressure_head *head)
{
    struct node *node = context;

    if (head != NULL) pressure_note_head(node->backlog.pressure, head, clock_now_us());
    publish(node);
}

void backlog_add(struct node *node, const struct preblock *header)
{
    if (node->backlog.pressure == NULL) return;
    pressure_note_ordered(node->backlog.pressure, header->index, header->bytes, clock_now_us());
    publish(node);
}

/* The first poll removes the pre-blocks that the rollup has applied. */
static void recover(struct node *node, const struct epoch *epoch)
{
    const uint64_t first = u64_max(epoch->oldest, u64_minus(node->newest->made, RECOVERED_MAX));

    for (uint64_t index = first; index <= epoch->made; index++) {
        uint8_t memory[CORE_KEY_BYTES_MAX], *row;
        const struct bytes key = {memory, key_of_number(memory, index)};
        struct preblock_record record;
        size_t len;

        if (store_get(storage_store(epoch->storage), &row, &len, TABLE_PREBLOCKS, key) != OK)
            continue;
        if (preblock_record_open(&record, (struct bytes){row, len}) == OK)
            pressure_note_ordered(node->backlog.pressure, index, record.header.bytes,
                                  clock_now_us());
        free(row);
    }
}

void backlog_open(struct node *node)
{
    const struct rollup_watch_options options = {
        .node = node->options.rollup_node,
        .prefix = node->options.rollup_prefix,
        .committee = &node->network->first.committee,
        .on_poll = on_poll,
        .context = node,
    };

    if (options.node.port == 0) return;
    node->backlog.pressure = pressure_new(&node->options.pressure);
    for (const struct epoch *epoch = node->oldest; epoch != NULL; epoch = epoch->next)
        recover(node, epoch);
    node->backlog.watch = rollup_watch_open(node->base, &options);
    publish(node);
}

void backlog_close(struct node *node)
{
    rollup_watch_close(node->backlog.watch);
    pressure_free(node->backlog.pressure);
}
