/* Takes over a data directory of release 5b4c319. consensus/migration/README.md has the rules and the argument for safety.
 *
 *   at a start   move the old store aside, copy its pre-blocks into run files             -> WAITING
 *   running      exchange reports, fetch up to the end, vote; the core does not run       -> AGREED
 *   at a start   store the end's certificate, seal own unordered batches again            -> DONE
 *
 * Each step can be repeated, and DATA/migration records the stage. Every function may block, and gives a line with an error. */
#ifndef CONSENSUS_MIGRATION_MIGRATION_H
#define CONSENSUS_MIGRATION_MIGRATION_H

#include "common/legacy/legacy.h"
#include "consensus/history/history.h"
#include "consensus/migration/ballot.h"

#define MIGRATION_MANUAL "docs/operate/upgrading.md"

enum migration_stage { MIGRATION_NONE, MIGRATION_WAITING, MIGRATION_AGREED, MIGRATION_DONE };

struct migration {
    /* Set by the caller. */
    const char *directory;
    struct lineage *lineage;
    authority_t self; /* in the first committee; AUTHORITIES_MAX: its signing key is not at hand */
    uint32_t span;    /* the greatest distance between two pre-block certificates */

    /* The content of DATA/migration. */
    bool
        only_checks; /* migration_open refuses as usual, but returns ERR_STOPPING in place of a step */
    enum migration_stage stage;
    struct end_report own;
    struct end_votes votes; /* none, this member's, or a quorum's */
    bool is_tail_checked;   /* the run files above own.last lead to votes.end */
};

/* The pre-block headers that fit one inbox message of the old kernel, beside a quorum of the smallest stakes: 1 to 20. */
uint32_t migration_span(const struct committee *committee);

/* Before any store is opened: performs the steps of a start, and sets `mode` to what today's store needs. Does nothing in a
 * directory that the old release never used. */
enum status migration_open(struct migration *migration,
                           enum store_mode *mode,
                           struct error_line *error);

/* Durably. ERR_IO. */
enum status migration_save(const struct migration *migration, struct error_line *error);

/* The three below read the run files, once these reach `end`. */

/* ERR_CONFLICT when `last` is not on the chain of `end`. A pre-block that nobody has kept passes. */
enum status migration_check_ancestor(const struct migration *migration,
                                     const struct preblock *last,
                                     const struct preblock *end,
                                     struct error_line *error);

/* Checks the pre-blocks that this member did not make and no certificate covers. */
enum status migration_check_tail(const struct migration *migration,
                                 const struct preblock *end,
                                 struct error_line *error);

/* Signs this member's only vote, and saves it. */
enum status migration_vote(struct migration *migration,
                           const struct preblock *end,
                           const struct secret_key *key,
                           struct error_line *error);

#endif
