#include "tests/kernel/timers_model.h"

#include "tests/kernel/timers_script.h"
#include "tests/unit/unit.h"

#define CATCH_UP_MAX 1000u

static void note(struct timers_model *model, uint64_t number)
{
    model->state.trace = script_mix(model->state.trace, number);
}

static void set(struct timers_model *model,
                const struct modeled_timer *running,
                uint64_t time,
                struct bytes script)
{
    struct modeled_state *state = &model->state;

    if (time <= model->now) {
        const bool catches_up =
            running->id > 0 && time > running->time && model->caught_up < CATCH_UP_MAX;

        model->caught_up += catches_up;
        if (!catches_up) time = model->now + 1;
    }
    assert_true(state->count < TIMERS_MODEL_PENDING_MAX);
    state->timers[state->count++] = (struct modeled_timer){++model->last_id, time, script};
    note(model, model->last_id);
}

static bool cancel(struct modeled_state *state, uint64_t id)
{
    for (uint32_t i = 0; i < state->count; i++) {
        if (state->timers[i].id != id) continue;
        state->timers[i] = state->timers[--state->count];
        return true;
    }
    return false;
}

/* Returns the operation that ended the script early, or SCRIPT_SET. */
static enum script_operation follow(struct timers_model *model,
                                    const struct modeled_timer *running,
                                    struct bytes script)
{
    struct reader reader = reader_make(script.data, script.len);

    if (running->id > 0) {
        note(model, running->id);
        note(model, running->time);
    }
    note(model, model->now);
    while (reader.left > 0) {
        const uint8_t operation = reader_u8(&reader), number = reader_u8(&reader);
        const uint64_t time = (running->id > 0 ? running->time : model->now) + number - SCRIPT_NOW;

        if (operation >= SCRIPT_FAIL) return operation;
        if (operation == SCRIPT_SET)
            set(model, running, time, reader_view(&reader, reader_u8(&reader)));
        if (operation == SCRIPT_REPEAT) set(model, running, time, script);
        if (operation == SCRIPT_CANCEL) note(model, cancel(&model->state, number));
    }
    return SCRIPT_SET;
}

static void run(struct timers_model *model, struct modeled_outcome outcome, struct bytes script)
{
    static const enum outcome_cause causes[] = {[SCRIPT_FAIL] = OUTCOME_CAUSE_APPLICATION,
                                                [SCRIPT_CHECK] = OUTCOME_CAUSE_TRAP,
                                                [SCRIPT_LOOP] = OUTCOME_CAUSE_STEP_LIMIT,
                                                [SCRIPT_TRAP] = OUTCOME_CAUSE_TRAP};
    const struct modeled_state before = model->state;
    const uint64_t last_id = model->last_id;
    const uint32_t caught_up = model->caught_up;
    const enum script_operation end = follow(model, &outcome.timer, script);

    if (end != SCRIPT_SET) model->state = before;
    if (end == SCRIPT_TRAP) { /* the kernel fails such an item without running it */
        model->last_id = last_id;
        model->caught_up = caught_up;
    }
    outcome.cause = causes[end];
    assert_true(model->count < TIMERS_MODEL_OUTCOMES_MAX);
    model->outcomes[model->count++] = outcome;
}

static struct modeled_timer first_of(const struct modeled_state *state)
{
    struct modeled_timer first = {0};

    for (const struct modeled_timer *at = state->timers; at < state->timers + state->count; at++)
        if (first.id == 0 || at->time < first.time || (at->time == first.time && at->id < first.id))
            first = *at;
    return first;
}

uint64_t timers_model_earliest(const struct timers_model *model)
{
    return first_of(&model->state).time;
}

uint32_t timers_model_run_due(struct timers_model *model, uint64_t timestamp)
{
    model->caught_up = 0;
    for (uint32_t count = 0;; count++) {
        const struct modeled_timer timer = first_of(&model->state);

        if (timer.id == 0 || timer.time > timestamp) return count;
        model->now = timestamp;
        assert_true(cancel(&model->state, timer.id));
        run(model,
            (struct modeled_outcome){.kind = OUTCOME_TIMER, .position = count, .timer = timer},
            timer.script);
    }
}

void timers_model_give(struct timers_model *model, enum outcome_kind kind, struct bytes script)
{
    /* The promise to the application, wherever L1 has put this item. */
    assert_true(model->state.count == 0 || timers_model_earliest(model) > model->now);
    run(model, (struct modeled_outcome){.kind = kind}, script);
}
