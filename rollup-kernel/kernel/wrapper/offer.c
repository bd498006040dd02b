#include "rollup-kernel/kernel/wrapper/offer.h"

#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/wrapper/progress.h"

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

bool offer_is_long_list(void)
{
    return offered.messages > WRAPPED_LEVEL_MESSAGES_MAX;
}

bool offer_has_message(void)
{
    return progress.next_at < offered.bytes;
}

bool offer_has_several_transactions(void)
{
    for (uint32_t at = progress.next_at; at < offered.bytes;) {
        const struct queue_message message = queue_read_message(at);

        if (at > progress.next_at && !message.continues_list) return true;
        at = message.next_at;
    }
    return false;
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

struct digest offer_digest(void)
{
    struct digest digest = {0};

    for (uint32_t at = progress.next_at; at < offered.bytes;) {
        const struct queue_message message = queue_read_message(at);
        const struct digest before = digest;

        if (at > progress.next_at && !message.continues_list) break;
        crypto_hash(&digest, (struct bytes[]){{before.bytes, sizeof before}, message.bytes}, 2);
        at = message.next_at;
    }
    return digest;
}

/* ---- what the guest does not get -------------------------------------------------------------- */

static void add_record(const char *path,
                       uint32_t path_len,
                       uint64_t *count,
                       struct wrapped_unread record)
{
    const uint32_t at = (uint32_t)((*count)++ % WRAPPED_UNREAD_MAX * sizeof record);

    store_write(path, path_len, at, &record, sizeof record);
}

static void record_unread(uint64_t index, const struct queue_message *message, bool is_dropped)
{
    const struct wrapped_unread record = {index, message->batch, message->transaction};

    if (!message->has_place || progress_is_retired()) return;
    add_record(LITERAL(WRAPPED_UNREAD_PATH), &progress.unread, record);
    if (is_dropped) add_record(LITERAL(WRAPPED_DROPPED_PATH), &progress.dropped, record);
}

void offer_forget_unread(void)
{
    store_delete(LITERAL(WRAPPED_UNREAD_PATH));
    store_delete(LITERAL(WRAPPED_DROPPED_PATH));
    progress.unread = progress.dropped = 0;
}

static void skip_list(void)
{
    while (offer_is_in_list())
        (void)offer_take();
}

/* Reads the offered entry again. Returns the first message of the transaction that has the next one, and how many are before it. */
static struct queue_message find_transaction(uint32_t *ret_before)
{
    struct queue_message first = {0};

    queue_read(&offered, progress.done + 1);
    offer_open(&offered);
    for (uint32_t at = 0, count = 0; at <= progress.next_at; count++) {
        const struct queue_message message = queue_read_message(at);

        if (!message.continues_list) {
            first = message;
            *ret_before = count;
        }
        at = message.next_at;
    }
    return first;
}

void offer_drop(void)
{
    uint32_t before = 0;
    const struct queue_message first = find_transaction(&before);

    if (offer_is_item()) {
        debug_number("dropped a message that exceeds a limit, in item", offered.item);
        add_record(LITERAL(WRAPPED_DROPPED_ITEMS_PATH), &progress.dropped_items,
                   (struct wrapped_unread){offered.item, 0, before});
    } else {
        debug_number("dropped a transaction that exceeds a limit, in pre-block", offered.index);
        record_unread(offered.index, &first, true);
    }
    (void)offer_take();
    skip_list();
}

/* Tezos never gives the messages of one operation in two levels. */
static void drop_rest_of_list(void)
{
    uint32_t before;
    const struct queue_message first = find_transaction(&before);

    record_unread(offered.index, &first, false);
    skip_list();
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

        if (!message.continues_list) record_unread(entry.index, &message, true);
        at = message.next_at;
    }
}

bool offer_end_level(void)
{
    if (offer_is_in_list()) drop_rest_of_list();
    if (offer_has_message()) {
        if (progress.misses < OFFER_MISSES_MAX) return false;
        give_up_entry();
        return true;
    }
    if (!offer_has_held_items()) return true;
    queue_delete_held(++progress.held_done);
    progress.next_at = 0;
    return false;
}
