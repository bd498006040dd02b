/* Shared by ahead.c, which runs the machine, start.c, which finds its first state, recording.c, which takes its outcomes,
 * finality.c, which compares them with L1's, replay.c, which fills their gaps, anchor.c, which recognizes foreign ones, and
 * early.c, which executes before the certificate. */
#ifndef SEQUENCER_AHEAD_INTERNAL_H
#define SEQUENCER_AHEAD_INTERNAL_H

#include <event2/event.h>

#include "common/db/db.h"
#include "common/log.h"
#include "sequencer/ahead/ahead.h"
#include "sequencer/ahead/copier.h"
#include "sequencer/ahead/migration.h"
#include "sequencer/ahead/reports.h"
#include "sequencer/ahead/resume.h"
#include "sequencer/ahead/state_saver.h"
#include "sequencer/ahead/verified.h"

/* What failed for a reason that levels do not mend (history that is gone, another kernel) is tried again after so long. */
#define RETRY_US 30000000u

struct ahead_start {
    struct state_saver *saver; /* NULL: no data directory */
    bool loading;
    bool tried_saved;
    struct resume resume;
    struct event *poll;
    struct event *compiler_poll;
    struct rollup_copy *query; /* of a few values, for the running machine */
    struct rollup_copy *copy;  /* of the kernel, for the next machine */
    struct copier *copier;     /* of its state */
    uint64_t copied_index;
    char block[ROLLUP_HASH_BYTES];
    uint64_t copy_us; /* when it began */
    uint64_t copies;
};

struct ahead_recording {
    struct outcomes *outcomes;
    struct pvm *queries; /* the model for their machines; NULL before the first machine */
    struct verified *verified;
    struct call_tracker *tracker;
    struct in_flight *in_flight;
    struct committee_clock clock;
    bool is_resumed;  /* the machine began with the saved state */
    bool is_started;  /* the history knows the machine */
    bool is_reported; /* its kernel reports outcomes, */
    struct outcome_features features;
    bool is_asked; /* for this run */
    struct digest kernel;
    uint64_t index_before;
    struct timers_summary timers_before;
    struct log_change malformed_logged;
    struct log_change fault_minute;
    uint32_t faults_logged; /* in that minute */
    bool is_anchored;       /* the stored outcomes were compared with the rollup */
    struct consensus_stream *anchor_stream;
    struct digest anchor;
    uint64_t anchor_us; /* no state is served before the members answer, or before this; else 0 */
};

struct ahead_finality {
    struct event *step;
    bool is_asking; /* for the hash */
    char hash[ROLLUP_HASH_BYTES];
    struct rollup_copy *read;
    struct durable *block;  /* the values of marks_paths, until they are compared */
    struct durable *sample; /* the machine's values, while the block's are read */
    struct marks_point sampled;
    uint32_t incomparable; /* blocks in a row */
    struct marks_point verified;

    /* Why the sequencer is not ready, until that pre-block is verified or until that time. */
    char divergence[256];
    uint64_t trusted_index;
    uint64_t trusted_us;
};

struct ahead_replay {
    struct durable *state; /* from before the gap; or NULL */
    bool is_wanted;        /* the history has a gap for it */
    struct optimistic *machine;
    struct consensus_stream *stream;
    struct event *step;
    uint64_t until;
    struct durable *target; /* the verified block after that pre-block, */
    struct durable *sample; /* and more of its values; or NULL */
    struct durable *news;   /* what `state` lacks of the bridge's lists */
    bool is_interrupted;    /* and that was logged */
    uint64_t give_up_us;    /* if the members that answer still lack the next pre-block; or 0 */
    bool is_asked;
    uint64_t index_before;
    struct timers_summary timers_before;
};

/* Pre-blocks that the machine may be ahead of the certificates. */
#define EARLY_PREBLOCKS_MAX 16u

struct early_source {
    struct ahead *ahead;
    const char *url;
    struct consensus_stream *stream; /* or NULL */
    struct da_preblock *next;        /* for which the stream is paused; or NULL */
    struct log_change failure_logged;
};

struct early_record {
    uint64_t index;
    struct digest digest;
    uint64_t given_us;
    const char *url;
};

struct ahead_early {
    struct early_source sources[MEMBERS_OWN_MAX];
    struct event *step; /* NULL without sources */

    /* Counts the pre-blocks that were given early, and those of them that are certified or discarded. The rest are consecutive. */
    struct db_gate gate;
    struct early_record records[EARLY_PREBLOCKS_MAX]; /* of the newest */
    bool is_contradicted;

    /* While ahead_is_uncertified: the newest kept state that has only certified pre-blocks; and a later one, or none. */
    struct saved_state certified;
    struct saved_state candidate;
    uint64_t candidate_needs; /* of the gate */
};

/* How finality.c, replay.c and anchor.c report to the files that call them. */
struct ahead_reports {
    void (*on_news)(struct ahead *ahead);
    void (*on_diverged)(struct ahead *ahead, const char *reason);
    void (*on_foreign)(struct ahead *ahead, const char *reason); /* outcomes were found */
};

