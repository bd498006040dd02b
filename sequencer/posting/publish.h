/* Publishes DAL slots in mode `dal`, from the window of post.h. Payload that is too small for a slot goes to the inbox. */
#ifndef SEQUENCER_POSTING_PUBLISH_H
#define SEQUENCER_POSTING_PUBLISH_H

#include "sequencer/posting/post.h"

struct publish;

struct publish *publish_open(const struct posting_options *options,
                             struct post *post); /* never NULL */
void publish_close(struct publish *publish);

/* Starts, restarts or stops publishing, as the rollup's settings say. */
void publish_follow_settings(struct publish *publish);
bool publish_is_active(const struct publish *publish);

/* While active: takes the kernel's list of this publisher's slots, and schedules this level's publication. */
void publish_take_slots(struct publish *publish, const struct dal_named *named, size_t count);

/* After the window was dropped. */
void publish_reset(struct publish *publish);

/* The last pre-block whose payload falls back to the inbox; 0: none. */
uint64_t publish_inbox_last(const struct publish *publish);
enum dal_stage publish_stage(const struct publish *publish, uint64_t index);

/* Fills in the figures of slots. */
void publish_measure(const struct publish *publish, struct posting_figures *figures);

#endif
