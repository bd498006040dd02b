/* Goal: examples/payments neither makes nor loses tez or tokens, runs no call twice, and comes to the same state on L1 and in a
 * sequencer. Method: for each seed, L1 gets random deposits, calls and copies of calls, with late pages, forced items, traps and
 * an upgrade. A second machine then repeats that history as a sequencer does, and its outcomes are added up.
 *
 *     test_kernel_conservation WASM LIBRARY SEEDS */
#include <inttypes.h>
#include <sodium/crypto_generichash.h>
#include <stdio.h>
#include <stdlib.h>

#include "rollup-kernel/host/durable_table.h"
#include "rollup-kernel/kernel/bridge_format.h"
#include "tests/kernel/calls_rig.h"
#include "tests/kernel/changes.h"
#include "tests/kernel/native.h"
#include "tests/kernel/trap.h"
#include "tests/unit/unit.h"

#define ACCOUNTS  4u /* the first is the owner */
#define ASSETS    3u /* the first is tez */
#define PREBLOCKS 20u
#define HANDOVER  12u
#define CALLS_MAX 2048u
#define TEZ       1000000u
#define BURNED    50000u /* of each withdrawal's fee */

static struct rig_kernel kernel;
static uint64_t seeds;

static struct story {
    uint64_t random;
    struct dsn_address accounts[ACCOUNTS];
    struct blob calls[CALLS_MAX];
    struct digest hashes[CALLS_MAX];
    bool has_run[CALLS_MAX];
    uint32_t calls_count;
    uint64_t deposited[ASSETS];
    uint64_t fees, refunds; /* by the outcomes */
} story;

/* Over all seeds, to show that the stories have each case. */
static uint64_t statuses[OUTCOME_STATUSES], forcings, traps;

static uint32_t below(uint32_t bound)
{
    return random_below(&story.random, bound);
}

static struct dsn_token token_of(uint32_t asset)
{
    return (struct dsn_token){.contract = {(uint8_t)asset}};
}

static struct bytes value_at(const struct durable *durable, const char *path)
{
    struct bytes value = {0};

    (void)durable_value(&value, durable, durable_path(path));
    return value;
}

/* ---- traffic --------------------------------------------------------------------------------- */

static void find_accounts(void)
{
    for (uint8_t i = 0; i < ACCOUNTS; i++) {
        struct blob bytes = calls_sign((struct call_fields){.action = "x", .account = i});
        struct wallet_call call;

        assert_true(wallet_call_decode(&call, (struct bytes){bytes.data, bytes.len}));
        crypto_generichash(story.accounts[i].bytes + 2, L1_HASH_BYTES, call.signer.data,
                           call.signer.len, NULL, 0);
        blob_free(&bytes);
    }
}

/* One in ten is a contract, which can get a withdrawal but no payment or deposit. */
static struct dsn_address draw_receiver(void)
{
    return below(10) == 0 ? (struct dsn_address){{1, 7}} : story.accounts[below(ACCOUNTS)];
}

static void draw_action(char *ret_action, size_t capacity)
{
    char to[WALLET_ADDRESS_TEXT_MAX], name[TOKEN_TEXT_MAX];
    const struct dsn_address receiver = draw_receiver();
    const char *verb = below(4) == 0 ? "withdraw" : "pay";
    const uint32_t asset = below(ASSETS), amount = below(400);
    const struct dsn_token token = token_of(asset);

    assert_true(wallet_address_text(to, &receiver));
    token_text(name, &token);
    if (below(20) == 0)
        snprintf(ret_action, capacity, "collect fees");
    else if (asset == 0)
        snprintf(ret_action, capacity, "%s %u.%02u tez to %s", verb, amount / 100, amount % 100,
                 to);
    else
        snprintf(ret_action, capacity, "%s %u of %s to %s", verb, amount, name, to);
}

