#include "rollup-kernel/kernel/wrapper/factor.h"

#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/wrapper/offer.h"
#include "rollup-kernel/kernel/wrapper/progress.h"

#define COUNTS_PATH  "/exceeded"
#define WEEK_SECONDS (7u * 86400u)

static struct path find_own_path(void)
{
    struct path path;

    path_set(&path, COUNTS_PATH);
    path_add_digest(&path, &progress.single);
    return path;
}

static uint64_t read_count(const struct path *path)
{
    uint64_t count = 0;

    storage_read_at(path, 0, &count, sizeof count);
    return count;
}

static uint16_t log_after(uint64_t count)
{
    return (uint16_t)__builtin_ctzll(count + 1);
}

void factor_begin_level(void)
{
    progress.factor_log = progress.own_factor_log = 0;
    if (progress.kind != WRAPPED_KIND_SINGLE && progress.kind != WRAPPED_KIND_TRANSFER) return;
    progress.single = offer_digest();
    if (progress.exceeded == 0) return;
    const struct path path = find_own_path();
    progress.own_factor_log = log_after(read_count(&path));
    progress.factor_log = (uint16_t)u64_max(log_after(progress.exceeded), progress.own_factor_log);
}

uint64_t factor_of_level(void)
{
    return UINT64_C(1) << progress.factor_log;
}

uint64_t factor_of_own_count(void)
{
    return UINT64_C(1) << progress.own_factor_log;
}

void factor_end_transactions(void)
{
    if (!progress.has_exceeded) return;
    if (progress.exceeded_week != progress.time / WEEK_SECONDS) storage_delete_at(COUNTS_PATH);
    progress.exceeded_week = progress.time / WEEK_SECONDS;

    const struct path path = find_own_path();
    const uint64_t count = read_count(&path) + 1;
    storage_write_at(&path, 0, &count, sizeof count);
    progress.exceeded++;
    progress.has_exceeded = false;
}
