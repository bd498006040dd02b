/* Reads pre-blocks into the window, and injects inbox messages from it once a level. */
#ifndef SEQUENCER_POSTING_POST_H
#define SEQUENCER_POSTING_POST_H

#include "sequencer/posting/posting.h"

struct post;

struct post *post_open(const struct posting_options *options); /* never NULL */
void post_close(struct post *post);

/* Creates the window, which needs the rollup's address. post_window is NULL before. */
void post_start(struct post *post);
struct da_poster *post_window(const struct post *post);

/* Sets how headers and payload reach the kernel. In mode `dal`, payload uses the inbox up to `dal_inbox_last`. */
void post_set_routes(struct post *post, uint64_t dal_inbox_last);

/* Drops the window and returns true if pre-blocks must be read again from the rollup's cursor. */
bool post_rewind_if_needed(struct post *post);

/* Opens the stream if it is closed and the window has room. */
void post_fill_window(struct post *post);

/* Plans and posts after this delay, unless a post is scheduled already. */
void post_schedule(struct post *post, uint64_t delay_us);

const char *post_blocked(const struct post *post);

/* Fills in the figures of the inbox and the feeder. */
void post_measure(const struct post *post, struct posting_figures *figures);

#endif
