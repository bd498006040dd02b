#include "devnet/mocks/catch_up.h"

#include <event2/event.h>
#include <stdlib.h>

#include "common/clock.h"

static const struct timeval poll_time = {.tv_usec = 2000};

#define FIRST_FINAL_LEVEL (ROLLUP_ORIGINATION_LEVEL + 1 + ROLLUP_FINALITY)

/* A sequencer that cannot run the kernel must not keep the history from L1. */
#define STATE_WAIT_US 30000000u

/* A level comes without a post after this time, because the kernel or the poster may need one to go on. */
#define POST_WAIT_US 100000u

/* After so many levels without a further pre-block, the kernel will not apply the history. The largest one needs about 110. */
#define STALL_LEVELS 150

struct catch_up {
    struct local_rollup *rollup;
    struct rollup_node *node;
    struct sequencer *sequencer;
    struct event *poll;
    uint64_t began_ms; /* by the network's clock */
    uint64_t began_us;
    uint64_t last; /* of the history, as far as it has come */
    bool has_copied;
    uint64_t ticked_us;
    uint64_t applied;       /* by the rollup, */
    int32_t progress_level; /* since this level */
};

static void tick(struct catch_up *catch_up)
{
    catch_up->ticked_us = clock_now_us();
    local_rollup_tick(catch_up->rollup);
}

static bool is_replayed(const struct catch_up *catch_up)
{
    const struct ahead *ahead = sequencer_ahead(catch_up->sequencer);
    const char *reason;

    return ahead_state(ahead, &reason) == NULL || ahead_waits_for_l1(ahead) ||
           ahead_has_applied(ahead, catch_up->last);
}

/* Step 4, at a head that the sequencer has read. False when it is over. */
static bool post_history(struct catch_up *catch_up, const struct rollup_state *state)
{
    if (state->applied != catch_up->applied || !is_replayed(catch_up))
        catch_up->progress_level = state->level;
    catch_up->applied = state->applied;
    if (state->finalized >= catch_up->last ||
        state->level - catch_up->progress_level > STALL_LEVELS)
        return false;
    if (is_replayed(catch_up) &&
        (state->applied >= catch_up->last ||
         batcher_messages_waiting(rollup_node_batcher(catch_up->node)) > 0 ||
         clock_now_us() - catch_up->ticked_us > POST_WAIT_US))
        tick(catch_up);
    return true;
}

/* False when nothing is left to do. */
static bool step(struct catch_up *catch_up)
{
    const struct rollup_state *state = sequencer_state(catch_up->sequencer);
    const int32_t head = rollup_node_head(catch_up->node)->level;
    const char *reason;

    catch_up->has_copied |= ahead_state(sequencer_ahead(catch_up->sequencer), &reason) != NULL ||
                            clock_now_us() - catch_up->began_us > STATE_WAIT_US;
    rollup_node_hold_messages(catch_up->node, !catch_up->has_copied);
    if (rollup_node_blocks_late(catch_up->node) > 0) return true;
    if (head < FIRST_FINAL_LEVEL) tick(catch_up);
    if (head < FIRST_FINAL_LEVEL || !catch_up->has_copied) return true;
    return state != NULL && (state->level != head || post_history(catch_up, state));
}

static void on_poll(evutil_socket_t fd, short what, void *context)
{
    struct catch_up *catch_up = context;
    const bool goes_on = step(catch_up);

    (void)fd;
    (void)what;
    rollup_node_hold_skips(catch_up->node, goes_on);
    if (goes_on) event_add(catch_up->poll, &poll_time);
}

static bool is_history(void *context, const struct preblock *header)
{
    struct catch_up *catch_up = context;

    if (header->timestamp > catch_up->began_ms) return false;
    catch_up->last = u64_max(catch_up->last, header->index);
    if (!event_pending(catch_up->poll, EV_TIMEOUT, NULL)) event_add(catch_up->poll, &poll_time);
    return true;
}

struct catch_up *catch_up_open(struct event_base *base,
                               struct local_rollup *rollup,
                               struct sequencer_options *options)
{
    struct catch_up *catch_up = calloc(1, sizeof *catch_up);

    CHECK(catch_up != NULL);
    catch_up->rollup = rollup;
    catch_up->node = local_rollup_node(rollup);
    catch_up->began_ms = clock_wall_ms();
    catch_up->began_us = clock_now_us();
    catch_up->poll = evtimer_new(base, on_poll, catch_up);
    CHECK(catch_up->poll != NULL);
    options->is_history = is_history;
    options->history_context = catch_up;
    return catch_up;
}

void catch_up_start(struct catch_up *catch_up, struct sequencer *sequencer)
{
    catch_up->sequencer = sequencer;
    event_active(catch_up->poll, EV_TIMEOUT, 0);
}

void catch_up_close(struct catch_up *catch_up)
{
    if (catch_up == NULL) return;
    event_free(catch_up->poll);
    free(catch_up);
}
