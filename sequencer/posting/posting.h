/* Brings certified pre-blocks to the rollup, as sequencer/plan decides.
 *
 *   posting.c   at each head, reads what has arrived: pages, then slots, then the status of late messages
 *   post.c      fills the window of pre-blocks, and injects inbox messages
 *   publish.c   publishes DAL slots from that window
 *   ways.c      measures where the payload is, and what it has cost */
#ifndef SEQUENCER_POSTING_POSTING_H
#define SEQUENCER_POSTING_POSTING_H

#include "sequencer/chain/chain.h"
#include "sequencer/source/source.h"

struct posting;

/* The pointers outlive the posting. */
struct posting_options {
    struct event_base *base;
    const struct rollup_view *rollup;
    struct chain *chain;
    struct consensus *consensus;
    const struct committee *committee; /* the network's first */
    uint32_t batching_keys;
    uint32_t sequencers;
    uint32_t self;                  /* from 0 */
    bool publishes_through_batcher; /* slots and messages go to the same rollup node */
    void (*on_read)(void *context); /* posting_read_progress has ended */
    void *context;
};

struct posting *posting_open(const struct posting_options *options); /* never NULL */
void posting_close(struct posting *posting); /* after the rollup's client is closed */

/* Once, when the view has the rollup's address, and before the first head. */
void posting_start(struct posting *posting);

/* The view has a new state. `certified` lists the subkeys of /certified there. If it is NULL, the last list stays, and at
 * worst a header is posted twice. */
void posting_take_head(struct posting *posting, const json_t *certified);

/* After posting_take_head; schedules this level's post. The view's state must stay until on_read, which may come at once. */
void posting_read_progress(struct posting *posting);

/* Why new pre-blocks cannot reach the rollup; NULL if they can. */
const char *posting_blocked(const struct posting *posting);

/* What the next pre-block that the rollup is to apply waits for. All others are behind it, so what is seen there most is the
 * bottleneck. */
#define SEQUENCER_WAIT_TABLE(X)                                      \
    X(NOTHING, "nothing")         /* all is applied */               \
    X(FEEDER, "feeder")           /* mode reveal: its pages */       \
    X(HEADER, "header")           /* its segment on L1 */            \
    X(INBOX, "inbox")             /* its pages there */              \
    X(PUBLICATION, "publication") /* mode dal: by this sequencer, */ \
    X(OTHERS, "other_publisher")  /* or by another one */            \
    X(ATTESTATION, "attestation") /* of its slots */                 \
    X(KERNEL, "kernel")           /* has all that it needs */

enum sequencer_wait {
#define SEQUENCER_WAIT_ENUM(name, text) SEQUENCER_WAIT_##name,
    SEQUENCER_WAIT_TABLE(SEQUENCER_WAIT_ENUM)
#undef SEQUENCER_WAIT_ENUM
        SEQUENCER_WAITS
};
const char *sequencer_wait_name(enum sequencer_wait wait);

/* The ways of payload to the rollup, by enum config_mode, and how far on one of them it is. */
#define SEQUENCER_WAYS 3u
enum sequencer_stage {
    SEQUENCER_WAITING,   /* for this sequencer, or its feeder */
    SEQUENCER_OTHERS,    /* in the hands of another publisher */
    SEQUENCER_PUBLISHED, /* posted, given to the feeder, or in a slot */
    SEQUENCER_ATTESTED,  /* the kernel may read it */
    SEQUENCER_APPLIED,   /* since the start */
    SEQUENCER_STAGES,
};
const char *sequencer_way_name(uint32_t way);
const char *sequencer_stage_name(enum sequencer_stage stage);

struct sequencer_way {
    uint64_t bytes[SEQUENCER_STAGES];
    double fees_tez; /* since the start, about */
};

struct posting_figures {
    const char *blocked; /* as posting_blocked */
    bool batcher_fails;  /* these three: the last request failed */
    bool feeder_fails;
    bool publisher_fails;
    uint64_t posts_failed;
    uint64_t fed;    /* pre-block up to which pages can be revealed */
    double fees_tez; /* estimate, for all that was posted */
    struct da_figures poster;
    struct dal_poster_figures slots;
    struct sequencer_way ways[SEQUENCER_WAYS];
    enum sequencer_wait waits_for;
};
struct posting_figures posting_figures(const struct posting *posting);

#endif
