/* What rollups still need is not forgotten, whatever --retain says: a pre-block's payload may be only here until a rollup
 * has applied it for good. Each rollup node that is named
 * is asked now and then what its rollup has:
 *
 *   mode inbox, dal   /index at its finalized block
 *   mode reveal       /index at its last cemented commitment: until then somebody may have to execute it again; also when
 *                     the mode may have been reveal since then (seen_settings.h)
 *
 * A wrapped kernel publishes /index only when its guest has finished the pre-block.
 *
 * While one has not answered yet, everything is kept. The node of another network's rollup counts as not answering.
 * docs/operate/node.md#retention. */
#ifndef CONSENSUS_NODE_L1_HOLD_H
#define CONSENSUS_NODE_L1_HOLD_H

#include "common/config/config.h"

#define HOLD_ROLLUPS_MAX 16u

struct event_base;
struct hold;

/* `count` may be 0. The rollups are those of one namespace. Each kernel has this prefix, which outlives the hold, or none. */
struct hold *hold_open(struct event_base *base,
                       namespace_t ns,
                       struct bytes prefix,
                       const struct url *rollups,
                       size_t count);
void hold_close(struct hold *hold); /* NULL is fine */

/* Begins to ask. The committee is the network's first, and outlives the hold. */
void hold_expect(struct hold *hold, const struct committee *committee);

/* One for each namespace; NULL: no rollup node is named. The indexes below are tagged. */
struct holds {
    struct hold *of[NAMESPACES_MAX];
    /* A bit for each namespace that is kept for a rollup that is unnamed or still to come (quotas.h). */
    uint32_t awaited;
};

/* The last pre-block that no rollup needs any more; UINT64_MAX: there are none. */
uint64_t hold_last_free(const struct holds *holds, namespace_t ns);

/* The same, but none of an awaited namespace. */
uint64_t hold_last_prunable(const struct holds *holds, namespace_t ns);

/* The first pre-block that a rollup is known to need. UINT64_MAX: none has answered. */
uint64_t hold_first_reported(const struct holds *holds, namespace_t ns);

#endif
