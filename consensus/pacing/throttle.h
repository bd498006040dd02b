/* Limits what a member admits to what its lossy links carry.
 *
 * Without BBR, a distant link that loses 1 % of its packets carries about 50 kB/s. The admission window does not notice that
 * in time: its smallest size takes seconds on such a link, and a quorum may be reached over faster ones. Batches then wait
 * in the link's queue until the peer requests them, and the duplicates take what bandwidth there is.
 *
 * A link's *allowance* is what the member can admit in a second, and leave THROTTLE_QUEUE_MS of data in that link's queue. While
 * the throttle is on, the member admits the lowest allowance of its lossy links, or THROTTLE_RATE_MIN if that is more. It refuses
 * the rest. A batch therefore arrives before its receiver's patience ends (batch_table.h).
 *
 * Invariant: faulty peers can hold the limit at THROTTLE_RATE_MIN for about 90 s, but over longer times it stays above a
 * fifth of an honest link's allowance. When its average would fall below that, the member admits that link's allowance, and the
 * slower peers request batches.
 * It does not do so from the start, because honest links differ too, and the requests then delay every transaction by seconds.
 *
 * A link is *lossy* if it is distant, lacks BBR, and has retransmitted within THROTTLE_MEMORY_US. The throttle starts when
 * lossy links to stake V have had so long a queue within that time. Nearly every distant link retransmits at times, so only the
 * queue of an honest peer's link shows an overload. It stays on while the lossy links have stake V and one of them has had such a
 * queue, because it empties the others. That link may be a faulty peer's, so it keeps the throttle on for at most
 * THROTTLE_HOLD_US.
 *
 * Decisions only, no clock. */
#ifndef CONSENSUS_PACING_THROTTLE_H
#define CONSENSUS_PACING_THROTTLE_H

#include "common/format/format.h"

#define THROTTLE_QUEUE_MS  500u
#define THROTTLE_MEMORY_US 30000000u
#define THROTTLE_HOLD_US   120000000u
#define THROTTLE_RATE_MIN  (16u * 1024u)

/* The *cut* is the share of an honest link's allowance that the slowest link lacks. Between regions it is about half.
 * When an overload begins, an honest link can have no allowance for over half a minute, so the average is longer than that. */
#define THROTTLE_CUT_SECONDS 60u
#define THROTTLE_CUT_PPM_MAX 800000u

/* Unused rate is saved up for so long. A refused client needs some time to come back. */
#define THROTTLE_BURST_MS 500u

/* A namespace may always have so much unordered, so that a busy one does not shut it out. */
#define THROTTLE_EXEMPT_BYTES 4096u

/* What was admitted beyond the rate is remembered for so long. Later, the link's queue shows it. */
#define THROTTLE_DEBT_US 10000000u

/* The bulk link to one peer. All zero if it is down. */
struct throttle_link {
    bool lacks_bbr;           /* and is distant */
    uint64_t retransmissions; /* on this connection */
    uint64_t rate;            /* bytes a second: the congestion window in each round trip */
    uint64_t unsent_bytes;
};

/* Begins zero-filled. */
struct throttle {
    struct throttle_peer {
        uint64_t retransmissions;
        uint64_t lossy_us;  /* until when the link counts as lossy */
        uint64_t queued_us; /* until when its long queue is remembered */
        uint64_t rate;      /* a moving average */
    } peers[AUTHORITIES_MAX];
    uint64_t held_us;     /* until when one long queue keeps it on */
    uint64_t cut_ppm;     /* a moving average */
    bool has_lossy_links; /* their peers have stake V */
    bool is_on;
};

/* The bytes that the member may admit in the next second; 0: no limit. Call it once a second, with a link for each member. */
uint64_t throttle_judge(struct throttle *throttle,
                        const struct committee *committee,
                        const struct throttle_link *links,
                        uint64_t now_us);

/* Enforces that rate. A message may overdraw it. Begins zero-filled, without a limit. */
struct throttle_bucket {
    uint64_t rate;
    uint64_t spent_us; /* what was admitted is paid for by then */
};

void throttle_set_rate(struct throttle_bucket *bucket, uint64_t rate);
void throttle_spend(struct throttle_bucket *bucket, uint64_t bytes, uint64_t now_us);

/* After how many milliseconds the member admits again; 0: now. */
uint32_t throttle_wait_ms(const struct throttle_bucket *bucket, uint64_t now_us);

#endif
