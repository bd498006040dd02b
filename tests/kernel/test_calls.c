/* Goal: the rules of docs/build/calls.md, and the limits of docs/build/kernel.md#work-limits. Method: the compiled
 * kernel of calls_application.c. Each test ends by comparing a sequencer's state with that of L1. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/kernel/calls_rig.h"
#include "tests/kernel/native.h"
#include "tests/kernel/trap.h"
#include "tests/unit/unit.h"

#define STEP_LIMIT 20000000u /* of this kernel */
#define DAY        86400u

#define assert_outcome(checked, expected_status, expected_cause)                  \
    do {                                                                          \
        const struct outcome *found = (checked);                                  \
        assert_string_equal(outcome_cause_name(found->cause), expected_cause);    \
        assert_string_equal(outcome_status_name(found->status), expected_status); \
    } while (0)

static size_t count_entries(const struct outcome *outcome, enum outcome_tag tag, const char *text)
{
    struct bytes entries = outcome->entries;
    struct outcome_entry entry;
    size_t count = 0;

    while (outcome_next_entry(&entry, &entries))
        count += entry.tag == tag &&
                 (text == NULL || (entry.bytes.len == strlen(text) &&
                                   memcmp(entry.bytes.data, text, entry.bytes.len) == 0));
    return count;
}

static const struct outcome *run_at(struct blob call, uint64_t now)
{
    calls_order(&call);
    blob_free(&call);
    assert_int_equal(calls_apply(now), 1);
    return calls_outcome(0);
}

static const struct outcome *run(struct call_fields fields)
{
    return run_at(calls_sign(fields), CALLS_START);
}

/* Without the pool, which pays the fees. */
static struct digest hash_application(void)
{
    struct durable *copy = durable_snapshot(pvm_durable(calls_rig.pvm));
    struct digest digest;

    durable_delete(copy, durable_path("/state/app/pool"));
    durable_hash(&digest, copy, durable_path("/state/app"));
    durable_close(copy);
    return digest;
}

static void a_call_runs_reports_and_pays(void **state)
{
    struct digest hash;

    (void)state;
    calls_begin();
    struct blob call = calls_sign((struct call_fields){.action = "keep 5 raw 0"});
    calls_order(&(struct blob){.data = (uint8_t[]){1, 2}, .len = 2});
    calls_order(&call);
    assert_int_equal(calls_apply(CALLS_START), 2);

    const struct outcome *outcome = calls_outcome(1);
    assert_outcome(outcome, "applied", "none");
    crypto_hash_one(&hash, call.data, call.len);
    assert_memory_equal(&outcome->hash, &hash, sizeof hash);
    assert_int_equal(outcome->preblock, 2);
    assert_int_equal(outcome->position, 1);
    assert_int_equal(outcome->fee, 100 + 2 * call.len + (outcome->steps + 999) / 1000);
    assert_int_equal(count_entries(outcome, OUTCOME_ACTION, "keep 5 raw 0"), 1);
    assert_int_equal(count_entries(outcome, OUTCOME_EVENT, "ran"), 1);
    assert_int_equal(count_entries(outcome, OUTCOME_DEBUG, "charged"), 1); /* not the trial's */
    assert_int_equal(calls_number("/state/app/pool"), CALLS_POOL - outcome->fee);
    assert_int_equal(calls_number("/state/app/kept"), 5);
    assert_int_equal(calls_number("/wallets"), 1 << WALLET_TZ1);
    assert_int_equal(calls_number("/state/app/others"), 2);
    blob_free(&call);
    calls_end();
}

