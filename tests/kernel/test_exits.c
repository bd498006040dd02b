/* Goal: an exit that was asked for during the notice is paid, or has expired, before a new kernel or new settings take effect, and
 * no user can hold the change back for ever. Method: bank.c under a committee that fills one queue after the other. The next
 * kernel is the plain one, which sends nothing.
 *
 * With the arguments WASM and LIBRARY of an earlier release's bank.c, it tests the upgrade from that kernel instead. */
#include <stdio.h>

#include "tests/kernel/bridge_model.h"
#include "tests/kernel/changes.h"
#include "tests/kernel/native.h"
#include "tests/kernel/trap.h"
#include "tests/unit/unit.h"

#define CONFIGURED 2
#define TIMEOUT    chain_stretch(CONFIGURED)
#define NOTICE     (14 * TIMEOUT)
#define EXPIRY     (20 * TIMEOUT) /* of an outbox message */
#define WEEK       100800

static struct rig_kernel released;

static struct blob withdrawal(void)
{
    struct blob data = {0};

    blob_add(&data, (uint8_t[23]){'w'}, 23);
    blob_little(&data, 1, 8);
    return data;
}

/* A deposit, or for 0 mutez a forced transaction. It takes the data. */
static void add_item(struct blob data, uint64_t mutez)
{
    struct bridge_item item = {.data = data, .mutez = mutez};
    struct blob message;

    bridge_model_transfer(&message, &chain, &item);
    rig_internal(&rig, &message);
    blob_free(&item.data);
}

static struct blob text(const char *words)
{
    struct blob data = {0};

    blob_add(&data, words, strlen(words));
    return data;
}

/* Appends a pre-block with so many copies of a transaction, which it takes. Returns its index. */
static uint64_t order(struct blob data, uint32_t count)
{
    struct chain_batch batches[CHAIN_BATCHES_MAX] = {0};

    for (uint32_t i = 0; i < count; i++)
        batch_add(&batches[i / 2000], data.data, data.len);
    blob_free(&data);
    return chain_append(&chain, batches, (count + 1999) / 2000, 0)->index;
}

static void acknowledge(uint8_t first)
{
    struct blob micheline = {0};

    assert_true(first < 64);
    blob_add(&micheline, (uint8_t[]){5, 8, 5, 8, 0, first}, 6);
    from_bridge(&micheline);
}

static int32_t sent_at(uint64_t first)
{
    struct bytes value;
    char path[64];

    snprintf(path, sizeof path, "/withdrawals/%llu/message", (unsigned long long)first);
    assert_true(durable_value(&value, pvm_durable(rig.pvm), durable_path(path)));
    struct reader reader = reader_make(value.data, value.len);
    reader_u32(&reader);
    return (int32_t)reader_u32(&reader);
}

static bool is_ripe(void)
{
    struct bytes value;

    assert_true(durable_value(&value, pvm_durable(rig.pvm), durable_path("/upgrade")));
    return memcmp(value.data + 8, (uint8_t[8]){0}, 8) == 0 &&
           memcmp(value.data + 16, next_root, sizeof next_root) == 0;
}

static void fund(void)
{
    add_item(text("funds"), 1000000000);
    levels(TIMEOUT + 2);
    assert_int_equal(number_at("/state/locked"), 1000000000);
}

/* The next level is the last one of the notice. */
static void begin_late(void)
{
    begin_bridge(CONFIGURED);
    fund();
    use_kernel(60000);
    post_pages(0);
    announce(1, NONE);
    levels(NOTICE - 1);
}

/* Returns the level in which it became true. */
static int32_t run_until(bool (*condition)(void))
{
    for (int i = 0; !condition(); i++) {
        assert_true(i < 5 * EXPIRY);
        levels(1);
    }
    return rig.level - 1;
}

static void a_forced_exit_behind_a_full_queue_leaves_first(void **state)
{
    (void)state;
    begin_late();
    post(order(withdrawal(), 12000));
    add_item(withdrawal(), 0);
    hand_over(chain.address);
    const int32_t started = run_until(is_upgraded);
    assert_int_equal(number_at("/state/withdrawals"), 12001);
    assert_int_equal(number_at("/withdrawals"), 12001);
    assert_int_equal(started, sent_at(12001) + EXPIRY);
    end();
}

static void every_message_is_paid_first_and_later_ones_do_not_count(void **state)
{
    (void)state;
    begin_late();
    post(order(withdrawal(), 16));
    add_item(text("r"), 1000000); /* a refund, which is withdrawal 17 */
    levels(TIMEOUT + 3);
    add_item(withdrawal(), 0);
    hand_over(chain.address);
    acknowledge(17);
    levels(10);
    assert_int_equal(number_at("/withdrawals"), 18);
    assert_false(is_upgraded());

    /* Later kernels must read this: docs/spec/kernel.md#durable-storage. */
    const uint64_t stored[] = {3, 2, 1, 17, 0, 0, (uint64_t)sent_at(17) + 1 + 20 * CONFIGURED};
    assert_true(holds("/upgrade/exits", stored, sizeof stored));
    acknowledge(1);
    levels(2);
    assert_true(is_upgraded());
    end();
}

