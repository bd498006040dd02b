/* Which namespaces take no more batches. Members differ in what they hold, so they tell each other, in steps:
 *
 *     full      the member's own view, which its driver gives
 *     closed    stake V is full, so an honest member is; or some are full, and with the absent ones they have stake V
 *     refused   this member is full, or stake V is closed: it admits nothing
 *     locked    stake Q is closed: it gives each author only an overdraft (accounts.h)
 *
 * Stake Q includes honest stake V, which tells everybody. So once any honest member has locked a namespace, all refuse it.
 * If honest stake V is full, all lock it. Faulty members alone cause neither while the honest ones are connected. Sets of
 * namespaces have a bit for each.
 *
 * A full member exits if the others go on ordering, and then claims nothing. So absent members count with the full ones: the
 * next exit would leave no quorum. This needs no memory of their claims, and so holds across restarts and epochs.
 *
 * The bits above them stand for round limits, and pass through the same steps. A round limit is what each author may order in
 * an average round. A member says `full` for the limit that its disk needs, and for all higher ones. An author keeps to the
 * lowest refused limit, and a voter enforces the lowest locked one. docs/spec/batches.md, "Small disks". */
#ifndef CONSENSUS_CORE_FULLNESS_H
#define CONSENSUS_CORE_FULLNESS_H

#include "common/format/format.h"

/* A claim is repeated while it names a namespace, and lapses, because the one that ends it may be lost. */
#define FULLNESS_REPEAT_US 1000000u
#define FULLNESS_LAPSE_US  30000000u

/* A member whose link has been down so long is absent. That is before its last claim lapses, and after a usual restart. */
#define FULLNESS_ABSENT_US 20000000u

/* A namespace stays closed so long after each own claim. A faulty member that keeps changing its claim would otherwise make
 * honest members fill their links with theirs. */
#define FULLNESS_HOLD_US 250000u

#define FULLNESS_BYTES   (1u + 8u + 8u + 8u)

/* A store keeps the batches of so many rounds whatever its limits are. */
#define FULLNESS_KEPT_ROUNDS (8u * GC_DEPTH)

/* Each round limit is half of the one before, down to 32 KiB. */
#define FULLNESS_LIMIT_BYTES_MAX (HEADER_RAISED_BYTES_MAX / 2u)
#define FULLNESS_BITS            (NAMESPACES_MAX + 8u)

_Static_assert(NAMESPACES_MAX == 32, "the lower half of a set has the namespaces");

struct fullness_claim {
    uint64_t full;
    uint64_t closed;
    round_t round; /* the sender's quorum round */
    uint64_t at_us;
    bool is_of_old_link;
};

/* Begins zero-filled. */
struct fullness {
    struct fullness_claim claims[AUTHORITIES_MAX]; /* also the own */
    uint64_t absent_at_us[AUTHORITIES_MAX];        /* 0: the link is up */
    uint64_t refused;
    uint64_t locked;
};

/* The highest limit up to `bytes`, or else the lowest of all, and every higher one. */
uint64_t fullness_limits(uint64_t bytes);

/* The lowest limit in the set; 0: it has none. */
uint64_t fullness_limit_bytes(uint64_t set);

/* Drops lapsed claims, and derives the own `closed`, `refused` and `locked`. False when nobody claims anything. */
bool fullness_settle(struct fullness *fullness,
                     const struct committee *committee,
                     authority_t self,
                     uint64_t now_us);

/* For a locked bit: the highest round that stake V had reached with it closed. A node that is behind must not count
 * what was ordered before. */
round_t fullness_locked_round(const struct fullness *fullness,
                              const struct committee *committee,
                              uint32_t bit);

#endif
