#include "rollup-kernel/kernel/withdrawals.h"

#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/storage.h"

#define ENTRYPOINT "withdraw"

/* A receiver takes 40 at the most, all else 130. */
#define MESSAGE_BYTES_MAX 1024u

/* Where the next one goes. */
static struct withdrawals_message next;

static uint8_t refund_address[L1_ADDRESS_BYTES];

void withdrawals_set_refund_address(const uint8_t address[L1_ADDRESS_BYTES])
{
    memcpy(refund_address, address, sizeof refund_address);
    if (bridge_is_tz5(address)) storage_write_u64("/stage/tz5", 1);
}

const uint8_t *dsn_refund_address(void)
{
    return refund_address;
}

/* One address that L1 refuses would block the other withdrawals of its message. */
static bool l1_accepts(const uint8_t address[L1_ADDRESS_BYTES])
{
    return bridge_is_tz5(address) ? storage_read_u64("/stage/tz5") > 0
                                  : micheline_is_address(address);
}

void withdrawals_fund(uint64_t mutez)
{
    storage_write_u64("/stage/locked", storage_read_u64("/stage/locked") + mutez);
}

bool dsn_withdraw(const uint8_t *address, const uint64_t *mutez)
{
    const uint64_t locked = storage_read_u64("/stage/locked");
    const uint64_t number = storage_read_u64("/stage/withdrawals") + 1;
    struct path path;

    if (*mutez == 0 || *mutez > locked || !l1_accepts(address)) return false;
    path_set_item(&path, "/withdrawals", number);
    storage_write_at(&path, 0, address, L1_ADDRESS_BYTES);
    storage_write_at(&path, L1_ADDRESS_BYTES, mutez, sizeof *mutez);
    storage_write_u64("/stage/locked", locked - *mutez);
    storage_write_u64("/stage/withdrawals", number);
    return true;
}

/* Returns their sum. */
static uint64_t write_receivers(struct writer *writer, uint64_t first, uint32_t count)
{
    uint8_t address[L1_ADDRESS_BYTES];
    uint64_t mutez, sum = 0;
    struct path path;

    for (uint32_t i = 0; i < count; i++) {
        path_set_item(&path, "/withdrawals", first + i);
        storage_read_at(&path, 0, address, sizeof address);
        storage_read_at(&path, sizeof address, &mutez, sizeof mutez);
        writer_u16(writer, MICHELINE_PAIR);
        micheline_write_list(writer, MICHELINE_BYTES, address, sizeof address);
        micheline_write_nat(writer, mutez);
        sum += mutez;
    }
    return sum;
}

/* An atomic batch of one call: 00 | length u32 | parameters | destination | entrypoint. False: the outbox is full. */
static bool push(uint64_t first, uint32_t count)
{
    uint8_t memory[2][MESSAGE_BYTES_MAX], destination[L1_ADDRESS_BYTES];
    struct writer other = writer_make(memory[0], MESSAGE_BYTES_MAX);
    struct writer call = writer_make(memory[1], MESSAGE_BYTES_MAX);

    writer_u16(&call, MICHELINE_PAIR);
    bridge_write_ticket(&call, bridge.contract, write_receivers(&other, first, count));
    writer_u16(&call, MICHELINE_PAIR);
    micheline_write_nat(&call, first);
    micheline_write_list(&call, MICHELINE_SEQUENCE, other.data, other.len);
    micheline_contract(destination, bridge.contract);
    writer_copy(&call, destination, sizeof destination);
    writer_u32_be(&call, sizeof ENTRYPOINT - 1);
    writer_copy(&call, ENTRYPOINT, sizeof ENTRYPOINT - 1);

    other.len = 0;
    writer_u8(&other, 0);
    writer_u32_be(&other, (uint32_t)call.len);
    writer_copy(&other, call.data, call.len);
    return write_output(other.data, (uint32_t)other.len) == 0;
}

/* False when no message begins with `first`, so far. */
static bool find_message(struct withdrawals_message *ret_message,
                         struct path *ret_path,
                         uint64_t first)
{
    path_set_item(ret_path, "/withdrawals", first);
    path_add(ret_path, "/message");
    return storage_read_at(ret_path, 0, ret_message, sizeof *ret_message) > 0;
}

static bool send(const struct path *path, uint64_t first, uint32_t count)
{
    next.count = count;
    storage_write_at(path, 0, &count, sizeof count);
    if (!push(first, count)) return false;
    storage_write_at(path, 0, &next, sizeof next);
    next.index++;
    return true;
}

void withdrawals_begin_level(int32_t level)
{
    next.level = level;
    next.index = 0;
}

static void paid_path(struct path *ret_path, uint64_t first)
{
    path_set_item(ret_path, "/withdrawals", first);
    path_add(ret_path, "/paid");
}

void withdrawals_acknowledge(uint64_t first)
{
    struct path path;

    paid_path(&path, first);
    storage_write_at(&path, 0, &next.level, sizeof next.level);
    /* docker/operator/bridge.sh recognizes a kernel that supports the contract by this text. */
    debug_number("bridge_v2 paid", first);
}

void withdrawals_send_again(struct bytes body)
{
    struct reader reader = reader_make(body.data, body.len);
    const uint64_t first = reader_u64(&reader);
    struct withdrawals_message message;
    struct path path;

    if (!reader_done(&reader) || next.index == WITHDRAWALS_AGAIN_PER_LEVEL) return;
    paid_path(&path, first);
    if (storage_has(&path)) return;
    if (first > storage_read_u64("/withdrawals") || !find_message(&message, &path, first)) return;
    if ((uint32_t)(next.level - message.level) >= config_again_levels(&bridge))
        send(&path, first, message.count);
}

void withdrawals_send(void)
{
    const uint64_t count = storage_read_u64("/state/withdrawals");
    struct withdrawals_message message;
    struct path path;

    if (bridge.timeout == 0) return;
    for (uint64_t sent = storage_read_u64("/withdrawals"); sent < count;) {
        if (!find_message(&message, &path, sent + 1))
            message.count = (uint32_t)u64_min(count - sent, WITHDRAWALS_PER_MESSAGE);
        if (!send(&path, sent + 1, message.count)) return;
        sent += message.count;
        storage_write_u64("/withdrawals", sent);
    }
}
