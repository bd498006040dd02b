/* The line says which steps come up in a period, and when. It follows from a snapshot of L1 and the handovers, and never
 * from what a node observes, so all members with a true L1 node open the same slot at the same time.
 *
 *   a slot for each                      its step
 *   candidate, if anybody has departed   it replaces the first departed member
 *   departed member                      it is removed
 *   candidate                            it replaces any silent member
 *   other elected member                 it is removed, if it is silent
 *   candidate                            it takes a free seat, or outbids the lowest bond */
#ifndef COMMON_ELECTION_LINE_H
#define COMMON_ELECTION_LINE_H

#include "common/election/step.h"

/* The capacity of the contract. */
#define LINE_BIDS_MAX  64u
#define LINE_SLOTS_MAX (3 * LINE_BIDS_MAX + TERMS_SEATS_MAX)

/* Slot i, from 0, opens after i + 1 of these parts of its period. */
#define LINE_PERIOD_PARTS 256u
_Static_assert(LINE_SLOTS_MAX < LINE_PERIOD_PARTS, "every slot opens within its period");

/* In place of a candidate. */
#define LINE_NOBODY LINE_BIDS_MAX

struct election_bid {
    struct election_entry entry;
    uint64_t mutez;
};

/* What a node has read in one block of L1. A bond that is slashed, under notice or gone counts as 0. */
struct election_snapshot {
    uint64_t bonds
        [AUTHORITIES_MAX]; /* in mutez, of the elected members by their index in the newest committee */
    uint32_t count;
    struct election_bid bids[LINE_BIDS_MAX]; /* unchecked, in any order */
};

enum line_cause { LINE_DEPARTED, LINE_SILENT, LINE_BID };

struct election_slot {
    enum line_cause cause;
    authority_t member; /* STEP_NOBODY unless the slot is about one member */
    uint32_t candidate;
};

struct election_line {
    uint32_t candidates_count;
    struct election_bid
        candidates[LINE_BIDS_MAX]; /* the best first; a node dials no other address */
    uint32_t count;
    struct election_slot slots[LINE_SLOTS_MAX];
    struct authority_set elected;
    bool may_shrink;
    authority_t lowest;   /* whom a bid replaces; STEP_NOBODY: a seat is free */
    uint64_t price_mutez; /* the least bond that wins a seat by a bid */
};

/* OK if the bid makes a candidate. Otherwise ERR_CONFIG, with a line that tells the bidder why not. */
enum status line_check_bid(const struct election_bid *bid,
                           const struct network *network,
                           const struct election_terms *terms,
                           struct error_line *error);

/* Errors of terms_check, and ERR_NOT_FOUND with a line if the terms have no seats. */
enum status line_make(struct election_line *ret,
                      const struct network *network,
                      const struct election_terms *terms,
                      const struct election_snapshot *snapshot,
                      struct error_line *error);

/* The number of slots that are open at this time of its period. */
uint32_t line_open_count(const struct election_line *line,
                         const struct election_terms *terms,
                         uint64_t wall_ms);

/* Writes the steps of a slot that have their cause, and returns how many. Their newcomers point into the line. */
uint32_t line_steps(struct election_step ret[TERMS_SEATS_MAX],
                    const struct election_line *line,
                    uint32_t slot,
                    const struct authority_set *silent);

#endif
