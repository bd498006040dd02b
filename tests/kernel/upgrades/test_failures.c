/* Goal: a failed upgrade leaves the rollup as a handover without a kernel does, on L1 and in a sequencer. Method: each kind of
 * faulty kernel, also with a trap at each host call, and after a kernel that leaves no way back. */
#include <stdio.h>

#include "sequencer/ahead/border.h"
#include "tests/kernel/native.h"
#include "tests/kernel/trap.h"
#include "tests/kernel/upgrades/world.h"

#define KERNEL "/kernel/boot.wasm"

static const char *const reasons[VERSIONS] = {
    [MIGRATION_FAILS] = "failed: on purpose",
    [OTHER_SIZE] = "table \"vault_a\": it is stored with another size",
    [OTHER_ORDER] = "table \"vault_a\": it is stored with other fields",
    [OTHER_TABLE] = "table \"vault_a\": it has rows, but the kernel does not declare it",
    [INIT_FAILS] = "init: on purpose",
    [INIT_TRAPS] = "traps at every start",
    [DOES_NOT_LOAD] = "cannot load",
    [UNDECLARED] = "could not undo",
    [ONLY_TRAPS] = "could not undo",
    [NO_KERNEL] = "no kernel",
};

static void expect_text(const char *path, const char *part)
{
    const struct bytes found = value_at(path);

    if (found.len == 0 || memmem(found.data, found.len, part, strlen(part)) == NULL)
        fail_msg("%s lacks \"%s\"", path, part);
}

static void expect_as_in(const struct durable *other, const char *path)
{
    const struct digest found = hash_at(path);
    struct digest expected;

    durable_hash(&expected, other, durable_path(path));
    if (!digest_equal(&found, &expected)) fail_msg("%s differs", path);
}

static void begin_with_funds(void)
{
    world_begin(chain_block_seconds());
    deposit(1, 100);
    level();
    level_after(DAY);
}

static void expect_exit(void)
{
    force(VAULT_EXIT, 1);
    level();
    level_after(DAY);
    level();
    assert_int_equal(number_at("/withdrawals"), 1);
    assert_int_equal(number_at("/state/locked"), 0);
}

/* The new kernel has no work left in the level of the handover. */
static void start_trial(void)
{
    name_kernel();
    set_slow(true);
    level();
    set_slow(false);
    assert_true(is_upgraded() && has(UPGRADE_PREVIOUS_PATH));
}

static void expect_sequencer_follows(const struct durable *first, const struct durable *finalized)
{
    struct durable *view = follow(first, finalized);

    expect_as_in(view, "/state");
    expect_as_in(view, KERNEL);
    if (finalized == storage()) expect_as_in(view, "/fault");
    durable_close(view);
}

/* ---- the tests ------------------------------------------------------------------------------- */

/* The sequencer never runs the faulty kernel, so its state is the one without the upgrade. */
static void each_failure_leaves_the_old_kernel_and_its_state(void **unused)
{
    (void)unused;
    for (enum version version = MIGRATION_FAILS; version < VERSIONS; version++) {
        begin_with_funds();
        ripen(version);
        struct durable *before = durable_snapshot(storage());
        name_kernel();
        level();
        assert_int_equal(border_is_undecided(storage()), version == DOES_NOT_LOAD);
        order(VAULT_NOTHING, 0);
        level();
        assert_int_equal(number_at("/index"), 2);
        expect_text(UPGRADE_FAILURE_PATH, reasons[version]);
        expect_as_in(before, KERNEL);
        expect_as_in(before, "/tables");
        assert_false(has(UPGRADE_TRIAL_PATH) || has(MIGRATION_PATH) || has(MIGRATION_FAULT_PATH));
        assert_int_equal(has(PAGES), version >= UNDECLARED);
        expect_sequencer_follows(before, storage());
        expect_exit();

        ripen(NEXT_LAYOUT);
        name_kernel();
        level();
        assert_true(is_upgraded());
        assert_false(has(UPGRADE_TRIAL_PATH) || has(UPGRADE_FAILURE_PATH));
        durable_close(before);
        end();
    }
}

