/* The optimistic state: runs the rollup's kernel on certified pre-blocks before L1 has them, and compares the result with
 * the rollup at each head. With own members it need not wait for the certificate (early.c).
 * docs/operate/sequencer.md#the-data-directory. */
#ifndef SEQUENCER_AHEAD_AHEAD_H
#define SEQUENCER_AHEAD_AHEAD_H

#include "sequencer/ahead/guest.h"
#include "sequencer/ahead/query.h"
#include "sequencer/calls/calls.h"
#include "sequencer/chain/chain.h"
#include "sequencer/outcomes/outcomes.h"
#include "sequencer/source/source.h"

struct ahead;

#define AHEAD_NOT_FINAL_TEXT "the rollup's first block is not final yet"

/* The pointers outlive it. */
struct ahead_options {
    struct event_base *base;
    const struct rollup_view *rollup;
    struct chain *chain;
    struct consensus *consensus;
    const struct committee *committee; /* the network's first */
    namespace_t namespace;
    struct url rollup_node; /* to copy the state from */
    const struct tls_roots *rollup_node_tls;
    struct config_list kernel_state; /* paths of a custom kernel */
    const char *kernel_cache;        /* directory of compiled kernels, or NULL */
    bool kernel_is_pinned;           /* only those and the built-in kernel may run */
    struct preimages *preimages;     /* that a guest reveals, or NULL */
    const char *state_directory;     /* NULL: the state is not saved */
    const char *copy_directory;      /* the same for an unfinished copy */
    const char *outcome_directory;   /* NULL: outcomes are kept in memory */
    const char *calls_directory;     /* the same for spent calls */
    uint64_t outcome_bytes_max;
    bool rebuilds; /* the outcomes that it lacks */

    /* The consensus' own members, whose pre-blocks are executed before their certificates. `on_early` sees each of those. */
    struct config_list own_urls;
    void (*on_early)(void *context, const struct da_preblock *preblock);
    void *context;
};

struct ahead *ahead_open(const struct ahead_options *options); /* never NULL */

/* After the rollup's client is closed. Saves the state and waits for that. */
void ahead_close(struct ahead *ahead);

/* The view has a new state. Compares with it, or starts to resume or copy a state. */
void ahead_take_head(struct ahead *ahead);

/* The view has no state any more. Stops the machine until the next ahead_take_head. */
void ahead_suspend(struct ahead *ahead);

/* At a head whose rollup follows another committee, and may follow ours next. Compiles its kernel. */
void ahead_prepare(struct ahead *ahead, const struct rollup_state *head);

/* For each certified pre-block of any stream. False with a line if another one was executed in its place. No state is served
 * after that, and the program must stop. */
bool ahead_note_certified(struct ahead *ahead,
                          const struct da_preblock *preblock,
                          struct error_line *error);

/* True while the machine has a pre-block whose certificate has not come. The digest is NULL for any other pre-block. */
bool ahead_is_uncertified(const struct ahead *ahead);
const struct digest *ahead_early_digest(const struct ahead *ahead, uint64_t index);

/* As chain_age_us, but the age of an own member's pre-block counts from when the machine got it. */
uint64_t ahead_age_us(const struct ahead *ahead, uint64_t index);

/* Not NULL if a guest has ended our chain in the optimistic state. L1 will do the same once it has those pre-blocks. */
const char *ahead_closed(const struct ahead *ahead);

/* For how long the guest's next pre-block has waited; 0 without a guest. */
uint64_t ahead_guest_delay_us(const struct ahead *ahead);

/* NULL while no state is served; `*ret_reason` then says why. */
const struct durable *ahead_state(const struct ahead *ahead, const char **ret_reason);

/* True if a state is served that has this pre-block, and every forced item that is known. */
bool ahead_has_applied(const struct ahead *ahead, uint64_t index);

/* These need a served state: its last pre-block, and optimistic_waits_for_l1. */
uint64_t ahead_executed(const struct ahead *ahead);
bool ahead_waits_for_l1(const struct ahead *ahead);

/* The state lacks more of the known pre-blocks than load explains, as during a replay. */
bool ahead_is_catching_up(const struct ahead *ahead);

/* NULL while no state is served, or if its kernel reports no outcomes. Otherwise the view has a store. */
const struct outcome_features *ahead_features(const struct ahead *ahead);
struct outcomes_view ahead_outcomes(const struct ahead *ahead);

/* Dry runs and statuses cost their sender nothing. They have their own threads, so that no outcome waits for them. */
enum ahead_purpose { AHEAD_FOR_ADMISSION, AHEAD_FOR_READER };

/* On the served state. NULL as above, and as for query_open. */
struct query *ahead_query(struct ahead *ahead,
                          enum ahead_purpose purpose,
                          uint32_t client,
                          struct bytes transaction);

/* Ends the jobs of all queries, which must then be closed before ahead_close. */
void ahead_cancel_queries(struct ahead *ahead);

/* The time by which calls are checked: committee_clock_read. */
uint64_t ahead_time_ms(const struct ahead *ahead);

/* Of the served state's kernel. The time is 0 if it has no timer, or runs none. */
bool ahead_runs_timers(const struct ahead *ahead);
uint64_t ahead_earliest_timer(const struct ahead *ahead);

struct in_flight *ahead_in_flight(const struct ahead *ahead);

/* These need features. They are call_tracker_find, _find_id and _judge, on the served state. */
bool ahead_find_call(struct outcome_row *ret_row, const struct ahead *ahead, struct bytes call);
bool ahead_find_outcome(struct outcome_row *ret_row,
                        const struct ahead *ahead,
                        const struct outcome_id *id);
enum call_fate ahead_judge_call(struct ahead *ahead,
                                struct bytes call,
                                const struct call_probe *probe);

/* `on_progress` is called when the state, the outcomes or finality may have changed. It must not close anything. NULL: nobody. */
void ahead_watch(struct ahead *ahead, void (*on_progress)(void *context), void *context);

struct ahead_figures {
    uint64_t optimistic;     /* last pre-block of the served state; 0: none */
    uint64_t verified;       /* last one for which a finalized block has the same results */
    uint64_t bridge_waiting; /* items of the bridge's log that it has not applied */
    uint64_t divergences;
    uint64_t rewinds;
    uint64_t dropped_transactions; /* by a wrapper */
    uint64_t dropped_l1_messages;
    uint64_t early_preblocks; /* executed before their certificates */
    uint64_t state_copies;
    struct rollup_copy_progress copy; /* zeros unless one is unfinished */
    uint64_t copy_keys_saved;
    const char
        *final_check;    /* what the last final pre-block rests on; NULL: none was compared yet */
    const char *unready; /* why results cannot be trusted or stored; NULL: they can */
    double saved_index;  /* -1: no state is on disk */
};
struct ahead_figures ahead_figures(const struct ahead *ahead);

#endif
