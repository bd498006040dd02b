/* Goal: the rules of docs/spec/kernel.md#timers. Method: the compiled kernel of timers_application.c runs as on L1, in short runs
 * and levels, with late payload and forced items. A second machine repeats that history at once, as a sequencer does. Both must
 * reach the same state, and the model's outcomes. The test helpers of authors must follow the same model. */
#include <inttypes.h>
#include <stdio.h>

#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/runtime/timers.h"
#include "rollup-kernel/kernel/storage.h"
#include "tests/application/calls.h"
#include "tests/kernel/bridge_model.h"
#include "tests/kernel/rig.h"
#include "tests/kernel/timers_model.h"
#include "tests/kernel/timers_script.h"
#include "tests/kernel/trap.h"
#include "tests/unit/unit.h"

#define START_MS         UINT64_C(1700000000000) /* chain.c */
#define PREBLOCKS        12u
#define ITEMS_MAX        32u
#define TRANSACTIONS_MAX 3u
#define LEVELS_MAX       5000u

#define SCRIPT(...)      ((struct bytes){(const uint8_t[]){__VA_ARGS__}, sizeof(uint8_t[]){__VA_ARGS__}})

static struct rig_kernel kernel;
static struct rig l1, sequencer;
static struct timers_model model;

static struct history {
    struct chain chain;
    struct block {
        uint64_t timestamp;
        uint64_t delayed;
        uint32_t count;
        struct blob transactions[TRANSACTIONS_MAX];
    } blocks[PREBLOCKS + 1]; /* by index */
    struct bridge_item items[ITEMS_MAX];
    uint64_t items_count;
} history;

/* ---- machines -------------------------------------------------------------------------------- */

static struct bytes value_of(const struct rig *rig, const char *path)
{
    struct bytes value;

    (void)durable_value(&value, pvm_durable(rig->pvm), durable_path(path));
    return value;
}

static struct bytes entry_of(const struct rig *rig, const char *list, uint64_t number)
{
    char path[64];

    (void)snprintf(path, sizeof path, "%s/%" PRIu64, list, number);
    return value_of(rig, path);
}

static uint64_t number_of(const struct rig *rig, const char *path)
{
    return durable_number(pvm_durable(rig->pvm), durable_path(path));
}

static struct timers_summary summary_of(const struct rig *rig)
{
    const struct bytes value = value_of(rig, TIMERS_PATH);
    struct timers_summary summary = {0};

    if (value.len > 0) {
        assert_int_equal(value.len, sizeof summary);
        memcpy(&summary, value.data, value.len);
    }
    return summary;
}

static void set_value(struct rig *rig, const char *path, const void *data, size_t len)
{
    durable_set(pvm_durable(rig->pvm), durable_path(path), (struct bytes){data, len});
}

static void run_level(struct rig *rig)
{
    assert_true(rig->level < (int32_t)LEVELS_MAX);
    rig_begin(rig);
    assert_int_equal(pvm_finish(rig->pvm), PVM_LEVEL_DONE);
    while (rig->count > 0)
        blob_free(&rig->blobs[--rig->count]);
}

static bool is_done(const struct rig *rig)
{
    struct reader done =
        reader_make(value_of(rig, "/state/bridge").data, value_of(rig, "/state/bridge").len);

    return reader_u64(&done) == history.items_count &&
           number_of(rig, "/index") == history.chain.count;
}

static void post_all(struct rig *rig, uint64_t first)
{
    for (uint64_t index = first; index <= history.chain.count; index++) {
        rig_headers(rig, index, index);
        rig_pages(rig, index);
    }
    do
        run_level(rig);
    while (!is_done(rig));
}

static void open_rig(struct rig *rig)
{
    static const uint8_t own = MODEL_OWN;

    if (kernel.entry == NULL) rig_kernel_load(&kernel, KERNEL_TIMERS, KERNEL_TIMERS_LIBRARY);
    rig_open_own(rig, &history.chain, NULL, &own, 1, &kernel);
    run_level(rig);
}

static void begin(void)
{
    history = (struct history){0};
    chain_open(&history.chain, 1, 1);
    history.chain.timeout = 2;
    open_rig(&l1);
}

