/* What the API asks of the sequencer. */
#include "common/clock.h"
#include "common/format/format.h"
#include "sequencer/internal.h"

#define RETIRING_US UINT64_C(3600000000)

struct consensus *sequencer_consensus(struct sequencer *sequencer)
{
    return sequencer->options.consensus;
}

const struct committee *sequencer_committee(const struct sequencer *sequencer)
{
    return sequencer->options.committee;
}

uint32_t sequencer_replays(const struct sequencer *sequencer)
{
    return sequencer->options.replays;
}

uint32_t sequencer_rewinds(const struct sequencer *sequencer)
{
    return sequencer->options.rewinds;
}

namespace_t sequencer_namespace(const struct sequencer *sequencer)
{
    return sequencer->options.namespace;
}

struct rollup_client *sequencer_rollup(struct sequencer *sequencer)
{
    return sequencer->rollup.client;
}

const struct rollup_state *sequencer_state(const struct sequencer *sequencer)
{
    return sequencer->rollup.has_state ? &sequencer->rollup.state : NULL;
}

struct ahead *sequencer_ahead(struct sequencer *sequencer)
{
    return sequencer->ahead;
}

const char *sequencer_prefix(const struct sequencer *sequencer)
{
    return sequencer->rollup.prefix;
}

bool sequencer_is_wrapped(const struct sequencer *sequencer)
{
    return sequencer->rollup.is_wrapped;
}

bool sequencer_may_change_chain(const struct sequencer *sequencer)
{
    return rollup_view_may_change_chain(&sequencer->rollup);
}

bool sequencer_is_replaced(const struct sequencer *sequencer)
{
    return sequencer->rollup.has_replaced;
}

const char *sequencer_closed(const struct sequencer *sequencer)
{
    return sequencer->rollup.closed[0] != '\0' ? sequencer->rollup.closed
                                               : ahead_closed(sequencer->ahead);
}

bool sequencer_is_retiring(const struct sequencer *sequencer)
{
    const struct rollup_announcements known =
        rollup_monitor_figures(sequencer->monitor, sequencer->rollup.head_level).announcements;

    return known.successor.due > 0 &&
           !digest_equal(&known.successor.chain_id, chain_digest(sequencer->chain, 0)) &&
           known.successor.due <=
               known.level + u64_min(known.half_wait, RETIRING_US / sequencer->level_us);
}

const uint8_t *sequencer_address(const struct sequencer *sequencer)
{
    return sequencer->rollup.has_address ? sequencer->rollup.address : NULL;
}

const struct chain *sequencer_chain(const struct sequencer *sequencer)
{
    return sequencer->chain;
}

const struct digest *sequencer_early_digest(const struct sequencer *sequencer, uint64_t index)
{
    return ahead_early_digest(sequencer->ahead, index);
}

uint64_t sequencer_lag_us(struct sequencer *sequencer)
{
    const char *reason;
    /* While there is no state, streams still have the stored outcomes. */
    const uint64_t applied = ahead_state(sequencer->ahead, &reason) != NULL
                                 ? ahead_figures(sequencer->ahead).optimistic
                                 : ahead_outcomes(sequencer->ahead).header->finalized;

    if (sequencer->rollup.state.finalized <= applied) return sequencer->lag_since_us = 0;
    if (sequencer->lag_since_us == 0) sequencer->lag_since_us = clock_now_us();
    return clock_now_us() - sequencer->lag_since_us + 1;
}

const char *sequencer_unready(const struct rollup_view *rollup,
                              const struct sequencer_status *status)
{
    if (!status->rollup_up) return "the rollup node does not answer";
    if (rollup->closed[0] != '\0') return rollup->closed;
    if (status->halt.reason != NULL) return status->halt.reason;
    if (rollup->health.is_degraded) return "the rollup node is in degraded mode; its log says why";
    /* A rollup node that waits for a page falls behind: the feeder is the cause. */
    if (status->mode == CONFIG_MODE_REVEAL && status->posting.feeder_fails)
        return "no feeder answers at --publisher-url";
    if (rollup_view_is_behind(rollup)) return "the rollup node is behind L1, and catches up";
    if (!rollup->has_state) return "the rollup's state was not read yet";
    if (status->constants.is_grave) return status->constants.unmet[0];
    if (status->posting.blocked != NULL) return status->posting.blocked;
    if (status->ahead.unready != NULL) return status->ahead.unready;
    if (!status->consensus_up)
        return "no consensus node gives pre-blocks of this committee; the log says why";
    if (status->posting.waits_for == SEQUENCER_WAIT_PUBLICATION && status->posting.publisher_fails)
        return "the rollup node takes no slots; the log says why";
    if (status->posting.batcher_fails) return "the batcher takes no messages";
    if (status->is_lagging) return SEQUENCER_LAG_TEXT;
    return status->backpressure.unready;
}

