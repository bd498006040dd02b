/* Goal: checks that run on threads have the results of checks that are made one after the other, and senders do not wait for each other.
 * Method: a real kernel whose senders pay from one pool, and jobs that keep the threads busy until the test lets them go. `make tsan` runs this too. */
#include "tests/unit/unit.h"

#include <semaphore.h>
#include <time.h>

#include "sequencer/ahead/internal.h"
#include "sequencer/internal.h"
#include "tests/kernel/calls_rig.h"

#define CHECKS 300u /* more than can have started */

static struct rollup_view rollup;
static struct event_base *base;
static struct chain *chain;
static struct ahead *ahead;
static struct admission *admission;
static uint32_t now;

static struct blob calls[CHECKS];
static enum check_result results[CHECKS]; /* the last of each call */
static uint32_t places[CHECKS];           /* how many checks had ended before that one */
static uint32_t asked, ended;

static struct job blockers[RUNNER_THREADS_MAX];
static sem_t released;

static void ignore_preblock(void *context, const struct da_preblock *preblock)
{
    (void)context;
    (void)preblock;
}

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
    chain = chain_new(&(struct chain_options){
        .committee = &committee, .rollup = &rollup, .on_preblock = ignore_preblock});
    ahead = ahead_open(&(struct ahead_options){.base = base,
                                               .chain = chain,
                                               .rollup = &rollup,
                                               .committee = &committee,
                                               .outcome_bytes_max = 1u << 20});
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
    if (ahead != NULL) ahead_close(ahead);
    chain_free(chain);
    event_base_free(base);
    (void)calls_end_with_results();
    for (uint32_t i = 0; i < CHECKS; i++)
        blob_free(&calls[i]);
    return 0;
}

static void on_checked(struct check *check)
{
    const ptrdiff_t call = (struct blob *)check->context - calls;

    assert_int_equal(check->is_in_flight, check->result == CHECK_ADMITTED);
    json_decref(check->outcome);
    results[call] = check->result;
    places[call] = ended++;
}

