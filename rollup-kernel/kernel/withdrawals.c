#include "rollup-kernel/kernel/withdrawals.h"

#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/pace.h"
#include "rollup-kernel/kernel/receivers.h"
#include "rollup-kernel/kernel/storage.h"

#define LAST_PAID_PATH "/withdrawals/paid"

/* Where the next one goes. */
static struct withdrawals_message next;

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

    if (funds->amount == 0 || funds->amount > locked || !receivers_allow(address)) return false;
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

static void message_path(struct path *ret_path, uint64_t first)
{
    path_set_item(ret_path, "/withdrawals", first);
    path_add(ret_path, "/message");
}

/* All zeros when no part begins with `first`, so far. The level is 0 until that part has left. */
static struct withdrawals_message read_part(uint64_t first)
{
    struct withdrawals_message part = {0};
    struct path path;

    message_path(&path, first);
    storage_read_at(&path, 0, &part, sizeof part);
    return part;
}

/* Stores where each part has gone. The first part is last, so that its record stands for all. */
static void write_places(const struct withdrawal_message *message)
{
    struct path path;

    for (uint32_t i = WITHDRAWALS_PER_MESSAGE; i-- > 0;) {
        next.count = message->parts[i];
        if (next.count == 0) continue;
        message_path(&path, message->first + i);
        storage_write_at(&path, 0, &next, sizeof next);
    }
}

/* False: the outbox is full. */
static bool send(const struct withdrawal_message *message)
{
    uint8_t memory[WITHDRAWAL_MESSAGE_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);

    withdrawal_message_write(&writer, bridge.contract, message);
    if (write_output(writer.data, (uint32_t)writer.len) != 0) return false;
    write_places(message);
    next.index++;
    return true;
}

static void read_records(struct withdrawal_message *message, uint32_t count)
{
    CHECK(count <= WITHDRAWALS_PER_MESSAGE);
    for (uint32_t i = 0; i < count; i++)
        message->records[i] = withdrawals_read(message->first + i);
}

/* Divides the next `count` withdrawals into parts, and stores their lengths in order. The parts thus never have a gap, which a kernel
 * that knows no groups would fill with a message that overlaps them. */
static void divide(const struct withdrawal_message *message, uint32_t count)
{
    struct path path;

    for (uint32_t begin = 0, len; begin < count; begin += len) {
        const struct withdrawal_record *records = message->records + begin;

        for (len = 1; begin + len < count; len++)
            if (receivers_group(records[len].to.bytes) != receivers_group(records->to.bytes)) break;
        message_path(&path, message->first + begin);
        storage_write_at(&path, 0, &len, sizeof len);
    }
}

/* Gives a message the parts among the next `count` withdrawals that have the group of its first one. */
static void choose_parts(struct withdrawal_message *message, uint32_t count)
{
    const uint8_t group = receivers_group(message->records[0].to.bytes);

    for (uint32_t i = 0; i<count; i += message->parts[i]> 0 ? message->parts[i] : 1)
        if (receivers_group(message->records[i].to.bytes) == group)
            message->parts[i] = read_part(message->first + i).count;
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

uint64_t withdrawals_last_paid(void)
{
    return storage_read_u64(LAST_PAID_PATH);
}

void withdrawals_acknowledge(uint64_t first)
{
    struct path path;

    paid_path(&path, first);
    storage_write_at(&path, 0, &next.level, sizeof next.level);
    if (first > withdrawals_last_paid()) storage_write_u64(LAST_PAID_PATH, first);
    /* Keep this text: without a declaration, host/kernel_features.c looks for it. */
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

static bool has_doubtful_receiver(uint64_t first, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (receivers_is_doubtful(withdrawals_read(first + i).to.bytes)) return true;
    return false;
}

uint64_t withdrawals_skip_settled(uint64_t settled,
                                  uint64_t sent,
                                  struct withdrawals_waivers waivers,
                                  int32_t level)
{
    for (uint32_t i = 0; i < WITHDRAWALS_SETTLED_PER_LEVEL && settled < sent; i++) {
        const struct withdrawals_message part = read_part(settled + 1);

        if (part.count == 0) break;
        if (!(waivers.expired && has_expired(&part, level)) && !is_paid(settled + 1) &&
            !(waivers.doubtful && has_doubtful_receiver(settled + 1, part.count)))
            break;
        settled += part.count;
    }
    return settled;
}

void withdrawals_send_again(struct bytes body)
{
    struct reader reader = reader_make(body.data, body.len);
    struct withdrawal_message message = {.first = reader_u64(&reader)};

    if (!reader_done(&reader) || next.index == WITHDRAWALS_AGAIN_PER_LEVEL) return;
    if (is_paid(message.first) || message.first > storage_read_u64("/withdrawals")) return;
    const struct withdrawals_message part = read_part(message.first);
    if (part.count == 0 || !has_expired(&part, next.level)) return;
    message.parts[0] = part.count;
    read_records(&message, part.count);
    send(&message);
}

/* The part that begins with `first` leaves, unless an earlier message has taken it along. Returns its length, or 0 if the level has
 * no room for it. */
static uint32_t send_part(uint64_t first, uint64_t last)
{
    const struct withdrawals_message part = read_part(first);
    const uint32_t count = (uint32_t)u64_min(last - first + 1, WITHDRAWALS_PER_MESSAGE);
    struct withdrawal_message message = {.first = first};

    if (part.level != 0) return part.count;
    if (next.index == WITHDRAWALS_SHARE_PER_LEVEL &&
        storage_read_u64("/out/sent") < storage_read_u64("/state/out"))
        return 0;
    read_records(&message, count);
    if (part.count == 0) divide(&message, count);
    choose_parts(&message, count);
    return send(&message) ? message.parts[0] : 0;
}

void withdrawals_send(void)
{
    const uint64_t count = storage_read_u64("/state/withdrawals");

    if (bridge.timeout == 0) return;
    for (uint64_t sent = storage_read_u64("/withdrawals"); sent < count;) {
        const uint32_t more = send_part(sent + 1, count);

        if (more == 0) return;
        sent += more;
        storage_write_u64("/withdrawals", sent);
    }
}
