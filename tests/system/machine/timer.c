/* The simulated time, and the binary heap of timers that advances it. */
#include <stdlib.h>

#include "tests/system/machine/task.h"

/* More timers than this at one instant set each other for ever. */
#define FIRINGS_AT_ONCE_MAX 10000000u

struct slot {
    uint64_t time;
    uint64_t sequence;
    struct sim_timer *timer;
};

struct delayed_call {
    struct sim_timer timer;
    sim_callback *callback;
    void *argument;
};

static struct slot *heap; /* from index 1 on */
static size_t count;
static size_t capacity;
static uint64_t sequence;
static uint64_t now;
static uint64_t firings_at_once;

uint64_t sim_now(void)
{
    return now;
}

static bool is_earlier(const struct slot *a, const struct slot *b)
{
    return a->time != b->time ? a->time < b->time : a->sequence < b->sequence;
}

static void place(size_t position, struct slot slot)
{
    heap[position] = slot;
    slot.timer->position = position;
}

/* Puts `slot` into the heap, whose entry at `position` is free. */
static void settle(size_t position, struct slot slot)
{
    for (; position > 1 && is_earlier(&slot, &heap[position / 2]); position /= 2)
        place(position, heap[position / 2]);
    for (size_t child; (child = 2 * position) <= count; position = child) {
        if (child < count && is_earlier(&heap[child + 1], &heap[child])) child++;
        if (!is_earlier(&heap[child], &slot)) break;
        place(position, heap[child]);
    }
    place(position, slot);
}

static void cancel(struct sim_timer *timer)
{
    const size_t position = timer->position;

    if (position == 0) return;
    timer->position = 0;
    const struct slot last = heap[count--];
    if (position <= count) settle(position, last);
}

void sim_timer_set(struct sim_timer *timer, uint64_t time)
{
    if (time == SIM_NEVER) {
        cancel(timer);
        return;
    }
    if (count + 1 >= capacity) {
        capacity = u64_max(2 * capacity, 256);
        heap = reallocarray(heap, capacity, sizeof *heap);
        CHECK(heap != NULL);
    }
    settle(timer->position != 0 ? timer->position : ++count,
           (struct slot){u64_max(time, now), sequence++, timer});
}

bool timer_fire_next(void)
{
    if (count == 0) return false;
    const struct slot next = heap[1];

    firings_at_once = next.time == now ? firings_at_once + 1 : 0;
    if (firings_at_once > FIRINGS_AT_ONCE_MAX) sim_fail("livelock: the time does not advance");
    now = next.time;
    sim_hash_add(&now, sizeof now);
    cancel(next.timer);
    next.timer->callback(next.timer->argument);
    return true;
}

static void run_delayed_call(void *argument)
{
    const struct delayed_call call = *(struct delayed_call *)argument;

    free(argument);
    call.callback(call.argument);
}

void sim_after(uint64_t delay, sim_callback *callback, void *argument)
{
    struct delayed_call *call = sim_allocate(sizeof *call);

    *call = (struct delayed_call){{run_delayed_call, call, 0}, callback, argument};
    sim_timer_set(&call->timer, now + delay);
}
