/* A member's part in an election, by the rules of common/election/. In each period it reads a snapshot of L1, asks the
 * candidates whether they run, signs ballots, and hands a step with a quorum's ballots to the motions.
 *
 * Nothing here blocks or is durable, and the core reads none of it, so ordering never waits for L1. Without terms that
 * have seats, it does nothing. */
#ifndef CONSENSUS_NODE_ELECTION_ELECTOR_H
#define CONSENSUS_NODE_ELECTION_ELECTOR_H

#include "consensus/node/epochs/motions.h"

struct elector;

struct elector_status {
    uint32_t seats;  /* 0: there is no election */
    bool is_overdue; /* a step has had its cause for too long */
    bool is_unable;  /* this member cannot vote in the present period */
};

/* core_parameters.idle_delay_us_max. Members hear each other only while they make rounds. */
uint64_t elector_idle_delay_us_max(const struct network *network);

struct elector *elector_open(const struct runtime *runtime,
                             const struct epoch_list *epochs,
                             struct motions *motions);
void elector_close(struct elector *elector);

/* Call it as soon as the network's newest committee has changed. */
void elector_begin_epoch(struct elector *elector);

/* For the node's last epoch, once that has ended: tells an elected member's operator why, and what to do. */
void elector_log_leaving(const struct elector *elector, const struct epoch *epoch);

/* Once a second. True: there is a new motion, so the caller steps the core. */
bool elector_turn(struct elector *elector);

/* The body of a BALLOT. */
void elector_receive(struct elector *elector,
                     const struct epoch *epoch,
                     authority_t peer,
                     struct bytes body);

struct elector_status elector_status(const struct elector *elector);

/* The answer to the pre-TLS request SEATS. */
void elector_write_report(struct writer *writer, const struct elector *elector);

#endif
