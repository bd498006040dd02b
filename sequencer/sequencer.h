/* The sequencer: certified pre-blocks from consensus go into the rollup's inbox, and into a machine of its own for
 * the state ahead of L1.
 *
 *     consensus --stream from the rollup's cursor--> da_poster --POST per level--> batcher
 *        |                                              ^
 *        |                                    state at each head
 *        \------stream from the copied state--> optimistic --view--> GET /state/...
 *
 * Posting is stateless: what is done is read from the rollup at each head; pre-blocks are read again from the nodes. It stops
 * with an alarm when what the rollup accepted is not what consensus certified here. */
#ifndef SEQUENCER_SEQUENCER_H
#define SEQUENCER_SEQUENCER_H

#include "proto/submission/resends.h"
#include "sequencer/balance.h"
#include "sequencer/halt.h"
#include "sequencer/posting/posting.h"
#include "sequencer/submit.h"
#include "sequencer/wakeups.h"

struct event_base;
struct durable;
struct sequencer;

struct sequencer_options {
    const struct committee *committee; /* the first one; outlives the sequencer */
    struct consensus *consensus;       /* likewise */
    struct config_list own_urls;       /* of its own members */
    namespace_t namespace;
    struct url rollup_node;
    struct url batcher;
    const struct tls_roots *rollup_node_tls; /* NULL: plain HTTP; outlives the sequencer */
    const struct tls_roots *batcher_tls;
    struct url publisher; /* of slots */
    const struct tls_roots *publisher_tls;
    struct url l1_node; /* for Tezos' constants and protocols; port 0: none */
    const struct tls_roots *l1_node_tls;
    struct config_list
        kernel_state; /* of a kernel that is not ours: paths, the prefix of ours first */
    uint32_t batching_keys;
    struct pressure_options pressure;
    void (*on_alarm)(void *context, const char *text); /* one that must outlast the process */
    void *context;
    const char *fees_path;               /* NULL: they are not kept; outlives the sequencer */
    const struct spending *earlier_fees; /* with that; used while opening */
    uint32_t sequencers;                 /* S, and which of them this is */
    uint32_t self;
    const struct balance *balance; /* for the status; NULL: not watched */
    const char *kernel_cache;      /* directory of compiled kernels, or NULL */
    bool kernel_is_pinned;       /* only those and the built-in one run, whatever the rollup has */
    struct preimages *preimages; /* for a wrapped kernel's guest, or NULL; outlives the sequencer */
    const char *state_directory; /* of the saved optimistic state; NULL: it is not saved */
    const char *copy_directory;  /* the same for an unfinished copy of the state */
    const char *outcome_directory; /* NULL: outcomes are kept in memory */
    const char *calls_directory;   /* the same for spent calls */
    uint64_t outcome_bytes_max;
    bool rebuilds_outcomes;
    struct wakeups_settings wakeups;
    uint32_t replays; /* as in struct cursor_history */
    uint32_t rewinds; /* those of them that `dsn rewind` has caused */

    /* True for a pre-block that a simulated L1 takes at full speed, so that it is no backlog. NULL: there are none. */
    bool (*is_history)(void *context, const struct preblock *header);
    void *history_context;
};

/* Begins to work. Never NULL. */
struct sequencer *sequencer_open(struct event_base *base, const struct sequencer_options *options);
void sequencer_close(struct sequencer *sequencer); /* NULL is fine */

/* True when an alarm ended the work: the loop was left, and the program is to exit with 1. */
bool sequencer_has_stopped(const struct sequencer *sequencer);

/* ---- for the API ----------------------------------------------------------------------------- */

struct consensus *sequencer_consensus(struct sequencer *sequencer);

const struct resends *sequencer_resends(const struct sequencer *sequencer);
struct submit_queue *sequencer_queue(const struct sequencer *sequencer);

/* The kernel runs copies of it only once. */
bool sequencer_is_call(const struct sequencer *sequencer, struct bytes transaction);

/* It is unknown whether the kernel has an admission check, or what the rollup has cost. Public senders are then refused. */
bool sequencer_is_blind(const struct sequencer *sequencer);

/* Orders a transaction that only moves the kernel's clock, unless it did so lately. The kernel accepts the scheme of `like`. */
void sequencer_advance_clock(struct sequencer *sequencer, const struct wallet_call *like);

