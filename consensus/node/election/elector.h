/* A member's part in an election, by the rules of common/election/. In each period it reads a snapshot of L1, asks the
 * candidates whether they run, signs ballots, and hands a step with a quorum's ballots to the motions.
 *
 * Only the lapses are durable, and the core reads nothing of this, so ordering never waits for L1. Without terms that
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

/* Members see each other's work only in rounds and attestations, so an election needs both regularly. */
void elector_set_parameters(struct core_parameters *parameters, const struct network *network);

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

/* The body of a WARNING. */
void elector_receive_warning(struct elector *elector,
                             const struct epoch *epoch,
                             authority_t peer,
                             struct bytes body);

struct elector_status elector_status(const struct elector *elector);

/* The answer to the pre-TLS request SEATS with this body. */
void elector_write_report(struct writer *writer, const struct elector *elector, struct bytes body);

#endif
