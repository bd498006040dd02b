#include "rollup-kernel/kernel/wrapper/outbox.h"

#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/exits.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/wrapper/progress.h"

/* The value of /state/out, which each of the guest's reads needs. */
static struct {
    bool is_known;
    uint64_t count;
} appended;

uint64_t outbox_count(void)
{
    if (!appended.is_known) appended.count = storage_read_u64("/state/out");
    appended.is_known = true;
    return appended.count;
}

bool outbox_append(struct bytes message, bool is_for_item)
{
    const uint64_t count = outbox_count();
    struct path path;

    if (count - progress.outbox_before >= OUTBOX_MESSAGES_MAX) return false;
    path_set_item(&path, "/out", count + 1);
    storage_write_at(&path, 0, message.data, (uint32_t)message.len);
    storage_write_u64("/state/out", ++appended.count);
    if (is_for_item && count + 1 - storage_read_u64("/out/sent") >= EXITS_BACKLOG_MESSAGES_MAX)
        exits_excuse_message();
    return true;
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
    const uint64_t count = outbox_count();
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