static void preblocks_that_were_accepted_in_time_count(void **state)
{
    (void)state;
    begin_late();
    rig_headers(&rig, order(withdrawal(), 1), 1);
    levels(2 * EXPIRY);
    assert_false(is_ripe());
    rig_pages(&rig, 1);
    levels(10);
    assert_false(is_ripe());
    acknowledge(1);
    levels(2);
    assert_true(is_ripe());
    end();
}

static void withheld_preblocks_do_not_keep_an_announcement(void **state)
{
    (void)state;
    begin_late();
    rig_headers(&rig, order(withdrawal(), 1), 1);
    levels(2);
    rig.level += chain_stretch(WEEK);
    levels(1);
    assert_true(holds("/upgrade", (uint8_t[48]){1}, 48));
    assert_false(has("/upgrade/exits"));
    end();
}

/* Each level adds more withdrawals than the outbox takes, and asks for a message again. */
static void no_traffic_starves_own_messages_or_postpones_the_kernel(void **state)
{
    int32_t sent = 0;

    (void)state;
    begin_late();
    chain_reserve(&chain, (uint32_t)EXPIRY + 20);
    post(order(text("message"), 25)); /* they share the next outbox with 1,700 withdrawals */
    while (!is_ripe()) {
        struct blob again;

        post(order(withdrawal(), 1700));
        message_frame(&again, &chain, 6);
        blob_little(&again, 1, 8);
        rig_junk(&rig, &again);
        levels(1);
        if (number_at("/out/sent") < 25) sent = rig.level;
        assert_true(chain.count < (uint32_t)EXPIRY + 20);
    }
    assert_int_equal(number_at("/out/sent"), 25);
    assert_true(rig.level - 1 >= sent + EXPIRY);
    assert_int_equal(number_at("/upgrade/lapses"), rig.level - 1 + chain_stretch(WEEK));
    end();
}

static uint64_t items_applied(void)
{
    struct bytes value;

    assert_true(durable_value(&value, pvm_durable(rig.pvm), durable_path("/state/bridge")));
    struct reader reader = reader_make(value.data, value.len);
    return reader_u64(&reader);
}

static void ordered_transactions_wait_while_the_outbox_is_behind(void **state)
{
    uint64_t longest = 0;

    (void)state;
    begin_bridge(CONFIGURED);
    fund();
    for (int i = 0; i < 4; i++)
        post(order(withdrawal(), 10000));
    add_item(withdrawal(), 0);
    for (int i = 0; number_at("/withdrawals") < 40001; i++) {
        levels(1);
        longest = u64_max(longest, number_at("/state/withdrawals") - number_at("/withdrawals"));
        if (i == TIMEOUT + 1) assert_int_equal(items_applied(), 2); /* forced ones do not wait */
        assert_true(i < 27);                                        /* every level sends 1,600 */
    }
    assert_in_range(longest, 16000, 24000);
    end();
}

/* Runs levels in which the log alone fills the outbox. */
static void flood_log(int count)
{
    for (int level = 0; level < count; level++) {
        for (int i = 0; i < 200; i++)
            add_item(text("message"), 0);
        levels(1);
    }
}

/* Otherwise anyone could stop the rollup, and keep its pre-blocks back until an announcement lapses. */
static void what_the_log_queues_pauses_no_ordered_transaction(void **state)
{
    (void)state;
    begin_bridge(CONFIGURED);
    flood_log(14 + TIMEOUT);
    assert_true(number_at("/state/out") - number_at("/out/sent") > 1500);

    post(order(text("message"), 1250));
    flood_log(1);
    assert_int_equal(number_at("/index"), 1);
    post(order(text("x"), 1));
    flood_log(2);
    assert_int_equal(number_at("/index"), 1); /* their own messages still count */
    flood_log(6);
    assert_int_equal(number_at("/index"), 2);

    levels(60);
    post(order(text("x"), 1));
    levels(1);
    assert_false(has("/excused"));
    end();
}

static bool has_new_settings(void)
{
    return !has("/settings/next");
}

static void new_settings_wait_for_exits_too(void **state)
{
    (void)state;
    begin_bridge(CONFIGURED);
    fund();
    change_notice(99);
    levels(NOTICE - 1);
    add_item(withdrawal(), 0);
    const int32_t started = run_until(has_new_settings);
    assert_int_equal(started, sent_at(1) + EXPIRY);
    end();
}

