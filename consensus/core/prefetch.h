/* Catching up from several peers at once (docs/spec/certification.md#fetching-from-several-peers).
 *
 * A position is round * members + author. A slice is a run of consecutive positions that fits one answer. While the prefetch is
 * active, it keeps a queue of consecutive slices, and each is requested from one peer. Answers wait in the queue until all lower
 * slices have entered the DAG, so that their parents are there.
 *
 * A supplier fails if it is too slow, disconnects, cuts its answer short, sends an invalid one, or omits a certificate. It is not
 * asked again until the prefetch ends. Range sync runs whenever the lowest slice does not continue the DAG, so it fills the gap that an
 * omission leaves.
 *
 * The module keeps state; it sends nothing and verifies nothing. */
#ifndef CONSENSUS_CORE_PREFETCH_H
#define CONSENSUS_CORE_PREFETCH_H

#include "consensus/core/synchronizer.h"

/* Slices in the queue, and positions in one of them. */
#define PREFETCH_SLICES_MAX    16u
#define PREFETCH_POSITIONS_MAX 256u

/* One answer to a range is enough if it holds so many rounds of each lane. */
#define PREFETCH_ENOUGH_ROUNDS 24u

/* Between two requests to one peer. It keeps them within the peer's budget for reads, and the answers within ours for a link. */
#define PREFETCH_SPACING_US 125000u

enum slice_state { SLICE_WANTED, SLICE_ASKED, SLICE_HELD, SLICE_ENTERING };

struct slice {
    enum slice_state state;
    uint64_t begin, end;        /* positions */
    uint64_t covered;           /* the answer is complete below this position */
    authority_t peer;           /* who was asked last, or who answered */
    struct authority_set asked; /* everybody whose answer is accepted */
    uint64_t sent_us;
    size_t len;
    uint8_t *bytes; /* the answer; WIRE_ANSWER_BYTES_MAX */
};

struct supplier {
    bool has_failed;
    uint64_t delay_us;   /* of its last answer; 0: none yet */
    uint64_t free_us;    /* it is not asked before */
    uint64_t begin, end; /* what its last answer that entered claimed to cover */
};

struct prefetch {
    const struct synchronizer *synchronizer;
    struct supplier *suppliers;
    struct slice slices[PREFETCH_SLICES_MAX];
    uint32_t capacity, first, count; /* of the ring in `slices` */
    bool active;
    uint64_t next;                /* the position above all slices */
    uint64_t bytes, certificates; /* of recent answers, for the size of a slice */
    uint64_t answer_us;           /* their mean delay; 0: none yet */
    uint32_t measured;            /* suppliers that have answered */
};

void prefetch_place(struct prefetch *prefetch,
                    struct region *region,
                    const struct synchronizer *synchronizer);

/* Begins with round `after` + 1. The answer that was too small for range sync had `certificates` in `bytes`. */
void prefetch_start(struct prefetch *prefetch, round_t after, size_t bytes, uint32_t certificates);

/* Drops the slices up to round `after`, and adds new ones up to round `target`. Gives up on overdue suppliers. The prefetch ends
 * when `target` is 0, no slice is left, or nobody can supply the lowest. */
void prefetch_update(struct prefetch *prefetch, round_t after, round_t target, uint64_t now_us);

/* A slice to request now from its `peer`, or NULL. */
const struct slice *prefetch_request(struct prefetch *prefetch, uint64_t now_us);

/* Takes a CERTIFICATES body (after its kind). False when it answers no slice. */
bool prefetch_take(struct prefetch *prefetch, authority_t peer, struct bytes body, uint64_t now_us);

/* The round in which the lowest slice begins; 0: there is none. */
round_t prefetch_lowest_round(const struct prefetch *prefetch);

/* The lowest slice if its answer is here, or NULL. Call prefetch_entered when it has been worked through. */
const struct slice *prefetch_enter(struct prefetch *prefetch);

/* Ends the work on an answer. Does nothing unless prefetch_enter gave it. */
void prefetch_entered(struct prefetch *prefetch, bool is_valid);

/* An answer brought a new certificate. If an earlier slice should have had it, that slice's supplier fails. */
void prefetch_note_added(struct prefetch *prefetch, round_t round, authority_t author);

/* When to call prefetch_update and prefetch_request again; UINT64_MAX: only after something changed. */
uint64_t prefetch_deadline(const struct prefetch *prefetch, uint64_t now_us);

#endif
