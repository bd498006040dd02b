/* What the files of driver/ share. */
#ifndef CONSENSUS_NODE_DRIVER_INTERNAL_H
#define CONSENSUS_NODE_DRIVER_INTERNAL_H

#include "consensus/node/driver/journal.h"
#include "consensus/node/internal.h"
#include "consensus/signer/signer.h"

struct driver {
    struct node *node;
    struct event *storage_in; /* answers of the storage thread */

    /* While the epoch runs. */
    void *core_memory;
    size_t core_bytes;
    struct event *timer; /* core_deadline_us */
    struct journal *journal;
    struct serve *serve;
    struct signer_line *signer; /* NULL: nothing was asked */
    bool is_throttled;
};

/* Opens epoch->client, and dispatches its answers from then on. */
void answers_open(struct epoch *epoch);

/* Opens epoch->mesh, and dispatches its frames from then on. */
enum status links_open(struct epoch *epoch, char *ret_error);

/* Once a second: throttle_judge for the mesh's bulk links. */
uint64_t links_throttle(struct epoch *epoch);

/* epoch_feed for a peer's message, which is dropped while too much waits for the disk. */
void epoch_feed_message(struct epoch *epoch, authority_t peer, struct bytes message);

/* Performs one action now. */
void epoch_perform(struct epoch *epoch, const struct core_action *action);

/* Feeds every wanted record of the store to the core. */
enum status epoch_recover(struct epoch *epoch, struct store *store, char *ret_error);

/* After START: own batches of the log that no pre-block executed. */
void epoch_restore_batches(struct epoch *epoch);

#endif
