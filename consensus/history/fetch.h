/* Fetches the pre-blocks that a member lacks, from the top of each hole downwards. No I/O and no clock.
 *
 *     choose a hole -> learn the digest of its last pre-block -> ask a peer for a run -> verify and store it
 *
 * The namespaces take turns, one run each. It asks the peer that has taken the least time so far, so a faulty peer wastes
 * no more than its share. */
#ifndef CONSENSUS_HISTORY_FETCH_H
#define CONSENSUS_HISTORY_FETCH_H

#include "common/buffer.h"
#include "consensus/history/run.h"

/* For a whole answer; the whole pre-blocks of an unfinished one are kept. It doubles each time that an answer is cut, or
 * that a hole stalls after a timeout. */
#define FETCH_TIMEOUT_US    10000000u
#define FETCH_DOUBLINGS_MAX 6u

/* How long an attempt waits for peers that are out of reach, and the pause before stalled holes are tried again. */
#define FETCH_RETRY_US 5000000u

/* A hole that gets only short runs for so long counts as stalled, though its fetch goes on. */
#define FETCH_TRICKLE_US 60000000u

struct fetch_options {
    /* Finds the trusted digest of this pre-block, and calls fetch_set_anchor, at once or later. It may call fetch_without_anchor
     * or fetch_pass instead. */
    void (*find_anchor)(void *context, uint64_t index);
    /* On the control link. */
    void (*send)(void *context, authority_t peer, struct bytes body);
    /* As past_take_run. Call fetch_stored later. `anchor` is NULL after fetch_without_anchor. */
    void (*take_run)(void *context,
                     struct buffer *run,
                     struct range asked,
                     const struct digest *anchor);
    void *context;
};

enum fetch_phase { FETCH_IDLE, FETCH_ANCHORING, FETCH_CHOOSING, FETCH_WAITING, FETCH_STORING };

/* The holes of one namespace. */
struct fetch_chain {
    struct ranges stalled; /* the last attempt brought nothing */
    struct ranges denied;  /* of those: every peer answered that it lacks them */
    struct ranges
        refused; /* of those: every peer answered that it lacks them or cannot read them */
    struct ranges resting; /* of those: not to be tried before retry_us */
    struct range hole;     /* of the last attempt, */
    uint32_t run_bytes;    /* and what that has brought */
    uint64_t full_run_us;  /* when this hole was new, or last got a full run */
    uint32_t failures;     /* attempts without an anchor, in a row, on the way down a hole */
};

/* Zero-filled but for the options. */
struct fetch {
    struct fetch_options options;
    enum fetch_phase phase;
    struct fetch_chain chains[NAMESPACES_MAX];
    uint64_t retry_us;
    bool has_waited; /* for peers out of reach, since the stalled holes were last tried again */
    uint32_t doublings;
    uint64_t spent_us[AUTHORITIES_MAX];

    /* The attempt at one hole. */
    struct range hole;
    struct digest anchor;
    bool needs_no_anchor;
    uint64_t begun_us;
    struct authority_set tried;
    uint32_t denials;
    uint32_t refusals; /* the denials, and the answers "unreadable" */
    bool timed_out;

    /* The question to one peer. */
    authority_t peer;
    uint64_t asked_us;
    struct buffer *run; /* NULL: no part has come */
    uint32_t total;
};

struct fetch_peers {
    uint32_t count;                 /* of the committee, without this member */
    struct authority_set reachable; /* can be asked now */
};

/* Call it after each function below, and about once a second. `lacking` has a set for each namespace. */
void fetch_step(struct fetch *fetch,
                const struct ranges lacking[NAMESPACES_MAX],
                const struct fetch_peers *peers,
                uint64_t now_us);

/* NULL: it cannot be found now. */
void fetch_set_anchor(struct fetch *fetch, const struct digest *anchor, uint64_t now_us);

/* The caller can check each pre-block by itself. So if no peer can read the hole's last one, the attempts go on below it. */
void fetch_without_anchor(struct fetch *fetch);

/* These pre-blocks, at the end of the hole, need no fetch. */
void fetch_pass(struct fetch *fetch, struct range whole);

/* A HISTORY or NO_HISTORY with its kind. False when it is malformed, or answers no open question. */
bool fetch_receive(struct fetch *fetch, authority_t peer, struct bytes body, uint64_t now_us);

void fetch_stored(struct fetch *fetch, bool is_valid, uint64_t now_us);

/* Forgets the peers and frees a partial run: when the committee changes, and at the end. */
void fetch_reset(struct fetch *fetch);

#endif
