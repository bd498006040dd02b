/* Goal: each rule of docs/spec/governance.md holds at its edge. Method: one story for each, where test_quorum.c has random ones. */
#include <stdio.h>

#include "tests/kernel/bridge_model.h"
#include "tests/kernel/native.h"
#include "tests/kernel/trap.h"
#include "tests/kernel/upgrades/tezos.h"

#define KERNEL "/kernel/boot.wasm"
#define WAIT   ((int32_t)(2 * BRIDGE_TIMEOUT))

static const struct world_options governed = {.block_seconds = 6,
                                              .is_governed = true,
                                              .acknowledges = true};

static void begin_with_funds(struct world_options options)
{
    tezos_begin(options.acknowledges);
    tezos.is_diligent = true;
    world_begin_with(options);
    deposit(0, 100);
    deposit(1, 200);
    level();
    level_after(DAY);
}

static void run_level_number(int32_t number)
{
    rig.level = number;
    level();
}

static bool is_replaced(void)
{
    return successor.members == 0;
}

static bool is_ripe(void)
{
    const struct announcement announced = announcement();

    return announced.from == 0 && !digest_is_zero(&announced.root);
}

/* With an L1 that does what `tezos` says. Stops early at a ripe kernel. */
static void pass_days(int days)
{
    uint64_t random = 0;

    for (; days > 0 && !is_ripe(); days--) {
        tezos_act(&random, rig.time + DAY);
        level_after(DAY);
        tezos_take_outbox();
    }
}

static void replace_now(uint64_t seed)
{
    govern_successor(seed, 0);
    level();
    level_after(DAY);
    assert_true(is_replaced());
}

static void ripen_by_governance(enum version version)
{
    govern_kernel(version);
    level();
    pass_days(10);
    assert_true(is_ripe());
}

/* Of two batches that set timers, the first is applied. */
static void withhold_half(void)
{
    order_timers(0, 0);
    withhold_second_batch();
}

static void expect_orderly_application(uint64_t ended)
{
    assert_int_equal(number_at("/state/app/ended"), ended);
    assert_false(has("/state/app/misplaced") || has("/state/app/index_fell") ||
                 has("/state/app/time_fell") || has("/state/app/repeated") ||
                 has("/state/app/overdue"));
}

static void expect_same_state_in_sequencer(struct durable *first)
{
    struct durable *view = follow(first, storage());
    struct digest ahead;

    durable_hash(&ahead, view, durable_path("/state"));
    assert_true(digest_equal(&ahead, (struct digest[]){hash_at("/state")}));
    durable_close(view);
    durable_close(first);
}

static void a_hostile_committee_is_replaced_after_2t(void **unused)
{
    (void)unused;
    begin_with_funds(governed);
    propose(THIEF);
    change_notice(INT32_MAX);
    withhold_half();
    name_kernel();
    govern_successor(2, 0);
    const int32_t decided = rig.level;
    level();
    assert_false(has("/upgrade") || has("/settings/next"));
    assert_int_equal(number_at("/accepted"), 2);
    run_level_number(decided + WAIT - 1);
    assert_false(is_replaced());
    level();
    assert_true(is_replaced());
    expect_orderly_application(1);

    rig.chain = &former;
    post(1);
    post(2);
    rig.chain = &chain;
    level();
    assert_int_equal(number_at("/accepted"), 0);
    ripen_by_governance(NEXT_LAYOUT);
    name_kernel();
    level();
    assert_true(is_upgraded() && !has(UPGRADE_TRIAL_PATH) && has("/governance"));
    expect_orderly_application(2);
    assert_int_equal(number_at("/state/app/timers_run"), VAULT_TIMERS);
    end();
}

