/* Goal: checks that run on threads have the results of checks that are made one after the other, and senders do not wait for each other.
 * Method: a real kernel whose senders pay from one pool, and jobs that keep the threads busy until the test lets them go. `make tsan` runs this too. */
#include "tests/unit/unit.h"

#include <semaphore.h>
#include <time.h>

#include "sequencer/admission_check.h"
#include "sequencer/ahead/internal.h"
#include "sequencer/held.h"
#include "tests/kernel/calls_rig.h"

#define CHECKS 300u /* more than can have started */

static struct rollup_view rollup;
static struct event_base *base;
static struct ahead *ahead;
static struct admission *admission;
static uint32_t now;

static struct blob calls[CHECKS];
static enum check_result results[CHECKS]; /* the last of each call */
static uint32_t places[CHECKS];           /* how many checks had ended before that one */
static uint32_t asked, ended;

static struct job blockers[RUNNER_THREADS_MAX];
static sem_t released;

static int set_up(void **unused)
{
    static const struct committee committee;
    const char *reason;

    (void)unused;
    now = (uint32_t)time(NULL);
    asked = ended = 0;
    calls_begin();
    rollup = (struct rollup_view){.prefix = ""};
    memcpy(rollup.address, calls_rig.chain->address, sizeof rollup.address);
    base = event_base_new();
    ahead = ahead_open(&(struct ahead_options){
        .base = base, .rollup = &rollup, .committee = &committee, .outcome_bytes_max = 1u << 20});
    while (ahead_load_kernel(&reason, ahead, pvm_durable(calls_rig.pvm)) == ENGINE_COMPILING)
        event_base_loop(base, EVLOOP_ONCE);
    ahead_start_machine(ahead, durable_snapshot(pvm_durable(calls_rig.pvm)), NULL);
    recording_start(&ahead->recording, RECORDING_COPIED);
    event_base_dispatch(base);
    admission = admission_open(ahead);
    return sem_init(&released, 0, 0);
}

static int tear_down(void **unused)
{
    (void)unused;
    if (admission != NULL) admission_close(admission);
    ahead_close(ahead);
    event_base_free(base);
    (void)calls_end_with_results();
    for (uint32_t i = 0; i < CHECKS; i++)
        blob_free(&calls[i]);
    return 0;
}

static void on_checked(void *call, struct check *check, struct bytes transaction)
{
    assert_memory_equal(transaction.data, ((struct blob *)call)->data, transaction.len);
    assert_int_equal(check->is_in_flight, check->result == CHECK_ADMITTED);
    json_decref(check->outcome);
    results[(struct blob *)call - calls] = check->result;
    places[(struct blob *)call - calls] = ended++;
}

static void ask(struct blob *call)
{
    asked++;
    admission_check(admission, 0, (struct bytes){call->data, call->len}, on_checked, call);
}

static void wait_for_checks(uint32_t count)
{
    while (ended < count)
        event_base_loop(base, EVLOOP_ONCE);
}

static struct blob sign(uint8_t account, uint64_t max_fee)
{
    return calls_sign((struct call_fields){
        .action = "keep 1", .expires = now + 600, .max_fee = max_fee, .account = account});
}

static void block(void *unused)
{
    (void)unused;
    CHECK(sem_wait(&released) == 0);
}

static void on_unblocked(void *unused, bool is_cancelled)
{
    (void)unused;
    (void)is_cancelled;
}

static void block_threads(struct runner *runner)
{
    for (uint32_t i = 0; i < RUNNER_THREADS_MAX; i++) {
        blockers[i] = (struct job){.run = block, .done = on_unblocked};
        runner_add(runner, &blockers[i]);
    }
}

static void release_threads(void)
{
    for (uint32_t i = 0; i < RUNNER_THREADS_MAX; i++)
        CHECK(sem_post(&released) == 0);
}

/* Gives the sequencer the rig's next pre-block, and expects the results of the rig's kernel, which verifies all signatures. */
static void order(const struct blob *first, uint32_t count)
{
    struct da_preblock *preblock;
    struct preblock header;
    struct digest ours, theirs;

    for (uint32_t i = 0; i < count; i++)
        calls_order(&first[i]);
    assert_int_equal(calls_apply(now), count);
    const struct chain_preblock *source = &calls_rig.chain->preblocks[calls_rig.chain->count - 1];
    const struct bytes batch = {source->batches[0].bytes.data, source->batches[0].bytes.len};
    struct reader reader = reader_make(source->header, sizeof source->header);
    preblock_decode(&header, &reader);
    assert_int_equal(da_preblock_make(&preblock, &header, &(struct quorum){0}, &batch, 1), OK);
    optimistic_add(ahead->shared.optimistic, preblock);
    while (!ahead_has_applied(ahead, header.index))
        event_base_loop(base, EVLOOP_ONCE);
    durable_hash(&ours, optimistic_view(ahead->shared.optimistic), durable_path("/state"));
    durable_hash(&theirs, pvm_durable(calls_rig.pvm), durable_path("/state"));
    assert_memory_equal(&ours, &theirs, sizeof ours);
}

