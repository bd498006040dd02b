/* Shared by ahead.c, which runs the machine, start.c, which finds its first state, and calls.c, which only reads. */
#ifndef SEQUENCER_AHEAD_INTERNAL_H
#define SEQUENCER_AHEAD_INTERNAL_H

#include "sequencer/ahead/copier.h"
#include "sequencer/ahead/drops.h"
#include "sequencer/ahead/finality.h"
#include "sequencer/ahead/migration.h"
#include "sequencer/ahead/recording.h"
#include "sequencer/ahead/resume.h"
#include "sequencer/ahead/state_saver.h"
#include "sequencer/ahead/takeover.h"

/* What failed for a reason that levels do not mend (history that is gone, another kernel) is tried again after so long. */
#define RETRY_US 30000000u

/* The search for a state to run the machine on. ahead_search takes the next step.
 *
 *   LOADING -> SAVED -> RESUMING -> FOUND
 *                |         |          ^
 *                +------> COPY <------+
 *
 * A store of outcomes that closes leads back to SAVED. A copy that has begun goes on in that stage. One also begins beside a slow
 * RESUMING, and the first to finish leads to FOUND. */
enum search_stage {
    SEARCH_LOADING,  /* the saved state is being read from the disk */
    SEARCH_SAVED,    /* it has not been tried yet, if there is one */
    SEARCH_RESUMING, /* the machine runs on it, and resume.h decides whether it may be served */
    SEARCH_COPY,     /* there is no machine, and its state must come from the rollup node */
    SEARCH_FOUND,    /* the machine runs on a state that was copied or confirmed */
};

struct ahead_start {
    enum search_stage stage;
    char reason[256];          /* why the search has not ended */
    struct state_saver *saver; /* NULL: no data directory */
    struct resume resume;
    struct event *poll;
    struct event *compiler_poll;
    struct rollup_copy *query; /* of a few values, for the running machine */
    bool is_copying;
    uint64_t retry_us;        /* no copy begins before */
    struct rollup_copy *copy; /* of the kernel, for the next machine */
    struct copier *copier;    /* of its state */
    uint64_t copied_index;
    char block[ROLLUP_HASH_BYTES];
    uint64_t copy_us; /* when it began */
    uint64_t copies;
    struct takeover takeover;
    struct rollup_copy *preview; /* of the kernel, before a takeover */
    bool has_previewed;
};

struct ahead {
    struct ahead_shared shared;
    struct runner *workers; /* for admission checks and signatures */
    struct runner *readers; /* for dry runs and statuses, on half of the cores */
    struct consensus_stream *follow_stream;
    uint64_t followed; /* the last pre-block of that stream */
    struct anchor anchor;
    struct early early;
    struct ahead_start start;
    struct recording recording;
    struct finality finality;
    struct replay replay;
    struct rebuild *rebuild;
    struct migration_log migration;
    struct drops drops;
    void (*on_progress)(void *context);
    void *progress_context;
    bool log_is_stale;      /* it is being read for a machine that has stopped */
    bool reading_log;       /* of the bridge, */
    uint64_t log_finalized; /* since this pre-block was known to be final */
    uint64_t rewinds;
    uint64_t stuck_at;    /* optimistic_progress, while forced items wait, */
    uint32_t stuck_heads; /* for so many heads */
    uint64_t stuck_since_us;
};

/* Takes `durable`; `base` is that of a saved state, or NULL. ahead_follow opens the machine's stream. */
void ahead_start_machine(struct ahead *ahead, struct durable *durable, const struct durable *base);
void ahead_follow(struct ahead *ahead);
void ahead_stop_machine(struct ahead *ahead, const char *reason);

/* The machine's results are not L1's. It stops, and its state is not used again. */
void ahead_diverge(struct ahead *ahead, const char *reason);

/* Before a machine stops whose state may be right. */
void ahead_keep_for_replay(struct ahead *ahead);

/* Advances the finality of outcomes, and tells the watcher. */
void ahead_announce(struct ahead *ahead);

/* One step of the search, at each head. */
void ahead_search(struct ahead *ahead);

/* The machine stops. After ahead_retry_saved, the next one may start from the saved state. */
void ahead_search_again(struct ahead *ahead, const char *reason);
void ahead_retry_saved(struct ahead *ahead);

static inline bool ahead_is_resuming(const struct ahead *ahead)
{
    return ahead->start.stage == SEARCH_RESUMING;
}

double ahead_saved_index(const struct ahead *ahead); /* -1: nothing is saved */

static inline bool ahead_serves_state(const struct ahead *ahead)
{
    return ahead->shared.optimistic != NULL && optimistic_has_view(ahead->shared.optimistic) &&
           !ahead_is_resuming(ahead) && !anchor_is_waiting(&ahead->anchor) &&
           !outcomes_is_closed(ahead->shared.outcomes) && !ahead->early.is_contradicted;
}

/* resume_check_chain; after false the machine is gone. */
bool ahead_check_saved(struct ahead *ahead, uint64_t index, const struct digest *digest);
void ahead_reject_saved(struct ahead *ahead, const char *reason);

/* Copies what ahead_load_kernel, optimistic_is_installed and copier_start look at. */
struct rollup_copy *ahead_fetch_kernel(struct ahead *ahead,
                                       rollup_copy_done *done,
                                       const char *block);

/* Loads the kernel of a state. After ENGINE_COMPILING, ahead_take_head is called when the compiler is done. Other failures
 * come with a reason. */
enum status ahead_load_kernel(const char **ret_reason,
                              struct ahead *ahead,
                              const struct durable *durable);

#endif