/* Gives the sequencer's machine the bridge's lists, as a sequencer copies them from L1. */
static void run_sequencer(uint8_t version)
{
    static const char *const lists[] = {"/log", "/forced"};
    static const uint8_t never[sizeof(uint32_t)];
    char path[64];

    open_rig(&sequencer);
    assert_int_equal(durable_write(pvm_durable(sequencer.pvm), durable_path("/bridge"),
                                   L1_HASH_BYTES, (struct bytes){never, sizeof never}),
                     0);
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        const uint64_t count = number_of(&l1, lists[i]);

        durable_set_number(pvm_durable(sequencer.pvm), durable_path(lists[i]), count);
        for (uint64_t number = 1; number <= count; number++) {
            (void)snprintf(path, sizeof path, "%s/%" PRIu64, lists[i], number);
            set_value(&sequencer, path, value_of(&l1, path).data, value_of(&l1, path).len);
        }
    }
    set_value(&sequencer, OUTCOME_REQUEST_PATH, (uint8_t[]){OUTCOME_MODE_RECORD, version}, version);
    post_all(&sequencer, 1);
}

/* The states include the digests of results. */
static void end(void)
{
    struct digest ahead, final;

    durable_delete(pvm_durable(sequencer.pvm), durable_path(OUTCOME_RECORDS_PATH));
    durable_hash(&ahead, pvm_durable(sequencer.pvm), durable_path("/state"));
    durable_hash(&final, pvm_durable(l1.pvm), durable_path("/state"));
    assert_memory_equal(&ahead, &final, sizeof final);
    rig_close(&sequencer);
    rig_close(&l1);
    chain_close(&history.chain);
    for (size_t i = 0; i < (size_t)(PREBLOCKS + 1) * TRANSACTIONS_MAX; i++)
        blob_free(&history.blocks[i / TRANSACTIONS_MAX].transactions[i % TRANSACTIONS_MAX]);
    for (size_t i = 0; i < history.items_count; i++)
        blob_free(&history.items[i].data);
}

/* ---- histories ------------------------------------------------------------------------------- */

static struct bytes view_of(const struct blob *blob)
{
    return (struct bytes){blob->data, blob->len};
}

static struct blob *next_transaction(void)
{
    struct block *block = &history.blocks[history.chain.count + 1];

    assert_true(block->count < TRANSACTIONS_MAX);
    return &block->transactions[block->count++];
}

/* The chain's timestamps are its start plus the index times the interval. */
static void append(uint64_t interval_ms)
{
    struct block *block = &history.blocks[history.chain.count + 1];
    struct chain_batch batch = {0};

    for (uint32_t i = 0; i < block->count; i++)
        batch_add(&batch, block->transactions[i].data, block->transactions[i].len);
    history.chain.interval_ms = interval_ms;
    chain_append(&history.chain, &batch, block->count > 0, 0);
    block->timestamp = START_MS + history.chain.count * interval_ms;
    block->delayed = history.chain.delayed;
}

