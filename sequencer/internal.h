/* The inside of struct sequencer: sequencer.c (heads), post.c, publish.c, ahead.c, ways.c and status.c. */
#ifndef SEQUENCER_INTERNAL_H
#define SEQUENCER_INTERNAL_H

#include <event2/event.h>

#include "common/log.h"
#include "sequencer/ahead/optimistic.h"
#include "sequencer/ahead/resume.h"
#include "sequencer/ahead/state_saver.h"
#include "sequencer/rollup/copy.h"
#include "sequencer/sequencer.h"

/* Own digests kept for the check against the rollup. */
#define DIGESTS_KEPT 16384u

/* Time between levels until it is measured: mainnet's. */
#define LEVEL_US_INITIAL 6000000u

/* What failed for a reason that levels do not mend (history that is gone, another kernel) is tried again after so long. */
#define RETRY_US 30000000u

/* Window of the consensus rate. */
#define RATE_SECONDS 30.0

struct own_digest {
    uint64_t index; /* 0: none */
    struct digest digest;
    uint64_t bytes; /* of its payload */
};

/* Of ahead/start.c. */
struct ahead_start {
    struct state_saver *saver; /* NULL: no data directory */
    bool loading;
    bool tried_saved;
    struct resume resume;
    struct event *poll;
    struct rollup_copy *query; /* of a few values, for the running machine */
    struct rollup_copy *copy;  /* of the state, for the next machine */
    char block[ROLLUP_HASH_BYTES];
    uint64_t copy_us; /* when it began */
    uint64_t copies;
};

struct sequencer {
    struct event_base *base;
    struct sequencer_options options;
    struct rollup_client *rollup;
    const char *prefix; /* of what the kernel keeps of the network */
    bool asked_address;
    bool has_address;
    uint8_t address[DA_ADDRESS_BYTES];

    /* heads */
    int32_t head_level; /* newest seen */
    char head_hash[ROLLUP_HASH_BYTES];
    int32_t read_level; /* of the head that is being read */
    char read_hash[ROLLUP_HASH_BYTES];
    int32_t l1_level; /* of L1's head, as the rollup node knows it; 0: not known */
    bool head_waits;  /* to be read */
    bool reading;
    uint32_t reads; /* calls of this head under way */
    uint64_t head_us;
    uint64_t level_us;
    int32_t timed_level;
    struct rollup_state state;
    bool has_state;
    bool knows_committee; /* the rollup's is ours */
    struct log_change read_logged;
    struct rollup_health health;
    bool was_behind; /* at the previous head, for the log */
    struct rollup_monitor *monitor;
    struct admission *admission;

    /* posting */
    struct da_poster *poster;
    struct consensus_stream *post_stream;
    uint64_t post_next;     /* index that it gives next */
    char post_reason[200];  /* why it ended when it did last; "" once pre-blocks come */
    uint64_t post_retry_us; /* not opened before */
    int32_t gap_level;      /* at which the stream was last reopened for a missing certificate */
    bool feeder_has_headers;
    struct event *post_timer;
    uint64_t post_at_us;
    struct da_post post; /* under way */
    bool posting;
    uint64_t posts_failed;
    struct log_change post_logged;

    /* slots, in mode `dal` */
    struct dal_poster *publisher; /* NULL: another mode, or not one of the publishers */
    uint64_t publisher_settings;  /* their number then */
    uint8_t publisher_format;
    struct event *publish_timer;
    struct dal_plan plan; /* under way, and its slots */
    uint8_t slots[DAL_PLAN_MAX][DAL_SLOT_CAPACITY];
    bool publishing;
    struct log_change publish_logged;
    uint64_t fed; /* in mode `reveal`: the pre-block up to which pages can be revealed */

    /* the ways of payload */
    struct dal_poster_figures slots_before; /* posted under earlier settings */
    uint64_t counted;                       /* last pre-block in `applied_bytes` */
    uint64_t applied_bytes[SEQUENCER_WAYS];
    uint64_t ways_logged_us;

    /* the state ahead of L1 */
    struct engine *engine;
    struct optimistic *optimistic;
    struct consensus_stream *follow_stream;
    struct ahead_start start;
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

