/* Measures where payload is on its way to the rollup, and what each data availability mode has cost. */
#ifndef SEQUENCER_POSTING_WAYS_H
#define SEQUENCER_POSTING_WAYS_H

#include "sequencer/posting/publish.h"

/* The caller sets the pointers and zeroes the rest. */
struct ways {
    const struct rollup_view *rollup;
    const struct chain *chain;
    const struct post *post;
    const struct publish *publish;

    uint64_t counted; /* last pre-block in `applied_bytes` */
    uint64_t applied_bytes[SEQUENCER_WAYS];
    uint64_t logged_us[SEQUENCER_WAYS];
};

/* At each head, before the window drops what is final: counts what was applied. Logs each mode's backlog once a minute. */
void ways_count(struct ways *ways);

struct posting_figures ways_figures(const struct ways *ways);

#endif
