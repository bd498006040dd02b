/* The epochs whose stores are open, oldest first.
 *
 * An epoch runs while it has a core. It is freed when its store passes to consensus/history. */
#ifndef CONSENSUS_NODE_EPOCHS_LIST_H
#define CONSENSUS_NODE_EPOCHS_LIST_H

#include <limits.h>

#include "consensus/history/history.h"
#include "consensus/node/epochs/carry.h"
#include "consensus/node/epochs/old_keys.h"
#include "consensus/node/epochs/own_batches.h"
#include "consensus/node/epochs/rules.h"
#include "consensus/node/runtime.h"
#include "consensus/worker/worker.h"

/* An epoch's durable pre-blocks in one namespace, as tagged indexes. One that the epoch lacks has made none. */
struct epoch_preblocks {
    uint64_t first;  /* that its store serves; storage_holes may lie between the two */
    uint64_t oldest; /* from here on there is no hole */
    uint64_t made;
    uint64_t certified;
    uint64_t last; /* the handover; 0: not made */
};

struct epoch {
    struct runtime *runtime;
    const struct epoch_list *list;
    struct epoch *next;

    uint64_t number;
    struct committee_file file;
    struct seat seat;
    const struct handover *begin; /* NULL: it is the first */
    const struct handover *end;   /* NULL: not known yet */
    char directory[PATH_MAX];

    struct storage *storage;
    struct storage_client *client;
    struct lost_batches *lost; /* a reference to storage_lost */
    struct core *core;
    struct mesh *mesh;
    struct worker *worker;

    /* Its progress. */
    struct epoch_preblocks preblocks[NAMESPACES_MAX];
    uint32_t reads;  /* of pre-blocks, and STORAGE_RESTORE, in progress */
    round_t round;   /* as the storage was told */
    bool ready;      /* the core said so, once */
    bool may_skip;   /* as retention_may_skip last said */
    bool is_closing; /* its end is decided */
    bool is_leaving; /* the next committee is without us */
    const char *alarm;

    /* The state of its parts. */
    struct driver *driver;
    struct rules rules;
    struct old_keys old_keys;
    struct own_batches own;
    struct carry_over carry;
    struct retirement retirement;
};

struct epoch_list {
    const struct network *network;
    struct epoch *oldest;
    struct epoch *newest;
    struct marks marks;
    uint64_t left_us; /* since when we are no member any more; 0: we are, or never were */
};

/* The network's first and newest epochs, which need not be in the list. */
uint64_t epochs_first_number(const struct epoch_list *epochs);
uint64_t epochs_newest_number(const struct epoch_list *epochs);

/* Of the newest epoch. */
namespace_t epochs_last_namespace(const struct epoch_list *epochs);

/* That of the newest committee; NULL: we are no member of it. */
struct epoch *epochs_present(const struct epoch_list *epochs);

/* The tagged index of its handover, once `end` is known. */
uint64_t epoch_end_index(const struct epoch *epoch, namespace_t ns);

/* True when all its pre-blocks are made and certified here. */
bool epoch_is_whole(const struct epoch *epoch);

/* From the first to the last pre-block that its store serves; and the same without the store's holes. */
struct range epoch_span(const struct epoch *epoch, namespace_t ns);
struct ranges epoch_held(const struct epoch *epoch, namespace_t ns);

/* Its store no longer serves pre-blocks below this tagged index. */
void epoch_forget_below(struct epoch *epoch, uint64_t index);

/* Stored pre-blocks that are read at startup: more than 20 levels at 60 pre-blocks a second. */
#define EPOCHS_RECENT_MAX 8192u

/* Blocking: visits those of the namespace's newest EPOCHS_RECENT_MAX pre-blocks that the open stores have, in order. */
void epochs_read_recent(const struct epoch_list *epochs,
                        namespace_t ns,
                        void (*visit)(void *context, const struct preblock_record *record),
                        void *context);

/* No batch that this member may have named has a higher number. Of a store that was lost: once the core is ready. */
uint64_t epoch_last_number(const struct epoch *epoch);

#endif
