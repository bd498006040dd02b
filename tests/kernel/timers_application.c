/* The application of test_timers.c. A transaction, a deposit's receiver and a timer's bytes are all scripts (timers_script.h). */
#include "rollup-kernel/application/timers.h"
#include "rollup-kernel/kernel/host.h"
#include "tests/kernel/timers_script.h"

/* NOLINTNEXTLINE(performance-no-int-to-ptr) */
static const volatile uint8_t *const outside = (const uint8_t *)(uintptr_t)0xf0000000;

static void note(uint64_t number)
{
    state_put_u64("trace", NO_KEY, script_mix(state_get_u64("trace", NO_KEY), number));
}

static void run(struct bytes script, uint64_t base, uint64_t now)
{
    struct reader reader = reader_make(script.data, script.len);

    note(now);
    dsn_emit("ran");
    while (reader.left > 0) {
        const uint8_t operation = reader_u8(&reader), number = reader_u8(&reader);
        const uint64_t time = base + number - SCRIPT_NOW;

        if (operation == SCRIPT_SET) {
            const struct bytes inner = reader_view(&reader, reader_u8(&reader));
            note(dsn_timer_set(time, inner.data, (uint32_t)inner.len));
        }
        if (operation == SCRIPT_REPEAT)
            note(dsn_timer_set(time, script.data, (uint32_t)script.len));
        if (operation == SCRIPT_CANCEL) note(dsn_timer_cancel(number));
        if (operation == SCRIPT_SPILL) state_append("spilled", NO_KEY, &number, 1);
        dsn_require(operation != SCRIPT_FAIL, "on purpose");
        CHECK(operation != SCRIPT_CHECK);
        if (operation == SCRIPT_TRAP) note(*outside);
        for (volatile bool loops = operation == SCRIPT_LOOP; loops;)
            continue;
    }
}

static void apply(struct bytes transaction, const struct application_context *context)
{
    run(transaction, context->preblock->timestamp, context->preblock->timestamp);
}

static void deposit(struct bytes receiver,
                    uint64_t mutez,
                    const struct application_context *context)
{
    (void)mutez;
    apply(receiver, context);
}

static void timer(const struct dsn_timer *due, const struct application_context *context)
{
    note(due->id);
    note(due->time);
    run(due->data, due->time, context->preblock->timestamp);
}

const struct application application = {.apply = apply, .deposit = deposit, .timer = timer};

#ifdef __wasm__
/* budget.h */
static uint64_t read_limit(uint32_t offset)
{
    uint64_t limit = UINT64_C(4000000000);

    store_read(SCRIPT_LIMITS_PATH, sizeof SCRIPT_LIMITS_PATH - 1, offset, &limit, sizeof limit);
    return limit;
}

uint64_t budget_of_test(void)
{
    return read_limit(0);
}

uint64_t level_of_test(void)
{
    return read_limit(sizeof(uint64_t));
}
#endif
