/* When to propose, and what (docs/spec/certification.md#timers).
 *
 * R is the highest round whose certificates in the DAG reach Q. A header of R+1 is proposed, if no
 * own header >= R+1 exists, when the wait is over and there is a reason:
 *
 *   work     own payload pending, when the beat allows (beat.h); an unordered vertex with payload in the DAG
 *   reason   work; somebody's header of R+1; the idle tick
 *   tick     idle_delay_us after the last own header, doubled with every PROPOSER_QUIET_ROUNDS own
 *            headers without work: an idle network costs nothing, on its disks neither
 *   wait     for the certificates of R of all authors in reach that have a slot, the leader
 *            first of all: one message delay, in which a lost packet is usually repaired. An author that is
 *            often late is awaited only as the leader. For a missing leader it doubles with each round r whose decider
 *            was above r + 2, and after four doublings header_delay_us_max too; each other round
 *            halves it.
 *   pace     each own header uses up header_delay_us_min, of which PROPOSER_BURST are there in advance: the rounds of
 *            a beat follow each other at once, and nobody can drive them on like that. Headers of stake V end it.
 *
 * With K lanes (docs/spec/lanes.md) it proposes for R+1 to R+K in order. The wait is then for the parents of the next header, and
 * own headers are PROPOSER_SPACING_PERCENT of a round trip, divided by K, apart.
 *
 * A jump to a higher round does not restart a running wait: else a node that is being overtaken
 * would never propose. All times are monotonic, microseconds.
 *
 * More than gc_depth rounds past the last ordered one somebody keeps leaders back. The wait for one that could decide
 * grows with the rounds then: up to PROPOSER_DELAY_US_MAX at once, and on by PROPOSER_STUCK_ROUNDS for each
 * doubling, so that rounds grow with the logarithm of the time. The DAG's ring would hold 40 years of it; when the
 * network is good again the leader comes, and nobody waits. Why: docs/spec/certification.md#timers. */
#ifndef CONSENSUS_CORE_PROPOSER_H
#define CONSENSUS_CORE_PROPOSER_H

#include "common/format/lanes.h"
#include "consensus/core/accounts.h"
#include "consensus/core/batch_table.h"
#include "consensus/core/core.h"
#include "consensus/order/orderer.h"

/* Longest wait or pace while rounds are ordered. */
#define PROPOSER_DELAY_US_MAX 10000000u

/* Rounds in which the wait for a leader doubles beyond that. */
#define PROPOSER_STUCK_ROUNDS 12u

/* Round trips that the estimate of a message delay rests on, and rounds whose quorum time is remembered. */
#define PROPOSER_SAMPLES 16u
#define PROPOSER_ROUNDS  16u

/* An author is not awaited while so many of its last certificates were late. Both numbers are multiplied by the lanes, because one
 * lost packet delays a certificate of each lane. */
#define PROPOSER_LATE_MIN    4u
#define PROPOSER_LATE_WINDOW 16u
_Static_assert(LANES_MAX <= 64 / PROPOSER_LATE_WINDOW, "a word has a bit for each certificate");

/* That minimum grows by this multiple of the other authors' mean. Packet loss makes every author late at times, and waiting for
 * them is then what keeps records on the fast rule. */
#define PROPOSER_LATE_FACTOR 4u

/* Below 100, so that the parents' certificates set the pace of each lane. */
#define PROPOSER_SPACING_PERCENT 90u

/* A header may always reference so many bytes that no quorum has acknowledged. */
#define PROPOSER_TRANSIT_BYTES_MIN (256u * 1024u)

/* Of others' batches a header names no more than so many bytes, and HEADER_ADOPTED_MAX. */
#define PROPOSER_ADOPTED_BYTES_MAX (512u * 1024u)

/* Numbers of batches that each round allows: a header names none above its round's for the first time. Far more than
 * are sealed, and enough for a member that lost its store to begin a new run above all it ever named (executed.h). */
