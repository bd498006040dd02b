/* A sequencer's machine beside the rollup of world.h. */
#include <event2/event.h>

#include "sequencer/ahead/optimistic.h"
#include "sequencer/ahead/runner.h"
#include "tests/kernel/upgrades/world.h"

static void on_applied(void *context, uint64_t index)
{
    (void)context;
    (void)index;
}

static void on_failed(void *context, const char *reason)
{
    (void)context;
    fail_msg("%s", reason);
}

static void give(struct optimistic *machine, const struct chain_preblock *source)
{
    static const struct quorum none;
    struct reader reader = reader_make(source->header, sizeof source->header);
    struct bytes payload[2];
    struct da_preblock *preblock;
    struct preblock header;
    enum page_kind kind;

    preblock_decode(&header, &reader);
    if (preblock_is_handover(&header)) {
        assert_int_equal(
            page_parse(&kind, payload, source->pages[0].bytes.data, source->pages[0].bytes.len),
            OK);
        assert_int_equal(da_handover_make(&preblock, &header, &none, payload[0]), OK);
    } else {
        CHECK(source->batches_count <= 2);
        for (uint32_t i = 0; i < source->batches_count; i++)
            payload[i] =
                (struct bytes){source->batches[i].bytes.data, source->batches[i].bytes.len};
        assert_int_equal(
            da_preblock_make(&preblock, &header, &none, payload, source->batches_count), OK);
    }
    optimistic_add(machine, preblock);
}

static void keep_log(void *news, struct bytes path, struct bytes value)
{
    if (memcmp(path.data, "/log", 4) == 0 ||
        (path.len >= 7 && memcmp(path.data, "/forced", 7) == 0))
        durable_set(news, path, value);
}

struct durable *follow(const struct durable *first, const struct durable *finalized)
{
    struct durable *copy = durable_snapshot(first), *news = durable_new();
    struct event_base *base = event_base_new();
    struct optimistic_options options = {.base = base,
                                         .engine = engine,
                                         .runner = runner_open(base, "machine", 1),
                                         .prefix = "",
                                         .on_applied = on_applied,
                                         .on_failed = on_failed};

    memcpy(options.address, chain.address, sizeof options.address);
    durable_delete(copy, durable_path(VAULT_SLOW_PATH));
    struct optimistic *machine = optimistic_open(&options, copy);
    durable_compare(NULL, storage(), &(struct durable_diff){.set = keep_log, .context = news});
    (void)optimistic_add_log(machine, news);
    for (;;) {
        while (optimistic_given(machine) < chain.count && !optimistic_is_full(machine))
            give(machine, &chain.preblocks[optimistic_given(machine)]);
        if (optimistic_is_idle(machine)) break;
        assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
        if (optimistic_border(machine) > 0) assert_true(optimistic_upgrade(machine, finalized));
    }
    struct durable *view = durable_snapshot(optimistic_view(machine));
    durable_close(news);
    optimistic_close(machine);
    runner_close(options.runner);
    event_base_free(base);
    return view;
}
