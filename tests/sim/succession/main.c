/* succession_sim [--seed FIRST] [--count SEEDS]. Exit code 4: safety is broken; 5: liveness. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "tests/sim/succession/model.h"

#define TICK_US      100000u
#define FAULTY_TICKS 600u
#define HEALED_TICKS 6000u

/* The member is the first of four. */
#define MEMBERS 4u

void model_fail(const struct model *model, int code, const char *what, uint64_t number)
{
    fprintf(stderr, "sim: %s: %s (%" PRIu64 ")\n  replay: succession_sim --seed %" PRIu64 "\n",
            code == 4 ? "SAFETY" : "LIVENESS", what, number, model->seed);
    _exit(code);
}

void check_failed(const char *file, int line, const char *condition)
{
    fprintf(stderr, "sim: CRASH: %s:%d: check failed: %s\n", file, line, condition);
    _exit(3);
}

static bool one_in(struct model *model, uint64_t count)
{
    return random_below(&model->random, count) == 0;
}

void model_excuse(struct model *model, uint64_t epoch)
{
    const struct model_store *store = &model->directory.stores[epoch];

    for (size_t i = 0; i < store->count; i++)
        model->payloads[store->log[i].payload].is_owed = false;
}

static void excuse_up_to(struct model *model, uint64_t last)
{
    for (uint64_t epoch = 0; epoch <= last; epoch++)
        model_excuse(model, epoch);
}

/* ---- consensus, the disk and the peers ------------------------------------------------------- */

static void execute(struct model *model, uint64_t epoch, bool is_complete)
{
    const struct model_store *store = &model->directory.stores[epoch];
    struct executed *executed = &model->epochs[epoch].executed;

    for (size_t i = 0; i < store->durable; i++) {
        const uint32_t payload = store->log[i].payload;

        if (!executed_is_open(executed, store->log[i].number)) continue;
        if (!is_complete && !one_in(model, 8)) continue;
        if (model->payloads[payload].is_executed)
            model_fail(model, 4, "a batch is executed twice", payload);
        model->payloads[payload].is_executed = true;
        executed_add(executed, store->log[i].number);
    }
}

/* A client is answered when the first copy of its batch is durable. A member that rejoined at the end of an epoch
 * rejoins the next one too, and cannot carry into it. */
static void sync_log(struct model *model, uint64_t epoch)
{
    struct model_store *store = &model->directory.stores[epoch];
    const uint32_t payload = store->log[store->durable++].payload;

    if (payload < model->answered) return;
    model->answered = payload + 1;
    model->payloads[payload].is_owed = store->floor < END_ROUND;
}

/* Another peer is faulty in each epoch. It says that nothing was executed. */
static void answer(struct model *model, uint64_t epoch, authority_t peer)
{
    static struct committee committee = {.count = MEMBERS, .validity = 2};
    static const struct executed nothing;
    const bool lies = peer == 1 + model->directory.newest % (MEMBERS - 1);
    uint8_t memory[EXECUTED_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);

    if (!lies && model->epochs[epoch].is_forgotten) return;
    committee.epoch = model->directory.newest;
    committee.members[peer].stake = 1;
    executed_encode(&writer, lies ? &nothing : &model->epochs[epoch].executed);
    CHECK(outcome_add(&model->process.runs[epoch].outcome, &committee, peer,
                      writer_view(&writer)) == OK);
}

static void become_ready(struct model *model, uint64_t epoch)
{
    struct model_store *store = &model->directory.stores[epoch];

    if (store->is_rejoined && store->floor == 0)
        store->floor = epoch < model->newest ? END_ROUND + 20 : END_ROUND / 2;
    model->process.runs[epoch].is_ready = true;
    model->epochs[epoch].has_signed = true;
}

static void tick_epoch(struct model *model, uint64_t epoch, bool is_healed)
{
    struct model_store *store = &model->directory.stores[epoch];
    const struct model_run *run = &model->process.runs[epoch];
    const bool has_peers = epoch + EPOCHS_RUNNING >= model->newest;

    if (store->durable < store->count && one_in(model, 2)) sync_log(model, epoch);
    if (!run->is_running) return;
    if (has_peers && one_in(model, 3)) become_ready(model, epoch);
    if (has_peers && run->is_ready && epoch < model->newest && one_in(model, 6))
        store->is_whole = true;
    if (run->is_ready && epoch == model->newest) execute(model, epoch, is_healed);
    if (run->carry.is_reading && one_in(model, 2)) member_complete_read(model, epoch);
    for (authority_t peer = 1; run->is_asking && peer < MEMBERS; peer++)
        if (one_in(model, 3)) answer(model, epoch, peer);
}

