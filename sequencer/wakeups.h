/* Watches the earliest timer in the optimistic state, and submits wake-ups as calls/wakeup_plan.h says. */
#ifndef SEQUENCER_WAKEUPS_H
#define SEQUENCER_WAKEUPS_H

#include "sequencer/ahead/ahead.h"

struct wakeups;

struct wakeups_settings {
    uint64_t interval_us; /* 0: no wake-ups */
    bool has_key;         /* for members that take only envelopes */
    struct public_key key;
    struct secret_key secret;
};

/* The pointers outlive it. */
struct wakeups_options {
    struct event_base *base;
    const struct ahead *ahead;
    struct wakeups_settings settings;
    uint32_t rank;
    struct digest chain_id; /* of envelopes */
    struct sequencer *sequencer;
};

struct wakeups *wakeups_open(const struct wakeups_options *options); /* never NULL */
void wakeups_close(struct wakeups *wakeups);

void wakeups_note_preblock(struct wakeups *wakeups, const struct preblock *header);

struct wakeups_figures {
    uint64_t sent;
    double overdue_seconds; /* of the earliest timer; 0: none is */
};
struct wakeups_figures wakeups_figures(const struct wakeups *wakeups);

#endif