/* A new call, or a copy of any earlier one. */
static const struct blob *draw_call(bool is_forced)
{
    static const uint64_t max_fees[] = {150, 230, 1000, 1000, 1000, 1000, 5 * TEZ};
    char action[300], rollup[BASE58_TEXT_MAX];
    struct call_fields fields = {.action = action, .rollup = rollup};

    if (story.calls_count > 0 && below(5) == 0) return &story.calls[below(story.calls_count)];
    draw_action(action, sizeof action);
    base58_encode(rollup, BASE58_ROLLUP, chain.address);
    fields.account = (uint8_t)below(ACCOUNTS);
    fields.max_fee = max_fees[below(sizeof max_fees / sizeof max_fees[0])];
    fields.never_expires = below(is_forced ? 2 : 30) == 0;
    if (!fields.never_expires) fields.expires = CALLS_START + 30 * chain.count + below(300);

    assert_true(story.calls_count < CALLS_MAX);
    struct blob *call = &story.calls[story.calls_count];
    *call = calls_sign(fields);
    crypto_hash_one(&story.hashes[story.calls_count++], call->data, call->len);
    return call;
}

static void add_item(void)
{
    uint8_t memory[1024], contract[L1_HASH_BYTES];
    struct writer writer = writer_make(memory, sizeof memory);
    struct blob micheline = {0};

    if (below(3) == 0) {
        const struct blob *call = draw_call(true);

        writer_u16(&writer, MICHELINE_LEFT);
        micheline_write_list(&writer, MICHELINE_BYTES, call->data, call->len);
    } else {
        const struct dsn_address receiver = draw_receiver();
        const uint32_t asset = below(ASSETS), amount = 1 + below(900);
        const struct funds funds = {.is_token = asset > 0,
                                    .token = token_of(asset),
                                    .amount = asset > 0 ? amount : TEZ + 9999 * amount};

        story.deposited[asset] += (uint64_t)funds.amount;
        memset(contract, CHAIN_BRIDGE, sizeof contract);
        writer_u16(&writer, MICHELINE_RIGHT);
        writer_u16(&writer, MICHELINE_LEFT);
        writer_u16(&writer, MICHELINE_PAIR);
        micheline_write_list(&writer, MICHELINE_BYTES, &story.accounts[1], L1_ADDRESS_BYTES);
        writer_u16(&writer, MICHELINE_PAIR);
        micheline_write_list(&writer, MICHELINE_BYTES, &receiver, sizeof receiver);
        bridge_write_funds(&writer, contract, &funds, true);
    }
    blob_add(&micheline, memory, writer.len);
    from_bridge(&micheline);
}

static void append_calls(void)
{
    struct chain_batch batches[3] = {0};

    for (uint32_t i = 3 + below(30); i > 0; i--) {
        const struct blob *call = draw_call(false);

        batch_add(&batches[i % 3], call->data, call->len);
    }
    if (below(3) == 0) chain.delayed = number_at("/log");
    chain_append(&chain, batches, 3, 0);
}

/* ---- the two machines ------------------------------------------------------------------------ */

static void open_rollup(uint32_t timeout)
{
    uint8_t application[1 + L1_ADDRESS_BYTES] = {MODEL_OWN};

    memcpy(application + 1, &story.accounts[0], L1_ADDRESS_BYTES);
    chain.timeout = timeout;
    rig_open_own(&rig, &chain, NULL, application, sizeof application, &kernel);
    levels(1);
    use_file(kernel.wasm.data, kernel.wasm.len);
}

/* A single trap outside the run that reads the inbox must change nothing. */
static void run_l1_level(void)
{
    const uint64_t gap = below(300);

    trap_arm(1, &gap, !is_upgraded() && chain.count == HANDOVER ? 0 : below(2));
    level_with(trap_attach, kernel.entry);
    traps += trap_done()->count;
}

/* The header and some pages of the next pre-block, so that items are also forced between two batches. */
static void post_partly(void)
{
    const uint64_t index = number_at("/index") + 1;

    if (index > chain.count) return;
    rig_headers(&rig, index, index);
    for (int page = 0; page < chain.preblocks[index - 1].pages_count; page++)
        if (below(4) > 0) rig_page(&rig, index, page, 0);
}

