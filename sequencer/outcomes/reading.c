#include "sequencer/outcomes/reading.h"

bool outcomes_find(struct outcome_row *ret_row,
                   const struct outcomes_view *view,
                   const struct outcome_id *id,
                   struct place after)
{
    after = place_max(after, view->header->floor);
    if (id->type == OUTCOME_ID_END)
        return outcome_store_get(ret_row, view->store, place_end(id->number)) &&
               !ret_row->is_silent;
    if (id->type == OUTCOME_ID_TIMER)
        return outcome_store_get(ret_row, view->store, place_timer(id->number, id->position));
    if (id->type != OUTCOME_ID_HASH) {
        const struct tag tag =
            tag_of_number(id->type == OUTCOME_ID_ITEM ? TAG_ITEM : TAG_WITHDRAWAL, id->number);
        return outcome_store_find(ret_row, view->store, &tag, after);
    }
    for (enum tag_type type = TAG_RAN; type <= TAG_REFUSED; type++) {
        const struct tag tag = tag_make(type, (struct bytes){id->hash.bytes, sizeof id->hash});
        if (outcome_store_find(ret_row, view->store, &tag, after)) return true;
    }
    return false;
}

bool outcomes_may_lack(const struct outcomes_view *view, const struct outcome_row *found)
{
    const bool is_waiting = view->header->has_gap || !outcome_store_is_readable(view->store);

    if (found == NULL) return is_waiting;
    if (found->outcome.status == OUTCOME_DUPLICATE)
        return is_waiting || view->header->complete_from > 1;
    return is_waiting && found->outcome.status == OUTCOME_REFUSED;
}

struct outcome_cursor outcomes_cursor_after(const struct outcomes_view *view, uint64_t preblock)
{
    return (struct outcome_cursor){place_end(preblock), place_end(preblock), view->forcings};
}

struct outcome_cursor outcomes_cursor_now(const struct outcomes_view *view)
{
    const struct outcome_header *header = view->header;
    struct outcome_cursor cursor = outcomes_cursor_after(
        view, u64_max(header->finalized, u64_minus(header->complete_from, 1)));

    cursor.seen = place_max(cursor.seen, header->last);
    if (place_compare(cursor.seen, outcome_header_final(header)) <= 0) cursor.final = cursor.seen;
    return cursor;
}

uint64_t outcomes_complete_from(const struct outcome_reader *reader,
                                const struct outcomes_view *view)
{
    return u64_max(view->header->complete_from,
                   reader->filter.has_rows ? view->header->rows_from : 0);
}

bool outcomes_must_wait(const struct outcome_reader *reader, const struct outcomes_view *view)
{
    const struct outcome_cursor *cursor = &reader->cursor;
    const uint64_t from = outcomes_complete_from(reader, view);

    /* A migration or forced items can follow the end of the last incomplete pre-block. */
    const bool needs_more =
        reader->filter.has_rows || cursor->forcings < u64_min(view->forcings, view->start_forcings);
    return view->is_rebuild_expected &&
           view->header->complete_from > outcome_header_unpruned(view->header) &&
           cursor->final.preblock < from - !needs_more;
}

bool outcomes_has_gap(const struct outcome_reader *reader, const struct outcomes_view *view)
{
    const uint64_t last_incomplete = u64_minus(outcomes_complete_from(reader, view), 1);

    if (outcomes_must_wait(reader, view)) return false;
    return place_compare(reader->cursor.final, view->header->floor) < 0 ||
           reader->cursor.final.preblock < last_incomplete;
}

/* ---- scans ----------------------------------------------------------------------------------- */

#define ROW_WORK   (OUTCOMES_BYTES_MAX / OUTCOMES_ROWS_MAX)
#define ENTRY_WORK 64u

struct pass {
    struct outcome_reader *reader;
    const struct outcomes_view *view;
    size_t work; /* in bytes, as OUTCOMES_BYTES_MAX */
};

