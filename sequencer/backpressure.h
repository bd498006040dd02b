/* A sequencer's side of backpressure (common/rollup/pressure.h): measures the backlog, and refuses submissions before they reach a member.
 *
 * A forwarded transaction is reserved against the limit until pre-blocks of that size arrive. The member's answer may come
 * earlier than the pre-block, so only a refusal releases the reservation.
 *
 * A wrapped rollup's backlog is also limited in runs of its guest, of which an L1 level has 1,000. The optimistic state shows what
 * L1 has yet to do. A message that has not run there counts as one run.
 *
 * A transaction that pays the operator nothing also counts against its remote sender's share of the fee budget (shares.h). */
#ifndef SEQUENCER_BACKPRESSURE_H
#define SEQUENCER_BACKPRESSURE_H

#include "common/rollup/rollup.h"
#include "common/tezos/tezos.h"
#include "sequencer/source/source.h"
#include "sequencer/spending.h"

/* As `budget_tez`: the default budget, which never refuses a transaction that pays. */
#define BACKPRESSURE_AUTO     UINT32_MAX
#define BACKPRESSURE_AUTO_TEZ 50u

struct backpressure;
struct rollup_state;

struct backpressure *backpressure_new(const struct pressure_options *options); /* never NULL */

/* Counts these earlier fees, and from now on keeps all in that file. `path` outlives it. */
void backpressure_keep_fees(struct backpressure *backpressure,
                            const struct spending *earlier,
                            const char *path);

void backpressure_close(struct backpressure *backpressure);

/* `messages`: that it gives a guest. */
void backpressure_note_preblock(struct backpressure *backpressure,
                                const struct preblock *header,
                                uint64_t messages);

/* In place of that, for a pre-block that is no backlog. */
void backpressure_skip_preblock(struct backpressure *backpressure, uint64_t index);

/* `fees_tez`: of everything that this sequencer has posted. */
void backpressure_note_state(struct backpressure *backpressure,
                             const struct rollup_state *state,
                             struct tezos_slots slots,
                             struct tezos_inbox inbox,
                             double fees_tez);

struct backpressure_load {
    size_t bytes;
    struct sender sender;
    bool is_paid;  /* by the kernel's fees, or the sequencer's own */
    bool is_stale; /* the rollup node is down or behind L1 */

    /* All zeros unless the kernel is wrapped. */
    uint32_t messages;         /* of the transaction */
    uint64_t ordered_messages; /* that the optimistic state lacks */
    uint64_t runs; /* by which L1 is behind that state; a level's work counts as a level's runs */
};

/* Whether a fee of so many mutez pays for posting these bytes. */
bool backpressure_is_covered(const struct backpressure *backpressure, uint64_t fee, size_t bytes);

/* What an admitted transaction has taken. Zeros: nothing. */
struct reservation {
    size_t bytes;
    uint32_t messages;
    uint64_t share_cost;
    struct rate_address address;
};

/* Sets the reservation if it admits the transaction. Give that back if no member takes it. */
struct verdict backpressure_judge(struct backpressure *backpressure,
                                  struct reservation *ret_reservation,
                                  const struct backpressure_load *load);
void backpressure_give_back(struct backpressure *backpressure,
                            const struct reservation *reservation);

struct backpressure_figures {
    struct pressure_view view;
    const char *unready; /* pressure_unready */
    uint64_t refused_backlog;
    uint64_t refused_budget;
    uint64_t refused_share;
};

/* `has_fees`: the kernel's fees cover every call, so that the default budget is not shown. */
struct backpressure_figures backpressure_figures(const struct backpressure *backpressure,
                                                 bool has_fees);

#endif
