/* What a kernel stores about the layout of an application's state, and about a migration to the next one.
 * docs/build/migration.md has the rules. */
#ifndef COMMON_WALLET_LAYOUT_H
#define COMMON_WALLET_LAYOUT_H

#include "common/format/format.h"

/* A struct layout_summary. Absent: the layout is 0. */
#define LAYOUT_PATH "/state/layout"

/* Exists only during a migration: the copy of /state that it changes, whose layout begins with the progress so far. */
#define MIGRATION_PATH          "/migration"
#define MIGRATION_PROGRESS_PATH MIGRATION_PATH "/layout"

/* Why the running kernel's migration failed, as text. */
#define MIGRATION_FAULT_PATH "/fault/migration"

/* As stored, little-endian. */
struct layout_summary {
    uint32_t layout;

    /* Of the migration that led to this layout, or is in progress. */
    uint32_t calls;
    uint64_t steps;
    uint64_t longest_call_steps;
};

static inline struct layout_summary layout_summary_decode(struct bytes value)
{
    struct layout_summary summary = {0};

    if (value.len >= sizeof summary) memcpy(&summary, value.data, sizeof summary);
    return summary;
}

#endif
