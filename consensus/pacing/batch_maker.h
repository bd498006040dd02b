/* When to seal the open batch: the decisions only, no bytes and no clock.
 *
 * Each batch costs every node a message, a write, a hash tail and an acknowledgement, whatever it
 * holds. And a round costs the same whatever it names. So under load all members seal at the same moments, when a beat
 * begins: at the multiples of delay_us_max on the wall clock (consensus/core/beat.h). A batch that comes after a pause of
 * two beats is sealed after delay_us_min, so a single transaction is not kept waiting; a full one at once.
 *
 * Where rounds are longer than beats, batches are held for the next header (consensus/pacing/batches.c). A long hold still
 * lets a few leave. TCP would otherwise see idle links and pace them slowly, and the header would wait behind its batch. */
#ifndef CONSENSUS_PACING_BATCH_MAKER_H
#define CONSENSUS_PACING_BATCH_MAKER_H

#include "common/format/format.h"

/* Invariants (batch_maker_check): 1 <= batch_bytes <= BATCH_BYTES_MAX; delay_us_min <=
 * delay_us_max; open_bytes > 0 exactly while a batch is open; the deadline of an open batch is not
 * before its opening. */
struct batch_maker {
    size_t batch_bytes;
    uint64_t delay_us_min;
    uint64_t delay_us_max;
    uint32_t doublings;   /* of delay_us_max and batch_bytes: set by the owner */
    uint64_t held_us;     /* when the hold ends */
    uint64_t held_age_us; /* a large batch leaves during the hold once it is so old */
    bool hurried;       /* the open batch ignores the hold: set by the owner, until it is sealed */
    size_t open_bytes;  /* of the open batch; 0: none is open */
    uint64_t opened_us; /* of the open batch, or of the last one */
    uint64_t deadline_us;   /* of the open batch */
    uint64_t wall_ahead_us; /* the wall clock minus the monotonic one, modulo 2^64 */
    bool any;               /* some batch was opened before */
};

/* Delay of more than this is a mistake in the configuration, not a trade. */
#define BATCH_MAKER_DELAY_US_MAX 10000000u

/* A batch leaves during a hold only with this size, because members count a smaller one as so large. */
#define BATCH_MAKER_HELD_BYTES_MIN 4096u

/* Rounds that are short, or long only for lack of CPU time, gain nothing from further batches. */
#define BATCH_MAKER_HELD_AGE_US_MIN 25000u

/* Batches of one hold: of one maker, and of all that fill a header. The header's other places are for full batches. */
#define BATCH_MAKER_HELD_BATCHES        8u
#define BATCH_MAKER_HELD_BATCHES_SHARED (HEADER_BATCHES_MAX / 2u)

/* ERR_CONFIG when batch_bytes or the delays are out of range. */
enum status batch_maker_init(struct batch_maker *maker,
                             size_t batch_bytes,
                             uint64_t delay_us_min,
                             uint64_t delay_us_max);

/* Bytes of transactions at which a batch is sealed now. */
size_t batch_maker_target(const struct batch_maker *maker);

/* True when `bytes` more should not go into the open batch: seal it first. Never for an empty one.
 */
bool batch_maker_would_overflow(const struct batch_maker *maker, size_t bytes);

/* `bytes` >= 1 were appended; opens a batch when none is open. The sum of a batch is at most
 * BATCH_ENTRIES_BYTES_MAX, checked. `now_us` never goes back. */
void batch_maker_add(struct batch_maker *maker, uint64_t now_us, size_t bytes);

/* Replaces the hold before. `makers` is the number of namespaces whose batches go into the same header. */
void batch_maker_hold(struct batch_maker *maker,
                      uint64_t now_us,
                      uint64_t until_us,
                      uint32_t makers);

/* When the open batch must be sealed: at once when its last message would not fit again; UINT64_MAX when none is open. */
uint64_t batch_maker_deadline_us(const struct batch_maker *maker);
bool batch_maker_is_due(const struct batch_maker *maker, uint64_t now_us);

/* The open batch was sealed; there must be one, checked. */
void batch_maker_seal(struct batch_maker *maker);

/* Both clocks at one moment. */
void batch_maker_set_clock(struct batch_maker *maker, uint64_t now_us, uint64_t wall_us);

void batch_maker_check(const struct batch_maker *maker);

#endif
