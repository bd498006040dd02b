#include "rollup-kernel/kernel/withdrawals.h"

#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/pace.h"
#include "rollup-kernel/kernel/storage.h"

/* Where the next one goes. */
static struct withdrawals_message next;

static uint8_t refund_address[L1_ADDRESS_BYTES];

void withdrawals_set_refund_address(const uint8_t address[L1_ADDRESS_BYTES])
{
    memcpy(refund_address, address, sizeof refund_address);
    if (bridge_is_tz5(address)) storage_write_u64("/stage/tz5", 1);
}

void withdrawals_clear_refund_address(void)
{
    memset(refund_address, 0xff, sizeof refund_address);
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

/* The bridge can never claim a credit of its own. */
static bool is_bridge(const uint8_t address[L1_ADDRESS_BYTES])
{
    return address[0] == 1 && memcmp(address + 1, bridge.contract, L1_HASH_BYTES) == 0;
}

static void token_path(struct path *ret_path, const struct dsn_token *token)
{
    char digits[2 * TOKEN_BYTES + 1];

    hex_encode(digits, (const uint8_t *)token, TOKEN_BYTES);
    path_set(ret_path, "/stage/tokens/");
    path_add(ret_path, digits);
}

/* How much of this asset was deposited and not withdrawn. */
static dsn_amount read_locked(const struct funds *asset)
{
    dsn_amount locked = 0;
    struct path path;

    if (!asset->is_token) return storage_read_u64("/stage/locked");
    token_path(&path, &asset->token);
    storage_read_at(&path, 0, &locked, sizeof locked);
    return locked;
}

static void write_locked(const struct funds *asset, dsn_amount locked)
{
    struct path path;

    if (!asset->is_token) {
        storage_write_u64("/stage/locked", (uint64_t)locked);
        return;
    }
    token_path(&path, &asset->token);
    if (locked > 0)
        storage_write_at(&path, 0, &locked, sizeof locked);
    else
        storage_delete(&path); /* a refunded token leaves nothing in the state */
}

void withdrawals_fund(const struct funds *funds)
{
    write_locked(funds, read_locked(funds) + funds->amount);
}

bool withdrawals_add(const uint8_t address[L1_ADDRESS_BYTES], const struct funds *funds)
{
    const dsn_amount locked = read_locked(funds);
    const uint64_t number = storage_read_u64("/stage/withdrawals") + 1;
    struct withdrawal_record record = {.funds = *funds};
    uint8_t value[WITHDRAWAL_BYTES_MAX];
    struct writer writer = writer_make(value, sizeof value);
    struct path path;

    if (funds->amount == 0 || funds->amount > locked || !l1_accepts(address) || is_bridge(address))
        return false;
    memcpy(record.to.bytes, address, sizeof record.to.bytes);
    withdrawal_record_encode(&writer, &record);
    path_set_item(&path, "/withdrawals", number);
    storage_delete(&path); /* an item that was undone may have left a longer record */
    storage_write_at(&path, 0, value, (uint32_t)writer.len);
    write_locked(funds, locked - funds->amount);
    storage_write_u64("/stage/withdrawals", number);
    return true;
}

bool dsn_withdraw(const uint8_t *address, const uint64_t *mutez)
{
    return withdrawals_add(address, &(struct funds){.amount = *mutez});
}

bool dsn_withdraw_token(const uint8_t *address, const uint8_t *token, const uint8_t *amount)
{
    struct funds funds = {.is_token = true};

    memcpy(&funds.token, token, sizeof funds.token);
    memcpy(&funds.amount, amount, sizeof funds.amount);
    return withdrawals_add(address, &funds);
}

struct withdrawal_record withdrawals_read(uint64_t number)
{
    uint8_t value[WITHDRAWAL_BYTES_MAX];
    struct withdrawal_record record;
    struct path path;

    path_set_item(&path, "/withdrawals", number);
    const uint32_t len = storage_read_at(&path, 0, value, sizeof value);
    CHECK(withdrawal_record_decode(&record, (struct bytes){value, len}));
    return record;
}

/* False: the outbox is full. */
static bool push(uint64_t first, uint32_t count)
{
    struct withdrawal_record records[WITHDRAWALS_PER_MESSAGE];
    uint8_t memory[WITHDRAWAL_MESSAGE_BYTES_MAX];
    struct writer message = writer_make(memory, sizeof memory);

    CHECK(count <= WITHDRAWALS_PER_MESSAGE);
    for (uint32_t i = 0; i < count; i++)
        records[i] = withdrawals_read(first + i);
    withdrawal_message_write(&message, bridge.contract, first, records, count);
    return write_output(message.data, (uint32_t)message.len) == 0;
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
    /* pack_bridge_version recognizes a kernel that supports the contract by this text. */
    debug_number("bridge_v2 paid", first);
}

static bool is_paid(uint64_t first)
{
    struct path path;

    paid_path(&path, first);
    return storage_has(&path);
}

static bool has_expired(const struct withdrawals_message *message, int32_t level)
{
    return (uint32_t)(level - message->level) >= pace_levels(config_again_levels(&bridge));
}

uint64_t withdrawals_skip_settled(uint64_t settled,
                                  uint64_t sent,
                                  bool counts_expiry,
                                  int32_t level)
{
    struct withdrawals_message message;
    struct path path;

    for (uint32_t i = 0; i < WITHDRAWALS_SETTLED_PER_LEVEL && settled < sent; i++) {
        if (!find_message(&message, &path, settled + 1)) break;
        if (!(counts_expiry && has_expired(&message, level)) && !is_paid(settled + 1)) break;
        settled += message.count;
    }
    return settled;
}

void withdrawals_send_again(struct bytes body)
{
    struct reader reader = reader_make(body.data, body.len);
    const uint64_t first = reader_u64(&reader);
    struct withdrawals_message message;
    struct path path;

    if (!reader_done(&reader) || next.index == WITHDRAWALS_AGAIN_PER_LEVEL) return;
    if (is_paid(first)) return;
    if (first > storage_read_u64("/withdrawals") || !find_message(&message, &path, first)) return;
    if (has_expired(&message, next.level)) send(&path, first, message.count);
}

void withdrawals_send(void)
{
    const uint64_t count = storage_read_u64("/state/withdrawals");
    struct withdrawals_message message;
    struct path path;

    if (bridge.timeout == 0) return;
    for (uint64_t sent = storage_read_u64("/withdrawals"); sent < count;) {
        if (next.index == WITHDRAWALS_SHARE_PER_LEVEL &&
            storage_read_u64("/out/sent") < storage_read_u64("/state/out"))
            return;
        if (!find_message(&message, &path, sent + 1))
            message.count = (uint32_t)u64_min(count - sent, WITHDRAWALS_PER_MESSAGE);
        if (!send(&path, sent + 1, message.count)) return;
        sent += message.count;
        storage_write_u64("/withdrawals", sent);
    }
}
