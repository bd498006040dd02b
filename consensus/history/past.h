/* The catalog (catalog.h) for an event loop. Opening a large store and verifying a run take long, so one thread does that
 * work, in the order of the calls. All calls and callbacks are on the loop's thread.
 *
 * The file DATA/retained records how far retention has come, so that a node does not fetch what it has pruned. Its two
 * lines are "version 1" and "from N". Version 2 has one such line for each namespace, in order. */
#ifndef CONSENSUS_HISTORY_PAST_H
#define CONSENSUS_HISTORY_PAST_H

#include "consensus/history/catalog.h"

struct event_base;
struct past;

struct past_options {
    struct event_base *base;
    const char *data_directory;    /* outlives it */
    const struct lineage *lineage; /* outlives it, and may grow */

    /* Takes a STORAGE_EXPORT over, with the status OK or ERR_MISSING. */
    void (*on_read)(void *context, struct storage_request *request);
    /* Ends past_take_run. `refusal` is NULL when the run is durable. */
    void (*on_run)(void *context, const char *refusal);
    /* Ends past_keep_run. */
    void (*on_kept)(void *context);
    /* A write failed: stop the process. */
    void (*on_failure)(void *context, const char *why);
    void *context;
};

struct past_view {
    struct ranges held[NAMESPACES_MAX];
    struct ranges damaged[NAMESPACES_MAX];     /* held, but truncated, or a read has failed */
    struct ranges uncertified[NAMESPACES_MAX]; /* not held, but readable without a certificate */
    struct lost_batches **lost; /* of the closed stores, without what is pruned or in run files */
    size_t lost_count;
    struct chain_marks floors;   /* of DATA/retained; the first is 0 if there is no such file */
    struct chain_ranges movable; /* catalog_movable */
    struct catalog_bytes bytes;
};

/* Writes nothing. With a line: ERR_IO, ERR_CORRUPT, ERR_CONFIG. */
enum status past_open(struct past **ret,
                      const struct past_options *options,
                      struct error_line *error);

/* Drops unfinished reads and runs without a callback. NULL is fine. */
void past_close(struct past *past);

const struct past_view *past_view(const struct past *past);

/* Before past_start, and blocking: adds a store that is on disk. `checks`: open it even if its range is cached and its
 * batch files are all there. The errors of storage_open. */
enum status past_find_store(struct past *past,
                            const char *directory,
                            uint64_t epoch,
                            bool checks,
                            struct error_line *error);

/* Before past_start: takes out of `lost` what run files have, and what retention has passed. `keeps_recent`: of the latter, not
 * what the store could not prune yet. */
void past_forget_needless(const struct past *past, struct lost_batches *lost, bool keeps_recent);

/* Before past_start: writes DATA/retained with `floor` if there is none. ERR_IO with a line. */
enum status past_ensure_floor(struct past *past, uint64_t floor, struct error_line *error);

/* Before past_open: writes DATA/retained. ERR_IO with a line. */
enum status past_write_floor(const char *data_directory, uint64_t floor, struct error_line *error);

/* Starts the thread. ERR_IO with a line. */
enum status past_start(struct past *past, struct error_line *error);

/* Adds a store that the caller has just closed. Takes the reference to `lost` over. */
void past_add_store(struct past *past,
                    const char *directory,
                    uint64_t epoch,
                    const struct chain_ranges *ranges,
                    const struct stored_holes *holes,
                    struct lost_batches *lost,
                    const struct storage_stats *stats);

/* As storage_submit_export. False: no room until the next on_read. */
bool past_read(struct past *past, uint64_t index, bool certified, void *request_context);

/* Verifies and stores a peer's answer (run_check), and takes the caller's reference. One at a time. */
void past_take_run(struct past *past,
                   struct buffer *run,
                   struct range asked,
                   const struct digest *anchor);

/* Stores a run of this node's own pre-blocks, and takes the caller's reference. One at a time. */
void past_keep_run(struct past *past, struct buffer *run, struct range range);

/* Once a second. Pre-blocks below the marks are no longer held. */
void past_turn(struct past *past, const struct chain_marks *marks);

#endif
