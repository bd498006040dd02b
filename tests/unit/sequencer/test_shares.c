/* Goal: in any 24 hours one address costs at most a 40th of the fee budget and a transaction, and all together at most 5/8 of it
 * and a transaction. Modest users are served meanwhile, and a restart renews nothing. Method: seeded floods with a given clock. */
#include "tests/unit/unit.h"

#include <stdlib.h>
#include <unistd.h>

#include "sequencer/backpressure.h"
#include "sequencer/rollup/rollup.h"
#include "sequencer/shares.h"

#define TEZ     UINT64_C(1000000000) /* as a cost */
#define DAY_S   86400u
#define LARGEST shares_cost(CONFIG_MODE_INBOX, TRANSACTION_BYTES_MAX, 0)

static struct rate_address address_of(uint64_t number)
{
    struct rate_address address = {{0}};

    memcpy(address.bytes, &number, sizeof number);
    return address;
}

static uint64_t spend(struct shares *shares, uint64_t who, size_t bytes, uint64_t second)
{
    const struct rate_address address = address_of(who);
    const uint64_t cost = shares_cost(CONFIG_MODE_INBOX, bytes, 0);

    return shares_take(shares, &address, cost, second * 1000000).reason == VERDICT_ADMIT ? cost : 0;
}

/* Returns what the strangers spend in a day. With `has_user`, a transaction of somebody else must pass every five minutes. */
static uint64_t flood(uint64_t seed, uint64_t strangers, bool has_user)
{
    struct shares *shares = shares_new(50);
    const uint64_t sizes[] = {1, 200, 4000, TRANSACTION_BYTES_MAX};
    uint64_t spent = 0;

    for (uint64_t second = 0; second < DAY_S; second++) {
        for (uint32_t i = 0; i < (second < 60 ? 1000 : 1); i++)
            spent +=
                spend(shares, 1 + unit_random_below(&seed, strangers),
                      1 + unit_random_below(&seed, sizes[unit_random_below(&seed, 4)]), second);
        if (has_user && second % 300 == 0) assert_true(spend(shares, 0, 200, second) > 0);
    }
    shares_free(shares);
    return spent;
}

static void floods_are_bounded_and_leave_room_for_a_user(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 2; seed++) {
        assert_in_range(flood(seed, 1, true), TEZ, 50 * TEZ / 40 + LARGEST);
        assert_in_range(flood(seed, 150, true), 20 * TEZ, 50 * TEZ / 8 * 5 + LARGEST);
        assert_in_range(flood(seed, 1000000, false), 20 * TEZ, 50 * TEZ / 8 * 5 + LARGEST);
    }
}

static void a_refusal_names_the_time_at_which_the_address_passes(void **state)
{
    struct shares *shares = shares_new(50);
    const struct rate_address address = address_of(1);

    (void)state;
    assert_true(spend(shares, 1, TRANSACTION_BYTES_MAX, 0) > 0);
    const uint64_t wait_s = shares_take(shares, &address, 1, 0).retry_ms / 1000;
    assert_int_equal(spend(shares, 1, 1, wait_s - 2), 0);
    assert_int_equal(spend(shares, 1 + (UINT64_C(1) << 56), 1, wait_s - 2), 0); /* the same /48 */
    assert_true(spend(shares, 1, 1, wait_s) > 0);
    shares_free(shares);
}

/* ---- in backpressure ------------------------------------------------------------------------- */

static struct reservation reservation;

static bool admits(struct backpressure *backpressure, bool is_remote, bool is_paid)
{
    const struct backpressure_load load = {
        .bytes = TRANSACTION_BYTES_MAX, .sender.is_remote = is_remote, .is_paid = is_paid};

    return backpressure_judge(backpressure, &reservation, &load).reason == VERDICT_ADMIT;
}

static void note_fees(struct backpressure *backpressure, int32_t level, double fees_tez)
{
    backpressure_note_state(
        backpressure, &(struct rollup_state){.level = level, .settings.mode = CONFIG_MODE_INBOX},
        (struct tezos_slots){0}, (struct tezos_inbox){0}, fees_tez);
}

static struct backpressure *start(uint32_t budget_tez, const char *path)
{
    struct backpressure *backpressure =
        backpressure_new(&(struct pressure_options){.budget_tez = budget_tez});
    struct spending earlier;
    struct error_line error;

    if (path != NULL) {
        assert_int_equal(spending_read(&earlier, path, &error), OK);
        backpressure_keep_fees(backpressure, &earlier, path);
    }
    note_fees(backpressure, 1, 0);
    return backpressure;
}

