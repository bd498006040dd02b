#include "consensus/node/status/readiness.h"

#include <inttypes.h>
#include <stdio.h>

uint64_t readiness_lag_rounds(const struct core_status *status)
{
    uint64_t behind = u64_minus(status->peer_round, status->quorum_round);
    return behind <= LAG_ROUNDS_READY * u64_max(status->lanes, 1) ? 0 : behind;
}

uint64_t readiness_lag_preblocks(const struct core_status *status)
{
    return u64_max(u64_minus(status->network_index, status->preblock_index), status->others_lag);
}

/* The member of the set with the most stake. */
static authority_t strongest(const struct committee *committee, const struct authority_set *set)
{
    uint32_t found = committee->count;

    for (uint32_t i = 0; i < committee->count; i++) {
        if (!authority_set_has(set, (authority_t)i)) continue;
        if (found == committee->count ||
            committee->members[i].stake > committee->members[found].stake)
            found = i;
    }
    CHECK(found < committee->count);
    return (authority_t)found;
}

int readiness_spare_members(const struct committee *committee, const struct authority_set *reached)
{
    struct authority_set left = *reached;
    int spare = -1;

    /* The strongest go first: the worst that can happen. A quorum is never empty. */
    while (committee_stake(committee, &left) >= committee->quorum) {
        authority_set_remove(&left, strongest(committee, &left));
        spare++;
    }
    return spare;
}

struct readiness readiness_judge(const struct core_status *status, bool begun, bool reaches_quorum)
{
    const uint64_t rounds = readiness_lag_rounds(status);
    const uint64_t preblocks = readiness_lag_preblocks(status);

    if (!begun && status->syncing) return (struct readiness){READINESS_CATCHING_UP, 0};
    if (!begun || !reaches_quorum) return (struct readiness){READINESS_NO_QUORUM, 0};
    if (rounds > 0) return (struct readiness){READINESS_ROUNDS_BEHIND, rounds};
    if (preblocks > LAG_PREBLOCKS_READY)
        return (struct readiness){READINESS_PREBLOCKS_BEHIND, preblocks};
    return (struct readiness){READINESS_READY, 0};
}

static bool has_waited(struct progress *progress, uint64_t value, bool waits, uint64_t now_us)
{
    if (!waits || value != progress->value || progress->moved_us == 0)
        *progress = (struct progress){value, now_us};
    return now_us - progress->moved_us >= HALTED_US;
}

bool readiness_is_halted(struct halt_watch *watch,
                         const struct core_status *status,
                         uint64_t certified,
                         uint64_t now_us)
{
    const bool rounds =
        has_waited(&watch->rounds, status->quorum_round, status->wanted_batches > 0, now_us);

    return has_waited(&watch->preblocks, certified, status->missing_batches > 0, now_us) || rounds;
}

const char *readiness_code(const struct readiness *readiness)
{
    switch (readiness->kind) {
    case READINESS_READY:
        CHECK(false);
    case READINESS_CATCHING_UP:
    case READINESS_NO_MEMBER:
    case READINESS_NO_SIGNER:
    case READINESS_OLD_SIGNER:
    case READINESS_STUCK_HANDOVER:
    case READINESS_FETCHING_HISTORY:
    case READINESS_MIGRATING:
    case READINESS_LOST_BATCHES:
    case READINESS_OTHER_HISTORY:
    case READINESS_REPLACED:
    case READINESS_NO_QUORUM:
        return "not_ready";
    case READINESS_ROUNDS_BEHIND:
        return "lagging";
    case READINESS_PREBLOCKS_BEHIND:
        return "executing";
    }
    CHECK(false);
}

void readiness_text(char *ret, const struct readiness *readiness)
{
    switch (readiness->kind) {
    case READINESS_READY:
        CHECK(false);
    case READINESS_CATCHING_UP:
        (void)snprintf(ret, READINESS_TEXT_BYTES, "catching up with peers");
        break;
    case READINESS_NO_QUORUM:
        (void)snprintf(ret, READINESS_TEXT_BYTES,
                       "waiting for a quorum of peers (mesh: in the log)");
        break;
    case READINESS_NO_MEMBER:
        (void)snprintf(ret, READINESS_TEXT_BYTES, "no member of the present committee");
        break;
    case READINESS_NO_SIGNER:
        (void)snprintf(ret, READINESS_TEXT_BYTES, "the signer does not answer");
        break;
    case READINESS_OLD_SIGNER:
        (void)snprintf(ret, READINESS_TEXT_BYTES, "the signer has no namespaces; upgrade it");
        break;
    case READINESS_STUCK_HANDOVER:
        (void)snprintf(ret, READINESS_TEXT_BYTES, "no quorum has signed the handover");
        break;
    case READINESS_FETCHING_HISTORY:
        (void)snprintf(ret, READINESS_TEXT_BYTES, "fetching %" PRIu64 " earlier pre-blocks",
                       readiness->behind);
        break;
    case READINESS_MIGRATING:
        (void)snprintf(ret, READINESS_TEXT_BYTES,
                       "migrating: waiting for other members (migration: in the log)");
        break;
    case READINESS_LOST_BATCHES:
        (void)snprintf(ret, READINESS_TEXT_BYTES,
                       "ordering waits for lost batches; restore the batch files");
        break;
    case READINESS_OTHER_HISTORY:
        (void)snprintf(ret, READINESS_TEXT_BYTES,
                       "the rollup has pre-blocks that the committee lacks");
        break;
    case READINESS_REPLACED:
        (void)snprintf(ret, READINESS_TEXT_BYTES, "the rollup has replaced this committee");
        break;
    case READINESS_ROUNDS_BEHIND:
        (void)snprintf(ret, READINESS_TEXT_BYTES, "%" PRIu64 " rounds behind", readiness->behind);
        break;
    case READINESS_PREBLOCKS_BEHIND:
        (void)snprintf(ret, READINESS_TEXT_BYTES, "%" PRIu64 " pre-blocks behind",
                       readiness->behind);
        break;
    }
}
