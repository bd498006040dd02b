/* The rollup's state ahead of L1: the kernel runs natively on each certified pre-block as it arrives, from the state
 * that the rollup had at some head. Headers are written into its storage, and pages are inbox messages. An application sees nothing
 * of L1 (docs/spec/kernel.md), so this is the state that the rollup will have.
 *
 *     rollup's storage at a head -> machine -> pre-block -> view -> pre-block -> view ..
 *
 * Readers see the view: the state after the last pre-block that was applied whole.
 *
 * With a bridge, a pre-block waits until the items that it orders are given, too. Items that L1 has forced lie before
 * pre-blocks that are applied here already: the machine goes back to a copy from before the finalized block, and gets them
 * again. Readers keep the old view until it is as far as it was.
 *
 * Whether another kernel is ripe depends on L1. So none is announced here, and a handover that names one waits until a
 * finalized block has applied it: optimistic_upgrade.
 *
 * The kernel runs on another thread (stepper.h). guest.h has what differs for a wrapped kernel. */
#ifndef SEQUENCER_AHEAD_OPTIMISTIC_H
#define SEQUENCER_AHEAD_OPTIMISTIC_H

#include "sequencer/ahead/guest.h"
#include "sequencer/ahead/marks.h"
#include "sequencer/ahead/verified.h"
#include "sequencer/plan/plan.h"
#include "sequencer/rollup/rollup.h"

struct durable;
struct engine;
struct event_base;
struct optimistic;

/* Pre-blocks that may wait for the machine. */
#define OPTIMISTIC_QUEUE_MAX   16u

#define OPTIMISTIC_KERNEL_PATH "/kernel/boot.wasm"

/* L1 could not load a new kernel, and has put the one before back. */
#define OPTIMISTIC_FALLBACK_PATH "/readonly/kernel/env/upgrade_error"

struct optimistic_options {
    struct event_base *base;
    struct engine *engine;
    const struct rollup_view *rollup; /* for L1's time; NULL: no pre-block waits for its date */
    const char *prefix;               /* of what the kernel keeps of the network */
    uint8_t address[DA_ADDRESS_BYTES];
    const struct durable
        *saved_base; /* with a saved view, its optimistic_base; read by the open only */

    struct runner *runner;
    struct verified *verified; /* NULL: the kernel verifies all signatures */
    bool is_wrapped;
    struct preimages *preimages; /* for the guest, or NULL */

    /* From the loop, when a pre-block was applied and there is room again. */
    void (*on_applied)(void *context, uint64_t index);

    /* The kernel did not do with a pre-block what it must; the machine stops. */
    void (*on_failed)(void *context, const char *reason);

    /* Optional. Before and after a series of runs of one kernel that is not wrapped, with its storage; and when the view may be
     * new. A rewind or the close can leave out `after_run`, and then those runs have no effect. `before_run` returns
     * what reports_ask did. */
    bool (*before_run)(void *context, struct durable *durable);
    void (*after_run)(void *context, struct durable *durable);
    void (*on_view)(void *context);
    void *context;
};

/* True for the storage of a rollup whose kernel has run. */
bool optimistic_is_installed(const struct durable *durable, const char *prefix);

/* A machine over `durable`, which it takes: the storage of a rollup. Never NULL. */
struct optimistic *optimistic_open(const struct optimistic_options *options,
                                   struct durable *durable);
void optimistic_close(struct optimistic *optimistic); /* NULL is fine */

/* The pre-block after the last one given (checked); takes it. The caller answers for its certificate. */
void optimistic_add(struct optimistic *optimistic, struct da_preblock *preblock);

/* L1's time has advanced, so a pre-block that waits for its date may run. */
void optimistic_take_head(struct optimistic *optimistic);

bool optimistic_is_full(const struct optimistic *optimistic);
bool optimistic_is_idle(
    const struct optimistic *optimistic); /* it has done all that it was given */

/* From on_failed: the host could not run the kernel, which says nothing about the state or the pre-blocks. */
bool optimistic_is_broken(const struct optimistic *optimistic);

/* Last pre-block applied whole, and the state after it; the tree is alive until the loop goes on. */
uint64_t optimistic_index(const struct optimistic *optimistic);
const struct durable *optimistic_view(const struct optimistic *optimistic);

/* False while that tree must not be shown: a guest is still inside the pre-block at which it was copied, or is closed. */
bool optimistic_has_view(const struct optimistic *optimistic);

/* All zeros unless the kernel is wrapped. */
const struct guest *optimistic_guest(const struct optimistic *optimistic);

/* The pre-block after the view needs a kernel, bridge items or a time that L1 has not shown yet. */
bool optimistic_waits_for_l1(const struct optimistic *optimistic);

/* The kernel runs, or a guest waits for its code or for a preimage. */
bool optimistic_is_in_kernel(const struct optimistic *optimistic);

/* The handover that waits for another kernel; 0: none. */
uint64_t optimistic_border(const struct optimistic *optimistic);

/* Lets that handover do what it did on L1, as the state `later` shows it (border.h). False if that is not possible. */
bool optimistic_upgrade(struct optimistic *optimistic, const struct durable *later);

/* The state that a rewind starts from; NULL without a bridge. */
const struct durable *optimistic_base(const struct optimistic *optimistic);

/* The lists of the bridge: how long they are here, and how much of them is applied. */
struct rollup_log optimistic_log(const struct optimistic *optimistic);
struct rollup_log optimistic_log_done(const struct optimistic *optimistic);

/* More of them. True when the machine went back: it wants the pre-blocks after optimistic_given again. */
bool optimistic_add_log(struct optimistic *optimistic, const struct durable *news);
uint64_t optimistic_given(const struct optimistic *optimistic);

/* The pre-block whose pages the kernel is being given; NULL: none. */
const struct da_preblock *optimistic_current(const struct optimistic *optimistic);

/* For before_run: verified_list_offer with the calls of that pre-block. */
void optimistic_offer_calls(const struct optimistic *optimistic, struct durable *durable);

/* True until the view has what was forced; and a number that rises as long as the machine comes nearer to that. */
bool optimistic_is_redoing(const struct optimistic *optimistic);
uint64_t optimistic_progress(const struct optimistic *optimistic);

/* A finalized block has applied this pre-block, and all that was forced until then is given. */
void optimistic_finalize(struct optimistic *optimistic, uint64_t index);

/* For comparing results with a finalized block. */
struct marks *optimistic_marks(const struct optimistic *optimistic);

/* How a state of the rollup compares with what was computed here for the same index. */
enum optimistic_verdict {
    OPTIMISTIC_EQUAL,
    OPTIMISTIC_DIFFERENT,
    OPTIMISTIC_UNKNOWN, /* in the middle of a pre-block, not computed yet, or too long ago */
};
enum optimistic_verdict optimistic_compare(const struct optimistic *optimistic,
                                           const struct rollup_state *state);

#endif
