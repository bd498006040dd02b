#include "rollup-kernel/kernel/wrapper/queue.h"

#include "common/wrapped/wrapped.h"
#include "rollup-kernel/kernel/apply.h"
#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/wrapper/progress.h"
#include "rollup-kernel/kernel/wrapper_hooks.h"

#define HEAD_BYTES          2u
#define PLACE_BYTES         8u

#define HEAD_HAS_PLACE      0x4000u
#define HEAD_CONTINUES_LIST 0x8000u

/* A run therefore ends after about 67 entries, and the next one that applies waits until the guest has finished them. */
#define WORK_ENTRY 60000000u

_Static_assert(sizeof(struct queue_entry) == 144, "it has no padding");
_Static_assert(sizeof(struct queue_entry) + WRAPPED_LEVEL_BYTES_MAX +
                       (size_t)WRAPPED_LEVEL_MESSAGES_MAX * PLACE_BYTES + HOST_STORE_BYTES_MAX <=
                   APPLY_ARENA_BYTES,
               "the arena takes an entry");
_Static_assert(TRANSACTION_BYTES_MAX / 2 * (HEAD_BYTES + 1) <= WRAPPED_LEVEL_BYTES_MAX,
               "an entry takes a list of empty messages");

static struct {
    uint64_t end;
    struct queue_entry open;
} tail;

/* The last bytes of the open entry, until they are written. */
static struct {
    uint32_t at;
    uint32_t len;
    uint8_t bytes[HOST_STORE_BYTES_MAX];
} unwritten;

/* The entry that is being read. The arena has its bytes up to `loaded`, at their own offsets. */
static struct {
    struct path path;
    uint32_t loaded;
} reading;

void queue_open(void)
{
    storage_read("/state/app/tail", &tail, sizeof tail);
    unwritten.at = tail.open.bytes > 0 ? (uint32_t)sizeof tail.open + tail.open.bytes : 0;
}

uint64_t queue_end(void)
{
    return tail.end;
}

/* ---- appending ------------------------------------------------------------------------------- */

static void write_open(uint32_t at, const void *data, uint32_t len)
{
    struct path path;

    path_set_item(&path, "/stage/app/queue", tail.end + 1);
    storage_write_at(&path, at, data, len);
}

static void flush(void)
{
    if (unwritten.len > 0) write_open(unwritten.at, unwritten.bytes, unwritten.len);
    unwritten.at += unwritten.len;
    unwritten.len = 0;
}

static void append(const void *data, size_t len)
{
    for (const uint8_t *next = data; len > 0;) {
        const size_t taken = (size_t)u64_min(len, sizeof unwritten.bytes - unwritten.len);

        memcpy(unwritten.bytes + unwritten.len, next, taken);
        unwritten.len += (uint32_t)taken;
        next += taken;
        len -= taken;
        if (unwritten.len == sizeof unwritten.bytes) flush();
    }
}

static void save_tail(void)
{
    storage_write("/stage/app/tail", &tail, sizeof tail);
}

static void complete_entry(void)
{
    if (tail.open.messages == 0 && !tail.open.has_mark) return;
    flush();
    write_open(0, &tail.open, sizeof tail.open);
    tail.end++;
    tail.open = (struct queue_entry){0};
    unwritten.at = 0;
    save_tail();
    dsn_charge(WORK_ENTRY);
}

static void add_message(uint8_t kind,
                        struct bytes payload,
                        uint32_t flags,
                        const struct dsn_item *item)
{
    const uint16_t head = (uint16_t)(flags | (1 + payload.len));
    const uint32_t place[] = {item->batch, item->transaction};
    const uint32_t place_len = (flags & HEAD_HAS_PLACE) != 0 ? PLACE_BYTES : 0;

    if (tail.open.messages == 0) append(&tail.open, sizeof tail.open); /* keeps its place */
    append(&head, sizeof head);
    append(place, place_len);
    append(&kind, sizeof kind);
    append(payload.data, payload.len);
    tail.open.messages++;
    tail.open.bytes += HEAD_BYTES + place_len + 1 + (uint32_t)payload.len;
}

static struct bytes read_listed(struct reader *reader)
{
    return reader_view(reader, reader_u16(reader));
}

/* Places do not count, so that version 1 has ended its entries at the same transactions. */
static bool has_room(uint32_t messages, size_t bytes)
{
    const uint64_t used = u64_minus(tail.open.bytes, (uint64_t)PLACE_BYTES * tail.open.messages);

    return tail.open.messages + messages <= WRAPPED_LEVEL_MESSAGES_MAX &&
           used + bytes <= WRAPPED_LEVEL_BYTES_MAX;
}