static void an_exit_in_the_last_level_of_a_notice_is_paid_first(void **unused)
{
    (void)unused;
    begin_with_funds(governed);
    govern_kernel(THIEF);
    level();
    force(VAULT_EXIT, 1);
    run_level_number((int32_t)announcement().from - 1);
    name_kernel();
    tezos.is_stalled = true;
    pass_days(45);
    assert_false(is_upgraded() || tezos.withdrawals[1].is_paid);

    /* L1 cements all at once, and so drops every copy but the last. */
    tezos.is_stalled = false;
    pass_days(3);
    assert_true(tezos.expired > 0 && tezos.withdrawals[1].is_paid && is_upgraded());
    end();
}

static void replacements_delay_no_exit_and_cancel_the_kernel(void **unused)
{
    (void)unused;
    begin_with_funds(governed);
    govern_kernel(THIEF);
    govern_successor(2, 0);
    level();
    force(VAULT_EXIT, 1);
    const int32_t asked = rig.level;
    level();
    chain.delayed = number_at("/log") + 1; /* no header of this committee is accepted */
    run_level_number(asked + WAIT - 1);
    assert_true(is_replaced() && number_at("/state/withdrawals") == 1);
    assert_true(digest_is_zero((struct digest[]){announcement().root}) && !has(PAGES));
    end();
}

/* The kernel cannot see the contract, so it assumes acknowledgements until a deposit shows that none come. */
static void a_deposit_shows_a_bridge_without_acknowledgements(void **unused)
{
    (void)unused;
    begin_with_funds((struct world_options){.block_seconds = 6});
    force(VAULT_EXIT, 1);
    propose(NEXT_LAYOUT);
    level();
    durable_delete(storage(), durable_path("/log/1")); /* as after 4,096 later items */
    durable_delete(storage(), durable_path("/log/2"));
    pass_days(50);
    assert_false(is_ripe());
    deposit(0, 1);
    pass_days(2);
    assert_true(is_ripe());
    end();
}

static void settings_wait_for_the_payment_too(void **unused)
{
    (void)unused;
    begin_with_funds((struct world_options){.block_seconds = 6, .acknowledges = true});
    force(VAULT_EXIT, 1);
    change_notice(0);
    tezos.is_stalled = true;
    level();
    pass_days(50);
    assert_true(has("/settings/next"));
    tezos.is_stalled = false;
    pass_days(3);
    assert_false(has("/settings/next"));
    assert_int_equal(settings_in_force().notice, 0);
    end();
}

/* The announcer leaves a withdrawal of its own unexecuted, until the last level or one more. */
static void a_change_lapses_seven_weeks_after_its_notice(void **unused)
{
    (void)unused;
    for (int32_t is_late = 0; is_late <= 1; is_late++) {
        uint64_t random = 0;

        begin_with_funds((struct world_options){.block_seconds = 6, .acknowledges = true});
        force(VAULT_EXIT, 1);
        propose(NEXT_LAYOUT);
        change_notice(0);
        level();
        const int32_t lapses = (int32_t)(announcement().from + 7 * WEEK / 6);
        tezos.delays[1] = true;
        pass_days(40);
        tezos.delays[1] = false;
        pass_days(1);
        tezos.delays[1] = true;
        pass_days(14);
        assert_int_equal(number_at("/upgrade/lapses"), lapses);
        tezos.delays[1] = false;
        tezos_act(&random, rig.time + DAY);
        run_level_number(lapses - 2 + is_late);
        assert_true(tezos.withdrawals[1].is_paid);
        level();
        assert_int_equal(is_ripe(), !is_late);
        assert_int_equal(settings_in_force().notice, is_late ? CHAIN_NOTICE : 0);

        set_notice_by(1, 0); /* the same certificate */
        level();
        assert_false(has(PAGES) || has("/settings/next"));
        end();
    }
}

