/* Connects consensus/migration to the first epoch's mesh. While it waits, that epoch's core gets no event. */
#ifndef CONSENSUS_NODE_PREBLOCKS_MIGRATOR_H
#define CONSENSUS_NODE_PREBLOCKS_MIGRATOR_H

#include "consensus/node/epochs/list.h"

struct migrator;

/* Before the stores are opened; may change options.mode. Close the result even after an error. */
enum status migrator_open(struct migrator **ret_migrator,
                          struct runtime *runtime,
                          const struct epoch_list *epochs,
                          struct error_line *error);
void migrator_close(struct migrator *migrator); /* accepts NULL */

/* True until the members have agreed on the last pre-block of release 5b4c319, and the node has restarted. */
bool migrator_is_waiting(const struct migrator *migrator);

/* True until the new DAG is 200 rounds old: a member that is behind needs the old pre-blocks to find its unexecuted batches. */
bool migrator_holds_history(const struct migrator *migrator);

/* True until the first handover of a migrated network. */
bool migrator_may_have_old_rollup(const struct migrator *migrator);

/* For the core of the first epoch. */
void migrator_set_start(const struct migrator *migrator, struct core_options *options);

/* The last old pre-block, agreed or to be voted for; 0: none. `ret_digest` may be NULL. */
uint64_t migrator_target(const struct migrator *migrator, const struct digest **ret_digest);

/* No certificate here covers a later pre-block. */
uint64_t migrator_certified_limit(const struct migrator *migrator);

/* Before anything of the core is sent on that link. True if the node should try its fetch of history again. */
bool migrator_link_up(struct migrator *migrator,
                      const struct epoch *epoch,
                      authority_t peer,
                      enum mesh_link link);

/* False when the frame is for somebody else. */
bool migrator_take_frame(struct migrator *migrator,
                         const struct epoch *epoch,
                         authority_t peer,
                         enum mesh_link link,
                         struct bytes body);

/* With each runtime_wake. An error stops the node. */
enum status migrator_turn(struct migrator *migrator,
                          bool (*has_fetched)(const void *context, struct range range),
                          const void *context,
                          struct error_line *error);

#endif