static void tick(struct model *model, bool is_healed)
{
    model->now_us += TICK_US;
    if (!model->process.is_up && (is_healed || one_in(model, 12))) member_start(model);
    if (!model->process.is_up) return;
    if (one_in(model, 4))
        member_learn(model, random_between(&model->random, model->directory.newest, model->newest));
    for (uint64_t epoch = 0; epoch <= model->directory.newest; epoch++)
        tick_epoch(model, epoch, is_healed);
    member_turn(model);
    if (!is_healed && one_in(model, 2)) member_submit(model);
}

/* ---- faults ---------------------------------------------------------------------------------- */

static void wipe(struct model *model)
{
    member_crash(model);
    excuse_up_to(model, model->directory.newest);
    model->wipes++;
    member_create(model, u64_minus(model->newest, random_below(&model->random, 4)), true);
}

/* The store of an ended epoch cannot be opened; or the newest is replaced by rejoining, with the marks intact. */
static void lose_store(struct model *model)
{
    const uint64_t last = model->directory.marks.next - 1;
    const uint64_t epoch = u64_minus(last, random_below(&model->random, 3));
    struct model_store *store = &model->directory.stores[epoch];

    member_crash(model);
    excuse_up_to(model, last);
    memset(store, 0, sizeof *store);
    store->exists = store->is_rejoined = epoch == last;
    model->wipes++;
}

static void inject_faults(struct model *model)
{
    const uint64_t handovers = one_in(model, 40) ? random_between(&model->random, 1, 5) : 0;

    for (uint64_t i = 0; i < handovers && model->newest + 1 < EPOCHS_MAX; i++)
        model->epochs[model->newest++].is_forgotten = model->seed % 5 == 0 && one_in(model, 8);
    if (one_in(model, 30)) member_crash(model);
    if (model->seed % 3 == 0 && one_in(model, 150)) wipe(model);
    if (model->seed % 4 == 0 && one_in(model, 100)) lose_store(model);
}

/* ---- a run ----------------------------------------------------------------------------------- */

static bool has_recovered(const struct model *model)
{
    const struct model_store *store = &model->directory.stores[model->newest];

    for (uint64_t epoch = 0; epoch + EPOCHS_RUNNING < model->newest; epoch++)
        if (model->process.runs[epoch].is_running) return false;
    return model->directory.newest == model->newest && model->process.takes_batches &&
           model->directory.marks.open_count == 1 && store->durable == store->count;
}

/* Returns the number of batches that were promised and executed. */
static uint32_t play(struct model *model, uint64_t seed)
{
    uint32_t kept = 0;

    memset(model, 0, sizeof *model);
    model->seed = seed;
    model->random = random_make(seed, 0);
    model->crash_ppm = 100000;
    member_create(model, 0, false);
    for (uint32_t i = 0; i < FAULTY_TICKS; i++) {
        inject_faults(model);
        tick(model, false);
    }
    model->crash_ppm = 0;
    for (uint32_t i = 0; !has_recovered(model); i++) {
        if (i == HEALED_TICKS) model_fail(model, 5, "the member does not recover", model->newest);
        tick(model, true);
    }
    execute(model, model->newest, true);
    for (uint64_t epoch = 0; epoch < model->newest; epoch++)
        if (model->epochs[epoch].is_forgotten) excuse_up_to(model, epoch);
    for (uint32_t i = 0; i < model->payloads_count; i++) {
        if (model->payloads[i].is_owed && !model->payloads[i].is_executed)
            model_fail(model, 4, "an accepted batch is lost", i);
        kept += model->payloads[i].is_owed;
    }
    return kept;
}

int main(int count, char **words)
{
    static struct model model;
    uint64_t first = 1, seeds = 1, kept = 0;

    for (int i = 1; i < count; i += 2) {
        const bool is_seed = strcmp(words[i], "--seed") == 0;

        if (i + 1 == count || (!is_seed && strcmp(words[i], "--count") != 0)) {
            fprintf(stderr, "%s: expected --seed FIRST or --count SEEDS\n", words[i]);
            return 2;
        }
        *(is_seed ? &first : &seeds) = strtoull(words[i + 1], NULL, 10);
    }
    for (uint64_t seed = first; seed < first + seeds; seed++)
        kept += play(&model, seed);
    printf("%" PRIu64 " seeds, %" PRIu64 " accepted batches executed once\n", seeds, kept);
    return 0;
}