static void only_unpaid_remote_transactions_that_a_member_took_use_a_share(void **state)
{
    struct backpressure *backpressure = start(BACKPRESSURE_AUTO, NULL), *unlimited = start(0, NULL);

    (void)state;
    assert_true(admits(backpressure, true, false));
    backpressure_give_back(backpressure, &reservation);
    assert_true(admits(backpressure, true, false));
    assert_false(admits(backpressure, true, false));
    assert_true(admits(backpressure, true, true) && admits(backpressure, false, false));
    assert_true(admits(unlimited, true, false) && admits(unlimited, true, false));
    backpressure_close(backpressure);
    backpressure_close(unlimited);
}

/* Each level's lone transaction goes through the inbox, with a certificate. */
static void a_share_counts_what_a_level_costs(void **state)
{
    struct pressure *pressure = pressure_new(&(struct pressure_options){0});

    (void)state;
    pressure_note_head(pressure, &(struct pressure_head){.level = 1, .mode = CONFIG_MODE_DAL}, 1);
    assert_int_equal(pressure_level_increase(pressure, &(struct pressure_request){.bytes = 1900}),
                     2400);
    assert_int_equal(
        pressure_level_increase(pressure,
                                &(struct pressure_request){.bytes = 1900, .unordered_bytes = 9000}),
        0);
    pressure_free(pressure);
}

static void a_fee_below_the_length_pays_nothing(void **state)
{
    struct backpressure *backpressure = start(BACKPRESSURE_AUTO, NULL);

    (void)state;
    assert_false(backpressure_is_covered(backpressure, 20, 2000));
    assert_true(backpressure_is_covered(backpressure, 2000, 2000));
    backpressure_close(backpressure);
}

static void a_spent_budget_survives_a_crash_and_by_default_lets_paid_calls_pass(void **state)
{
    char directory[] = "/tmp/dsn-shares-XXXXXX", path[64];

    (void)state;
    assert_non_null(mkdtemp(directory));
    (void)snprintf(path, sizeof path, "%s/" SPENDING_FILE, directory);
    struct backpressure *crashed = start(BACKPRESSURE_AUTO, path);
    note_fees(crashed, 2, 49);
    assert_true(admits(crashed, false, false));
    note_fees(crashed, 3, 50);
    struct backpressure *automatic = start(BACKPRESSURE_AUTO, path), *given = start(50, path);
    assert_false(admits(automatic, false, false));
    assert_true(admits(automatic, true, true));
    assert_false(admits(given, true, true));
    assert_int_equal(backpressure_figures(automatic, false).view.spent_mutez, 50000000);
    backpressure_close(crashed);
    backpressure_close(automatic);
    backpressure_close(given);
    unit_remove_tree(directory);
}

static void stored_fees_of_version_1_count_for_24_hours(void **state)
{
    const uint64_t at_us = UINT64_C(1800000000000000), hour_us = UINT64_C(3600000000);
    const uint64_t hours[] = {0, 24, 25}, spent[] = {3000000, 2000000, 0};
    struct spending spending;
    struct error_line error;

    (void)state;
    assert_int_equal(spending_read(&spending, GOLDEN "/fees_v1.json", &error), OK);
    for (size_t i = 0; i < 3; i++) {
        struct pressure *pressure = pressure_new(&(struct pressure_options){0});
        const uint64_t now_us = at_us + hours[i] * hour_us;

        for (uint32_t period = 0; period < spending.count; period++)
            pressure_add_spent(pressure, spending.periods[period], now_us);
        pressure_note_head(pressure, &(struct pressure_head){.level = 1}, now_us);
        assert_int_equal(pressure_view(pressure, now_us).spent_mutez, spent[i]);
        pressure_free(pressure);
    }
    assert_int_equal(spending_read(&spending, GOLDEN "/evidence_v1.json", &error), ERR_CONFIG);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(floods_are_bounded_and_leave_room_for_a_user),
        cmocka_unit_test(a_refusal_names_the_time_at_which_the_address_passes),
        cmocka_unit_test(only_unpaid_remote_transactions_that_a_member_took_use_a_share),
        cmocka_unit_test(a_share_counts_what_a_level_costs),
        cmocka_unit_test(a_fee_below_the_length_pays_nothing),
        cmocka_unit_test(a_spent_budget_survives_a_crash_and_by_default_lets_paid_calls_pass),
        cmocka_unit_test(stored_fees_of_version_1_count_for_24_hours),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
