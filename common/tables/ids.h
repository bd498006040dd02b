/* What a kernel stores about wallet calls: a summary, and the ids that it keeps among the rows of the application's accounts.
 * docs/spec/tables.md has the rules, and why they hold.
 *
 *   key     sender 22 | id 20. It is longer than a row's key, and sorts right behind the sender's row
 *   value   minute of the expiry u32 LE | for a call that failed: cause u8, reason */
#ifndef COMMON_TABLES_IDS_H
#define COMMON_TABLES_IDS_H

#include "common/tables/page.h"

#define TABLE_ID_BYTES      20u
#define TABLE_ID_KEY_BYTES  (L1_ADDRESS_BYTES + TABLE_ID_BYTES)

#define CALLS_SUMMARY_PATH  "/state/calls"
#define CALLS_PAGED_VERSION 1u

/* The end of the summary. It exists once a page has had an id. */
struct calls_paged {
    uint32_t version;
    uint32_t horizon;   /* no id in a page expires after this second */
    uint64_t clock;     /* in seconds */
    uint32_t forgotten; /* ids up to this minute may be deleted from pages */
    char table[TABLE_NAME_BYTES_MAX + 4];
};

/* As stored, little-endian. */
struct calls_summary {
    /* For kernels that know no pages: the clock, but at least the horizon. They then refuse every call that a page may have. */
    uint64_t stored_clock;
    uint64_t fees;

    /* All ids under /state/spent that can expire are in the minutes from `first` to before `end`. */
    uint32_t first;
    uint32_t end;

    struct calls_paged paged; /* zeros if there is none, or it has another version */
};

_Static_assert(sizeof(struct calls_summary) == 72, "the summary has no padding");

static inline struct calls_summary calls_summary_decode(struct bytes value)
{
    struct calls_summary summary = {0};

    if (value.len > 0) memcpy(&summary, value.data, (size_t)u64_min(value.len, sizeof summary));
    if (summary.paged.version != CALLS_PAGED_VERSION) summary.paged = (struct calls_paged){0};
    summary.paged.table[TABLE_NAME_BYTES_MAX] = '\0';

    /* Another kernel has moved the clock, or there are no pages. */
    if (summary.stored_clock != u64_max(summary.paged.clock, summary.paged.horizon))
        summary.paged.clock = summary.stored_clock;
    return summary;
}

/* False if the leaf's current entry is a row. */
static inline bool table_cursor_id(uint32_t *ret_minute,
                                   const struct table_cursor *cursor,
                                   const struct table_head *head)
{
    struct reader value = reader_make(cursor->value.data, cursor->value.len);

    if (cursor->key_len != TABLE_ID_KEY_BYTES || head->key_bytes != L1_ADDRESS_BYTES) return false;
    *ret_minute = reader_u32(&value);
    return true;
}

#endif