static void a_sequencer_that_sees_the_trial_undoes_it_too(void **unused)
{
    (void)unused;
    begin_with_funds();
    ripen(MIGRATION_FAILS);
    struct durable *before = durable_snapshot(storage());
    start_trial();
    struct durable *during = durable_snapshot(storage());
    order(VAULT_NOTHING, 0);
    level();
    expect_sequencer_follows(before, during);
    expect_sequencer_follows(during, NULL);
    durable_close(before);
    durable_close(during);
    end();
}

static void going_back_to_an_older_layout_closes_no_exit(void **unused)
{
    (void)unused;
    begin_with_funds();
    for (int back = 0; back <= 1; back++) {
        ripen(back ? FIRST : NEXT_LAYOUT);
        name_kernel();
        level();
    }
    expect_text(UPGRADE_FAILURE_PATH, "the kernel's layout is an older one");
    propose(THIEF);
    expect_exit();
    end();
}

/* With and without a new layout. The vault has one kind of wallet and no moved_from, so the test writes what another previous kernel
 * would have left. */
static void a_kernel_must_keep_wallets_and_old_values(void **unused)
{
    static const char list[] =
        "dsn-tables 1\nempty|n: u8|\n" VAULT_TABLE "|user: u8|tez: tez, count: u64|old\n";

    (void)unused;
    for (int i = 0; i < 6; i++) {
        const int lost = i / 2;

        begin_with_funds();
        ripen(i % 2 == 0 ? FIRST : NEXT_LAYOUT);
        if (lost == 1) durable_set_number(storage(), durable_path("/state/app/old/02"), 1);
        start_trial();
        durable_set(storage(), durable_path("/tables"), text_view(list));
        if (lost == 2)
            (void)durable_write(storage(), durable_path(UPGRADE_TRIAL_PATH),
                                offsetof(struct upgrade_trial, schemes), text_view("\2"));
        level();
        if (lost > 0)
            expect_text(UPGRADE_FAILURE_PATH, lost == 1 ? "moved_from" : "fewer kinds of wallet");
        assert_false(has(MIGRATION_FAULT_PATH));
        assert_int_equal(is_upgraded(), lost == 0);
        end();
    }
}

/* The new fields are VAULT_FIELDS. Each call of `migrate` has a level of its own, and only the first can write. */
static void a_new_layout_moves_no_field_of_an_untouched_table(void **unused)
{
    static const struct {
        const char *old_fields;
        bool is_rewritten, passes;
    } cases[] = {
        {"count: u64, mutez: u64", false, false},
        {"count: u64, mutez: u64", true, true},
        {"mutez: i64, count: u64", false, false},
        {"mutez: u32, count: u32, spare: u64", false, false},
        {"spare: u32, mutez: u32, count: u64", false, true},
        {"mutez: u64, spare: bytes8", false, true},
        {"mutez: u128", false, true},
    };
    char list[100];

    (void)unused;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        begin_with_funds();
        ripen(NEXT_LAYOUT);
        durable_set_number(storage(), durable_path("/state/app/rewrite"), cases[i].is_rewritten);
        start_trial();
        (void)snprintf(list, sizeof list, "dsn-tables 1\n" VAULT_TABLE "|user: u8|%s\n",
                       cases[i].old_fields);
        durable_set(storage(), durable_path("/tables"), text_view(list));
        set_slow(true);
        for (uint32_t call = 0; call <= VAULT_MIGRATION_CALLS; call++)
            level();
        assert_false(has(UPGRADE_TRIAL_PATH));
        if (is_upgraded() != cases[i].passes) fail_msg("case %zu", i);
        if (!cases[i].passes) expect_text(UPGRADE_FAILURE_PATH, reasons[OTHER_ORDER]);
        end();
    }
}