static void add_transaction(const struct dsn_item *item)
{
    const struct bytes transaction = {item->data, item->len};
    const struct wrapped_messages messages = wrapped_split(transaction, WRAPPED_VERSION);
    struct reader list = reader_make(messages.list.data, messages.list.len);
    const bool is_list = list.left > 0;

    if (messages.count == 0) {
        debug_number("dropped a malformed list of messages in pre-block", item->index);
        return;
    }
    if (!has_room(messages.count, messages.count + (is_list ? list.left : HEAD_BYTES + item->len)))
        complete_entry();
    tail.open.index = item->index;
    tail.open.time = item->preblock->timestamp / 1000;
    tail.open.predecessor = item->preblock->previous;
    for (uint32_t i = 0; i < messages.count; i++)
        add_message(MESSAGE_EXTERNAL, is_list ? read_listed(&list) : transaction,
                    (i < WRAPPED_LEVEL_MESSAGES_MAX ? HEAD_HAS_PLACE : 0) |
                        (i > 0 ? HEAD_CONTINUES_LIST : 0),
                    item);
}

/* An item is a level of its own, so that no transaction can make the guest lose a deposit. */
static void add_item(const struct dsn_item *item)
{
    struct reader reader = reader_make(item->data, item->len);

    complete_entry();
    tail.open.item = item->number;
    tail.open.time = reader_u64(&reader);
    if ((progress.options.flags & WRAPPED_REPLAYS) != 0 && item->number <= item->preblock->delayed)
        tail.open.time = item->preblock->timestamp / 1000; /* that pre-block has ordered the item */
    tail.open.l1_level = reader_u32(&reader);
    reader_copy(&reader, &tail.open.predecessor, sizeof tail.open.predecessor);
    while (reader.left > 0) {
        const struct bytes message = read_listed(&reader);

        CHECK(message.len > 0);
        add_message(message.data[0], (struct bytes){message.data + 1, message.len - 1}, 0, item);
    }
    complete_entry();
}

void queue_add(enum dsn_event event, const struct dsn_item *item)
{
    if (event == DSN_FORCED) add_item(item);
    if (event != DSN_TRANSACTION) return; /* wrapper_mark follows the end of a pre-block */
    add_transaction(item);
    if (!item->is_last) return;
    flush();
    save_tail();
}

void wrapper_mark(uint64_t index, const struct digest *digest, struct bytes position)
{
    tail.open.has_mark = 1;
    tail.open.index = index;
    tail.open.items = bridge_done();
    tail.open.digest = *digest;
    crypto_hash(&tail.open.position, &position, 1);
    complete_entry();
}

/* ---- between steps --------------------------------------------------------------------------- */

/* Only what the guest reads is loaded, because it may need many runs for one level. */
static const uint8_t *load(uint32_t at, uint32_t len)
{
    if (reading.loaded < at) reading.loaded = at;
    while (reading.loaded < at + len) {
        const uint32_t got = storage_read_at(&reading.path, reading.loaded,
                                             kernel_arena + reading.loaded, HOST_STORE_BYTES_MAX);

        CHECK(got > 0);
        reading.loaded += got;
    }
    return kernel_arena + at;
}

static void read_entry(struct queue_entry *ret_entry, const char *folder, uint64_t number)
{
    path_set_item(&reading.path, folder, number);
    reading.loaded = 0;
    memcpy(ret_entry, load(0, sizeof *ret_entry), sizeof *ret_entry);
}

void queue_read(struct queue_entry *ret_entry, uint64_t number)
{
    CHECK(number <= tail.end);
    read_entry(ret_entry, "/state/app/queue", number);
}

void queue_read_held(struct queue_entry *ret_entry, uint64_t number)
{
    read_entry(ret_entry, "/held", number);
}

struct queue_message queue_read_message(uint32_t at)
{
    const uint32_t offset = (uint32_t)sizeof(struct queue_entry) + at;
    uint16_t head;

    memcpy(&head, load(offset, HEAD_BYTES), sizeof head);
    struct queue_message message = {.continues_list = (head & HEAD_CONTINUES_LIST) != 0,
                                    .has_place = (head & HEAD_HAS_PLACE) != 0};
    const uint32_t len = (message.has_place ? PLACE_BYTES : 0) + head % HEAD_HAS_PLACE;
    struct reader reader = reader_make(load(offset + HEAD_BYTES, len), len);

    if (message.has_place) {
        message.batch = reader_u32(&reader);
        message.transaction = reader_u32(&reader);
    }
    message.bytes = reader_view(&reader, reader.left);
    message.next_at = at + HEAD_BYTES + len;
    return message;
}

void queue_hold(uint64_t number, uint64_t held_number)
{
    struct path from, to;

    path_set_item(&from, "/state/app/queue", number);
    path_set_item(&to, "/held", held_number);
    CHECK(store_move(from.text, from.len, to.text, to.len) == 0);
}

void queue_delete(uint64_t number)
{
    storage_delete_item("/state/app/queue", number);
}

void queue_delete_held(uint64_t number)
{
    storage_delete_item("/held", number);
}

void queue_drop_open(void)
{
    queue_delete(tail.end + 1);
    tail.open = (struct queue_entry){0};
    unwritten.at = 0;
    storage_write("/state/app/tail", &tail, sizeof tail);
}
