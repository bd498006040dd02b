#include "tests/sim/deployment/tcp.h"

#include <stdlib.h>

/* Linux's defaults. */
#define SEND_BUFFER_BYTES (4u * 1024u * 1024u) /* net.ipv4.tcp_wmem */
#define TIMEOUT_US_MIN    200000u
#define PROBE_SLACK_US    2000u
#define PACING_SLACK_US   1000u /* packets that are due within this time leave together */
#define DUPLICATE_ACKS    3u
#define BACKOFF_MAX       8u

void tcp_open(struct tcp *tcp, const struct tcp_options *options, uint64_t now_us)
{
    CHECK(options->path->burst >= 1);
    *tcp = (struct tcp){
        .options = *options, .now_us = now_us, .sent_us = now_us, .window = TCP_INITIAL_WINDOW};
    tcp->trip_us = tcp->smooth_us = tcp_base_trip_us(tcp);
}

void tcp_close(struct tcp *tcp)
{
    free(tcp->acks);
    free(tcp->holes);
    *tcp = (struct tcp){0};
}

uint64_t tcp_timeout_us(const struct tcp *tcp)
{
    return (tcp->smooth_us + u64_max(4 * tcp->spread_us, TIMEOUT_US_MIN)) << tcp->backoff;
}

/* ---- the path -------------------------------------------------------------------------------- */

static bool is_dropped(struct tcp_path *path)
{
    /* Bursts begin so often that they take loss_ppm of all packets. */
    if (path->burst_left == 0 && path->loss_ppm > 0 &&
        random_below(path->random, path->burst * (1000000 - path->loss_ppm) + path->loss_ppm) <
            path->loss_ppm)
        path->burst_left = path->burst;
    if (path->burst_left == 0) return false;
    path->burst_left--;
    return true;
}

/* When a packet has passed the interface. */
static uint64_t depart(struct tcp *tcp, uint64_t bytes)
{
    struct tcp_interface *interface = tcp->options.path->interface;

    if (interface->mbit == 0) return tcp->now_us;
    const uint64_t wire_ns = 8000 * bytes / interface->mbit;
    interface->busy_ns = u64_max(interface->busy_ns, 1000 * tcp->now_us) + wire_ns;
    return tcp->options.jumps_queue ? tcp->now_us + wire_ns / 1000 : interface->busy_ns / 1000;
}

/* False when the packet is dropped. Else it comes at `arrival_us`. */
static bool transmit(struct tcp *tcp, uint64_t len)
{
    struct tcp_path *path = tcp->options.path;
    struct tcp_counts *counts = tcp->options.counts;
    const uint64_t earliest_us = depart(tcp, len + TCP_HEADER_BYTES) + path->delay_us;

    if (tcp->acknowledged == tcp->sent) tcp->train_us = tcp->delivered_us = tcp->now_us;
    if (tcp->pace > 0)
        tcp->paced_us = u64_max(tcp->paced_us, tcp->now_us) + len * 1000000 / tcp->pace;
    tcp->serial++;
    tcp->sent_us = tcp->now_us;
    counts->packets++;
    counts->bytes += len + TCP_HEADER_BYTES;
    if (is_dropped(path)) {
        counts->lost++;
        return false;
    }
    /* A packet that catches up with the one before it follows that one. */
    if (earliest_us > tcp->arrival_us)
        tcp->arrival_us =
            earliest_us +
            (path->jitter_us > 0 ? random_exponential(path->random, path->jitter_us) : 0);
    return true;
}

/* The packet that left last will arrive. */
static void expect_ack(struct tcp *tcp)
{
    const uint64_t received = tcp->holes_count > 0 ? tcp->holes[0].begin : tcp->sent;

    if (tcp->acks_count == tcp->acks_capacity) {
        tcp->acks_capacity = u64_max(2 * tcp->acks_count, 4);
        tcp->acks = realloc(tcp->acks, tcp->acks_capacity * sizeof *tcp->acks);
        CHECK(tcp->acks != NULL);
        memcpy(tcp->acks + tcp->acks_count, tcp->acks, tcp->acks_first * sizeof *tcp->acks);
    }
    tcp->acks[(tcp->acks_first + tcp->acks_count++) % tcp->acks_capacity] = (struct tcp_ack){
        .at_us = tcp->arrival_us + tcp->options.path->back_us,
        .received = received,
        .serial = tcp->serial,
        .sent_us = tcp->now_us,
        .delivered = tcp->delivered,
        .delivered_us = tcp->delivered_us,
        .train_us = tcp->train_us,
        .is_app_limited = tcp->app_limited > 0,
    };
    tcp->options.arrive(tcp->options.context, received, tcp->arrival_us);
}

/* ---- sending --------------------------------------------------------------------------------- */

