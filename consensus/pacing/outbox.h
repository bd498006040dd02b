/* A queue of copies of the core's actions, whose own memory lasts only until the next step. */
#ifndef CONSENSUS_PACING_OUTBOX_H
#define CONSENSUS_PACING_OUTBOX_H

#include "consensus/core/core.h"

/* A node that holds so many actions drops its peers' messages. */
#define OUTBOX_ACTIONS_MAX 65536u

/* One allocation, with the data that the action points to at its end. */
struct outbox_item {
    struct outbox_item *next;
    uint64_t write; /* the number of the write that it waits for */
    struct core_action action;
    struct preblock preblock;
    struct vertex_ref refs[];
};

/* Begins zero-filled. */
struct outbox {
    struct outbox_item *first;
    struct outbox_item *last;
    size_t count;
};

/* `action` is not a record. */
void outbox_push(struct outbox *outbox, const struct core_action *action, uint64_t write);

/* Removes the oldest item, which the caller frees. NULL: there is none. */
struct outbox_item *outbox_pop(struct outbox *outbox);

#endif
