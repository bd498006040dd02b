/* The batch log: canonical batches in append-only segment files, found by digest.
 *
 *   directory/NNNNNNNN.log   segments, numbered from 1, about segment_bytes each
 *     segment header  4096 bytes: magic, version, number, random salt
 *     record          log header 76 | (unused to 128) | batch | zeros to a multiple of 4096
 *
 * A record is written straight from its struct buffer (common/buffer.h): one O_DIRECT write for the
 * log header, the batch and the padding; plain writes where the file system refuses O_DIRECT. A
 * group of records is one call of batch_log_append and, with SYNC_ALWAYS, one fdatasync.
 *
 * The log header carries how far its segment was known to be synced when it was written. So at the
 * next start every record below the greatest such mark must be whole, or the log is corrupt; only
 * records of the last group, beyond the mark, may be torn, and they are checked by digest and cut
 * off from the first bad one on. What is cut off takes its mark along, so the next segment is begun
 * then: of a segment that is not the last every record up to the file's end must be whole. Headers are authenticated by a checksum over the segment's secret
 * salt, number and offset, so neither batch content nor the remains of a torn write can pose as a
 * record.
 *
 * A file that is gone or truncated is no corruption: the log opens without those batches (lost.h).
 *
 * The index holds 24 bytes per batch (digest tag, segment, offset, round); the rest is read from the
 * record. Every batch read is checked against its digest. A ring of the most recently appended
 * buffers answers most reads without the disk.
 *
 * Retention works on whole segments: see batch_log_note_executed and batch_log_retain.
 *
 * Threads: one may append and retain while another one finds and reads; figures are for any. A batch is
 * found once its group is durable, not earlier. consensus/store/README.md. */
#ifndef CONSENSUS_STORE_BATCH_LOG_H
#define CONSENSUS_STORE_BATCH_LOG_H

#include "common/buffer.h"
#include "consensus/order/orderer.h"
#include "consensus/store/meta.h"

#define BATCH_LOG_SEGMENT_BYTES (128u * 1024u * 1024u)

/* From so many segments on, new ones have the size above whatever the options say: each append walks the list. */
#define BATCH_LOG_SMALL_SEGMENTS_MAX 1024u

/* Records written by one call at the most. */
#define BATCH_LOG_GROUP_MAX 64u

/* Batches in the index at the most: 24 bytes each and half as much again of slack. A log that is
 * full refuses appends (ERR_FULL) until retention has deleted a segment. */
#define BATCH_LOG_ENTRIES_MAX (1u << 22)

/* What is known of a batch besides its bytes. */
struct batch_record {
    struct digest digest;
    struct batch_id id; /* as in its bytes */
    uint32_t bytes;     /* canonical size */
    uint32_t transactions;
    namespace_t namespace;
    bool own; /* sealed by this node's worker */
};

struct batch_log_options {
    const char *directory; /* created when missing and `create` is set */
    bool create;           /* false: a missing directory is ERR_NOT_FOUND */
    enum sync_mode sync;
    uint64_t segment_bytes; /* 0: BATCH_LOG_SEGMENT_BYTES */
    size_t ring_bytes;      /* memory for recent buffers; 0: none */
    bool only_checks;       /* changes no file; the log is good only for closing */
    bool buffered;          /* do not try O_DIRECT (tests) */
    /* Called for every record found at opening, in append order; may be NULL. A batch that was moved comes late,
     * and after a crash maybe twice. */
    void (*found)(void *context, const struct batch_record *record);
    void *context;
    /* Each member's numbers at a round up to which the store builds no pre-block any more. A batch with a closed number is
     * needed only if batch_log_note_executed says so before the first batch_log_retain. */
    const struct executed *executed;
    uint32_t executed_count;
};

struct batch_log;

/* Opens the log and rebuilds the index. On failure `ret_error` (STORE_ERROR_BYTES) holds one line
 * naming file and offset. ERR_NOT_FOUND, ERR_CORRUPT, ERR_FULL or ERR_IO. */
enum status batch_log_open(struct batch_log **ret_log,
                           char *ret_error,
                           const struct batch_log_options *options);

/* Before batch_log_open: if the log has a folder `import`, appends the batches of the segment files there that it lacks, and
 * deletes each file once that is durable. A damaged file gives what can be read, and is renamed instead. A file of
 * another epoch than the log's `epoch` stays as it is. The errors of batch_log_open. */
enum status batch_log_import(char *ret_error,
                             const struct batch_log_options *options,
                             uint64_t epoch);

/* Syncs what SYNC_PROCESS left unsynced and closes. NULL is fine. */
void batch_log_close(struct batch_log *log);

struct batch_log_item {
    struct buffer
        *buffer; /* batch at BUFFER_BATCH; bytes 0 .. 122 and the padding are written here */
    struct batch_record record;
};

/* Appends `count` <= BATCH_LOG_GROUP_MAX batches as one group, durable on return as the sync mode
 * says, and keeps a reference to each buffer in the ring. A digest that is already held is not
 * written again, unless it is our own now and was not before, or its segment is due (batch_log_retain). The digests are the caller's word. ERR_FULL: nothing was written; ERR_IO: stop the
 * process. */
