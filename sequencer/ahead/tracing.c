#include "sequencer/ahead/tracing.h"

#include <stdio.h>

#include "sequencer/rows/rows.h"

/* rollup-kernel/kernel/README.md#recovering-from-a-trap */
#define RUN_PATH    "/run"
#define STAGED_PATH "/stage/outcomes"

/* One run. */
struct tracing {
    struct rows_difference *difference;
    bool has_tables; /* when it began */
    bool has_committed;

    /* As of the last commit. */
    uint64_t records;
    uint64_t index;
    uint32_t position;
};

static bool has_value(const struct durable *state, const char *path)
{
    return durable_has(state, durable_path(path)) % 2 == 1;
}

static void read_progress(struct tracing *tracing, const struct durable *state)
{
    struct reader cursor = durable_reader(state, "/state/cursor");

    tracing->records = durable_list_size(state, durable_path(OUTCOME_RECORDS_PATH));
    tracing->index = reader_u64_be(&cursor);
    (void)reader_u64_be(&cursor); /* the batch, and the transaction in it */
    tracing->position = reader_u32_be(&cursor);
}

static void note_changes(struct tracing *tracing,
                         struct durable *state,
                         enum outcome_origin origin,
                         uint32_t position)
{
    const struct bytes changes = rows_difference_take(tracing->difference, state);
    uint8_t head[1 + sizeof tracing->records + sizeof tracing->index + sizeof position];
    struct writer writer = writer_make(head, sizeof head);
    char path[sizeof TRACING_PATH + 21];

    if (changes.len == 0) return;
    writer_u8(&writer, (uint8_t)origin);
    writer_u64(&writer, tracing->records);
    writer_u64(&writer, tracing->index);
    writer_u32(&writer, position);
    (void)snprintf(path, sizeof path, TRACING_PATH "/%zu",
                   durable_list_size(state, durable_path(TRACING_PATH)));
    durable_set(state, durable_path(path), writer_view(&writer));
    CHECK(durable_write(state, durable_path(path), sizeof head, changes) == 0);
}

/* A migration commits before it lists its tables, so its changes wait for the end of its run. */
static void on_moved(void *context, struct durable *state, struct bytes to)
{
    struct tracing *tracing = context;
    const struct tracing before = *tracing;

    if (table_key_compare(to, durable_path("/state")) != 0) return;
    tracing->has_committed = true;
    read_progress(tracing, state);
    if (tracing->records > before.records)
        note_changes(tracing, state, OUTCOME_ORDERED, 0);
    else if (tracing->index > before.index || tracing->index == 0) /* 0 ends a replaced chain */
        note_changes(tracing, state, OUTCOME_SILENT_END, before.position);
}

/* The run must have made progress, and the kernel must not blame the trap on an item. */
static bool may_write(void *context, struct durable *state, struct bytes path)
{
    const struct tracing *tracing = context;
    const size_t len = sizeof STAGED_PATH;

    if (!tracing->has_tables || !tracing->has_committed || path.len <= len ||
        memcmp(path.data, STAGED_PATH "/", len) != 0 ||
        durable_list_size(state, durable_path(STAGED_PATH)) <= tracing->records)
        return true;
    struct reader marker = durable_reader(state, RUN_PATH);
    return marker.left != 1 || reader_u8(&marker) != 0;
}

enum pvm_result tracing_step(struct pvm *pvm)
{
    struct durable *state = pvm_durable(pvm);
    struct tracing tracing = {.difference = rows_difference_new(),
                              .has_tables = has_value(state, TABLE_LIST_PATH)};

    if (tracing.has_tables && !has_value(state, RUN_PATH))
        durable_set(state, durable_path(RUN_PATH), (struct bytes){(const uint8_t *)"", 1});
    read_progress(&tracing, state);
    rows_difference_begin(tracing.difference, state);
    const enum pvm_result result =
        pvm_step_watched(pvm, &(struct pvm_watcher){may_write, on_moved, &tracing});

    if (result == PVM_AGAIN || result == PVM_LEVEL_DONE) /* else the run is undone */
        note_changes(&tracing, pvm_durable(pvm), OUTCOME_MIGRATION, 0);
    rows_difference_free(tracing.difference);
    return result;
}
