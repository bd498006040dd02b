/* The member's own rollup as a witness of the committee's history. Pure.
 *
 * If a quorum loses its stores, or restores old copies, nothing among the members shows that. The rollup still has what they
 * certified. A member therefore signs nothing while its rollup has applied a pre-block that it knows nothing of, or another
 * one than its own. Nothing is stored, so a wrong rollup node stops the member only until a right answer or a restart.
 * docs/spec/recovery.md#the-rollup-as-a-witness. */
#ifndef CONSENSUS_NODE_L1_WITNESS_H
#define CONSENSUS_NODE_L1_WITNESS_H

#include "common/format/format.h"

/* How long a start waits for the rollup node's first answer or failure, and how long a contradiction lasts before it is told. */
#define WITNESS_PATIENCE_US 5000000u

#define WITNESS_DIGESTS     8192u

/* Index 0: none. */
struct witnessed {
    uint64_t index;
    struct digest digest;
};

/* Begins zero-filled, and then never objects. */
struct witness {
    uint64_t awaited_until_us; /* 0: the first poll has ended */
    struct witnessed applied;
    struct witnessed own[WITNESS_DIGESTS]; /* the newest, by index modulo their number */
    uint64_t objected_us; /* since when a settled member is contradicted; 0: it is not */
};

void witness_note_own(struct witness *witness, const struct preblock *header);

/* `known`: the highest index that this member has made, or knows that the committee has. */
bool witness_objects(const struct witness *witness, uint64_t known);

/* True while the member must sign nothing. */
bool witness_pauses(const struct witness *witness, uint64_t known, uint64_t now_us);

/* Call it regularly. True once being behind no longer explains an objection. `is_settled`: the member reaches a quorum, and has
 * made all that it knows of. */
bool witness_turn(struct witness *witness, uint64_t known, bool is_settled, uint64_t now_us);

#endif
