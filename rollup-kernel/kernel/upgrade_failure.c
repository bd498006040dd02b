#include "rollup-kernel/kernel/upgrade_failure.h"

#include "rollup-kernel/kernel/config.h"
#include "rollup-kernel/kernel/storage.h"

void upgrade_failure_note(const struct upgrade_id *id, struct bytes reason)
{
    const uint32_t len = (uint32_t)u64_min(reason.len, UPGRADE_REASON_BYTES_MAX);
    struct upgrade_failure failure;
    struct path path;

    storage_write_u64("/fault/upgrade", id->number);
    path_set_item(&path, UPGRADE_SKIPPED_PATH, id->index);
    storage_write_at(&path, 0, "\1", 1);
    path_set(&path, UPGRADE_FAILURE_PATH);
    if (storage_read_at(&path, 0, &failure.id, sizeof failure.id) == sizeof failure.id &&
        failure.id.index == id->index)
        return;
    failure.id = *id;
    memcpy(failure.reason, reason.data, len);
    storage_replace(&path, &failure, (uint32_t)sizeof failure.id + len);
}

void upgrade_failure_end_announcement(const struct upgrade_id *id)
{
    struct announcement announced;
    struct path path;

    path_set(&path, "/upgrade");
    if (storage_read_at(&path, 0, &announced, sizeof announced) != sizeof announced ||
        announced.number != id->number || announced.from > 0)
        return;
    storage_delete_item("/pages", UPGRADE_INDEX);
    storage_replace(&path, &(struct announcement){.number = id->number}, sizeof announced);
}
