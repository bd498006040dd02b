/* CUBIC (RFC 9438) with proportional rate reduction (RFC 6937). As in Linux, the window grows only while it is full, and
 * shrinks while it is unused (RFC 2861). So a writer that needs nearly the window stays behind after each loss. */
#include "tests/sim/deployment/tcp.h"

/* The curve is origin + 0.4 t^3 packets, with t in seconds. */
#define CUBED_MS_PER_PACKET 2500000000u
#define CURVE_MS_MAX        1000000u

static uint64_t cube_root(uint64_t value)
{
    uint64_t root = 0;

    for (uint64_t bit = 1u << 20; bit > 0; bit /= 2)
        if ((root + bit) * (root + bit) * (root + bit) <= value) root += bit;
    return root;
}

static bool is_starting(const struct tcp *tcp)
{
    return tcp->cubic.threshold == 0 || tcp->window < tcp->cubic.threshold;
}

/* Slow start leads back to most of a window that is given up without a loss. */
static void shrink(struct tcp *tcp, uint64_t window)
{
    struct tcp_cubic *cubic = &tcp->cubic;

    if (cubic->threshold > 0) cubic->threshold = u64_max(cubic->threshold, tcp->window * 3 / 4);
    tcp->window = u64_min(tcp->window, window);
    cubic->used = 0;
    cubic->used_us = tcp->now_us;
}

static void on_write(struct tcp *tcp)
{
    struct tcp_cubic *cubic = &tcp->cubic;
    const uint64_t idle_us = tcp->now_us - tcp->sent_us;
    const uint64_t halvings = u64_min(idle_us / tcp_timeout_us(tcp), 63);

    if (tcp->acknowledged < tcp->written) return;
    if (cubic->epoch_us > 0) cubic->epoch_us = u64_min(cubic->epoch_us + idle_us, tcp->now_us);
    if (halvings > 0) shrink(tcp, u64_max(tcp->window >> halvings, TCP_INITIAL_WINDOW));
}

static void on_sent(struct tcp *tcp)
{
    struct tcp_cubic *cubic = &tcp->cubic;
    const uint64_t flight = tcp_flight(tcp);
    const bool is_full = flight >= tcp->window;

    if (tcp->acknowledged >= cubic->peak_end || is_full ||
        (!cubic->is_limited && flight > cubic->peak)) {
        cubic->is_limited = is_full;
        cubic->peak = flight;
        cubic->peak_end = tcp->sent;
    }
    cubic->used = u64_max(cubic->used, flight);
    if (cubic->is_limited || tcp->state != TCP_OPEN ||
        (is_starting(tcp) && tcp->window < 2 * cubic->peak)) {
        cubic->used = 0;
        cubic->used_us = tcp->now_us;
    } else if (tcp->now_us >= cubic->used_us + tcp_timeout_us(tcp)) {
        shrink(tcp, (tcp->window + u64_max(cubic->used, TCP_INITIAL_WINDOW)) / 2);
    }
}

/* The window that the curve has one round trip from now. */
static uint64_t curve(struct tcp *tcp)
{
    struct tcp_cubic *cubic = &tcp->cubic;

    if (cubic->epoch_us == 0) {
        cubic->epoch_us = tcp->now_us;
        cubic->origin = u64_max(cubic->top, tcp->window);
        cubic->origin_ms = cube_root((cubic->origin - tcp->window) * CUBED_MS_PER_PACKET);
        cubic->reno = tcp->window;
        cubic->reno_acks = 0;
    }
    const uint64_t ms =
        u64_min((tcp->now_us - cubic->epoch_us + tcp_base_trip_us(tcp)) / 1000, CURVE_MS_MAX);
    const uint64_t off_ms = u64_max(ms, cubic->origin_ms) - u64_min(ms, cubic->origin_ms);
    const uint64_t off = off_ms * off_ms * off_ms / CUBED_MS_PER_PACKET;

    return ms < cubic->origin_ms ? u64_minus(cubic->origin, off) : cubic->origin + off;
}

static void grow(struct tcp *tcp)
{
    struct tcp_cubic *cubic = &tcp->cubic;
    const uint64_t aim = curve(tcp);

    /* With CUBIC's milder decrease, 8 / 15 packets in a round trip equal Reno's one. */
    if (++cubic->reno_acks > tcp->window * 15 / 8) {
        cubic->reno_acks = 0;
        cubic->reno++;
    }
    const uint64_t lack = u64_minus(u64_max(aim, cubic->reno), tcp->window);
    if (++cubic->acks < (lack > 0 ? u64_max(tcp->window / lack, 2) : 100 * tcp->window)) return;
    cubic->acks = 0;
    tcp->window++;
}

/* In a recovery, packets leave in proportion to the acknowledgements, until the flight is at the threshold. */
static void reduce(struct tcp *tcp)
{
    const struct tcp_cubic *cubic = &tcp->cubic;
    const uint64_t flight = tcp_flight(tcp);
    const uint64_t in = tcp->delivered - cubic->loss_delivered;
    const uint64_t out = tcp->serial - cubic->loss_serial;
    const uint64_t room =
        flight > cubic->threshold
            ? u64_minus((in * cubic->threshold + tcp->prior_window - 1) / tcp->prior_window, out)
            : u64_min(cubic->threshold - flight, u64_max(u64_minus(in, out), 1));

    tcp->window = u64_max(flight + u64_max(room, out == 0), 1);
}

static void on_ack(struct tcp *tcp, const struct tcp_ack *ack)
{
    (void)ack;
    if (tcp->state == TCP_RECOVERING)
        reduce(tcp);
    else if (is_starting(tcp))
        tcp->window += tcp->cubic.is_limited || tcp->window < 2 * tcp->cubic.peak;
    else if (tcp->cubic.is_limited)
        grow(tcp);
}

static void on_loss(struct tcp *tcp, bool is_timeout)
{
    struct tcp_cubic *cubic = &tcp->cubic;

    if (tcp->state == TCP_OPEN) {
        cubic->top = tcp->window < cubic->top ? tcp->window * 17 / 20 : tcp->window;
        cubic->threshold = u64_max(tcp->window * 717 / 1024, 2);
    }
    if (is_timeout) cubic->top = 0;
    cubic->epoch_us = 0;
    cubic->acks = 0;
    cubic->loss_delivered = tcp->delivered - 1;
    cubic->loss_serial = tcp->serial;
    tcp->window = tcp_flight(tcp) + 1;
}

static void on_recovered(struct tcp *tcp)
{
    if (tcp->state == TCP_RECOVERING) tcp->window = tcp->cubic.threshold;
}

const struct tcp_control tcp_cubic = {on_write, on_sent, on_ack, on_loss, on_recovered};
