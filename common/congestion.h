/* TCP congestion control for links that may be near or far.
 *
 * BBR spaces packets by timers, so that queues on a long way stay short. Within a machine or a rack there is nothing to
 * gain by it, and the timers cost a quarter of the throughput. A socket that began with BBR keeps its timers whatever it is
 * changed to (Linux, sk_pacing_status). So where the system has BBR, sockets begin with Reno, and far ones change to BBR.
 * Elsewhere nothing is touched. Failures leave the socket as it is. */
#ifndef COMMON_CONGESTION_H
#define COMMON_CONGESTION_H

#include <stdbool.h>

/* A link is near when its shortest round trip is below this. */
#define CONGESTION_NEAR_RTT_US 1000u

/* Before the socket connects, or before connections come to it: those inherit. */
void congestion_begin(int fd);

/* Once it is connected: the system's, unless the link is known to be near. */
void congestion_settle(int fd);

/* Every 10 s, BBR sends only four packets in a round trip for a while, to measure an empty path. Between continents that
 * holds batches up for half a second. A link that sends less than the path carries builds no queue, so it needs no such
 * measurement, and restarting BBR postpones the next. Call this every CONGESTION_REFRESH_US. It leaves a link alone that is
 * saturated, is recovering from a loss, or has another algorithm. Returns whether it restarted BBR. */
#define CONGESTION_REFRESH_US 3000000u
bool congestion_refresh(int fd);

#endif
