/* A packet model of one direction of a Linux TCP connection: selective acknowledgements, RACK and the tail loss probe
 * (RFC 8985), the retransmission timer (RFC 6298), and CUBIC or BBR. It counts bytes, and carries none.
 *
 * The path drops packets but never reorders them, and every packet that arrives is acknowledged at once. So the fate of a
 * packet is known when it leaves, and the model keeps only two lists: the acknowledgements that will come, and the holes
 * in the receiver's stream. A connection without holes or unsent bytes needs no timer: its next call takes the
 * acknowledgements that came since, each at its own time. All arithmetic is in integers, so runs repeat on any machine. */
#ifndef TESTS_SIM_DEPLOYMENT_TCP_H
#define TESTS_SIM_DEPLOYMENT_TCP_H

#include "tests/sim/random.h"

#define TCP_PAYLOAD_BYTES  1448u /* of a packet of 1,500 bytes */
#define TCP_HEADER_BYTES   52u   /* IPv4, and TCP with timestamps */
#define TCP_INITIAL_WINDOW 10u   /* packets */

/* A machine's network interface. Its queue has no limit. */
struct tcp_interface {
    uint64_t mbit; /* 0: no limit */
    uint64_t busy_ns;
};

/* From one machine to another, for all connections between them. */
struct tcp_path {
    struct tcp_interface *interface;
    struct random *random;
    uint64_t delay_us;
    uint64_t back_us;
    uint64_t jitter_us; /* mean of an exponential addition to delay_us */
    uint64_t loss_ppm;
    uint64_t burst;      /* consecutive packets that are lost together; at least 1 */
    uint64_t burst_left; /* of the present burst */
};

struct tcp_counts {
    uint64_t bytes; /* with headers and retransmissions */
    uint64_t packets;
    uint64_t lost;
    uint64_t timeouts;
};

/* An acknowledgement on its way, with the sender's state when its packet left. */
struct tcp_ack {
    uint64_t at_us;
    uint64_t received; /* bytes, without a hole */
    uint64_t serial;   /* counts transmissions */
    uint64_t sent_us;
    uint64_t delivered;
    uint64_t delivered_us;
    uint64_t train_us;
    bool is_app_limited;
};

/* A segment whose last transmission was dropped. */
struct tcp_hole {
    uint64_t begin;
    uint64_t len;
    uint64_t serial;
    uint64_t sent_us;
    uint32_t overtaken; /* later packets that were acknowledged */
    bool is_marked;     /* the sender knows */
};

struct tcp_cubic {
    uint64_t threshold; /* of slow start; 0: none yet */
    uint64_t top;       /* the window at the last loss */
    uint64_t epoch_us;  /* when growth began after it; 0: it has not */
    uint64_t origin;    /* the curve's plateau, */
    uint64_t origin_ms; /* and when it is reached */
    uint64_t reno;      /* the window that Reno would have */
    uint64_t reno_acks;
    uint64_t acks;           /* since the window last grew */
    uint64_t loss_delivered; /* `delivered` and `serial` when recovery began */
    uint64_t loss_serial;
    uint64_t peak;     /* most packets in flight, */
    bool is_limited;   /* and whether the window was full, */
    uint64_t peak_end; /* until these bytes are acknowledged */
    uint64_t used;     /* most packets in flight since */
    uint64_t used_us;
};

#define TCP_BBR_ROUNDS 10u

struct tcp_bbr {
    uint64_t rates[TCP_BBR_ROUNDS]; /* the best delivery rate of each round trip, bytes a second */
    uint64_t round;
    uint64_t round_delivered; /* a packet that leaves from then on ends the round */
    uint64_t full_rate;       /* the rate when it last grew by a quarter, */
    uint64_t flat_rounds;     /* and the rounds since */
    uint64_t phase;           /* of the cycle of gains */
    uint64_t phase_us;
    uint64_t refresh_us;
    bool is_conserving; /* the first round trip of a recovery */
    bool is_app_limited;
};

