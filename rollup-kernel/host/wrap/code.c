/* Rewrites functions: counts the guest's steps and frames, and renumbers the wrapper's calls and globals. */
#include <stdlib.h>

#include "rollup-kernel/host/wrap/body.h"

/* The limits of the engines' validators. */
#define LOCALS_MAX     50000u
#define BODY_BYTES_MAX 7654321u

/* Ticks of Octez' interpreter (lib_webassembly/exec/eval.ml) beyond those of an instruction. It also takes a tick for each
 * operand that lies below a block or a call. */
#define BLOCK_TICKS     11u
#define BRANCH_TICKS    10u
#define CALL_TICKS      18u
#define LOCAL_TICKS     2u
#define LABELS_PER_TICK 8u /* of br_table, whose list it walks within one tick */

/* Of the code that pays before a loop, that surrounds a body, and that counts a frame. */
#define LOOP_ENTRY_TICKS (5 * STEP_TICKS + BLOCK_TICKS)
#define SURROUND_TICKS   (7 * STEP_TICKS + 2 * BLOCK_TICKS + SCRATCHES * LOCAL_TICKS)
#define ROOM_TICKS       (7 * STEP_TICKS + BLOCK_TICKS)

/* A higher debt is paid before the next branch or call. A path is overcharged by at most this much where it joins another. */
#define DEBT_TICKS_MAX (200 * STEP_TICKS)

/* What check_depth adds to a call in the extra stack. */
#define EXTRA_STACK_STEPS 20u

/* A frame exists before its function can check the depth. */
#define ONE_FRAME_BYTES_MAX (STACK_BYTES / 2)

#define HEAD_BYTES_MAX      128u

struct label {
    uint8_t opcode;
    bool has_result;
    uint32_t height;
    uint32_t debt;      /* the highest of the branches to it */
    uint32_t else_debt; /* of an `if` */
    size_t payment_at;  /* of a loop */
};

static int64_t steps_of(uint64_t ticks)
{
    return (int64_t)((ticks + STEP_TICKS - 1) / STEP_TICKS);
}

uint32_t body_scratch(struct body *body, enum scratch scratch)
{
    uint32_t at = 0;

    while (at < body->scratch_count && body->scratch[at] != scratch)
        at++;
    if (at == body->scratch_count) body->scratch[body->scratch_count++] = (uint8_t)scratch;
    return body->frame.locals + at;
}

/* ---- steps ----------------------------------------------------------------------------------- */

void body_stop_if(struct body *body)
{
    EMIT(body->out, OP_BR_IF, body->depth);
    body->can_stop = true;
}

static void stop_if_negative(struct body *body)
{
    EMIT(body->out, OP_I64_CONST, 0, OP_I64_LT_S);
    body_stop_if(body);
}

void body_check_steps(struct body *body)
{
    EMIT(body->out, OP_GLOBAL_GET, body->merge->steps);
    if (body->loops > 0) EMIT(body->out, OP_LOCAL_TEE, body_scratch(body, SCRATCH_STEPS));
    stop_if_negative(body);
}

static void get_steps(struct body *body)
{
    if (body->loops > 0)
        EMIT(body->out, OP_LOCAL_GET, body_scratch(body, SCRATCH_STEPS));
    else
        EMIT(body->out, OP_GLOBAL_GET, body->merge->steps);
}

/* The global is always current, so a branch out of a loop needs no code. */
static void subtract_and_check(struct body *body)
{
    EMIT(body->out, OP_I64_SUB);
    if (body->loops > 0) EMIT(body->out, OP_LOCAL_TEE, body_scratch(body, SCRATCH_STEPS));
    EMIT(body->out, OP_GLOBAL_SET, body->merge->steps);
    get_steps(body);
    stop_if_negative(body);
}

static void limit_debt(struct body *body)
{
    const uint64_t debt = body->out->ticks;

    if (debt <= DEBT_TICKS_MAX) return;
    body->out->ticks = 0;
    get_steps(body);
    EMIT(body->out, OP_I64_CONST, steps_of(debt));
    subtract_and_check(body);
}