static void append_one(struct bytes transaction, uint64_t interval_ms)
{
    blob_add(next_transaction(), transaction.data, transaction.len);
    append(interval_ms);
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static void add_script(struct blob *script, uint64_t *random, uint32_t depth, bool is_native)
{
    for (uint32_t left = 1 + random_below(random, depth == 0 ? 4 : 2); left > 0; left--) {
        const uint32_t choice = random_below(random, 10);

        if (choice < 6 && depth < 2) {
            struct blob inner = {0};

            if (random_below(random, 4) > 0) add_script(&inner, random, depth + 1, is_native);
            blob_u8(script, SCRIPT_SET);
            blob_u8(script, SCRIPT_NOW - 10 + 5 * random_below(random, 20));
            blob_u8(script, (unsigned)inner.len);
            if (inner.len > 0) blob_add(script, inner.data, inner.len);
            blob_free(&inner);
        } else {
            blob_u8(script, choice < 9 ? SCRIPT_CANCEL : SCRIPT_SPILL);
            blob_u8(script, random_below(random, 40));
        }
    }
    const uint32_t last = random_below(random, 16);
    if (last < (is_native ? 2 : 4)) {
        blob_add(script, (uint8_t[]){(uint8_t)(SCRIPT_FAIL + last), 0}, 2);
    } else if (last == 4 && depth > 0 && script->data[0] != SCRIPT_SET) {
        blob_u8(script, SCRIPT_REPEAT);
        blob_u8(script, SCRIPT_NOW - 10 + 10 * random_below(random, 5));
    }
}

static void send_item(uint64_t *random)
{
    struct bridge_item *item = &history.items[history.items_count++];
    struct blob message = {0};

    item->mutez = 5 * (uint64_t)random_below(random, 2);
    add_script(&item->data, random, 0, false);
    bridge_model_transfer(&message, &history.chain, item);
    rig_internal(&l1, &message);
}

/* Returns how often L1 forced items while some timers of a pre-block had run, and others had not. */
static uint32_t run_random_l1(uint64_t random)
{
    uint64_t with_pages = 0;
    uint32_t amid_timers = 0;

    while (with_pages < PREBLOCKS || !is_done(&l1)) {
        const uint64_t limits[] = {1 + random_below(&random, 30000000),
                                   60000000 * (1 + (uint64_t)random_below(&random, 4))};
        const uint64_t forcings = number_of(&l1, "/forced"), next = number_of(&l1, "/index") + 1;
        const struct timers_summary before = summary_of(&l1);

        set_value(&l1, SCRIPT_LIMITS_PATH, limits, sizeof limits);
        if (history.items_count < ITEMS_MAX / 2 && random_below(&random, 6) == 0)
            send_item(&random);
        if (history.chain.count < PREBLOCKS && random_below(&random, 5) == 0) {
            for (uint32_t left = random_below(&random, TRANSACTIONS_MAX + 1); left > 0; left--)
                add_script(next_transaction(), &random, 0, false);
            if (random_below(&random, 2) == 0) history.chain.delayed = history.items_count;
            append(history.chain.interval_ms + random_below(&random, 6));
            rig_headers(&l1, history.chain.count, history.chain.count);
        }
        while (with_pages < history.chain.count && random_below(&random, 3) == 0)
            rig_pages(&l1, ++with_pages);
        run_level(&l1);
        amid_timers += number_of(&l1, "/forced") > forcings && before.preblock == next &&
                       before.earliest > 0 && before.earliest <= history.blocks[next].timestamp;
    }
    return amid_timers;
}

/* ---- the model ------------------------------------------------------------------------------- */

static uint64_t items_done, forcings_done;

static void give_item(void)
{
    const struct bridge_item *item = &history.items[items_done++];

    timers_model_give(&model, item->mutez > 0 ? OUTCOME_DEPOSIT : OUTCOME_FORCED,
                      view_of(&item->data));
}

static void give_forced(uint64_t index, uint32_t batch, uint32_t transaction)
{
    for (; forcings_done < number_of(&l1, "/forced"); forcings_done++) {
        struct forcing next;

        memcpy(&next, entry_of(&l1, "/forced", forcings_done + 1).data, sizeof next);
        if (next.index != index || next.batch != batch || next.transaction != transaction ||
            next.from != items_done)
            return;
        while (items_done < next.until)
            give_item();
    }
}

static void give_preblock(uint64_t applied)
{
    const struct block *block = &history.blocks[applied + 1];
    const uint32_t start = timers_model_run_due(&model, block->timestamp) > 0 ? UINT32_MAX : 0;

    for (give_forced(applied, 0, start); items_done < block->delayed;
         give_forced(applied, 0, start)) {
        model.now = block->timestamp;
        give_item();
    }
    model.now = block->timestamp;
    for (uint32_t i = 0; i < block->count; i++) {
        const struct bytes transaction = view_of(&block->transactions[i]);

        if (transaction.data[0] != TIMERS_WAKEUP[0])
            timers_model_give(&model, OUTCOME_TRANSACTION, transaction);
        give_forced(applied, 0, i + 1);
    }
    give_forced(applied, 1, 0);
}

static void expect_outcome(const struct outcome *found, const struct modeled_outcome *expected)
{
    struct bytes entries = found->entries;
    struct outcome_entry entry;
    struct reader timer = reader_make(NULL, 0);
    bool has_event = false;

    while (outcome_next_entry(&entry, &entries)) {
        if (entry.tag == OUTCOME_TIMER_SET) timer = reader_make(entry.bytes.data, entry.bytes.len);
        has_event |= entry.tag == OUTCOME_EVENT;
    }
    assert_int_equal(found->kind, expected->kind);
    assert_int_equal(found->cause, expected->cause);
    assert_int_equal(found->status, expected->cause != 0 ? OUTCOME_FAILED : OUTCOME_APPLIED);
    assert_int_equal(has_event, found->status == OUTCOME_APPLIED);
    assert_int_equal(reader_u64(&timer), expected->timer.id);
    assert_int_equal(reader_u64(&timer), expected->timer.time);
    assert_int_equal(timer.left, expected->timer.script.len);
    if (timer.left > 0) assert_memory_equal(timer.next, expected->timer.script.data, timer.left);
}

static void expect_model(void)
{
    struct outcome found;

    memset(&model, 0, sizeof model);
    items_done = forcings_done = 0;
    give_forced(0, 0, 0);
    for (uint64_t applied = 0; applied < history.chain.count; applied++) {
        give_preblock(applied);
        give_forced(applied + 1, 0, 0);
    }
    assert_int_equal(items_done, history.items_count);
    run_sequencer(OUTCOME_VERSION_TIMERS);
    for (uint32_t i = 0; i < model.count; i++) {
        assert_true(outcome_decode(&found, entry_of(&sequencer, OUTCOME_RECORDS_PATH, i)));
        expect_outcome(&found, &model.outcomes[i]);
        if (found.kind == OUTCOME_TIMER)
            assert_int_equal(found.position, model.outcomes[i].position);
    }
    assert_int_equal(entry_of(&sequencer, OUTCOME_RECORDS_PATH, model.count).len, 0);
    assert_int_equal(number_of(&l1, "/state/app/trace"), model.state.trace);
    assert_int_equal(summary_of(&l1).earliest, timers_model_earliest(&model));
}

/* ---- tests ----------------------------------------------------------------------------------- */

static uint64_t seeds = 12;

static void random_histories_follow_the_model(void **unused)
{
    uint32_t amid_timers = 0, by_cause[OUTCOME_CAUSES] = {0}, engine_traps = 0;

    (void)unused;
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        begin();
        amid_timers += run_random_l1(seed);
        expect_model();
        for (uint32_t i = 0; i < model.count; i++)
            by_cause[model.outcomes[i].cause] += model.outcomes[i].kind == OUTCOME_TIMER;
        engine_traps += pvm_traps(l1.pvm) > 0;
        end();
    }
    print_message("%u timers applied, %u forcings amid timers\n", by_cause[0], amid_timers);
    for (enum outcome_cause cause = 0; cause <= OUTCOME_CAUSE_STEP_LIMIT; cause++)
        assert_true(by_cause[cause] > 0);
    assert_true(amid_timers > 0 && engine_traps > 0);
}

