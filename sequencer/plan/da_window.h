/* The certified pre-blocks that a poster holds, and what the rollup has of each. Private to
 * da_poster.c and da_plan.c.
 *
 * The kernel takes a header only together with an anchor: a certificate or a stored header at or
 * after it. If the window fills up before it holds an anchor, it slides forward until it does. The
 * poster then posts the headers of the window and reads the earlier pre-blocks again. Memory is
 * therefore bounded for any distance between certificates. */
#ifndef SEQUENCER_PLAN_DA_WINDOW_H
#define SEQUENCER_PLAN_DA_WINDOW_H

#include "sequencer/plan/da_poster.h"

/* Stretches of unconnected headers that are remembered. Further ones count as missing. */
#define DA_RANGES_MAX 256u

struct da_page_state {
    bool stored; /* in the rollup, when the pages were last read */
    bool posted;
    uint8_t attempt;
};

struct da_entry {
    struct da_preblock *preblock;
    struct da_page_state *pages;
    int32_t read_level; /* at which its pages were last read; 0: never */
    bool header_posted;
    bool was_lost;  /* a message with its header */
    bool is_routed; /* da_poster_route */
    bool is_far;    /* more than DA_CHAIN_MAX before the next certificate */
};

struct da_range {
    uint64_t first;
    uint64_t last;
};

struct da_window {
    struct da_entry entries[DA_WINDOW_PREBLOCKS_MAX]; /* index i is at i % max */
    uint64_t first;
    uint64_t count;
    uint64_t bytes;
    uint64_t bytes_max;
    uint64_t certificate;  /* the last index that came with one */
    bool has_slid;         /* it dropped pre-blocks that the rollup still needs */
    uint64_t period;       /* of the last pre-block, */
    uint64_t period_bytes; /* and the offset of the next one in it */

    struct da_head head;
    struct da_range unconnected[DA_RANGES_MAX]; /* ascending */
    uint32_t unconnected_count;

    enum da_headers headers;
    uint64_t inbox_last;
    uint64_t headers_last;
};

/* NULL when the index is outside the window. */
struct da_entry *da_window_at(const struct da_window *window, uint64_t index);

/* The first index in the window that the rollup has not applied. */
uint64_t da_window_start(const struct da_window *window);

void da_window_add(struct da_window *window, struct da_preblock *preblock);
void da_window_clear(struct da_window *window);

/* Drops what is final, and forgets the pages of headers that a reorganisation removed. */
void da_window_head(struct da_window *window, const struct da_head *head);

/* True when it holds an anchor and 1 / `divisor` of its limit. */
bool da_window_is_filled(const struct da_window *window, uint32_t divisor);

bool da_window_has_header(const struct da_window *window, uint64_t index);

/* True when the payload of this pre-block goes through the inbox. */
bool da_window_uses_inbox(const struct da_window *window, uint64_t index);

/* The first handover that the rollup has not applied; UINT64_MAX: none. */
uint64_t da_window_border(const struct da_window *window);

#endif
