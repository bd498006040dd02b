/* Goal: the rules of docs/build/migration.md. Method: a rollup with bank.c, which has no layout, upgrades to the
 * compiled kernel of migration_application.c, in short runs and levels, with traps and with faulty callbacks. A sequencer's machine
 * must follow. */
#include <event2/event.h>
#include <stdio.h>

#include "common/format/upgrade_records.h"
#include "sequencer/ahead/optimistic.h"
#include "sequencer/ahead/runner.h"
#include "tests/kernel/bridge_model.h"
#include "tests/kernel/changes.h"
#include "tests/kernel/migration_application.h"
#include "tests/kernel/native.h"
#include "tests/kernel/trap.h"
#include "tests/unit/unit.h"

#define TIMEOUT    2u
#define LEVELS_MAX 500

static struct rig_kernel next;
static uint64_t announcements;

/* ---- the rollup ------------------------------------------------------------------------------ */

static struct durable *storage(void)
{
    return pvm_durable(rig.pvm);
}

static struct bytes value_at(const char *path)
{
    struct bytes value;

    (void)durable_value(&value, storage(), durable_path(path));
    return value;
}

static struct digest hash_at(const char *path)
{
    struct digest hash;

    durable_hash(&hash, storage(), durable_path(path));
    return hash;
}

static void expect_hash(const char *path, struct digest expected)
{
    const struct digest found = hash_at(path);

    assert_memory_equal(&found, &expected, sizeof found);
}

static void expect_text(struct bytes found, const char *part)
{
    if (found.len == 0 || memmem(found.data, found.len, part, strlen(part)) == NULL)
        fail_msg("\"%.*s\" lacks \"%s\"", (int)found.len, (const char *)found.data, part);
}

static void level(void)
{
    assert_true(rig.level < LEVELS_MAX);
    level_with(trap_attach, next.entry);
}

static void set_limits(uint64_t run, uint64_t whole_level)
{
    const uint64_t limits[] = {run, whole_level};

    durable_set(storage(), durable_path(MIGRATION_LIMITS_PATH), KEY(limits));
}

static void send_item(uint64_t mutez)
{
    struct bridge_item item = {.mutez = mutez};
    struct blob message = {0};

    blob_u8(&item.data, 'x');
    bridge_model_transfer(&message, &chain, &item);
    rig_internal(&rig, &message);
    blob_free(&item.data);
}

static void apply_preblock(void)
{
    append();
    post(chain.count);
    while (number_at("/index") < chain.count)
        level();
}

/* Returns after the level of the activation. A section makes each file another one. */
static void upgrade(void)
{
    struct blob file = {0};
    struct announcement announced;

    blob_add(&file, next.wasm.data, next.wasm.len);
    blob_add(&file, (uint8_t[]){0, 2, 0, (uint8_t)++announcements}, 4);
    use_file(file.data, file.len);
    blob_free(&file);
    post_pages(0);
    announce(announcements, NONE);
    do {
        level();
        memcpy(&announced, value_at("/upgrade").data, sizeof announced);
    } while (announced.from > 0);
    hand_over(chain.address);
    change_committee();
    level();
    assert_true(is_upgraded());
}

/* It has 10 mutez. */
static void begin_with_old_kernel(void)
{
    if (next.entry == NULL) rig_kernel_load(&next, KERNEL_MIGRATION, KERNEL_MIGRATION_LIBRARY);
    announcements = 0;
    trap_arm(0, NULL, 0);
    begin_bridge(TIMEOUT);
    send_item(10);
    levels(TIMEOUT + 2);
}

/* The new kernel has no work in its first level, so it has not called `migrate` yet. */
static void begin_at_border(enum migration_fault fault)
{
    begin_with_old_kernel();
    durable_set_number(storage(), durable_path("/state/app/fault"), fault);
    set_limits(1, 1);
    upgrade();
    assert_true(has(MIGRATION_PROGRESS_PATH));
    assert_int_equal(layout_summary_decode(value_at(MIGRATION_PROGRESS_PATH)).calls, 0);
    durable_delete(storage(), durable_path(MIGRATION_LIMITS_PATH));
}

