#include "rollup-kernel/kernel/wrapper/outbox.h"

#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/exits.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/wrapper/progress.h"

bool outbox_append(struct bytes message)
{
    struct path path;

    if (progress.outbox_end - progress.outbox_before >= OUTBOX_MESSAGES_MAX) return false;
    path_set_item(&path, "/out", ++progress.outbox_end);
    storage_write_at(&path, 0, message.data, (uint32_t)message.len);
    progress_save();
    return true;
}

void outbox_release(bool is_for_item)
{
    if (progress.outbox_end == progress.undo.outbox_end) return;
    storage_write_u64("/state/out", progress.outbox_end);
    if (!is_for_item) return;
    const uint64_t limit = storage_read_u64("/out/sent") + EXITS_BACKLOG_MESSAGES_MAX;

    for (uint64_t number = progress.undo.outbox_end + 1; number <= progress.outbox_end; number++)
        if (number >= limit) exits_excuse_message();
}

static bool send(uint64_t number)
{
    const struct wrapped_sent place = {progress.l1_level, progress.l1_sent};
    uint8_t message[HOST_MESSAGE_BYTES_MAX];
    struct path path;

    path_set_item(&path, "/out", number);
    if (write_output(message, storage_read_at(&path, 0, message, sizeof message)) != 0)
        return false;
    progress.l1_sent++;
    path_set_item(&path, "/sent", number);
    storage_write_at(&path, 0, &place, sizeof place);
    return true;
}

bool outbox_flush(void)
{
    const bool is_ahead_of_l1 = bridge.timeout == 0; /* there the messages go nowhere */
    const uint64_t count = storage_read_u64("/state/out");
    const uint64_t before = storage_read_u64("/out/sent");
    uint64_t sent = before;

    while (sent < count && (is_ahead_of_l1 || send(sent + 1)))
        storage_delete_item("/out", ++sent);
    if (sent > before) storage_write_u64("/out/sent", sent);
    return sent == count;
}

/* A message that had left when a period began has expired at its end. A level deletes as many as one can add, so the expired ones
 * never pile up. */
void outbox_prune(void)
{
    const uint64_t before = storage_read_u64("/sent");
    uint64_t deleted = before;

    if (progress.l1_level > (uint64_t)progress.period_level + WRAPPED_SENT_LEVELS &&
        progress.l1_time > progress.period_time + WRAPPED_SENT_SECONDS) {
        progress.expired = progress.period_sent;
        progress.period_sent = storage_read_u64("/out/sent");
        progress.period_level = progress.l1_level;
        progress.period_time = progress.l1_time;
    }
    while (deleted < progress.expired && deleted - before < OUTBOX_MESSAGES_MAX)
        storage_delete_item("/sent", ++deleted);
    if (deleted > before) storage_write_u64("/sent", deleted);
}