/* The pool has the maximum fees of the first sender's first three calls. Every seventh call has a bad signature. */
static void test_concurrent_checks_end_in_order(void **unused)
{
    (void)unused;
    for (uint32_t i = 0; i < CHECKS; i++) {
        calls[i] = i < 6 ? sign(0, CALLS_POOL / 3 - 10000) : sign((uint8_t)(1 + i % 100), 0);
        if (i % 7 == 6) calls[i].data[57] ^= 1;
        ask(&calls[i]);
    }
    wait_for_checks(CHECKS);
    for (uint32_t i = 0; i < CHECKS; i++)
        assert_int_equal(results[i], i % 7 == 6        ? CHECK_REFUSED
                                     : i >= 3 && i < 6 ? CHECK_BUSY
                                                       : CHECK_ADMITTED);
    for (uint32_t i = 1; i < CHECKS; i++) {
        if (i < 6) assert_true(places[i] > places[i - 1]);
        if (i >= 106) assert_true(places[i] > places[i - 100]);
    }
}

/* Each of the first sender's calls but one has a trial. The last call is another sender's. */
static void test_a_sender_does_not_stall_others(void **unused)
{
    struct runner *workers = ahead->workers;

    (void)unused;
    ahead->workers = runner_open(base, "worker", 1); /* so that jobs end in their order */
    for (uint32_t i = 0; i < CHECKS; i++) {
        calls[i] = sign(i == CHECKS - 1, 100000);
        ask(&calls[i]);
    }
    wait_for_checks(CHECKS);
    runner_close(ahead->workers);
    ahead->workers = workers;
    for (uint32_t i = 0; i < CHECKS; i++)
        assert_int_equal(results[i], CHECK_ADMITTED);
    assert_in_range(places[CHECKS - 1], 0, CHECKS / 10);
}

/* The state of the second check lacks the call, and the served one has it before that check ends. */
static void test_a_slow_check_admits_no_copy(void **unused)
{
    (void)unused;
    calls[0] = sign(0, 0);
    ask(&calls[0]);
    block_threads(ahead->workers);
    ask(&calls[0]);
    wait_for_checks(1);
    assert_int_equal(results[0], CHECK_ADMITTED);
    order(&calls[0], 1);
    assert_int_equal(ended, 1);
    release_threads();
    wait_for_checks(2);
    assert_int_equal(results[0], CHECK_REPEATED);

    /* With a call in flight, the pool would not cover this one. */
    calls[1] = sign(0, calls_number("/state/app/pool"));
    ask(&calls[1]);
    wait_for_checks(3);
    assert_int_equal(results[1], CHECK_ADMITTED);
}

/* Otherwise the calls in flight, and with them the trials, would grow with the age of the oldest check. */
static void test_a_slow_check_keeps_no_other_sender_in_flight(void **unused)
{
    (void)unused;
    calls[0] = sign(0, 0);
    calls[1] = sign(1, 0);
    ask(&calls[0]);
    wait_for_checks(1);
    block_threads(ahead->workers);
    ask(&calls[1]);
    order(&calls[0], 1);
    struct wallet_call call;
    CHECK(wallet_call_decode(&call, (struct bytes){calls[0].data, calls[0].len}));
    const char *obstacle = in_flight_obstacle(ahead_in_flight(ahead), &call, local_time_now());
    release_threads();
    wait_for_checks(2);
    assert_null(obstacle);
}

static void test_preblocks_run_beside_checks(void **unused)
{
    (void)unused;
    for (uint32_t i = 0; i < 120; i++) {
        calls[i] = sign((uint8_t)(i % 10), 0);
        if (i % 7 == 6) calls[i].data[57] ^= 1;
    }
    for (uint32_t first = 0; first < 120; first += 30) {
        for (uint32_t i = first; i < first + 15; i++)
            ask(&calls[i]);
        order(&calls[first], 30);
    }
    wait_for_checks(asked);
}

