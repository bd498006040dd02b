/* The archive's rows, for its own files. archive.h says what they are. */
#ifndef OBSERVER_ARCHIVE_INTERNAL_H
#define OBSERVER_ARCHIVE_INTERNAL_H

#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>

#include "common/db/db.h"
#include "common/log.h"
#include "observer/archive/archive.h"
#include "observer/archive/edges.h"

#define HASH_BYTES     12u
#define KEY_BYTES_MAX  33u
#define PARENTS_BYTES  8u

#define MEMTABLE_BYTES (64u * 1024u * 1024u)

enum family { BLOCKS, SUBDAGS, TRANSACTIONS, FAMILIES };

/* Of pre-blocks, both included. `last` 0: none. */
struct span {
    uint64_t first;
    uint64_t last;
};

/* For the thread: it syncs the log, and may then flush and free the files of the two spans. */
struct job {
    bool flushes;
    struct span dropped;
    struct span copied;
    uint64_t bytes_before; /* the archive's, when it began */
    bool has_failed;
};

struct archive {
    struct archive_options options;
    struct db *db;
    rocksdb_compactionfilter_t *filter;
    _Atomic uint64_t first; /* read by threads that merge files */
    uint64_t last;
    uint64_t bytes_before; /* of all before `first` */
    uint64_t bytes_all;    /* of all up to `last` */
    uint64_t bytes_freed;  /* bytes_before of the last flush that has ended */
    uint64_t held;         /* archive_hold */

    bool is_unsynced;
    bool is_unflushed;
    uint64_t synced_ms;
    uint64_t flushed_ms;             /* 0 before the first archive_tend */
    uint64_t retry_ms;               /* the files are not opened again before */
    uint64_t listing_ms;             /* nor are small ones looked for */
    struct small_files *small_files; /* that are being copied; or NULL */
    struct span dropped;             /* since the last flush */
    struct span copied;
    bool has_job; /* and a thread that is not joined yet */
    struct job job;
    pthread_t thread;
    atomic_bool is_job_done;

    struct archive_head head;
    char handovers_path[PATH_MAX];
    size_t handovers_bytes; /* written there since the start */

    struct edges *edges; /* of the last pre-blocks */
    uint8_t *parents;    /* of the vertices that are being added, as their row */
    uint32_t vertices_count;
    uint32_t vertices_capacity;
};

struct key {
    uint8_t bytes[KEY_BYTES_MAX];
    size_t len;
};

/* ---- rows.c ---------------------------------------------------------------------------------- */

static inline struct bytes rows_view(const struct key *key)
{
    return (struct bytes){key->bytes, key->len};
}

/* Of `kind` 0 the number alone. */
struct key rows_number_key(char kind, uint64_t number);
struct key rows_digest_key(const struct digest *digest);
struct key rows_place_key(const struct digest *hash, uint64_t index, uint32_t position);

/* Into the batch that rows_commit writes. */
void rows_put(struct archive *archive,
              enum family family,
              const struct key *key,
              struct bytes value);
void rows_drop(struct archive *archive, enum family family, char kind, uint64_t number);
bool rows_commit(struct archive *archive);

/* The value, valid until the next get; empty when there is none. */
struct bytes rows_get(struct archive *archive, enum family family, const struct key *key);

/* Bytes of all sub-DAGs up to `index`; false when it is not there. */
bool rows_bytes_up_to(struct archive *archive, uint64_t *ret, uint64_t index);

/* ---- upkeep.c and small_files.c -------------------------------------------------------------- */

/* Waits for the thread, and writes all that is in memory to files. */
void upkeep_finish(struct archive *archive);

/* The first sets `small_files` if there are many. The second copies some of their sub-DAGs, and clears it after the last. */
void small_files_list(struct archive *archive);
void small_files_copy(struct archive *archive);

/* ---- read.c ---------------------------------------------------------------------------------- */

/* The last pre-block that was noted for the stage; 0: none. */
uint64_t rows_last_noted(struct archive *archive, enum archive_stage stage);

#endif
