/* Polls what operators must watch: the rollup node's health, commitments, and changes that the committee has announced.
 * It has its own timer, because a degraded node announces no heads. A failed request keeps the previous value, so an outage
 * does not clear an alert. */
#ifndef SEQUENCER_ROLLUP_MONITOR_H
#define SEQUENCER_ROLLUP_MONITOR_H

#include "common/rollup/rollup.h"
#include "rollup-kernel/host/host.h"
#include "sequencer/rollup/client.h"

struct rollup_monitor;

/* Keeps `*health` up to date. `prefix` is that of the kernel's paths. Never NULL. */
struct rollup_monitor *rollup_monitor_open(struct event_base *base,
                                           struct rollup_client *client,
                                           const char *prefix,
                                           struct rollup_health *health);

/* After the client is closed. */
void rollup_monitor_close(struct rollup_monitor *monitor);

/* What the committee or the governance has announced, and the rollup has not applied yet. */
struct rollup_announcements {
    bool is_known;               /* the rollup node has answered */
    uint64_t level;              /* of L1 */
    uint32_t settings_from;      /* 0: no settings are pending */
    struct announcement upgrade; /* its root is zero if no kernel is pending */
    uint64_t upgrade_lapses;     /* 0: the running kernel lets no announcement lapse */
    const uint8_t *governance;   /* its KT1 hash, or NULL */
    struct rollup_successor successor;
    uint64_t half_wait; /* of a replacement, in levels */
};

/* In levels; -1: there is none. */
struct rollup_monitor_figures {
    struct rollup_announcements announcements;
    double published_age;
    double cemented_age;
    double settings_wait;
    double upgrade_wait;
    double replacement_wait;
};

/* `level` is the rollup node's head. */
struct rollup_monitor_figures rollup_monitor_figures(const struct rollup_monitor *monitor,
                                                     int32_t level);

#endif
