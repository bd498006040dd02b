/* What a kernel stores about an upgrade and about L1's time, and what its file declares. docs/spec/upgrades.md has the rules.
 * All of it is little-endian. The plain kernel has none of it. */
#ifndef COMMON_FORMAT_UPGRADE_RECORDS_H
#define COMMON_FORMAT_UPGRADE_RECORDS_H

#include "common/format/format.h"

/* ---- a kernel's file ------------------------------------------------------------------------- */

/* The name of a custom section, by which a kernel promises to undo its own upgrade if that fails. A later version may be longer. */
#define UPGRADE_SECTION "dsn-upgrade"

struct upgrade_declaration {
    uint32_t version; /* at least 1 */
    uint32_t layout;
};

/* False for a kernel of an earlier release, and for one that is not built for an application. */
static inline bool upgrade_read_declaration(struct upgrade_declaration *ret_declaration,
                                            struct bytes wasm)
{
    struct reader reader = reader_make(wasm.data, wasm.len);

    (void)reader_u64(&reader);
    while (!reader.failed && reader.left > 0) {
        const uint8_t kind = reader_u8(&reader);
        const struct bytes content = reader_view(&reader, bcs_read_length(&reader, UINT32_MAX));
        struct reader section = reader_make(content.data, content.len);
        const struct bytes name = reader_view(&section, reader_u8(&section));

        if (kind != 0 || name.len != sizeof UPGRADE_SECTION - 1 ||
            memcmp(name.data, UPGRADE_SECTION, name.len) != 0)
            continue;
        ret_declaration->version = reader_u32(&section);
        ret_declaration->layout = reader_u32(&section);
        return !section.failed && ret_declaration->version > 0;
    }
    return false;
}

/* ---- an upgrade ------------------------------------------------------------------------------ */

struct upgrade_id {
    uint64_t number; /* of the announcement; 0 in a state ahead of L1 */
    uint64_t index;  /* of the handover */
    struct digest root;
};

/* Exists from a kernel's activation until it has shown that it can use the state, and so also during a halt. */
#define UPGRADE_TRIAL_PATH "/trial"

/* The kernel that returns if the trial fails. Without one, the rollup halts: MIGRATION_FAULT_PATH of common/wallet/layout.h. */
#define UPGRADE_PREVIOUS_PATH UPGRADE_TRIAL_PATH "/previous"

struct upgrade_trial {
    struct upgrade_id id; /* zeros after a kernel of an earlier release */
    uint32_t starts;      /* runs in a row that have not come to their end */
    uint32_t schemes;     /* of wallets, which the previous kernel accepted */
};

/* The last handover whose kernel did not take over. The rollup works as before it. The next activation deletes this value. */
#define UPGRADE_FAILURE_PATH     "/fault/undone"
#define UPGRADE_REASON_BYTES_MAX 200u

/* Has one byte below it for each such handover, named by its index. These stay, because a sequencer may repeat a handover long
 * after a later one has activated the same kernel. */
#define UPGRADE_SKIPPED_PATH "/fault/upgrade"

/* Stored without the unused end of `reason`. */
struct upgrade_failure {
    struct upgrade_id id;
    char reason[UPGRADE_REASON_BYTES_MAX + 1];
};

/* An application has written a part of the reason, so bytes that are not printable become `?`. */
static inline void upgrade_reason_decode(char ret_reason[UPGRADE_REASON_BYTES_MAX + 1],
                                         struct bytes text)
{
    memset(ret_reason, 0, UPGRADE_REASON_BYTES_MAX + 1);
    for (size_t i = 0; i < UPGRADE_REASON_BYTES_MAX && i < text.len; i++)
        ret_reason[i] = (char)(text.data[i] < ' ' || text.data[i] > '~' ? '?' : text.data[i]);
}

static inline bool upgrade_failure_decode(struct upgrade_failure *ret_failure, struct bytes value)
{
    const size_t id_len = sizeof ret_failure->id;

    if (value.len <= id_len) return false;
    memcpy(&ret_failure->id, value.data, id_len);
    upgrade_reason_decode(ret_failure->reason,
                          (struct bytes){value.data + id_len, value.len - id_len});
    return true;
}

/* ---- L1's time ------------------------------------------------------------------------------- */

#define L1_TIME_PATH "/time"

/* Notices and timeouts are configured in levels of this length. */
#define L1_TIME_LEVEL_SECONDS 6u

/* A header waits while it is dated more than this after L1's time. */
#define L1_TIME_AHEAD_SECONDS_MAX 3600u

struct l1_time {
    uint64_t seconds; /* the timestamp of the block before `level` */
    uint32_t level;
    uint32_t block_seconds; /* of the shortest block so far, at most 6 */
};

/* How many of L1's levels a configured period takes. `time` is zeros for a kernel that stores none. */
static inline uint64_t l1_time_scale(const struct l1_time *time, uint64_t levels)
{
    if (time->block_seconds == 0) return levels;
    return (levels * L1_TIME_LEVEL_SECONDS + time->block_seconds - 1) / time->block_seconds;
}

#endif
