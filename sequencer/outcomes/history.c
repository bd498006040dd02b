#include "sequencer/outcomes/history.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/log.h"

/* Rows removed in one write. */
#define REMOVALS_MAX 1024u

/* Of the outcomes that one turn of the loop merges. */
#define MERGED_BYTES_MAX 65536u

struct outcomes {
    char *directory; /* NULL: in memory */
    uint64_t bytes_max;
    const struct db_gate *gate; /* or NULL */
    pthread_mutex_t lock;       /* of the pointer `store`, against outcomes_sync */
    struct outcome_store *store;
    struct outcome_header header;
    struct digest identity; /* of the last start */
    bool is_disowned;
    bool is_closed;
    bool is_failure_logged;
    bool is_replaying;
    bool is_rebuild_expected;
    struct place gap_end;     /* the machine runs after this place, */
    uint64_t machine_through; /* and has come so far */
    bool is_settled;
    uint64_t settled_forcings;
    uint64_t start_forcings;
    uint64_t changed;

    bool ignores_run; /* it knows fewer forcings than the store, so a rewind will follow */
    bool is_replay_run;
    uint64_t ended;          /* the last pre-block whose end this run has passed */
    struct place next_timer; /* after the last one that its machine has run */
    uint32_t removals;       /* in this write */
    struct tags earlier;
};

struct outcomes *outcomes_new(const char *directory, uint64_t bytes_max)
{
    struct outcomes *outcomes = calloc(1, sizeof *outcomes);

    CHECK(outcomes != NULL && pthread_mutex_init(&outcomes->lock, NULL) == 0);
    outcomes->bytes_max = bytes_max;
    outcomes->directory = directory == NULL ? NULL : strdup(directory);
    CHECK((directory == NULL) == (outcomes->directory == NULL));
    return outcomes;
}

static void set_store(struct outcomes *outcomes, struct outcome_store *store)
{
    pthread_mutex_lock(&outcomes->lock);
    outcome_store_close(outcomes->store);
    outcomes->store = store;
    pthread_mutex_unlock(&outcomes->lock);
}

void outcomes_close(struct outcomes *outcomes)
{
    outcomes_retry(outcomes);
    set_store(outcomes, NULL);
    pthread_mutex_destroy(&outcomes->lock);
    free(outcomes->directory);
    free(outcomes);
}

static bool take_final_item(void *header, const struct outcome_row *row)
{
    ((struct outcome_header *)header)->final_items = row->place.item;
    return true;
}

/* Version 1 does not count them. An item that L1 forces later must wait for a comparison. */
static void count_final_items(struct outcomes *outcomes)
{
    struct outcome_header *header = &outcomes->header;

    header->final_items = 0;
    (void)outcome_store_scan(outcomes->store,
                             &(struct outcome_scan){.after = place_end(header->finalized),
                                                    .until = place_last(header->finalized),
                                                    .visit = take_final_item,
                                                    .context = header});
}

static enum status open_store(struct outcomes *outcomes, struct error_line *error)
{
    struct outcome_store *store;
    const enum status status =
        outcome_store_open(&store, &outcomes->header, outcomes->directory, outcomes->gate, error);

    if (status != OK) return status;
    set_store(outcomes, store);
    if (outcomes->header.final_items == PLACE_NO_ITEM) count_final_items(outcomes);
    return OK;
}

static void close_store(struct outcomes *outcomes)
{
    set_store(outcomes, NULL);
    outcomes->header = (struct outcome_header){0};
}

/* Sets the store aside, for the reason in `error`, and opens a new one. */
static enum status replace_store(struct outcomes *outcomes, struct error_line *error)
{
    const struct error_line reason = *error;

    close_store(outcomes);
    if (outcomes->directory == NULL) return open_store(outcomes, error);
    char *aside = outcome_store_set_aside(outcomes->directory);
    if (aside == NULL)
        return error_line_set(error, ERR_IO, "%s cannot be renamed, and is of no use: %s",
                              outcomes->directory, reason.text);
    log_warn("outcomes: the saved ones are not used, and are kept in %s: %s", aside, reason.text);
    free(aside);
    return open_store(outcomes, error);
}

