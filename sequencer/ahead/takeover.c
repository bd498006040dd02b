#include "sequencer/ahead/takeover.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/format/governance.h"
#include "common/format/upgrade_records.h"

/* One of them may only start the compiler. */
#define ATTEMPTS_MAX 5u

/* Other kernels report no outcomes. */
bool takeover_is_pending(const struct takeover *takeover, const struct ahead_shared *shared)
{
    return takeover->foreign_level > 0 && takeover->attempts < ATTEMPTS_MAX &&
           !shared->rollup->is_wrapped && shared->options.kernel_state.count == 0;
}

/* ---- the block ------------------------------------------------------------------------------- */

/* A bisection, because a sequencer does not read every head. */
struct search {
    const struct ahead_shared *shared;
    rollup_done *done;
    void *context;
    int32_t foreign, ours, asked; /* levels */
};

static void narrow(struct search *search);

static void give_up(struct search *search, const char *failure)
{
    search->done(search->context, NULL, failure);
    free(search);
}

static void on_probe(void *context, const struct rollup_read *read)
{
    struct search *search = context;

    if (search->shared->rollup->stopped || (read->status != OK && read->status != ERR_CONFIG)) {
        give_up(search, read->error.text);
        return;
    }
    *(read->status == OK ? &search->ours : &search->foreign) = search->asked;
    narrow(search);
}

static void narrow(struct search *search)
{
    const struct ahead_shared *shared = search->shared;
    const struct rollup_source source = {.committee = shared->options.committee,
                                         .namespace = shared->options.namespace};
    char block[16];

    if (search->ours - search->foreign <= 1) {
        rollup_get(shared->rollup->client, search->done, search->context,
                   "/global/block/%" PRId32 "/hash", search->foreign);
        free(search);
        return;
    }
    search->asked = search->foreign + (search->ours - search->foreign) / 2;
    (void)snprintf(block, sizeof block, "%" PRId32, search->asked);
    rollup_get_values(shared->rollup->client, on_probe, search, &source, block, ROLLUP_ACCEPTED);
}

static void on_finalized_level(void *context, const json_t *json, const char *failure)
{
    struct search *search = context;

    if (search->shared->rollup->stopped || failure != NULL ||
        !rollup_read_level(&search->ours, json)) {
        give_up(search, "no finalized level");
        return;
    }
    if (search->foreign > search->ours) search->foreign = search->ours; /* a reorganization */
    narrow(search);
}

void takeover_find_block(struct takeover *takeover,
                         const struct ahead_shared *shared,
                         rollup_done *done,
                         void *context)
{
    struct search *search = malloc(sizeof *search);

    CHECK(search != NULL);
    *search = (struct search){
        .shared = shared, .done = done, .context = context, .foreign = takeover->foreign_level};
    takeover->attempts++;
    rollup_get(shared->rollup->client, on_finalized_level, search, "/global/block/finalized/level");
}

/* ---- its state ------------------------------------------------------------------------------- */

bool takeover_is_ahead_of(const struct durable *state, const struct ahead_shared *shared)
{
    const struct digest ours = shared_identity(shared).network;
    struct reader successor = durable_reader(state, SUCCESSOR_PATH);
    struct digest next = {{0}};

    (void)reader_u64(&successor);
    reader_copy(&successor, &next, sizeof next);
    return !shared->rollup->is_wrapped && digest_equal(&next, &ours);
}

bool takeover_is_done(const struct durable *state, const struct ahead_shared *shared)
{
    char key[ROLLUP_IDENTITY_KEY_BYTES], hex[2 * COMMITTEE_RECORD_BYTES_MAX + 1];
    struct error_line unused;
    struct bytes value;

    network_rollup_key(key, shared->options.committee, shared->options.namespace);
    if (!durable_value(&value, state, durable_path(key)) || 2 * value.len >= sizeof hex)
        return false;
    hex_encode(hex, value.data, value.len);
    return network_check_rollup_of(hex, shared->options.committee, shared->options.namespace,
                                   &unused) == OK;
}

/* The level has no message, so it is short enough for the loop. With the waiting items hidden, it forces none. */
struct durable *takeover_replace(struct durable *state, const struct ahead_shared *shared)
{
    static const uint8_t due_now[sizeof(uint64_t)];
    struct pvm_options machine = {.slow_vm_fallback = true};
    struct reader done = durable_reader(state, "/state/bridge");
    const uint64_t items = durable_number(state, durable_path("/log"));
    struct durable *replaced = NULL;

    memcpy(machine.address, shared->rollup->address, sizeof machine.address);
    (void)durable_write(state, durable_path(SUCCESSOR_PATH), 0,
                        (struct bytes){due_now, sizeof due_now});
    if (items > 0) durable_set_number(state, durable_path("/log"), reader_u64(&done));
    struct pvm *pvm = pvm_new(&machine, shared->engine, state);
    pvm_begin(pvm, &(struct pvm_level){.level = 1}, NULL, 0);
    if (pvm_finish(pvm) == PVM_LEVEL_DONE && takeover_is_done(pvm_durable(pvm), shared)) {
        replaced = durable_snapshot(pvm_durable(pvm));
        if (items > 0) durable_set_number(replaced, durable_path("/log"), items);
        durable_delete(replaced, durable_path(L1_TIME_PATH)); /* no copy has it */
    }
    pvm_close(pvm);
    return replaced;
}

struct durable *takeover_originate(const struct durable *block, const struct ahead_shared *shared)
{
    struct pvm_options machine = {.slow_vm_fallback = true};
    struct durable *state = NULL;
    struct bytes wasm;

    memcpy(machine.address, shared->rollup->address, sizeof machine.address);
    CHECK(durable_value(&wasm, block, durable_path(OPTIMISTIC_KERNEL_PATH)));
    struct pvm *pvm = pvm_new(&machine, shared->engine, pvm_originate(wasm));
    pvm_begin(pvm, &(struct pvm_level){.level = 1}, NULL, 0);
    if (pvm_finish(pvm) == PVM_LEVEL_DONE && takeover_is_done(pvm_durable(pvm), shared)) {
        state = durable_snapshot(pvm_durable(pvm));
        durable_delete(state, durable_path(L1_TIME_PATH)); /* no copy has it */
    }
    pvm_close(pvm);
    return state;
}