static void a_timer_that_repeats_cannot_stop_calls(void **unused)
{
    (void)unused;
    begin();
    append_one(SCRIPT(SCRIPT_SET, 0, 2, SCRIPT_REPEAT, 0, SCRIPT_SET, 0, 2, SCRIPT_REPEAT,
                      SCRIPT_NOW, SCRIPT_SET, 0, 2, SCRIPT_REPEAT, SCRIPT_NOW + 1),
               1);
    append_one(SCRIPT(SCRIPT_CANCEL, 0), 5000);
    post_all(&l1, 1);
    expect_model();
    assert_int_equal(model.count, 1 + 3 + 1000 + 1);
    assert_int_equal(summary_of(&l1).earliest, history.blocks[2].timestamp + 1);
    end();
}

static void the_last_timestamp_leaves_a_later_time(void **unused)
{
    (void)unused;
    begin();
    append_one(SCRIPT(SCRIPT_SET, 0, 2, SCRIPT_REPEAT, 0), 1);
    append(UINT64_MAX / 2 - START_MS / 2);
    append((UINT64_MAX - START_MS) * UINT64_C(0xaaaaaaaaaaaaaaab)); /* divides by 3, modulo 2^64 */
    assert_int_equal(history.blocks[3].timestamp, UINT64_MAX);
    post_all(&l1, 1);
    assert_int_equal(summary_of(&l1).earliest, UINT64_MAX);
    run_sequencer(OUTCOME_VERSION_TIMERS);
    end();
}