static void every_failure_undoes_all_writes_and_pays(void **state)
{
    static const char *const cases[][2] = {
        {"fail 0", "application"},
        {"check 0", "trap"},
        {"divide 0", "trap"},
        {"null 0 recurse 1", "trap"},
        {"loop 0", "step_limit"},
        {"branch 60", "step_limit"},
        {"recurse 4000000000", "stack_limit"},
        {"stack 17", "stack_limit"},
        {"nest 4000000000", "stack_limit"},
        {"drain 1", "fee"},
    };
    uint64_t fees = 0, faults = 0;
    char action[100];

    (void)state;
    calls_begin();
    fees += calls_run("keep 1")->fee;
    const struct digest before = hash_application();
    for (size_t i = 0; i < 2 * (sizeof cases / sizeof cases[0]); i++) {
        const char *cause = cases[i / 2][1];

        snprintf(action, sizeof action, "%s %s", i % 2 ? "everything 0" : "keep 1",
                 cases[i / 2][0]);
        const struct outcome *outcome = calls_run(action);
        assert_outcome(outcome, "failed", cause);
        assert_true(outcome->fee > 100);
        assert_int_equal(outcome->steps == STEP_LIMIT, strcmp(cause, "step_limit") == 0);
        assert_int_equal(count_entries(outcome, OUTCOME_DEBUG, "began"), 1);
        assert_int_equal(count_entries(outcome, OUTCOME_REASON, "on purpose"), i < 2);
        assert_int_equal(count_entries(outcome, OUTCOME_EVENT, NULL), 0);
        assert_int_equal(count_entries(outcome, OUTCOME_WITHDRAWAL, NULL), 0);
        fees += outcome->fee;
        faults += strcmp(cause, "application") != 0 && strcmp(cause, "fee") != 0;

        const struct digest after = hash_application();
        assert_memory_equal(&before, &after, sizeof after);
        assert_int_equal(calls_number("/state/app/pool"), CALLS_POOL - fees);
        assert_int_equal(calls_number("/state/withdrawals") + calls_number("/state/out"), 0);
        assert_int_equal(calls_number("/fault/skipped"), faults);
    }
    assert_int_equal(pvm_traps(calls_rig.pvm), 0);

    /* Just within the limits. */
    const struct outcome *outcome =
        calls_run("everything 0 check 1 divide 1 recurse 1000 stack 14 branch 10 loop 100000");
    assert_outcome(outcome, "applied", "none");
    assert_int_equal(count_entries(outcome, OUTCOME_WITHDRAWAL, NULL), 1);
    assert_int_equal(calls_number("/state/app/many/27"), 1);
    calls_end();
}

static void a_trap_says_what_happened(void **state)
{
    static const char *const cases[][2] = {
        {"divide 0", "division by zero"},
        {"null 0 recurse 1", "a call through a null or invalid pointer"},
        {"heap 200 heap 57", "the heap is full: a callback has 16 MiB"},
        {"read 4000000000", "an access out of bounds, a call through a pointer of the wrong type, "
                            "or an invalid state name"},
    };
    struct outcome_entry entry;
    char reason[OUTCOME_REASON_BYTES_MAX + 1] = "";

    (void)state;
    calls_begin();
    struct bytes entries = calls_run("check 0")->entries;
    while (outcome_next_entry(&entry, &entries))
        if (entry.tag == OUTCOME_REASON) memcpy(reason, entry.bytes.data, entry.bytes.len);
    char *rest = reason + strlen("calls_application.c:");
    assert_memory_equal(reason, "calls_application.c:", (size_t)(rest - reason));
    assert_true(strtoul(rest, &rest, 10) > 100);
    assert_string_equal(rest, ": number == 1");
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        assert_int_equal(count_entries(calls_run(cases[i][0]), OUTCOME_REASON, cases[i][1]), 1);
    calls_end();
}

/* calls_end compares with a rollup that runs all of these in one run. */
static void a_callback_finds_an_empty_heap(void **state)
{
    (void)state;
    calls_begin();
    const uint64_t steps = calls_run("heap 2 heap 1")->steps;
    assert_outcome(calls_outcome(0), "applied", "none");
    assert_outcome(calls_run("heap 256"), "applied", "none");
    assert_outcome(calls_run("heap 5 fail 0"), "failed", "application");
    assert_int_equal(calls_run("heap 2 heap 1")->steps, steps);
    assert_in_range(calls_run("heap 2 heap 2")->steps - steps, 40000, 45000);
    calls_end();
}

/* The sizes are around those at which the kernel keeps its copy elsewhere. */
static void a_callback_finds_the_heap_of_init(void **state)
{
    static const char *const actions[] = {"heap 0", "heap 4", "heap 7", "heap 8", "heap 251"};
    static const uint8_t kept_pages[] = {1, 4, 5};

    (void)state;
    for (size_t kept = 0; kept < sizeof kept_pages; kept++) {
        calls_begin_with(kept_pages[kept]);
        for (size_t i = 0; i < 2 * (sizeof actions / sizeof *actions); i++)
            assert_outcome(calls_run(actions[i / 2]), "applied", "none");
        calls_end();
    }
}