/* Opens the store of this rollup, or sets `is_closed`. */
static void open_own(struct outcomes *outcomes)
{
    const struct digest *stored = &outcomes->header.identity;
    struct error_line error;
    enum status status = outcomes->store != NULL ? OK : open_store(outcomes, &error);

    if (status == OK && !digest_is_zero(stored) &&
        (outcomes->is_disowned || !digest_equal(stored, &outcomes->identity)))
        status = error_line_set(&error, ERR_CORRUPT, "they belong to another rollup");
    if (status == ERR_CORRUPT) status = replace_store(outcomes, &error);
    if (status != OK && !outcomes->is_closed)
        log_error("outcomes: %s; serving no state until the store opens", error.text);
    outcomes->is_closed = status != OK;
    outcomes->is_disowned &= outcomes->is_closed;
    if (outcomes->is_closed) close_store(outcomes);
}

bool outcomes_is_closed(const struct outcomes *outcomes)
{
    return outcomes->is_closed;
}

void outcomes_probe(struct outcomes *outcomes)
{
    CHECK(outcomes->is_closed);
    open_own(outcomes);
    close_store(outcomes);
    if (!outcomes->is_closed) log_info("outcomes: the store opens again");
}

const char *outcomes_failure(const struct outcomes *outcomes)
{
    return outcomes->store == NULL ? NULL : outcome_store_failure(outcomes->store);
}

static void log_failure(struct outcomes *outcomes)
{
    const char *failure = outcomes_failure(outcomes);

    if (outcomes->is_failure_logged == (failure != NULL)) return;
    outcomes->is_failure_logged = failure != NULL;
    if (failure != NULL)
        log_error("outcomes: %s; holding new ones in memory until the disk takes them", failure);
    else
        log_info("outcomes: the disk has all of them again");
}

static void commit(struct outcomes *outcomes)
{
    outcome_store_commit(outcomes->store, &outcomes->header);
    outcomes->removals = 0;
    log_failure(outcomes);
}

void outcomes_retry(struct outcomes *outcomes)
{
    if (outcomes_failure(outcomes) == NULL) return;
    log_failure(outcomes);
    pthread_mutex_lock(&outcomes->lock);
    outcome_store_retry(outcomes->store);
    pthread_mutex_unlock(&outcomes->lock);
    log_failure(outcomes);
}

bool outcomes_is_full(const struct outcomes *outcomes)
{
    return outcomes->store != NULL &&
           outcome_store_held_bytes(outcomes->store) > OUTCOMES_MEMORY_BYTES_MAX;
}

void outcomes_set_gate(struct outcomes *outcomes, const struct db_gate *gate)
{
    CHECK(outcomes->store == NULL);
    outcomes->gate = gate;
}

void outcomes_release(struct outcomes *outcomes)
{
    if (outcomes->store == NULL) return;
    outcome_store_release(outcomes->store);
    log_failure(outcomes);
}

void outcomes_discard(struct outcomes *outcomes)
{
    outcomes->is_settled = false;
    if (outcomes->store == NULL) return;
    if (!outcome_store_discard(outcomes->store, &outcomes->header))
        close_store(outcomes);
    else if (outcomes->header.final_items == PLACE_NO_ITEM)
        count_final_items(outcomes);
}

/* ---- removing -------------------------------------------------------------------------------- */

static bool remove_row(void *context, const struct outcome_row *row)
{
    struct outcomes *outcomes = context;

    outcome_store_remove(outcomes->store, &outcomes->header, row);
    return ++outcomes->removals < REMOVALS_MAX;
}

static bool is_too_large(const struct outcomes *outcomes)
{
    return outcomes->header.bytes > outcomes->bytes_max ||
           (outcomes->directory == NULL && outcomes->header.bytes > OUTCOMES_MEMORY_BYTES_MAX);
}

static bool prune_row(void *context, const struct outcome_row *row)
{
    struct outcomes *outcomes = context;
    struct outcome_header *header = &outcomes->header;

    header->floor = row->place;
    header->complete_from = u64_max(header->complete_from, place_preblock(row->place) + 1);
    return remove_row(outcomes, row) && is_too_large(outcomes);
}

static void prune(struct outcomes *outcomes)
{
    for (bool is_done = false; !is_done && is_too_large(outcomes); commit(outcomes))
        is_done = outcome_store_scan(outcomes->store,
                                     &(struct outcome_scan){.after = outcomes->header.floor,
                                                            .until = outcomes->header.last,
                                                            .visit = prune_row,
                                                            .context = outcomes});
}