    struct own_digest digests[DIGESTS_KEPT];
    uint64_t tip;
    uint64_t epoch;      /* of the pre-block after it */
    uint64_t seen_count; /* of pre-blocks, and their bytes on L1 */
    uint64_t seen_bytes;
    double rate;
    uint64_t rate_us;
    bool stopped; /* or closing: nothing new is begun */
};

/* Logs the alarm once and leaves the loop. */
void sequencer_alarm(struct sequencer *sequencer, const char *text);

/* The rollup node catches up with L1: nothing is posted, as most of it would be there already. */
bool sequencer_is_behind(const struct sequencer *sequencer);

/* ---- posting (post.c) ------------------------------------------------------------------------ */

/* Plans and posts after so long, unless that is to happen already. */
void sequencer_schedule_post(struct sequencer *sequencer, uint64_t delay_us);
void sequencer_on_post_timer(evutil_socket_t fd, short what, void *context);

/* Tells the poster how headers and payload reach the kernel at this head. */
void sequencer_set_routes(struct sequencer *sequencer);

/* Opens, closes or moves the stream of pre-blocks to post, as the window and the state at head need it. */
void sequencer_keep_posting(struct sequencer *sequencer);

/* The first pre-block of a stream must follow what the rollup has; an alarm otherwise. */
bool sequencer_check_first(struct sequencer *sequencer, const struct da_preblock *preblock);

/* Counts a pre-block and keeps its digest. */
void sequencer_remember(struct sequencer *sequencer, const struct da_preblock *preblock);

/* ---- slots (publish.c) ----------------------------------------------------------------------- */

/* Reads which slots the kernel knows of, if this sequencer publishes any, and goes on with sequencer_ask_late. */
void sequencer_read_slots(struct sequencer *sequencer);
void sequencer_ask_late(struct sequencer *sequencer);
void sequencer_on_publish_timer(evutil_socket_t fd, short what, void *context);

/* The last pre-block whose payload goes through the inbox. */
uint64_t sequencer_inbox_last(const struct sequencer *sequencer);

/* Of all slots since the start. */
struct dal_poster_figures sequencer_slots(const struct sequencer *sequencer);

/* ---- ways.c ---------------------------------------------------------------------------------- */

/* At each head: counts what was applied, and now and then says in the log where payload is. */
void sequencer_count_ways(struct sequencer *sequencer);

/* Fills `ways` and `fees_tez` of a status that has the figures of both posters. */
void sequencer_measure_ways(const struct sequencer *sequencer, struct sequencer_status *status);

/* ---- status.c -------------------------------------------------------------------------------- */

/* At each head: updates backpressure. */
void sequencer_measure_head(struct sequencer *sequencer);

/* Why the sequencer is not ready; NULL when it is. */
const char *sequencer_unready(const struct sequencer *sequencer,
                              const struct sequencer_status *status);

/* ---- the state ahead of L1 (ahead.c) --------------------------------------------------------- */

/* Compares with the state at head; begins the machine when there is none. */
void sequencer_keep_ahead(struct sequencer *sequencer);

/* Takes `durable`; `base` is that of a saved state, or NULL. sequencer_follow opens the machine's stream. */
void sequencer_start_machine(struct sequencer *sequencer,
                             struct durable *durable,
                             const struct durable *base);
void sequencer_follow(struct sequencer *sequencer);
void sequencer_stop_machine(struct sequencer *sequencer, const char *reason);

/* ---- ahead/start.c --------------------------------------------------------------------------- */

void sequencer_open_ahead(struct sequencer *sequencer);
void sequencer_close_ahead(struct sequencer *sequencer);

/* Resumes or copies, unless a state is served. */
void sequencer_find_state(struct sequencer *sequencer);
bool sequencer_serves_state(const struct sequencer *sequencer);
double sequencer_saved_index(const struct sequencer *sequencer); /* -1: nothing is saved */

/* resume_check_chain; after false the machine is gone. */
bool sequencer_check_saved(struct sequencer *sequencer,
                           uint64_t index,
                           const struct digest *digest);
void sequencer_reject_saved(struct sequencer *sequencer, const char *reason);

/* Copies what sequencer_has_kernel and optimistic_is_installed look at. */
struct rollup_copy *sequencer_fetch_kernel(struct sequencer *sequencer,
                                           rollup_copy_done *done,
                                           const char *block);
bool sequencer_has_kernel(struct sequencer *sequencer, const struct durable *durable);

#endif
