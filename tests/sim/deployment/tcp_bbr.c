/* BBR version 1, which Linux has, restarted as the node restarts it (common/congestion.h). It spaces packets by the best
 * delivery rate of the last round trips, and takes no loss for congestion. The phases that drain a queue and that measure
 * the round trip are left out. */
#include "common/congestion.h"
#include "tests/sim/deployment/tcp.h"

/* Gains, in thousandths. */
#define STARTUP_GAIN 2885u
#define WINDOW_GAIN  2000u
static const uint64_t cycle_gains[] = {1250, 750, 1000, 1000, 1000, 1000, 1000, 1000};
#define PHASES              (sizeof cycle_gains / sizeof cycle_gains[0])

#define STARTUP_FLAT_ROUNDS 3u
#define WINDOW_MIN          4u
#define WINDOW_SPARE        6u /* packets that the hosts' offloads hold */

static bool is_starting(const struct tcp *tcp)
{
    return tcp->bbr.flat_rounds < STARTUP_FLAT_ROUNDS;
}

static uint64_t best_rate(const struct tcp_bbr *bbr)
{
    uint64_t rate = 0;

    for (size_t i = 0; i < TCP_BBR_ROUNDS; i++)
        rate = u64_max(rate, bbr->rates[i]);
    return rate;
}

/* A start keeps the window, and derives the first pace from it. */
static void on_write(struct tcp *tcp)
{
    const bool is_due = tcp->now_us >= tcp->bbr.refresh_us && tcp->bbr.is_app_limited &&
                        tcp->sent == tcp->written && tcp->state == TCP_OPEN;

    if (tcp->pace > 0 && !is_due) return;
    tcp->bbr = (struct tcp_bbr){.round_delivered = tcp->delivered,
                                .refresh_us = tcp->now_us + CONGESTION_REFRESH_US};
    tcp->pace = tcp->window * TCP_PAYLOAD_BYTES * STARTUP_GAIN * 1000 / u64_max(tcp->smooth_us, 1);
}

static void on_sent(struct tcp *tcp)
{
    (void)tcp;
}

/* A sample that the writer limited can only raise the estimate, and does not end the startup. */
static void sample(struct tcp *tcp, const struct tcp_ack *ack)
{
    struct tcp_bbr *bbr = &tcp->bbr;
    const uint64_t took_us = u64_max(tcp->now_us - ack->delivered_us, ack->sent_us - ack->train_us);
    const uint64_t rate =
        (tcp->delivered - ack->delivered) * TCP_PAYLOAD_BYTES * 1000000 / u64_max(took_us, 1);
    const uint64_t best = best_rate(bbr);
    const bool ends_round = ack->delivered >= bbr->round_delivered;

    bbr->is_app_limited = ack->is_app_limited;
    if (ends_round) {
        bbr->round_delivered = tcp->delivered;
        bbr->is_conserving = false;
    }
    if (ack->is_app_limited && rate < best) return;
    if (ends_round) bbr->rates[++bbr->round % TCP_BBR_ROUNDS] = 0;
    uint64_t *newest = &bbr->rates[bbr->round % TCP_BBR_ROUNDS];
    *newest = u64_max(*newest, rate);
    if (!ends_round || ack->is_app_limited || !is_starting(tcp)) return;
    if (4 * best_rate(bbr) < 5 * bbr->full_rate) {
        bbr->flat_rounds++;
        return;
    }
    bbr->full_rate = best_rate(bbr);
    bbr->flat_rounds = 0;
}

static void set_pace(struct tcp *tcp, uint64_t rate)
{
    struct tcp_bbr *bbr = &tcp->bbr;

    if (is_starting(tcp)) {
        tcp->pace = u64_max(tcp->pace, rate * STARTUP_GAIN / 1000);
        return;
    }
    if (tcp->now_us >= bbr->phase_us + tcp_base_trip_us(tcp)) {
        bbr->phase = (bbr->phase + 1) % PHASES;
        bbr->phase_us = tcp->now_us;
    }
    tcp->pace = u64_max(rate * cycle_gains[bbr->phase] / 1000, 1);
}

static void on_ack(struct tcp *tcp, const struct tcp_ack *ack)
{
    sample(tcp, ack);
    const uint64_t rate = best_rate(&tcp->bbr);
    const uint64_t path_bytes = rate * tcp_base_trip_us(tcp) / 1000000;
    const uint64_t gain = is_starting(tcp) ? STARTUP_GAIN : WINDOW_GAIN;
    const uint64_t aim = path_bytes * gain / 1000 / TCP_PAYLOAD_BYTES + 1 + WINDOW_SPARE;

    set_pace(tcp, rate);
    if (tcp->bbr.is_conserving)
        tcp->window = u64_max(tcp->window, tcp_flight(tcp) + 1);
    else if (!is_starting(tcp))
        tcp->window = u64_min(tcp->window + 1, aim);
    else if (tcp->window < aim || tcp->delivered < TCP_INITIAL_WINDOW)
        tcp->window++;
    tcp->window = u64_max(tcp->window, WINDOW_MIN);
}

/* For one round trip, a packet leaves only for one that has arrived. */
static void on_loss(struct tcp *tcp, bool is_timeout)
{
    tcp->window = tcp_flight(tcp) + 1;
    tcp->bbr.is_conserving = !is_timeout;
    tcp->bbr.round_delivered = tcp->delivered;
}

static void on_recovered(struct tcp *tcp)
{
    tcp->window = u64_max(tcp->window, tcp->prior_window);
    tcp->bbr.is_conserving = false;
}

const struct tcp_control tcp_bbr = {on_write, on_sent, on_ack, on_loss, on_recovered};
