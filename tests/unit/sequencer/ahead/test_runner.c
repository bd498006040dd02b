/* Goal: the loop goes on while a kernel runs, and may use snapshots of its state or give the run up. Method: the test's kernel
 * prints, and the machine's debug log blocks until the test lets it go. `make tsan` runs this too. */
#include "tests/unit/unit.h"

#include <event2/event.h>
#include <semaphore.h>
#include <stdlib.h>

#include "sequencer/ahead/stepper.h"

#define WRITES 2000u

static struct engine *engine;
static struct event_base *base;
static struct runner *runner;
static struct stepper stepper;
static sem_t entered, released;
static uint32_t prints; /* the thread's, while it has a job */
static uint32_t ended;

static void on_print(void *context, struct bytes text)
{
    (void)context;
    (void)text;
    prints++;
    CHECK(sem_post(&entered) == 0 && sem_wait(&released) == 0);
}

static bool prepare(void *context, struct durable *state)
{
    (void)context;
    durable_set(state, durable_path("/prepared"), text_view(""));
    return false;
}

static void on_done(void *context, enum pvm_result result, const struct durable *before)
{
    assert_int_equal(result, PVM_LEVEL_DONE);
    assert_int_equal(prints, 1);
    assert_int_equal(durable_has(before, durable_path("/count")), 0);
    ended++;
    event_base_loopbreak(context);
}

static void start(const struct durable *state, const struct bytes *messages, size_t count)
{
    struct pvm *pvm =
        pvm_new(&(struct pvm_options){.debug = on_print}, engine, durable_snapshot(state));

    pvm_begin(pvm, &(struct pvm_level){.level = 1}, messages, count);
    assert_int_equal(pvm_load(pvm), PVM_AGAIN);
    stepper_replace(&stepper, pvm);
    stepper_start(&stepper);
}

static uint32_t read_count(const struct durable *state)
{
    struct bytes value;

    (void)durable_value(&value, state, durable_path("/count"));
    struct reader reader = reader_make(value.data, value.len);
    return reader_u32(&reader);
}

static int set_up(void **state)
{
    struct error_line error;
    uint8_t *wasm;
    size_t len;

    assert_int_equal(kernel_file_read(&wasm, &len, GUEST, &error), OK);
    struct durable *start = pvm_originate((struct bytes){wasm, len});
    durable_set(start, durable_path("/messages/other"), text_view("kept"));
    *state = start;
    free(wasm);
    engine = engine_new(NULL);
    engine_compile_in_memory(engine);
    base = event_base_new();
    runner = runner_open(base, "machine", 1);
    stepper =
        (struct stepper){.runner = runner, .prepare = prepare, .done = on_done, .context = base};
    prints = ended = 0;
    return sem_init(&entered, 0, 0) + sem_init(&released, 0, 0);
}

static int tear_down(void **state)
{
    stepper_replace(&stepper, NULL);
    runner_close(runner);
    event_base_free(base);
    engine_close(engine);
    durable_close(*state);
    return 0;
}

static void test_the_loop_changes_snapshots_during_a_run(void **state)
{
    static struct bytes messages[WRITES];
    struct digest before, after;

    for (size_t i = 0; i < WRITES; i++)
        messages[i] = text_view(i == 0 ? "p" : i % 10 == 0 ? "b" : "x");
    durable_hash(&before, *state, durable_path(""));
    start(*state, messages, WRITES);
    stepper_set(&stepper, durable_path("/added"), text_view(""));
    assert_int_equal(durable_has(stepper_state(&stepper), durable_path("/added")), 1);
    assert_int_equal(durable_has(stepper_state(&stepper), durable_path("/prepared")), 0);
    CHECK(sem_wait(&entered) == 0 && sem_post(&released) == 0);
    for (size_t i = 0; i < WRITES; i++) {
        struct durable *copy = durable_snapshot(*state);

        durable_set(copy, durable_path("/kernel/env/mine"), text_view("mine"));
        durable_move(copy, durable_path("/messages"), durable_path("/moved"));
        durable_delete(copy, durable_path("/readonly"));
        durable_hash(&after, copy, durable_path(""));
        durable_close(copy);
    }
    event_base_dispatch(base);
    assert_int_equal(ended, 1);
    assert_int_equal(read_count(stepper_state(&stepper)), WRITES);
    assert_int_equal(durable_has(stepper_state(&stepper), durable_path("/added")), 1);
    assert_int_equal(durable_has(stepper_state(&stepper), durable_path("/prepared")), 1);
    durable_hash(&after, *state, durable_path(""));
    assert_memory_equal(&before, &after, sizeof before);
}

