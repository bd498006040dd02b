/* Elections among real nodes.
 *
 *   l1.c        each machine's L1 node, which can be down, slow or false
 *   steps.c     bids, departures, and faults that aim at a step
 *   checker.c   follows the handovers, and checks each against the true bonds */
#ifndef TESTS_SYSTEM_ELECTIONS_ELECTIONS_H
#define TESTS_SYSTEM_ELECTIONS_ELECTIONS_H

#include "common/election/election.h"
#include "tests/system/world/machines.h"

#define ELECTION_MINIMUM_TEZ 100u

/* By machine. Its times are levels of L1, which has a block for each second of Unix time. */
struct bidder {
    uint64_t tez; /* 0: it has not bid */
    uint64_t bid_level, notice_level;
    struct election_entry entry;
    bool is_seated, was_seated;
    bool is_idle; /* it does too little work to keep a seat */
};

enum l1_fault { L1_DOWN, L1_SLOW, L1_FALSE };

extern struct election {
    struct election_terms terms; /* no seats: the plan has opened no election */
    struct network network;
    struct bidder bidders[MACHINES_MAX];
    uint64_t changed;       /* when a bond or a seat last did */
    uint64_t steps;         /* that have ended in a handover */
    uint64_t motion_lines;  /* how often a node has logged a new step */
    uint64_t closing_epoch; /* the newest whose end a node has logged as decided */
    bool is_l1_stopped;     /* for all machines */
    uint64_t l1_faults_end[MACHINES_MAX][L1_FALSE + 1];
} election;

static inline uint64_t election_period(void)
{
    return election.terms.period_s * SIM_SECOND;
}

/* Completes the terms, and opens the election with them. */
void election_open(struct election_terms terms);

/* A new machine bids. */
void election_bid(uint64_t tez, bool is_hostile);

void l1_start(void);
uint64_t l1_level(void);
uint64_t l1_bond_tez(const struct bidder *bidder, uint64_t level);

/* A task that keeps the world's members and epoch current. */
void election_follow(void *unused);

bool election_owes_step(void);

/* Waits until no step is owed or under way. */
void election_settle(void);

#endif
