/* The inside of struct batch_log: batch_log.c (life, rounds), batch_append.c, batch_read.c, batch_recover.c and
 * batch_retain.c. */
#ifndef CONSENSUS_STORE_BATCH_LOG_INTERNAL_H
#define CONSENSUS_STORE_BATCH_LOG_INTERNAL_H

#include <pthread.h>

#include "consensus/store/batch_ahead.h"
#include "consensus/store/batch_ring.h"
#include "consensus/store/batch_segment.h"
#include "consensus/store/error.h"

/* A segment's rounds after opening, until batch_log_set_rounds: taken for the newest round once that is. */
#define ROUND_UNKNOWN UINT64_MAX

/* A batch that nobody ordered within this many rounds after it was last stored or asked for can not
 * be ordered any more: once to be named, once to be ordered, and both again for a second naming. */
#define RETAIN_ROUNDS (4u * GC_DEPTH)

/* Stands for the round that executed a batch whose number was closed at opening. */
#define ROUND_CLOSED 1u

/* And for that of an unexecuted batch that its segment counts in `asked`. */
#define ROUND_ASKED UINT64_MAX

/* Two threads: one appends and retains, one finds and reads. The lock is over what both touch; it is
 * held for look-ups, never over I/O.
 *
 * Invariants: segments are in ascending order, with gaps only where files were lost; the last one is open and is the one
 * written to, the others' fds are -1. Index and ring hold only what is durable as the sync mode says: a
 * batch that is found may be vouched for. */
struct batch_log {
    char *directory;
    enum sync_mode sync;
    uint64_t segment_bytes;

    pthread_mutex_t lock;
    struct segment *segments; /* the last one's fields are written by the appender only */
    size_t segments_count;
    size_t segments_capacity;
    struct batch_index *index;
    round_t newest_round; /* that was noted */
    bool owes_nothing;    /* batch_log_note_end */
    round_t oldest_round; /* of those kept, as batch_log_retain was told */
    bool has_new_rounds;  /* one of the finished segments may have */
    size_t scanned;       /* where batch_log_retain goes on in the index */
    struct batch_ring ring;
    struct batch_log_stats stats;
    bool direct;

    bool only_checks;
    bool cut;                 /* recovery cut off a torn tail */
    bool failed;              /* a write failed: nothing more is written; the appender's own */
    struct batch_ahead ahead; /* the reader's own */
};

/* The segment at the end of the array is new. */
struct segment *batch_log_add_segment(struct batch_log *log, const struct segment *segment);

/* Begins the next segment; what the finished one holds is durable before the new one exists. */
enum status batch_log_roll(struct batch_log *log);

/* The segment of a place, NULL when it was deleted. Under the lock; valid while it is held. */
struct segment *batch_log_segment(struct batch_log *log, struct batch_place place);

/* Keeps the record at this place as long as one that is written now. False: its segment is gone, or due. Takes the lock. */
bool batch_log_vouch(struct batch_log *log, const struct digest *digest, struct batch_place place);

/* Its last write does not keep it any more. Under the lock. */
bool batch_log_is_due(const struct batch_log *log, const struct segment *segment);

/* Counts the segment as used now, and as written now if `is_written`. Under the lock. */
void batch_log_touch(struct batch_log *log, struct segment *segment, bool is_written);

/* Takes a place of a digest out of the index, if it is in. Under the lock. */
void batch_log_remove(struct batch_log *log, const struct digest *digest, struct batch_place place);

/* The same, but takes the lock. */
void batch_log_forget(struct batch_log *log, const struct digest *digest, struct batch_place place);

/* The record at a place of the index, checked against its digest, in a new buffer. */
enum status batch_log_read_place(struct batch_log *log,
                                 struct batch_log_item *ret_item,
                                 struct batch_place place);

/* Finds the place of a digest: OK and the place and record, or ERR_NOT_FOUND, or the last error
 * met. */
enum status batch_log_locate(struct batch_log *log,
                             struct batch_place *ret_place,
                             struct batch_record *ret_record,
                             const struct digest *digest);

/* Reads every segment file of the directory into the empty log. */
enum status batch_log_recover(struct batch_log *log,
                              char *ret_error,
                              const struct batch_log_options *options);

#endif
