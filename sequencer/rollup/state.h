/* What a sequencer reads of the rollup at each head: its cursor. One struct, read at one block hash. */
#ifndef SEQUENCER_ROLLUP_STATE_H
#define SEQUENCER_ROLLUP_STATE_H

#include "common/format/format.h"
#include "rollup-kernel/host/host.h"
#include "sequencer/rollup/values.h"

struct rollup_state {
    int32_t level;
    char hash[ROLLUP_HASH_BYTES];
    bool is_ours;      /* the rollup names our chain; false before the kernel's first run */
    bool installed;    /* the kernel has run once; all below is 0 otherwise */
    uint64_t accepted; /* index of the last certified pre-block taken */
    struct digest accepted_digest;
    uint64_t applied;
    struct digest applied_digest;
    uint64_t finalized; /* applied, two blocks or so behind */
    uint8_t format;     /* of posting; 0: the kernel states none */
    uint64_t epoch;
    uint64_t items;       /* in the log of its bridge */
    uint64_t forcings;    /* of that log */
    uint64_t final_items; /* in the log of the finalized block */
    bool has_head;
    uint32_t head;
    struct config_settings settings;
    uint64_t skipped; /* transactions that trapped twice, ever */
    uint64_t faulty;
    uint8_t cursor[ROLLUP_CURSOR_BYTES];
    uint64_t l1_seconds; /* L1's time; 0 for a kernel that takes headers of any date */
    char halt[UPGRADE_REASON_BYTES_MAX + 1]; /* why a failed upgrade has halted it; or "" */

    /* The kernel runs a guest, and `applied` is what the guest has finished. */
    bool is_wrapped;
    uint32_t wrapper;       /* its version */
    uint32_t final_wrapper; /* in the finalized block; 0: none */
    uint64_t guest_runs;    /* totals of struct wrapped_progress */
    uint64_t guest_work;
    bool is_final_ours; /* the finalized block has our chain too; else `finalized` is 0 */
    bool is_foreign;    /* it is closed because it follows another committee */
    bool has_replaced;  /* and it has followed ours before */
    char closed[256]; /* why the rollup takes none of our pre-blocks; "" if it does, or may soon */
};

/* The last pre-block whose pages the kernel has used and deleted. A wrapper is ahead of its guest. */
static inline uint64_t rollup_state_consumed(const struct rollup_state *state)
{
    struct reader cursor = reader_make(state->cursor, sizeof state->cursor);

    if (!state->is_wrapped) return state->applied;
    return u64_min(u64_max(reader_u64_be(&cursor), state->applied), state->accepted);
}

/* Slots in the list of a publisher (/slots/P): 85 times first u64 | last u64 | published u32 | index u8 | ... of 24 bytes,
 * little-endian. */
#define ROLLUP_SLOTS_MAX 85u

/* Takes every path in a kernel's storage. */
#define ROLLUP_PATH_BYTES (DURABLE_PATH_BYTES_MAX + 1u)

/* OK comes with a state, which is not `installed` before the kernel's first run. Otherwise `state` is NULL and `failure` is a
 * line; ERR_CONFIG means that the rollup is of another network or namespace. A guest or a governance can change that, so a rollup
 * that is wrapped, `was_wrapped` at an earlier head, or `is_governed`, is `closed` instead. */
typedef void rollup_state_done(void *context,
                               enum status status,
                               const struct rollup_state *state,
                               const char *failure);
void rollup_state_read(struct rollup_client *client,
                       rollup_state_done *done,
                       void *context,
                       int32_t level,
                       const char *hash,
                       const struct rollup_source *source,
                       bool was_wrapped,
                       bool is_governed);

#endif