static void test_open_checks_end_at_the_close(void **unused)
{
    (void)unused;
    for (uint32_t i = 0; i < CHECKS; i++) {
        calls[i] = sign((uint8_t)i, 0);
        ask(&calls[i]);
    }
    admission_close(admission);
    admission = NULL;
    assert_int_equal(ended, CHECKS);
    for (uint32_t i = 0; i < CHECKS; i++)
        assert_int_equal(results[i], CHECK_BUSY);
}

static void expect_load(const struct held *held, uint32_t client, struct overload_view expected)
{
    const struct overload_view load = held_load(held, client);

    assert_int_equal(load.open_checks, expected.open_checks);
    assert_int_equal(load.other_checks, expected.other_checks);
    assert_int_equal(load.other_lanes, expected.other_lanes);
}

static void test_open_checks_are_counted_for_each_client(void **unused)
{
    uint64_t counts[CHECK_RESULTS] = {0};
    struct held *held = held_open(base, ahead, counts);

    (void)unused;
    for (uint32_t i = 0; i < 5; i++) {
        calls[i] = sign((uint8_t)i, 0);
        held_check(held, i < 3 ? 1 : 2, (struct bytes){calls[i].data, calls[i].len}, on_checked,
                   &calls[i]);
    }
    expect_load(held, 1,
                (struct overload_view){.open_checks = 5, .other_checks = 2, .other_lanes = 1});
    expect_load(held, 3,
                (struct overload_view){.open_checks = 5, .other_checks = 5, .other_lanes = 2});
    wait_for_checks(5);
    expect_load(held, 1, (struct overload_view){0});
    held_close(held);
}

/* One client has the calls of many senders, and the last call is another client's. */
static void test_a_client_does_not_stall_others(void **unused)
{
    uint64_t counts[CHECK_RESULTS] = {0};
    struct held *held = held_open(base, ahead, counts);
    struct runner *workers = ahead->workers;

    (void)unused;
    ahead->workers = runner_open(base, "worker", 1);
    block_threads(ahead->workers);
    for (uint32_t i = 0; i <= OVERLOAD_BURST; i++) {
        calls[i] = sign((uint8_t)i, 0);
        held_check(held, i < OVERLOAD_BURST ? 1 : 2, (struct bytes){calls[i].data, calls[i].len},
                   on_checked, &calls[i]);
    }
    release_threads();
    wait_for_checks(OVERLOAD_BURST + 1);
    held_close(held);
    runner_close(ahead->workers);
    ahead->workers = workers;
    assert_in_range(places[OVERLOAD_BURST], 0, 2); /* one check can start before the blockers */
}

static void on_dry_run(void *count, bool is_cancelled)
{
    *(uint32_t *)count += !is_cancelled;
}

/* The second call of the pre-block needs a worker for its signature. */
static void test_outcomes_do_not_wait_for_dry_runs(void **unused)
{
    struct query *queries[2 * RUNNER_THREADS_MAX];
    const uint32_t count = sizeof queries / sizeof queries[0];
    uint32_t dry_runs = 0;

    (void)unused;
    calls[0] = sign(0, 0);
    calls[1] = sign(1, 0);
    block_threads(ahead->readers);
    for (uint32_t i = 0; i < count; i++) {
        queries[i] =
            ahead_query(ahead, AHEAD_FOR_READER, 0, (struct bytes){calls[0].data, calls[0].len});
        query_run(queries[i], OUTCOME_MODE_DRY_RUN, on_dry_run, &dry_runs);
    }
    ask(&calls[0]);
    wait_for_checks(1);
    order(calls, 2);
    const uint32_t before_the_outcome = dry_runs;
    release_threads();
    while (dry_runs < count)
        event_base_loop(base, EVLOOP_ONCE);
    for (uint32_t i = 0; i < count; i++) {
        assert_int_equal(query_outcome(queries[i])->status, OUTCOME_APPLIED);
        query_close(queries[i]);
    }
    assert_int_equal(results[0], CHECK_ADMITTED);
    assert_int_equal(before_the_outcome, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_concurrent_checks_end_in_order, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_slow_check_admits_no_copy, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_sender_does_not_stall_others, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_slow_check_keeps_no_other_sender_in_flight, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_preblocks_run_beside_checks, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_open_checks_end_at_the_close, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_open_checks_are_counted_for_each_client, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_client_does_not_stall_others, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_outcomes_do_not_wait_for_dry_runs, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
