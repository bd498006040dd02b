#include "rollup-kernel/kernel/bridge.h"

#include "common/wrapped/wrapped.h"
#include "rollup-kernel/kernel/host.h"
#include "rollup-kernel/kernel/pace.h"
#include "rollup-kernel/kernel/receivers.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/withdrawals.h"
#include "rollup-kernel/kernel/wrapper_hooks.h"

#define ITEM_BYTES_MAX (IS_WRAPPER ? WRAPPED_ITEM_BYTES_MAX : HOST_MESSAGE_BYTES_MAX)

/* /state/bridge, as it is stored. */
static struct {
    uint64_t items;
    uint64_t forcings;
    struct preblock header;
} done;

/* The header's namespace, and the padding after it, are not stored. */
#define DONE_BYTES (2 * sizeof(uint64_t) + offsetof(struct preblock, namespace))
_Static_assert(DONE_BYTES == 168, "the size of /state/bridge");

static struct forcing forcing; /* the next one; `until` 0: none */

static struct funds deposited; /* by the item that was read last */
static bool allows_tokens;

struct config_bridge bridge;
bool bridge_is_set;

static void read_forcing(void)
{
    struct path path;

    forcing.until = 0;
    path_set_item(&path, "/forced", done.forcings + 1);
    if (done.forcings < storage_read_u64("/forced"))
        storage_read_at(&path, 0, &forcing, sizeof forcing);
}

void bridge_load_header(namespace_t ns)
{
    memset(&done, 0, sizeof done);
    storage_read("/state/bridge", &done, DONE_BYTES);
    done.header.namespace = ns;
}

void bridge_open(namespace_t ns)
{
    allows_tokens = false;
    bridge_is_set = storage_read("/bridge", &bridge, sizeof bridge) > 0;
    if (!bridge_is_set) return;
    bridge_load_header(ns);
    read_forcing();
}

/* Only version 1 begins a deposit with `Right (Pair`. */
bool bridge_acknowledges(void)
{
    const uint64_t items = storage_read_u64("/log");
    uint8_t head[sizeof(int32_t) + L1_ACCOUNT_BYTES + 2 * sizeof(uint16_t)];
    struct path path;

    for (uint64_t age = 0; age < u64_min(items, BRIDGE_ITEMS_KEPT); age++) {
        path_set_item(&path, "/log", items - age);
        struct reader value = reader_make(head, storage_read_at(&path, 0, head, sizeof head));
        reader_view(&value, sizeof(int32_t) + L1_ACCOUNT_BYTES);
        if (bridge_accept(&value, MICHELINE_RIGHT)) return !bridge_accept(&value, MICHELINE_PAIR);
    }
    return true;
}

bool bridge_take(struct bytes transfer, const uint8_t *rollup, int32_t level)
{
    struct bytes value;
    struct path path;

    if (!transfer_read(&value, transfer, bridge.contract, rollup)) return false;
    const uint32_t len = (uint32_t)value.len;
    const struct transfer_route *route = (const struct transfer_route *)(value.data + len);
    struct reader reader = reader_make(value.data, len);

    micheline_expect(&reader, MICHELINE_RIGHT);
    micheline_expect(&reader, MICHELINE_RIGHT);
    const uint64_t paid = micheline_read_nat(&reader);
    if (reader_done(&reader)) {
        withdrawals_acknowledge(paid);
        return true;
    }

    const uint64_t number = storage_read_u64("/log") + 1;
    path_set_item(&path, "/log", number);
    storage_delete(&path); /* of a run that trapped */
    storage_write_at(&path, 0, &level, sizeof level);
    storage_write_at(&path, sizeof level, route->source, sizeof route->source);
    storage_write_at(&path, sizeof level + sizeof route->source, transfer.data, len);
    storage_write_u64("/log", number);
    return true;
}

bool bridge_is_overdue(int32_t level, bool is_ordered)
{
    struct path path;
    int32_t came = level;

    path_set_item(&path, "/log", done.items + 1);
    storage_read_at(&path, 0, &came, sizeof came);
    return (uint64_t)(level - came) > pace_levels(bridge.timeout) << is_ordered;
}