static void expect_migrated(void)
{
    const struct layout_summary summary = layout_summary_decode(value_at(LAYOUT_PATH));

    assert_int_equal(value_at(LAYOUT_PATH).len, sizeof summary);
    assert_int_equal(summary.layout, 2);
    assert_int_equal(summary.calls, 2 * CALLS_OF_A_LAYOUT);
    assert_in_range(summary.longest_call_steps, summary.steps / summary.calls, summary.steps / 2);
    assert_int_equal(number_at("/state/app/calls"), summary.calls);
    assert_false(has(MIGRATION_PATH) || has(MIGRATION_FAULT_PATH) || has("/state/tables/narrow"));
}

/* As a sequencer asks. The result is valid until the next call. */
static struct outcome ask_kernel(struct outcome_features *ret_features, enum outcome_mode mode)
{
    static uint8_t record[OUTCOME_BYTES_MAX];
    struct durable *copy = durable_snapshot(storage());
    struct outcome outcome;
    struct bytes value;

    durable_set(copy, durable_path(OUTCOME_REQUEST_PATH),
                (struct bytes){(uint8_t[10]){(uint8_t)mode, [9] = 'x'}, 10});
    assert_true(pvm_run_alone(rig.pvm, copy));
    assert_true(durable_value(&value, copy, durable_path(OUTCOME_FEATURES_PATH)));
    assert_true(outcome_decode_features(ret_features, value));
    assert_true(durable_value(&value, copy, durable_path(OUTCOME_RECORDS_PATH "/0")));
    memcpy(record, value.data, value.len);
    assert_true(outcome_decode(&outcome, (struct bytes){record, value.len}));
    durable_close(copy);
    return outcome;
}

/* ---- the kernel ------------------------------------------------------------------------------ */

static void a_new_rollup_has_the_declared_layout(void **unused)
{
    static const uint8_t own = MODEL_OWN;
    uint8_t golden[sizeof(struct layout_summary) + 1];
    FILE *file = fopen(GOLDEN_LAYOUT, "rb");

    (void)unused;
    assert_non_null(file);
    const size_t len = fread(golden, 1, sizeof golden, file);
    (void)fclose(file);
    if (next.entry == NULL) rig_kernel_load(&next, KERNEL_MIGRATION, KERNEL_MIGRATION_LIBRARY);
    chain_open(&chain, 1, 4);
    rig_open_own(&rig, &chain, NULL, &own, 1, &next);
    append();
    post(1);
    levels(1);
    assert_true(holds(LAYOUT_PATH, golden, len));
    assert_int_equal(number_at("/state/app/apply"), 1);
    assert_false(has("/state/app/calls"));
    end();
}

/* Seed 0 has whole levels. A sequencer that copies the state, or goes back, lacks the progress. Returns the levels that it took. */
static uint32_t migrate_randomly(uint64_t seed)
{
    const struct digest old = hash_at("/state");
    uint32_t count = 0, restarts = (uint32_t)seed % 3;

    for (uint64_t random = seed; has(MIGRATION_PATH); count++) {
        expect_hash("/state", old);
        assert_false(has("/tables"));
        if (seed > 0)
            set_limits(1 + random_below(&random, 30000000), 1 + random_below(&random, 150000000));
        if (restarts > 0 && random_below(&random, 2) == 0) {
            durable_delete(storage(), durable_path(MIGRATION_PATH));
            restarts--;
        }
        level();
    }
    assert_true(has("/tables"));
    return count;
}

/* The state includes the digest of results. */
static void runs_levels_and_restarts_change_nothing(void **unused)
{
    struct digest expected;
    uint32_t forced_meanwhile = 0;

    (void)unused;
    for (uint64_t seed = 0; seed < 8; seed++) {
        begin_at_border(FAULT_NONE);
        send_item(5);
        send_item(0);
        forced_meanwhile += migrate_randomly(seed) > TIMEOUT + 2;
        while (number_at("/state/app/apply") == 0)
            level();
        apply_preblock();
        level();
        expect_migrated();
        assert_int_equal(number_at("/state/app/deposit"), SEEN);
        assert_int_equal(number_at("/state/app/apply"), 2 * SEEN);
        assert_int_equal(number_at("/state/app/timer"), 2 * SEEN);
        assert_int_equal(number_at("/withdrawals"), 1);
        assert_int_equal(number_at("/state/locked"), 10 - 1 + 5);
        if (seed == 0) expected = hash_at("/state");
        expect_hash("/state", expected);
        end();
    }
    assert_true(forced_meanwhile > 0);
}