static void send_new(struct tcp *tcp)
{
    const uint64_t len = u64_min(tcp->written - tcp->sent, TCP_PAYLOAD_BYTES);
    const bool arrives = transmit(tcp, len);

    tcp->sent += len;
    if (arrives) {
        expect_ack(tcp);
        return;
    }
    if (tcp->holes_count == tcp->holes_capacity) {
        tcp->holes_capacity = u64_max(2 * tcp->holes_count, 4);
        tcp->holes = realloc(tcp->holes, tcp->holes_capacity * sizeof *tcp->holes);
        CHECK(tcp->holes != NULL);
    }
    tcp->holes[tcp->holes_count++] = (struct tcp_hole){
        .begin = tcp->sent - len, .len = len, .serial = tcp->serial, .sent_us = tcp->now_us};
}

static void send_again(struct tcp *tcp, size_t index)
{
    struct tcp_hole *hole = &tcp->holes[index];

    tcp->retransmissions++;
    tcp->marked -= hole->is_marked;
    if (!transmit(tcp, hole->len)) {
        *hole = (struct tcp_hole){
            .begin = hole->begin, .len = hole->len, .serial = tcp->serial, .sent_us = tcp->now_us};
        return;
    }
    memmove(hole, hole + 1, (--tcp->holes_count - index) * sizeof *hole);
    expect_ack(tcp);
}

static bool has_new(const struct tcp *tcp)
{
    return tcp->sent < tcp->written && tcp->sent - tcp->acknowledged < SEND_BUFFER_BYTES;
}

/* When the next packet may leave; UINT64_MAX: there is none, or the window is full. */
static uint64_t next_packet_us(const struct tcp *tcp)
{
    if ((tcp->marked == 0 && !has_new(tcp)) || tcp_flight(tcp) >= tcp->window) return UINT64_MAX;
    return u64_minus(tcp->paced_us, PACING_SLACK_US);
}

static void send_all(struct tcp *tcp)
{
    const uint64_t serial = tcp->serial;

    while (next_packet_us(tcp) <= tcp->now_us) {
        size_t first = 0;

        while (tcp->marked > 0 && !tcp->holes[first].is_marked)
            first++;
        if (tcp->marked > 0)
            send_again(tcp, first);
        else
            send_new(tcp);
    }
    if (tcp->serial > serial || has_new(tcp)) tcp->options.control->sent(tcp);
}

/* ---- loss ------------------------------------------------------------------------------------ */

/* When RACK declares it lost; UINT64_MAX: no later packet was acknowledged. */
static uint64_t overdue_us(const struct tcp *tcp, const struct tcp_hole *hole)
{
    if (hole->is_marked || hole->overtaken == 0) return UINT64_MAX;
    if (tcp->state != TCP_OPEN || hole->overtaken >= DUPLICATE_ACKS) return 0;
    return hole->sent_us + tcp->trip_us + tcp_base_trip_us(tcp) / 4;
}

static void begin_recovery(struct tcp *tcp, bool is_timeout)
{
    if (tcp->state == TCP_OPEN) tcp->prior_window = tcp->window;
    tcp->options.control->loss(tcp, is_timeout);
    tcp->state = is_timeout ? TCP_TIMED_OUT : TCP_RECOVERING;
    tcp->recovery_end = tcp->sent;
}

static void mark_overdue(struct tcp *tcp)
{
    for (size_t i = 0; i < tcp->holes_count; i++) {
        if (overdue_us(tcp, &tcp->holes[i]) > tcp->now_us) continue;
        tcp->holes[i].is_marked = true;
        tcp->marked++;
    }
    if (tcp->marked > 0 && tcp->state == TCP_OPEN) begin_recovery(tcp, false);
}

static uint64_t reorder_us(const struct tcp *tcp)
{
    uint64_t at_us = UINT64_MAX;

    for (size_t i = 0; i < tcp->holes_count; i++)
        at_us = u64_min(at_us, overdue_us(tcp, &tcp->holes[i]));
    return at_us;
}

/* Linux would also time out without a hole, after a sudden rise of the delay. */
static uint64_t expiry_us(const struct tcp *tcp)
{
    if (tcp->holes_count == 0 || tcp->holes[0].is_marked) return UINT64_MAX;
    return u64_max(tcp->holes[0].sent_us, tcp->progress_us) + tcp_timeout_us(tcp);
}

static bool may_probe(const struct tcp *tcp)
{
    return tcp->state == TCP_OPEN && !tcp->has_probed && tcp->holes_count > 0 &&
           reorder_us(tcp) == UINT64_MAX;
}

