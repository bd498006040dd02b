/* Lookups, lists and streams of stored outcomes. Each call does a bounded amount of work. The view must have a store. */
#ifndef SEQUENCER_OUTCOMES_READING_H
#define SEQUENCER_OUTCOMES_READING_H

#include "common/rollup/rollup.h"
#include "sequencer/outcomes/history.h"

/* What one call examines of a list, or of a stream. */
#define OUTCOMES_ROWS_MAX  4096u
#define OUTCOMES_BYTES_MAX ((size_t)1 << 20)

/* Considers only places after `after`. The row is valid until the store is used again. */
bool outcomes_find(struct outcome_row *ret_row,
                   const struct outcomes_view *view,
                   const struct outcome_id *id,
                   struct place after);

/* True if the store may lack an outcome that the lookup should have given instead. `found` is its row, or NULL. */
bool outcomes_may_lack(const struct outcomes_view *view, const struct outcome_row *found);

/* All zeros: every outcome. */
struct outcome_filter {
    uint32_t count;
    struct tag tags[3]; /* of an account, a token and an event */
    bool has_kind;
    enum outcome_kind kind;
    bool is_migration; /* with the kind OUTCOME_END_BLOCK */
    bool has_rows;     /* the reader wants their changes, and so the silent ones too */
};

enum outcome_news { OUTCOME_NEWS_OPTIMISTIC, OUTCOME_NEWS_CHANGED, OUTCOME_NEWS_FINAL };

struct outcome_reader {
    struct outcome_filter filter;
    struct outcome_cursor cursor; /* includes the row when `take` is called */

    /* False: no more for now. */
    bool (*take)(void *context, const struct outcome_row *row, enum outcome_news news);
    void *context;

    bool takes_voids; /* even unseen ones, because it reads for others */

    /* Of a stream that looks for the changes after so many forcings. */
    uint64_t checked_forcings;
    struct place checked;
};

/* Cursors: after a pre-block; and after everything that is stored. */
struct outcome_cursor outcomes_cursor_after(const struct outcomes_view *view, uint64_t preblock);
struct outcome_cursor outcomes_cursor_now(const struct outcomes_view *view);

/* Each gives the next outcomes to `take`, and returns true if there may be more. */
bool outcomes_list(struct outcome_reader *reader,
                   const struct outcomes_view *view,
                   struct place until);
bool outcomes_list_back(struct outcome_reader *reader,
                        const struct outcomes_view *view,
                        struct place after);
bool outcomes_follow(struct outcome_reader *reader, const struct outcomes_view *view);

/* True if the row, once it is final, only tells this filter's reader that an optimistic outcome is gone. */
bool outcomes_is_void(const struct outcome_filter *filter, const struct outcome_row *row);

/* The pre-block from which no outcome is missing, or lacks changes that the reader wants. */
uint64_t outcomes_complete_from(const struct outcome_reader *reader,
                                const struct outcomes_view *view);

/* True if a rebuild may add outcomes after the cursor. A stream then stands still, and a list must not begin. */
bool outcomes_must_wait(const struct outcome_reader *reader, const struct outcomes_view *view);

/* True if outcomes after the cursor may be missing, and nothing will add them. */
bool outcomes_has_gap(const struct outcome_reader *reader, const struct outcomes_view *view);

#endif
