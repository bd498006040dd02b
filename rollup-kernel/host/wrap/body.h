/* A function of the guest while it is rewritten. code.c follows its blocks and calls, and guards.c its instructions that can trap.
 *
 *   block                     the stop label
 *     subtract the frame from `room`, and stop if the rest is negative and the extra stack is used up
 *     block (result)          has the index that the function's own label had
 *       the body
 *     end
 *     pay the debt, and return
 *   end
 *   set STOP_BITS, and return a zero
 *
 * The debt is `out.ticks`: the longest path on which control can have come from the last payment. */
#ifndef HOST_WRAP_BODY_H
#define HOST_WRAP_BODY_H

#include "rollup-kernel/host/wrap/frame.h"
#include "rollup-kernel/host/wrap/merge.h"

/* Octez' interpreter takes up to 48 ticks for a byte. */
#define BYTE_STEPS 8u

/* Locals that a function gets when it first needs them. */
enum scratch {
    SCRATCH_STEPS, /* in a loop: a copy of the global, so that an iteration need not wait for a load */
    SCRATCH_TO,
    SCRATCH_FROM,
    SCRATCH_COUNT,
    SCRATCH_LEFT,
    SCRATCH_RIGHT,
    SCRATCH_FUNCREF,
    SCRATCH_EXTERNREF,
    SCRATCH_ROOM, /* the stack that is left behind this frame */
    SCRATCHES,
};

struct body {
    struct merge *merge;
    struct emitter *out;
    struct label *labels;
    uint32_t depth; /* open labels, and thus the index of the stop label */
    uint32_t loops; /* among them */
    struct frame frame;
    uint8_t scratch[SCRATCHES]; /* enum scratch, in the order of their locals */
    uint32_t scratch_count;
    struct wasm_instruction previous;
    bool can_stop;
    bool nests; /* it calls a function of the guest that can stop */
};

uint32_t body_scratch(struct body *body, enum scratch scratch);

/* Takes an i32 from the operand stack, and stops unless it is 0. */
void body_stop_if(struct body *body);

/* After anything but the body's own payments may have changed `steps`. */
void body_check_steps(struct body *body);

/* ---- guards.c -------------------------------------------------------------------------------- */

/* Any instruction that is no block, branch or call. */
void guard_instruction(struct body *body, const struct wasm_instruction *instruction);
void guard_call_indirect(struct body *body, uint32_t type, uint32_t table);

/* With an i32 size on the operand stack: replaces it by whether the locals `at` and `count` exceed it. */
void guard_exceeds(struct emitter *out, uint32_t at, uint32_t count);

/* Subtracts `price` steps for each unit of the local `count`. */
void guard_pay(struct merge *merge, uint32_t count, uint32_t price);

/* Makes `steps` negative. */
void guard_stop(struct merge *merge);

#endif
