/* Goal: in the examples that hold funds, one forced call exits, the owner gets the fees, and outcomes show every change of a balance.
 * Method: their built kernels, with the default timeout.
 *
 *     test_kernel_examples payments|order-book WASM [WASM OF AN EARLIER RELEASE] */
#include <inttypes.h>
#include <stdio.h>

#include "rollup-kernel/host/host.h"
#include "tests/kernel/examples/accounts.h"

#define USER           1u
#define ORDERS_MAX     64u /* of an account */
#define NAMED_MAX      46u /* so many tokens fit into an action */
#define FREE_TOKENS    9u  /* of a forced exit */
#define WITHDRAWAL_FEE (TEZ / 10)
#define ORDER_BOND     (TEZ / 10)
#define BOOK_MAX       10000u

static struct blob kernel, earlier;
static struct engine *engine;
static bool is_book;
static uint64_t random_state = 1;

static uint32_t below(uint32_t bound)
{
    return random_below(&random_state, bound);
}

static void begin_example(const struct blob *wasm)
{
    static const char *const tables[2][2] = {{"balance", "token"}, {"tez", "tokens"}};

    accounts_begin(wasm, engine, tables[is_book]);
}

/* The exit that names the tokens 1 to `tokens`. */
static const char *exit_of(uint32_t user, uint32_t tokens)
{
    static char action[2 * WALLET_ACTION_BYTES_MAX];
    size_t len = (size_t)snprintf(action, sizeof action, "withdraw all tez");

    for (uint32_t asset = 1; asset <= tokens; asset++)
        len += (size_t)snprintf(action + len, sizeof action - len, " and %s", token_of(asset));
    snprintf(action + len, sizeof action - len, " to %s", address_of(user));
    return action;
}

static void expect_nothing_left(uint32_t user)
{
    for (uint32_t asset = 0; asset < ASSETS; asset++)
        assert_int_equal(accounts.balances[user][asset], 0);
}

static void add_random_call(uint32_t users)
{
    void (*const send)(uint32_t, const char *, ...) = below(5) == 0 ? force : order;
    const uint32_t user = below(users), kind = below(30), amount = below(40);
    const char *to = address_of(below(users)), *token = token_of(1 + below(2));

    set_max_fee(below(10) == 0 ? 200 : 1000);
    if (kind == 0)
        send(user, "collect fees");
    else if (kind == 1)
        send(user, "%s", exit_of(below(users), amount % 3));
    else if (kind < 4 || (!is_book && kind < 17))
        send(user, "%s %u.5 tez to %s", kind < 4 ? "withdraw" : "pay", amount / 4, to);
    else if (kind < 6 || !is_book)
        send(user, "%s %u of %s to %s", kind < 6 ? "withdraw" : "pay", amount, token, to);
    else if (kind < 9)
        send(user, "cancel %u", (uint32_t)number_at("/state/app/last_order") - below(5));
    else
        send(user, "%s %u of %s at 0.%u tez for %u s", kind % 2 ? "buy" : "sell", amount, token,
             1 + below(9), below(60));
}

static void after_any_traffic_everyone_exits_with_one_call(void **state)
{
    const uint32_t users = 5;
    uint64_t deposited[3] = {0};

    (void)state;
    begin_example(&kernel);
    for (int i = 0; i < 20; i++) {
        for (uint32_t asset = 0; asset < 3; asset++) {
            const uint64_t amount = asset == 0 ? 30 * TEZ : 100;

            deposit(i % 7 == 6 ? USERS : below(users), asset, amount);
            deposited[asset] += amount;
        }
        for (int k = 0; k < 25; k++)
            add_random_call(users);
        run_preblock(10);
    }
    assert_true(accounts.refunds > 0 &&
                (!is_book || (accounts.timers > 0 && rows_of("orders") > 0)));

    set_max_fee(1000);
    for (uint32_t user = 0; user < users; user++)
        force(user, "%s", exit_of(user, 2));
    run_timeout();
    for (uint32_t user = 0; user < users; user++)
        expect_nothing_left(user);
    for (uint32_t asset = 0; asset < 3; asset++) {
        uint64_t sum = asset == 0 ? accounts.unowned : 0;

        for (uint32_t user = 0; user < USERS; user++)
            sum += accounts.withdrawn[user][asset];
        assert_int_equal(sum, deposited[asset]);
    }
    assert_int_equal(number_at("/state/locked"), accounts.unowned);
    end();
}

static void the_owner_gets_the_fees(void **state)
{
    (void)state;
    begin_example(&kernel);
    deposit(USER, 0, 10 * TEZ);
    deposit(USERS, 0, TEZ);
    order(USER, "withdraw 1 tez to %s", address_of(USER));
    order(USER, "nonsense");
    order(USER, "collect fees");
    order(USER, "collect fees");
    run_preblock(1);
    assert_int_equal(accounts.unowned, WITHDRAWAL_FEE / 2 + accounts.last.fee);
    assert_true(accounts.balances[OWNER][0] > WITHDRAWAL_FEE);
    end();
}