static bool remove_unless_final(void *context, const struct outcome_row *row)
{
    const struct outcomes *outcomes = context;

    return outcome_header_is_final(&outcomes->header, row->place) || remove_row(context, row);
}

/* L1 has forced this item into the gap, so the machine will pass its old place without replacing it. */
static bool remove_if_moved(void *context, const struct outcome_row *row)
{
    const struct outcomes *outcomes = context;

    return row->place.item > outcomes->gap_end.item || remove_unless_final(context, row);
}

static void remove_rows(struct outcomes *outcomes, struct outcome_scan scan)
{
    scan.context = outcomes;
    for (bool is_done = false; !is_done; commit(outcomes))
        is_done = outcome_store_scan(outcomes->store, &scan);
}

/* The runs that could confirm or change the optimistic rows up to `until` will not be repeated. */
static void remove_optimistic(struct outcomes *outcomes, struct place until)
{
    struct outcome_header *header = &outcomes->header;
    struct place final = outcome_header_final(header);

    /* `through` stays behind until the end, so that a restart in the middle removes the rest. */
    header->through = header->finalized;
    remove_rows(outcomes, (struct outcome_scan){
                              .after = final, .until = until, .visit = remove_unless_final});
    for (size_t i = 0; i < OUTCOME_RANGES_MAX; i++)
        final = place_max(final, header->verified[i].until);
    if (place_compare(header->last, until) <= 0) header->last = place_min(header->last, final);
    header->has_gap = false;
}

void outcomes_disown(struct outcomes *outcomes)
{
    outcomes->is_disowned = true;
}

bool outcomes_start(struct outcomes *outcomes, const struct outcomes_start *start)
{
    struct outcome_header *header = &outcomes->header;
    const struct place first = {start->index, PLACE_BETWEEN, start->items};

    outcomes->is_settled = outcomes->ignores_run = outcomes->is_replaying = false;
    outcomes->identity = start->identity;
    outcomes->start_forcings = start->forcings;
    open_own(outcomes);
    if (outcomes->is_closed) return false;
    const bool is_new = digest_is_zero(&header->identity);
    const bool can_replay = !is_new && start->has_replay && start->replay_index <= header->through;
    const bool skips = place_compare(first, outcome_header_final(header)) > 0;
    /* 1 promises every outcome, also of items that L1 forced before the first pre-block. */
    const uint64_t complete_from =
        u64_max(start->index, start->items > 0 && !start->begins_chain) + 1;
    if (is_new) header->complete_from = complete_from;
    header->identity = start->identity;
    outcomes->machine_through = start->index;
    outcomes->is_replaying = !start->is_resumed && skips && can_replay;
    if (outcomes->is_replaying) {
        header->has_gap = true;
        header->gap_until = start->index;
        outcomes->gap_end = first;
        remove_rows(outcomes, (struct outcome_scan){
                                  .after = first, .until = header->last, .visit = remove_if_moved});
    } else if (!start->is_resumed || header->through < start->index) {
        if (skips) header->complete_from = u64_max(header->complete_from, complete_from);
        header->stale_until = place_preblock(header->last);
        remove_optimistic(outcomes, place_last(UINT64_MAX));
        header->through = start->index;
    }
    commit(outcomes);
    return outcomes->is_replaying;
}

void outcomes_end_replay(struct outcomes *outcomes, bool is_verified)
{
    struct outcome_header *header = &outcomes->header;

    CHECK(outcomes->is_replaying);
    if (!is_verified) {
        log_warn("outcomes: those of pre-blocks %" PRIu64 " to %" PRIu64 " are missing",
                 header->finalized + 1, header->gap_until);
        header->complete_from = outcome_header_complete_from(header);
        remove_optimistic(outcomes, outcomes->gap_end);
    }
    outcomes->is_replaying = header->has_gap = false;
    header->through = u64_max(header->through, outcomes->machine_through);
    commit(outcomes);
}

/* ---- runs ------------------------------------------------------------------------------------ */

void outcomes_begin_run(struct outcomes *outcomes, uint64_t forcings, uint64_t index)
{
    struct outcome_header *header = &outcomes->header;

    outcomes->ended = index;
    outcomes->is_replay_run = false;
    outcomes->ignores_run = forcings < header->forcings;
    if (forcings <= header->forcings) return;
    header->forcings = forcings;
    header->stale_until = u64_max(header->stale_until, place_preblock(header->last));
    outcomes->is_settled = false;
}

