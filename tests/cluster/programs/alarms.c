/* An application for node/dev_timers.py, which makes other kernels of it by replacing the word "first".
 *
 *   wake MS    sets a timer that emits one event
 *   fail MS    sets a timer that fails
 *   chain MS   sets a timer that continues in later pre-blocks, and fails in the fourth
 *   chat       emits a long event, and 20 short ones */
#include "rollup-kernel/application/timers.h"

#define SPACES       500u
#define CHAIN_TIMERS 4u

static const volatile char edition[] = "the first edition";

static void emit_edition(const char *event, uint32_t spaces)
{
    uint8_t text[SPACES + sizeof edition];

    memset(text, ' ', spaces);
    for (uint32_t i = 0; i < sizeof edition; i++)
        text[spaces + i] = (uint8_t)edition[i];
    dsn_emit(event);
    dsn_emit_text("by", text, spaces + sizeof edition - 1);
}

static void call(const struct dsn_call *given, const struct application_context *context)
{
    struct bytes words = given->action;

    if (dsn_take(&words, "chat")) {
        emit_edition("said", SPACES);
        for (uint32_t i = 0; i < 20; i++)
            dsn_emit("heard");
        return;
    }
    if (dsn_take(&words, "chain")) {
        const uint8_t left[2] = {false, CHAIN_TIMERS - 1};

        dsn_timer_set(context->preblock->timestamp + dsn_take_number(&words, 0), left, sizeof left);
        return;
    }
    const bool succeeds = dsn_take(&words, "wake");

    dsn_require(succeeds || dsn_take(&words, "fail"), "expected wake, fail, chain or chat");
    dsn_timer_set(context->preblock->timestamp + dsn_take_number(&words, 0), &succeeds,
                  sizeof succeeds);
}

static void ring(const struct dsn_timer *timer, const struct application_context *context)
{
    (void)context;
    if (timer->data.len == 2 && timer->data.data[1] > 0) {
        const uint8_t left[2] = {false, (uint8_t)(timer->data.data[1] - 1)};

        dsn_timer_set(timer->time, left, sizeof left);
        return;
    }
    dsn_require(timer->data.data[0], "it was meant to");
    emit_edition("rang", 0);
    dsn_emit_number("timer", timer->id);
}

const struct application application = {.call = call, .timer = ring};