/* The user gets 70 of each token, and offers them all in as many orders as it may have. Its tez only suffice for the orders' bonds
 * and fees. */
static void fill_account(uint32_t tokens)
{
    if (is_book) deposit(USER, 0, TEZ / 20 + ORDERS_MAX * ORDER_BOND);
    for (uint32_t asset = 1; asset <= tokens; asset++)
        deposit(USER, asset, 70);
    for (uint32_t i = 0; is_book && i < ORDERS_MAX; i++)
        order(USER, "sell %u of %s at 9 tez for 999 s", i < tokens ? 60 : 1,
              token_of(1 + i % tokens));
    run_preblock(1);
}

static uint64_t tez_with_bonds(void)
{
    return accounts.balances[USER][0] + is_book * (ORDERS_MAX * ORDER_BOND);
}

static void expect_whole_exit(uint64_t mutez, uint32_t tokens)
{
    print_message("the exit took %" PRIu64 " steps\n", accounts.last.steps);
    assert_string_equal(accounts.reason, "");
    assert_int_equal(accounts.last.fee + accounts.partial_exits, 0);
    expect_nothing_left(USER);
    assert_int_equal(accounts.withdrawn[USER][0], mutez);
    for (uint32_t asset = 1; asset <= tokens; asset++)
        assert_int_equal(accounts.withdrawn[USER][asset], 70);
}

/* The maximum fee is more than the user has. */
static void force_whole_exit(uint32_t tokens)
{
    const uint64_t mutez = tez_with_bonds() - (tokens - FREE_TOKENS) * WITHDRAWAL_FEE;

    set_max_fee(100 * TEZ);
    force(USER, "%s", exit_of(USER, tokens));
    run_timeout();
    expect_whole_exit(mutez, tokens);
}

static void a_forced_exit_needs_no_free_tez(void **state)
{
    (void)state;
    begin_example(&kernel);
    fill_account(FREE_TOKENS);
    force_whole_exit(FREE_TOKENS);
    end();
}

static void a_forced_exit_pays_after_ten_withdrawals(void **state)
{
    (void)state;
    begin_example(&kernel);
    assert_true(strlen(exit_of(USER, NAMED_MAX + 1)) > WALLET_ACTION_BYTES_MAX);
    deposit(USER, 0, 10 * TEZ);
    fill_account(NAMED_MAX);
    force_whole_exit(NAMED_MAX);
    assert_int_equal(accounts.balances[OWNER][0], (NAMED_MAX - FREE_TOKENS) * WITHDRAWAL_FEE / 2);
    end();
}

static void a_forced_exit_leaves_the_tokens_that_it_cannot_pay_for(void **state)
{
    static const uint64_t balances[] = {0, 1, WITHDRAWAL_FEE - 1, WITHDRAWAL_FEE, TEZ / 4};
    const uint32_t tokens = FREE_TOKENS + 4;

    (void)state;
    begin_example(&kernel);
    for (uint32_t i = 0; i < sizeof balances / sizeof balances[0]; i++) {
        const uint32_t user = USER + i;
        const uint64_t taken = FREE_TOKENS + balances[i] / WITHDRAWAL_FEE;

        if (balances[i] > 0) deposit(user, 0, balances[i]);
        for (uint32_t asset = 1; asset <= tokens; asset++)
            deposit(user, asset, 7);
        force(user, "%s", exit_of(user, tokens));
        run_preblock(1);
        assert_string_equal(accounts.reason, "");
        assert_int_equal(accounts.partial_exits, i + 1);
        assert_int_equal(accounts.withdrawn[user][0], balances[i] % WITHDRAWAL_FEE);
        for (uint32_t asset = 1; asset <= tokens; asset++)
            assert_int_equal(accounts.withdrawn[user][asset], asset <= taken ? 7 : 0);

        force(user, "%s", exit_of(user, tokens));
        run_preblock(1);
        expect_nothing_left(user);
    }
    end();
}

static void an_ordered_exit_pays_for_each_withdrawal(void **state)
{
    (void)state;
    begin_example(&kernel);
    fill_account(NAMED_MAX);
    deposit(USER, 0, 10 * TEZ);
    if (is_book) order(USER, "buy 1 of %s at 1 tez for 9 s", token_of(1));
    run_preblock(1);
    if (is_book) assert_string_equal(accounts.reason, "an account has at most 64 orders");

    const uint64_t mutez = tez_with_bonds();
    set_max_fee(5000);
    order(USER, "%s", exit_of(USER, NAMED_MAX));
    run_preblock(1);
    expect_whole_exit(mutez - (NAMED_MAX + 1) * WITHDRAWAL_FEE, NAMED_MAX);
    end();
}