/* The handover stays in the rig, as a poster would repeat it. */
static void run_watched_level(void)
{
    engine_entry *entry;
    const char *error;

    rig_begin(&rig);
    do {
        if (pvm_is_loaded(rig.pvm)) continue;
        assert_int_equal(engine_find(&entry, &error, engine, value_at(KERNEL)), OK);
        trap_follow(rig.pvm, entry);
    } while (pvm_step(rig.pvm) == PVM_AGAIN);
}

static void trap_at_each_host_call(enum version version)
{
    uint64_t gap = 0;

    begin_with_funds();
    ripen(version);
    name_kernel();
    struct durable *before = durable_snapshot(storage());
    trap_arm(0, NULL, 0);
    run_watched_level();
    struct durable *expected = durable_snapshot(storage());
    for (size_t traps = 1; traps > 0; gap++) {
        pvm_reset(rig.pvm, durable_snapshot(before));
        trap_arm(1, &gap, 1);
        run_watched_level();
        traps = trap_done()->count;
        trap_arm(0, NULL, 0);
        run_watched_level();
        for (const char *const *path =
                 (const char *[]){KERNEL, "/state", "/fault", "/tables", NULL};
             *path != NULL; path++)
            expect_as_in(expected, *path);
        assert_false(has(UPGRADE_TRIAL_PATH) || has(MIGRATION_PATH));
    }
    assert_true(gap > 150);
    durable_close(before);
    durable_close(expected);
    end();
}

static void a_trap_anywhere_changes_no_verdict(void **unused)
{
    (void)unused;
    trap_at_each_host_call(NEXT_LAYOUT);
    trap_at_each_host_call(MIGRATION_FAILS);
}

static void a_lapse_or_a_cancellation_releases_the_handover(void **unused)
{
    (void)unused;
    for (int cancels = 0; cancels <= 1; cancels++) {
        begin_with_funds();
        struct durable *before = durable_snapshot(storage());
        propose(NEXT_LAYOUT);
        level();
        level();
        if (!cancels) level_after(2 * WEEK);
        name_kernel();
        level();
        assert_int_equal(number_at("/index"), !cancels);
        if (cancels) cancel();
        level();
        assert_int_equal(number_at("/index"), 1);
        expect_as_in(before, KERNEL);
        expect_text(UPGRADE_FAILURE_PATH, "lapsed or was cancelled");
        expect_sequencer_follows(before, storage());
        durable_close(before);
        end();
    }
}

/* The last state has that kernel, and only the record of the last failure, if any. */
static void a_sequencer_skips_a_kernel_that_is_activated_later(void **unused)
{
    (void)unused;
    begin_with_funds();
    struct durable *before = durable_snapshot(storage());
    ripen(MIGRATION_FAILS);
    name_kernel();
    level();
    propose(NEXT_LAYOUT);
    cancel();
    name_kernel();
    level();
    order(VAULT_NOTHING, 0);
    level();
    ripen(NEXT_LAYOUT);
    name_kernel();
    level();
    assert_true(is_upgraded() && number_at("/index") == 4 && !has(UPGRADE_FAILURE_PATH));
    assert_true(holds("/fault/upgrade/1", "\1", 1) && has("/fault/upgrade/2"));
    struct durable *finalized = durable_snapshot(storage());
    expect_sequencer_follows(before, finalized);
    durable_close(finalized);
    durable_close(before);
    end();
}

static uint64_t settings_notice_end(void)
{
    struct reader reader = reader_make(value_at("/settings/next").data, sizeof(uint32_t));

    return reader_u32(&reader);
}

static void no_notice_runs_during_a_migration(void **unused)
{
    uint64_t paused = 0;

    (void)unused;
    begin_with_funds();
    ripen(NEXT_LAYOUT);
    start_trial();
    set_slow(true);
    propose(THIEF);
    change_notice(0);
    level();
    const uint64_t ends = announcement().from;
    for (; has(UPGRADE_TRIAL_PATH); paused++)
        level();
    level();
    assert_true(paused > 1);
    assert_int_equal(announcement().from, ends + paused);
    assert_int_equal(settings_notice_end(), ends + paused);
    end();
}