enum status batch_log_append(struct batch_log *log,
                             const struct batch_log_item *items,
                             size_t count);

/* Asks only the index, so it is also true for a batch that shares 8 bytes of its digest with one that is here. */
bool batch_log_has(struct batch_log *log, const struct digest *digest);

/* What is known of a batch, which then stays as long as one that is appended now. ERR_NOT_FOUND, also when its segment
 * is due (batch_log_retain); ERR_CORRUPT or ERR_IO. */
enum status batch_log_find(struct batch_log *log,
                           struct batch_record *ret_record,
                           const struct digest *digest);

/* A batch: `ret_record`->bytes bytes at BUFFER_BATCH of the buffer, which the caller has to unref.
 * It may be shared with the ring and with frames on their way, so it is read only, its begin and
 * len are somebody else's. What comes from the disk is checked against its digest; a batch that
 * fails is forgotten, so that it can be fetched from a peer and appended again. ERR_NOT_FOUND,
 * ERR_CORRUPT or ERR_IO. */
enum status batch_log_read(struct batch_log *log,
                           struct buffer **ret_buffer,
                           struct batch_record *ret_record,
                           const struct digest *digest);

/* The same for who goes on with what was appended next: reads ahead (batch_ahead.h). */
enum status batch_log_read_ahead(struct batch_log *log,
                                 struct buffer **ret_buffer,
                                 struct batch_record *ret_record,
                                 const struct digest *digest);

/* Empties the ring. Any thread. */
void batch_log_drop_ring(struct batch_log *log);

/* ---- retention ------------------------------------------------------------------------------- */

/* The node has reached this round: what is appended or found from now on counts as of it. Pre-blocks do not tell that,
 * as there may be none for long, or only old ones. Any thread. */
void batch_log_note_round(struct batch_log *log, round_t round);

/* Pre-block `index` of leader round `round` executes this batch: its segment is kept while
 * pre-block `index` is. To be told for every kept pre-block at start, and for each new one. `index`
 * may be any number that never falls along the order; the storage uses the round, which all namespaces share. */
void batch_log_note_executed(struct batch_log *log,
                             const struct digest *digest,
                             uint64_t index,
                             round_t round);

/* After the kept pre-blocks were told at a start, of which the oldest has this round: the other closed batches were
 * pruned, or skipped by a start from a checkpoint. */
void batch_log_note_start(struct batch_log *log, round_t oldest_round);

/* No further batch of this log will be executed or carried over. Its rounds have stopped, so a segment no longer waits for its age,
 * but only for the pre-blocks that can have one of its batches. */
void batch_log_note_end(struct batch_log *log);

/* Pre-blocks below `oldest_index` are gone; `oldest_round` is the leader round of the oldest kept
 * one. Deletes at most one segment: the oldest, when it is not being written, none of its batches
 * is executed by a kept pre-block, and it was not appended to nor looked up since round
 * `oldest_round` - 4 GC_DEPTH: batches in it that were not executed by then can not be ordered any
 * more. A segment that was last written before that round is *due*: what is in it is
 * still read, but no longer found, or a peer could keep it and all behind it by naming one batch.
 * If that segment keeps many batches that were written long after their rounds and are pruned now,
 * or is due and every batch that was looked up in it is executed,
 * the batches that it still needs are appended again, a group in each call, and then it is deleted too.
 * `ret_goes_on` says whether anything was deleted or moved: call again then. ERR_IO. */
enum status batch_log_retain(struct batch_log *log,
                             bool *ret_goes_on,
                             uint64_t oldest_index,
                             round_t oldest_round);

/* When a finished segment was last written, and last written or looked up. The log does not store them. */
struct segment_rounds {
    uint32_t number;
    round_t written;
    round_t used;
};

/* Passes `take` those that have changed since the last call, under the log's lock. Returns the number of the oldest segment.
 * Any thread. */
uint32_t batch_log_take_rounds(struct batch_log *log,
                               void (*take)(void *context, const struct segment_rounds *rounds),
                               void *context);

/* Right after opening. Without it, a segment counts as written at the first batch_log_retain. False: no finished segment has
 * that number. */
bool batch_log_set_rounds(struct batch_log *log, const struct segment_rounds *rounds);

/* Keeps the batch as long as one that is written now. Any thread. */
void batch_log_renew(struct batch_log *log, const struct digest *digest);

struct batch_log_stats {
    uint64_t bytes;    /* of all segment files */
    uint64_t segments; /* files */
    uint64_t batches;  /* in the index */
    uint64_t groups;   /* written since opening */
    uint64_t appended; /* bytes written since opening, with padding */
    uint64_t ring_hits;
    uint64_t disk_reads;
    bool direct; /* O_DIRECT is in use */
};
void batch_log_get_stats(struct batch_log *log, struct batch_log_stats *ret_stats);

/* Only `segments` and `bytes`, of a log that need not be open. Both are 0 if the directory cannot be read. */
struct batch_log_stats batch_log_measure(const char *directory);

#endif