static bool matches(const struct outcome_filter *filter,
                    const struct outcome_row *row,
                    bool or_earlier)
{
    static struct tags tags; /* large */

    if (filter->has_kind && row->outcome.kind != filter->kind) return false;
    if (filter->has_kind && place_is_migration(row->place) != filter->is_migration) return false;
    if (row->is_silent && !filter->has_rows) return false;
    if (filter->count > 0) tags_of_subjects(&tags, &row->outcome);
    for (uint32_t i = 0; i < filter->count; i++)
        if (!tags_have(tags_view(&tags), &filter->tags[i]) &&
            !(or_earlier && tags_have(row->earlier, &filter->tags[i])))
            return false;
    return true;
}

/* An entry can be as short as four bytes, and still becomes objects of JSON. */
static size_t work_of(const struct outcome_row *row)
{
    struct bytes entries = row->outcome.entries;
    struct outcome_entry entry;
    size_t work = ROW_WORK + entries.len + row->changes.first.len;

    while (outcome_next_entry(&entry, &entries))
        work += ENTRY_WORK;
    return work;
}

/* Counts the row, and gives it to the reader if that wants it. False ends the scan. */
static bool offer(struct pass *pass,
                  const struct outcome_row *row,
                  bool is_wanted,
                  enum outcome_news news)
{
    struct outcome_reader *reader = pass->reader;

    pass->work += work_of(row);
    if (is_wanted && !reader->take(reader->context, row, news)) return false;
    return pass->work < OUTCOMES_BYTES_MAX;
}

/* Uses the index if the filter has tags. A place that the search tried in vain matches no filter. False if the scan ended early. */
static bool scan(struct pass *pass, struct outcome_scan range)
{
    const struct outcome_filter *filter = &pass->reader->filter;
    struct tag tags[OUTCOME_SEARCH_TAGS_MAX];
    uint32_t count = 0;

    for (; count < filter->count; count++)
        tags[count] = filter->tags[count];
    if (filter->has_kind && filter->kind != OUTCOME_TRANSACTION)
        tags[count++] = tag_of_number(TAG_KIND, filter->kind);
    range.after = place_max(range.after, pass->view->header->floor);
    range.until = place_min(range.until, pass->view->header->last);
    range.context = pass;
    return count == 0 ? outcome_store_scan(pass->view->store, &range)
                      : outcome_store_search(pass->view->store, &range, tags, count);
}

static bool is_final(const struct pass *pass, const struct outcome_row *row)
{
    return place_compare(row->place, outcome_header_final(pass->view->header)) <= 0;
}

bool outcomes_is_void(const struct outcome_filter *filter, const struct outcome_row *row)
{
    return outcome_is_blank(&row->outcome) && (row->changes.parts == 0 || !filter->has_rows);
}

/* A sequencer that never had the optimistic outcome has no such row. */
static bool is_void(const struct pass *pass, const struct outcome_row *row)
{
    return outcomes_is_void(&pass->reader->filter, row) && is_final(pass, row);
}

/* ---- lists ----------------------------------------------------------------------------------- */

/* A list gives each outcome once. So its `final` stops at the first one that was not final. */
static void advance_list(struct pass *pass, struct place place)
{
    struct outcome_cursor *cursor = &pass->reader->cursor;
    const struct outcome_header *header = pass->view->header;
    const bool is_final = place_compare(place, outcome_header_final(header)) <= 0;

    if (place_compare(cursor->final, cursor->seen) == 0)
        cursor->final = place_max(cursor->final, is_final ? place : place_end(header->finalized));
    cursor->seen = place_max(cursor->seen, place);
}

static bool offer_listed(struct pass *pass, const struct outcome_row *row)
{
    return offer(pass, row, !is_void(pass, row) && matches(&pass->reader->filter, row, false),
                 is_final(pass, row) ? OUTCOME_NEWS_FINAL : OUTCOME_NEWS_OPTIMISTIC);
}

static bool visit_listed(void *context, const struct outcome_row *row)
{
    advance_list(context, row->place);
    return offer_listed(context, row);
}

bool outcomes_list(struct outcome_reader *reader,
                   const struct outcomes_view *view,
                   struct place until)
{
    struct pass pass = {.reader = reader, .view = view};
    const struct outcome_header *header = view->header;