const struct committee *sequencer_committee(const struct sequencer *sequencer);
uint32_t sequencer_replays(const struct sequencer *sequencer);
uint32_t sequencer_rewinds(const struct sequencer *sequencer);
namespace_t sequencer_namespace(const struct sequencer *sequencer);
struct rollup_client *sequencer_rollup(struct sequencer *sequencer);

/* The rollup's state at the last head that was read; NULL before the first. */
const struct rollup_state *sequencer_state(const struct sequencer *sequencer);

/* The state ahead of L1, and the prefix of the kernel's paths in it. */
struct ahead *sequencer_ahead(struct sequencer *sequencer);
const char *sequencer_prefix(const struct sequencer *sequencer);

bool sequencer_is_wrapped(const struct sequencer *sequencer);

/* The version of the wrapper under which a transaction runs that is ordered now; 0: none, or not known yet. */
uint32_t sequencer_wrapper(const struct sequencer *sequencer);

/* In the served state of a wrapped rollup. `wrapper` is sequencer_wrapper at the submission, or 0. */
struct guest_fate sequencer_guest_fate(const struct sequencer *sequencer,
                                       const struct receipt *receipt,
                                       uint32_t wrapper);

/* Why the rollup will apply no pre-block that is ordered now, on L1 or in the optimistic state; NULL if it will. */
const char *sequencer_closed(const struct sequencer *sequencer);
bool sequencer_is_replaced(
    const struct sequencer *sequencer); /* the rollup has replaced its committee */
bool sequencer_may_change_chain(const struct sequencer *sequencer);

/* True in the last hour before our committee is replaced, or in the second half of a shorter wait. What is ordered then might not reach L1, so nothing is admitted. */
bool sequencer_is_retiring(const struct sequencer *sequencer);

/* The rollup's address, of DA_ADDRESS_BYTES; NULL: not known yet. */
const uint8_t *sequencer_address(const struct sequencer *sequencer);
const struct chain *sequencer_chain(const struct sequencer *sequencer);
const struct digest *sequencer_early_digest(const struct sequencer *sequencer, uint64_t index);

/* For how long the finalized block has had a pre-block that this sequencer has not applied; 0: it has none. The time counts from
 * the first call that noticed it. A short lag is normal on a busy machine. */
uint64_t sequencer_lag_us(struct sequencer *sequencer);
#define SEQUENCER_LAG_US_MAX 2000000u
#define SEQUENCER_LAG_TEXT   "the rollup's finalized block is ahead of this sequencer's state"

struct sequencer_status {
    const char *unready;    /* why it is not ready; NULL: it is */
    const uint8_t *address; /* of the rollup, DA_ADDRESS_BYTES; NULL: not known yet */
    bool rollup_up;
    bool consensus_up;
    uint32_t refusing_members;
    bool is_lagging; /* its state, for longer than SEQUENCER_LAG_US_MAX */
    int32_t level;
    double level_seconds; /* measured time between levels */
    uint64_t accepted;
    uint64_t applied;
    uint64_t finalized;
    uint64_t tip;           /* last certified pre-block seen */
    uint64_t lag;           /* pre-blocks seen and not applied by the rollup */
    uint64_t backlog_bytes; /* what they still have to put on L1 */
    uint64_t drain_levels;  /* levels that takes */
    double drain_seconds;
    double inbox_bytes_per_second;     /* what the batching keys carry */
    double consensus_bytes_per_second; /* what arrived lately */
    uint64_t epoch;                    /* of the pre-block after the tip */
    uint64_t bridge_items;             /* in the log at the head */
    double balance_tez;                /* balance_least */
    uint8_t mode;                      /* enum config_mode of the rollup */
    uint64_t checks[CHECK_RESULTS];
    struct halt halt;
    struct posting_figures posting;
    struct ahead_figures ahead;
    struct backpressure_figures backpressure;
    struct wakeups_figures wakeups;
    struct rollup_health health;
    struct rollup_monitor_figures monitor;
    struct rollup_constants_figures constants;
    struct rollup_protocol_figures protocol;
};
void sequencer_get_status(struct sequencer *sequencer, struct sequencer_status *ret_status);

#endif