/* ---- blocks and branches --------------------------------------------------------------------- */

static uint32_t floor_of(const struct body *body)
{
    return body->labels[body->depth - 1].height;
}

static struct label *open_label(struct body *body, uint32_t opcode, uint32_t type)
{
    struct label *label = &body->labels[body->depth++];

    *label = (struct label){
        .opcode = (uint8_t)opcode, .has_result = type != TYPE_NONE, .height = body->frame.height};
    return label;
}

/* The loop's head pays for its longest iteration. The debt from before is paid apart, or it would count in each iteration. */
static void open_loop(struct body *body, const struct wasm_instruction *instruction)
{
    const int64_t debt = steps_of(body->out->ticks + LOOP_ENTRY_TICKS);

    get_steps(body);
    EMIT(body->out, OP_I64_CONST, debt, OP_I64_SUB);
    EMIT(body->out, OP_LOCAL_SET, body_scratch(body, SCRATCH_STEPS));
    emit_same(body->out, instruction);
    struct label *label = open_label(body, OP_LOOP, instruction->immediates[0]);

    body->loops++;
    body->out->ticks = body->frame.height;
    get_steps(body);
    label->payment_at = emit_later(body->out);
    subtract_and_check(body);
}

/* Leaving a block is paid here, because a branch takes ticks for each block that it leaves. */
static void open_block(struct body *body, const struct wasm_instruction *instruction)
{
    body->out->ticks += BLOCK_TICKS + body->frame.height;
    if (instruction->opcode == OP_IF) limit_debt(body);
    emit_same(body->out, instruction);
    struct label *label = open_label(body, instruction->opcode, instruction->immediates[0]);

    if (instruction->opcode == OP_IF) label->else_debt = (uint32_t)body->out->ticks;
}

static void open_else(struct body *body)
{
    struct label *label = &body->labels[body->depth - 1];

    limit_debt(body);
    label->debt = (uint32_t)u64_max(label->debt, body->out->ticks);
    emit_byte(body->out, OP_ELSE);
    body->out->ticks = label->else_debt;
    body->frame.height = label->height;
    label->else_debt = 0;
}

static void close_label(struct body *body)
{
    const struct label *label = &body->labels[body->depth - 1];

    if (label->opcode == OP_LOOP) {
        emit_set_later(body->out, label->payment_at, (uint64_t)steps_of(label->debt));
        body->loops--;
    } else {
        limit_debt(body);
        body->out->ticks = u64_max(body->out->ticks, u64_max(label->debt, label->else_debt));
    }
    emit_byte(body->out, OP_END);
    body->frame.height = label->height;
    frame_push(&body->frame, label->has_result, floor_of(body));
    body->depth--;
}

static void pass_debt(struct body *body, uint32_t index)
{
    CHECK(index < body->depth);
    struct label *label = &body->labels[body->depth - 1 - index];

    label->debt = (uint32_t)u64_max(label->debt, body->out->ticks + BRANCH_TICKS);
}

static void end_path(struct body *body)
{
    body->out->ticks = 0;
    body->frame.height = floor_of(body);
}

static void branch(struct body *body, uint32_t opcode, uint32_t index)
{
    limit_debt(body);
    EMIT(body->out, opcode, index);
    pass_debt(body, index);
    if (opcode == OP_BR) end_path(body);
}

static void branch_by_table(struct body *body, const struct wasm_instruction *instruction)
{
    struct wasm_reader labels = wasm_reader_make(instruction->labels);

    body->out->ticks += instruction->immediates[0] / LABELS_PER_TICK;
    limit_debt(body);
    emit_same(body->out, instruction);
    while (labels.reader.left > 0)
        pass_debt(body, wasm_read_number(&labels));
    end_path(body);
}

/* ---- calls ----------------------------------------------------------------------------------- */

