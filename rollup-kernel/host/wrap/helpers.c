/* The functions that the merger generates: those of the wrapper's guest.h, the guest's bulk memory operations, and descriptors. */
#include "rollup-kernel/host/wrap/body.h"

/* A page of memory takes no ticks, but a rollup node has to map and clear it. So many of the first ones are free. */
#define PAGE_STEPS 16384u
#define PAGES_FREE 256u

static const struct {
    const char *name;
    uint8_t parameters[3];
    uint8_t count;
    uint8_t result;
} helpers[HELPERS] = {
    [HELPER_RUN] = {"run", {TYPE_I64, TYPE_I32}, 2, TYPE_I32},
    [HELPER_STEPS_LEFT] = {"steps_left", {0}, 0, TYPE_I64},
    [HELPER_SPEND] = {"spend", {TYPE_I64}, 1, TYPE_NONE},
    [HELPER_TRAP] = {"trap", {0}, 0, TYPE_NONE},
    [HELPER_EXCESS] = {"stack_excess", {0}, 0, TYPE_I32},
    [HELPER_COPY] = {"memory.copy", {TYPE_I32, TYPE_I32, TYPE_I32}, 3, TYPE_NONE},
    [HELPER_FILL] = {"memory.fill", {TYPE_I32, TYPE_I32, TYPE_I32}, 3, TYPE_NONE},
    [HELPER_GROW] = {"memory.grow", {TYPE_I32}, 1, TYPE_I32},
};

enum helper merge_find_helper(struct bytes name)
{
    enum helper helper = HELPER_RUN;

    while (helper < HELPERS && !module_name_is(name, helpers[helper].name))
        helper++;
    return helper;
}

struct module_type merge_helper_type(enum helper helper)
{
    return (struct module_type){.parameters = {helpers[helper].parameters, helpers[helper].count},
                                .result = helpers[helper].result};
}

static void leave_if_stopped(struct merge *merge)
{
    EMIT(&merge->out, OP_GLOBAL_GET, merge->steps, OP_I64_CONST, 0, OP_I64_LT_S, OP_BR_IF, 0);
}

static void emit_run(struct merge *merge)
{
    const uint64_t pages = u64_minus(merge->guest.memory.min, PAGES_FREE);
    struct emitter *out = &merge->out;

    EMIT(out, OP_LOCAL_GET, 1, OP_IF, TYPE_NONE, OP_LOCAL_GET, 1, OP_I64_EXTEND_U);
    EMIT(out, OP_I64_CONST, -(1 << ROOM_SHIFT), OP_I64_MUL, OP_GLOBAL_SET, merge->room_min, OP_END);
    EMIT(out, OP_LOCAL_GET, 0, OP_I64_CONST, (int64_t)(pages * PAGE_STEPS), OP_I64_SUB);
    EMIT(out, OP_GLOBAL_SET, merge->steps, OP_BLOCK, TYPE_NONE);
    leave_if_stopped(merge);
    if (merge->guest.start != MODULE_NONE) {
        EMIT(out, OP_CALL, merge->functions[merge->guest.start].index);
        leave_if_stopped(merge);
        EMIT(out, OP_I64_CONST, merge_room(merge), OP_GLOBAL_SET, merge->room);
    }
    EMIT(out, OP_CALL, merge->functions[merge->entry].index);
    leave_if_stopped(merge);
    EMIT(out, OP_I32_CONST, WRAPPED_RETURNED, OP_RETURN, OP_END);

    EMIT(out, OP_I32_CONST, WRAPPED_STEP_LIMIT);
    EMIT(out, OP_I64_CONST, STOP_BITS / 2, OP_GLOBAL_GET, merge->steps, OP_I64_LT_S, OP_BR_IF, 0);
    EMIT(out, OP_DROP, OP_GLOBAL_GET, merge->steps, OP_I64_CONST, STOP_BITS, OP_I64_SUB);
    EMIT(out, OP_GLOBAL_SET, merge->steps, OP_GLOBAL_GET, merge->stop);
}

static void emit_spend(struct merge *merge)
{
    leave_if_stopped(merge);
    EMIT(&merge->out, OP_GLOBAL_GET, merge->steps, OP_LOCAL_GET, 0, OP_I64_SUB);
    EMIT(&merge->out, OP_GLOBAL_SET, merge->steps);
}

