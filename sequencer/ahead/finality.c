/* Compares the machine's results with those of a finalized block, and only then makes outcomes final.
 * docs/build/calls.md, "What final means". */
#include <inttypes.h>
#include <stdio.h>

#include "common/clock.h"
#include "sequencer/ahead/internal.h"

/* Without a digest, only a block between two pre-blocks has values to compare. Finality waits so many blocks for one. */
#define INCOMPARABLE_BLOCKS_MAX 3u

/* An idle sequencer computes nothing that could clear it, and gets no traffic while it is not ready. */
#define DIVERGED_US UINT64_C(60000000)

static void drop_block(struct ahead_finality *finality)
{
    rollup_copy_cancel(finality->read);
    durable_close(finality->block);
    durable_close(finality->sample);
    finality->read = NULL;
    finality->block = finality->sample = NULL;
}

void ahead_reset_finality(struct ahead *ahead)
{
    drop_block(&ahead->finality);
    ahead->finality.verified = (struct marks_point){0};
    ahead->finality.incomparable = 0;
}

void ahead_note_divergence(struct ahead *ahead, const char *reason)
{
    struct ahead_finality *finality = &ahead->finality;

    ahead->divergences++;
    (void)snprintf(finality->divergence, sizeof finality->divergence,
                   "its results are not L1's: %s", reason);
    finality->trusted_index = finality->trusted_us = UINT64_MAX;
}

void ahead_note_copy(struct ahead *ahead)
{
    ahead->finality.trusted_index = optimistic_index(ahead->optimistic) + 1;
    ahead->finality.trusted_us = clock_now_us() + DIVERGED_US;
}

static void accept_block(struct ahead *ahead, const struct marks_point *point)
{
    struct ahead_finality *finality = &ahead->finality;

    finality->verified = *point;
    finality->verified.sample = NULL;
    if (point->index >= finality->trusted_index) finality->divergence[0] = '\0';
    marks_forget(optimistic_marks(ahead->optimistic), point->index);
    ahead_aim_replay(ahead, point, finality->block, finality->sample);
    drop_block(finality);
}

static void refuse_block(struct ahead *ahead, const struct marks_point *point)
{
    char reason[96];

    (void)snprintf(reason, sizeof reason, "%s differs at final pre-block %" PRIu64,
                   point->check == MARKS_CHECK_DIGEST ? "the digest of results" : "the state",
                   point->index);
    ahead->reports.on_diverged(ahead, reason);
}

static void on_sample(void *context, struct durable *values, const char *failure)
{
    struct ahead *ahead = context;
    struct ahead_finality *finality = &ahead->finality;
    const struct marks_point point = finality->sampled;
    struct digest ours, theirs;

    finality->read = NULL;
    if (failure != NULL) {
        drop_block(finality);
        return;
    }
    durable_hash(&ours, finality->sample, durable_path(""));
    durable_hash(&theirs, values, durable_path(""));
    durable_close(values);
    if (digest_equal(&ours, &theirs))
        accept_block(ahead, &point);
    else
        refuse_block(ahead, &point);
    ahead->reports.on_news(ahead);
}

/* True if the block must wait for the machine. */
static bool compare_block(struct ahead *ahead)
{
    struct ahead_finality *finality = &ahead->finality;
    struct marks_point point;
    const enum marks_verdict verdict =
        marks_compare(&point, optimistic_marks(ahead->optimistic), finality->block);

    /* Equal marks do not always prove equal outcomes, and different ones are the certificate's to explain. */
    if (point.index > ahead_certified_limit(ahead)) return true;
    /* A later forcing lies after the block's position, and changes no mark before it. */
    if (verdict == MARKS_NOT_YET || optimistic_log(ahead->optimistic).forcings < point.forcings ||
        optimistic_is_redoing(ahead->optimistic))
        return true;
    finality->incomparable = verdict == MARKS_INCOMPARABLE ? finality->incomparable + 1 : 0;
    if (verdict == MARKS_DIFFERENT) {
        refuse_block(ahead, &point);
    } else if (verdict == MARKS_EQUAL && point.sample != NULL) {
        finality->sampled = point;
        finality->sample = durable_snapshot(point.sample);
        finality->read = ahead_start_copy(ahead, on_sample, finality->hash, finality->sample);
    } else if (verdict == MARKS_EQUAL || finality->incomparable >= INCOMPARABLE_BLOCKS_MAX) {
        accept_block(ahead, &point);
    } else {
        drop_block(finality);
    }
    return false;
}

static void on_block(void *context, struct durable *block, const char *failure)
{
    struct ahead *ahead = context;

    ahead->finality.read = NULL;
    if (failure != NULL) return; /* asked again at the next head */
    ahead->finality.block = block;
    ahead_compare_results(ahead);
}

static void on_hash(void *context, const json_t *json, const char *failure)
{
    struct ahead *ahead = context;
    struct ahead_finality *finality = &ahead->finality;

    finality->is_asking = false;
    if (ahead->rollup->stopped || ahead->optimistic == NULL || failure != NULL ||
        !rollup_read_hash(finality->hash, json))
        return;
    struct durable *paths = marks_paths(ahead->rollup->prefix);
    finality->read = ahead_start_copy(ahead, on_block, finality->hash, paths);
    durable_close(paths);
}

void ahead_compare_results(struct ahead *ahead)
{
    const struct ahead_finality *finality = &ahead->finality;

    if (finality->block != NULL && finality->read == NULL && !compare_block(ahead))
        ahead->reports.on_news(ahead);
}

void ahead_read_results(struct ahead *ahead)
{
    struct ahead_finality *finality = &ahead->finality;
    const struct marks_point *verified = &finality->verified;

    if (clock_now_us() >= finality->trusted_us) finality->divergence[0] = '\0';
    ahead_compare_results(ahead);
    /* A block that waits is kept, or a machine that is always behind would never reach one. */
    if (ahead->optimistic == NULL || finality->is_asking || finality->read != NULL ||
        finality->block != NULL)
        return;
    if (verified->check >= MARKS_CHECK_SAMPLE &&
        verified->index == ahead->rollup->state.finalized &&
        verified->items == optimistic_log_done(ahead->optimistic).items)
        return;
    finality->is_asking = true;
    rollup_get(ahead->rollup->client, on_hash, ahead, "/global/block/finalized/hash");
}
