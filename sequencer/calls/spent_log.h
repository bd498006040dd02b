/* The calls that the kernel has spent, in a RocksDB database on disk or in memory. The kernel deletes an id when its call
 * expires, which is just when a sender asks whether it ran.
 *
 *   "H"                              "DSNSPENT" | version u32 | the fields of struct spent_header
 *   "C" minute u32 | name | hash 32  empty, or for tz3 the negated hash 32 (key.h)
 *   "N" negated hash 32              hash 32
 *
 * The hash is that of a copy that ran, or zeros for an id that was taken from a state.
 *
 * The minute is big-endian, and other integers are little-endian. No write waits for the disk: the header shows what was lost. */
#ifndef SEQUENCER_CALLS_SPENT_LOG_H
#define SEQUENCER_CALLS_SPENT_LOG_H

#include "common/config/config.h"
#include "sequencer/calls/key.h"

#define SPENT_LOG_VERSION 1u

/* How far a machine has come: forcings known, whole pre-blocks, transactions of the next one, and items of the bridge. In this
 * order of significance it only grows, also through a rewind. */
#define SPENT_PROGRESS_FIELDS 4u
struct spent_progress {
    uint64_t fields[SPENT_PROGRESS_FIELDS];
};

struct spent_header {
    struct digest identity;         /* of the network and the rollup */
    struct spent_progress progress; /* up to here the log has every spent call */
    uint32_t from_minute;           /* that expires in this minute or later */
    uint64_t entries;
};

struct db_gate;
struct spent_log;

/* `directory` NULL: in memory. `gate` may be NULL. A new log has a header of zeros. ERR_VERSION, ERR_CORRUPT or ERR_IO with a line. */
enum status spent_log_open(struct spent_log **ret_log,
                           const char *directory,
                           const struct db_gate *gate,
                           struct error_line *error);
void spent_log_close(struct spent_log *log); /* NULL is fine */

/* The caller may change all fields but `entries`. */
struct spent_header *spent_log_header(struct spent_log *log);

/* Takes effect at the commit, or earlier. A call that sorts before a deleted one is left out. `negated` can be NULL. */
void spent_log_add(struct spent_log *log,
                   const struct call_key *key,
                   const struct digest *hash,
                   const struct digest *negated);

/* Writes the entries and the header. Beyond `entries_max` it deletes the calls that expire first, and raises `from_minute`. */
void spent_log_commit(struct spent_log *log, uint64_t entries_max);

/* db_release and db_discard. The second also puts the header back. */
void spent_log_release(struct spent_log *log);
void spent_log_discard(struct spent_log *log);

/* The first failure of a read or write, after which nothing is written; NULL: none. */
const char *spent_log_failure(const struct spent_log *log);

/* Returns how many hashes the call has, up to `count_max`. Several need a rewind after which another copy ran. */
uint32_t spent_log_find(struct digest *ret_hashes,
                        uint32_t count_max,
                        struct spent_log *log,
                        const struct call_key *key);

/* The hash of the call that was added with this negated one. */
bool spent_log_find_negated(struct digest *ret_hash,
                            struct spent_log *log,
                            const struct digest *negated);

#endif