struct tcp;

/* A congestion control. It sets `window` and `pace`. */
struct tcp_control {
    void (*write)(struct tcp *tcp); /* before bytes are added */
    void (*sent)(struct tcp *tcp);  /* after packets have left, or had no room */
    void (*ack)(struct tcp *tcp, const struct tcp_ack *ack);
    void (*loss)(struct tcp *tcp, bool is_timeout); /* `state` is still the old one */
    void (*recovered)(struct tcp *tcp);             /* likewise */
};

extern const struct tcp_control tcp_cubic;
extern const struct tcp_control tcp_bbr;

struct tcp_options {
    const struct tcp_control *control;
    struct tcp_path *path;
    struct tcp_counts *counts;
    bool jumps_queue; /* its packets take bandwidth, but do not wait for others at the interface */
    /* The receiver will have the first `bytes` at `at_us`. Neither number ever falls. */
    void (*arrive)(void *context, uint64_t bytes, uint64_t at_us);
    void *context;
};

struct tcp {
    struct tcp_options options;
    uint64_t now_us;

    /* Bytes of the stream: acknowledged <= sent <= written. */
    uint64_t acknowledged;
    uint64_t sent;
    uint64_t written;

    struct tcp_ack *acks; /* a ring, in order of time */
    size_t acks_first;
    size_t acks_count;
    size_t acks_capacity;
    struct tcp_hole *holes; /* in the order of the stream */
    size_t holes_count;
    size_t holes_capacity;
    size_t marked; /* of the holes */

    uint64_t retransmissions;
    uint64_t serial;
    uint64_t sent_us;     /* of the last packet, */
    uint64_t arrival_us;  /* and when the last one arrives */
    uint64_t progress_us; /* when `acknowledged` last grew */
    uint64_t trip_us;     /* the last round trip, */
    uint64_t smooth_us;   /* their mean, */
    uint64_t spread_us;   /* and their mean deviation */
    uint64_t backoff;     /* timeouts since the last progress */
    bool has_probed;
    enum { TCP_OPEN, TCP_RECOVERING, TCP_TIMED_OUT } state;
    uint64_t recovery_end; /* bytes to be acknowledged before it is open again */

    /* For samples of the delivery rate. */
    uint64_t delivered; /* packets */
    uint64_t delivered_us;
    uint64_t train_us;    /* when the packet left that was acknowledged last */
    uint64_t app_limited; /* until `delivered` passes this, samples show the writer's rate; 0: no */

    uint64_t window;       /* packets */
    uint64_t prior_window; /* before the recovery */
    uint64_t pace;         /* bytes a second; 0: packets are not spaced */
    uint64_t paced_us;     /* when the next packet is due */
    struct tcp_cubic cubic;
    struct tcp_bbr bbr;
};

/* A connection whose handshake has just ended. */
void tcp_open(struct tcp *tcp, const struct tcp_options *options, uint64_t now_us);

/* Here and in tcp_run, a time before that of the last call counts as that time. */
void tcp_write(struct tcp *tcp, uint64_t bytes, uint64_t now_us);

/* When tcp_run must next be called; UINT64_MAX: not before the next write. */
uint64_t tcp_deadline_us(const struct tcp *tcp);
void tcp_run(struct tcp *tcp, uint64_t now_us);

/* A zero-filled one is fine, and is what this leaves. */
void tcp_close(struct tcp *tcp);

/* ---- for the congestion controls ---- */

/* Packets that the sender believes to be on their way. */
static inline uint64_t tcp_flight(const struct tcp *tcp)
{
    return tcp->acks_count + tcp->holes_count - tcp->marked;
}

static inline uint64_t tcp_base_trip_us(const struct tcp *tcp)
{
    return u64_max(tcp->options.path->delay_us + tcp->options.path->back_us, 1);
}

uint64_t tcp_timeout_us(const struct tcp *tcp);

#endif
