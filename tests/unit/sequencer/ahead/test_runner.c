/* Goal: the loop goes on while a kernel runs, and may use snapshots of its state or give the run up. Method: the test's kernel
 * prints, and the machine's debug log blocks until the test lets it go. `make tsan` runs this too. */
#include "tests/unit/unit.h"

#include <event2/event.h>
#include <semaphore.h>
#include <stdlib.h>

#include "sequencer/ahead/runner.h"

#define WRITES 2000u

static struct engine *engine;
static struct event_base *base;
static struct runner *runner;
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

static void on_done(void *context, enum pvm_result result)
{
    assert_int_equal(result, PVM_LEVEL_DONE);
    assert_int_equal(prints, 1);
    ended++;
    event_base_loopbreak(context);
}

static struct pvm *open_machine(struct durable *state, const struct bytes *messages, size_t count)
{
    struct pvm *pvm = pvm_new(&(struct pvm_options){.debug = on_print}, engine, state);

    pvm_begin(pvm, &(struct pvm_level){.level = 1}, messages, count);
    assert_int_equal(pvm_load(pvm), PVM_AGAIN);
    return pvm;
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
    runner = runner_open(base);
    prints = ended = 0;
    return sem_init(&entered, 0, 0) + sem_init(&released, 0, 0);
}

static int tear_down(void **state)
{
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
    struct pvm *pvm = open_machine(durable_snapshot(*state), messages, WRITES);
    durable_hash(&before, *state, durable_path(""));
    runner_start(runner, pvm, on_done, base);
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
    assert_int_equal(read_count(pvm_durable(pvm)), WRITES);
    durable_hash(&after, *state, durable_path(""));
    assert_memory_equal(&before, &after, sizeof before);
    pvm_close(pvm);
}

static void test_an_abandoned_job_ends_after_its_run(void **state)
{
    const struct bytes messages[] = {text_view("p"), text_view("b"), text_view("p")};

    runner_start(runner, open_machine(durable_snapshot(*state), messages, 3), on_done, base);
    CHECK(sem_wait(&entered) == 0);
    runner_abandon(runner);
    runner_start(runner, open_machine(durable_snapshot(*state), messages, 3), on_done, base);
    runner_abandon(runner); /* before the thread has seen it */
    struct pvm *pvm = open_machine(durable_snapshot(*state), messages + 1, 1);
    runner_start(runner, pvm, on_done, base);
    event_base_loop(base, EVLOOP_NONBLOCK);
    assert_int_equal(ended, 0);

    for (int i = 0; i < 4; i++) /* enough for all, so that a mistake fails and does not hang */
        CHECK(sem_post(&released) == 0);
    event_base_dispatch(base);
    assert_int_equal(ended, 1);
    assert_int_equal(read_count(pvm_durable(pvm)), 1);
    pvm_close(pvm);

    runner_start(runner, open_machine(durable_snapshot(*state), messages, 1), on_done, base);
    runner_abandon(runner); /* tear_down waits for it */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_the_loop_changes_snapshots_during_a_run, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_an_abandoned_job_ends_after_its_run, set_up,
                                        tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
