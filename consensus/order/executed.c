#include "consensus/order/executed.h"

static bool is_done(const struct executed_run *run, uint64_t number)
{
    const uint64_t bit = number % EXECUTED_WINDOW;

    return (run->done[bit / 64] >> (bit % 64)) & 1;
}

static void set_done(struct executed_run *run, uint64_t number, bool done)
{
    const uint64_t bit = number % EXECUTED_WINDOW;
    const uint64_t mask = (uint64_t)1 << (bit % 64);

    if (done)
        run->done[bit / 64] |= mask;
    else
        run->done[bit / 64] &= ~mask;
}

/* The run that the number belongs to; NULL: it is closed, or there is none. */
static const struct executed_run *run_of(const struct executed *executed, uint64_t number)
{
    for (uint32_t i = executed->runs_count; i > 0; i--) {
        if (number >= executed->runs[i - 1].from) return &executed->runs[i - 1];
    }
    return NULL;
}

bool executed_is_open(const struct executed *executed, uint64_t number)
{
    const struct executed_run *run = run_of(executed, number);

    CHECK(number > 0);
    if (run == NULL) return executed->runs_count == 0;
    if (number > run->top) return true;
    return run->top - number < EXECUTED_WINDOW && !is_done(run, number);
}

static bool is_jump(uint64_t top, uint64_t number)
{
    return number > top && number - top > EXECUTED_WINDOW;
}

/* In its place among the others: the lives of an author need not come to be ordered one after the other. */
static void begin_run(struct executed *executed, uint64_t from, uint64_t top)
{
    if (executed->runs_count == EXECUTED_RUNS) {
        memmove(&executed->runs[0], &executed->runs[1],
                sizeof executed->runs - sizeof executed->runs[0]);
        executed->runs_count--;
    }
    uint32_t at = executed->runs_count++;
    for (; at > 0 && executed->runs[at - 1].from > from; at--)
        executed->runs[at] = executed->runs[at - 1];
    executed->runs[at] = (struct executed_run){.from = from, .top = top};
}

void executed_add(struct executed *executed, uint64_t number)
{
    CHECK(executed_is_open(executed, number));
    if (executed->runs_count == 0) begin_run(executed, 1, 0);
    if (is_jump(run_of(executed, number)->top, number))
        begin_run(executed, number - EXECUTED_WINDOW + 1, number);
    struct executed_run *run = &executed->runs[run_of(executed, number) - executed->runs];
    run->top = u64_max(run->top, u64_minus(number, EXECUTED_WINDOW));
    for (; run->top < number; run->top++)
        set_done(run, run->top + 1, false);
    set_done(run, number, true);
    CHECK(!executed_is_open(executed, number));
}

uint64_t executed_top(const struct executed *executed)
{
    return executed->runs_count == 0 ? 0 : executed->runs[executed->runs_count - 1].top;
}

void executed_encode(struct writer *writer, const struct executed *executed)
{
    bcs_write_length(writer, executed->runs_count);
    for (uint32_t i = 0; i < executed->runs_count; i++) {
        writer_u64(writer, executed->runs[i].from);
        writer_u64(writer, executed->runs[i].top);
        for (uint32_t j = 0; j < EXECUTED_WINDOW / 64u; j++)
            writer_u64(writer, executed->runs[i].done[j]);
    }
}

static bool runs_ascend(const struct executed *executed)
{
    for (uint32_t i = 0; i < executed->runs_count; i++) {
        const struct executed_run *run = &executed->runs[i];

        if (run->from == 0 || run->from > u64_max(run->top, 1)) return false;
        if (i > 0 && run->from <= executed->runs[i - 1].top) return false;
    }
    return true;
}

void executed_decode(struct executed *ret_executed, struct reader *reader)
{
    memset(ret_executed, 0, sizeof *ret_executed);
    ret_executed->runs_count = bcs_read_length(reader, EXECUTED_RUNS);
    for (uint32_t i = 0; i < ret_executed->runs_count; i++) {
        ret_executed->runs[i].from = reader_u64(reader);
        ret_executed->runs[i].top = reader_u64(reader);
        for (uint32_t j = 0; j < EXECUTED_WINDOW / 64u; j++)
            ret_executed->runs[i].done[j] = reader_u64(reader);
    }
    if (!runs_ascend(ret_executed)) reader_fail(reader);
}

void executed_check(const struct executed *executed)
{
    CHECK(executed->runs_count <= EXECUTED_RUNS);
    CHECK(runs_ascend(executed));
}
