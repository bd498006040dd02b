/* TCP congestion control for links that may be near or far.
 *
 * CUBIC takes every lost packet for congestion, so between continents a loss of 0.1 % limits a link to about 450 kB/s. BBR does
 * not, and far links change to it whatever the system's default is. Linux lets any user choose BBR once the module tcp_bbr is
 * loaded, unless net.ipv4.tcp_allowed_congestion_control was set to a list without it.
 *
 * BBR spaces packets by timers, so that queues on a long way stay short. Within a machine or a rack there is nothing to
 * gain by it, and the timers cost a quarter of the throughput. A socket that began with BBR keeps its timers whatever it is
 * changed to (Linux, sk_pacing_status). So where BBR is the default, sockets begin with Reno. Elsewhere near ones are not
 * touched. Failures leave the socket as it is. Any thread may call these functions. */
#ifndef COMMON_CONGESTION_H
#define COMMON_CONGESTION_H

#include <stdbool.h>
#include <stdint.h>

/* A link is near when its shortest round trip is below this. */
#define CONGESTION_NEAR_RTT_US 1000u

/* Before the socket connects, or before connections come to it: those inherit. */
void congestion_begin(int fd);

/* For a listener whose connections another process accepts, so that nobody settles them: they all inherit BBR. */
void congestion_begin_far(int fd);

/* Once it is connected: BBR, unless the link is known to be near. Returns whether it is far. Repeat it, for a module that is
 * loaded later. */
bool congestion_settle(int fd);

/* Every 10 s, BBR sends only four packets in a round trip for a while, to measure an empty path. Between continents that
 * holds batches up for half a second. A link that sends less than the path carries builds no queue, so it needs no such
 * measurement, and restarting BBR postpones the next. Call this every CONGESTION_REFRESH_US. It leaves a link alone that is
 * saturated, is recovering from a loss, or has another algorithm. Returns whether it restarted BBR. */
#define CONGESTION_REFRESH_US 3000000u
bool congestion_refresh(int fd);

/* For a library that does not tell its descriptors: settles and refreshes those of this process that `is_wanted` accepts.
 * Returns whether one of them is far. It costs a system call or two for each open descriptor. */
bool congestion_tend(bool (*is_wanted)(void *context, int fd), void *context);

/* The longest name of an algorithm in Linux, with its terminator. */
#define CONGESTION_NAME_BYTES 16u

/* Some kernels also have bbr2 or bbr3. */
bool congestion_is_bbr(const char *algorithm);

/* What the kernel knows of a connection. The counts are of packets with data, and wrap. */
struct congestion_state {
    char algorithm[CONGESTION_NAME_BYTES];
    bool is_far;
    uint32_t sent;
    uint32_t retransmitted;
    uint32_t needless; /* retransmissions of packets that the peer already had */
    uint64_t rate;     /* bytes a second that the congestion window allows */
    uint32_t unsent_bytes;
    /* Not 0: a packet of up to this payload is lost again and again, although later ones arrive. */
    uint32_t blocked_bytes;
};

/* What the kernel does not tell is zero. */
struct congestion_state congestion_inspect(int fd);

#endif
