/* All that a member learns from rollup nodes, for each namespace: what to retain, the bridge's log, and the backlog.
 *
 * A handover can add a namespace at any time. While one above 0 has no working rollup node, the member reads its
 * configuration file each second, and follows the node that is named there. It never leaves a working one. */
#ifndef CONSENSUS_NODE_L1_ROLLUPS_H
#define CONSENSUS_NODE_L1_ROLLUPS_H

#include "consensus/node/l1/backlog.h"
#include "consensus/node/l1/bridge_watch.h"
#include "consensus/node/l1/rollup_watch.h"

/* Begins zero-filled. */
struct rollups {
    struct holds holds;
    struct bridge_watch bridges[NAMESPACES_MAX];
    struct backlog backlogs[NAMESPACES_MAX];
    struct witness witness;
    bool is_contradicted; /* by the witness, and being behind does not explain it */

    const struct runtime *runtime;
    const struct stores *stores;
    const struct epoch_list *epochs;
    void (*on_more)(void *context);
    void *context;
    bool is_reported[NAMESPACES_MAX]; /* the log says that it has no rollup node */
    struct error_line file_problem;   /* as last logged; "": none */
};

/* After the stores and the API are open. `on_more`: a bridge's log has grown, or rollups_pause may have changed. */
void rollups_open(struct rollups *rollups,
                  const struct runtime *runtime,
                  const struct stores *stores,
                  void (*on_more)(void *context),
                  void *context);
void rollups_close(struct rollups *rollups);

/* Before an epoch takes submissions, so that the backlog's limit does not wait for a rollup node's answer. */
void rollups_begin_epoch(struct rollups *rollups);

/* Once a second, before anything is pruned. */
void rollups_turn(struct rollups *rollups);

/* True while the epoch's core must sign nothing (witness.h). */
bool rollups_pause(const struct rollups *rollups, const struct epoch *epoch);

enum rollup_node_state rollups_node_state(const struct rollups *rollups, namespace_t ns);

/* True if the rollup of every namespace has replaced the committee. One tenant alone must not make the members unready. */
bool rollups_have_all_left(const struct rollups *rollups);

/* True when a rollup node is named for each namespace of the epoch. */
bool rollups_are_named(const struct rollups *rollups, const struct epoch *epoch);

/* True when no rollup needs a pre-block of this ended epoch any more. */
bool rollups_have_passed(const struct rollups *rollups, const struct epoch *epoch);

#endif
