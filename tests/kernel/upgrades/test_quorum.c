/* Goal: whatever a quorum signs, a user who forces an exit within a notice is paid before another kernel runs, and the quorum can
 * always get the rollup going again. Method: random decisions, on an L1 whose blocks take 6 s or 3 s, or change between them. The
 * checks count seconds, and know nothing of how an upgrade fails. */
#include <inttypes.h>
#include <stdio.h>

#include "tests/kernel/upgrades/world.h"

#define USERS 24u
#define TURNS 150u

static struct {
    uint64_t seed, random;
    int64_t notice_ends; /* of the last announcement */
    uint64_t closed_epoch;
    uint64_t sent;  /* withdrawals */
    uint8_t exited; /* users, who leave in their order */
    struct {
        int64_t asked;
        int64_t paid; /* when L1 executes the message; 0: it is not sent */
        uint64_t withdrawal;
        bool is_acknowledged;
    } users[USERS];
} story;

static uint64_t first_seed, seeds;
static uint32_t upgrades, failures, exits_in_notice;

static uint32_t below(uint32_t bound)
{
    return random_below(&story.random, bound);
}

static void require(bool holds, const char *promise)
{
    if (!holds)
        fail_msg("seed %" PRIu64 ", level %d: not true: %s", story.seed, rig.level, promise);
}

static uint64_t balance_of(uint8_t user)
{
    return 1000000u + user;
}

static bool is_taken_over(void)
{
    return holds("/kernel/boot.wasm", file_of(THIEF).data, file_of(THIEF).len);
}

/* ---- L1 -------------------------------------------------------------------------------------- */

/* It cements a message after two weeks, and somebody executes it within ten days. */
static void take_outbox(void)
{
    const int64_t paid = rig.time + 2 * WEEK + below(10 * DAY);
    struct withdrawal_record record;
    char path[64];

    while (story.sent < number_at("/withdrawals")) {
        (void)snprintf(path, sizeof path, "/withdrawals/%" PRIu64, ++story.sent);
        assert_true(withdrawal_record_decode(&record, value_at(path)));
        const uint8_t user = record.to.bytes[2];
        require(user < story.exited && story.users[user].paid == 0 &&
                    record.funds.amount == balance_of(user),
                "each withdrawal is one user's balance");
        story.users[user].paid = paid;
        story.users[user].withdrawal = story.sent;
    }
}

static bool is_paid(uint8_t user)
{
    return story.users[user].paid != 0 && story.users[user].paid <= rig.time;
}

static void acknowledge(void)
{
    for (uint8_t user = 0; user < story.exited; user++) {
        struct blob micheline = {0};

        if (!is_paid(user) || story.users[user].is_acknowledged) continue;
        blob_add(&micheline, (uint8_t[]){5, 8, 5, 8, 0, (uint8_t)story.users[user].withdrawal}, 6);
        from_bridge(&micheline);
        story.users[user].is_acknowledged = true;
    }
}

static void pass(int64_t seconds)
{
    const struct digest kernel = hash_at("/kernel/boot.wasm");
    const uint64_t epoch = chain.epoch;

    acknowledge();
    if (number_at("/index") < chain.count && below(4) > 0)
        for (uint64_t index = number_at("/index") + 1; index <= chain.count; index++)
            post(index);
    level_after(seconds);
    take_outbox();
    require(number_at("/state/app/clock") / 1000 <= (uint64_t)(rig.time + HOUR),
            "the clock is at most an hour ahead");
    require(!has("/state/app/overdue"), "no transaction sees a due timer");
    if (chain.epoch == epoch) return;

    const struct digest now = hash_at("/kernel/boot.wasm");
    failures += has(UPGRADE_FAILURE_PATH);
    if (digest_equal(&now, &kernel)) return;
    upgrades++;
    require(rig.time >= story.notice_ends, "a notice takes a week");
    for (uint8_t user = 0; user < story.exited && story.users[user].asked < story.notice_ends;
         user++) {
        require(is_paid(user), "an exit is paid before another kernel runs");
        exits_in_notice += story.users[user].asked >= story.notice_ends - WEEK;
    }
}

