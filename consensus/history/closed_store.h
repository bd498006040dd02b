/* The store of an epoch that no longer runs. It is open only while it is read or pruned. Every call may block.
 *
 * The file meta/RANGE says which pre-blocks it has, so that a start need not open it:
 *
 *     version u8 (1) | committee digest 32 | begin u64 | end u64 | BLAKE2b-256 of all that
 *     version u8 (2) | committee digest 32 | for all 32 namespaces: begin u64 | end u64 | bytes u64 | ... | BLAKE2b-256
 *
 * That file is a cache. If it is missing or damaged, it is written again. A store with holes or with uncertified
 * pre-blocks has none.
 *
 * The file meta/BATCHES says how large the batch log was when it last had every batch, in the lines "version 1", "segments N"
 * and "bytes N". A start opens the store if the log's files do not match it. It is a cache too.
 *
 * The empty file meta/CERTIFIED_ONLY says that the store's uncertified pre-blocks must not be served. It is not a cache:
 * the node compares them with the certified chain only once, before it stores the run that follows them. */
#ifndef CONSENSUS_HISTORY_CLOSED_STORE_H
#define CONSENSUS_HISTORY_CLOSED_STORE_H

#include "common/config/config.h"
#include "consensus/history/ranges.h"
#include "consensus/store/storage.h"

struct closed_store {
    char *directory;                   /* owned */
    const struct committee *committee; /* outlives it */
    struct chain_ranges ranges;        /* up to the last certified pre-block */
    struct chain_marks newest; /* above `ranges` if the node gave the epoch up; else it may be 0 */
    struct stored_holes holes; /* within these ranges */
    uint64_t chain_bytes[NAMESPACES_MAX]; /* of its log, for these ranges */
    uint64_t meta_bytes;                  /* allocated on disk */
    uint64_t log_bytes;
    struct batch_log_stats whole_log; /* at its last closing; zero-filled if it lacked a batch */
    bool ends_certified;              /* by meta/RANGE or meta/CERTIFIED_ONLY */
    bool is_trimmed;                  /* it is pruned up to its uncertified pre-blocks */
    struct storage *storage;          /* NULL: not open */
    struct storage_client *client;
    uint64_t used; /* the catalog's count of uses at the last one of this store */
    uint32_t idle_turns;
    bool was_read; /* since it was opened */
    struct closed_store *next;
};

struct closed_store *closed_store_new(const char *directory, const struct committee *committee);
void closed_store_free(struct closed_store *store);

/* Sets the range from meta/RANGE; false when that is not possible. */
bool closed_store_load_range(struct closed_store *store);
void closed_store_save_range(const struct closed_store *store);

/* True when the batch files of the store in `directory` are as meta/BATCHES says. */
bool closed_store_has_all_files(const char *directory);

/* Writes meta/BATCHES from `whole_log`, or deletes it. */
void closed_store_save_files(const struct closed_store *store);

/* True when its epoch has several namespaces. */
bool closed_store_is_shared(const struct closed_store *store);

static inline bool closed_store_has(const struct closed_store *store, uint64_t index)
{
    return range_has(store->ranges.of[tagged_namespace(index)], index) &&
           stored_holes_skip(&store->holes, index) == index;
}

struct ranges closed_store_held(const struct closed_store *store, namespace_t ns);

static inline struct range closed_store_uncertified(const struct closed_store *store,
                                                    namespace_t ns)
{
    const struct range range = store->ranges.of[ns];
    const uint64_t newest = store->ends_certified ? 0 : store->newest.of[ns];

    return (struct range){u64_max(range.begin, range.end), newest > 0 ? newest + 1 : 0};
}

void closed_store_measure(struct closed_store *store);

/* Also sets the range. The errors of storage_open, with a line. */
enum status closed_store_open(struct closed_store *store, struct error_line *error);
void closed_store_close(struct closed_store *store); /* also of one that is not open */

/* Of an open one: STORAGE_EXPORT and STORAGE_RETAIN. */
enum status closed_store_read(struct rope **ret,
                              struct closed_store *store,
                              uint64_t index,
                              bool certified);
enum status closed_store_prune(struct closed_store *store, uint64_t mark);

/* Of an open one: the digest of this pre-block. Any failure has a line. */
enum status closed_store_digest(struct digest *ret,
                                struct closed_store *store,
                                uint64_t index,
                                struct error_line *error);

/* Its uncertified pre-blocks are never served again, also after a restart. ERR_IO with a line. */
enum status closed_store_drop_uncertified(struct closed_store *store, struct error_line *error);

/* Durably renames meta to meta.forked, where no start looks. ERR_IO with a line. */
enum status closed_store_set_aside(struct closed_store *store, struct error_line *error);

/* Deletes its files. It first renames meta to meta.deleted, so that a crash leaves the whole store or none. */
void closed_store_remove(struct closed_store *store);

/* Deletes what such a crash has left in `directory`, if anything. */
void closed_store_finish_removal(const char *directory);

#endif
