#include "rollup-kernel/kernel/exits.h"

#include "rollup-kernel/kernel/apply.h"
#include "rollup-kernel/kernel/bridge.h"
#include "rollup-kernel/kernel/chain.h"
#include "rollup-kernel/kernel/pace.h"
#include "rollup-kernel/kernel/storage.h"
#include "rollup-kernel/kernel/withdrawals.h"
#include "rollup-kernel/kernel/wrapper_hooks.h"

enum phase { PHASE_APPLYING = 1, PHASE_SENDING, PHASE_PAYING };

/* As stored, little-endian. */
struct exits {
    uint64_t phase;
    uint64_t items;    /* of the log, and */
    uint64_t preblock; /* the last one accepted, when the notice ended */

    uint64_t withdrawals; /* that existed when those were applied, and */
    uint64_t messages;    /* the application's own messages */

    uint64_t
        settled; /* withdrawals that are known to be paid, or under version 1 of the contract expired */
    uint64_t deadline; /* the level at which every message counts as expired, with blocks of 6 s */
};

/* A handover has no transactions, and may itself wait for these exits. */
static uint64_t last_ordinary_preblock(void)
{
    struct preblock last;
    struct digest digest;

    return chain_accepted.index -
           (chain_read(&last, &digest, chain_accepted.index) && preblock_is_handover(&last));
}

/* True once the withdrawals to doubtful receivers have had their chance. L1 has paid a withdrawal that was made after they left,
 * so it has cemented them. Since then, there was time to send an expired one again and execute it. */
static bool waives_doubtful(const char *path, int32_t level)
{
    struct {
        uint64_t made;     /* withdrawals that existed when all that are awaited had left */
        uint64_t cemented; /* the level at which a later one was known to be paid, or 0 */
    } known = {.made = storage_read_u64("/state/withdrawals")};
    struct path later;

    path_set(&later, path);
    path_add(&later, "/later");
    storage_read_at(&later, 0, &known, sizeof known);
    if (known.cemented == 0 && withdrawals_last_paid() > known.made)
        known.cemented = (uint64_t)level;
    storage_write_at(&later, 0, &known, sizeof known);
    return known.cemented > 0 &&
           (uint64_t)level >= known.cemented + pace_levels(config_again_levels(&bridge));
}

static enum exits_progress advance(const char *path, struct exits *exits, int32_t level)
{
    if (exits->phase == PHASE_APPLYING) {
        if ((IS_WRAPPER ? wrapper_items_done() : bridge_done()) < exits->items)
            return EXITS_PENDING;
        if (apply_index() < exits->preblock) return EXITS_LACK_PREBLOCKS;
        exits->withdrawals = storage_read_u64("/state/withdrawals");
        exits->messages = storage_read_u64("/state/out");
        exits->phase = PHASE_SENDING;
    }
    if (exits->phase == PHASE_SENDING) {
        if (storage_read_u64("/withdrawals") < exits->withdrawals ||
            storage_read_u64("/out/sent") < exits->messages)
            return EXITS_PENDING;
        exits->deadline = (uint64_t)level + config_again_levels(&bridge);
        exits->phase = PHASE_PAYING;
    }
    const uint64_t expiry = config_again_levels(&bridge);
    const bool have_expired = (uint64_t)level >= exits->deadline - expiry + pace_levels(expiry);
    const bool doubtful = exits->settled < exits->withdrawals && waives_doubtful(path, level);

    if (!have_expired && exits->messages > 0) return EXITS_PENDING; /* nobody acknowledges these */
    if (exits->settled >= exits->withdrawals) return EXITS_DONE;
    const struct withdrawals_waivers waivers = {!bridge_acknowledges(), doubtful};
    if (have_expired && waivers.expired) return EXITS_DONE;
    exits->settled = withdrawals_skip_settled(exits->settled, exits->withdrawals, waivers, level);
    return exits->settled >= exits->withdrawals ? EXITS_DONE : EXITS_PENDING;
}

enum exits_progress exits_advance(const char *path, bool with_preblocks, int32_t level)
{
    struct exits exits;

    if (storage_read(path, &exits, sizeof exits) == 0)
        exits = (struct exits){
            .phase = PHASE_APPLYING,
            .items = storage_read_u64("/log"),
            .preblock = with_preblocks ? last_ordinary_preblock() : 0,
        };
    const enum exits_progress progress = advance(path, &exits, level);
    storage_write(path, &exits, sizeof exits);
    return progress;
}

uint64_t exits_stale_level(uint64_t notice_ends)
{
    return notice_ends + pace_levels(config_stale_levels(&bridge));
}

/* The backlog is counted in withdrawals, and an own message as a full message of them. */
#define BACKLOG_MAX ((uint64_t)EXITS_BACKLOG_MESSAGES_MAX * WITHDRAWALS_PER_MESSAGE)

/* The part of the backlog that items of the log have added. Absent while the backlog is below its limit. */
#define EXCUSED_PATH "/excused"

static uint64_t read_count(const char *withdrawals, const char *messages)
{
    return storage_read_u64(withdrawals) + WITHDRAWALS_PER_MESSAGE * storage_read_u64(messages);
}

void exits_end_item(void)
{
    if (bridge.timeout == 0) return;
    const uint64_t made = read_count("/stage/withdrawals", "/stage/out");

    if (made < read_count("/withdrawals", "/out/sent") + BACKLOG_MAX) return;
    const uint64_t added = made - read_count("/state/withdrawals", "/state/out");
    storage_write_u64(EXCUSED_PATH, storage_read_u64(EXCUSED_PATH) + added);
}

void exits_excuse_message(void)
{
    storage_write_u64(EXCUSED_PATH, storage_read_u64(EXCUSED_PATH) + WITHDRAWALS_PER_MESSAGE);
}

bool exits_are_backlogged(void)
{
    if (bridge.timeout == 0) return false;
    const uint64_t backlog = u64_minus(read_count("/state/withdrawals", "/state/out"),
                                       read_count("/withdrawals", "/out/sent"));

    if (backlog < BACKLOG_MAX) {
        storage_delete_at(EXCUSED_PATH);
        return false;
    }
    const uint64_t excused = u64_min(storage_read_u64(EXCUSED_PATH), backlog);
    storage_write_u64(EXCUSED_PATH, excused);
    return backlog - excused >= BACKLOG_MAX;
}