void outcomes_begin_replay_run(struct outcomes *outcomes, uint64_t index)
{
    CHECK(outcomes->is_replaying);
    outcomes->ended = index;
    outcomes->is_replay_run = true;
}

void outcomes_note_timers(struct outcomes *outcomes, const struct timers_summary *before)
{
    outcomes->next_timer = before->preblock == 0
                               ? (struct place){0}
                               : place_timer(before->preblock, (uint32_t)before->count);
}

static bool ignores_run(const struct outcomes *outcomes)
{
    return outcomes->ignores_run && !outcomes->is_replay_run;
}

static bool is_same(const struct outcome_row *a, const struct outcome_row *b)
{
    const struct outcome *x = &a->outcome, *y = &b->outcome;

    return place_compare(a->place, b->place) == 0 && x->status == y->status &&
           x->cause == y->cause && x->fee == y->fee && x->steps == y->steps &&
           outcome_changes_equal(&a->changes, &b->changes) && digest_equal(&x->hash, &y->hash) &&
           x->entries.len == y->entries.len &&
           (x->entries.len == 0 || memcmp(x->entries.data, y->entries.data, x->entries.len) == 0);
}

/* `old` is the stored row of the same transaction, item or end; or NULL. */
static void put_row(struct outcomes *outcomes,
                    struct outcome_row row,
                    struct bytes changes,
                    const struct outcome_row *old)
{
    /* L1 has confirmed a final row, so a run that differs from it is wrong. */
    if (old != NULL && outcome_header_is_final(&outcomes->header, old->place)) return;
    if (outcomes->is_replay_run && place_compare(row.place, outcomes->gap_end) > 0) return;
    row.added = row.revised = outcomes->header.forcings;
    row.changes = outcome_changes_of(&changes);
    if (old != NULL) {
        if (is_same(&row, old)) return;
        tags_of_subjects(&outcomes->earlier, &old->outcome);
        tags_merge(&outcomes->earlier, old->earlier);
        row.earlier = tags_view(&outcomes->earlier);
        row.added = old->added;
        row.is_silent = old->is_silent && outcome_is_blank(&row.outcome);
        outcome_store_remove(outcomes->store, &outcomes->header, old);
        outcomes->changed++;
    }
    if (place_compare(row.place, outcomes->header.floor) <= 0) return;
    outcome_store_put(outcomes->store, &outcomes->header, &row);
    for (uint32_t number = 1; changes.len > 0; number++)
        outcome_store_put_part(outcomes->store, row.place, number, changes_next_part(&changes));
}

/* A forced item can leave a pre-block fewer timers than it had. Readers see each of the others change to `refused`. */
static void pass_timers(struct outcomes *outcomes, uint64_t preblock)
{
    struct place place = place_preblock(outcomes->next_timer) == preblock
                             ? outcomes->next_timer
                             : place_timer(preblock, 0);
    struct outcome_row old;

    for (; outcome_store_get(&old, outcomes->store, place); place.item++) {
        const struct outcome empty = {.kind = OUTCOME_TIMER,
                                      .status = OUTCOME_REFUSED,
                                      .preblock = preblock,
                                      .position = old.outcome.position,
                                      .entries = text_view("")};
        put_row(outcomes, (struct outcome_row){.place = place, .outcome = empty}, text_view(""),
                &old);
    }
}

/* The run has passed these ends without a record. One that had a record before becomes empty, which readers see as a change. */
static void pass_ends(struct outcomes *outcomes, uint64_t index)
{
    const uint64_t last = u64_min(index, place_preblock(outcomes->header.last));
    struct outcome_row old;

    for (uint64_t preblock = outcomes->ended + 1; preblock <= last; preblock++) {
        pass_timers(outcomes, preblock);
        if (place_compare(place_end(preblock), outcomes->header.last) > 0 ||
            !outcome_store_get(&old, outcomes->store, place_end(preblock)))
            continue;
        const struct outcome empty = {.kind = OUTCOME_END_BLOCK,
                                      .preblock = preblock,
                                      .position = old.outcome.position,
                                      .entries = text_view("")};
        put_row(outcomes, (struct outcome_row){.place = old.place, .outcome = empty}, text_view(""),
                &old);
    }
    outcomes->ended = u64_max(outcomes->ended, index);
}