static void force_script(struct bytes script)
{
    struct bridge_item *item = &history.items[history.items_count++];
    struct blob message = {0};

    blob_add(&item->data, script.data, script.len);
    bridge_model_transfer(&message, &history.chain, item);
    rig_internal(&l1, &message);
    while (number_of(&l1, "/forced") < history.items_count)
        run_level(&l1);
}

/* No item has seen the pre-block yet, so the first forced one sets a timer that is due in it. The second follows that timer. */
static void timers_can_begin_behind_an_empty_batch(void **unused)
{
    struct chain_batch batches[2] = {0};

    (void)unused;
    begin();
    batch_add(&batches[1], (uint8_t[]){SCRIPT_CANCEL, 0}, 2);
    const struct chain_preblock *preblock = chain_append(&history.chain, batches, 2, 0);
    rig_headers(&l1, 1, 1);
    for (int page = 0; page < preblock->pages_count; page++)
        if (page != preblock->batches[1].root_page) rig_page(&l1, 1, page, 0);
    force_script(SCRIPT(SCRIPT_SET, SCRIPT_NOW, 0));
    assert_int_equal(summary_of(&l1).count, 1);
    force_script(SCRIPT(SCRIPT_CANCEL, 1));
    post_all(&l1, 1);
    run_sequencer(OUTCOME_VERSION_TIMERS);
    end();
}

/* Three timers, of which one fails, and a wake-up. */
static void begin_small(void)
{
    begin();
    append_one(SCRIPT(SCRIPT_SET, SCRIPT_NOW + 2, 2, SCRIPT_REPEAT, SCRIPT_NOW + 100, SCRIPT_SET,
                      SCRIPT_NOW + 1, 4, SCRIPT_CANCEL, 1, SCRIPT_FAIL, 0, SCRIPT_SET,
                      SCRIPT_NOW + 2, 0),
               1);
    post_all(&l1, 1);
    append_one(text_view(TIMERS_WAKEUP), 10);
}

static void one_trap_at_any_host_call_changes_nothing(void **unused)
{
    uint64_t gap = 0;

    (void)unused;
    for (size_t traps = 1; traps > 0; gap++) {
        begin_small();
        trap_attach(l1.pvm, l1.entry);
        trap_arm(1, &gap, 1);
        post_all(&l1, 2);
        traps = trap_done()->count;
        expect_model();
        end();
    }
    assert_true(gap > 30);
}

/* Such a sequencer would drop the record, and then stop telling that a call can never run. */
static void a_sequencer_of_version_1_gets_no_record_of_a_timer(void **unused)
{
    (void)unused;
    begin_small();
    post_all(&l1, 2);
    run_sequencer(OUTCOME_VERSION);
    assert_int_equal(entry_of(&sequencer, OUTCOME_RECORDS_PATH, 0).data[0], OUTCOME_VERSION);
    assert_int_equal(entry_of(&sequencer, OUTCOME_RECORDS_PATH, 1).len, 0);
    end();
}

/* The summary names a timer that no table has, so the kernel traps in its own code. */
static void damaged_timers_do_not_stop_the_rollup(void **unused)
{
    const struct timers_summary damaged = {.earliest = 1};

    (void)unused;
    begin();
    set_value(&l1, TIMERS_PATH, &damaged, sizeof damaged);
    append_one(SCRIPT(SCRIPT_SPILL, 7), 1);
    post_all(&l1, 1);
    assert_int_equal(value_of(&l1, "/state/app/spilled").len, 1);
    assert_int_equal(summary_of(&l1).has_given_up, 1);
    rig_close(&l1);
    chain_close(&history.chain);
    blob_free(&history.blocks[1].transactions[0]);
}

static void the_summary_and_a_record_match_the_golden_file(void **unused)
{
    uint8_t found[256], golden[sizeof found];
    struct writer writer = writer_make(found, sizeof found);
    struct outcome outcome;

    (void)unused;
    begin_small();
    post_all(&l1, 2);
    expect_model();
    writer_copy(&writer, value_of(&l1, TIMERS_PATH).data, value_of(&l1, TIMERS_PATH).len);
    assert_true(outcome_decode(&outcome, entry_of(&sequencer, OUTCOME_RECORDS_PATH, 2)));
    outcome.steps = 0; /* they depend on the compiler */
    outcome_encode(&writer, &outcome);
    FILE *file = fopen(GOLDEN_TIMERS, "rb");
    assert_non_null(file);
    assert_int_equal(fread(golden, 1, sizeof golden, file), writer.len);
    assert_memory_equal(golden, found, writer.len);
    (void)fclose(file);
    end();
}