/* When the sender stops waiting for an acknowledgement. A single packet's could have been delayed. */
static uint64_t silence_us(const struct tcp *tcp)
{
    if (!may_probe(tcp)) return expiry_us(tcp);
    return u64_min(expiry_us(tcp), u64_max(tcp->sent_us, tcp->progress_us) + 2 * tcp->smooth_us +
                                       (tcp_flight(tcp) == 1 ? TIMEOUT_US_MIN : PROBE_SLACK_US));
}

/* One packet, whatever the window, so that an acknowledgement shows the holes. The timeout starts again. */
static void probe(struct tcp *tcp)
{
    tcp->has_probed = true;
    tcp->progress_us = tcp->now_us;
    if (has_new(tcp)) {
        send_new(tcp);
        return;
    }
    send_again(tcp, tcp->holes_count - 1);
    if (tcp->holes_count == 0) begin_recovery(tcp, false); /* the probe was the repair */
}

static void time_out(struct tcp *tcp)
{
    for (size_t i = 0; i < tcp->holes_count; i++)
        tcp->holes[i].is_marked = true;
    tcp->marked = tcp->holes_count;
    tcp->backoff = u64_min(tcp->backoff + 1, BACKOFF_MAX);
    tcp->options.counts->timeouts++;
    begin_recovery(tcp, true);
}

/* ---- acknowledgements ------------------------------------------------------------------------ */

static void measure(struct tcp *tcp, const struct tcp_ack *ack)
{
    const uint64_t trip_us = tcp->now_us - ack->sent_us;
    const uint64_t error_us = u64_max(trip_us, tcp->smooth_us) - u64_min(trip_us, tcp->smooth_us);

    tcp->trip_us = trip_us;
    tcp->spread_us = (3 * tcp->spread_us + error_us) / 4;
    tcp->smooth_us = (7 * tcp->smooth_us + trip_us) / 8;
    tcp->delivered++;
    tcp->delivered_us = tcp->now_us;
    tcp->train_us = ack->sent_us;
    if (tcp->delivered > tcp->app_limited) tcp->app_limited = 0;
}

static void take_ack(struct tcp *tcp)
{
    const struct tcp_ack ack = tcp->acks[tcp->acks_first];

    tcp->acks_first = (tcp->acks_first + 1) % tcp->acks_capacity;
    tcp->acks_count--;
    measure(tcp, &ack);
    if (ack.received > tcp->acknowledged) {
        tcp->acknowledged = ack.received;
        tcp->progress_us = tcp->now_us;
        tcp->backoff = 0;
        tcp->has_probed = false;
    }
    if (tcp->state != TCP_OPEN && tcp->acknowledged >= tcp->recovery_end) {
        tcp->options.control->recovered(tcp);
        tcp->state = TCP_OPEN;
    }
    for (size_t i = 0; i < tcp->holes_count; i++)
        tcp->holes[i].overtaken += tcp->holes[i].serial < ack.serial;
    mark_overdue(tcp);
    tcp->options.control->ack(tcp, &ack);
}

/* ---- time ------------------------------------------------------------------------------------ */

static uint64_t next_ack_us(const struct tcp *tcp)
{
    return tcp->acks_count > 0 ? tcp->acks[tcp->acks_first].at_us : UINT64_MAX;
}

static uint64_t next_us(const struct tcp *tcp)
{
    const uint64_t at_us = u64_min(u64_min(next_ack_us(tcp), next_packet_us(tcp)),
                                   u64_min(reorder_us(tcp), silence_us(tcp)));

    return u64_max(at_us, tcp->now_us);
}

uint64_t tcp_deadline_us(const struct tcp *tcp)
{
    return tcp->holes_count > 0 || tcp->sent < tcp->written ? next_us(tcp) : UINT64_MAX;
}

void tcp_run(struct tcp *tcp, uint64_t now_us)
{
    now_us = u64_max(now_us, tcp->now_us);
    for (uint64_t at_us = next_us(tcp); at_us <= now_us; at_us = next_us(tcp)) {
        tcp->now_us = at_us;
        if (next_ack_us(tcp) <= at_us)
            take_ack(tcp);
        else if (reorder_us(tcp) <= at_us)
            mark_overdue(tcp);
        else if (silence_us(tcp) <= at_us)
            (may_probe(tcp) ? probe : time_out)(tcp);
        send_all(tcp);
    }
    tcp->now_us = now_us;
}

void tcp_write(struct tcp *tcp, uint64_t bytes, uint64_t now_us)
{
    tcp_run(tcp, now_us);
    if (tcp->written - tcp->sent < TCP_PAYLOAD_BYTES && tcp->marked == 0 &&
        tcp_flight(tcp) < tcp->window)
        tcp->app_limited = u64_max(tcp->delivered + tcp_flight(tcp), 1);
    tcp->options.control->write(tcp);
    tcp->written += bytes;
    send_all(tcp);
}