static void a_new_announcement_waits_for_its_own_exits(void **state)
{
    (void)state;
    begin_late();
    levels(2);
    assert_true(is_ripe());
    post_pages(0);
    announce(2, NONE);
    add_item(withdrawal(), 0);
    const int32_t asked = rig.level;
    levels(1);
    assert_int_equal(run_until(is_ripe), asked + TIMEOUT + 2 + EXPIRY);
    end();
}

static void expect_waiting(void)
{
    assert_false(is_ripe());
    assert_true(has("/upgrade/exits") && has(PAGES));
}

static void a_trap_anywhere_skips_no_exit(void **state)
{
    (void)state;
    begin_late();
    add_item(withdrawal(), 0);
    levels(1);
    trap_everywhere(expect_waiting);
    end();
}

/* ---- from an earlier release ----------------------------------------------------------------- */

static struct rig_kernel today;
static bool release_has_trial;

static void begin_released(void)
{
    static const uint8_t own = MODEL_OWN;

    if (today.entry == NULL) rig_kernel_load(&today, KERNEL_BANK, KERNEL_BANK_LIBRARY);
    chain_open(&chain, 1, 4);
    chain.timeout = CONFIGURED;
    rig_open_own(&rig, &chain, NULL, &own, 1, &released);
    levels(1);
    fund();
}

static void todays_kernel_sends_what_the_release_has_queued(void **state)
{
    (void)state;
    begin_released();
    use_file(today.wasm.data, today.wasm.len);
    make_ready(1);
    levels(NOTICE);
    post(order(withdrawal(), 5000));
    hand_over(chain.address);
    level_with(native_attach, today.entry);
    assert_true(is_upgraded());
    assert_int_equal(number_at("/withdrawals"), 0);
    levels(4);
    assert_int_equal(number_at("/withdrawals"), 5000);
    assert_int_equal(number_at("/state/locked"), 1000000000 - 5000);
    assert_true(number_at("/upgrade/lapses") > WEEK);
    end();
}

static void todays_kernel_goes_back_only_to_a_release_with_a_trial(void **state)
{
    (void)state;
    begin_released();
    for (uint64_t number = 1; number <= 2; number++) {
        const struct blob *file = number == 1 ? &today.wasm : &released.wasm;
        const struct rig_kernel *runs = number == 2 && release_has_trial ? &released : &today;

        use_file(file->data, file->len);
        make_ready(number);
        levels(NOTICE);
        hand_over(chain.address);
        level_with(native_attach, runs->entry);
        change_committee();
        assert_int_equal(number_at("/index"), number);
        assert_true(holds("/kernel/boot.wasm", runs->wasm.data, runs->wasm.len));
        assert_false(has("/trial"));
    }
    assert_int_equal(number_at("/fault/upgrade"), release_has_trial ? 0 : 2);
    expect_way_out();
    end();
}

/* On L1 this takes an announcement between the handover and the activation. */
static void todays_kernel_continues_the_notice_of_the_release(void **state)
{
    (void)state;
    begin_released();
    use_kernel(60000);
    make_ready(1);
    add_item(withdrawal(), 0);
    hand_over(chain.address);
    levels(1);
    native_attach(rig.pvm, today.entry);
    const int32_t started = run_until(is_upgraded);
    assert_int_equal(started, sent_at(1) + EXPIRY);
    end();
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_forced_exit_behind_a_full_queue_leaves_first),
        cmocka_unit_test(every_message_is_paid_first_and_later_ones_do_not_count),
        cmocka_unit_test(preblocks_that_were_accepted_in_time_count),
        cmocka_unit_test(withheld_preblocks_do_not_keep_an_announcement),
        cmocka_unit_test(no_traffic_starves_own_messages_or_postpones_the_kernel),
        cmocka_unit_test(ordered_transactions_wait_while_the_outbox_is_behind),
        cmocka_unit_test(what_the_log_queues_pauses_no_ordered_transaction),
        cmocka_unit_test(new_settings_wait_for_exits_too),
        cmocka_unit_test(a_new_announcement_waits_for_its_own_exits),
        cmocka_unit_test(a_trap_anywhere_skips_no_exit),
    };
    const struct CMUnitTest from_release[] = {
        cmocka_unit_test(todays_kernel_sends_what_the_release_has_queued),
        cmocka_unit_test(todays_kernel_goes_back_only_to_a_release_with_a_trial),
        cmocka_unit_test(todays_kernel_continues_the_notice_of_the_release),
    };

    if (argc < 3) return cmocka_run_group_tests(tests, NULL, NULL);
    rig_kernel_load(&released, argv[1], argv[2]);
    release_has_trial = argc > 3 && strcmp(argv[3], "--has-trial") == 0;
    return cmocka_run_group_tests(from_release, NULL, NULL);
}
