/* What the API asks of the sequencer. */
#include "common/clock.h"
#include "common/format/format.h"
#include "sequencer/internal.h"

struct consensus *sequencer_consensus(struct sequencer *sequencer)
{
    return sequencer->options.consensus;
}

void sequencer_submit(struct sequencer *sequencer,
                      const uint8_t *transaction,
                      size_t len,
                      const struct submission *submission)
{
    if (sequencer->post_reason[0] != '\0') {
        submission->done(submission->context, SUBMITTED_DOWN, NULL, sequencer->post_reason);
    } else {
        const bool is_down = sequencer->rollup != NULL && !rollup_client_is_up(sequencer->rollup);
        admission_submit(sequencer->admission, sequencer->options.consensus,
                         (struct bytes){transaction, len}, submission,
                         is_down || sequencer_is_behind(sequencer));
    }
}

const struct committee *sequencer_committee(const struct sequencer *sequencer)
{
    return sequencer->options.committee;
}

struct rollup_client *sequencer_rollup(struct sequencer *sequencer)
{
    return sequencer->rollup;
}

const struct rollup_state *sequencer_state(const struct sequencer *sequencer)
{
    return sequencer->has_state ? &sequencer->state : NULL;
}

const struct durable *sequencer_view(const struct sequencer *sequencer, const char **ret_reason)
{
    if (sequencer_serves_state(sequencer)) return optimistic_view(sequencer->optimistic);
    *ret_reason = sequencer->copy_reason;
    return NULL;
}

bool sequencer_is_behind(const struct sequencer *sequencer)
{
    return sequencer->health.is_degraded ||
           sequencer->health.blocks_late > ROLLUP_HEALTH_LATE_MAX ||
           (int64_t)sequencer->l1_level - sequencer->head_level > ROLLUP_HEALTH_LATE_MAX;
}

const char *sequencer_unready(const struct sequencer *sequencer,
                              const struct sequencer_status *status)
{
    if (!status->rollup_up) return "the rollup node does not answer";
    if (sequencer->health.is_degraded)
        return "the rollup node is in degraded mode; its log says why";
    /* A rollup node that waits for a page falls behind: the feeder is the cause. */
    if (status->mode == CONFIG_MODE_REVEAL && sequencer->publish_logged.any &&
        sequencer->publish_logged.last != 0)
        return "no feeder answers at --publisher-url";
    if (sequencer_is_behind(sequencer)) return "the rollup node is behind L1, and catches up";
    if (!sequencer->has_state) return "the rollup's state was not read yet";
    if (sequencer->post_reason[0] != '\0') return sequencer->post_reason;
    if (!status->consensus_up)
        return "no consensus node gives pre-blocks of this committee; the log says why";
    if (status->waits_for == SEQUENCER_WAIT_PUBLICATION && sequencer->publish_logged.any &&
        sequencer->publish_logged.last != 0)
        return "the rollup node takes no slots; the log says why";
    if (sequencer->post_logged.any && sequencer->post_logged.last != 0)
        return "the batcher takes no messages";
    return status->admission.unready;
}

/* What is certified and not applied, and the levels that it takes: through the inbox, or in slots. */
static void measure_backlog(const struct sequencer *sequencer, struct sequencer_status *status)
{
    const struct config_settings *settings = &sequencer->state.settings;
    const uint64_t per_preblock =
        sequencer->seen_count == 0 ? 0 : sequencer->seen_bytes / sequencer->seen_count;
    const uint64_t next = u64_max(status->poster.next, status->applied + 1);
    uint64_t per_level = (uint64_t)sequencer->options.batching_keys * INBOX_OPERATION_BYTES_MAX;

    status->inbox_bytes_per_second = (double)per_level / status->level_seconds;
    status->backlog_bytes = status->poster.left_bytes;
    status->backlog_bytes +=
        u64_minus(status->tip + 1, next) *
        (settings->mode == CONFIG_MODE_REVEAL ? PREBLOCK_HEADER_BYTES : per_preblock);
    if (settings->mode == CONFIG_MODE_DAL && settings->publishers_count > 0) {
        per_level = (uint64_t)settings->publishers_count * DAL_PLAN_MAX * DAL_SLOT_CAPACITY;
        status->backlog_bytes = status->lag * per_preblock;
    }
    status->drain_levels = (status->backlog_bytes + per_level - 1) / per_level;
    status->drain_seconds = (double)status->drain_levels * status->level_seconds;
}

