/* Carries a copy of the rollup's whole state through failures of the rollup node and restarts of the sequencer.
 *
 * Once a second it takes a checkpoint (sequencer/rollup/copy.h), and saves that in a state store of its own. Every later attempt
 * continues the last checkpoint, at the same block. A block's hash is L1's, and so the same for all rollups. A checkpoint or a
 * result therefore counts only when the node has named our rollup after it was taken.
 *
 * The kernel deletes old items of the bridge's log, which the copied state will need to catch up. So the copier collects them at
 * each head. It adds these paths to a checkpoint, below ROLLUP_CHECKPOINT_PATH:
 *
 *   /block    the block's hash, as text
 *   /keys     u64 BE: how many are copied
 *   /news     the collected entries and the lengths of the two lists, at the kernel's paths */
#ifndef SEQUENCER_AHEAD_COPIER_H
#define SEQUENCER_AHEAD_COPIER_H

#include "sequencer/ahead/state_store.h"
#include "sequencer/rollup/rollup.h"

struct copier;

/* The pointers outlive it. */
struct copier_options {
    struct event_base *base;
    const struct rollup_view *rollup;
    const char *directory; /* NULL: checkpoints stay in memory */
    void (*on_loaded)(void *context);
    void *context;
};

struct copier *copier_open(const struct copier_options *options); /* never NULL */

/* After the rollup's client is closed. Saves the last checkpoint, and waits for that. */
void copier_close(struct copier *copier);

bool copier_is_loading(const struct copier *copier);
bool copier_is_running(const struct copier *copier);

/* Before each attempt: the block to continue at, or NULL. */
const char *copier_block(struct copier *copier, const struct state_identity *identity);

/* A read of that block has failed with this HTTP status, although the head could be read. */
void copier_note_refusal(struct copier *copier, int code);

/* As rollup_copy_start. `lengths` has those of the bridge's lists at the block. */
void copier_start(struct copier *copier,
                  const struct rollup_copy_options *request,
                  const struct durable *lengths);

void copier_take_head(struct copier *copier);

/* During a successful `done`: what the copy lacks of the bridge's lists, for optimistic_add_log; or NULL. */
const struct durable *copier_news(const struct copier *copier);

/* How long to wait after a failed attempt. */
uint64_t copier_pause_us(const struct copier *copier);

/* Ends the attempt without `done`, and removes the checkpoint, which otherwise stays on disk after a success. */
void copier_discard(struct copier *copier);

/* Both change once a second. Zeros unless a copy is unfinished; NULL unless an attempt runs. */
struct rollup_copy_progress copier_progress(const struct copier *copier);
const char *copier_progress_text(const struct copier *copier);

/* The keys that a restart would not copy again. */
uint64_t copier_saved_keys(const struct copier *copier);

#endif