/* Only the first call differs, in what it writes for its withdrawal. */
static void the_digest_of_results_has_every_call(void **unused)
{
    struct digest digests[2];

    (void)unused;
    for (uint32_t i = 0; i < 2; i++) {
        begin_at_border(FAULT_NONE);
        durable_set_number(storage(), durable_path(MIGRATION_PATH "/locked"), 10 + i);
        level();
        expect_migrated();
        digests[i] = hash_at("/state/results");
        end();
    }
    assert_false(digest_equal(&digests[0], &digests[1]));
}

static void one_trap_at_any_host_call_changes_nothing(void **unused)
{
    uint64_t gap = 0;

    (void)unused;
    begin_at_border(FAULT_NONE);
    struct durable *border = durable_snapshot(storage());
    const int32_t first_level = rig.level;
    level();
    const struct digest expected = hash_at("/state");
    for (size_t traps = 1; traps > 0; gap++) {
        pvm_reset(rig.pvm, durable_snapshot(border));
        rig.level = first_level;
        trap_attach(rig.pvm, next.entry);
        trap_arm(1, &gap, 1);
        level();
        traps = trap_done()->count;
        trap_arm(0, NULL, 0);
        level();
        expect_migrated();
        expect_hash("/state", expected);
    }
    assert_true(gap > 100);
    durable_close(border);
    end();
}

static void a_query_does_not_see_the_old_state(void **unused)
{
    struct outcome_features features;

    (void)unused;
    begin_at_border(FAULT_NONE);
    for (enum outcome_mode mode = OUTCOME_MODE_ADMIT; mode <= OUTCOME_MODE_DRY_RUN; mode++) {
        const struct outcome outcome = ask_kernel(&features, mode);

        assert_int_equal(outcome.status, OUTCOME_REFUSED);
        expect_text(outcome.entries, "the rollup is migrating its state");
    }
    level();
    assert_int_equal(ask_kernel(&features, OUTCOME_MODE_DRY_RUN).status, OUTCOME_APPLIED);
    assert_true(features.flags & OUTCOME_HAS_TIMERS);
    end();
}

/* So that the test need not wait for all of them. */
static void skip_calls(void)
{
    const uint32_t calls = DSN_MIGRATION_CALLS_MAX - 20;

    (void)durable_write(storage(), durable_path(MIGRATION_PROGRESS_PATH),
                        offsetof(struct layout_summary, calls), KEY(calls));
}

static void expect_halted(const char *reason)
{
    const struct digest application_state = hash_at("/state/app");
    struct outcome_features features;

    expect_text(value_at(MIGRATION_FAULT_PATH), reason);
    expect_text(ask_kernel(&features, OUTCOME_MODE_ADMIT).entries, reason);
    assert_false(features.flags & OUTCOME_HAS_TIMERS);
    send_item(5);
    send_item(0);
    for (uint32_t i = 0; i < TIMEOUT + 3; i++)
        level();
    apply_preblock();
    assert_int_equal(number_at("/withdrawals"), 1); /* the refund, and not the migration's */
    assert_int_equal(number_at("/state/locked"), 10);
    expect_hash("/state/app", application_state);
    assert_false(has(MIGRATION_PATH) || has("/tables") || has("/fault/log"));
}

/* As after a kernel of an earlier release. */
static void forget_way_back(void)
{
    durable_delete(storage(), durable_path(UPGRADE_TRIAL_PATH));
}

