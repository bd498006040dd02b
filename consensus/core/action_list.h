/* The actions of one step, and the arena that holds their keys and messages until the next step.
 *
 * Store writes are returned before all other actions, each group in the order of addition. So one
 * synced write covers a step, and no message leaves before the records that it depends on.
 *
 * Exceeding a capacity fails a CHECK: call action_list_has_room before each unit of work. */
#ifndef CONSENSUS_CORE_ACTION_LIST_H
#define CONSENSUS_CORE_ACTION_LIST_H

#include "consensus/core/core.h"
#include "consensus/core/region.h"

/* The reserve for one ordinary unit of work: actions of each group, and bytes of the arena. */
#define ACTION_LIST_RESERVE       1024u
#define ACTION_LIST_RESERVE_BYTES (2u * 1024u * 1024u)

struct action_list {
    struct core_action *items; /* store writes; action_list_finish appends the others */
    size_t persists_count;
    size_t persists_max;
    struct core_action *others;
    size_t others_count;
    size_t others_max;
    uint8_t *arena;
    size_t arena_used;
    size_t arena_capacity;
};

void action_list_place(struct action_list *list,
                       struct region *region,
                       size_t members,
                       namespace_t last_namespace);

/* Drops the actions and frees the arena. */
void action_list_clear(struct action_list *list);
bool action_list_is_empty(const struct action_list *list);

/* True when this many store writes, other actions and bytes fit. */
static inline bool action_list_fits(const struct action_list *list,
                                    size_t persists,
                                    size_t others,
                                    size_t bytes)
{
    if (list->persists_max - list->persists_count < persists) return false;
    if (list->others_max - list->others_count < others) return false;
    return list->arena_capacity - list->arena_used >= bytes;
}

/* True while the reserve is free. */
static inline bool action_list_has_room(const struct action_list *list)
{
    return action_list_fits(list, ACTION_LIST_RESERVE, ACTION_LIST_RESERVE,
                            ACTION_LIST_RESERVE_BYTES);
}

/* Allocates from the arena, aligned to 8 bytes. */
void *action_list_take(struct action_list *list, size_t bytes);

/* A writer into the arena. action_list_written keeps its bytes; allocate nothing in between. */
struct writer action_list_writer(struct action_list *list, size_t bytes_max);
struct bytes action_list_written(struct action_list *list, const struct writer *writer);

/* Each appends a zeroed action of this kind to its group. */
struct core_action *action_list_add_persist(struct action_list *list, enum core_action_kind kind);
struct core_action *action_list_add_other(struct action_list *list, enum core_action_kind kind);

/* All actions, store writes first. They are valid until action_list_clear. */
struct core_actions action_list_finish(struct action_list *list);

#endif
