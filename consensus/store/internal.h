/* The threads and their requests: storage.c (life, clients, requests), commit.c (the records thread),
 * retain.c, sweep.c and segment_rows.c (forgetting, on the same), append.c and restore.c (the batches thread) and read.c (the reads thread).
 * lane.c has what the threads share. */
#ifndef CONSENSUS_STORE_INTERNAL_H
#define CONSENSUS_STORE_INTERNAL_H

#include <pthread.h>
#include <stdatomic.h>

#include "common/mailbox.h"
#include "consensus/store/history.h"
#include "consensus/store/storage.h"

/* Assembled sub-DAGs in the cache at the most; their bytes are bounded as well. */
#define CACHE_ENTRIES_MAX 32u

/* A row of TABLE_META: below this round the store may lack DAG certificates that no pre-block lists. */
#define META_SWEPT META_KEY("swept")

/* Requests in order of arrival. */
struct request_queue {
    struct storage_request *first;
    struct storage_request *last;
};

void request_queue_push(struct request_queue *queue, struct storage_request *request);
struct storage_request *request_queue_pop(struct request_queue *queue); /* NULL: empty */

/* One assembled sub-DAG; `used` orders them by last use. */
struct cache_entry {
    struct rope *subdag; /* NULL: free */
    uint64_t index;
    bool certified;
    uint64_t used;
};

struct storage_client {
    struct storage *storage;
    struct mailbox *mailbox;
    size_t requests_max;
    size_t in_flight; /* submitter's thread only */
};

/* A thread and the mailbox before it. */
struct storage_lane {
    struct mailbox *mailbox;
    pthread_t thread;
    struct storage_request *stop; /* posting it ends the thread */
    bool running;
    bool stopping; /* the thread's own */
};

/* What the records thread has to say to the batches thread: a commit that made pre-blocks, or (batch
 * NULL) that pre-blocks below `oldest_round` are gone. */
struct storage_news {
    struct store_batch *batch; /* owned */
    round_t oldest_round;
    bool owes_nothing;
    struct storage_news *next;
};

struct storage {
    struct store *store;   /* written by the records thread only, read by all */
    struct batch_log *log; /* written by the batches thread only, read by the reads thread */
    const struct committee *committee; /* the caller's, outlives the storage */
    struct stored_holes holes;         /* constant once the threads run */
    struct lost_batches *lost;         /* the same, but not what it points to */
    struct storage_lane records;
    struct storage_lane batches;
    struct storage_lane reads;
    struct mailbox *news;
    atomic_bool failed; /* a write failed: everything is refused */

    /* ---- the records thread's own after start: commits, retention ---- */
    struct request_queue commits;
    struct request_queue retains;
    struct store_batch *retain_batch; /* goes with the next commit */
    round_t oldest_round;            /* no pre-block below it needs the log; indexes are in `now` */
    round_t newest_round;            /* whose pre-blocks are made */
    round_t swept_round;             /* where the sweep goes on, */
    uint64_t swept_index;            /* and the first pre-block that may list that round */
    uint32_t sweep_slices;           /* done for the first of `retains` */
    uint32_t first_segment_row;      /* the lowest number that may have a row; 0: none has */
    bool owes_nothing;               /* a request has said so */
    bool retain_done;                /* the first of `retains` is, once retain_batch is committed */
    struct storage_news *news_first; /* not posted yet, the oldest first */
    struct storage_news *news_last;
    uint64_t commits_refreshed_us;
    uint64_t commits_window_us;
    uint64_t reclaimed_us;

    /* ---- the batches thread's own after start: appends ---- */
    struct request_queue appends;
    struct request_queue restores;
    bool retain_segments; /* a segment may be deletable, with the round below */
    round_t segments_round;
    uint64_t appends_window_us;

    /* ---- the reads thread's own after start ---- */
    struct request_queue finds; /* everything but exports: before them, consensus may wait for it */
    struct request_queue exports;
    struct history *history; /* of the first of `exports`, being assembled */
    struct cache_entry cache[CACHE_ENTRIES_MAX];
    size_t cache_bytes;
    size_t cache_bytes_max;
    uint64_t cache_clock;

    /* Counted here, each field by one of the threads, and copied to `stats` under the lock. */
    struct storage_stats now;
    pthread_mutex_t stats_lock;
    struct storage_stats stats;
};

/* Answers a request. */
void storage_complete(struct storage *storage, struct storage_request *request, enum status status);

/* Keeps the longest time from submission to now of this request in `max_us`. */
void storage_note_latency(uint64_t *max_us, const struct storage_request *request, uint64_t now_us);

/* ---- records thread: commit.c, retain.c ------------------------------------------------------- */

void *storage_records_main(void *argument);

/* Makes the figures of the turn visible to storage_get_stats. */
void storage_publish_commits(struct storage *storage);

/* Has the batches thread told about a commit that was done (takes its batch) or about what is gone
 * (batch NULL). */
void storage_tell(struct storage *storage, struct store_batch *batch);

/* Starts to retain what the store says at opening: finds oldest and newest pre-block and tells the
 * log what they execute. Before the threads run. */
enum status storage_retain_start(struct storage *storage, char *ret_error);

/* Its first step: reads every pre-block, and notes it in `storage` unless that is NULL. Adds to `lost` what the log lacks. */
enum status storage_read_preblocks(struct store *store,
                                   struct batch_log *log,
                                   struct storage *storage,
                                   struct lost_batches **lost,
                                   char *ret_error);

/* Each member's executed numbers at the oldest final checkpoint. Returns how many: one for each member, or none. */
uint32_t storage_read_executed(struct storage *storage, struct executed *ret_executed);

/* Notes pre-blocks that a commit made; true when there are any. */
bool storage_retain_note(struct storage *storage, const struct store_batch *batch);

/* Forgets some pre-blocks: fills retain_batch, to be committed with the next commits. */
bool storage_has_retain(const struct storage *storage);
void storage_retain_slice(struct storage *storage);

/* After that commit: answers the request that is done. */
void storage_retain_committed(struct storage *storage);

/* Adds to retain_batch the deletion of some certificates below the round `end`. True when none is left. */
bool storage_sweep_slice(struct storage *storage, round_t end);

/* Tells the log the rounds of its segments, before the threads run; adds the changed ones to retain_batch. */
void storage_load_segment_rows(struct storage *storage);
void storage_save_segment_rows(struct storage *storage);

/* ---- batches thread: append.c, restore.c ------------------------------------------------------ */

void *storage_batches_main(void *argument);
void storage_publish_appends(struct storage *storage);

/* After ERR_IO from batch_log_append: logs errno, and refuses everything from now on. */
void storage_fail_append(struct storage *storage);

/* Bounded work for the first of `restores`, which it answers in the end. */
void storage_restore_step(struct storage *storage);

/* What the pre-blocks of a commit execute is noted in the log. */
void storage_note_executed(struct batch_log *log, const struct store_batch *batch);

/* ---- reads thread: read.c --------------------------------------------------------------------- */

void *storage_reads_main(void *argument);
void storage_publish_reads(struct storage *storage);

#endif
