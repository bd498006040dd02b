/* The stored pre-blocks of which the batch log lacks a batch, because a file of the log is gone or truncated.
 *
 * A store finds them when it opens, so nothing about them is on disk. After that the set only shrinks. It takes 16 bytes for each
 * such pre-block, and none once it is empty. Indexes are tagged. Any thread may call these functions, and NULL is the empty set. */
#ifndef CONSENSUS_STORE_LOST_H
#define CONSENSUS_STORE_LOST_H

#include "common/format/format.h"
#include "consensus/store/holes.h"

/* Of one namespace. */
#define LOST_SPANS_MAX 8u

struct lost_batches;

/* Before the set is shared, and by ascending index. Creates the set if it is NULL. `is_recent`: retention cannot prune it yet. */
void lost_add(struct lost_batches **set, uint64_t index, uint32_t batches, bool is_recent);

struct lost_batches *lost_ref(struct lost_batches *lost);
void lost_unref(struct lost_batches *lost);

/* The pre-blocks from `begin` up to, but without, `end` are whole again, or no longer needed. Only those of the namespace of
 * `begin`. */
void lost_forget(struct lost_batches *lost, uint64_t begin, uint64_t end);

bool lost_has(struct lost_batches *lost, uint64_t index);

/* Batches, not pre-blocks. */
uint64_t lost_count(struct lost_batches *lost);

/* The namespace's first recent one, as of the opening; UINT64_MAX: it had none. */
uint64_t lost_first_recent(const struct lost_batches *lost, namespace_t ns);

/* Ascending ranges that cover the namespace's members. Each begins and ends with one, and may have whole pre-blocks between. */
struct lost_spans {
    uint32_t count;
    struct stored_hole items[LOST_SPANS_MAX];
};
struct lost_spans lost_spans(struct lost_batches *lost, namespace_t ns);

#endif