static void an_ordered_exit_is_never_free(void **state)
{
    static const char *const endings[] = {
        "", " tez to", " tez to nobody", " tez and to", " tez tez to", " of to", " to"};

    (void)state;
    begin_example(&kernel);
    order(USER, "%s", exit_of(USER, 0));
    run_preblock(1);
    assert_int_equal(accounts.last.cause, OUTCOME_CAUSE_FEE);
    deposit(USER, 0, TEZ);
    for (size_t i = 0; i < sizeof endings / sizeof endings[0]; i++) {
        order(USER, "withdraw all%s%s%s", endings[i], i < 2 ? "" : " ",
              i < 2 ? "" : address_of(USER));
        run_preblock(1);
        assert_true(accounts.last.cause == OUTCOME_CAUSE_APPLICATION && accounts.last.fee > 0);
    }
    deposit(USER + 1, 0, WITHDRAWAL_FEE);
    order(USER + 1, "%s", exit_of(USER, 0));
    run_preblock(1);
    assert_string_equal(accounts.reason, "there is nothing to withdraw");
    assert_true(accounts.last.fee > 0);
    end();
}

static void unwanted_tokens_change_no_exit(void **state)
{
    const uint32_t wanted = ASSETS - 1;

    (void)state;
    begin_example(&kernel);
    set_max_fee(5000);
    for (uint32_t is_forced = 0; is_forced <= 1; is_forced++) {
        void (*const send)(uint32_t, const char *, ...) = is_forced ? force : order;
        const uint32_t user = USER + is_forced;

        deposit(user, 0, 10 * TEZ);
        for (uint32_t asset = 1; asset < ASSETS; asset++)
            deposit(user, asset, 7);
        send(user, "withdraw all to %s", address_of(user));
        run_preblock(1);
        assert_string_equal(accounts.reason,
                            "expected \"withdraw all tez [and TOKEN]... to ADDRESS\"");

        const uint64_t mutez = 10 * TEZ - accounts.last.fee - (is_forced ? 0 : 2 * WITHDRAWAL_FEE);
        send(user, "withdraw all tez and %s and %s to %s", token_of(wanted), token_of(wanted),
             address_of(user));
        run_preblock(1);
        assert_int_equal(accounts.withdrawn[user][0], mutez);
        for (uint32_t asset = 1; asset < ASSETS; asset++)
            assert_int_equal(accounts.withdrawn[user][asset], asset == wanted ? 7 : 0);
    }
    assert_int_equal(accounts.partial_exits, 0);
    end();
}

/* The user's orders are the last of the book. Release 0.3.0 did not list them by account, and let one account fill the book. */
static void funds_of_an_earlier_release_exit_too(void **state)
{
    const uint32_t other = USER + 1;
    uint32_t others = is_book ? BOOK_MAX - ORDERS_MAX : 0;

    (void)state;
    ignore_outcomes();
    begin_example(&earlier);
    deposit(other, 0, 2000 * TEZ);
    for (uint32_t i = 0; i < others; i++) {
        order(other, "buy 1 of %s at 0.001 tez for 999 s", token_of(1));
        if (i % 500 == 499) run_preblock(1);
    }
    fill_account(FREE_TOKENS);
    if (is_book && rows_of("owned") > 0) others = ORDERS_MAX;
    if (is_book) assert_int_equal(rows_of("orders"), others + ORDERS_MAX);
    upgrade(&kernel);
    force_whole_exit(FREE_TOKENS);
    if (is_book) {
        set_max_fee(1000);
        order(other, "cancel 1");
        order(other, "buy 1 of %s at 0.001 tez for 9 s", token_of(1));
        run_preblock(1);
        assert_int_equal(rows_of("orders"), others);
        run_preblock(1200);
        assert_int_equal(rows_of("orders") + rows_of("owned"), 0);
    }
    end();
}

static void load(struct blob *ret_wasm, const char *path)
{
    struct error_line error;

    CHECK(kernel_file_read(&ret_wasm->data, &ret_wasm->len, path, &error) == OK);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(after_any_traffic_everyone_exits_with_one_call),
        cmocka_unit_test(the_owner_gets_the_fees),
        cmocka_unit_test(a_forced_exit_needs_no_free_tez),
        cmocka_unit_test(a_forced_exit_pays_after_ten_withdrawals),
        cmocka_unit_test(a_forced_exit_leaves_the_tokens_that_it_cannot_pay_for),
        cmocka_unit_test(an_ordered_exit_pays_for_each_withdrawal),
        cmocka_unit_test(an_ordered_exit_is_never_free),
        cmocka_unit_test(unwanted_tokens_change_no_exit),
    };
    const struct CMUnitTest upgrades[] = {cmocka_unit_test(funds_of_an_earlier_release_exit_too)};

    CHECK(argc == 3 || argc == 4);
    is_book = strcmp(argv[1], "order-book") == 0;
    load(&kernel, argv[2]);
    if (argc == 4) load(&earlier, argv[3]);
    engine = engine_new(NULL);
    engine_compile_in_memory(engine);
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    if (argc == 4) failed += cmocka_run_group_tests(upgrades, NULL, NULL);
    engine_close(engine);
    blob_free(&kernel);
    blob_free(&earlier);
    return failed;
}