static void prepare_call(struct body *body, const struct module_type *type)
{
    body->out->ticks += CALL_TICKS + LOCAL_TICKS * type->parameters.len + body->frame.height;
    frame_push(&body->frame, -(int64_t)type->parameters.len, floor_of(body));
    frame_push(&body->frame, type->result != TYPE_NONE, floor_of(body));
    limit_debt(body);
}

/* The room is passed like an argument. Giving a frame back at each return would make consecutive calls wait for each other. */
static void nest(struct body *body, bool is_leaf)
{
    const uint32_t room = body_scratch(body, SCRATCH_ROOM);

    body->nests = true;
    if (!is_leaf) EMIT(body->out, OP_LOCAL_GET, room, OP_GLOBAL_SET, body->merge->room);
}

static void call(struct body *body, uint32_t function)
{
    const struct module *guest = &body->merge->guest;
    const struct guest_function *callee = &body->merge->functions[function];

    prepare_call(body, module_type_of(guest, function));
    if (callee->ticks == 0 && function >= guest->imports_count) nest(body, callee->is_leaf);
    EMIT(body->out, OP_CALL, callee->index);
    body->out->ticks += callee->ticks;
    if (callee->ticks == 0) body_check_steps(body);
}

static void call_indirect(struct body *body, uint32_t type, uint32_t table)
{
    CHECK(type < body->merge->guest.types_count);
    prepare_call(body, &body->merge->guest.types[type]);
    nest(body, false);
    guard_call_indirect(body, type, table);
    body->out->ticks += 2 * CALL_TICKS + body->frame.height; /* of the descriptor */
    body_check_steps(body);
}

/* ---- functions ------------------------------------------------------------------------------- */

static void rewrite(struct body *body, const struct wasm_instruction *instruction)
{
    const uint32_t opcode = instruction->opcode;

    frame_follow(&body->frame, instruction, floor_of(body));
    switch (opcode) {
    case OP_UNREACHABLE:
        EMIT(body->out, OP_BR, body->depth);
        body->can_stop = true;
        end_path(body);
        break;
    case OP_BLOCK:
    case OP_IF:
        open_block(body, instruction);
        break;
    case OP_LOOP:
        open_loop(body, instruction);
        break;
    case OP_ELSE:
        open_else(body);
        break;
    case OP_END:
        close_label(body);
        break;
    case OP_BR:
    case OP_BR_IF:
        branch(body, opcode, instruction->immediates[0]);
        break;
    case OP_BR_TABLE:
        branch_by_table(body, instruction);
        break;
    case OP_RETURN:
        branch(body, OP_BR, body->depth - 1);
        break;
    case OP_CALL:
        call(body, instruction->immediates[0]);
        break;
    case OP_CALL_INDIRECT:
        call_indirect(body, instruction->immediates[0], instruction->immediates[1]);
        break;
    default:
        guard_instruction(body, instruction);
    }
    body->previous = *instruction;
}

/* Copies so many declarations, and returns the number of locals. */
static uint32_t copy_locals(struct emitter *out, struct wasm_reader *wasm, uint32_t groups)
{
    uint32_t locals = 0;

    for (uint32_t i = 0; i < groups; i++) {
        const uint32_t count = wasm_read_number(wasm);

        emit_number(out, count);
        emit_byte(out, wasm_read_type(wasm));
        locals += count;
    }
    return locals;
}