static void expect_return(enum migration_fault fault, const char *reason)
{
    begin_at_border(fault);
    const struct digest old = hash_at("/state");
    if (fault == FAULT_ENDLESS) skip_calls();
    level();
    assert_false(is_upgraded() || has("/tables") || has("/wallets"));
    expect_text(value_at(UPGRADE_FAILURE_PATH), strstr(reason, "its migration"));
    expect_hash("/state", old);
    expect_way_out();
    end();
}

static void a_faulty_migration_is_undone_and_another_kernel_can_follow(void **unused)
{
    static const char *const reasons[FAULTS] = {
        [FAULT_FAIL] = HALTED "1 failed: on purpose",
        [FAULT_CHECK] = HALTED "1 failed: migration_application.c:",
        [FAULT_LOOP] = HALTED "1 failed: step_limit",
        [FAULT_TRAP] = HALTED "1 failed: an access out of bounds",
        [FAULT_ENDLESS] = HALTED "1 failed: it is not done after 100,000 calls",
        [FAULT_OVERWRITE] =
            HALTED "1 failed: a table can only be moved to another one that has no rows",
    };

    (void)unused;
    for (enum migration_fault fault = FAULT_FAIL; fault < FAULTS; fault++) {
        expect_return(fault, reasons[fault]);
        begin_at_border(fault);
        forget_way_back();
        const struct digest old = hash_at("/state");
        if (fault == FAULT_ENDLESS) skip_calls();
        level();
        expect_hash("/state", old);
        expect_halted(reasons[fault]);

        durable_set_number(storage(), durable_path("/state/app/fault"), FAULT_NONE);
        apply_preblock();
        assert_true(has(MIGRATION_FAULT_PATH)); /* this kernel does not try again */
        upgrade();
        apply_preblock();
        expect_migrated();
        assert_int_equal(number_at("/state/app/apply"), SEEN);
        end();
    }
}

static void a_newer_layout_halts_the_rollup(void **unused)
{
    const struct layout_summary newer = {.layout = 3};

    (void)unused;
    begin_at_border(FAULT_NONE);
    forget_way_back();
    durable_delete(storage(), durable_path(MIGRATION_PATH));
    durable_set(storage(), durable_path(LAYOUT_PATH), KEY(newer));
    level();
    expect_halted(HALTED "3 failed: the kernel's layout is an older one");
    end();
}

/* As after a return to the rollup's first kernel, which declares no layout. */
static void a_kernel_without_a_layout_does_not_see_a_migrated_state(void **unused)
{
    const struct layout_summary migrated = {.layout = 2};

    (void)unused;
    begin_with_old_kernel();
    durable_set(storage(), durable_path(LAYOUT_PATH), KEY(migrated));
    level();
    expect_halted(HALTED "2 failed: the kernel's layout is an older one");
    upgrade();
    apply_preblock();
    assert_false(has(MIGRATION_FAULT_PATH) || has("/state/app/calls"));
    assert_int_equal(number_at("/state/app/apply"), 1);
    end();
}

/* bank.c has no callback `timer`. */
static void pending_timers_need_their_callback(void **unused)
{
    const struct table_head head = {.version = 1, .rows = 1};

    (void)unused;
    begin_with_old_kernel();
    apply_preblock();
    durable_set(storage(), durable_path("/state/tables/.timers/head"), KEY(head));
    durable_delete(storage(), durable_path("/format"));
    level();
    assert_false(has(MIGRATION_FAULT_PATH)); /* without a way back, exits matter more */

    const struct upgrade_trial trial = {.id = {.number = 1, .index = chain.count}};
    durable_set(storage(), durable_path(UPGRADE_TRIAL_PATH), KEY(trial));
    durable_copy(storage(), durable_path("/kernel/boot.wasm"), durable_path(UPGRADE_PREVIOUS_PATH));
    durable_delete(storage(), durable_path("/format"));
    level();
    expect_text(value_at(UPGRADE_FAILURE_PATH), "timers are pending");
    end();
}

/* ---- a sequencer ----------------------------------------------------------------------------- */

static void on_applied(void *context, uint64_t index)
{
    (void)context;
    (void)index;
}