/* The kernel waits for this before the upgrade. */
static void acknowledge(uint64_t number)
{
    uint8_t memory[16];
    struct writer writer = writer_make(memory, sizeof memory);
    struct blob micheline = {0};

    writer_u16(&writer, MICHELINE_RIGHT);
    writer_u16(&writer, MICHELINE_RIGHT);
    micheline_write_nat(&writer, number);
    blob_add(&micheline, memory, writer.len);
    from_bridge(&micheline);
}

static void run_l1(void)
{
    uint64_t in_time = 0, paid = 0;

    trap_attach(rig.pvm, kernel.entry);
    post_pages(0);
    announce(1, NONE);
    const int32_t notice_end = rig.level + 14 * (int32_t)chain.timeout;
    while (number_at("/index") < PREBLOCKS) {
        const bool was_upgraded = is_upgraded();

        assert_true(rig.level < notice_end + 300);
        for (uint32_t i = below(3); i > 0; i--)
            add_item();
        if (chain.count + 1 == HANDOVER && number_at("/index") == chain.count)
            hand_over(chain.address);
        else if (below(2) && (was_upgraded ? chain.count < PREBLOCKS : chain.count + 1 < HANDOVER))
            append_calls();
        post_partly();
        while (rig.level % 8 == 0 && paid < number_at("/withdrawals"))
            acknowledge(++paid);
        if (rig.level == notice_end) in_time = number_at("/state/withdrawals");
        run_l1_level();
        if (was_upgraded || !is_upgraded()) continue;
        assert_true(rig.level > notice_end && paid >= in_time);
        change_committee();
    }
    for (uint32_t i = 0; i < 2 * chain.timeout + 4; i++)
        run_l1_level();
    forcings += number_at("/forced");
}

static void count_outcome(const struct outcome *outcome)
{
    statuses[outcome->status]++;
    story.fees += outcome->fee;
    story.refunds += outcome->kind == OUTCOME_DEPOSIT && outcome->status == OUTCOME_FAILED;
    if (outcome->status != OUTCOME_APPLIED && outcome->status != OUTCOME_FAILED) return;
    for (uint32_t i = 0; i < story.calls_count; i++) {
        if (!digest_equal(&story.hashes[i], &outcome->hash)) continue;
        assert_false(story.has_run[i]);
        story.has_run[i] = true;
    }
}

/* With outcomes, and without checking every second signature. */
static void run_sequencer_level(void)
{
    char path[128], hex[2 * sizeof(struct digest) + 1];
    struct outcome outcome;

    durable_set(pvm_durable(rig.pvm), durable_path(OUTCOME_REQUEST_PATH),
                (struct bytes){&(uint8_t){OUTCOME_MODE_RECORD}, 1});
    for (uint32_t i = 0; i < story.calls_count; i += 2) {
        hex_encode(hex, story.hashes[i].bytes, sizeof(struct digest));
        snprintf(path, sizeof path, OUTCOME_VERIFIED_PATH "/%s", hex);
        durable_set(pvm_durable(rig.pvm), durable_path(path), text_view(""));
    }
    level_with(native_attach, kernel.entry);
    for (uint32_t i = 0;; i++) {
        snprintf(path, sizeof path, OUTCOME_RECORDS_PATH "/%u", i);
        if (!outcome_decode(&outcome, value_at(pvm_durable(rig.pvm), path))) break;
        count_outcome(&outcome);
    }
    durable_delete(pvm_durable(rig.pvm), durable_path(OUTCOME_RECORDS_PATH));
    durable_delete(pvm_durable(rig.pvm), durable_path(OUTCOME_REQUEST_PATH));
}

static void copy_list(const struct durable *l1, const char *list)
{
    const uint64_t count = durable_number(l1, durable_path(list));
    char path[64];

    durable_set_number(pvm_durable(rig.pvm), durable_path(list), count);
    for (uint64_t number = 1; number <= count; number++) {
        snprintf(path, sizeof path, "%s/%" PRIu64, list, number);
        durable_set(pvm_durable(rig.pvm), durable_path(path), value_at(l1, path));
    }
}

