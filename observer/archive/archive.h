/* What an observer keeps: sub-DAGs as they came, and where each transaction is.
 *
 * A RocksDB of three families. What was added survives the process at once, and the machine after 30 s. After a crash of that,
 * the last pre-blocks are missing, each as a whole, and are read from the members again.
 *
 *   blocks         B | index u64 BE           ->  when it was learnt, u64 ms | bytes of all up to it u64 | header 153
 *                  D | pre-block digest 32    ->  index u64
 *                  E | index u64 BE           ->  for each vertex the authors of its parents, u64: a bit for each
 *                  U | index u64 BE           ->  u8, 1 when its sub-DAG has no certificate. A hint that older archives lack
 *                  P, A, F | index u64 BE     ->  level u32 | when, u64 ms: a rollup had so much (enum archive_stage)
 *   subdags        index u64 BE               ->  exporter.SubDag; in files of their own
 *   transactions   hash, 12 bytes of it | index u64 BE | position u32 BE  ->  nothing: 24 bytes for each
 *
 * The oldest go when there are more bytes than wanted, or when they are too old; what names them goes as files are merged.
 *
 * Handovers are taken out of sub-DAGs and kept for ever in a file of their own, HANDOVERS_FILE.
 *
 * The directory's label (common/config/directory_label.h) names the network and ARCHIVE_VERSION. An archive without a label
 * gets one when its last pre-block verifies against the committee.
 *
 * One thread. */
#ifndef OBSERVER_ARCHIVE_ARCHIVE_H
#define OBSERVER_ARCHIVE_ARCHIVE_H

#include "common/buffer.h"
#include "common/config/config.h"
#include "common/membership/membership.h"
#include "proto/proto.h"

#define ARCHIVE_VERSION 1u

struct archive;

struct archive_options {
    const char *directory; /* made when missing; outlives the archive */
    uint64_t bytes_max;    /* of sub-DAGs; 0: no bound */
    uint64_t age_ms_max;   /* 0: no bound */

    /* Gets the handovers that were kept; those that it has learnt are kept with the next pre-block. NULL: none are, and
     * the label is neither checked nor written. */
    struct network *network;

    /* For archive_is_crowded. 0: an eighth of bytes_max, and at least 128 MiB. */
    uint64_t slack_bytes;
};

/* ERR_CONFIG with a line if the directory is a member's, or has another kind of database. With `is_strict` also if it has no archive
 * and is any other program's. Changes nothing. archive_open checks a directory without a label itself, but not strictly, because
 * operators may have given one directory to several programs. */
enum status archive_check_directory(const char *directory,
                                    bool is_strict,
                                    struct error_line *error);

/* ERR_IO, ERR_CORRUPT or ERR_CONFIG (of another network, or of a newer format) with a line. */
enum status archive_open(struct archive **ret,
                         const struct archive_options *options,
                         struct error_line *error);

/* False if the disk may lack what was added. NULL is fine. */
bool archive_close(struct archive *archive);

/* The first and the last pre-block that is there; 0: none. */
uint64_t archive_first(const struct archive *archive);
uint64_t archive_last(const struct archive *archive);
uint64_t archive_bytes(const struct archive *archive);
const char *archive_directory(const struct archive *archive);

/* Adds the next pre-block, an exporter.SubDag that was checked; any index when the archive is empty. False: it cannot be
 * written, which is logged. */
bool archive_add(struct archive *archive,
                 const struct verify_item *item,
                 struct bytes subdag,
                 uint64_t now_ms);

/* Why it cannot be written; NULL: it can. It keeps all that was added, and archive_tend tries the disk again. On a full disk an
 * existing archive opens with a failure. */
const char *archive_failure(const struct archive *archive);

/* Keeps the pre-blocks from `index` on, even beyond the bounds. 0: none. */
void archive_hold(struct archive *archive, uint64_t index);

/* Once in a while: what is new begins to reach the disk, the oldest go, and small files are merged. Waits for no flush or compaction. */
void archive_tend(struct archive *archive, uint64_t now_ms);

/* After archive_add: the oldest go at once, if the archive is well above bytes_max. */
void archive_trim(struct archive *archive, uint64_t now_ms);

/* Files still hold so many deleted sub-DAGs that the caller should add none until archive_tend has freed them. A reader that
 * catches up can be faster than that. */
bool archive_is_crowded(const struct archive *archive);

/* ---- reading --------------------------------------------------------------------------------- */

/* A read that fails is logged, and returns what a missing row does. So clear the error before a group of reads, and trust
 * their results only if none failed. */
void archive_clear_read_error(struct archive *archive);
bool archive_read_failed(const struct archive *archive);

/* Some read or write since the start has met a corrupt file, or the start has found a file gone or truncated. */
bool archive_is_damaged(const struct archive *archive);

/* A sub-DAG as it came, the caller's; NULL: not there. */
struct buffer *archive_get(struct archive *archive, uint64_t index);

struct archive_block {
    struct preblock header;
    struct digest digest;
    uint64_t learnt_ms;
    uint64_t bytes; /* of the sub-DAG */
};
bool archive_block(struct archive *archive, struct archive_block *ret, uint64_t index);

/* Gives the headers from `first` on to `take` until that returns false, several times faster than archive_block.
 * `may_be_certified` false: the sub-DAG is known to carry no certificate, which saves reading it. */
void archive_headers(struct archive *archive,
                     uint64_t first,
                     bool (*take)(void *context,
                                  const struct preblock *header,
                                  bool may_be_certified),
                     void *context);

/* For each of its vertices the authors of its parents (a bit for each), the first `max`. */
uint32_t archive_parents(struct archive *archive, uint64_t *ret, uint32_t max, uint64_t index);

/* The pre-block with this digest; 0: none. */
uint64_t archive_by_digest(struct archive *archive, const struct digest *digest);

/* The first pre-block of this time (ms) or later; 0: none. */
uint64_t archive_by_time(struct archive *archive, uint64_t timestamp);

/* Where a transaction is, by its BLAKE2b-256: the first `max` places from `from` on; there are as many as it was executed times.
 * Hashes that agree in their first 12 bytes are taken for one: the caller compares. */
struct archive_place {
    uint64_t index;
    uint32_t position;
};
uint32_t archive_find(struct archive *archive,
                      struct archive_place *ret,
                      uint32_t max,
                      const struct digest *hash,
                      struct archive_place from);

/* ---- the rollup ------------------------------------------------------------------------------ */

/* How far a rollup is with a pre-block. */
enum archive_stage {
    ARCHIVE_POSTED,    /* its header is in the state: the kernel has checked the certificate */
    ARCHIVE_APPLIED,   /* and its transactions */
    ARCHIVE_FINALIZED, /* and no reorganisation takes them back */
    ARCHIVE_STAGES,
};

/* A rollup's state: the last pre-block of each stage. */
struct archive_head {
    uint32_t level; /* 0 until a sequencer has read the state; such a head undoes nothing */
    uint64_t last[ARCHIVE_STAGES];
};
void archive_note_head(struct archive *archive, const struct archive_head *head, uint64_t now_ms);

/* The first level that was seen with the pre-block at this stage, and when; 0: none. Later than the true one if nobody looked then. */
struct archive_level {
    uint32_t level;
    uint64_t seen_ms;
};
struct archive_level archive_level(struct archive *archive,
                                   enum archive_stage stage,
                                   uint64_t index);

#endif