#define PROPOSER_NUMBERS_PER_ROUND ((uint64_t)1 << 14)
_Static_assert(PROPOSER_NUMBERS_PER_ROUND > EXECUTED_WINDOW,
               "a new run begins beyond the window of the last");

/* Own headers without work until the idle tick is doubled: who comes back or lost its store needs a few rounds soon. */
#define PROPOSER_QUIET_ROUNDS 4u

/* Nameable batches looked at for one header. */
#define PROPOSER_SCAN_MAX 1024u

/* A retransmission waits for at least so many message delays: three rounds. */
#define PROPOSER_RETRY_DELAYS 6u

/* Longest retransmission delay. */
#define CORE_RETRY_US_MAX 5000000u

/* Own headers that may follow one without a pause. */
#define PROPOSER_BURST 2u

/* Rounds after which an own header that is not certified is taken for lost, and its batches are
 * named again. Naming twice is harmless: the second is skipped. */
#define PROPOSER_LOST_ROUNDS 3u

struct proposer_lag {
    uint32_t samples_us[PROPOSER_SAMPLES];
    uint32_t count; /* samples taken, in all */
};

/* Which of an author's last certificates were late. */
struct proposer_lateness {
    uint64_t bits;  /* one for each, the newest lowest */
    uint32_t count; /* of those set in the window */
};

/* The newest own header of a lane. */
struct proposer_lane {
    round_t round;
    uint64_t proposed_us;
};

struct proposer {
    const struct core_parameters *parameters;
    const struct committee *committee;
    authority_t self;
    round_t highest;      /* of all stored own headers */
    round_t round;        /* R */
    uint64_t proposed_us; /* when the newest own header was made, or the core started */
    uint64_t expected_us; /* when the next one is likely to be made */
    struct proposer_lane lanes[LANES_MAX];
    uint64_t wait_since_us; /* when the running wait began */
    bool waiting;
    uint32_t quiet;                      /* own headers since there was work */
    uint32_t doublings;                  /* of the wait for a leader */
    uint64_t pace_us;                    /* header_delay_us_min, or longer */
    uint64_t delay_us_min;               /* likewise */
    uint64_t patience_us;                /* the least wait for who is missing */
    uint64_t paced_us;                   /* until when own headers have used up their time */
    uint64_t quorum_us[PROPOSER_ROUNDS]; /* by round: when it got its quorum */
    struct proposer_lag trips;           /* from an own header to the quorum of its round */
    uint64_t delay_us;                   /* half their median */
    uint64_t shortest_us;                /* the shortest of them */
    struct proposer_lateness *late;      /* per author */
    uint32_t late_total;                 /* the sum of their counts */
};

/* What a decision rests on, gathered by the caller. */
struct proposer_facts {
    uint64_t now_us;
    round_t anchor_round; /* last one whose anchors are ordered */
    bool leader_in;       /* the leader of R is in, or decides nothing */
    bool slot;            /* it could decide the round that is open */
    bool all_in;          /* every awaited author is in */
    bool work;            /* something that only further rounds can finish */
    bool begun;           /* somebody made a header of R+1 */
    bool joined;          /* stake V did */
    bool ahead;           /* somebody did whose clock is ahead: nobody may vote for it yet */
};

void proposer_place(struct proposer *proposer,
                    struct region *region,
                    const struct committee *committee,
                    const struct core_parameters *parameters,
                    authority_t self);

/* The beat is doubled so often. The pace is doubled once less, so that a member whose beat is half as long has its rounds:
 * else every header would wait for the pace, and all payload with it. Processors are short then, and who is missing most
 * likely waits for one: to go on without it would only make more lists to check, and more rounds. Before anything else. */
void proposer_set_slower(struct proposer *proposer, uint32_t doublings);

/* The round of the next own header. It may be made when that is at most R + lanes. */
static inline round_t proposer_next_round(const struct proposer *proposer)
{
    return u64_max(proposer->highest, proposer->round) + 1;
}

static inline bool proposer_has_free_lane(const struct proposer *proposer)
{
    return proposer->highest < proposer->round + proposer->parameters->lanes;
}