void outcomes_add(struct outcomes *outcomes, const struct outcome_report *report)
{
    const struct outcome *outcome = &report->outcome;
    const bool is_migration = report->origin == OUTCOME_MIGRATION;
    const struct outcome_row row = {
        .place = is_migration ? place_migration(outcome->preblock)
                              : place_of(outcome, report->origin == OUTCOME_FORCED_BY_L1),
        .is_silent = is_migration || report->origin == OUTCOME_SILENT_END,
        .outcome = *outcome};
    struct outcome_row old;
    bool has_old;

    /* Index 0 stands for the last pre-block of a replaced committee, which has no place in this chain. */
    if (ignores_run(outcomes) || outcome->preblock == 0) return;
    pass_ends(outcomes, outcome->preblock - !is_migration);
    if (outcome->kind == OUTCOME_TIMER)
        outcomes->next_timer = place_timer(outcome->preblock, outcome->position + 1);
    if (outcome->kind == OUTCOME_END_BLOCK && !is_migration) {
        pass_timers(outcomes, outcome->preblock);
        outcomes->ended = outcome->preblock;
    }
    if (outcome->item > 0) { /* forcing moves an item to an earlier place */
        const struct tag tag = tag_of_number(TAG_ITEM, outcome->item);
        has_old = outcome_store_find(&old, outcomes->store, &tag, outcomes->header.floor);
    } else {
        has_old = place_compare(row.place, outcomes->header.last) <= 0 &&
                  outcome_store_get(&old, outcomes->store, row.place);
    }
    put_row(outcomes, row, report->changes, has_old ? &old : NULL);
}

void outcomes_end_run(struct outcomes *outcomes, uint64_t index)
{
    if (ignores_run(outcomes)) return;
    pass_ends(outcomes, index);
    if (!outcomes->is_replaying)
        outcomes->header.through = u64_max(outcomes->header.through, index);
    else if (!outcomes->is_replay_run)
        outcomes->machine_through = u64_max(outcomes->machine_through, index);
    if (outcome_store_has_changes(outcomes->store)) commit(outcomes);
    prune(outcomes);
}

static struct place place_of_final(const struct outcomes_final *final)
{
    return (struct place){final->index, PLACE_BETWEEN, final->items};
}

static void verify_after_gap(struct outcomes *outcomes, struct place until)
{
    struct outcome_range *ranges = outcomes->header.verified;

    if (place_compare(until, place_max(outcomes->gap_end, ranges[0].until)) <= 0) return;
    if (place_compare(outcomes->gap_end, ranges[0].until) > 0) {
        memmove(ranges + 1, ranges, (OUTCOME_RANGES_MAX - 1) * sizeof *ranges);
        ranges[0].after = outcomes->gap_end;
    }
    ranges[0].until = until;
    commit(outcomes);
}

void outcomes_settle(struct outcomes *outcomes, uint64_t index, const struct outcomes_final *final)
{
    struct outcome_header *header = &outcomes->header;

    if (outcomes->ignores_run) return;
    outcomes->is_settled |= index >= header->stale_until;
    if (outcomes->is_settled) outcomes->settled_forcings = header->forcings;
    if (outcomes->is_replaying) {
        if (final != NULL && final->index <= index)
            verify_after_gap(outcomes, place_of_final(final));
        return;
    }
    /* After a restart, the machine itself runs through the gap. */
    if (index >= header->gap_until) header->has_gap = false;
    if (header->has_gap || final == NULL || final->index > index ||
        place_compare(place_of_final(final), outcome_header_final(header)) <= 0)
        return;
    header->finalized = final->index;
    header->final_items = final->items;
    header->anchor = final->digest;
    (void)outcomes_flush(outcomes);
}

/* ---- a rebuild ------------------------------------------------------------------------------- */

uint64_t outcomes_lacking(const struct outcomes *outcomes)
{
    const struct outcome_header *header = &outcomes->header;

    if (header->complete_from <= outcome_header_unpruned(header)) return 0;
    return u64_max(header->complete_from, header->rows_from);
}

void outcomes_expect_rebuild(struct outcomes *outcomes, bool is_expected)
{
    outcomes->is_rebuild_expected = is_expected;
}

struct merge {
    struct outcomes *outcomes;
    struct outcome_store *from;
    struct place until; /* of the last row that is merged */
    uint64_t bytes;
};