static void emit_bulk(struct merge *merge, bool is_copy)
{
    enum { TO, FROM, COUNT };
    struct emitter *out = &merge->out;

    EMIT(out, OP_BLOCK, TYPE_NONE, OP_GLOBAL_GET, merge->size);
    guard_exceeds(out, TO, COUNT);
    if (is_copy) {
        EMIT(out, OP_BR_IF, 0, OP_GLOBAL_GET, merge->size);
        guard_exceeds(out, FROM, COUNT);
    }
    EMIT(out, OP_BR_IF, 0);
    guard_pay(merge, COUNT, BYTE_STEPS);
    leave_if_stopped(merge);
    EMIT(out, OP_LOCAL_GET, TO, OP_I32_CONST, GUEST_BASE, OP_I32_ADD, OP_LOCAL_GET, FROM);
    if (is_copy)
        EMIT(out, OP_I32_CONST, GUEST_BASE, OP_I32_ADD, OP_LOCAL_GET, COUNT, OP_MEMORY_COPY, 0, 0);
    else
        EMIT(out, OP_LOCAL_GET, COUNT, OP_MEMORY_FILL, 0);
    EMIT(out, OP_RETURN, OP_END);
    guard_stop(merge);
}

static void leave_if_beyond(struct merge *merge, uint32_t pages)
{
    EMIT(&merge->out, OP_LOCAL_GET, 0, OP_I32_CONST, pages);
    EMIT(&merge->out, OP_GLOBAL_GET, merge->size, OP_I32_CONST, PAGE_SHIFT, OP_I32_SHR_U);
    EMIT(&merge->out, OP_I32_SUB, OP_I32_GT_U, OP_BR_IF, 0);
}

/* The guest sees a failure only where it would on Tezos. Any other stops it. */
static void emit_grow(struct merge *merge)
{
    struct emitter *out = &merge->out;

    EMIT(out, OP_BLOCK, TYPE_NONE);
    leave_if_beyond(merge, (uint32_t)u64_min(merge->guest.memory.max, PAGES_MAX));
    EMIT(out, OP_BLOCK, TYPE_NONE);
    leave_if_beyond(merge, merge_pages_max(merge));
    guard_pay(merge, 0, PAGE_STEPS);
    leave_if_stopped(merge);
    EMIT(out, OP_LOCAL_GET, 0, OP_MEMORY_GROW, 0, OP_I32_CONST, 0, OP_I32_LT_S, OP_BR_IF, 0);
    EMIT(out, OP_GLOBAL_GET, merge->size, OP_I32_CONST, PAGE_SHIFT, OP_I32_SHR_U);
    EMIT(out, OP_GLOBAL_GET, merge->size, OP_LOCAL_GET, 0, OP_I32_CONST, PAGE_SHIFT, OP_I32_SHL);
    EMIT(out, OP_I32_ADD, OP_GLOBAL_SET, merge->size, OP_RETURN, OP_END);
    EMIT(out, OP_I32_CONST, WRAPPED_SIZE_LIMIT, OP_GLOBAL_SET, merge->stop);
    guard_stop(merge);
    EMIT(out, OP_END, OP_I32_CONST, -1);
}

void merge_emit_helper(struct merge *merge, enum helper helper)
{
    CHECK(helper < HELPERS);
    emit_number(&merge->out, 0); /* locals */
    if (helper == HELPER_RUN) emit_run(merge);
    if (helper == HELPER_STEPS_LEFT) EMIT(&merge->out, OP_GLOBAL_GET, merge->steps);
    if (helper == HELPER_EXCESS) EMIT(&merge->out, OP_GLOBAL_GET, merge->excess);
    if (helper == HELPER_SPEND) emit_spend(merge);
    if (helper == HELPER_TRAP) guard_stop(merge);
    if (helper == HELPER_COPY || helper == HELPER_FILL) emit_bulk(merge, helper == HELPER_COPY);
    if (helper == HELPER_GROW) emit_grow(merge);
    EMIT(&merge->out, OP_END);
}

/* Returns the shape of its function's type in the high half, and the slot in the low half. */
void merge_emit_descriptor(struct merge *merge, uint32_t slot)
{
    const int64_t shape = module_type_of(&merge->guest, merge->targets[slot])->shape;

    emit_number(&merge->out, 0); /* locals */
    EMIT(&merge->out, OP_I64_CONST, shape << 32 | slot, OP_END);
}
