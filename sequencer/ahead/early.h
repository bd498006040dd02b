/* Gives the machine the pre-blocks of the operator's own members before their certificates, and compares each with the certified
 * one. README.md, "Executing before the certificate", has the rules and why they suffice. */
#ifndef SEQUENCER_AHEAD_EARLY_H
#define SEQUENCER_AHEAD_EARLY_H

#include "common/db/db.h"
#include "sequencer/ahead/shared.h"

/* Pre-blocks that the machine may be ahead of the certificates. */
#define EARLY_PREBLOCKS_MAX 16u

struct early_source {
    struct early *early;
    const char *url;
    struct consensus_stream *stream; /* or NULL */
    struct da_preblock *next;        /* for which the stream is paused; or NULL */
    struct log_change failure_logged;
};

struct early_record {
    uint64_t index;
    struct digest digest;
    uint64_t given_us;
    const char *url;
};

struct early {
    const struct ahead_shared *shared;
    bool (*is_steady)(void *context);

    struct early_source sources[MEMBERS_OWN_MAX];
    struct event *step; /* NULL without sources */

    /* Counts the pre-blocks that were given early, and those of them that are certified or discarded. The rest are consecutive. */
    struct db_gate gate;
    struct early_record records[EARLY_PREBLOCKS_MAX]; /* of the newest */
    bool is_contradicted;

    /* While early_is_uncertified: the newest kept state that has only certified pre-blocks; and a later one, or none. */
    struct saved_state certified;
    struct saved_state candidate;
    uint64_t candidate_needs; /* of the gate */
};

/* The machine gets a pre-block only while `is_steady`. early_stop must come before early_close. */
void early_open(struct early *early,
                const struct ahead_shared *shared,
                bool (*is_steady)(void *context));
void early_close(struct early *early);

void early_take_head(struct early *early);
void early_wake(struct early *early); /* the machine may have room */

/* When the machine stops. The stores forget what they got since its first uncertified pre-block. */
void early_stop(struct early *early);

/* The machine has no uncertified pre-block up to this one. UINT64_MAX if it has none at all. */
uint64_t early_certified_limit(const struct early *early);
bool early_is_overdue(const struct early *early);

/* Of the running machine: its newest state that has no uncertified pre-block, without an identity. The caller clears it. */
struct saved_state early_certified_snapshot(const struct early *early);

/* ahead.h describes these. */
bool early_note_certified(struct early *early,
                          const struct da_preblock *preblock,
                          struct error_line *error);
bool early_is_uncertified(const struct early *early);
const struct digest *early_digest(const struct early *early, uint64_t index);
uint64_t early_age_us(const struct early *early, uint64_t index);

#endif