/* The refund to a tz5 account is sent again whenever it expires. No length of time proves that L1 has cemented it. */
static void a_receiver_that_l1_refuses_blocks_no_kernel_for_ever(void **unused)
{
    struct blob failing = {0};

    (void)unused;
    begin_with_funds(governed);
    blob_add(&failing, "\5\10\5\5\7\7\12\0\0\0\26", 11);
    blob_add(&failing, (uint8_t[22]){0, 4, 9}, 22);
    blob_add(&failing, "\7\7\12\0\0\0\2no", 9);
    bridge_model_ticket(&failing, 5);
    from_bridge(&failing);
    govern_kernel(NEXT_LAYOUT);
    level();
    pass_days(120);
    assert_true(tezos.withdrawals[1].is_refused && !is_ripe() && !has(PAGES));
    govern_kernel(NEXT_LAYOUT);
    level();
    pass_days(10);
    force(VAULT_EXIT, 1);
    while (!tezos.withdrawals[2].is_paid)
        pass_days(1);
    pass_days(24);
    assert_false(is_ripe());
    pass_days(3);
    assert_true(is_ripe());
    end();
}

static void wrong_decisions_change_nothing(void **unused)
{
    enum {
        STRANGER,
        BRIDGE,
        CUT,
        LONGER,
        NO_STAKE,
        OTHER_ID,
        NAMESPACE,
        OWN,
        FORMER,
        TAG,
        ROOT,
        CASES
    };

    (void)unused;
    for (int wrong = 0; wrong < 2 * CASES; wrong++) {
        struct world_options options = governed;
        struct blob decision;
        struct chain other;

        options.ns = wrong >= CASES;
        begin_with_funds(options);
        replace_now(2);
        govern_successor(3, 0);
        level();
        const struct digest waiting = hash_at("/successor");
        const int kind = wrong % CASES;
        chain_open(&other, 4, 4);
        chain_set_namespace(&other, kind == NO_STAKE);
        chain_decision(&decision, kind == OWN ? &chain : kind == FORMER ? &former : &other);
        if (kind == CUT) decision.len--;
        if (kind == LONGER) blob_u8(&decision, 0);
        if (kind == NO_STAKE) decision.data[decision.len - 4] = 0;
        if (kind == OTHER_ID) decision.data[7] ^= 1;
        if (kind == NAMESPACE) decision.data[7 + 32] = NAMESPACES_MAX;
        if (kind == TAG || kind == ROOT) decision.data[6] = kind == TAG ? 3 : 1;
        govern_as(kind == STRANGER ? 1
                  : kind == BRIDGE ? CHAIN_BRIDGE
                                   : CHAIN_GOVERNANCE,
                  &decision);
        level();
        const struct digest now = hash_at("/successor");
        if (!digest_equal(&now, &waiting) || has("/upgrade")) fail_msg("case %d", wrong);
        govern_no_successor();
        level();
        assert_false(has("/successor"));
        chain_close(&other);
        end();
    }
}

/* The rollup has had a handover, so its first committee is not the present one. */
static void only_a_passed_trial_adopts_and_it_ends_what_the_quorum_began(void **unused)
{
    (void)unused;
    world_begin(6);
    govern_successor(2, 0);
    ripen(GOVERNED_FAILS);
    name_kernel();
    level();
    level();
    assert_true(has(UPGRADE_FAILURE_PATH) && !has("/governance") && !has("/successor"));

    ripen(GOVERNED);
    name_kernel();
    set_slow(true);
    level();
    assert_true(has(UPGRADE_TRIAL_PATH) && !has("/governance"));
    propose(THIEF);
    change_notice(INT32_MAX);
    level();
    assert_true(has("/governance") && !has("/settings/next") && !has(PAGES));
    govern_chain(&chain);
    pass_days(10);
    assert_false(is_ripe() || has("/successor"));
    end();
}

