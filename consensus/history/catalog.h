/* The closed stores and run files of a data directory. One thread at a time; every call may block. */
#ifndef CONSENSUS_HISTORY_CATALOG_H
#define CONSENSUS_HISTORY_CATALOG_H

#include "consensus/history/closed_store.h"
#include "consensus/history/run_file.h"

/* Stores that are open at once, and calls of catalog_turn after which an unused one is closed. */
#define CATALOG_OPEN_MAX   4u
#define CATALOG_IDLE_TURNS 3u

/* The same after a read. A member that fetches history asks its other peers before it returns, and opening a store can take
 * seconds. */
#define CATALOG_READ_TURNS 30u

struct catalog;

/* Lists the run files in `data_directory`/history, which need not exist, and writes nothing. `lineage` outlives it.
 * ERR_IO, or an error of the directory's label, with a line. */
enum status catalog_open(struct catalog **ret,
                         const char *data_directory,
                         const struct lineage *lineage,
                         struct error_line *error);
void catalog_close(struct catalog *catalog); /* NULL is fine */

/* Deletes the unfinished run files of a node that was killed. */
void catalog_delete_drafts(const struct catalog *catalog);

/* Adds the pre-blocks of the run files to `held`, which has a set for each namespace. */
void catalog_list_runs(const struct catalog *catalog, struct ranges *held);

/* The same for those that only truncated run files have. */
void catalog_list_truncated(const struct catalog *catalog, struct ranges *damaged);

/* The run file that catalog_read tries first for this pre-block; empty: there is none. */
struct range catalog_run_of(const struct catalog *catalog, uint64_t index);

/* Sets aside the run files that have a later pre-block. */
void catalog_drop_runs_above(struct catalog *catalog, uint64_t index);

void catalog_take_store(struct catalog *catalog, struct closed_store *store);

/* Before catalog_add_run. Retired keys can show a late member another history of an ended epoch. If the store just below
 * the run is not on the run's chain, it is set aside, and `ret_lost` gets its ranges. So is a run file that
 * was copied from such a store. If only an uncertified pre-block differs, the store stays without its uncertified ones, and
 * `ret_lost` gets empty ranges where they began. ERR_IO with a line. */
enum status catalog_drop_fork(struct catalog *catalog,
                              const struct run *run,
                              struct chain_ranges *ret_lost,
                              struct error_line *error);

/* Durably. ERR_IO with a line. */
enum status catalog_add_run(struct catalog *catalog,
                            const struct run *run,
                            struct error_line *error);

/* Tries every copy of the pre-block. NULL when none can be read: then there is a line, and `ret_damaged` has the
 * pre-blocks that the failure affects. */
struct rope *catalog_read(struct catalog *catalog,
                          uint64_t index,
                          bool certified,
                          struct range *ret_damaged,
                          struct error_line *error);

/* Deletes what only pre-blocks below the marks need, and closes unused stores. No other call deletes a file. */
void catalog_turn(struct catalog *catalog, const struct chain_marks *marks);

/* The retained pre-blocks, up to a hole, of a shared store that they fill less than half. It is deleted once run files have
 * them. All empty: there is no such store. */
struct chain_ranges catalog_movable(const struct catalog *catalog);

/* Allocated on disk. Run files count as batch log. */
struct catalog_bytes {
    uint64_t meta;
    uint64_t log;
    uint64_t of[NAMESPACES_MAX]; /* the part of `log` that each namespace retains */
};
struct catalog_bytes catalog_bytes(const struct catalog *catalog);

#endif
