/* The parts of a migration. */
#ifndef CONSENSUS_MIGRATION_INTERNAL_H
#define CONSENSUS_MIGRATION_INTERNAL_H

#include <limits.h>

#include "common/digest_index.h"
#include "consensus/migration/migration.h"
#include "proto/proto.h"

/* ---- state_file.c ---------------------------------------------------------------------------- */

#define STATE_FILE "migration"

enum status state_file_read(struct migration *migration, struct error_line *error);

/* ---- old_log.c: the old batch log, read-only ------------------------------------------------- */

struct old_batch {
    struct legacy_log_header header;
    uint32_t segment;
    uint64_t offset;
    round_t executed;    /* of the last known pre-block that has it; 0: none */
    bool is_named_early; /* by an own header up to the oldest pre-block's round */
    bool is_named_late;  /* by one long after it */
    struct old_batch *next_own;
    const struct old_batch
        *before_copy; /* the last own batch when this one was last sealed again; or NULL */
};

struct old_log {
    char *directory;
    struct digest_index *batches;
    struct old_batch *first_own; /* in the order of the log */
    struct old_batch *last_own;
};

/* Skips damaged records. Close it in any case. */
enum status old_log_open(struct old_log *log,
                         const char *store_directory,
                         struct error_line *error);
void old_log_close(struct old_log *log);

/* `ret` takes BATCH_BYTES_MAX. ERR_MISSING, without a line: the batch is damaged. ERR_IO. */
enum status old_log_read(const struct old_log *log,
                         uint8_t *ret,
                         const struct old_batch *batch,
                         struct error_line *error);

/* ---- old_store.c: the old store, read-only --------------------------------------------------- */

struct old_store {
    const struct committee *committee;
    const char *directory;
    struct store *meta;
    struct old_log log;
    struct preblock oldest; /* that it has kept; without any, report.last */
    bool is_pruned;
    const struct old_batch *first_after_restore; /* NULL: none, or unknown */
    struct end_report report;
    round_t highest_round;          /* in which it signed */
    struct certificate certificate; /* scratch */
    uint8_t batch[BATCH_BYTES_MAX]; /* scratch */
};

bool old_store_exists(const char *directory);

/* `directory` outlives it. The errors of store_open. */
enum status old_store_open(struct old_store **ret,
                           const struct migration *migration,
                           const char *directory,
                           struct error_line *error);
void old_store_close(struct old_store *store); /* NULL is fine */

/* The first own batch after a start from a checkpoint. NULL if there is none, or retention may have pruned since. */
const struct old_batch *old_store_find_first_after_restore(const struct old_store *store);

/* Writes the exporter.SubDag that the old node would send. ERR_MISSING: a part of it is absent or damaged. */
enum status old_store_export(struct old_store *store,
                             struct writer *writer,
                             uint64_t index,
                             struct error_line *error);

/* ---- runs.c: the old pre-blocks in run files ------------------------------------------------- */

struct runs {
    struct catalog *catalog;

    /* What runs_read read last. */
    struct rope *rope;
    struct subdag subdag;
    struct preblock header;
    struct digest digest;
};

/* Close it in any case. */
enum status runs_open(struct runs *runs,
                      const struct migration *migration,
                      struct error_line *error);
void runs_close(struct runs *runs);

bool runs_have(const struct runs *runs, uint64_t index);
enum status runs_read(struct runs *runs, uint64_t index, struct error_line *error);

/* Copies the pre-blocks that are not there yet. */
enum status runs_fill(struct runs *runs, struct old_store *store, struct error_line *error);

/* Adds the certificates that the quorum's votes make. */
enum status runs_certify(struct runs *runs,
                         const struct migration *migration,
                         struct error_line *error);

/* ---- carry.c --------------------------------------------------------------------------------- */

/* Marks as executed the own batches that a pruned pre-block may have. */
void carry_exclude_pruned(struct old_store *store);

/* Appends this member's unexecuted old batches to today's batch log, under the numbers from 1. */
enum status carry_old_batches(const struct migration *migration,
                              struct old_store *store,
                              struct runs *runs,
                              struct error_line *error);

#endif