struct ahead {
    struct ahead_reports reports;
    struct ahead_options options;
    const struct rollup_view *rollup;
    struct engine *engine;
    struct runner *runner;  /* one thread, for the machines */
    struct runner *workers; /* for admission checks and signatures */
    struct runner *readers; /* for dry runs and statuses, on half of the cores */
    struct optimistic *optimistic;
    struct consensus_stream *follow_stream;
    uint64_t followed; /* the last pre-block of that stream */
    struct ahead_early early;
    struct ahead_start start;
    struct ahead_recording recording;
    struct ahead_finality finality;
    struct ahead_replay replay;
    struct migration_log migration;
    void (*on_progress)(void *context);
    void *progress_context;
    bool log_is_stale; /* it is being read for a machine that has stopped */
    bool copying;
    uint64_t copy_retry_us; /* no copy before */
    char copy_reason[256];
    uint64_t divergences;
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

/* At each head; and when the machine has advanced, but not from one of its callbacks. Either can stop the machine. */
void ahead_read_results(struct ahead *ahead);
void ahead_compare_results(struct ahead *ahead);
void ahead_reset_finality(struct ahead *ahead);

/* Makes the sequencer unready; and begins the wait after which it is ready again. */
void ahead_note_divergence(struct ahead *ahead, const char *reason);
void ahead_note_copy(struct ahead *ahead);

/* Before a machine stops whose state may be right. The oldest such state is kept, until ahead_drop_replay. */
void ahead_keep_for_replay(struct ahead *ahead);
void ahead_keep_saved_for_replay(struct ahead *ahead, const struct saved_state *saved);
void ahead_stop_replay(struct ahead *ahead);
void ahead_drop_replay(struct ahead *ahead);

/* A block is verified. The replay starts if it can end there. */
void ahead_aim_replay(struct ahead *ahead,
                      const struct marks_point *point,
                      const struct durable *block,
                      const struct durable *sample);

/* At each head: continues a replay that was interrupted. */
void ahead_tend_replay(struct ahead *ahead);

/* False if the rollup contradicts the stored outcomes. If the members do so later, the machine stops. */
bool ahead_check_anchor(struct ahead *ahead);
void ahead_stop_anchor(struct ahead *ahead);
void ahead_tend_anchor(struct ahead *ahead); /* at each head */

void ahead_open_early(struct ahead *ahead);
void ahead_tend_early(struct ahead *ahead); /* at each head */
void ahead_wake_early(struct ahead *ahead); /* the machine may have room */

/* When the machine stops. The stores forget what they got since its first uncertified pre-block. */
void ahead_stop_early(struct ahead *ahead);

/* The machine has no uncertified pre-block up to this one. UINT64_MAX if it has none at all. */
uint64_t ahead_certified_limit(const struct ahead *ahead);
bool ahead_certificate_is_overdue(const struct ahead *ahead);

/* For a new machine, and around each of its runs. */
void ahead_start_recording(struct ahead *ahead, bool is_resumed);
void ahead_before_run(void *context, struct durable *durable);
void ahead_after_run(void *context, struct durable *durable);

/* Advances the finality of outcomes, and tells the watcher. */
void ahead_announce(struct ahead *ahead);

struct state_identity ahead_identity(const struct ahead *ahead);

/* Of the running machine: its newest state that has no uncertified pre-block, without an identity. The caller clears it. */
struct saved_state ahead_certified_snapshot(const struct ahead *ahead);

/* Resumes or copies, unless a state is served. */
void ahead_find_state(struct ahead *ahead);
double ahead_saved_index(const struct ahead *ahead); /* -1: nothing is saved */

static inline bool ahead_serves_state(const struct ahead *ahead)
{
    return ahead->optimistic != NULL && optimistic_has_view(ahead->optimistic) &&
           !resume_is_active(&ahead->start.resume) && ahead->recording.anchor_us == 0 &&
           !outcomes_is_closed(ahead->recording.outcomes) && !ahead->early.is_contradicted;
}

/* resume_check_chain; after false the machine is gone. */
bool ahead_check_saved(struct ahead *ahead, uint64_t index, const struct digest *digest);
void ahead_reject_saved(struct ahead *ahead, const char *reason);

/* For the whole state. */
static inline struct rollup_copy_options ahead_copy_options(struct ahead *ahead,
                                                            rollup_copy_done *done,
                                                            const char *block)
{
    return (struct rollup_copy_options){
        .base = ahead->options.base,
        .node = ahead->options.rollup_node,
        .tls = ahead->options.rollup_node_tls,
        .block = block,
        .kernel_state = &ahead->options.kernel_state,
        .is_wrapped = ahead->rollup->is_wrapped,
        .done = done,
        .context = ahead,
    };
}

/* Copies the paths of `only`. */
static inline struct rollup_copy *ahead_start_copy(struct ahead *ahead,
                                                   rollup_copy_done *done,
                                                   const char *block,
                                                   const struct durable *only)
{
    struct rollup_copy_options options = ahead_copy_options(ahead, done, block);

    options.only = only;
    return rollup_copy_start(&options);
}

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
