/* What a submission to a wrapped rollup costs, whether its guest can take it, and what has become of it. */
#include "sequencer/internal.h"

/* The work of a message is known only once it has run, and a short one can take the guest seconds. */
#define GUEST_DELAY_US_MAX 2000000u
#define GUEST_RETRY_MS     1000u

/* WORK_LEVEL_MAX of rollup-kernel/kernel/work.h: the steps after which an L1 level starts no further run. */
#define LEVEL_WORK UINT64_C(64000000000)

/* All zeros while no state is served. */
static struct wrapped_progress served_progress(const struct sequencer *sequencer)
{
    const char *reason;
    const struct durable *state = ahead_state(sequencer->ahead, &reason);

    return state == NULL ? (struct wrapped_progress){0} : guest_progress(state);
}

uint32_t sequencer_wrapper(const struct sequencer *sequencer)
{
    if (!sequencer->rollup.is_wrapped) return 0;
    return (uint32_t)u64_max(served_progress(sequencer).options.version,
                             sequencer->rollup.state.wrapper);
}

static bool is_on_l1(const struct sequencer *sequencer, uint32_t wrapper)
{
    return sequencer->rollup.state.wrapper == wrapper ||
           sequencer->rollup.state.final_wrapper == wrapper;
}

/* On L1 a wrapper queues pre-blocks ahead of its guest, so it can get some that follow its replacement. Version 1 splits lists over
 * levels and knows no prefix, and version 2 drops long lists. L1's state would then differ from the optimistic one. */
static bool waits_for_upgrade(const struct sequencer *sequencer, struct bytes transaction)
{
    const uint32_t wrapper = sequencer_wrapper(sequencer);

    if (wrapper > 1 && is_on_l1(sequencer, 1))
        return wrapped_split(transaction, wrapper).list.len > 0;
    return wrapper > 2 && is_on_l1(sequencer, 2) &&
           submission_messages(transaction, wrapper) > submission_messages_max(2);
}

struct verdict sequencer_judge_for_guest(const struct sequencer *sequencer,
                                         struct bytes transaction)
{
    struct error_line error;

    if (waits_for_upgrade(sequencer, transaction))
        return (struct verdict){
            VERDICT_GUEST, GUEST_RETRY_MS,
            "this list of messages must wait until the wrapper's upgrade is final on L1"};
    if (submission_check_for_guest(transaction, sequencer_wrapper(sequencer), &error) != OK)
        return verdict_make(VERDICT_INVALID, 0, "%s", error.text);
    if (ahead_guest_delay_us(sequencer->ahead) > GUEST_DELAY_US_MAX)
        return (struct verdict){VERDICT_GUEST, GUEST_RETRY_MS,
                                "the rollup's kernel is behind the ordered transactions"};
    return VERDICT_ADMITTED;
}

struct backpressure_load sequencer_guest_load(const struct sequencer *sequencer,
                                              struct bytes transaction)
{
    if (!sequencer->rollup.is_wrapped) return (struct backpressure_load){0};
    const struct rollup_state *l1 = &sequencer->rollup.state;
    const struct wrapped_progress progress = served_progress(sequencer);
    const uint64_t index = ahead_figures(sequencer->ahead).optimistic;
    struct backpressure_load load = {
        .messages = submission_messages(transaction, sequencer_wrapper(sequencer))};

    if (progress.magic == 0) return load;
    load.ordered_messages = guest_inputs_messages_after(sequencer->guest_inputs, index);
    /* L1 owes nothing once it has finished the same pre-block, so no difference of the totals can refuse for ever. */
    if (index > l1->applied)
        load.runs =
            u64_max(u64_minus(progress.runs, l1->guest_runs),
                    u64_minus(progress.work, l1->guest_work) / (LEVEL_WORK / PVM_REBOOTS_MAX));
    return load;
}

/* A wrapper installs no earlier version, so that of a state holds for the pre-blocks after it. */
uint32_t sequencer_least_wrapper(const struct sequencer *sequencer, uint64_t index)
{
    const struct rollup_state *l1 = &sequencer->rollup.state;
    const bool is_after_served = index > ahead_figures(sequencer->ahead).optimistic;

    return (uint32_t)u64_max(is_after_served ? served_progress(sequencer).options.version : 0,
                             index > l1->accepted ? l1->wrapper : 0);
}

struct guest_fate sequencer_guest_fate(const struct sequencer *sequencer,
                                       const struct receipt *receipt,
                                       uint32_t wrapper)
{
    const struct guest_inputs *inputs = sequencer->guest_inputs;
    struct wrapped_unread place;
    const char *reason;

    if (!ahead_has_applied(sequencer->ahead, receipt->index) ||
        !guest_inputs_find(&place, inputs, receipt->index, receipt->position))
        return (struct guest_fate){0};
    const uint32_t least = guest_inputs_wrapper(inputs, place.index);

    /* A transaction that was checked at its submission is no such list. After version 2, a later one may have taken it. */
    if (wrapper == 0 && guest_inputs_is_refused(inputs, place.index, receipt->position))
        return least >= 3 ? (struct guest_fate){.has_read = GUEST_NO, .is_dropped = GUEST_YES}
                          : (struct guest_fate){0};
    return guest_find_fate(ahead_state(sequencer->ahead, &reason), &place,
                           (uint32_t)u64_max(wrapper, least));
}
