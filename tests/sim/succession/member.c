#include "tests/sim/succession/model.h"

/* A member that lost its store goes on with far higher batch numbers. */
#define NUMBERS_PER_WIPE 1000000u

static bool runs(const struct model *model, uint64_t epoch)
{
    return model->process.runs[epoch].is_running;
}

static bool is_appending(const struct model *model, uint64_t epoch)
{
    return model->directory.stores[epoch].durable < model->directory.stores[epoch].count;
}

/* 0: it does not run. */
static uint64_t successor_of(const struct model *model, uint64_t epoch)
{
    const uint64_t next = marks_successor(&model->process.marks, epoch);

    return runs(model, next) ? next : 0;
}

static uint64_t last_number(const struct model *model, uint64_t epoch)
{
    const struct model_store *store = &model->directory.stores[epoch];

    if (store->count > 0) return store->log[store->count - 1].number;
    return store->floor > 0 ? model->wipes * NUMBERS_PER_WIPE : 0;
}

static void append(struct model *model, uint64_t epoch, uint64_t number, uint32_t payload)
{
    struct model_store *store = &model->directory.stores[epoch];

    CHECK(store->count < PAYLOADS_MAX);
    if (number <= last_number(model, epoch)) model_fail(model, 4, "a number is used twice", number);
    store->log[store->count].number = number;
    store->log[store->count++].payload = payload;
}

/* ---- life ------------------------------------------------------------------------------------ */

void member_crash(struct model *model)
{
    memset(&model->process, 0, sizeof model->process);
    model->answered = model->payloads_count;
    for (uint64_t epoch = 0; epoch < EPOCHS_MAX; epoch++) {
        struct model_store *store = &model->directory.stores[epoch];

        store->count = store->durable =
            random_between(&model->random, store->durable, store->count);
    }
}

/* False when the member crashed before the write. */
static bool write_marks(struct model *model)
{
    if (random_chance(&model->random, model->crash_ppm)) member_crash(model);
    if (model->process.is_up) model->directory.marks = model->process.marks;
    return model->process.is_up;
}

static void note_end(struct model *model, uint64_t epoch)
{
    model->process.runs[epoch].retirement.progress_us = model->now_us;
    if (epoch < model->directory.newest)
        marks_note_end(&model->process.marks, model->directory.stores[epoch].floor, END_ROUND);
}

static void run(struct model *model, uint64_t epoch)
{
    model->process.runs[epoch].is_running = true;
    model->process.runs[epoch].carry.is_done = !marks_is_open(&model->process.marks, epoch);
    note_end(model, epoch);
}

void member_create(struct model *model, uint64_t epoch, bool rejoins)
{
    struct model_directory *directory = &model->directory;

    memset(directory, 0, sizeof *directory);
    directory->newest = epoch;
    directory->marks = (struct marks){.from = epoch, .next = epoch, .forgot = rejoins};
    marks_begin(&directory->marks, epoch);
    directory->stores[epoch].exists = true;
    directory->stores[epoch].is_rejoined = rejoins;
}

void member_start(struct model *model)
{
    const struct marks *marks = &model->directory.marks;

    model->process.is_up = true;
    model->process.marks = *marks;
    for (uint64_t epoch = marks->from; epoch < marks->next; epoch++)
        if (model->directory.stores[epoch].exists &&
            marks_runs(marks, epoch, model->directory.newest))
            run(model, epoch);
}

void member_learn(struct model *model, uint64_t epoch)
{
    const uint64_t before = model->directory.newest;

    if (epoch <= before) return;
    model->directory.newest = epoch;
    model->process.takes_batches = false;
    if (runs(model, before)) note_end(model, before);
}

/* ---- a turn ---------------------------------------------------------------------------------- */