static void on_failed(void *context, const char *reason)
{
    (void)context;
    print_message("%s\n", reason);
    fail();
}

static void give_last_preblock(struct optimistic *machine)
{
    static const struct quorum none;
    const struct chain_preblock *source = &chain.preblocks[chain.count - 1];
    const struct bytes batch = {source->batches[0].bytes.data, source->batches[0].bytes.len};
    struct reader reader = reader_make(source->header, sizeof source->header);
    struct da_preblock *preblock;
    struct preblock header;

    preblock_decode(&header, &reader);
    assert_int_equal(da_preblock_make(&preblock, &header, &none, &batch, 1), OK);
    optimistic_add(machine, preblock);
}

static void expect_same_state(struct event_base *base,
                              const struct optimistic *machine,
                              const char *path)
{
    struct digest ahead;

    /* A sequencer whose progress falls takes its replay for stalled. */
    while (!optimistic_is_idle(machine)) {
        const uint64_t progress = optimistic_progress(machine);

        assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
        assert_true(optimistic_progress(machine) >= progress);
    }
    durable_hash(&ahead, optimistic_view(machine), durable_path(path));
    expect_hash(path, ahead);
}

/* Each call takes a level. The first machine has a copy from a rollup node, which lacks the progress, and nothing else to do. The
 * second resumes in the middle, with a pre-block waiting. It then learns of a forced deposit, and goes back. */
static void a_sequencer_follows_from_the_middle(void **unused)
{
    struct event_base *base = event_base_new();
    struct runner *runner = runner_open(base, "machine", 1);

    (void)unused;
    begin_at_border(FAULT_NONE);
    struct optimistic_options options = {.base = base,
                                         .engine = rig.engine,
                                         .runner = runner,
                                         .prefix = "",
                                         .on_applied = on_applied,
                                         .on_failed = on_failed};
    memcpy(options.address, chain.address, sizeof options.address);
    engine_compile_in_memory(rig.engine);
    set_limits(5000000, 5000000);
    for (uint32_t i = 0; i < 2; i++)
        level();
    assert_in_range(layout_summary_decode(value_at(MIGRATION_PROGRESS_PATH)).calls, 1, 2);
    struct durable *copy = durable_snapshot(storage()), *saved = durable_snapshot(storage());
    while (has(MIGRATION_PATH))
        level();

    durable_delete(copy, durable_path(MIGRATION_PATH));
    durable_delete(copy, durable_path("/bridge"));
    struct optimistic *machine = optimistic_open(&options, copy);
    /* Without a bridge, its timers have another time. */
    expect_same_state(base, machine, "/state/tables/rows");
    optimistic_close(machine);

    send_item(5);
    while (number_at("/state/app/deposit") == 0)
        level();
    apply_preblock();
    machine = optimistic_open(&options, saved);
    give_last_preblock(machine);
    while (optimistic_index(machine) < chain.count)
        assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
    struct durable *news = durable_new();
    for (const char *const *path = (const char *[]){"/log", "/log/2", "/forced", "/forced/2", NULL};
         *path != NULL; path++)
        durable_set(news, durable_path(*path), value_at(*path));
    assert_true(optimistic_add_log(machine, news));
    give_last_preblock(machine);
    expect_same_state(base, machine, "/state");

    durable_close(news);
    optimistic_close(machine);
    runner_close(runner);
    event_base_free(base);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_rollup_has_the_declared_layout),
        cmocka_unit_test(runs_levels_and_restarts_change_nothing),
        cmocka_unit_test(the_digest_of_results_has_every_call),
        cmocka_unit_test(one_trap_at_any_host_call_changes_nothing),
        cmocka_unit_test(a_query_does_not_see_the_old_state),
        cmocka_unit_test(a_faulty_migration_is_undone_and_another_kernel_can_follow),
        cmocka_unit_test(a_newer_layout_halts_the_rollup),
        cmocka_unit_test(a_kernel_without_a_layout_does_not_see_a_migrated_state),
        cmocka_unit_test(pending_timers_need_their_callback),
        cmocka_unit_test(a_sequencer_follows_from_the_middle),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
