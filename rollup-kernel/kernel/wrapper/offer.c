#include "rollup-kernel/kernel/wrapper/offer.h"

#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/wrapper/progress.h"

/* After so many levels in which the guest has read nothing, the queue goes on. Its time would stand still otherwise. */
#define MISSES_MAX 16u

static struct queue_entry offered;
static bool is_transfer;

bool offer_has_held_items(void)
{
    return progress.held_done < progress.held_end;
}

void offer_open(const struct queue_entry *entry)
{
    offered = *entry;
    if (offer_has_held_items()) queue_read_held(&offered, progress.held_done + 1);
    is_transfer = offer_is_item() && queue_read_message(0).bytes.data[0] != MESSAGE_EXTERNAL;
}

bool offer_is_item(void)
{
    return offered.item > 0;
}

bool offer_is_transfer(void)
{
    return is_transfer;
}

bool offer_has_message(void)
{
    return progress.next_at < offered.bytes;
}

bool offer_is_in_list(void)
{
    return offer_has_message() && queue_read_message(progress.next_at).continues_list;
}

struct bytes offer_take(void)
{
    const struct queue_message message = queue_read_message(progress.next_at);

    progress.next_at = message.next_at;
    return message.bytes;
}

static void record_unread(uint64_t index, const struct queue_message *message)
{
    const struct wrapped_unread unread = {index, message->batch, message->transaction};

    if (!message->has_place || progress_is_retired()) return;
    const uint32_t at = (uint32_t)(progress.unread++ % WRAPPED_UNREAD_MAX * sizeof unread);
    store_write(LITERAL(WRAPPED_UNREAD_PATH), at, &unread, sizeof unread);
}

void offer_forget_unread(void)
{
    store_delete(LITERAL(WRAPPED_UNREAD_PATH));
    progress.unread = 0;
}

/* Tezos never gives the messages of one operation in two levels. */
static void drop_rest_of_list(void)
{
    const struct queue_message message = queue_read_message(progress.next_at);

    record_unread(offered.index, &message);
    while (offer_is_in_list())
        (void)offer_take();
}

/* An item that becomes the first held one keeps its place. */
static void give_up_entry(void)
{
    struct queue_entry entry;

    queue_read(&entry, progress.done + 1);
    if (entry.item > 0) {
        debug_number("the guest reads nothing, and is later offered item", entry.item);
        queue_hold(progress.done + 1, ++progress.held_end);
        return;
    }
    debug_number("the guest reads nothing, and loses transactions of pre-block", entry.index);
    for (uint32_t at = offer_has_held_items() ? 0 : progress.next_at; at < entry.bytes;) {
        const struct queue_message message = queue_read_message(at);

        if (!message.continues_list) record_unread(entry.index, &message);
        at = message.next_at;
    }
}

bool offer_end_level(void)
{
    if (offer_is_in_list()) drop_rest_of_list();
    if (progress.retries > 0) return false;
    if (offer_has_message()) {
        if (progress.misses < MISSES_MAX) return false;
        give_up_entry();
        return true;
    }
    if (!offer_has_held_items()) return true;
    queue_delete_held(++progress.held_done);
    progress.next_at = 0;
    return false;
}
