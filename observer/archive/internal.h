/* The archive's rows, for its own files. archive.h says what they are. */
#ifndef OBSERVER_ARCHIVE_INTERNAL_H
#define OBSERVER_ARCHIVE_INTERNAL_H

#include <limits.h>
#include <pthread.h>
#include <rocksdb/c.h>
#include <stdatomic.h>

#include "common/log.h"
#include "observer/archive/archive.h"
#include "observer/archive/edges.h"

#define HASH_BYTES    12u
#define KEY_BYTES_MAX 33u
#define PARENTS_BYTES 8u

enum family { BLOCKS, SUBDAGS, TRANSACTIONS, FAMILIES };

struct archive {
    struct archive_options options;
    rocksdb_t *db;
    rocksdb_options_t *family_options[FAMILIES];
    rocksdb_compactionfilter_t *filter;
    rocksdb_column_family_handle_t *families[FAMILIES];
    rocksdb_readoptions_t *reads;
    rocksdb_writeoptions_t *writes;
    rocksdb_writebatch_t *batch;
    _Atomic uint64_t first; /* read by threads that merge files */
    uint64_t last;
    uint64_t bytes_before; /* of all before `first` */
    uint64_t bytes_all;    /* of all up to `last` */
    uint64_t held;         /* archive_hold */
    uint64_t flushed_ms;
    bool has_dropped; /* pre-blocks whose files are still there */
    bool is_dirty;
    bool has_compactor; /* a thread that is not joined yet */
    pthread_t compactor;
    atomic_bool is_compacted;
    bool read_failed; /* since archive_clear_read_error */
    bool is_damaged;
    uint64_t read_errors;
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

/* True when there is no error; else it is logged. */
bool rows_good(char *error);

/* Every read ends in one of these two, so that an error never passes for a missing row. */
void rows_note_read(struct archive *archive, char *error);
void rows_close_iterator(struct archive *archive, rocksdb_iterator_t *iterator);

/* Of `kind` 0 the number alone. */
struct key rows_number_key(char kind, uint64_t number);
struct key rows_digest_key(const struct digest *digest);
struct key rows_place_key(const struct digest *hash, uint64_t index, uint32_t position);

/* Into the batch that rows_commit writes. What is dropped: rows of `kind` from `begin` on, without `end`. */
void rows_put(struct archive *archive,
              enum family family,
              const struct key *key,
              struct bytes value);
void rows_drop(struct archive *archive,
               enum family family,
               char kind,
               uint64_t begin,
               uint64_t end);
bool rows_commit(struct archive *archive);

/* The value, to be given back; empty when there is none. */
struct bytes rows_get(struct archive *archive, enum family family, const struct key *key);
void rows_give_back(struct bytes value);

/* Bytes of all sub-DAGs up to `index`; false when it is not there. */
bool rows_bytes_up_to(struct archive *archive, uint64_t *ret, uint64_t index);

/* ---- read.c ---------------------------------------------------------------------------------- */

/* The last pre-block that was noted for the stage; 0: none. */
uint64_t rows_last_noted(struct archive *archive, enum archive_stage stage);

#endif