/* An engine clears the whole memory after each run, and a sequencer has a run for each call that it admits. */
static void a_small_heap_of_init_keeps_the_memory_small(void **state)
{
    char action[32];

    (void)state;
    calls_begin_with(1);
    calls_run("heap 0");
    const uint64_t page = calls_number("/state/app/heap");
    assert_true(page > 0);
    snprintf(action, sizeof action, "read %u", (unsigned)(page + 16) << 16);
    assert_outcome(calls_run(action), "failed", "trap");
    (void)calls_end_with_results();
}

static void a_failure_of_init_gives_its_reason(void **state)
{
    (void)state;
    calls_begin_with(0);
    assert_int_equal(
        count_entries(calls_outcome(0), OUTCOME_REASON, "init: expected at least one page"), 1);
    calls_end();
}

/* A call after a deposit shares its run on L1, but not in a sequencer. */
static void only_the_bridge_gives_a_refund_address(void **state)
{
    (void)state;
    calls_begin();
    calls_bridge("refund 5", 8, 5);
    assert_int_equal(calls_apply(CALLS_START), 1);
    assert_outcome(calls_outcome(0), "applied", "none");
    const enum outcome_status status = calls_run("refund 5")->status;
    calls_end();
    assert_int_equal(status, OUTCOME_FAILED);
}

static void a_trap_of_the_engine_spends_and_charges_only_that_call(void **state)
{
    (void)state;
    calls_begin();
    struct blob good = calls_sign((struct call_fields){.action = "keep 1"});
    struct blob bad =
        calls_sign((struct call_fields){.action = "everything 0 read 4000000000", .max_fee = 5000});
    const uint64_t pool = calls_number("/state/app/pool");
    calls_order(&good);
    calls_order(&bad);
    calls_order(&bad);
    calls_order(&good);
    assert_int_equal(calls_apply(CALLS_START), 4);
    assert_outcome(calls_outcome(0), "applied", "none");
    assert_outcome(calls_outcome(1), "failed", "trap");
    assert_outcome(calls_outcome(2), "duplicate", "trap");
    assert_outcome(calls_outcome(3), "duplicate", "none");
    assert_int_equal(calls_outcome(1)->fee, 5000);
    assert_int_equal(calls_number("/state/app/pool"), pool - 5000 - calls_outcome(0)->fee);
    assert_int_equal(pvm_traps(calls_rig.pvm), 2);
    assert_int_equal(calls_number("/state/app/runs"), 1);
    assert_int_equal(calls_number("/fault/skipped"), 1);
    blob_free(&good);
    blob_free(&bad);
    calls_end();
}

/* Later kernels must read what this one stored, and later sequencers what it reports. */
static void stored_calls_and_records_match_the_golden_file(void **state)
{
    struct blob found = {0};
    struct bytes value, name;
    char path[128];

    (void)state;
    calls_begin();
    struct outcome outcome =
        *run((struct call_fields){.action = "fail 0", .nonce = 1, .max_fee = 101});
    const struct durable *durable = pvm_durable(calls_rig.pvm);
    assert_true(durable_nth_key(&name, durable, durable_path("/state/spent/28333343"), 0));
    snprintf(path, sizeof path, "/state/spent/28333343/%.*s", (int)name.len, name.data);
    blob_add(&found, path, strlen(path));
    assert_true(durable_value(&value, durable, durable_path(path)));
    blob_add(&found, value.data, value.len);
    assert_true(durable_value(&value, durable, durable_path("/state/calls")));
    blob_add(&found, value.data, value.len);

    /* Steps and fees depend on the compiler. */
    outcome = *run((struct call_fields){.action = "keep 1", .nonce = 2});
    outcome.steps = outcome.fee = 0;
    uint8_t record[1024];
    struct writer writer = writer_make(record, sizeof record);
    outcome_encode(&writer, &outcome);
    blob_add(&found, record, writer.len);

    FILE *file = fopen(GOLDEN_CALLS, "rb");
    assert_non_null(file);
    assert_int_equal(fread(record, 1, sizeof record, file), found.len);
    assert_memory_equal(record, found.data, found.len);
    fclose(file);
    blob_free(&found);
    calls_end();
}

