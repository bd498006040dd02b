/* The HTTP/2 receive window of the transactions port: how far a stream may send ahead of what the node has read.
 *
 * gRPC's options offer two behaviours. Without the BDP probe, a connection's window stays at 64 KiB, which allows about
 * 1 MB/s over a round trip of 100 ms. With it, each stream gets 4 to 32 MiB, and a resource quota bounds their sum only by
 * cancelling calls. So the node turns the probe on, and replaces each result through the hook that gRPC exports for its
 * own tests (chttp2/transport/flow_control.h). The hook applies to every probing connection of the process. */
#ifndef CONSENSUS_API_WINDOW_H
#define CONSENSUS_API_WINDOW_H

#include <stdbool.h>
#include <stdint.h>

#define WINDOW_BYTES_MIN    (128u << 10)
#define WINDOW_BYTES_MAX    (2u << 20)
#define WINDOW_BUDGET_BYTES (64u << 20) /* the open streams share it */
#define WINDOW_PERIOD_US    500000u

/* Measures how long calls wait for the intake. Starts zeroed. */
struct window_meter {
    uint64_t period_start_us;
    uint64_t last_us;
    uint64_t blocked_us;
    bool is_blocked;
    bool was_saturated; /* in the last period */
};

/* False unless this is gRPC 1.51 and has the hook. The probe must then stay off. */
bool window_install(void);

/* Reports the port's state from now until the next report. */
void window_report(struct window_meter *meter, uint64_t now_us, uint32_t streams, bool is_blocked);

/* A connection's window after a probe. It starts at the minimum and doubles up to a stream's share of the budget. It does
 * not grow while the intake is the bottleneck, because bytes sent ahead then only add latency. Any thread.
 *
 * It never shrinks. That can make a stream's window negative, and gRPC then takes even the empty frame that ends the
 * stream for an overflow, and resets the stream. */
uint32_t window_next(uint32_t current);

#endif