/* The usual stack ends long before the frames do, so only a call in the extra stack looks at those. */
static void check_depth(struct emitter *head, struct body *body)
{
    const struct merge *merge = body->merge;
    const int64_t frame = (int64_t)frame_bytes(&body->frame) << ROOM_SHIFT | 1;
    const uint32_t room = body_scratch(body, SCRATCH_ROOM);

    _Static_assert(WRAPPED_EXCESS_BYTES == 1 && WRAPPED_EXCESS_FRAMES == 1 << 1, "as set below");
    EMIT(head, OP_GLOBAL_GET, merge->room, OP_I64_CONST, frame, OP_I64_SUB);
    EMIT(head, OP_LOCAL_TEE, room, OP_I64_CONST, 0, OP_I64_LT_S, OP_IF, TYPE_NONE);
    EMIT(head, OP_LOCAL_GET, room, OP_I32_WRAP, OP_I32_CONST, (1 << ROOM_SHIFT) - 1, OP_I32_AND);
    EMIT(head, OP_I32_EQZ, OP_I32_CONST, 1, OP_I32_SHL);
    EMIT(head, OP_LOCAL_GET, room, OP_GLOBAL_GET, merge->room_min, OP_I64_LT_S);
    EMIT(head, OP_I32_OR, OP_GLOBAL_SET, merge->excess);
    EMIT(head, OP_GLOBAL_GET, merge->excess, OP_BR_IF, 1);
    EMIT(head, OP_GLOBAL_GET, merge->steps, OP_I64_CONST, EXTRA_STACK_STEPS, OP_I64_SUB);
    EMIT(head, OP_GLOBAL_SET, merge->steps, OP_END);
}

static void insert_head(struct body *body, size_t at, uint8_t result)
{
    static const uint8_t types[SCRATCHES] = {TYPE_I64,     TYPE_I32,       TYPE_I32,
                                             TYPE_I32,     TYPE_I64,       TYPE_I64,
                                             TYPE_FUNCREF, TYPE_EXTERNREF, TYPE_I64};
    uint8_t bytes[HEAD_BYTES_MAX];
    struct emitter head = {.writer = writer_make(bytes, sizeof bytes)};

    for (uint32_t i = 0; i < body->scratch_count; i++) {
        emit_number(&head, 1);
        emit_byte(&head, types[body->scratch[i]]);
    }
    EMIT(&head, OP_BLOCK, TYPE_NONE);
    if (body->nests) check_depth(&head, body);
    EMIT(&head, OP_BLOCK, result);
    CHECK(!head.writer.failed);
    emit_insert(body->out, at, writer_view(&head.writer));
}

/* The caller checks the steps. */
static void emit_tail(struct body *body, uint8_t result)
{
    struct merge *merge = body->merge;
    const int64_t debt =
        steps_of(body->out->ticks + SURROUND_TICKS + (body->nests ? ROOM_TICKS : 0));

    EMIT(body->out, OP_GLOBAL_GET, merge->steps, OP_I64_CONST, debt, OP_I64_SUB);
    EMIT(body->out, OP_GLOBAL_SET, merge->steps);
    EMIT(body->out, OP_RETURN, OP_END);
    guard_stop(merge);
    if (result == TYPE_I32 || result == TYPE_I64)
        EMIT(body->out, result == TYPE_I32 ? OP_I32_CONST : OP_I64_CONST, 0);
    else if (result != TYPE_NONE)
        EMIT(body->out, OP_REF_NULL, result);
    EMIT(body->out, OP_END);
}

/* Returns the debt at the function's end. */
static uint64_t emit_function(struct body *ret_body, struct merge *merge, uint32_t function)
{
    const struct module_type *type = module_type_of(&merge->guest, function);
    struct wasm_reader wasm = wasm_reader_make(merge->guest.functions[function].body);
    struct body body = {.merge = merge, .out = &merge->out};
    const size_t begin = merge->out.writer.len;
    uint8_t bytes[HEAD_BYTES_MAX];
    struct emitter count = {.writer = writer_make(bytes, sizeof bytes)};

    body.labels =
        malloc((wasm.reader.left / 3 + 1) * sizeof *body.labels); /* a block has 3 bytes */
    CHECK(body.labels != NULL);
    const uint32_t groups = wasm_read_number(&wasm);
    const uint32_t locals = copy_locals(&merge->out, &wasm, groups);
    const size_t code_at = merge->out.writer.len;

    merge->out.ticks = (uint64_t)LOCAL_TICKS * locals;
    frame_open(&body.frame, (uint32_t)type->parameters.len + locals);
    open_label(&body, OP_BLOCK, type->result);
    while (body.depth > 0) {
        const struct wasm_instruction instruction = wasm_read_instruction(&wasm);

        CHECK(!wasm.reader.failed);
        rewrite(&body, &instruction);
    }
    const uint64_t debt = merge->out.ticks;

    if (merge->functions[function].ticks == 0) {
        insert_head(&body, code_at, type->result);
        emit_tail(&body, type->result);
    }
    emit_number(&count, (uint64_t)groups + body.scratch_count);
    emit_insert(&merge->out, begin, writer_view(&count.writer));
    frame_close(&body.frame);
    free(body.labels);
    body.labels = NULL;
    *ret_body = body;
    return debt;
}

