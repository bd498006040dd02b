/* Goal: what test_model.c and test_cost.c show holds in a compiled kernel, with real steps, fees, traps and runs. Method: the kernel of
 * application.c, with a small cache and short runs. calls_end compares a sequencer's state with that of L1, whose runs end elsewhere. */
#include <stdlib.h>

#include "common/tables/tables.h"
#include "rollup-kernel/host/pvm_state.h"
#include "sequencer/calls/calls.h"
#include "tests/kernel/calls_rig.h"
#include "tests/kernel/native.h"
#include "tests/kernel/tables/model.h"
#include "tests/unit/unit.h"

static uint64_t seeds = 1;

static struct durable *storage(void)
{
    return pvm_durable(calls_rig.pvm);
}

static void order(struct call_fields fields)
{
    struct blob call = calls_sign(fields);

    calls_order(&call);
    blob_free(&call);
}

static void expect(struct call_fields fields, uint64_t now, enum outcome_status status)
{
    order(fields);
    assert_int_equal(calls_apply(now), 1);
    assert_string_equal(outcome_status_name(calls_outcome(0)->status), outcome_status_name(status));
}

/* ---- rows ------------------------------------------------------------------------------------ */

#define PREBLOCKS 20u
#define CALLS     12u

static void run_preblock(struct rows_model *model, uint64_t *random, uint32_t index)
{
    const uint32_t now = CALLS_START + 30 * index;
    struct scripted scripts[CALLS];

    for (uint32_t i = 0; i < CALLS; i++) {
        const uint64_t end = unit_random_below(random, 12);
        const struct script script = {unit_random(random) % 1000000000,
                                      (uint32_t)unit_random_below(random, i % 4 == 0 ? 400 : 20),
                                      index < PREBLOCKS * 2 / 5 ? 95 : 0, false};

        scripts[i] = model_script(model, script,
                                  end <= SCRIPT_TRAPS ? (enum script_end)end : SCRIPT_APPLIED);
        order((struct call_fields){
            .action = scripts[i].action, .expires = now + 100, .account = i % 2});
    }
    assert_int_equal(calls_apply(now), CALLS);
    for (uint32_t i = 0; i < CALLS; i++)
        model_check_outcome(&scripts[i], calls_outcome(i));
}

static void rows_follow_the_model_and_l1_gets_the_same_state(void **state)
{
    static struct rows_model model;
    uint64_t traps = 0, runs = 0, shrunk = 0;

    (void)state;
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        uint64_t random = seed, height_max = 0;

        memset(&model, 0, sizeof model);
        calls_begin();
        for (uint32_t index = 0; index < PREBLOCKS; index++) {
            run_preblock(&model, &random, index);
            height_max = u64_max(height_max, model_check(&model, storage()).height);
        }
        shrunk += height_max >= 2 && model_check(&model, storage()).height < 2;
        traps += pvm_traps(calls_rig.pvm);
        runs += pvm_runs(calls_rig.pvm);
        assert_int_equal(durable_has(storage(), durable_path("/undo-tables")), 0);
        calls_end();
    }
    assert_true(2 * shrunk > seeds);
    assert_true(traps > 0);
    assert_true(runs > 4 * PREBLOCKS * seeds); /* a pre-block alone takes three */
}

static void the_declarations_are_in_storage(void **state)
{
    struct table_schema schema;
    struct bytes list;

    (void)state;
    calls_begin();
    assert_true(durable_value(&list, storage(), durable_path(TABLE_LIST_PATH)));
    assert_int_equal(table_list_find(&schema, list, text_view("balance")), OK);
    assert_int_equal(schema.value.items[0].type, TABLE_TYPE_TEZ);
    assert_int_equal(table_list_find(&schema, list, text_view("balances")), ERR_MISSING);
    calls_end();
}

/* ---- host calls ------------------------------------------------------------------------------ */

static struct {
    uint32_t leaves_read, leaves_written, others;
} counts;

static void count(uint32_t *of_leaves, const struct engine_call *call, uint32_t path, uint32_t len)
{
    static const char leaves[] = "/stage/tables/balance/l";
    const bool is_leaf =
        len >= sizeof leaves && memcmp(call->memory + path, leaves, sizeof leaves - 1) == 0;

    ++*(is_leaf ? of_leaves : &counts.others);
}