const char *sequencer_wait_name(enum sequencer_wait wait)
{
    static const char *const names[SEQUENCER_WAITS] = {
#define SEQUENCER_WAIT_NAME(name, text) text,
        SEQUENCER_WAIT_TABLE(SEQUENCER_WAIT_NAME)
#undef SEQUENCER_WAIT_NAME
    };

    CHECK(wait < SEQUENCER_WAITS);
    return names[wait];
}

static enum sequencer_wait find_wait(const struct sequencer *sequencer,
                                     const struct sequencer_status *status)
{
    static const enum sequencer_wait stages[] = {
        [DAL_OTHERS] = SEQUENCER_WAIT_OTHERS,
        [DAL_TO_PUBLISH] = SEQUENCER_WAIT_PUBLICATION,
        [DAL_PUBLISHED] = SEQUENCER_WAIT_ATTESTATION,
        [DAL_NAMED] = SEQUENCER_WAIT_KERNEL,
    };
    const uint64_t next = status->applied + 1;

    if (next > status->tip) return SEQUENCER_WAIT_NOTHING;
    const bool in_slots =
        status->mode == CONFIG_MODE_DAL && sequencer->state.format >= POSTING_FORMAT_BUNDLES;
    if (next > status->accepted && !in_slots)
        return status->mode == CONFIG_MODE_REVEAL && status->fed < next ? SEQUENCER_WAIT_FEEDER
                                                                        : SEQUENCER_WAIT_HEADER;
    if (status->mode == CONFIG_MODE_REVEAL && next >= sequencer->state.settings.from)
        return SEQUENCER_WAIT_KERNEL;
    if (status->mode != CONFIG_MODE_DAL || da_poster_uses_inbox(sequencer->poster, next))
        return SEQUENCER_WAIT_INBOX;
    return sequencer->publisher == NULL ? SEQUENCER_WAIT_OTHERS
                                        : stages[dal_poster_stage(sequencer->publisher, next)];
}

void sequencer_get_status(struct sequencer *sequencer, struct sequencer_status *ret_status)
{
    struct sequencer_status status = {
        .address = sequencer->has_address ? sequencer->address : NULL,
        .rollup_up = rollup_client_is_up(sequencer->rollup),
        .consensus_up = consensus_is_up(sequencer->options.consensus),
        .level = sequencer->state.level,
        .level_seconds = (double)sequencer->level_us / 1e6,
        .accepted = sequencer->state.accepted,
        .applied = sequencer->state.applied,
        .finalized = sequencer->state.finalized,
        .tip = u64_max(sequencer->tip, sequencer->state.accepted),
        .epoch = u64_max(sequencer->epoch, sequencer->state.epoch),
        .divergences = sequencer->divergences,
        .rewinds = sequencer->rewinds,
        .bridge_items = sequencer->state.items,
        .posts_failed = sequencer->posts_failed,
        .balance_tez = balance_least(sequencer->options.balance),
        .admission = admission_figures(sequencer->admission),
        .health = sequencer->health,
        .monitor = rollup_monitor_figures(sequencer->monitor, sequencer->head_level),
    };

    status.state_copies = sequencer->start.copies;
    status.saved_index = sequencer_saved_index(sequencer);
    if (sequencer_serves_state(sequencer)) {
        status.optimistic = optimistic_index(sequencer->optimistic);
        status.bridge_waiting =
            u64_minus(status.bridge_items, optimistic_log_done(sequencer->optimistic).items);
    }
    status.mode = sequencer->state.settings.mode;
    status.fed = sequencer->fed;
    status.slots = sequencer_slots(sequencer);
    if (sequencer->poster != NULL) da_poster_figures(sequencer->poster, &status.poster);
    status.lag = status.tip - status.applied;
    sequencer_measure_ways(sequencer, &status);
    status.waits_for = find_wait(sequencer, &status);
    measure_backlog(sequencer, &status);
    double gap = (double)(clock_now_us() - sequencer->rate_us) / 1e6;
    status.consensus_bytes_per_second =
        sequencer->rate * (gap < RATE_SECONDS ? 1.0 - gap / RATE_SECONDS : 0.0);
    status.unready = sequencer_unready(sequencer, &status);
    *ret_status = status;
}

void sequencer_measure_head(struct sequencer *sequencer)
{
    struct sequencer_status status;

    sequencer_get_status(sequencer, &status);
    admission_note_state(sequencer->admission, &sequencer->state, status.fees_tez);
}
