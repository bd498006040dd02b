#include "rollup-kernel/kernel/wrapper/queue.h"

#include "common/wrapped/wrapped.h"
#include "rollup-kernel/kernel/apply.h"
#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/wrapper_hooks.h"

#define MESSAGE_EXTERNAL 1u
#define LENGTH_BYTES     2u

/* A run therefore ends after about 67 entries, and the next one that applies waits until the guest has finished them. */
#define WORK_ENTRY 60000000u

_Static_assert(sizeof(struct queue_entry) == 144, "it has no padding");
_Static_assert(sizeof(struct queue_entry) + WRAPPED_LEVEL_BYTES_MAX + HOST_STORE_BYTES_MAX <=
                   APPLY_ARENA_BYTES,
               "the arena takes an entry");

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

static void add_message(uint8_t kind, struct bytes payload)
{
    const uint16_t len = (uint16_t)(1 + payload.len);

    if (tail.open.messages == 0) append(&tail.open, sizeof tail.open); /* keeps its place */
    append(&len, sizeof len);
    append(&kind, sizeof kind);
    append(payload.data, payload.len);
    tail.open.messages++;
    tail.open.bytes += LENGTH_BYTES + len;
}

static void add_external(struct bytes payload, const struct preblock *preblock)
{
    if (tail.open.messages == WRAPPED_LEVEL_MESSAGES_MAX ||
        tail.open.bytes + LENGTH_BYTES + 1 + payload.len > WRAPPED_LEVEL_BYTES_MAX)
        complete_entry();
    tail.open.time = preblock->timestamp / 1000;
    tail.open.predecessor = preblock->previous;
    add_message(MESSAGE_EXTERNAL, payload);
}

static struct bytes read_listed(struct reader *reader)
{
    return reader_view(reader, reader_u16(reader));
}

static bool is_list(struct bytes transaction)
{
    struct reader reader = reader_make(transaction.data, transaction.len);

    while (reader.left > 0 && !reader.failed) {
        const size_t len = read_listed(&reader).len;

        if (len == 0 || len > WRAPPED_MESSAGE_BYTES_MAX) return false;
    }
    return !reader.failed;
}

static void add_transaction(const struct dsn_item *item)
{
    const struct bytes transaction = {item->data, item->len};
    struct reader list = reader_make(item->data, item->len);

    if (transaction.len <= WRAPPED_MESSAGE_BYTES_MAX) {
        add_external(transaction, item->preblock);
    } else if (!is_list(transaction)) {
        debug_number("dropped a long transaction that is no list, in pre-block", item->index);
    } else {
        while (list.left > 0)
            add_external(read_listed(&list), item->preblock);
    }
}

/* An item is a level of its own, so that no transaction can make the guest lose a deposit. */
static void add_item(const struct dsn_item *item)
{
    struct reader reader = reader_make(item->data, item->len);

    complete_entry();
    tail.open.item = item->number;
    tail.open.time = reader_u64(&reader);
    tail.open.l1_level = reader_u32(&reader);
    reader_copy(&reader, &tail.open.predecessor, sizeof tail.open.predecessor);
    while (reader.left > 0) {
        const struct bytes message = read_listed(&reader);

        CHECK(message.len > 0);
        add_message(message.data[0], (struct bytes){message.data + 1, message.len - 1});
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

void queue_read(struct queue_entry *ret_entry, uint64_t number)
{
    CHECK(number <= tail.end);
    path_set_item(&reading.path, "/state/app/queue", number);
    reading.loaded = 0;
    memcpy(ret_entry, load(0, sizeof *ret_entry), sizeof *ret_entry);
}

struct bytes queue_read_message(uint32_t *at)
{
    const uint32_t offset = (uint32_t)sizeof(struct queue_entry) + *at;
    uint16_t len;

    memcpy(&len, load(offset, LENGTH_BYTES), sizeof len);
    *at += LENGTH_BYTES + len;
    return (struct bytes){load(offset + LENGTH_BYTES, len), len};
}

void queue_delete(uint64_t number)
{
    storage_delete_item("/state/app/queue", number);
}

void queue_drop_open(void)
{
    queue_delete(tail.end + 1);
    tail.open = (struct queue_entry){0};
    unwritten.at = 0;
    storage_write("/state/app/tail", &tail, sizeof tail);
}