static uint32_t count_read(struct engine_call *call,
                           uint32_t path,
                           uint32_t len,
                           uint32_t at,
                           uint32_t to,
                           uint32_t max)
{
    count(&counts.leaves_read, call, path, len);
    return host_calls.store_read(call, path, len, at, to, max);
}

static uint32_t count_write(struct engine_call *call,
                            uint32_t path,
                            uint32_t len,
                            uint32_t at,
                            uint32_t from,
                            uint32_t n)
{
    count(&counts.leaves_written, call, path, len);
    return host_calls.store_write(call, path, len, at, from, n);
}

static uint32_t count_has(struct engine_call *call, uint32_t path, uint32_t len)
{
    counts.others++;
    return host_calls.store_has(call, path, len);
}

static uint32_t count_create(struct engine_call *call, uint32_t path, uint32_t len, uint32_t size)
{
    counts.others++;
    return host_calls.store_create(call, path, len, size);
}

static uint32_t count_copy(struct engine_call *call,
                           uint32_t from,
                           uint32_t from_len,
                           uint32_t to,
                           uint32_t to_len)
{
    counts.others++;
    return host_calls.store_copy(call, from, from_len, to, to_len);
}

static int run_counted(engine_entry *entry, struct engine_call *call)
{
    static struct engine_host host;

    (void)entry;
    host = host_calls;
    host.store_read = count_read;
    host.store_write = count_write;
    host.store_has = count_has;
    host.store_create = count_create;
    host.store_copy = count_copy;
    call->host = &host;
    return calls_rig.entry->run(calls_rig.entry, call);
}

/* Returns the host calls that are not on leaves. */
static uint32_t transfer(uint8_t first, uint8_t transfers)
{
    char action[32];

    for (uint8_t i = first; i < first + transfers; i++) {
        (void)snprintf(action, sizeof action, "pay %u", i);
        order((struct call_fields){.action = action, .account = i});
    }
    memset(&counts, 0, sizeof counts);
    assert_int_equal(calls_apply(CALLS_START), transfers);
    for (uint8_t i = 0; i < transfers; i++)
        assert_int_equal(calls_outcome(i)->status, OUTCOME_APPLIED);
    assert_in_range(counts.leaves_read, transfers, 2 * transfers);
    assert_in_range(counts.leaves_written, transfers, 2 * transfers + 2);
    return counts.others;
}

static void a_transfer_reads_and_writes_two_leaves(void **state)
{
    /* Only a sequencer makes these: it reads the number of withdrawals twice, writes a record in two parts, and counts it in the
     * next run. */
    enum { RECORDING_CALLS = 5, FEW = 2, MANY = 12 };
    static engine_entry counted = {run_counted};

    (void)state;
    calls_begin();
    for (uint8_t account = 1; account <= FEW + MANY; account++)
        order((struct call_fields){.action = "open 0 1", .account = account});
    order((struct call_fields){.action = "open 1 2500"});
    assert_int_equal(calls_apply(CALLS_START), FEW + MANY + 1);
    assert_int_equal(model_check_table(storage(), "balance").rows, FEW + MANY + 2500);

    native_attach(calls_rig.pvm, &counted);
    const uint32_t few = transfer(1, FEW), many = transfer(1 + FEW, MANY);
    assert_in_range(many, few, few + (MANY - FEW) * RECORDING_CALLS + 3);
    assert_int_equal(durable_has(storage(), durable_path("/state/spent")), 0);
    calls_end();
}

/* ---- ids ------------------------------------------------------------------------------------- */