static void test_an_abandoned_job_ends_after_its_run(void **state)
{
    const struct bytes messages[] = {text_view("p"), text_view("b"), text_view("p")};

    start(*state, messages, 3);
    CHECK(sem_wait(&entered) == 0);
    start(*state, messages, 3);
    start(*state, messages + 1, 1); /* before the thread has seen the second */
    event_base_loop(base, EVLOOP_NONBLOCK);
    assert_int_equal(ended, 0);

    for (int i = 0; i < 4; i++) /* enough for all, so that a mistake fails and does not hang */
        CHECK(sem_post(&released) == 0);
    event_base_dispatch(base);
    assert_int_equal(ended, 1);
    assert_int_equal(read_count(stepper_state(&stepper)), 1);

    start(*state, messages, 1); /* tear_down waits for it */
}

static uint32_t started[4], started_count, cancelled;

static void run_job(void *number)
{
    started[started_count++] = *(uint32_t *)number;
    CHECK(sem_post(&entered) == 0 && sem_wait(&released) == 0);
}

static void end_job(void *number, bool is_cancelled)
{
    (void)number;
    ended++;
    cancelled += is_cancelled;
}

static void test_urgent_jobs_start_first_and_every_job_ends(void **state)
{
    uint32_t numbers[] = {0, 1, 2, 3};
    struct job jobs[4];

    (void)state;
    for (uint32_t i = 0; i < 4; i++) {
        jobs[i] = (struct job){run_job, end_job, &numbers[i], .is_urgent = i == 3};
        runner_add(runner, &jobs[i]);
        if (i == 0) CHECK(sem_wait(&entered) == 0);
    }
    for (uint32_t i = 0; i < 6; i++)
        CHECK(sem_post(&released) == 0);
    event_base_dispatch(base);
    assert_memory_equal(started, ((uint32_t[]){0, 3, 1, 2}), sizeof started);
    assert_true(ended == 4 && cancelled == 0);

    started_count = 0;
    runner_add(runner, &jobs[0]);
    runner_add(runner, &jobs[1]);
    runner_cancel(runner);
    assert_true(ended == 6 && cancelled == 2);
}

static sem_t slow_released;
static _Atomic uint32_t slow_started;

static void run_slow_job(void *unused)
{
    (void)unused;
    slow_started++;
    CHECK(sem_post(&entered) == 0 && sem_wait(&slow_released) == 0);
}

/* If the two clients only alternated, the slow one would soon have both threads. */
static void test_slow_jobs_leave_a_thread_to_another_client(void **state)
{
    struct runner *pair = runner_open(base, "worker", 2);
    uint32_t number = 0;
    struct job jobs[4];

    (void)state;
    started_count = 0;
    CHECK(sem_init(&slow_released, 0, 0) == 0);
    for (uint32_t i = 0; i < 4; i++) {
        jobs[i] =
            (struct job){i % 2 == 0 ? run_slow_job : run_job, end_job, &number, .client = i % 2};
        runner_add(pair, &jobs[i]);
        if (i < 2) CHECK(sem_wait(&entered) == 0);
    }
    CHECK(sem_post(&released) == 0 && sem_wait(&entered) == 0);
    const uint32_t slow_threads = slow_started;
    for (uint32_t i = 0; i < 2; i++)
        CHECK(sem_post(&released) == 0 && sem_post(&slow_released) == 0);
    event_base_dispatch(base);
    runner_close(pair);
    assert_int_equal(slow_threads, 1);
    assert_int_equal(ended, 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_the_loop_changes_snapshots_during_a_run, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_an_abandoned_job_ends_after_its_run, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_urgent_jobs_start_first_and_every_job_ends, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_slow_jobs_leave_a_thread_to_another_client, set_up,
                                        tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
