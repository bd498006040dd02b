/* The application of game.py. The first score opens a round, and the highest score within ROUND_MS wins it. */
#include "rollup-kernel/application/timers.h"

#define ROUND_MS 2000u

static void play(struct bytes action, const struct application_context *context)
{
    const uint64_t round = dsn_take_number(&action, 0);
    const uint64_t score = dsn_take_number(&action, 0);

    dsn_require(state_size("winner", KEY(round)) == 0, "the round has ended");
    if (state_size("best", KEY(round)) == 0)
        dsn_timer_set(context->preblock->timestamp + ROUND_MS, &round, sizeof round);
    state_put_u64("best", KEY(round), u64_max(score, state_get_u64("best", KEY(round))));
}

static void call(const struct dsn_call *call, const struct application_context *context)
{
    play(call->action, context);
}

static void timer(const struct dsn_timer *due, const struct application_context *context)
{
    const uint64_t best = state_get_u64("best", due->data);

    (void)context;
    state_put_u64("winner", due->data, best);
    dsn_emit("won");
    dsn_emit_number("score", best);
}

const struct application application = {.apply = play, .call = call, .timer = timer};
