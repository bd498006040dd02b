/* Reads a period's snapshot from the RPC of a Tezos node. The caller makes each request, and passes in its answer.
 *
 * A bond of 0 costs a member its seat. So any answer that is missing or has another shape fails the whole reading. */
#ifndef COMMON_ELECTION_L1_READING_H
#define COMMON_ELECTION_L1_READING_H

#include "common/election/line.h"
#include "common/tezos/tezos.h"
#include "common/wallet/wallet.h"

/* A full contract of entries has about 30 KB of JSON. */
#define READING_ANSWER_BYTES_MAX (UINT32_C(256) << 10)

enum reading_stage {
    READING_HEAD,    /* the newest final block must be later than the period's beginning */
    READING_SEARCH,  /* bisects the levels for the last block that is not */
    READING_ENTRIES, /* the storage of seats.tz in that block */
    READING_BONDS,   /* the storage of bonds_v2.tz */
    READING_BOND,    /* of each candidate and elected member */
    READING_CONFIRM, /* the block must still exist, because a pruned block gives 404, as a missing bond does */
    READING_ABSENCE, /* the entries gave 404, as a block without state does too */
    READING_DONE,
};

struct l1_reading {
    enum reading_stage stage;
    char path[TEZOS_PATH_BYTES]; /* to GET next */
    uint64_t period;
    int64_t level; /* once it is done: of the snapshot */
    struct election_snapshot snapshot;

    const struct network *network;
    struct election_terms terms;
    uint64_t beginning_s; /* of the period, or of a step's if that is later */
    int64_t later_level;  /* the lowest that is known to be dated in the period or after it */
    char block[ROLLUP_HASH_BYTES]; /* of `level`; "": the node does not have it */
    char seats[BASE58_TEXT_MAX];
    char bonds[BASE58_TEXT_MAX];
    uint64_t big_map;
    uint32_t holder; /* whose bond is read: the bids, and then the members */
};

/* The network must stay in its epoch until the reading has ended. */
void l1_reading_begin(struct l1_reading *ret,
                      const struct network *network,
                      const struct election_terms *terms,
                      uint64_t period);

/* Takes the answer to `path`. Any error ends the reading, with a line that has no text of the node:
 *
 *   ERR_MISSING     the snapshot is not final yet
 *   ERR_NOT_FOUND   the node has that block's state, but no such contract of entries in it
 *   ERR_CONFIG      the bonds are of another network, or their notice is too short
 *   ERR_IO          anything else */
enum status l1_reading_take(struct l1_reading *reading,
                            const struct tezos_reply *reply,
                            struct error_line *error);

#endif
