#include "sequencer/ahead/finality.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/clock.h"
#include "sequencer/ahead/migration.h"

/* Without a digest, only a block between two pre-blocks has values to compare. Finality waits so many blocks for one. */
#define INCOMPARABLE_BLOCKS_MAX 3u

/* An idle sequencer computes nothing that could clear it, and gets no traffic while it is not ready. */
#define DIVERGED_US UINT64_C(60000000)

static void drop_block(struct finality *finality)
{
    rollup_copy_cancel(finality->read);
    durable_close(finality->block);
    durable_close(finality->sample);
    finality->read = NULL;
    finality->block = finality->sample = NULL;
}

void finality_reset(struct finality *finality)
{
    drop_block(finality);
    finality->verified = (struct marks_point){0};
    finality->incomparable = 0;
}

void finality_note_divergence(struct finality *finality, const char *reason)
{
    finality->divergences++;
    (void)snprintf(finality->divergence, sizeof finality->divergence,
                   "its results are not L1's: %s", reason);
    finality->trusted_index = finality->trusted_us = UINT64_MAX;
}

void finality_note_copy(struct finality *finality)
{
    finality->trusted_index = optimistic_index(finality->shared->optimistic) + 1;
    finality->trusted_us = clock_now_us() + DIVERGED_US;
}

static bool has_layout(const struct finality *finality)
{
    const struct durable *view = optimistic_view(finality->shared->optimistic);

    return !finality->shared->rollup->is_wrapped && migration_is_possible(view) &&
           durable_has(view, durable_path(LAYOUT_PATH)) > 0;
}

/* The record of the layout counts the calls and the steps of the migration that led to it. */
static bool awaits_migration(const struct finality *finality)
{
    const struct durable *view = optimistic_view(finality->shared->optimistic);
    struct digest ours, theirs;

    if (finality->shared->rollup->is_wrapped) return false;
    durable_hash(&ours, view, durable_path(LAYOUT_PATH));
    durable_hash(&theirs, finality->block, durable_path(LAYOUT_PATH));
    return migration_is_running(view) || (has_layout(finality) && !digest_equal(&ours, &theirs));
}

/* A migration's outcome belongs to the handover before it, so that pre-block must wait. */
struct outcomes_final finality_of_outcomes(const struct finality *finality)
{
    const struct marks_point *point = &finality->verified;

    if (finality->awaits_migration)
        return (struct outcomes_final){.index = u64_minus(point->index, 1), .items = point->items};
    return (struct outcomes_final){point->index, point->items, point->digest};
}

static void accept_block(struct finality *finality, const struct marks_point *point)
{
    finality->awaits_migration = awaits_migration(finality);
    finality->verified = *point;
    finality->verified.sample = NULL;
    if (point->index >= finality->trusted_index) finality->divergence[0] = '\0';
    marks_forget(optimistic_marks(finality->shared->optimistic), point->index);
    replay_aim(finality->replay, point, finality->block, finality->sample);
    if (!finality->awaits_migration) rebuild_aim(finality->rebuild, point, finality->block);
    drop_block(finality);
}

static void refuse_block(struct finality *finality, const struct marks_point *point)
{
    char reason[96];

    (void)snprintf(reason, sizeof reason, "%s differs at final pre-block %" PRIu64,
                   point->check == MARKS_CHECK_DIGEST ? "the digest of results" : "the state",
                   point->index);
    finality->on_diverged(finality->shared->context, reason);
}

static void on_sample(void *context, struct durable *values, const char *failure)
{
    struct finality *finality = context;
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
        accept_block(finality, &point);
    else
        refuse_block(finality, &point);
    shared_announce(finality->shared);
}

/* True if the block must wait for the machine. */
static bool compare_block(struct finality *finality)
{
    struct marks_point point;
    const enum marks_verdict verdict =
        marks_compare(&point, optimistic_marks(finality->shared->optimistic), finality->block);

    /* Equal marks do not always prove equal outcomes, and different ones are the certificate's to explain. */
    if (point.index > early_certified_limit(finality->early)) return true;
    /* A later forcing lies after the block's position, and changes no mark before it. */
    if (verdict == MARKS_NOT_YET ||
        optimistic_log(finality->shared->optimistic).forcings < point.forcings ||
        optimistic_is_redoing(finality->shared->optimistic))
        return true;
    finality->incomparable = verdict == MARKS_INCOMPARABLE ? finality->incomparable + 1 : 0;
    if (verdict == MARKS_DIFFERENT) {
        refuse_block(finality, &point);
    } else if (verdict == MARKS_EQUAL && point.sample != NULL) {
        finality->sampled = point;
        finality->sample = durable_snapshot(point.sample);
        finality->read = shared_start_copy(finality->shared, on_sample, finality, finality->hash,
                                           finality->sample);
    } else if (verdict == MARKS_EQUAL || finality->incomparable >= INCOMPARABLE_BLOCKS_MAX) {
        accept_block(finality, &point);
    } else {
        drop_block(finality);
    }
    return false;
}

static void compare_results(struct finality *finality)
{
    if (finality->block != NULL && finality->read == NULL && !compare_block(finality))
        shared_announce(finality->shared);
}

static void on_block(void *context, struct durable *block, const char *failure)
{
    struct finality *finality = context;

    finality->read = NULL;
    if (failure != NULL) return; /* asked again at the next head */
    finality->block = block;
    compare_results(finality);
}

static void on_hash(void *context, const json_t *json, const char *failure)
{
    struct finality *finality = context;

    finality->is_asking = false;
    if (finality->shared->rollup->stopped || finality->shared->optimistic == NULL ||
        failure != NULL || !rollup_read_hash(finality->hash, json))
        return;
    struct durable *paths = marks_paths(finality->shared->rollup->prefix);
    if (has_layout(finality)) durable_set(paths, durable_path(LAYOUT_PATH), text_view(""));
    finality->read = shared_start_copy(finality->shared, on_block, finality, finality->hash, paths);
    durable_close(paths);
}

void finality_take_head(struct finality *finality)
{
    const struct marks_point *verified = &finality->verified;

    if (clock_now_us() >= finality->trusted_us) finality->divergence[0] = '\0';
    compare_results(finality);
    /* A block that waits is kept, or a machine that is always behind would never reach one. */
    if (finality->shared->optimistic == NULL || finality->is_asking || finality->read != NULL ||
        finality->block != NULL)
        return;
    if (verified->check >= MARKS_CHECK_SAMPLE && !finality->awaits_migration &&
        !rebuild_needs_block(finality->rebuild) &&
        verified->index == finality->shared->rollup->state.finalized &&
        verified->items == optimistic_log_done(finality->shared->optimistic).items)
        return;
    finality->is_asking = true;
    rollup_get(finality->shared->rollup->client, on_hash, finality, "/global/block/finalized/hash");
}

static void on_step(evutil_socket_t fd, short what, void *finality)
{
    (void)fd;
    (void)what;
    compare_results(finality);
}

void finality_wake(struct finality *finality)
{
    if (finality->block != NULL) event_active(finality->step, 0, 0);
}

void finality_open(struct finality *ret,
                   const struct ahead_shared *shared,
                   const struct early *early,
                   struct replay *replay,
                   struct rebuild *rebuild,
                   void (*on_diverged)(void *context, const char *reason))
{
    *ret = (struct finality){.shared = shared,
                             .early = early,
                             .replay = replay,
                             .rebuild = rebuild,
                             .on_diverged = on_diverged};
    ret->step = event_new(shared->options.base, -1, 0, on_step, ret);
    CHECK(ret->step != NULL);
}

void finality_close(struct finality *finality)
{
    event_free(finality->step);
}