static void a_failed_deposit_is_refunded(void **state)
{
    static const char *const cases[][2] = {{"fail 0", "application"},
                                           {"check 0", "trap"},
                                           {"loop 0", "step_limit"},
                                           {"read 4000000000", "trap"}};

    (void)state;
    calls_begin();
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        calls_bridge(cases[i][0], strlen(cases[i][0]), 77);
        assert_int_equal(calls_apply(CALLS_START), 1);
        assert_outcome(calls_outcome(0), "failed", cases[i][1]);
        assert_int_equal(calls_outcome(0)->kind, OUTCOME_DEPOSIT);
        assert_int_equal(calls_outcome(0)->item, i + 2);
        assert_int_equal(count_entries(calls_outcome(0), OUTCOME_WITHDRAWAL, NULL), 1);
        assert_int_equal(calls_number("/state/withdrawals"), i + 1);
        assert_int_equal(calls_number("/fault/skipped"), i);
        assert_int_equal(durable_has(pvm_durable(calls_rig.pvm), durable_path("/fault/log")), 0);
        assert_int_equal(calls_number("/state/locked"), CALLS_POOL);
        assert_int_equal(calls_number("/state/app/pool"), CALLS_POOL);
    }
    calls_end();
}

static void the_maximum_fee_is_never_exceeded(void **state)
{
    (void)state;
    calls_begin();
    const uint64_t exact = run((struct call_fields){.action = "loop 1000"})->fee;
    assert_outcome(run((struct call_fields){.action = "loop 1000", .max_fee = exact + 1}),
                   "applied", "none");
    assert_outcome(run((struct call_fields){.action = "loop 1000", .max_fee = exact - 2}), "failed",
                   "fee");
    assert_int_equal(calls_outcome(0)->fee, exact - 2);

    /* Too low for its bytes, and more than the sender has. */
    const uint64_t pool = calls_number("/state/app/pool");
    assert_outcome(run((struct call_fields){.action = "keep 1", .max_fee = 101}), "failed", "fee");
    assert_outcome(run((struct call_fields){.action = "keep 1", .max_fee = UINT64_MAX}), "failed",
                   "fee");
    assert_int_equal(count_entries(calls_outcome(0), OUTCOME_REASON, "the pool is empty"), 1);
    assert_int_equal(calls_number("/state/app/pool"), pool);
    assert_int_equal(calls_number("/state/app/runs"), 2);
    calls_end();
}

static void an_invalid_call_is_refused_and_not_spent(void **state)
{
    const struct call_fields valid = {.action = "keep 1", .nonce = 1};

    (void)state;
    calls_begin();
    struct blob call = calls_sign(valid);
    for (size_t at = 4; at < call.len; at++) {
        call.data[at] ^= 1;
        calls_order(&call);
        call.data[at] ^= 1;
    }
    const size_t count = calls_apply(CALLS_START);
    assert_int_equal(count, call.len - 4);
    for (size_t i = 0; i < count; i++)
        assert_int_equal(calls_outcome(i)->status, OUTCOME_REFUSED);
    assert_outcome(run((struct call_fields){.action = "keep 1", .rollup = "sr1other"}), "refused",
                   "signature");
    assert_outcome(run((struct call_fields){.action = "keep 1", .expires = CALLS_START}), "refused",
                   "expired");
    assert_outcome(run((struct call_fields){.action = "keep 1", .expires = CALLS_START + DAY + 1}),
                   "refused", "lifetime");
    assert_int_equal(calls_number("/state/app/pool"), CALLS_POOL);
    assert_int_equal(durable_has(pvm_durable(calls_rig.pvm), durable_path("/state/spent")), 0);

    assert_outcome(run_at(call, CALLS_START), "applied", "none");
    assert_outcome(run((struct call_fields){.action = "keep 1", .expires = CALLS_START + DAY}),
                   "applied", "none");
    calls_end();
}

static void a_quorum_cannot_void_a_forced_call(void **state)
{
    const struct call_fields exit = {.action = "keep 1", .nonce = 1, .never_expires = true};

    (void)state;
    calls_begin();
    assert_outcome(run(exit), "refused", "lifetime");
    assert_outcome(calls_run("keep 0"), "applied", "none");
    assert_outcome(run_at(calls_sign((struct call_fields){.action = "keep 0"}), UINT64_C(1) << 40),
                   "refused", "expired");

    struct blob call = calls_sign(exit);
    for (int copy = 0; copy < 2; copy++) {
        calls_bridge(call.data, call.len, 0);
        assert_int_equal(calls_apply(UINT64_C(1) << (41 + copy)), 1);
        assert_int_equal(calls_outcome(0)->kind, OUTCOME_FORCED);
        assert_outcome(calls_outcome(0), copy == 0 ? "applied" : "duplicate", "none");
    }
    blob_free(&call);
    calls_end();
}