void bridge_force(struct forcing *here, uint64_t delayed, int32_t level)
{
    struct path path;

    here->from = done.items;
    here->until = storage_read_u64("/log");
    if (bridge.timeout == 0 || forcing.until > 0 || here->until == here->from) return;
    if (!bridge_is_overdue(level, delayed > done.items)) return;

    /* What trapped at the cursor did so before these items: it is tried anew. */
    path_set(&path, "/run");
    if (storage_has(&path)) storage_write_at(&path, 0, "", 1);
    path_set_item(&path, "/forced", done.forcings + 1);
    storage_write_at(&path, 0, here, sizeof *here);
    storage_write_u64("/forced", done.forcings + 1);
    forcing = *here;
    debug_number("forced", here->until);
}

uint64_t bridge_done(void)
{
    return done.items;
}

bool bridge_has_forcing(void)
{
    return forcing.until > 0;
}

bool bridge_is_forced(uint64_t index, uint32_t batch, uint32_t transaction)
{
    return done.items < forcing.until && done.items >= forcing.from && index == forcing.index &&
           batch == forcing.batch && transaction == forcing.transaction;
}

void bridge_set_header(const struct preblock *preblock)
{
    done.header = *preblock;
}

const struct preblock *bridge_header(void)
{
    return &done.header;
}

void dsn_allow_tokens(void)
{
    allows_tokens = true;
}

const struct funds *bridge_deposited(void)
{
    return &deposited;
}

bool dsn_deposited_token(uint8_t *ret_token, uint8_t *ret_amount)
{
    memcpy(ret_token, &deposited.token, sizeof deposited.token);
    memcpy(ret_amount, &deposited.amount, sizeof deposited.amount);
    return deposited.is_token;
}

static enum dsn_event take_deposit(struct dsn_item *item)
{
    withdrawals_fund(&deposited);
    if (!deposited.is_token) {
        item->mutez = (uint64_t)deposited.amount;
        return DSN_DEPOSIT;
    }
    /* Keep this text: without a declaration, host/kernel_features.c looks for it. */
    debug_number("bridge_v3 token", item->number);
    if (allows_tokens) return DSN_DEPOSIT;
    return withdrawals_add(dsn_refund_address(), &deposited) ? DSN_AGAIN : DSN_IDLE;
}

enum dsn_event bridge_read(struct dsn_item *ret_item, uint8_t *memory)
{
    struct path path;

    path_set_item(&path, "/log", done.items + 1);
    struct reader reader = reader_make(memory, storage_read_at(&path, 0, memory, ITEM_BYTES_MAX));
    reader_u32(&reader); /* the level, which no application may see */
    ret_item->source = reader_view(&reader, L1_ACCOUNT_BYTES).data;
    uint8_t signer[L1_ADDRESS_BYTES] = {0};
    const uint8_t *refund = signer;
    if (!reader.failed) memcpy(signer + 1, ret_item->source, L1_ACCOUNT_BYTES);
    const uint16_t side = reader_u16(&reader);
    if (side == MICHELINE_RIGHT && bridge_accept(&reader, MICHELINE_LEFT)) { /* version 2 */
        micheline_expect(&reader, MICHELINE_PAIR);
        const struct bytes address = micheline_read_list(&reader, MICHELINE_BYTES);
        if (address.len != L1_ADDRESS_BYTES) reader_fail(&reader);
        refund = address.data;
    }
    if (side == MICHELINE_RIGHT) micheline_expect(&reader, MICHELINE_PAIR);
    const struct bytes data = micheline_read_list(&reader, MICHELINE_BYTES);
    if (side == MICHELINE_RIGHT) deposited = bridge_read_funds(&reader, bridge.contract);
    ret_item->data = data.data;
    ret_item->len = (uint32_t)data.len;
    ret_item->number = done.items + 1;
    ret_item->preblock = &done.header;

    if (!reader_done(&reader)) return DSN_IDLE;
    receivers_begin_item(signer, refund);
    if (side != MICHELINE_RIGHT)
        return side == MICHELINE_LEFT && data.len > 0 ? DSN_FORCED : DSN_IDLE;
    return take_deposit(ret_item);
}

void bridge_keep_fault(void)
{
    struct path item, fault;

    path_set_item(&item, "/log", done.items + 1);
    path_set_item(&fault, "/fault/log", done.items + 1);
    store_copy(item.text, item.len, fault.text, fault.len);
}

void bridge_advance(void)
{
    struct path path;

    receivers_end_item();
    done.items++;
    path_set_item(&path, "/log", u64_minus(done.items, BRIDGE_ITEMS_KEPT));
    storage_delete(&path);
    if (done.items != forcing.until) return;
    done.forcings++;
    read_forcing();
}

void bridge_save(void)
{
    storage_write("/stage/bridge", &done, DONE_BYTES);
}