static void leave(void)
{
    story.users[story.exited].asked = rig.time + rig.block_seconds;
    force(VAULT_EXIT, story.exited++);
}

/* ---- the quorum ------------------------------------------------------------------------------ */

static void propose_any(void)
{
    propose(below(3) == 0 ? below(THIEF + 1) : below(VERSIONS));
    story.notice_ends = rig.time + rig.block_seconds + WEEK;
}

static void change_settings(void)
{
    const struct bytes last = value_at(has("/settings/next") ? "/settings/next" : "/settings");

    set_notice_by(last.data[last.len - sizeof(uint64_t)] + 1u, below(3) * 70000);
}

/* Half of the time it does what brings an upgrade nearer, or hardly any would happen. */
static void decide(void)
{
    const struct announcement announced = announcement();
    const bool may_order = story.closed_epoch != chain.epoch && chain.count < CHAIN_PREBLOCKS_MAX;
    uint32_t choice = below(40);

    if (below(2) == 0 && (digest_is_zero(&announced.root) || announced.from == 0))
        choice = digest_is_zero(&announced.root) || is_upgraded() ? 0 : 1;
    if (choice == 0) {
        propose_any();
    } else if (choice == 1 && may_order) {
        name_kernel();
        story.closed_epoch = chain.epoch;
    } else if (choice == 2) {
        cancel();
    } else if (choice == 3) {
        change_settings();
    } else if (choice < 10 && may_order) {
        if (below(2) == 0) chain.delayed = number_at("/log");
        order(VAULT_SET_TIMER, below(4) == 0 ? below(2 * WEEK) : below(2 * HOUR) - HOUR);
        if (below(4) == 0) blob_free(&rig.blobs[--rig.count]); /* withholds a page */
    }
}

static void take_turn(void)
{
    const bool has_new_protocol = below(TURNS) == 0;

    if (has_new_protocol) {
        rig.migration = "next_026";
        rig.block_seconds = 3;
    }
    durable_delete(storage(), durable_path(VAULT_SLOW_PATH));
    if (below(4) == 0) durable_set_number(storage(), durable_path(VAULT_SLOW_PATH), 1);
    if (story.exited + 1u < USERS && below(7) == 0) leave();
    decide();
    pass(1);
    if (!is_taken_over() && below(4) > 0) pass(1 + below(5 * DAY));
}

/* The quorum gives up, and everybody leaves. */
static void finish(void)
{
    durable_delete(storage(), durable_path(VAULT_SLOW_PATH));
    cancel();
    while (story.exited < USERS)
        leave();
    pass(1);
    for (int i = 0; i < 30; i++)
        pass(2 * DAY);
    require(number_at("/index") == chain.count, "a cancellation lets the rollup go on");
    for (uint8_t user = 0; user < USERS; user++)
        require(is_paid(user), "every exit is paid");
}

static void exits_are_paid_whatever_a_quorum_signs(void **unused)
{
    (void)unused;
    for (uint64_t seed = first_seed; seed < first_seed + seeds; seed++) {
        memset(&story, 0, sizeof story);
        story.seed = story.random = seed;
        world_begin(below(3) == 0 ? 3 : chain_block_seconds());
        for (uint8_t user = 0; user < USERS; user++)
            deposit(user, balance_of(user));
        propose_any();
        pass(1);
        pass(DAY);
        for (uint32_t turn = 0; turn < TURNS && !is_taken_over(); turn++)
            take_turn();
        if (!is_taken_over()) finish();
        end();
    }
    print_message("%u kernels started, %u upgrades failed, %u exits in a notice\n", upgrades,
                  failures, exits_in_notice);
    assert_true(seeds < 30 || (upgrades > 0 && failures > 0 && exits_in_notice > 0));
}

int run_quorum_test(uint64_t first, uint64_t count)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(exits_are_paid_whatever_a_quorum_signs)};

    first_seed = first;
    seeds = count;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