/* R is `round` now: remembers when it got there and starts the wait if none is running. */
void proposer_note_round(struct proposer *proposer, round_t round, uint64_t now_us);

/* A certificate of (round, author) entered the DAG. */
void proposer_note_certificate(struct proposer *proposer,
                               round_t round,
                               authority_t author,
                               uint64_t now_us);

/* A round was ordered; `late`: the leader two rounds above, which could have decided, was not direct. */
void proposer_note_ordered(struct proposer *proposer, bool late);

/* Somebody may need rounds: the idle tick is as short as after work. */
void proposer_wake(struct proposer *proposer);

/* A header of `round` was proposed (or recovered: `now_us` of START); `work`: it had more reason
 * than that time passed. */
void proposer_note_proposed(struct proposer *proposer,
                            round_t round,

                            bool work,
                            uint64_t now_us);

/* One message delay, as rounds went lately, but header_delay_us_min at least, doubled as the beat is: below that,
 * schedulers and disks differ more than networks. In [anchor_wait_us_min, header_delay_us_max]. */
uint64_t proposer_delay_us(const struct proposer *proposer);

/* The first retransmission timeout. One that expires in every round makes each peer answer with certificates, which makes
 * rounds longer still. */
uint64_t proposer_retry_us(const struct proposer *proposer);

/* How long our votes of a round wait for those still missing, to share a signature with them. Those for the first quorum
 * do not leave at once: it is another one at each voter, so few headers would have enough. */
uint64_t proposer_company_us(const struct proposer *proposer, bool has_quorum);

/* True when the author's certificates often come more than half a message delay after the quorum, or a whole one under CPU
 * contention. Waiting for such an author would slow every round. */
bool proposer_is_often_late(const struct proposer *proposer, authority_t author);

/* True when a header of R+1 should be made now; else `ret_deadline_us` says when to ask again at
 * the latest (UINT64_MAX: only after something changed). */
bool proposer_is_due(const struct proposer *proposer,
                     uint64_t *ret_deadline_us,
                     const struct proposer_facts *facts);

/* True while no new payload may be named because nothing was ordered for gc_depth rounds. */
bool proposer_is_stuck(const struct proposer *proposer, round_t anchor_round);

/* Fills the payload of `header` from the nameable batches and moves them to NAMED: at most
 * HEADER_BATCHES_MAX and `header_bytes`. Batches that `orderer` executed are forgotten instead.
 *
 * Of own batches that no quorum has acknowledged, it takes as many bytes as were acknowledged since the last call. That is what
 * the links carry in a round. Further batches are still in the send queue, and voters would have to wait for them.
 *
 * A number is named for the first time only while that can close none that is sealed here and not ordered
 * (batch_table_may_begin), and none above what its round allows (PROPOSER_NUMBERS_PER_ROUND).
 *
 * A batch that exceeds this member's quota waits, and so do the later ones of its namespace. `accounts` may be NULL. */
void proposer_fill(struct proposer *proposer,
                   struct header *header,
                   struct batch_table *batches,
                   const struct orderer *orderer,
                   const struct accounts *accounts,
                   uint64_t now_us);

/* False when no nameable batch is left but those that wait for the quota. */
bool proposer_has_payload(const struct batch_table *batches, const struct accounts *accounts);

/* Own payload certified but not ordered, and not named again since, bytes. */
uint64_t proposer_unordered_bytes(const struct proposer *proposer,
                                  const struct dag *dag,
                                  const struct batch_table *batches);

/* Beyond this, headers have no payload. It allows for two full headers that wait to be ordered. */
static inline uint64_t proposer_unordered_bytes_max(const struct proposer *proposer)
{
    return u64_max(OWN_UNORDERED_BYTES_MAX, 2 * (uint64_t)proposer->parameters->header_bytes);
}
_Static_assert(2 * 3 * HEADER_RAISED_BYTES_MAX <= BATCH_OWED_BYTES_MAX,
               "members re-propose all batches of an honest author");

void proposer_check(const struct proposer *proposer);

#endif