static void calls_of_a_kernel_without_pages_stay_spent(void **state)
{
    const struct call_fields before = {.action = "mark 1", .nonce = 1},
                             after = {.action = "mark 1", .nonce = 2};
    static struct rig_kernel earlier; /* a loaded kernel lasts as long as the process */

    (void)state;
    rig_kernel_load(&earlier, KERNEL_EARLIER, KERNEL_EARLIER_LIBRARY);
    calls_begin();
    native_attach(calls_rig.pvm, earlier.entry);
    calls_bridge("", 0, CALLS_POOL);
    assert_int_equal(calls_apply(CALLS_START), 1);
    expect(before, CALLS_START, OUTCOME_APPLIED);

    native_attach(calls_rig.pvm, calls_rig.entry);
    expect(before, CALLS_START, OUTCOME_DUPLICATE);
    expect(after, CALLS_START, OUTCOME_APPLIED);
    assert_int_equal(model_check_table(storage(), "balance").ids, 1);

    /* A duplicate, or expired for a kernel of release 0.2.0. */
    native_attach(calls_rig.pvm, earlier.entry);
    order(after);
    assert_int_equal(calls_apply(CALLS_START), 1);
    assert_true(calls_outcome(0)->status == OUTCOME_DUPLICATE ||
                calls_outcome(0)->cause == OUTCOME_CAUSE_EXPIRED);
    expect((struct call_fields){.action = "mark 2", .expires = CALLS_START + 601}, CALLS_START,
           OUTCOME_APPLIED);
    (void)calls_end_with_results();
    blob_free(&earlier.wasm);
}

static const struct outcome *run_query(void *context,
                                       struct durable *durable,
                                       enum outcome_mode mode,
                                       uint64_t timestamp_ms,
                                       struct bytes transaction)
{
    struct outcome *outcome = context;
    struct blob request = {0};
    struct bytes record;

    blob_u8(&request, mode);
    blob_little(&request, timestamp_ms, 8);
    blob_add(&request, transaction.data, transaction.len);
    durable_set(durable, durable_path(OUTCOME_REQUEST_PATH),
                (struct bytes){request.data, request.len});
    blob_free(&request);
    assert_true(pvm_run_alone(calls_rig.pvm, durable));
    assert_true(durable_value(&record, durable, durable_path(OUTCOME_RECORDS_PATH "/0")));
    assert_true(outcome_decode(outcome, record));
    return outcome;
}

static enum call_fate judge(struct call_tracker *tracker, struct call_fields fields)
{
    struct blob call = calls_sign(fields);
    struct outcome outcome;
    const struct bytes bytes = {call.data, call.len};
    const struct call_question question = {
        bytes, call_tracker_probe(bytes, storage(), (struct call_runner){run_query, &outcome}),
        calls_number("/index"), UINT64_MAX};
    const enum call_fate fate = call_tracker_judge(tracker, &question);

    blob_free(&call);
    return fate;
}

/* The sequencer starts from a copy of the state, so only the pages tell it what ran. */
static void a_sequencer_tells_which_calls_ran(void **state)
{
    const struct call_fields ran = {.action = "nothing", .nonce = 1},
                             lost = {.action = "nothing", .nonce = 2};
    const struct call_fields later = {.action = "nothing", .expires = CALLS_START + 3600};
    struct call_tracker *tracker = call_tracker_new(NULL, 1u << 20);

    (void)state;
    calls_begin();
    expect(ran, CALLS_START, OUTCOME_APPLIED);
    expect(later, CALLS_START, OUTCOME_APPLIED);
    call_tracker_start(tracker, &(struct digest){{1}}, storage(), false);
    assert_int_equal(call_kernel_clock(storage()), CALLS_START);
    assert_int_equal(judge(tracker, lost), CALL_PENDING);

    expect(later, CALLS_START + 900, OUTCOME_APPLIED);
    call_tracker_end_run(tracker, storage());
    assert_int_equal(model_check_table(storage(), "balance").ids, 2);
    assert_int_equal(judge(tracker, ran), CALL_SPENT);
    assert_int_equal(judge(tracker, lost), CALL_NEVER);
    call_tracker_close(tracker);
    calls_end();
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_follow_the_model_and_l1_gets_the_same_state),
        cmocka_unit_test(the_declarations_are_in_storage),
        cmocka_unit_test(a_transfer_reads_and_writes_two_leaves),
        cmocka_unit_test(calls_of_a_kernel_without_pages_stay_spent),
        cmocka_unit_test(a_sequencer_tells_which_calls_ran),
    };

    if (argc > 1) seeds = strtoull(argv[1], NULL, 10);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