static bool begin_epochs(struct model *model)
{
    struct marks *marks = &model->process.marks;

    for (uint64_t epoch = marks->next; epoch <= model->directory.newest; epoch++) {
        struct model_store *store = &model->directory.stores[epoch];

        if (!marks_runs(marks, epoch, model->directory.newest)) continue;
        store->exists = true;
        store->is_rejoined |= marks->forgot;
        if (!store->is_rejoined && model->epochs[epoch].has_signed)
            model_fail(model, 4, "an empty store is trusted where the member has signed", epoch);
        if (marks->open_count == MARKS_OPEN_MAX) model_excuse(model, marks->open[0]);
        marks_begin(marks, epoch);
        if (!write_marks(model)) return false;
        run(model, epoch);
    }
    return true;
}

static bool is_settled(const struct model *model, uint64_t epoch)
{
    const uint64_t next = successor_of(model, epoch);

    return (!runs(model, epoch) || model->process.runs[epoch].carry.is_done) &&
           (next == 0 || !is_appending(model, next));
}

static bool close_epochs(struct model *model)
{
    struct marks *marks = &model->process.marks;
    const uint32_t before = marks->open_count;

    while (is_settled(model, marks->open[0]) && marks_close_oldest(marks)) {
    }
    return marks->open_count == before || write_marks(model);
}

static void retire_epochs(struct model *model)
{
    const uint64_t newest = model->directory.newest;
    uint64_t carried = 0;

    for (uint64_t epoch = 0; epoch < newest; epoch++) {
        struct model_run *run = &model->process.runs[epoch];

        if (!run->is_running) continue;
        carried += run->carry.place;
        const struct ended_epoch ended = {
            .number = epoch,
            .newest = newest,
            .progress = carried,
            .is_whole = model->directory.stores[epoch].is_whole,
            .can_carry = !run->carry.is_done && successor_of(model, epoch) > 0,
            .is_present_ready = model->process.runs[newest].is_ready,
        };
        if (retirement_is_due(&run->retirement, &ended, model->now_us)) run->is_running = false;
    }
}

static uint64_t number_at(const void *log, size_t place)
{
    return ((const struct model_store *)log)->log[place].number;
}

static bool carry_on(struct model *model, uint64_t epoch)
{
    struct model_run *run = &model->process.runs[epoch];
    const struct model_store *store = &model->directory.stores[epoch];
    const uint64_t next = successor_of(model, epoch);
    const struct carry_source source = {
        .count = store->durable,
        .number_at = number_at,
        .log = store,
        .is_appending = is_appending(model, epoch),
        .executed = store->is_whole         ? &model->epochs[epoch].executed
                    : run->outcome.is_known ? &run->outcome.executed
                                            : NULL,
        .has_successor = next > 0,
        .is_successor_rejoined = model->directory.stores[next].is_rejoined,
        .successor_number = last_number(model, next),
    };
    const enum carry_step step = carry_next(&run->carry, &source);

    run->is_asking = step == CARRY_ASK;
    run->carry.is_reading |= step == CARRY_READ;
    run->carry.is_done |= step == CARRY_GIVE_UP;
    return run->carry.is_done;
}

void member_turn(struct model *model)
{
    const uint64_t newest = model->directory.newest;

    if (!begin_epochs(model) || !close_epochs(model)) return;
    retire_epochs(model);
    for (uint64_t epoch = 0; epoch < newest; epoch++)
        if (runs(model, epoch) && !carry_on(model, epoch)) return;
    model->process.takes_batches = model->process.runs[newest].is_ready;
}

void member_complete_read(struct model *model, uint64_t epoch)
{
    struct carry *carry = &model->process.runs[epoch].carry;
    const uint32_t payload = model->directory.stores[epoch].log[carry->place].payload;
    const uint64_t number = carry_advance(carry);
    const uint64_t next = successor_of(model, epoch);

    if (next > 0) append(model, next, number, payload);
}

void member_submit(struct model *model)
{
    const uint64_t epoch = model->directory.newest;

    if (model->process.takes_batches && model->payloads_count < PAYLOADS_MAX)
        append(model, epoch, last_number(model, epoch) + 1, model->payloads_count++);
}
