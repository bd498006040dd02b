#include "sequencer/outcomes/history.h"

#include <pthread.h>
#include <stdlib.h>

#include "common/log.h"

/* Rows removed in one write. */
#define REMOVALS_MAX 1024u

struct outcomes {
    char *directory; /* NULL: in memory */
    uint64_t bytes_max;
    pthread_mutex_t lock; /* of the pointer `store`, against outcomes_sync */
    struct outcome_store *store;
    struct outcome_header header;
    bool is_confirmed; /* the store belongs to a state that was served */
    bool is_settled;
    uint64_t settled_forcings;
    uint64_t changed;

    bool ignores_run;  /* it knows fewer forcings than the store, so a rewind will follow */
    uint64_t ended;    /* the last pre-block whose end this run has passed */
    uint32_t removals; /* in this write */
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
    set_store(outcomes, NULL);
    pthread_mutex_destroy(&outcomes->lock);
    free(outcomes->directory);
    free(outcomes);
}

static void leave_disk(struct outcomes *outcomes, const char *reason)
{
    log_error("outcomes: %s; keeping them in memory until a restart", reason);
    free(outcomes->directory);
    outcomes->directory = NULL;
}

static void open_store(struct outcomes *outcomes)
{
    struct outcome_store *store;
    struct error_line error;
    enum status status = outcome_store_open(&store, &outcomes->header, outcomes->directory, &error);

    if (status == ERR_CORRUPT) {
        log_warn("outcomes: the saved ones are not used: %s", error.text);
        outcome_store_destroy(outcomes->directory);
        status = outcome_store_open(&store, &outcomes->header, outcomes->directory, &error);
    }
    if (status != OK) {
        leave_disk(outcomes, error.text);
        CHECK(outcome_store_open(&store, &outcomes->header, NULL, &error) == OK);
    }
    set_store(outcomes, store);
}

static void destroy_store(struct outcomes *outcomes)
{
    set_store(outcomes, NULL);
    if (outcomes->directory != NULL) outcome_store_destroy(outcomes->directory);
}

