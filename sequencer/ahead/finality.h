/* Compares the machine's results with those of a finalized block, and only then makes outcomes final.
 * docs/build/calls.md, "What final means". */
#ifndef SEQUENCER_AHEAD_FINALITY_H
#define SEQUENCER_AHEAD_FINALITY_H

#include "sequencer/ahead/early.h"
#include "sequencer/ahead/rebuild.h"
#include "sequencer/ahead/replay.h"

struct finality {
    const struct ahead_shared *shared;
    const struct early *early;
    struct replay *replay;
    struct rebuild *rebuild;
    void (*on_diverged)(void *context, const char *reason);

    struct event *step;
    bool is_asking; /* for the hash */
    char hash[ROLLUP_HASH_BYTES];
    struct rollup_copy *read;
    struct durable *block;  /* the values of marks_paths, until they are compared */
    struct durable *sample; /* the machine's values, while the block's are read */
    struct marks_point sampled;
    uint32_t incomparable; /* blocks in a row */
    struct marks_point verified;
    bool awaits_migration; /* the mark does not cover one that follows its pre-block */
    uint64_t divergences;

    /* Why the sequencer is not ready, until that pre-block is verified or until that time. */
    char divergence[256];
    uint64_t trusted_index;
    uint64_t trusted_us;
};

/* `on_diverged` must stop the machine. finality_reset must follow each stop, and come before finality_close. */
void finality_open(struct finality *ret,
                   const struct ahead_shared *shared,
                   const struct early *early,
                   struct replay *replay,
                   struct rebuild *rebuild,
                   void (*on_diverged)(void *context, const char *reason));
void finality_reset(struct finality *finality);
void finality_close(struct finality *finality);

void finality_take_head(struct finality *finality); /* can call on_diverged */
void finality_wake(struct finality *finality);      /* the machine has advanced */

/* How far outcomes are final, if `verified` has a check. */
struct outcomes_final finality_of_outcomes(const struct finality *finality);

/* Makes the sequencer unready; and begins the wait after which it is ready again. */
void finality_note_divergence(struct finality *finality, const char *reason);
void finality_note_copy(struct finality *finality);

#endif
