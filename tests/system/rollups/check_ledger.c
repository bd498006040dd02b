/* In each final state of L1, no call is applied twice, no order is paid twice, and funds are conserved. At rest, L1 has
 * applied every pre-block and paid every withdrawal. */
#include "devnet/l1/contract.h"
#include "rollup-kernel/host/durable_table.h"
#include "tests/system/rollups/checks.h"
#include "tests/system/world/checkers/checkers.h"

#define TICKETS_PATH CONTRACT_ROOT "/tickets"
#define CREDITS_PATH CONTRACT_ROOT "/credits"

typedef void account_visitor(const uint8_t address[L1_ADDRESS_BYTES], uint64_t mutez);

static bool find_balance(struct balance_row *ret_row,
                         const struct payments *rollup,
                         struct table_search search)
{
    struct durable_table table = {rollup->chain.final, "balance"};
    struct table_reader reader;
    struct table_row found;

    CHECK(table_reader_open(&reader, durable_table_source(&table)) == OK);
    const enum status status = table_reader_seek(&found, &reader, search);
    if (status == ERR_MISSING) return false;
    CHECK(status == OK);
    struct reader value = reader_make(found.value.data, found.value.len);
    *ret_row = (struct balance_row){.is_read = true, .mutez = reader_u64_be(&value)};
    memcpy(ret_row->address, found.key, sizeof ret_row->address);
    return true;
}

bool ledger_next_balance(struct balance_row *row, const struct payments *rollup)
{
    return find_balance(row, rollup,
                        (struct table_search){.key = row->is_read ? row->address : NULL});
}

uint64_t ledger_balance(const struct payments *rollup, const struct dsn_address *account)
{
    struct balance_row row;

    return find_balance(&row, rollup,
                        (struct table_search){.key = account->bytes, .is_inclusive = true}) &&
                   memcmp(row.address, account->bytes, sizeof row.address) == 0
               ? row.mutez
               : 0;
}

/* Returns the sum of the accounts below the path. */
static uint64_t visit_accounts(const struct payments *rollup,
                               const char *path,
                               account_visitor *visit)
{
    uint8_t address[L1_ADDRESS_BYTES];
    char account[DURABLE_PATH_BYTES_MAX];
    struct bytes name;
    uint64_t sum = 0;

    for (size_t i = 0; durable_nth_key(&name, rollup->chain.final, durable_path(path), i); i++) {
        CHECK(hex_decode(address, sizeof address, (const char *)name.data, name.len));
        (void)snprintf(account, sizeof account, "%s/%.*s", path, (int)name.len, name.data);
        const uint64_t mutez = l1_number(rollup, account);
        visit(address, mutez);
        sum += mutez;
    }
    return sum;
}

/* `mutez` is all that the call's receiver has got. */
static void note_applied(struct call *call, uint64_t mutez)
{
    struct order *order = call->order;

    if (mutez != order->mutez)
        sim_fail("once: call %u sends %" PRIu64 " mutez, and its receiver has got %" PRIu64,
                 call->number, order->mutez, mutez);
    if (order->applied != NULL && order->applied != call)
        sim_fail(
            "twice: a user who signed again as the manual allows has paid with calls %u and %u",
            order->applied->number, call->number);
    if (call->cleared_by != NULL)
        sim_fail("answers: %s allowed a new signature for call %u, but L1 has applied it since",
                 call->cleared_by, call->number);
    if (call->outcome != NULL && !field_is(call->outcome, "status", "applied"))
        sim_fail("answers: call %u had a final failure, but L1 has applied it since", call->number);
    order->applied = call;
    call->applications = 1;
}

static void check_receiver(const uint8_t address[L1_ADDRESS_BYTES], uint64_t mutez)
{
    struct call *call = wallets_call_to(address);

    if (call != NULL) note_applied(call, mutez);
}

static void check_new_withdrawals(struct payments *rollup)
{
    while (rollup->withdrawals < l1_number(rollup, "/state/withdrawals")) {
        struct bytes value;

        CHECK(durable_value(&value, rollup->chain.final,
                            durable_path(text("/withdrawals/%" PRIu64, ++rollup->withdrawals))));
        struct reader amount =
            reader_make(value.data + L1_ADDRESS_BYTES, value.len - L1_ADDRESS_BYTES);
        struct call *call = wallets_call_to(value.data);

        if (call == NULL) continue; /* a refund */
        note_applied(call, reader_u64(&amount) + call->applications * call->order->mutez);
        rollup->burnt += WITHDRAWAL_FEE;
    }
}

void ledger_check_final(struct payments *rollup)
{
    uint64_t balances = 0;

    check_new_withdrawals(rollup);
    for (struct balance_row row = {0}; ledger_next_balance(&row, rollup); balances += row.mutez)
        check_receiver(row.address, row.mutez);
    const uint64_t credits = visit_accounts(rollup, CREDITS_PATH, check_receiver);
    const uint64_t fees = l1_field(rollup, "/state/calls", 1) + rollup->burnt;
    const uint64_t locked = l1_number(rollup, "/state/locked");
    const uint64_t tickets = l1_number(rollup, TICKETS_PATH);

    if (balances + fees != locked || locked > tickets || tickets + credits > rollup->deposited)
        sim_fail("funds: rollup %u has %" PRIu64 " mutez in balances, %" PRIu64 " in fees, %" PRIu64
                 " locked, %" PRIu64 " in tickets and %" PRIu64 " in credits; users sent %" PRIu64,
                 rollup->number, balances, fees, locked, tickets, credits, rollup->deposited);
}

/* Deposits and withdrawals on their way are the difference between the tickets and what is locked. */
static bool is_settled(const struct payments *rollup)
{
    return l1_number(rollup, "/index") >= record_tip(rollup->ns) &&
           l1_field(rollup, "/state/bridge", 0) == l1_number(rollup, "/log") &&
           l1_number(rollup, "/state/locked") == l1_number(rollup, TICKETS_PATH);
}

static void wait_until_settled(const struct payments *rollup)
{
    for (uint64_t since = sim_now(); !is_settled(rollup);) {
        const uint64_t index = l1_number(rollup, "/index");

        world_keep_waiting(since,
                           "rollup %u has applied %" PRIu64 " of %" PRIu64
                           " pre-blocks and %" PRIu64 " of %" PRIu64 " items, and locks %" PRIu64
                           " of %" PRIu64 " mutez",
                           rollup->number, index, record_tip(rollup->ns),
                           l1_field(rollup, "/state/bridge", 0), l1_number(rollup, "/log"),
                           l1_number(rollup, "/state/locked"), l1_number(rollup, TICKETS_PATH));
        if (l1_number(rollup, "/index") > index) since = sim_now();
    }
}

static void at_rest(void)
{
    for (uint32_t i = 0; i < rollups_count; i++)
        wait_until_settled(&rollups[i]);
}

const struct checker ledger_checker = {.at_rest = at_rest};
