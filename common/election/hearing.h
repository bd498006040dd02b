/* Which members work, as one node sees it, and which have done too little to keep a seat.
 *
 * A member works while the node hears its DAG headers or votes, has both links to it, and has its attestation of a recent
 * pre-block. An idle network needs no attestation. Time without work adds to a member's silence, and work takes as much off.
 *
 * Invariant: a member's silence is at most the time that it missed less the time that it worked, in some stretch that ends
 * now. Only time in which the node is current and sees a quorum work counts as missed. A node that is cut off or behind, or a
 * network that makes no rounds, therefore finds nobody silent. Times are of a monotonic clock. */
#ifndef COMMON_ELECTION_HEARING_H
#define COMMON_ELECTION_HEARING_H

#include "common/election/terms.h"

/* Why a member does not work. The numbers are part of the message WARNING. */
enum lack { LACK_ROUNDS, LACK_LINK, LACK_ATTESTATIONS, LACKS };

/* One word for a report, and a clause about the member for people. */
const char *lack_name(enum lack lack);
const char *lack_text(enum lack lack);

/* Missed time less worked time, from 0 to a limit. */
struct shortfall {
    uint64_t ms;
    uint64_t unattested_ms; /* the part that only attestations take off */
};

struct heard_member {
    struct public_key key;
    bool was_heard;
    uint64_t heard_ms;
    bool is_confirmed; /* it was heard since the last hearing_advance */
    uint64_t
        unconfirmed_ms; /* since it was last heard: worked if it is heard again in time, else missed */
    round_t attested_round;    /* verified, in this epoch */
    struct shortfall silence;  /* up to a period */
    struct shortfall arrears;  /* up to hearing_lapse_ms */
    uint64_t lapse_from_ms;    /* since when the arrears have built up */
    uint64_t lacked_ms[LACKS]; /* since the arrears were 0 */
};

/* Begins zero-filled at every start of the node. The sets are as of the last hearing_advance. */
struct election_hearing {
    struct authority_set heard;
    struct authority_set working;
    struct authority_set failing; /* their arrears are at least half of the limit */
    struct authority_set lapsed;  /* they miss time, with their arrears at the limit */
    struct authority_set silent;  /* their silence is a whole period */
    uint64_t advanced_ms;
    uint64_t marked_ms;
    round_t marks[3]; /* `made_round` at the start of the last three windows, the newest first */
    uint32_t count;
    struct heard_member members[AUTHORITIES_MAX];
};

/* The node's own state. */
struct hearing_view {
    authority_t self;
    struct authority_set linked; /* both links are up */
    round_t made_round; /* of its newest pre-block of this epoch, in any namespace; 0: none */
    bool is_behind;     /* too far to check the attestations of a member that is current */
};

/* How long a member counts as heard: a minute, or a quarter of a short period. Members must make rounds more often. */
uint64_t hearing_window_ms(const struct election_terms *terms);

/* The arrears at which a member loses pay (lapses.h): an hour, or a short period. */
uint64_t hearing_lapse_ms(const struct election_terms *terms);

/* At the start and at each handover. A member that keeps its key keeps its times. */
void hearing_begin(struct election_hearing *hearing, const struct committee *committee);

/* The node has made or received a new DAG header or vote of this member, for a higher round than before. */
void hearing_note(struct election_hearing *hearing, authority_t member, uint64_t now_ms);

/* The member has sent this signature for a pre-block that the node has made too, with this round and digest. Of an honest
 * member's signatures, it verifies about one in each window. */
void hearing_note_attestation(struct election_hearing *hearing,
                              authority_t member,
                              round_t round,
                              const struct digest *digest,
                              const struct signature *signature);

/* Call it at least once in each window, because a longer pause counts as only one window. */
void hearing_advance(struct election_hearing *hearing,
                     const struct committee *committee,
                     const struct election_terms *terms,
                     const struct hearing_view *view,
                     uint64_t now_ms);

/* The members that the next epoch can rely on: they work, and are not failing. */
struct authority_set hearing_reliable(const struct election_hearing *hearing);

/* What a failing member has lacked for the longest time. */
enum lack hearing_lack(const struct election_hearing *hearing, authority_t member);

#endif
