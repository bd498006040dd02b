#include "rollup-kernel/host/wrap/frame.h"

#include <stdlib.h>

/* The first operators get a byte each. Large functions reuse their slots more. */
#define OPERATORS_FULL     1024u
#define OPERATORS_PER_BYTE 8u

/* Any instruction can leave a value in the frame. This floor limits by how much the estimate can be too low. */
#define INSTRUCTIONS_PER_BYTE 16u

void frame_open(struct frame *ret_frame, uint32_t locals)
{
    *ret_frame = (struct frame){.locals = locals,
                                .held_by_local = calloc((size_t)locals + 1, sizeof(uint32_t))};
    CHECK(ret_frame->held_by_local != NULL);
}

void frame_close(struct frame *frame)
{
    free(frame->held_by_local);
    frame->held_by_local = NULL;
}

static int count_pushed(uint32_t opcode)
{
    if (opcode == OP_LOCAL_GET || opcode == OP_GLOBAL_GET || opcode == OP_MEMORY_SIZE ||
        opcode == OP_I32_CONST || opcode == OP_I64_CONST || opcode == OP_REF_NULL ||
        opcode == OP_REF_FUNC || opcode == OP_TABLE_SIZE)
        return 1;
    if (opcode == OP_IF || opcode == OP_BR_IF || opcode == OP_CALL_INDIRECT || opcode == OP_DROP ||
        opcode == OP_LOCAL_SET || opcode == OP_GLOBAL_SET || opcode == OP_TABLE_GROW ||
        (wasm_within(opcode, 0x46, 0x5a) && opcode != OP_I64_EQZ) ||        /* comparisons */
        wasm_within(opcode, 0x6a, 0x78) || wasm_within(opcode, 0x7c, 0x8a)) /* arithmetic */
        return -1;
    if (opcode == OP_SELECT || opcode == OP_SELECT_TYPED || opcode == OP_TABLE_SET ||
        wasm_within(opcode, OP_STORE_FIRST, OP_STORE_LAST))
        return -2;
    return opcode >= OP_PREFIXED && opcode != OP_DATA_DROP && opcode != OP_ELEM_DROP ? -3 : 0;
}

/* Code that cannot be reached may take more operands than there are. */
void frame_push(struct frame *frame, int64_t count, uint32_t floor)
{
    frame->height = (uint32_t)(frame->height + count > floor ? frame->height + count : floor);
    frame->height_max = (uint32_t)u64_max(frame->height_max, frame->height);
}

/* Returns what the local held before. */
static uint32_t set_held(struct frame *frame, uint32_t local, uint32_t count)
{
    CHECK(local < frame->locals);
    const uint32_t before = frame->held_by_local[local];

    frame->held += (uint32_t)(u64_minus(count, 1) - u64_minus(before, 1));
    frame->held_by_local[local] = count;
    return before;
}

static void follow_held(struct frame *frame, uint32_t opcode, uint32_t index)
{
    const bool is_load = wasm_within(opcode, OP_LOAD_FIRST, OP_STORE_FIRST - 1);

    if (opcode == OP_LOCAL_GET) frame->held_by_operands += set_held(frame, index, 0);
    if (opcode == OP_LOCAL_SET || opcode == OP_LOCAL_TEE) {
        (void)set_held(frame, index, frame->held_by_operands);
        frame->held_by_operands = 0;
    }
    /* The operands of a load or a store have been computed. */
    if (frame->height == is_load) frame->held_by_operands = 0;
    if (is_load || opcode == OP_CALL || opcode == OP_CALL_INDIRECT || opcode == OP_GLOBAL_GET)
        frame->held_by_operands++;
    frame->held_max = (uint32_t)u64_max(frame->held_max, frame->held + frame->held_by_operands);
}

void frame_follow(struct frame *frame, const struct wasm_instruction *instruction, uint32_t floor)
{
    const uint32_t opcode = instruction->opcode;

    if (frame->height == 0) frame->held_by_operands = 0;
    frame_push(frame, count_pushed(opcode), floor);
    follow_held(frame, opcode, instruction->immediates[0]);
    if (opcode >= OP_LOAD_FIRST && !wasm_within(opcode, OP_STORE_FIRST, OP_I64_CONST))
        frame->operators++;
    frame->instructions++;
}

/* An operand can take a slot, and another one as the argument of a call. */
uint32_t frame_bytes(const struct frame *frame)
{
    const uint64_t values = frame->locals + 2 * (uint64_t)frame->height_max + frame->held_max;
    const uint64_t bytes = FRAME_FIXED_BYTES + FRAME_VALUE_BYTES * values +
                           u64_min(frame->operators, OPERATORS_FULL) +
                           u64_minus(frame->operators, OPERATORS_FULL) / OPERATORS_PER_BYTE;

    return (uint32_t)u64_min(u64_max(bytes, frame->instructions / INSTRUCTIONS_PER_BYTE),
                             INT32_MAX);
}