static void the_test_helpers_follow_the_model(void **unused)
{
    struct blob scripts[40] = {0};
    uint64_t random = 1;
    uint32_t timers = 0;

    (void)unused;
    memset(&model, 0, sizeof model);
    test_begin(NO_PARAMETERS);
    for (struct blob *script = scripts; script < scripts + 40; script++) {
        const uint32_t choice = random_below(&random, 4);

        add_script(script, &random, 0, true);
        if (choice == 0) {
            const uint32_t ran = test_pass_time(30);

            assert_int_equal(ran, timers_model_run_due(&model, test_preblock.timestamp));
            if (ran > 0) expect_outcome(test_outcome(), &model.outcomes[model.count - 1]);
            timers += ran;
        } else if (choice == 1) { /* the transaction must find the timers done */
            assert_true(test_end_block());
            test_preblock.timestamp -= 980;
            (void)timers_model_run_due(&model, test_preblock.timestamp);
        }
        model.now = test_preblock.timestamp;
        timers_model_give(&model, OUTCOME_TRANSACTION, view_of(script));
        (void)test_apply(script->data, script->len);
        expect_outcome(test_outcome(), &model.outcomes[model.count - 1]);
        assert_int_equal(state_get_u64("trace", NO_KEY), model.state.trace);
    }
    assert_true(timers > 10);
    assert_false(test_apply(TIMERS_WAKEUP, sizeof TIMERS_WAKEUP - 1));
    assert_false(test_apply((uint8_t[68]){SCRIPT_SET, 0, 65}, 68));
    assert_string_equal(test_reason(), "dsn_timer_set: a timer takes at most 64 bytes");
    assert_true(test_apply((uint8_t[67]){SCRIPT_SET, 0, 64}, 67));
    for (size_t i = 0; i < 40; i++)
        blob_free(&scripts[i]);
}

/* The test sets most of them itself, which is as if the last item did. */
static void pending_timers_have_a_limit(void **unused)
{
    (void)unused;
    test_begin(NO_PARAMETERS);
    assert_true(
        test_apply((uint8_t[]){SCRIPT_SET, SCRIPT_NOW + 1, 2, SCRIPT_REPEAT, SCRIPT_NOW + 9}, 5));
    for (uint32_t i = 2; i < DSN_TIMERS_MAX; i++)
        (void)dsn_timer_set(UINT64_MAX, NULL, 0);
    timers_save();
    storage_copy("/stage", "/state");
    assert_true(test_apply((uint8_t[]){SCRIPT_SET, 255, 0}, 3));
    assert_false(test_apply((uint8_t[]){SCRIPT_SET, 255, 0}, 3));
    assert_string_equal(test_reason(), "dsn_timer_set: 100,000 timers are pending");
    assert_int_equal(test_pass_time(1), 1);
    assert_int_equal(test_outcome()->status, OUTCOME_APPLIED); /* it has set itself again */
    assert_true(test_apply((uint8_t[]){SCRIPT_CANCEL, 2, SCRIPT_SET, 255, 0}, 5));
}

/* The argument is the number of seeds. */
int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_histories_follow_the_model),
        cmocka_unit_test(a_timer_that_repeats_cannot_stop_calls),
        cmocka_unit_test(the_last_timestamp_leaves_a_later_time),
        cmocka_unit_test(timers_can_begin_behind_an_empty_batch),
        cmocka_unit_test(one_trap_at_any_host_call_changes_nothing),
        cmocka_unit_test(a_sequencer_of_version_1_gets_no_record_of_a_timer),
        cmocka_unit_test(damaged_timers_do_not_stop_the_rollup),
        cmocka_unit_test(the_summary_and_a_record_match_the_golden_file),
        cmocka_unit_test(the_test_helpers_follow_the_model),
        cmocka_unit_test(pending_timers_have_a_limit),
    };

    CHECK(argc == 1 || text_read_decimal(&seeds, text_view(argv[1]), 0));
    return cmocka_run_group_tests(tests, NULL, NULL);
}
