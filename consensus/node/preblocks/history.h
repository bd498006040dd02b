/* The pre-blocks of all epochs that are here, as one sequence: what subscribers and peers get. */
#ifndef CONSENSUS_NODE_PREBLOCKS_HISTORY_H
#define CONSENSUS_NODE_PREBLOCKS_HISTORY_H

#include "consensus/node/preblocks/compaction.h"
#include "consensus/node/preblocks/migrator.h"
#include "consensus/node/preblocks/space.h"
#include "consensus/node/preblocks/stores.h"
#include "consensus/node/preblocks/transfer.h"

/* Begins zero-filled but for the first three fields, which the caller sets. */
struct node_history {
    struct runtime *runtime;
    void (*on_fetched)(void *context); /* pre-blocks from a peer were stored or refused */
    void *context;

    struct stores stores;
    const struct holds *holds; /* from history_serve on */
    struct migrator *migrator;
    struct transfer *transfer;
    struct exports *exports;
    struct compaction compaction;
    struct space space;                      /* as disk_turn last found it */
    bool has_met_disk_limit;                 /* since the start */
    uint64_t last[NAMESPACES_MAX];           /* api_post_last */
    uint64_t turn_certified[NAMESPACES_MAX]; /* at the last retention_turn; 0: there was none */
};

/* Startup has three steps: before the epochs' stores are opened, after that, and after the API is open. */
enum status history_open(struct node_history *history,
                         const struct epoch_list *epochs,
                         struct error_line *error);
enum status history_start(struct node_history *history, struct error_line *error);
void history_serve(struct node_history *history, const struct holds *holds);

/* After the epochs are closed, whichever steps of the startup have run. */
void history_close(struct node_history *history);

/* Tells subscribers what all epochs together have for them. */
void history_post_tip(struct node_history *history);
void history_post_chain(struct node_history *history, namespace_t ns); /* in one namespace */

/* Takes the answer to a STORAGE_RESTORE over. ERR_IO and ERR_CORRUPT stop the process. */
enum status history_restored(struct node_history *history, struct storage_request *request);

/* Takes the answer to a stores_read over. ERR_IO and ERR_CORRUPT stop the process. */
enum status history_completed(struct node_history *history, struct storage_request *request);

#endif