/* What is certified and not applied, and the levels that it takes: through the inbox, or in slots. */
static void measure_backlog(const struct sequencer *sequencer, struct sequencer_status *status)
{
    const struct config_settings *settings = &sequencer->rollup.state.settings;
    const uint64_t per_preblock = chain_figures(sequencer->chain).bytes_per_preblock;
    const uint64_t next = u64_max(status->posting.poster.next, status->applied + 1);
    const struct tezos_inbox inbox =
        tezos_inbox_for_keys(sequencer->rollup.inbox, sequencer->options.batching_keys);
    uint64_t per_level = (uint64_t)inbox.operations * inbox.operation_bytes;

    status->inbox_bytes_per_second = (double)per_level / status->level_seconds;
    status->backlog_bytes = status->posting.poster.left_bytes;
    status->backlog_bytes +=
        u64_minus(status->tip + 1, next) *
        (settings->mode == CONFIG_MODE_REVEAL ? PREBLOCK_HEADER_BYTES : per_preblock);
    if (rollup_view_mode(&sequencer->rollup) == CONFIG_MODE_DAL && settings->publishers_count > 0) {
        per_level =
            (uint64_t)settings->publishers_count * DAL_PLAN_MAX * sequencer->rollup.slots.capacity;
        status->backlog_bytes = status->lag * per_preblock;
    }
    status->drain_levels = (status->backlog_bytes + per_level - 1) / per_level;
    status->drain_seconds = (double)status->drain_levels * status->level_seconds;
}

void sequencer_get_status(struct sequencer *sequencer, struct sequencer_status *ret_status)
{
    const struct chain_figures chain = chain_figures(sequencer->chain);
    const char *reason;
    struct sequencer_status status = {
        .address = sequencer_address(sequencer),
        .rollup_up = rollup_client_is_up(sequencer->rollup.client),
        .consensus_up = consensus_is_up(sequencer->options.consensus),
        .refusing_members = consensus_refusing(sequencer->options.consensus),
        .is_lagging = ahead_state(sequencer->ahead, &reason) != NULL &&
                      sequencer_lag_us(sequencer) > SEQUENCER_LAG_US_MAX,
        .level = sequencer->rollup.state.level,
        .level_seconds = (double)sequencer->level_us / 1e6,
        .accepted = sequencer->rollup.state.accepted,
        .applied = sequencer->rollup.state.applied,
        .finalized = sequencer->rollup.state.finalized,
        .tip = u64_max(chain_tip(sequencer->chain), sequencer->rollup.state.accepted),
        .epoch = u64_max(chain.epoch, sequencer->rollup.state.epoch),
        .consensus_bytes_per_second = chain.bytes_per_second,
        .mode = sequencer->rollup.state.settings.mode,
        .bridge_items = sequencer->rollup.state.items,
        .halt = halt_find(&sequencer->rollup, sequencer->chain),
        .posting = posting_figures(sequencer->posting),
        .ahead = ahead_figures(sequencer->ahead),
        .balance_tez = balance_least(sequencer->options.balance),
        .backpressure = backpressure_figures(
            sequencer->backpressure, sequencer_is_paid_for(sequencer, WALLET_CALL_BYTES_MAX)),
        .wakeups = wakeups_figures(sequencer->wakeups),
        .health = sequencer->rollup.health,
        .monitor = rollup_monitor_figures(sequencer->monitor, sequencer->rollup.head_level),
        .constants = rollup_constants_figures(sequencer->constants),
        .protocol = rollup_protocol_figures(sequencer->protocol),
    };

    memcpy(status.checks, sequencer->checks, sizeof status.checks);
    if (status.constants.is_other_chain) {
        status.balance_tez = -1;
        status.protocol = (struct rollup_protocol_figures){-1, -1, -1};
    }
    status.lag = status.tip - status.applied;
    measure_backlog(sequencer, &status);
    status.unready = sequencer_unready(&sequencer->rollup, &status);
    *ret_status = status;
}