static bool merge_row(void *context, const struct outcome_row *rebuilt)
{
    struct merge *merge = context;
    struct outcomes *outcomes = merge->outcomes;
    struct outcome_row row = *rebuilt, old;

    if (place_compare(row.place, merge->until) == 0) return true;
    merge->bytes += OUTCOME_HEAD_BYTES + row.outcome.entries.len + row.changes.first.len +
                    row.changes.further_bytes;
    const bool has_old = outcome_store_get(&old, outcomes->store, row.place);
    if (!outcome_store_is_readable(outcomes->store)) return false;
    if (has_old) {
        row.added = old.added;
        row.revised = old.revised;
        row.earlier = old.earlier;
        row.is_silent &= old.is_silent;
        outcome_store_remove(outcomes->store, &outcomes->header, &old);
    }
    outcome_store_put(outcomes->store, &outcomes->header, &row);
    for (uint32_t number = 1; number < row.changes.parts; number++) {
        const struct bytes part = outcome_store_get_part(merge->from, row.place, number);

        if (part.data == NULL) return false;
        outcome_store_put_part(outcomes->store, row.place, number, part);
    }
    merge->until = row.place;
    return merge->bytes < MERGED_BYTES_MAX;
}

static bool prune_any_row(void *context, const struct outcome_row *row)
{
    (void)prune_row(context, row);
    return ((struct outcomes *)context)->removals < REMOVALS_MAX;
}

enum status outcomes_merge(struct outcomes *outcomes, struct outcomes *rebuilt, struct place *until)
{
    struct outcome_header *header = &outcomes->header;
    struct merge merge = {outcomes, rebuilt->store, *until, 0};

    CHECK(!header->has_gap && !outcomes->is_replaying);
    if (outcomes_failure(outcomes) != NULL) return ERR_IO;
    bool is_done = outcome_store_scan(rebuilt->store, &(struct outcome_scan){.after = header->floor,
                                                                             .until = *until,
                                                                             .is_descending = true,
                                                                             .visit = merge_row,
                                                                             .context = &merge});
    if (!outcome_store_is_readable(rebuilt->store) || !outcome_store_is_readable(outcomes->store)) {
        commit(outcomes);
        return ERR_IO;
    }
    *until = merge.until;
    /* The rebuild had the same limit. What it has pruned cannot be completed, so it goes here too. */
    is_done = is_done && outcome_store_scan(outcomes->store,
                                            &(struct outcome_scan){.after = header->floor,
                                                                   .until = rebuilt->header.floor,
                                                                   .visit = prune_any_row,
                                                                   .context = outcomes});
    if (is_done) header->floor = place_max(header->floor, rebuilt->header.floor);

    /* A reader that is past the end of a pre-block still needs the items that L1 forced after it. */
    const uint64_t whole = is_done ? 0 : place_preblock(*until) + 2;
    header->complete_from =
        u64_max(u64_min(header->complete_from, whole), outcome_header_unpruned(header));
    header->rows_from = u64_min(header->rows_from, whole);
    commit(outcomes);
    prune(outcomes);
    return is_done ? OK : ERR_FULL;
}

/* ---- the disk, and readers ------------------------------------------------------------------- */

bool outcomes_flush(struct outcomes *outcomes)
{
    if (outcomes->store != NULL) commit(outcomes);
    return outcomes_failure(outcomes) == NULL && !outcomes->is_replaying && !outcomes->is_closed;
}

void outcomes_sync(struct outcomes *outcomes)
{
    pthread_mutex_lock(&outcomes->lock);
    if (outcomes->store != NULL) outcome_store_sync(outcomes->store);
    pthread_mutex_unlock(&outcomes->lock);
}

struct outcomes_view outcomes_view(const struct outcomes *outcomes)
{
    return (struct outcomes_view){.store = outcomes->store,
                                  .header = &outcomes->header,
                                  .is_settled = outcomes->is_settled,
                                  .forcings = outcomes->settled_forcings,
                                  .start_forcings = outcomes->start_forcings,
                                  .is_rebuild_expected = outcomes->is_rebuild_expected,
                                  .changed = outcomes->changed};
}

bool outcomes_is_final(const struct outcomes_view *view, struct place place)
{
    return outcome_header_is_final(view->header, place);
}

bool outcomes_is_complete(const struct outcomes_view *view, uint64_t from, uint64_t until)
{
    return view->store != NULL && outcome_store_is_readable(view->store) &&
           u64_max(from, 1) >= view->header->complete_from && until <= view->header->finalized;
}
