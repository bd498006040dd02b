#include "rollup-kernel/kernel/wrapper/progress.h"

#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/results.h"
#include "rollup-kernel/kernel/wrapper_hooks.h"

struct wrapped_progress progress;

bool progress_load(void)
{
    return store_read(LITERAL(WRAPPED_PROGRESS_PATH), 0, &progress, sizeof progress) >=
               (int32_t)WRAPPED_PROGRESS_BYTES_MIN &&
           progress.magic == WRAPPED_MAGIC;
}

void progress_save(void)
{
    CHECK(store_write(LITERAL(WRAPPED_PROGRESS_PATH), 0, &progress, sizeof progress) == 0);
}

void progress_note(uint32_t flags)
{
    if ((progress.flags & flags) == flags) return;
    progress.flags |= flags;
    if (progress_has(WRAPPED_RUN_WROTE_KERNEL)) progress_save();
}

void progress_add_write(const void *data, uint32_t len)
{
    results_add(&progress.writes, data, len);
}

void progress_fold(void)
{
    results_fold(&progress.writes);
}

bool wrapper_allows_reveal(void)
{
    return progress_has(WRAPPED_ALLOWS_REVEAL);
}

uint64_t wrapper_items_done(void)
{
    return progress.items;
}