/* The former one times its decision, so that the next has no level in which to cancel it. */
static void a_former_governance_replaces_no_committee(void **unused)
{
    uint8_t contract[L1_HASH_BYTES];
    struct blob file = {0};

    (void)unused;
    memset(contract, CHAIN_GOVERNANCE, sizeof contract);
    blob_add(&file, file_of(GOVERNED).data, file_of(GOVERNED).len);
    memset(memmem(file.data, file.len, contract, sizeof contract), 1, sizeof contract);
    begin_with_funds(governed);
    govern_file((struct bytes){file.data, file.len});
    level();
    pass_days(10);
    govern_successor(2, 0);
    const int32_t decided = rig.level;
    level();
    name_kernel();
    run_level_number(decided + WAIT - 1);
    assert_true(is_upgraded() && value_at("/governance").data[0] == 1);
    level();
    assert_false(is_replaced() || has("/successor"));
    blob_free(&file);
    end();
}

/* Without a bridge the quorum can choose that mode until the adoption. */
static void an_adoption_ends_the_mode_reveal(void **unused)
{
    (void)unused;
    world_begin_with((struct world_options){.block_seconds = 6, .lacks_bridge = true});
    ripen(GOVERNED);
    durable_write(storage(), durable_path("/settings"), 0,
                  (struct bytes){&(uint8_t){CONFIG_MODE_REVEAL}, 1});
    name_kernel();
    level();
    assert_true(has("/governance"));
    level();
    assert_int_equal(value_at("/settings").data[0], CONFIG_MODE_INBOX);

    /* As under a kernel of an earlier release, after which the same governance is not adopted again. */
    durable_write(storage(), durable_path("/settings"), 0,
                  (struct bytes){&(uint8_t){CONFIG_MODE_REVEAL}, 1});
    level();
    assert_int_equal(value_at("/settings").data[0], CONFIG_MODE_INBOX);
    end();
}

static void a_replacement_waits_for_one_trial_and_for_no_halt(void **unused)
{
    (void)unused;
    begin_with_funds(governed);
    ripen_by_governance(NEXT_LAYOUT);
    govern_successor(2, 0);
    name_kernel();
    set_slow(true);
    level();
    level_after(DAY);
    assert_true(has(UPGRADE_TRIAL_PATH) && !is_replaced() && !is_ripe());
    set_slow(false);
    level();
    level();
    assert_true(is_replaced() && is_upgraded());

    durable_set(storage(), durable_path(KERNEL), file_of(MIGRATION_FAILS));
    durable_delete(storage(), durable_path("/format"));
    order(VAULT_NOTHING, 0);
    durable_set_number(storage(), durable_path("/accepted"), 0);
    level();
    assert_true(has(MIGRATION_FAULT_PATH));
    replace_now(3);
    assert_true(has(MIGRATION_FAULT_PATH));
    end();
}

/* The new network has made its first pre-block during the wait. */
static void the_application_sees_one_chain(void **unused)
{
    (void)unused;
    for (int lacks_bridge = 0; lacks_bridge <= 1; lacks_bridge++) {
        struct world_options options = governed;

        options.lacks_bridge = lacks_bridge;
        world_begin_with(options);
        level_after(WEEK);
        order(VAULT_SET_TIMER, 0);
        level();
        level_after(HOUR);
        withhold_half();
        set_slow(true);
        govern_successor(2, 1);
        level();
        assert_int_equal(number_at("/state/app/timers_run"), 1);
        level_after(DAY);
        assert_true(is_replaced());
        assert_true(holds("/state/base", (uint64_t[]){2, 1}, 16));
        struct durable *copy = durable_snapshot(storage());
        set_slow(false);
        order(VAULT_NOTHING, -2 * DAY);
        level();
        expect_orderly_application(3);
        assert_int_equal(number_at("/state/app/timers_run"), VAULT_TIMERS);
        assert_int_equal(number_at("/index"), 1);
        expect_same_state_in_sequencer(copy);
        end();
    }
}