static void run_sequencer(const struct durable *l1)
{
    durable_write(pvm_durable(rig.pvm), durable_path("/bridge"), L1_HASH_BYTES,
                  (struct bytes){(uint8_t[4]){0}, 4});
    make_ready(1);
    levels(1);
    copy_list(l1, "/log");
    copy_list(l1, "/forced");
    for (uint64_t index = 1; index <= PREBLOCKS; index++) {
        post(index);
        run_sequencer_level();
        if (index == HANDOVER) change_committee();
    }
    assert_true(is_upgraded());
}

/* ---- the sums -------------------------------------------------------------------------------- */

static uint64_t held(const struct durable *l1, uint32_t asset)
{
    const struct dsn_token token = token_of(asset);
    struct durable_table table = {l1, asset > 0 ? "token" : "balance"};
    struct table_search search = {0};
    struct table_reader rows;
    struct table_row row;
    uint64_t sum = 0;

    assert_int_equal(table_reader_open(&rows, durable_table_source(&table)), OK);
    for (; table_reader_seek(&row, &rows, search) == OK; search.key = row.key) {
        struct reader reader = reader_make(row.value.data, row.value.len);

        if (asset > 0 && memcmp(row.key + L1_ADDRESS_BYTES, &token, sizeof token) != 0) continue;
        if (asset > 0) assert_int_equal(reader_u64_be(&reader), 0);
        sum += reader_u64_be(&reader);
    }
    return sum;
}

static void check_sums(const struct durable *l1)
{
    const uint64_t count = durable_number(l1, durable_path("/state/withdrawals"));
    uint64_t withdrawn[ASSETS] = {0};
    char path[64];

    assert_int_equal(durable_number(l1, durable_path("/withdrawals")), count);
    for (uint64_t number = 1; number <= count; number++) {
        struct withdrawal_record record;

        snprintf(path, sizeof path, "/withdrawals/%" PRIu64, number);
        assert_true(withdrawal_record_decode(&record, value_at(l1, path)));
        withdrawn[record.funds.is_token ? record.funds.token.contract[0] : 0] +=
            (uint64_t)record.funds.amount;
    }
    const uint64_t unowned = story.fees - durable_number(l1, durable_path("/state/app/collected")) +
                             BURNED * (count - story.refunds);
    for (uint32_t asset = 0; asset < ASSETS; asset++)
        assert_int_equal(held(l1, asset) + (asset == 0 ? unowned : 0) + withdrawn[asset],
                         story.deposited[asset]);
    assert_int_equal(durable_number(l1, durable_path("/state/locked")),
                     story.deposited[0] - withdrawn[0]);
}

static void tell_story(uint64_t seed)
{
    static struct chain first;
    struct digest on_l1, ahead;

    print_message("seed %" PRIu64 "\n", seed);
    memset(&story, 0, sizeof story);
    story.random = seed;
    find_accounts();
    chain_open(&chain, 1, 4);
    chain.interval_ms = 30000;
    first = chain;
    open_rollup(1 + below(3));
    run_l1();
    struct durable *l1 = durable_snapshot(pvm_durable(rig.pvm));
    rig_close(&rig);

    chain.epoch = first.epoch;
    memcpy(chain.secret_keys, first.secret_keys, sizeof chain.secret_keys);
    open_rollup(chain.timeout);
    run_sequencer(l1);
    durable_hash(&on_l1, l1, durable_path("/state"));
    durable_hash(&ahead, pvm_durable(rig.pvm), durable_path("/state"));
    assert_memory_equal(&on_l1, &ahead, sizeof ahead);
    check_sums(l1);

    durable_close(l1);
    end();
    while (story.calls_count > 0)
        blob_free(&story.calls[--story.calls_count]);
}

static void funds_add_up_in_every_story(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= seeds; seed++)
        tell_story(seed);
    for (enum outcome_status status = 0; status < OUTCOME_STATUSES; status++) {
        print_message("%" PRIu64 " %s, ", statuses[status], outcome_status_name(status));
        assert_true(statuses[status] > seeds);
    }
    print_message("%" PRIu64 " forcings, %" PRIu64 " traps\n", forcings, traps);
    assert_true(forcings > seeds && traps > seeds);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(funds_add_up_in_every_story)};

    CHECK(argc == 4);
    rig_kernel_load(&kernel, argv[1], argv[2]);
    seeds = strtoull(argv[3], NULL, 10);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