/* The quorum repeats calls at will, also through L1, and moves the time back and forth around their expiries. */
/* As a new kernel might do after a timestamp far in the future. */
static void a_clock_that_is_set_back_revives_no_call(void **state)
{
    const struct call_fields paid = {.action = "mark 1", .nonce = 1};
    const uint64_t clock = CALLS_START;

    (void)state;
    calls_begin();
    assert_outcome(run(paid), "applied", "none");
    assert_outcome(run_at(calls_sign(paid), CALLS_START + 1000 * DAY), "refused", "expired");

    struct durable *before = durable_snapshot(pvm_durable(calls_rig.pvm));
    durable_write(pvm_durable(calls_rig.pvm), durable_path("/state/calls"), 0,
                  (struct bytes){(const uint8_t *)&clock, sizeof clock});
    struct blob again = calls_sign(paid);
    struct blob later =
        calls_sign((struct call_fields){.action = "mark 2", .expires = CALLS_START + 660});
    assert_outcome(calls_query(OUTCOME_MODE_DRY_RUN, &again), "refused", "expired");
    assert_outcome(calls_query(OUTCOME_MODE_DRY_RUN, &later), "applied", "none");
    blob_free(&again);
    blob_free(&later);
    pvm_reset(calls_rig.pvm, before);
    calls_end();
}

static void a_quorum_cannot_run_a_call_twice(void **state)
{
    enum { CALLS = 60 };
    struct blob calls[CALLS];
    char text[64];

    (void)state;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        uint32_t expiries[CALLS];
        bool has_run[CALLS] = {0};
        uint64_t random = seed, clock = 0, runs = 0;

        calls_begin();
        for (uint32_t i = 0; i < CALLS; i++) {
            expiries[i] = CALLS_START + 1 + random_below(&random, 600);
            snprintf(text, sizeof text, "mark %u", i);
            calls[i] = calls_sign((struct call_fields){.action = text, .expires = expiries[i]});
        }
        for (uint32_t round = 0; round < 50; round++) {
            const uint64_t now = CALLS_START + random_below(&random, 1 + 20 * round);
            uint32_t chosen[10];

            clock = u64_max(clock, now);
            for (size_t i = 0; i < 10; i++) {
                chosen[i] = random_below(&random, CALLS);
                if (i == 0)
                    calls_bridge(calls[chosen[i]].data, calls[chosen[i]].len, 0);
                else
                    calls_order(&calls[chosen[i]]);
            }
            assert_int_equal(calls_apply(now), 10);
            for (size_t i = 0; i < 10; i++) {
                const enum outcome_status status = calls_outcome(i)->status;

                assert_int_equal(status == OUTCOME_REFUSED, expiries[chosen[i]] <= clock);
                if (status == OUTCOME_REFUSED) continue;
                assert_int_equal(status, has_run[chosen[i]] ? OUTCOME_DUPLICATE : OUTCOME_APPLIED);
                runs += !has_run[chosen[i]];
                has_run[chosen[i]] = true;
            }
        }
        assert_true(runs > CALLS / 2);
        assert_int_equal(calls_number("/state/app/runs"), runs);
        assert_true(clock > CALLS_START + 720);
        assert_int_equal(durable_has(pvm_durable(calls_rig.pvm), durable_path("/state/spent")), 0);
        for (size_t i = 0; i < CALLS; i++)
            blob_free(&calls[i]);
        calls_end();
    }
}

static void long_output_is_truncated_and_keeps_its_reason(void **state)
{
    (void)state;
    calls_begin();
    const struct outcome *outcome = calls_run("talk 4000 fail 0");
    assert_outcome(outcome, "failed", "application");
    assert_int_equal(count_entries(outcome, OUTCOME_TRUNCATED, NULL), 1);
    assert_int_equal(count_entries(outcome, OUTCOME_DEBUG, "line 2000"), 1);
    assert_int_equal(count_entries(outcome, OUTCOME_REASON, "on purpose"), 1);
    calls_end();
}