static void ask(struct blob *call, uint32_t client)
{
    static struct check checks[CHECKS];

    checks[asked] = (struct check){.transaction = {call->data, call->len},
                                   .client = client,
                                   .is_first = true,
                                   .done = on_checked,
                                   .context = call};
    admission_check(admission, &checks[asked++]);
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
        ask(&calls[i], 0);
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

/* Each of the first sender's calls but one has a fee test. The last call is another sender's. */
static void test_a_sender_does_not_stall_others(void **unused)
{
    struct runner *workers = ahead->workers;

    (void)unused;
    ahead->workers = runner_open(base, "worker", 1); /* so that jobs end in their order */
    for (uint32_t i = 0; i < CHECKS; i++) {
        calls[i] = sign(i == CHECKS - 1, 100000);
        ask(&calls[i], 0);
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
    ask(&calls[0], 0);
    block_threads(ahead->workers);
    ask(&calls[0], 0);
    wait_for_checks(1);
    assert_int_equal(results[0], CHECK_ADMITTED);
    order(&calls[0], 1);
    assert_int_equal(ended, 1);
    release_threads();
    wait_for_checks(2);
    assert_int_equal(results[0], CHECK_REPEATED);

    /* With a call in flight, the pool would not cover this one. */
    calls[1] = sign(0, calls_number("/state/app/pool"));
    ask(&calls[1], 0);
    wait_for_checks(3);
    assert_int_equal(results[1], CHECK_ADMITTED);
}

/* The pre-blocks that the state lacks may bring the funds. */
static void test_a_state_that_is_behind_refuses_only_a_signature(void **unused)
{
    (void)unused;
    calls[0] = sign(0, CALLS_POOL + 1);
    calls[1] = sign(1, 0);
    calls[1].data[57] ^= 1;
    ask(&calls[0], 0);
    wait_for_checks(1);
    assert_int_equal(results[0], CHECK_REFUSED);

    chain_add(chain, &(struct da_preblock){.header.index = ahead_executed(ahead) + 100});
    ask(&calls[0], 0);
    ask(&calls[1], 0);
    wait_for_checks(3);
    assert_int_equal(results[0], CHECK_BUSY);
    assert_int_equal(results[1], CHECK_REFUSED);
}

/* Otherwise the calls in flight, and with them the fee tests, would grow with the age of the oldest check. */
static void test_a_slow_check_keeps_no_other_sender_in_flight(void **unused)
{
    (void)unused;
    calls[0] = sign(0, 0);
    calls[1] = sign(1, 0);
    ask(&calls[0], 0);
    wait_for_checks(1);
    block_threads(ahead->workers);
    ask(&calls[1], 0);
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
            ask(&calls[i], 0);
        order(&calls[first], 30);
    }
    wait_for_checks(asked);
}

static void test_open_checks_end_at_the_close(void **unused)
{
    (void)unused;
    for (uint32_t i = 0; i < CHECKS; i++) {
        calls[i] = sign((uint8_t)i, 0);
        ask(&calls[i], 0);
    }
    admission_close(admission);
    admission = NULL;
    assert_int_equal(ended, CHECKS);
    for (uint32_t i = 0; i < CHECKS; i++)
        assert_int_equal(results[i], CHECK_BUSY);
}

static void expect_load(uint32_t client, struct overload_view expected)
{
    const struct overload_view load = admission_load(admission, client);

    assert_int_equal(load.open_checks, expected.open_checks);
    assert_int_equal(load.other_checks, expected.other_checks);
    assert_int_equal(load.other_clients, expected.other_clients);
}

static void test_open_checks_are_counted_for_each_client(void **unused)
{
    (void)unused;
    for (uint32_t i = 0; i < 5; i++) {
        calls[i] = sign((uint8_t)i, 0);
        ask(&calls[i], i < 3 ? 1 : 2);
    }
    expect_load(1, (struct overload_view){.open_checks = 5, .other_checks = 2, .other_clients = 1});
    expect_load(3, (struct overload_view){.open_checks = 5, .other_checks = 5, .other_clients = 2});
    wait_for_checks(5);
    expect_load(1, (struct overload_view){0});
}

/* One client has the calls of many senders, and the last call is another client's. */
static void test_a_client_does_not_stall_others(void **unused)
{
    struct runner *workers = ahead->workers;

    (void)unused;
    ahead->workers = runner_open(base, "worker", 1);
    block_threads(ahead->workers);
    for (uint32_t i = 0; i <= OVERLOAD_BURST; i++) {
        calls[i] = sign((uint8_t)i, 0);
        ask(&calls[i], i < OVERLOAD_BURST ? 1 : 2);
    }
    release_threads();
    wait_for_checks(OVERLOAD_BURST + 1);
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
    ask(&calls[0], 0);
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

/* ---- whole submissions ----------------------------------------------------------------------- */

static struct submission forwarded[4];
static uint32_t forwarded_count;
static struct submit answers[8]; /* as each record was at its answer */

uint32_t one_client(const struct http_request *request) __asm__("__wrap_http_client_number");
uint32_t one_client(const struct http_request *request)
{
    (void)request;
    return 0;
}

static void forward(struct consensus *unused,
                    const uint8_t *data,
                    size_t len,
                    const struct submission *submission)
{
    (void)unused, (void)data, (void)len;
    forwarded[forwarded_count++] = *submission;
}

static bool read_call(struct submit *submit)
{
    const struct blob *call = submit->context;

    submit->transaction = (struct bytes){call->data, call->len};
    return true;
}

static void note_answer(struct submit *submit)
{
    answers[ended++] = *submit;
}

static void post(struct sequencer *sequencer, struct blob *call, uint32_t forwarded_then)
{
    static const struct submit_route route = {.read = read_call, .answer = note_answer};
    static struct http_request request;

    submit_request(sequencer, &route, call, &request);
    while (forwarded_then > 0 &&
           (forwarded_count < forwarded_then || submit_queue_count(sequencer->queue) > 0))
        event_base_loop(base, EVLOOP_ONCE);
}

/* A copy of a call waits until the member has refused the first. Then the sequencer stops, with a submission at each stage. */
static void test_each_submission_is_answered_once(void **unused)
{
    static const struct consensus_ops ops = {.submit = forward};
    static const struct committee committee;
    static const int expected[][2] = {{SUBMIT_FORWARDED, SUBMITTED_DOWN},
                                      {SUBMIT_QUEUED, SUBMITTED_DOWN},
                                      {SUBMIT_CHECKING, SUBMITTED_BUSY},
                                      {SUBMIT_DELAYED, SUBMITTED_BUSY},
                                      {SUBMIT_FORWARDED, SUBMITTED_UNCERTAIN}};
    struct sequencer *sequencer =
        sequencer_open(base, &(struct sequencer_options){.committee = &committee,
                                                         .consensus = &(struct consensus){&ops},
                                                         .rollup_node.host = "127.0.0.1",
                                                         .batching_keys = 1,
                                                         .sequencers = 1});

    (void)unused;
    admission_close(admission);
    submit_close(sequencer);
    ahead_close(sequencer->ahead);
    sequencer->ahead = ahead; /* which has a state */
    ahead->shared.options.chain = sequencer->chain;
    submit_open(sequencer);
    calls[0] = sign(0, 0);
    calls[1] = sign(1, 0);
    post(sequencer, &calls[0], 1);
    post(sequencer, &calls[0], 1);
    forwarded[0].done(forwarded[0].context, SUBMITTED_DOWN, NULL, "");
    while (forwarded_count < 2)
        event_base_loop(base, EVLOOP_ONCE);
    block_threads(ahead->workers);
    post(sequencer, &calls[1], 2);
    post(sequencer, &calls[0], 2);
    post(sequencer, &calls[1], 0);
    release_threads();
    submit_refuse_queued(sequencer);
    sequencer_close(sequencer);
    admission = NULL, ahead = NULL;
    forwarded[1].done(forwarded[1].context, SUBMITTED_UNCERTAIN, NULL, "");
    assert_int_equal(ended, 5);
    for (uint32_t i = 0; i < ended; i++) {
        assert_int_equal(answers[i].stage, expected[i][0]);
        assert_int_equal(answers[i].result, expected[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_concurrent_checks_end_in_order, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_slow_check_admits_no_copy, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_state_that_is_behind_refuses_only_a_signature,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_sender_does_not_stall_others, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_slow_check_keeps_no_other_sender_in_flight, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_preblocks_run_beside_checks, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_open_checks_end_at_the_close, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_open_checks_are_counted_for_each_client, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_client_does_not_stall_others, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_outcomes_do_not_wait_for_dry_runs, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_each_submission_is_answered_once, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