static void commit(struct outcomes *outcomes)
{
    outcome_store_commit(outcomes->store, &outcomes->header);
    outcomes->removals = 0;
    if (outcome_store_failure(outcomes->store) == NULL) return;

    struct outcome_header header = outcomes->header;
    struct error_line error;

    (void)error_line_set(&error, ERR_IO, "%s", outcome_store_failure(outcomes->store));
    destroy_store(outcomes);
    leave_disk(outcomes, error.text);
    open_store(outcomes);
    header.rows = header.bytes = 0;
    header.complete_from = u64_max(header.complete_from, header.last.preblock + 1);
    outcomes->header = header;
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
    header->complete_from = u64_max(header->complete_from, row->place.preblock + 1);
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

static bool cut_row(void *context, const struct outcome_row *row)
{
    ((struct outcomes *)context)->header.last = row->place;
    return remove_row(context, row);
}

/* The runs that could confirm or change these rows will not be repeated. */
static void remove_optimistic(struct outcomes *outcomes)
{
    struct outcome_header *header = &outcomes->header;
    const struct place final = place_last(header->finalized);

    header->stale_until = header->last.preblock;
    header->through = header->finalized; /* so that a restart in the middle removes the rest */
    for (bool is_done = false; !is_done; commit(outcomes))
        is_done = outcome_store_scan(outcomes->store, &(struct outcome_scan){.after = final,
                                                                             .until = header->last,
                                                                             .is_descending = true,
                                                                             .visit = cut_row,
                                                                             .context = outcomes});
    if (header->last.preblock > header->finalized) header->last = place_end(header->finalized);
}

void outcomes_start(struct outcomes *outcomes, const struct outcomes_start *start)
{
    struct outcome_header *header = &outcomes->header;

    if (outcomes->store == NULL) open_store(outcomes);
    /* A rollup can be created again under its old name. Only the checks of a saved state detect that. */
    if (!digest_is_zero(&header->identity) && (!digest_equal(&header->identity, &start->identity) ||
                                               (!start->is_resumed && !outcomes->is_confirmed))) {
        destroy_store(outcomes);
        open_store(outcomes);
    }
    if (digest_is_zero(&header->identity)) header->complete_from = start->index + 1;
    header->identity = start->identity;
    outcomes->is_settled = outcomes->ignores_run = false;
    if (!start->is_resumed || header->through < start->index) {
        if (start->index > header->finalized)
            header->complete_from = u64_max(header->complete_from, start->index + 1);
        remove_optimistic(outcomes);
        header->through = start->index;
    }
    commit(outcomes);
}

/* ---- runs ------------------------------------------------------------------------------------ */

void outcomes_begin_run(struct outcomes *outcomes, uint64_t forcings, uint64_t index)
{
    struct outcome_header *header = &outcomes->header;

    outcomes->ended = index;
    outcomes->ignores_run = forcings < header->forcings;
    if (forcings <= header->forcings) return;
    header->forcings = forcings;
    header->stale_until = u64_max(header->stale_until, header->last.preblock);
    outcomes->is_settled = false;
}

static bool is_same(const struct outcome_row *a, const struct outcome_row *b)
{
    const struct outcome *x = &a->outcome, *y = &b->outcome;

    return place_compare(a->place, b->place) == 0 && x->status == y->status &&
           x->cause == y->cause && x->fee == y->fee && x->steps == y->steps &&
           digest_equal(&x->hash, &y->hash) && x->entries.len == y->entries.len &&
           (x->entries.len == 0 || memcmp(x->entries.data, y->entries.data, x->entries.len) == 0);
}

/* `old` is the stored row of the same transaction, item or end; or NULL. */
static void put_row(struct outcomes *outcomes,
                    struct outcome_row row,
                    const struct outcome_row *old)
{
    row.added = row.revised = outcomes->header.forcings;
    if (old != NULL) {
        if (is_same(&row, old)) return;
        tags_of_subjects(&outcomes->earlier, &old->outcome);
        tags_merge(&outcomes->earlier, old->earlier);
        row.earlier = tags_view(&outcomes->earlier);
        row.added = old->added;
        outcome_store_remove(outcomes->store, &outcomes->header, old);
        outcomes->changed++;
    }
    if (place_compare(row.place, outcomes->header.floor) > 0)
        outcome_store_put(outcomes->store, &outcomes->header, &row);
}

/* The run has passed these ends without a record. One that had a record before becomes empty, which readers see as a change. */
static void pass_ends(struct outcomes *outcomes, uint64_t index)
{
    const uint64_t last = u64_min(index, outcomes->header.last.preblock);
    struct outcome_row old;

    for (uint64_t preblock = outcomes->ended + 1; preblock <= last; preblock++) {
        if (place_compare(place_end(preblock), outcomes->header.last) > 0 ||
            !outcome_store_get(&old, outcomes->store, place_end(preblock)))
            continue;
        const struct outcome empty = {.kind = OUTCOME_END_BLOCK,
                                      .preblock = preblock,
                                      .position = old.outcome.position,
                                      .entries = text_view("")};
        put_row(outcomes, (struct outcome_row){.place = old.place, .outcome = empty}, &old);
    }
    outcomes->ended = u64_max(outcomes->ended, index);
}

void outcomes_add(struct outcomes *outcomes, const struct outcome *outcome, bool is_forced)
{
    const struct outcome_row row = {.place = place_of(outcome, is_forced), .outcome = *outcome};
    struct outcome_row old;
    bool has_old;

    if (outcomes->ignores_run) return;
    pass_ends(outcomes, u64_minus(outcome->preblock, 1));
    if (outcome->kind == OUTCOME_END_BLOCK) outcomes->ended = outcome->preblock;
    if (outcome->item > 0) { /* forcing moves an item to an earlier place */
        const struct tag tag = tag_of_number(TAG_ITEM, outcome->item);
        has_old = outcome_store_find(&old, outcomes->store, &tag, outcomes->header.floor);
    } else {
        has_old = place_compare(row.place, outcomes->header.last) <= 0 &&
                  outcome_store_get(&old, outcomes->store, row.place);
    }
    put_row(outcomes, row, has_old ? &old : NULL);
}

void outcomes_end_run(struct outcomes *outcomes, uint64_t index)
{
    if (outcomes->ignores_run) return;
    pass_ends(outcomes, index);
    outcomes->header.through = u64_max(outcomes->header.through, index);
    if (outcome_store_has_changes(outcomes->store)) commit(outcomes);
    prune(outcomes);
}

void outcomes_settle(struct outcomes *outcomes, uint64_t index, uint64_t finalized)
{
    struct outcome_header *header = &outcomes->header;

    outcomes->is_confirmed = outcomes->store != NULL;
    if (outcomes->ignores_run) return;
    outcomes->is_settled |= index >= header->stale_until;
    if (outcomes->is_settled) outcomes->settled_forcings = header->forcings;
    if (u64_min(index, finalized) <= header->finalized) return;
    header->finalized = u64_min(index, finalized);
    outcomes_flush(outcomes);
}

void outcomes_flush(struct outcomes *outcomes)
{
    if (outcomes->store != NULL) commit(outcomes);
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
                                  .changed = outcomes->changed};
}