static void a_query_predicts_the_outcome(void **state)
{
    (void)state;
    calls_begin();
    struct blob call = calls_sign((struct call_fields){.action = "everything 0 fail 0"});
    struct blob poor = calls_sign((struct call_fields){.action = "keep 1", .max_fee = UINT64_MAX});
    struct blob unsigned_call = {0};

    blob_add(&unsigned_call, call.data, call.len);
    memset(unsigned_call.data + 57, 0, 64);
    assert_outcome(calls_query(OUTCOME_MODE_ADMIT, &call), "applied", "none");
    assert_outcome(calls_query(OUTCOME_MODE_ADMIT, &poor), "refused", "fee");
    assert_outcome(calls_query(OUTCOME_MODE_ADMIT, &unsigned_call), "refused", "signature");
    assert_outcome(calls_query(OUTCOME_MODE_ADMIT, &(struct blob){(uint8_t[4]){0}, 4, 4}),
                   "applied", "none");
    assert_outcome(calls_query(OUTCOME_MODE_ADMIT, &(struct blob){(uint8_t[5]){0}, 5, 5}),
                   "refused", "application");
    const struct outcome predicted = *calls_query(OUTCOME_MODE_DRY_RUN, &unsigned_call);
    assert_outcome(&predicted, "failed", "application");

    calls_order(&unsigned_call);
    calls_order(&call);
    assert_int_equal(calls_apply(CALLS_START), 2);
    assert_outcome(calls_outcome(0), "refused", "signature");
    assert_int_equal(calls_outcome(1)->steps, predicted.steps);
    assert_int_equal(calls_outcome(1)->fee, predicted.fee);
    assert_outcome(calls_query(OUTCOME_MODE_ADMIT, &call), "duplicate", "application");
    assert_int_equal(count_entries(calls_outcome(0), OUTCOME_REASON, "on purpose"), 1);
    blob_free(&call);
    blob_free(&poor);
    blob_free(&unsigned_call);
    calls_end();
}

static void list_as_verified(const struct blob *call)
{
    char path[sizeof OUTCOME_VERIFIED_PATH + 1 + 2 * sizeof(struct digest)] =
        OUTCOME_VERIFIED_PATH "/";
    struct digest hash;

    crypto_hash_one(&hash, call->data, call->len);
    hex_encode(path + strlen(path), hash.bytes, sizeof hash.bytes);
    durable_set(pvm_durable(calls_rig.pvm), durable_path(path), text_view(""));
}

/* calls_end compares with a rollup that verified every signature. */
static void only_a_listed_call_skips_its_signature(void **state)
{
    (void)state;
    calls_begin();
    struct blob call = calls_sign((struct call_fields){.action = "keep 1"});
    struct blob forged = {0};

    blob_add(&forged, call.data, call.len);
    forged.data[57] ^= 1;
    list_as_verified(&forged);
    const struct outcome predicted = *calls_query(OUTCOME_MODE_DRY_RUN, &forged);
    assert_outcome(&predicted, "applied", "none");
    durable_delete(pvm_durable(calls_rig.pvm), durable_path(OUTCOME_REQUEST_PATH));

    list_as_verified(&call);
    calls_order(&forged);
    calls_order(&call);
    calls_order(&call);
    assert_int_equal(calls_apply(CALLS_START), 3);
    assert_outcome(calls_outcome(0), "refused", "signature");
    assert_outcome(calls_outcome(1), "applied", "none");
    assert_outcome(calls_outcome(2), "duplicate", "none");
    blob_free(&call);
    blob_free(&forged);
    calls_end();
}

/* calls_end compares with a rollup that verified the signatures, and had all calls in one run. */
static void a_callback_sees_no_stale_bytes(void **state)
{
    static const char *const actions[] = {"stale 0", "everything 0 stale 0", "stack 14", "stale 0"};

    (void)state;
    for (size_t count = 1; count <= sizeof actions / sizeof actions[0]; count++) {
        calls_begin();
        for (size_t i = 0; i < count; i++) {
            struct blob call = calls_sign((struct call_fields){.action = actions[i]});

            list_as_verified(&call);
            assert_outcome(run_at(call, CALLS_START), "applied", "none");
        }
        assert_outcome(calls_run("short 0"), "applied", "none");
        calls_end();
    }
}

