/* Follows a function's operand stack, and estimates the native frame that a compiler gives the function.
 *
 * Besides locals and operands, a frame holds what the optimizer keeps alive. Cranelift computes a value only where it is first
 * needed, so in `sum += load` every loaded value lives until the sum is used. Those are counted as `held`. Values that it moves
 * out of a loop, or keeps for a second use, have only an allowance by the number of operators. */
#ifndef HOST_WRAP_FRAME_H
#define HOST_WRAP_FRAME_H

#include "rollup-kernel/host/wasm_reader.h"

#define FRAME_VALUE_BYTES 8u

/* The return address and saved registers. */
#define FRAME_FIXED_BYTES 96u

struct frame {
    uint32_t locals; /* with the parameters */
    uint32_t height; /* of the operand stack */
    uint32_t height_max;
    uint32_t operators;
    uint32_t instructions;

    uint32_t *held_by_local;
    uint32_t held_by_operands;
    uint32_t held; /* by all locals, beyond one for each */
    uint32_t held_max;
};

void frame_open(struct frame *ret_frame, uint32_t locals);

/* Leaves the numbers for frame_bytes. */
void frame_close(struct frame *frame);

/* `floor` is the height at which the innermost block began. For a call, frame_push must add the effect of its type. */
void frame_follow(struct frame *frame, const struct wasm_instruction *instruction, uint32_t floor);
void frame_push(struct frame *frame, int64_t count, uint32_t floor);

uint32_t frame_bytes(const struct frame *frame);

#endif