/* As a kernel of an earlier release activates one. */
static void install_without_way_back(enum version version)
{
    durable_set(storage(), durable_path(KERNEL), file_of(version));
    durable_delete(storage(), durable_path("/format"));
    level();
}

static void a_halt_ends_with_any_kernel_and_its_timers_come_first(void **unused)
{
    (void)unused;
    for (enum version version = MIGRATION_FAILS; version <= INIT_TRAPS; version++) {
        if (version == OTHER_ORDER || version == OTHER_TABLE) continue;
        begin_with_funds();
        order(VAULT_SET_TIMER, 0);
        level();
        install_without_way_back(version);
        expect_text(MIGRATION_FAULT_PATH, "the rollup is halted: ");
        expect_text(MIGRATION_FAULT_PATH, reasons[version]);
        change_notice(0);
        ripen(UNDECLARED);
        assert_true(has("/settings/next"));
        const int64_t handed_over = rig.time;
        name_kernel();
        level();
        assert_false(has(MIGRATION_FAULT_PATH) || has(UPGRADE_TRIAL_PATH));
        expect_exit();
        assert_false(has("/state/app/overdue"));
        assert_int_equal(number_at("/state/app/rang"), handed_over * 1000);
        end();
    }
}

static void an_obsolete_table_halts_no_rollup(void **unused)
{
    (void)unused;
    begin_with_funds();
    durable_copy(storage(), durable_path("/state/tables/" VAULT_TABLE),
                 durable_path("/state/tables/stats"));
    durable_set(storage(), durable_path("/tables"),
                text_view("dsn-tables 1\nstats|user: u8|" VAULT_FIELDS "\n"));
    install_without_way_back(NEXT_LAYOUT);
    assert_false(has(MIGRATION_FAULT_PATH));
    expect_exit();
    end();
}

/* Later kernels and programs must read these bytes. */
static void the_records_have_their_formats(void **unused)
{
    uint8_t record[48 + 16] = {1, [8] = 1, [52] = 1};
    const struct bytes file = file_of(FIRST);
    static const char section[] = "\0\24\13dsn-upgrade\1\0\0\0\60LAY",
                      reason[16] = "init: on purpose";

    (void)unused;
    assert_non_null(memmem(file.data, file.len, section, sizeof section - 1));
    begin_with_funds();
    ripen(INIT_FAILS);
    start_trial();
    memcpy(record + 16, next_root, sizeof next_root);
    assert_true(holds("/trial", record, 56) && has("/trial/previous"));
    level();
    memcpy(record + 48, reason, sizeof reason);
    assert_true(holds("/fault/undone", record, sizeof record));
    end();
}

int run_failure_tests(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_failure_leaves_the_old_kernel_and_its_state),
        cmocka_unit_test(a_sequencer_that_sees_the_trial_undoes_it_too),
        cmocka_unit_test(going_back_to_an_older_layout_closes_no_exit),
        cmocka_unit_test(a_kernel_must_keep_wallets_and_old_values),
        cmocka_unit_test(a_new_layout_moves_no_field_of_an_untouched_table),
        cmocka_unit_test(a_trap_anywhere_changes_no_verdict),
        cmocka_unit_test(a_lapse_or_a_cancellation_releases_the_handover),
        cmocka_unit_test(a_sequencer_skips_a_kernel_that_is_activated_later),
        cmocka_unit_test(no_notice_runs_during_a_migration),
        cmocka_unit_test(a_halt_ends_with_any_kernel_and_its_timers_come_first),
        cmocka_unit_test(an_obsolete_table_halts_no_rollup),
        cmocka_unit_test(the_records_have_their_formats),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