static struct results results_with_secret(const char *action, uint64_t secret)
{
    calls_begin();
    durable_set_number(pvm_durable(calls_rig.pvm), durable_path("/state/app/secret"), secret);
    assert_outcome(run((struct call_fields){.action = action, .nonce = 1}), "applied", "none");
    assert_int_equal(calls_apply(CALLS_START), 0);
    return calls_end_with_results();
}

static void the_digest_shows_each_kind_of_result(void **state)
{
    char action[16];

    (void)state;
    for (uint32_t kind = 0; kind <= 8; kind++) {
        snprintf(action, sizeof action, "secret %u", kind);
        const struct results one = results_with_secret(action, 1);
        const struct results two = results_with_secret(action, 2);

        assert_true(one.applied == 3 && one.index == 3 && one.items == 1);
        assert_int_equal(digest_equal(&one.mark, &two.mark), kind == 0);
    }
}

/* No callback runs here, so no steps are in the digest, and it does not depend on the compiler. */
static void the_digest_matches_the_golden_file(void **state)
{
    struct results golden, kept;
    FILE *file = fopen(GOLDEN_RESULTS, "rb");

    (void)state;
    assert_non_null(file);
    assert_int_equal(fread(&golden, 1, sizeof golden, file), sizeof golden);
    fclose(file);
    calls_begin();
    durable_set(pvm_durable(calls_rig.pvm), durable_path(RESULTS_PATH),
                (struct bytes){(uint8_t[sizeof golden]){0}, sizeof golden});
    assert_outcome(
        run((struct call_fields){.action = "keep 1", .nonce = 1, .expires = CALLS_START}),
        "refused", "expired");
    kept = calls_end_with_results();
    assert_memory_equal(&kept, &golden, sizeof golden);
}

/* calls_end compares with a rollup that had no trap. */
static void one_trap_at_any_host_call_changes_nothing(void **state)
{
    static const char *const actions[] = {"keep 1", "everything 0 fail 0", "keep 2"};
    uint64_t points = 0;

    (void)state;
    for (uint64_t gap = 0, traps = 1; traps > 0; gap++, points++) {
        calls_begin();
        for (uint32_t i = 0; i < 4; i++) {
            struct blob call =
                calls_sign((struct call_fields){.action = actions[i % 3], .nonce = 1 + i % 3});
            calls_order(&call);
            blob_free(&call);
        }
        trap_attach(calls_rig.pvm, calls_rig.entry);
        trap_arm(1, &gap, 1);
        assert_int_equal(calls_apply(CALLS_START), 4);
        traps = trap_done()->count;
        assert_outcome(calls_outcome(1), "failed", "application");
        assert_outcome(calls_outcome(3), "duplicate", "none");
        calls_end();
    }
    assert_true(points > 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_call_runs_reports_and_pays),
        cmocka_unit_test(every_failure_undoes_all_writes_and_pays),
        cmocka_unit_test(a_trap_says_what_happened),
        cmocka_unit_test(a_callback_finds_an_empty_heap),
        cmocka_unit_test(a_callback_finds_the_heap_of_init),
        cmocka_unit_test(a_small_heap_of_init_keeps_the_memory_small),
        cmocka_unit_test(a_failure_of_init_gives_its_reason),
        cmocka_unit_test(only_the_bridge_gives_a_refund_address),
        cmocka_unit_test(a_trap_of_the_engine_spends_and_charges_only_that_call),
        cmocka_unit_test(stored_calls_and_records_match_the_golden_file),
        cmocka_unit_test(a_failed_deposit_is_refunded),
        cmocka_unit_test(the_maximum_fee_is_never_exceeded),
        cmocka_unit_test(an_invalid_call_is_refused_and_not_spent),
        cmocka_unit_test(a_quorum_cannot_void_a_forced_call),
        cmocka_unit_test(a_quorum_cannot_run_a_call_twice),
        cmocka_unit_test(a_clock_that_is_set_back_revives_no_call),
        cmocka_unit_test(long_output_is_truncated_and_keeps_its_reason),
        cmocka_unit_test(a_query_predicts_the_outcome),
        cmocka_unit_test(only_a_listed_call_skips_its_signature),
        cmocka_unit_test(a_callback_sees_no_stale_bytes),
        cmocka_unit_test(the_digest_shows_each_kind_of_result),
        cmocka_unit_test(the_digest_matches_the_golden_file),
        cmocka_unit_test(one_trap_at_any_host_call_changes_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