    /* The cursor must not pass outcomes that a replay will add. */
    if (header->has_gap && place_compare(reader->cursor.seen, place_last(header->gap_until)) < 0)
        until = place_min(until, outcome_header_final(header));
    if (!scan(&pass, (struct outcome_scan){
                         .after = reader->cursor.seen, .until = until, .visit = visit_listed}))
        return true;
    advance_list(&pass, place_min(until, outcomes_cursor_now(view).seen));
    return false;
}

static bool visit_listed_back(void *context, const struct outcome_row *row)
{
    struct outcome_cursor *cursor = &((struct pass *)context)->reader->cursor;

    if (place_compare(row->place, cursor->seen) == 0) return true;
    cursor->final = cursor->seen = row->place;
    return offer_listed(context, row);
}

bool outcomes_list_back(struct outcome_reader *reader,
                        const struct outcomes_view *view,
                        struct place after)
{
    struct pass pass = {.reader = reader, .view = view};

    return !scan(&pass, (struct outcome_scan){.after = after,
                                              .until = reader->cursor.seen,
                                              .is_descending = true,
                                              .visit = visit_listed_back});
}

/* ---- streams --------------------------------------------------------------------------------- */

static bool visit_changed(void *context, const struct outcome_row *row)
{
    struct pass *pass = context;
    struct outcome_reader *reader = pass->reader;
    const bool is_new = row->added > reader->cursor.forcings;
    const bool is_news = row->revised > reader->cursor.forcings && !(is_new && is_final(pass, row));

    reader->checked = row->place;
    return offer(pass, row, is_news && matches(&reader->filter, row, !is_new),
                 is_new ? OUTCOME_NEWS_OPTIMISTIC : OUTCOME_NEWS_CHANGED);
}

static bool visit_final(void *context, const struct outcome_row *row)
{
    struct outcome_reader *reader = ((struct pass *)context)->reader;
    const bool is_news = reader->takes_voids || !is_void(context, row) ||
                         place_compare(row->place, reader->cursor.seen) <= 0;

    reader->cursor.final = row->place;
    reader->cursor.seen = place_max(reader->cursor.seen, row->place);
    return offer(context, row, is_news && matches(&reader->filter, row, true), OUTCOME_NEWS_FINAL);
}

static bool visit_optimistic(void *context, const struct outcome_row *row)
{
    struct outcome_reader *reader = ((struct pass *)context)->reader;

    reader->cursor.seen = row->place;
    return offer(context, row, matches(&reader->filter, row, false), OUTCOME_NEWS_OPTIMISTIC);
}

/* The cursor keeps its forcings until the last change is given, so a reader that resumes before that misses none. */
static bool follow_changes(struct pass *pass)
{
    struct outcome_reader *reader = pass->reader;

    if (reader->cursor.forcings == pass->view->forcings) return true;
    if (reader->checked_forcings != pass->view->forcings) reader->checked = reader->cursor.final;
    reader->checked_forcings = pass->view->forcings;
    if (!scan(pass, (struct outcome_scan){.after = reader->checked,
                                          .until = reader->cursor.seen,
                                          .visit = visit_changed}))
        return false;
    reader->cursor.forcings = pass->view->forcings;
    return true;
}

bool outcomes_follow(struct outcome_reader *reader, const struct outcomes_view *view)
{
    struct pass pass = {.reader = reader, .view = view};
    struct outcome_cursor *cursor = &reader->cursor;
    const uint64_t finalized = view->header->finalized;

    /* A cursor of another sequencer can know a forcing earlier than this one. */
    if (!view->is_settled || cursor->forcings > view->forcings) return false;
    if (outcomes_must_wait(reader, view)) return false;
    if (!follow_changes(&pass) ||
        !scan(&pass, (struct outcome_scan){.after = cursor->final,
                                           .until = outcome_header_final(view->header),
                                           .visit = visit_final}))
        return true;
    cursor->final = place_max(cursor->final, place_end(finalized));
    cursor->seen = place_max(cursor->seen, cursor->final);
    if (!scan(&pass, (struct outcome_scan){.after = cursor->seen,
                                           .until = view->header->last,
                                           .visit = visit_optimistic}))
        return true;
    cursor->seen = place_max(cursor->seen, view->header->last);
    return false;
}