static void timers_and_an_end_that_trap_hold_no_exit_back(void **unused)
{
    (void)unused;
    begin_with_funds(governed);
    order(VAULT_SET_TIMER, 0);
    force(VAULT_EXIT, 1);
    govern_successor(2, 0);
    level();
    level_after(HOUR);
    withhold_half();
    set_slow(true);
    level();
    durable_set_number(storage(), durable_path("/state/app/traps"), 1);
    level_after(DAY);
    assert_true(is_replaced() && holds("/state/base", (uint64_t[]){2, 1}, 16));
    struct durable *copy = durable_snapshot(storage());
    set_slow(false);
    level();
    assert_true(holds("/state/base", (uint64_t[]){2, 0}, 16));
    assert_int_equal(number_at("/state/withdrawals"), 1);
    order(VAULT_NOTHING, 0);
    level();
    assert_int_equal(number_at("/index"), 1);
    assert_int_equal(number_at("/state/app/ended"), 1);
    assert_int_equal(number_at("/state/app/timers_run"), 1);
    expect_same_state_in_sequencer(copy);
    end();
}

static void run_watched_level(void)
{
    engine_entry *entry;
    const char *error;

    assert_int_equal(engine_find(&entry, &error, engine, value_at(KERNEL)), OK);
    trap_follow(rig.pvm, entry);
    rig_begin(&rig);
    assert_int_equal(pvm_finish(rig.pvm), PVM_LEVEL_DONE);
}

static void a_trap_anywhere_changes_no_replacement(void **unused)
{
    static const char *const paths[] = {"/state",   "/accepted",  "/authorities",
                                        "/chains",  "/settings",  "/namespace",
                                        "/pending", "/successor", "/forced"};
    struct digest expected[sizeof paths / sizeof paths[0]];
    uint64_t gap = 0;

    (void)unused;
    begin_with_funds(governed);
    order(VAULT_NOTHING, 0);
    withhold_half();
    govern_successor(2, 1);
    level();
    struct durable *before = durable_snapshot(storage());
    rig.level += WAIT;
    for (size_t traps = 1, turn = 0; traps > 0 || turn == 1; gap += turn++ > 0) {
        pvm_reset(rig.pvm, durable_snapshot(before));
        trap_arm(0, &gap, turn > 0);
        run_watched_level();
        traps = trap_done()->count;
        trap_arm(0, NULL, 0);
        run_watched_level();
        for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
            const struct digest found = hash_at(paths[i]);

            if (turn == 0) expected[i] = found;
            if (!digest_equal(&found, &expected[i]))
                fail_msg("%s after %d calls", paths[i], (int)gap);
        }
        expect_orderly_application(2);
    }
    assert_true(gap > 80);
    durable_close(before);
    end();
}

/* Later kernels and programs must read these bytes. */
static void the_records_have_their_formats(void **unused)
{
    static uint8_t golden[1000];
    struct blob stored = {0};
    FILE *file = fopen(GOLDEN_GOVERNANCE, "rb");
    char path[80] = "/chains/";

    (void)unused;
    world_begin_with(governed);
    order(VAULT_NOTHING, 0);
    govern_successor(2, 1);
    level();
    blob_add(&stored, value_at("/governance").data, value_at("/governance").len);
    blob_add(&stored, value_at("/successor").data, value_at("/successor").len);
    level_after(DAY);
    blob_add(&stored, value_at("/state/base").data, value_at("/state/base").len);
    hex_encode(path + strlen(path), former.genesis, sizeof former.genesis);
    assert_true(holds(path, "", 0));
    assert_non_null(file);
    assert_int_equal(fread(golden, 1, sizeof golden, file), stored.len);
    assert_memory_equal(golden, stored.data, stored.len);
    (void)fclose(file);
    blob_free(&stored);
    end();
}

