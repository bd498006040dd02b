#include "rollup-kernel/kernel/results.h"

#include "rollup-kernel/kernel/blake2b.h"
#include "rollup-kernel/kernel/dsn_kernel.h"
#include "rollup-kernel/kernel/storage.h"

_Static_assert(sizeof(struct results) == 88, "the size of /state/results");

static struct results results;
static bool is_kept;
static bool is_open;

static struct blake2b item; /* of `running` and the item's results so far */
static bool has_result;

void results_reset(void)
{
    is_kept = is_open = has_result = false;
}

void dsn_keep_results(void)
{
    is_kept = true;
}

void results_open_at(const char *path)
{
    is_open = is_kept;
    results = (struct results){0};
    if (is_open) storage_read(path, &results, sizeof results);
}

void results_open(void)
{
    results_open_at(RESULTS_PATH);
}

void results_add(const struct digest *running, const void *data, uint32_t len)
{
    if (!has_result) {
        blake2b_init(&item);
        blake2b_update(&item, running, sizeof *running);
    }
    has_result = true;
    blake2b_update(&item, &len, sizeof len);
    blake2b_update(&item, data, len);
}

void results_fold(struct digest *running)
{
    if (has_result) blake2b_final(running, &item);
    has_result = false;
}

void dsn_add_result(const void *data, uint32_t len)
{
    if (is_open) results_add(&results.running, data, len);
}

void results_end_item(void)
{
    results_fold(&results.running);
}

void results_mark(uint64_t index, uint64_t items, struct bytes position)
{
    const struct bytes parts[] = {{results.running.bytes, sizeof results.running}, position};

    if (!is_open) return;
    results.index = index;
    results.items = items;
    crypto_hash(&results.mark, parts, 2);
}

void results_start_chain(uint64_t items)
{
    struct results stored = {0};

    if (storage_read(RESULTS_PATH, &stored, sizeof stored) == 0) return;
    stored = (struct results){.items = items, .mark = stored.running, .running = stored.running};
    storage_write(RESULTS_PATH, &stored, sizeof stored);
}

void results_save(uint64_t applied)
{
    results.applied = applied;
    if (is_open) storage_write("/stage/results", &results, sizeof results);
}
