#include "rollup-kernel/kernel/successor.h"

#include "rollup-kernel/kernel/apply.h"
#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/chain.h"
#include "rollup-kernel/kernel/pace.h"
#include "rollup-kernel/kernel/results.h"
#include "rollup-kernel/kernel/runtime/layout.h"
#include "rollup-kernel/kernel/settings.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/upgrade.h"
#include "rollup-kernel/kernel/upgrade_failure.h"
#include "rollup-kernel/kernel/wrapper_hooks.h"

/* The next /state/base. It exists from the first change of a replacement to the last, so that any run can repeat them all. */
#define BEGUN_PATH SUCCESSOR_PATH "/base"

struct successor_base successor_base;
static struct successor next;

/* ---- chains ---------------------------------------------------------------------------------- */

static struct path chain_path(const struct digest *key)
{
    struct path path;

    path_set(&path, CHAINS_PATH);
    path_add_digest(&path, key);
    return path;
}

bool successor_has_followed(const struct digest *chain_key)
{
    const struct path path = chain_path(chain_key);

    return storage_has(&path);
}

/* The id of namespace 0 is not stored, but the committees of all epochs since the first are. */
static struct digest hash_first_committee(void)
{
    uint64_t first = storage_read_u64("/epoch");
    struct digest digest;
    struct path path;

    for (uint64_t step = UINT64_C(1) << 31; step > 0; step /= 2) {
        path_set_item(&path, "/authorities", first - step);
        if (step <= first && storage_has(&path)) first -= step;
    }
    path_set_item(&path, "/authorities", first);
    crypto_hash_one(&digest, kernel_arena,
                    storage_read_at(&path, 0, kernel_arena, COMMITTEE_RECORD_BYTES_MAX));
    return digest;
}

void successor_note_chain(void)
{
    const namespace_t ns = chain_namespace.number;
    const struct digest id = ns > 0 ? chain_namespace.chain_id : hash_first_committee();
    const struct digest key = successor_chain_key(&id, ns);
    const struct path path = chain_path(&key);

    storage_write_at(&path, 0, "", 0);
}

/* A forcing that is not done names a place too. The same level makes it again, because its items are still overdue. */
void successor_forget_chain(void)
{
    static const char *const paths[] = {"/pending",
                                        "/certified",
                                        "/pages",
                                        "/authorities",
                                        "/namespace",
                                        "/deferred",
                                        "/run",
                                        "/boot",
                                        "/slots",
                                        "/fault/fork",
                                        "/fault/handover",
                                        UPGRADE_SKIPPED_PATH,
                                        UPGRADE_FAILURE_PATH};
    uint64_t items_and_forcings[2] = {0};

    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++)
        storage_delete_at(paths[i]);
    storage_read("/state/bridge", items_and_forcings, sizeof items_and_forcings);
    storage_delete_item("/forced", items_and_forcings[1] + 1);
    storage_write_u64("/forced", items_and_forcings[1]);
}

/* ---- the replacement ------------------------------------------------------------------------- */

static bool is_new_chain(void)
{
    const struct digest key = successor_chain_key(&next.chain_id, next.ns);

    return !successor_has_followed(&key);
}

/* The record is checked here, because a stored one that does not decode would trap every run. */
void successor_take(struct bytes body, int32_t level)
{
    struct reader reader = reader_make(body.data, body.len);
    const uint64_t due = (uint32_t)level + settings_replacement_levels();
    struct path path;

    if (body.len == 0) storage_delete_at(SUCCESSOR_PATH);
    if (!successor_decode(&next, &reader) || !is_new_chain()) return;
    path_set(&path, "/incoming");
    storage_write_at(&path, 0, &due, sizeof due);
    storage_write_at(&path, sizeof due, body.data, (uint32_t)body.len);
    path_set(&path, SUCCESSOR_PATH);
    storage_move("/incoming", &path);
}

/* Returns the body of the decision, which is in the arena. */
static struct bytes load_next(void)
{
    struct path path;

    path_set(&path, SUCCESSOR_PATH);
    const uint32_t len = storage_read_at(&path, sizeof(uint64_t), kernel_arena, CONFIG_BYTES_MAX);
    struct reader reader = reader_make(kernel_arena, len);
    CHECK(successor_decode(&next, &reader));
    return (struct bytes){kernel_arena, len};
}

static void replace(void)
{
    const struct bytes body = load_next();

    storage_delete_at("/incoming"); /* of a run that trapped */
    successor_forget_chain();
    settings_return_to_inbox();
    kernel_start_chain(&(struct config_view){
        .epoch = next.committee.epoch,
        .record = {body.data + CONFIG_NAMESPACE_BYTES, body.len - CONFIG_NAMESPACE_BYTES},
        .namespace = {body.data, next.ns > 0 ? CONFIG_NAMESPACE_BYTES : 0}});
    chain_load();
    bridge_open(next.ns);
    bridge_load_header(next.ns);
    successor_note_chain();
    if (IS_WRAPPER) {
        wrapper_start_chain();
    } else {
        storage_read(BEGUN_PATH, &successor_base, sizeof successor_base);
        storage_write(SUCCESSOR_BASE_PATH, &successor_base, sizeof successor_base);
        results_start_chain(bridge_done());
    }
    storage_delete_at(SUCCESSOR_PATH);
    debug_number("replaced the committee by one of epoch", next.committee.epoch);
}

void successor_open(void)
{
    successor_base = (struct successor_base){0};
    if (!governance_is_set) return;
    storage_read(SUCCESSOR_BASE_PATH, &successor_base, sizeof successor_base);
    if (storage_has_at(BEGUN_PATH)) replace();
}

bool successor_begin_level(int32_t level)
{
    uint64_t stored;

    if (!governance_is_set || storage_read(SUCCESSOR_PATH, &stored, sizeof stored) == 0)
        return false;
    const uint64_t due = pace_postpone(stored, false);
    if (due != stored) storage_write(SUCCESSOR_PATH, &due, sizeof due);
    if (due > (uint32_t)level || (HAS_BRIDGE && bridge.timeout == 0)) return false;

    (void)load_next();
    if (IS_WRAPPER && (!is_new_chain() || wrapper_is_leaving())) { /* by the guest, meanwhile */
        storage_delete_at(SUCCESSOR_PATH);
        return false;
    }
    upgrade_cancel(); /* before the wait, or a quorum could begin one trial after the other */
    if (HAS_LAYOUT && layout_status() == LAYOUT_MIGRATING) return false;

    const uint64_t ended = successor_base.index + apply_index(), seen = bridge_header()->index;
    const struct successor_base base = {u64_max(ended, seen),
                                        successor_base.is_open || seen > ended};
    storage_write(BEGUN_PATH, &base, sizeof base);
    replace();
    return true;
}

/* ---- what the application sees --------------------------------------------------------------- */

const struct preblock *successor_show(const struct preblock *header)
{
    static struct preblock shown;

    if (successor_base.index == 0) return header;
    shown = *header;
    shown.index += successor_base.index;
    shown.timestamp = u64_max(shown.timestamp, bridge_header()->timestamp);
    return &shown;
}

void successor_end_open(void)
{
    successor_base.is_open = false;
    storage_write("/stage/base", &successor_base, sizeof successor_base);
}
