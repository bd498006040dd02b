#include "sequencer/ahead/stepper.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "sequencer/ahead/tracing.h"

struct stepping {
    struct job job;
    struct stepper *stepper;
    struct durable *shadow;    /* the loop's copy of the state, */
    struct durable *additions; /* and the values that the loop has set there */
    atomic_bool is_abandoned;

    /* The thread's. */
    struct pvm *pvm;
    bool is_traced;
    enum pvm_result result;
};

static void run(void *context)
{
    struct stepping *job = context;

    while (job->result == PVM_AGAIN && pvm_is_loaded(job->pvm) && !atomic_load(&job->is_abandoned))
        job->result = job->is_traced ? tracing_step(job->pvm) : pvm_step(job->pvm);
}

static void set_value(void *state, struct bytes path, struct bytes value)
{
    durable_set(state, path, value);
}

static void on_done(void *context, bool is_cancelled)
{
    struct stepping *job = context;

    if (atomic_load(&job->is_abandoned)) {
        pvm_close(job->pvm);
    } else {
        CHECK(!is_cancelled); /* a stepper is closed before its runner */
        durable_compare(NULL, job->additions,
                        &(struct durable_diff){.set = set_value, .context = pvm_durable(job->pvm)});
        job->stepper->job = NULL;
        job->stepper->done(job->stepper->context, job->result, job->shadow);
    }
    durable_close(job->shadow);
    durable_close(job->additions);
    free(job);
}

void stepper_replace(struct stepper *stepper, struct pvm *pvm)
{
    if (stepper->job != NULL)
        atomic_store(&stepper->job->is_abandoned, true);
    else
        pvm_close(stepper->pvm);
    stepper->job = NULL;
    stepper->pvm = pvm;
}

void stepper_start(struct stepper *stepper)
{
    struct stepping *job = malloc(sizeof *job);

    CHECK(job != NULL && stepper->job == NULL);
    CHECK(pvm_is_loaded(stepper->pvm));
    *job = (struct stepping){.job = {.run = run, .done = on_done, .context = job},
                             .stepper = stepper,
                             .shadow = durable_snapshot(pvm_durable(stepper->pvm)),
                             .additions = durable_new(),
                             .pvm = stepper->pvm,
                             .result = PVM_AGAIN};
    stepper->job = job;
    job->is_traced = stepper->prepare(stepper->context, pvm_durable(stepper->pvm));
    runner_add(stepper->runner, &job->job);
}

struct durable *stepper_state(const struct stepper *stepper)
{
    return stepper->job != NULL ? stepper->job->shadow : pvm_durable(stepper->pvm);
}

void stepper_set(struct stepper *stepper, struct bytes path, struct bytes value)
{
    durable_set(stepper_state(stepper), path, value);
    if (stepper->job != NULL) durable_set(stepper->job->additions, path, value);
}
