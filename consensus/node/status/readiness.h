/* Is this node a good place to send clients to? One answer for /readyz, /status, the metric and the gRPC
 * health service.
 *
 *   not yet in step    the core has not said READY: it catches up, or too few members have answered
 *   no quorum          it was ready, and reaches too few members now to go on
 *   rounds behind      peers of stake V have certificates of higher rounds
 *   pre-blocks behind  rounds are in step, but the pre-blocks they order are not made yet: after a rejoin
 *                      there can be thousands, each with batches to fetch
 *   no signer          its dsn-signer has left a request unanswered for seconds
 *   old signer         its dsn-signer cannot sign for the epoch's namespaces
 *   stuck handover     the last pre-block of the epoch has waited for its certificate for seconds
 *   fetching history   it lacks earlier pre-blocks that it should keep, and is getting them
 *   lost batches       it or its peers have lost batches, and its rounds or pre-blocks have waited for one for seconds
 *   other history      its rollup has applied a pre-block that the committee does not have (l1/witness.h)
 *   replaced           its rollups have replaced the committee
 *
 * Only the first and the last two refuse submissions: the others can pass within a second, and what was
 * taken in meanwhile waits. */
#ifndef CONSENSUS_NODE_STATUS_READINESS_H
#define CONSENSUS_NODE_STATUS_READINESS_H

#include "consensus/core/core.h"

/* So many rounds are simply on their way. */
#define LAG_ROUNDS_READY 4u

/* So many pre-blocks are simply on their way. Nobody names payload while the newest pre-block is more
 * than UNCERTIFIED_PREBLOCKS_MAX above the one that stake Q has made, so a member whose attestation the
 * network works with is never further behind than that and what was named before the brake took hold: as
 * much again. Further behind is only who the others no longer wait for. */
#define LAG_PREBLOCKS_READY (2u * UNCERTIFIED_PREBLOCKS_MAX)

enum readiness_kind {
    READINESS_READY,
    READINESS_CATCHING_UP,
    READINESS_NO_QUORUM,
    READINESS_ROUNDS_BEHIND,
    READINESS_PREBLOCKS_BEHIND,
    READINESS_NO_MEMBER, /* not yet, or no more */
    READINESS_NO_SIGNER,
    READINESS_OLD_SIGNER,
    READINESS_STUCK_HANDOVER,
    READINESS_FETCHING_HISTORY,
    READINESS_MIGRATING,
    READINESS_LOST_BATCHES,
    READINESS_OTHER_HISTORY,
    READINESS_REPLACED,
};

struct readiness {
    enum readiness_kind kind;
    uint64_t behind; /* rounds or pre-blocks */
};

/* Rounds behind the network; 0 up to LAG_ROUNDS_READY for each lane. */
uint64_t readiness_lag_rounds(const struct core_status *status);

/* Pre-blocks that the network has made and this node has not. */
uint64_t readiness_lag_preblocks(const struct core_status *status);

/* How many of the members in reach, whichever they are, can still be lost before no quorum is left; -1: there is none now. */
int readiness_spare_members(const struct committee *committee, const struct authority_set *reached);

/* `begun`: the node has acted on the core's READY. `reaches_quorum`: links are up to members of stake Q,
 * this one included. */
struct readiness readiness_judge(const struct core_status *status, bool begun, bool reaches_quorum);

/* A peer that has a batch supplies it much sooner. */
#define HALTED_US 5000000u

/* Begins zero-filled. */
struct halt_watch {
    struct progress {
        uint64_t value;
        uint64_t moved_us; /* when it last changed, or waited for no batch */
    } rounds, preblocks;
};

/* Call it at every look. A lost batch halts the pre-blocks if it is ordered. It halts the rounds if it is in the last DAG headers,
 * because their authors may not sign others. `certified`: the sum over the namespaces. */
bool readiness_is_halted(struct halt_watch *watch,
                         const struct core_status *status,
                         uint64_t certified,
                         uint64_t now_us);

/* Why it is not ready: a code of an HTTP error and its line. `kind` is not READY. */
#define READINESS_TEXT_BYTES 64u
const char *readiness_code(const struct readiness *readiness);
void readiness_text(char *ret, const struct readiness *readiness); /* READINESS_TEXT_BYTES */

#endif