void merge_emit_guest_function(struct merge *merge, uint32_t function)
{
    struct body body;

    (void)emit_function(&body, merge, function);
    CHECK(merge->functions[function].ticks == 0 || !body.can_stop);
}

static enum status check_limits(const struct body *body,
                                uint32_t function,
                                struct error_line *error)
{
    const struct writer *writer = &body->out->writer;

    if (writer->failed || writer->len > BODY_BYTES_MAX)
        return error_line_set(error, ERR_TOO_LARGE,
                              "the kernel's function %u would have more than %u bytes with DSN's "
                              "checks, which no engine takes",
                              function, BODY_BYTES_MAX);
    _Static_assert(ONE_FRAME_BYTES_MAX / FRAME_VALUE_BYTES + SCRATCHES <= LOCALS_MAX,
                   "no limit of its own");
    if (frame_bytes(&body->frame) > ONE_FRAME_BYTES_MAX)
        return error_line_set(
            error, ERR_TOO_LARGE,
            "the kernel's function %u has %u locals and %u operands, and may need "
            "%u KiB of stack; expected at most %u KiB",
            function, body->frame.locals, body->frame.height_max, frame_bytes(&body->frame) >> 10,
            ONE_FRAME_BYTES_MAX >> 10);
    return OK;
}

/* Rewrites every function as if every callee could stop, and discards the result. */
enum status merge_survey_code(struct merge *merge, struct error_line *error)
{
    const struct module *guest = &merge->guest;
    uint32_t *ticks = calloc((size_t)guest->functions_count + 1, sizeof *ticks);
    enum status status = OK;

    CHECK(ticks != NULL);
    CHECK(merge->out.writer.len == 0);
    for (uint32_t i = guest->imports_count; i < guest->functions_count && status == OK; i++) {
        struct body body;
        const uint64_t debt = emit_function(&body, merge, i);

        status = check_limits(&body, i, error);
        if (!body.can_stop) ticks[i] = (uint32_t)debt + 1;
        merge->functions[i].is_leaf = !body.nests;
        merge->frame_max = (uint32_t)u64_max(merge->frame_max, frame_bytes(&body.frame));
        merge->out.writer.len = 0;
    }
    /* Only a direct call can pay for its callee. */
    for (uint32_t i = 0; i < guest->functions_count; i++)
        if (merge->functions[i].slot == MODULE_NONE && i != merge->entry && i != guest->start)
            merge->functions[i].ticks = ticks[i];
    free(ticks);
    return status;
}

void merge_emit_wrapper_function(struct merge *merge, uint32_t function)
{
    struct wasm_reader wasm = wasm_reader_make(merge->wrapper.functions[function].body);
    const uint32_t groups = wasm_read_number(&wasm);

    emit_number(&merge->out, groups);
    (void)copy_locals(&merge->out, &wasm, groups);
    while (wasm.reader.left > 0) {
        const struct wasm_instruction instruction = wasm_read_instruction(&wasm);
        const uint32_t opcode = instruction.opcode, index = instruction.immediates[0];

        CHECK(opcode != OP_CALL_INDIRECT);
        if (opcode == OP_CALL)
            EMIT(&merge->out, OP_CALL, merge->wrapper_functions[index]);
        else if (opcode == OP_GLOBAL_GET || opcode == OP_GLOBAL_SET)
            EMIT(&merge->out, opcode, merge->guest.globals_count + index);
        else
            emit_same(&merge->out, &instruction);
    }
}
