#include "rollup-kernel/kernel/wrapper/delayed.h"

#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/wrapper/progress.h"
#include "rollup-kernel/kernel/wrapper/queue.h"

#define INTERNAL_TRANSFER 0u
#define FRAME_TARGETTED   0u

/* Kind, frame, address and tag. */
#define DIRECT_BYTES (2u + HOST_ADDRESS_BYTES + 1u)

/* Level, source, `Left`, and the tag and length of its bytes; then time, level and predecessor. */
#define RECORD_BYTES (4u + L1_ACCOUNT_BYTES + 2u + 1u + 4u)
#define STAMP_BYTES  (8u + 4u + sizeof(struct digest))

static struct digest predecessor;

static struct {
    uint32_t count;
    uint32_t len;
    uint8_t bytes[WRAPPED_ITEM_BYTES_MAX - RECORD_BYTES - STAMP_BYTES];
} direct;

void delayed_set_predecessor(const uint8_t *hash)
{
    memcpy(&predecessor, hash, sizeof predecessor);
}

static void add_item(struct bytes messages)
{
    static const uint8_t no_source[L1_ACCOUNT_BYTES];
    const uint64_t number = storage_read_u64("/log") + 1;
    uint8_t bytes[RECORD_BYTES + STAMP_BYTES];
    struct writer writer = writer_make(bytes, sizeof bytes);
    struct path path;

    writer_u32(&writer, progress.l1_level);
    writer_copy(&writer, no_source, sizeof no_source);
    writer_u16(&writer, MICHELINE_LEFT);
    writer_u8(&writer, MICHELINE_BYTES);
    writer_u32_be(&writer, (uint32_t)(STAMP_BYTES + messages.len));
    writer_u64(&writer, progress.l1_time);
    writer_u32(&writer, progress.l1_level);
    writer_copy(&writer, &predecessor, sizeof predecessor);

    path_set_item(&path, "/log", number);
    storage_write_at(&path, 0, bytes, sizeof bytes);
    storage_write_at(&path, sizeof bytes, messages.data, (uint32_t)messages.len);
    storage_write_u64("/log", number);
}

static bool is_own_address(const uint8_t *address)
{
    return memcmp(address, progress.metadata, HOST_ADDRESS_BYTES) == 0;
}

/* A transfer ends with its destination. */
static void take_transfer(struct bytes message)
{
    uint8_t bytes[sizeof(uint16_t) + HOST_MESSAGE_BYTES_MAX];
    struct writer writer = writer_make(bytes, sizeof bytes);

    if (message.len < 2 + HOST_ADDRESS_BYTES ||
        !is_own_address(message.data + message.len - HOST_ADDRESS_BYTES))
        return;
    delayed_end(); /* keeps L1's order */
    writer_u16(&writer, (uint16_t)message.len);
    writer_copy(&writer, message.data, message.len);
    add_item(writer_view(&writer));
}

void delayed_end(void)
{
    if (direct.count > 0) add_item((struct bytes){direct.bytes, direct.len});
    direct.count = direct.len = 0;
}

static void take_direct(struct bytes payload)
{
    const size_t len = sizeof(uint16_t) + 1 + payload.len;

    if (direct.count == WRAPPED_LEVEL_MESSAGES_MAX || direct.len + len > sizeof direct.bytes)
        delayed_end();
    struct writer writer = writer_make(direct.bytes + direct.len, len);
    writer_u16(&writer, (uint16_t)(1 + payload.len));
    writer_u8(&writer, MESSAGE_EXTERNAL);
    writer_copy(&writer, payload.data, payload.len);
    direct.count++;
    direct.len += (uint32_t)len;
}

/* A guest that counts levels can wait long for L1 to catch up, and its users have no committee meanwhile. Each message
 * that it gets delays that, so those for other rollups are left out. */
static bool take_plain(struct bytes message)
{
    if (!progress_is_leaving() || progress.level <= progress.l1_level ||
        message.data[0] != MESSAGE_EXTERNAL)
        return false;
    if (message.len >= 2 + HOST_ADDRESS_BYTES && message.data[1] == FRAME_TARGETTED &&
        !is_own_address(message.data + 2))
        return false;
    take_direct((struct bytes){message.data + 1, message.len - 1});
    return true;
}

bool delayed_take(struct bytes message)
{
    const uint8_t *data = message.data;

    if (message.len >= 2 && data[0] == MESSAGE_INTERNAL && data[1] == INTERNAL_TRANSFER) {
        take_transfer(message);
        return true;
    }
    if (message.len < DIRECT_BYTES || data[0] != MESSAGE_EXTERNAL || data[1] != FRAME_TARGETTED ||
        data[DIRECT_BYTES - 1] != WRAPPED_TAG_DIRECT || !is_own_address(data + 2))
        return take_plain(message);
    take_direct((struct bytes){data + DIRECT_BYTES, message.len - DIRECT_BYTES});
    return true;
}