int run_governance_tests(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_hostile_committee_is_replaced_after_2t),
        cmocka_unit_test(an_exit_in_the_last_level_of_a_notice_is_paid_first),
        cmocka_unit_test(replacements_delay_no_exit_and_cancel_the_kernel),
        cmocka_unit_test(a_deposit_shows_a_bridge_without_acknowledgements),
        cmocka_unit_test(settings_wait_for_the_payment_too),
        cmocka_unit_test(a_change_lapses_seven_weeks_after_its_notice),
        cmocka_unit_test(a_receiver_that_l1_refuses_blocks_no_kernel_for_ever),
        cmocka_unit_test(wrong_decisions_change_nothing),
        cmocka_unit_test(only_a_passed_trial_adopts_and_it_ends_what_the_quorum_began),
        cmocka_unit_test(a_former_governance_replaces_no_committee),
        cmocka_unit_test(an_adoption_ends_the_mode_reveal),
        cmocka_unit_test(a_replacement_waits_for_one_trial_and_for_no_halt),
        cmocka_unit_test(the_application_sees_one_chain),
        cmocka_unit_test(timers_and_an_end_that_trap_hold_no_exit_back),
        cmocka_unit_test(a_trap_anywhere_changes_no_replacement),
        cmocka_unit_test(the_records_have_their_formats),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* ---- with the vault of release 0.4.0 as FIRST ------------------------------------------------- */

static void activate(void)
{
    assert_true(is_ripe());
    name_kernel();
    level();
    assert_true(is_upgraded() && !has(UPGRADE_TRIAL_PATH));
}

static void upgrade_by_quorum(enum version version)
{
    propose(version);
    level();
    tezos_take_outbox();
    pass_days(60);
    activate();
}

/* The release's kernel has the payment of an exit acknowledged, and ignores a decision. Pre-block 2 is the handover. */
static void adopt_and_replace(bool acknowledges)
{
    begin_with_funds((struct world_options){.block_seconds = 6, .acknowledges = acknowledges});
    force(VAULT_EXIT, 0);
    order(VAULT_NOTHING, 0);
    govern_successor(2, 0);
    level();
    upgrade_by_quorum(GOVERNED);
    assert_true(tezos.withdrawals[1].is_paid && has("/governance") && !has("/successor"));

    propose(THIEF);
    govern_chain(&chain);
    withhold_half();
    level();
    assert_false(has(PAGES) || has("/successor"));
    replace_now(3);
    struct durable *copy = durable_snapshot(storage());
    order(VAULT_NOTHING, 0);
    level();
    expect_orderly_application(4);
    expect_same_state_in_sequencer(copy);
}

static void a_released_rollup_adopts_a_governance_and_outlives_its_committee(void **unused)
{
    (void)unused;
    for (int acknowledges = 0; acknowledges <= 1; acknowledges++) {
        adopt_and_replace(acknowledges);
        govern_kernel(NEXT_LAYOUT);
        force(VAULT_EXIT, 1);
        level();
        pass_days(60);
        assert_true(tezos.withdrawals[2].is_paid && tezos.withdrawals[2].mutez == 200);
        activate();
        expect_orderly_application(5);
        end();
    }
}

static void the_released_kernel_suspends_the_governance(void **unused)
{
    (void)unused;
    adopt_and_replace(true);
    ripen_by_governance(FIRST);
    govern_successor(4, 0);
    activate();
    govern_no_successor();
    govern_kernel(THIEF);
    order(VAULT_NOTHING, 0);
    force(VAULT_EXIT, 1);
    level();
    level_after(2 * DAY);
    assert_false(is_replaced() || announcement().from > 0);
    assert_int_equal(number_at("/state/withdrawals"), 2);
    assert_true(has("/state/app/index_fell"));
    assert_int_equal(number_at("/state/app/index"), number_at("/index"));

    upgrade_by_quorum(NEXT_LAYOUT); /* which is not packed */
    level();
    assert_true(is_replaced());
    propose(THIEF);
    level();
    assert_false(has(PAGES));
    end();
}

int run_adoption_tests(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_released_rollup_adopts_a_governance_and_outlives_its_committee),
        cmocka_unit_test(the_released_kernel_suspends_the_governance),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
