/* Which namespace's open batch is sealed next, when a member serves several. Decisions only, no clock.
 *
 * Each namespace may always fill one open batch, and the admission window applies when that batch is sealed. So busy
 * namespaces take turns with full batches, and none delays the admission of another.
 *
 *   light     small, of a namespace with little in flight: ignores the window, oldest first
 *   others    wait for the window; the namespace that has sealed the fewest bytes goes first (start-time fair queueing)
 *
 * A batch costs a write, a place in a header and often a pre-block, whatever its size. So each beat allows only a few batches
 * that are not full. The rest stay open and grow. */
#ifndef CONSENSUS_PACING_SEAL_ORDER_H
#define CONSENSUS_PACING_SEAL_ORDER_H

#include "consensus/pacing/batch_maker.h"

/* A peer charges a batch below this size 2 ms of its link's budget (consensus/worker/worker.c). */
#define SEAL_LIGHT_BYTES           30000u
#define SEAL_LIGHT_IN_FLIGHT_BYTES (128u * 1024u)

/* Batches per beat. Unused ones are saved for a few beats, because long rounds seal only once for each header. */
#define SEAL_LIGHT_PER_BEAT   4u
#define SEAL_PARTIAL_PER_BEAT 2u
#define SEAL_BEATS_SAVED      4u

/* Batches in flight: once the shared ones are taken, each namespace still gets its reserved ones. */
#define SEAL_BATCHES_SHARED   128u
#define SEAL_BATCHES_RESERVED 2u

/* Sealed and not ordered. */
struct in_flight {
    size_t bytes;
    uint32_t batches;
};

struct seal_source {
    struct batch_maker maker;
    struct in_flight in_flight;
    bool is_full;          /* the open batch takes no more: set by the owner */
    bool was_full;         /* the batch before it */
    uint64_t sealed_bytes; /* without light batches; raised to the order's after a pause */
};

/* Starts zeroed, except for `count` and the makers. */
struct seal_order {
    uint32_t count;
    struct seal_source sources[NAMESPACES_MAX];
    struct in_flight in_flight; /* the sum */
    uint64_t sealed_bytes;      /* of the source whose turn was last, before that turn */
    uint64_t beat;
    uint64_t next_beat_us;
    uint32_t light_left;
    uint32_t partial_left;
};

/* Both clocks at one moment. */
void seal_order_tick(struct seal_order *order, uint64_t now_us, uint64_t wall_us);

/* When the next batch is due. UINT64_MAX: none is open, or all wait until another is ordered. */
uint64_t seal_order_deadline_us(const struct seal_order *order, uint64_t window_bytes);

/* Chooses a batch that the caller must seal now, after seal_order_tick for `now_us`. False: none is due. */
bool seal_order_take(struct seal_order *order,
                     namespace_t *ret_ns,
                     uint64_t window_bytes,
                     uint64_t now_us);

/* Charges a batch that the caller seals out of turn, because a message does not fit. False if it exceeds the limits. */
bool seal_order_force(struct seal_order *order, namespace_t ns, uint64_t window_bytes);

#endif
