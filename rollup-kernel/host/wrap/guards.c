/* The guest's instructions that use its memory, its tables or a divisor. Each stops the guest where it would have trapped. Only a
 * load or a store is left to the engine's own check, because a second one would double its cost. */
#include "rollup-kernel/host/wrap/body.h"

/* For an element that is copied or set, and for a new one. At the default limit, a run cannot allocate much more than 1 GB. */
#define ELEMENT_STEPS     10u
#define NEW_ELEMENT_STEPS 32u

/* For the instructions of a helper, or an engine's call into its runtime. */
#define BULK_TICKS (60 * STEP_TICKS)

void guard_exceeds(struct emitter *out, uint32_t at, uint32_t count)
{
    EMIT(out, OP_I64_EXTEND_U);
    EMIT(out, OP_LOCAL_GET, at, OP_I64_EXTEND_U, OP_LOCAL_GET, count, OP_I64_EXTEND_U, OP_I64_ADD);
    EMIT(out, OP_I64_LT_S);
}

void guard_pay(struct merge *merge, uint32_t count, uint32_t price)
{
    EMIT(&merge->out, OP_GLOBAL_GET, merge->steps);
    EMIT(&merge->out, OP_LOCAL_GET, count, OP_I64_EXTEND_U, OP_I64_CONST, price, OP_I64_MUL);
    EMIT(&merge->out, OP_I64_SUB, OP_GLOBAL_SET, merge->steps);
}

void guard_stop(struct merge *merge)
{
    EMIT(&merge->out, OP_GLOBAL_GET, merge->steps, OP_I64_CONST, STOP_BITS, OP_I64_OR);
    EMIT(&merge->out, OP_GLOBAL_SET, merge->steps);
}

/* ---- division -------------------------------------------------------------------------------- */

static void guard_division(struct body *body, uint32_t opcode)
{
    const bool is_wide = opcode >= OP_I64_DIV_S;
    const uint32_t constant = is_wide ? OP_I64_CONST : OP_I32_CONST;
    const uint32_t equal = is_wide ? OP_I64_EQ : OP_I32_EQ;
    struct emitter *out = body->out;

    if (body->previous.opcode == constant && body->previous.constant != 0 &&
        body->previous.constant != -1) {
        EMIT(out, opcode);
        return;
    }
    const uint32_t divisor = body_scratch(body, is_wide ? SCRATCH_RIGHT : SCRATCH_FROM);

    EMIT(out, OP_LOCAL_TEE, divisor, is_wide ? OP_I64_EQZ : OP_I32_EQZ);
    body_stop_if(body);
    if (opcode == OP_I32_DIV_S || opcode == OP_I64_DIV_S) {
        const uint32_t dividend = body_scratch(body, is_wide ? SCRATCH_LEFT : SCRATCH_TO);

        EMIT(out, OP_LOCAL_TEE, dividend, constant, is_wide ? INT64_MIN : INT32_MIN, equal);
        EMIT(out, OP_LOCAL_GET, divisor, constant, -1, equal, OP_I32_AND);
        body_stop_if(body);
        EMIT(out, OP_LOCAL_GET, dividend);
    }
    EMIT(out, OP_LOCAL_GET, divisor, opcode);
}

/* ---- bulk operations ------------------------------------------------------------------------- */

/* Moves the three operands to locals. */
static void take_operands(struct body *body, enum scratch second)
{
    EMIT(body->out, OP_LOCAL_SET, body_scratch(body, SCRATCH_COUNT));
    EMIT(body->out, OP_LOCAL_SET, body_scratch(body, second));
    EMIT(body->out, OP_LOCAL_SET, body_scratch(body, SCRATCH_TO));
}

/* The instruction `opcode index` gives the size. */
static void check_range(struct body *body, enum scratch at, uint32_t opcode, uint32_t index)
{
    EMIT(body->out, opcode, index);
    guard_exceeds(body->out, body_scratch(body, at), body_scratch(body, SCRATCH_COUNT));
    body_stop_if(body);
}

/* A segment that is not passive is empty after the instantiation. */
static void check_segment(struct body *body, uint32_t global)
{
    if (global == MODULE_NONE)
        check_range(body, SCRATCH_FROM, OP_I32_CONST, 0);
    else
        check_range(body, SCRATCH_FROM, OP_GLOBAL_GET, global);
}

static void pay(struct body *body, enum scratch count, uint32_t price)
{
    guard_pay(body->merge, body_scratch(body, count), price);
    body_check_steps(body);
    body->out->ticks += BULK_TICKS;
}

static void give_operands(struct body *body, uint32_t base, enum scratch second)
{
    EMIT(body->out, OP_LOCAL_GET, body_scratch(body, SCRATCH_TO));
    if (base > 0) EMIT(body->out, OP_I32_CONST, base, OP_I32_ADD);
    EMIT(body->out, OP_LOCAL_GET, body_scratch(body, second));
    EMIT(body->out, OP_LOCAL_GET, body_scratch(body, SCRATCH_COUNT));
}

static void drop_segment(struct body *body, uint32_t global)
{
    if (global != MODULE_NONE) EMIT(body->out, OP_I32_CONST, 0, OP_GLOBAL_SET, global);
    body->out->ticks += BULK_TICKS;
}

/* ---- the memory ------------------------------------------------------------------------------ */

/* WebAssembly does not wrap the sum of address and offset, so no address leads below GUEST_BASE. */
static void move_access(struct body *body, const struct wasm_instruction *instruction)
{
    const uint64_t offset = (uint64_t)instruction->immediates[1] + GUEST_BASE;

    if (offset <= INT32_MAX) {
        EMIT(body->out, instruction->opcode, instruction->immediates[0], (int64_t)offset);
        return;
    }
    EMIT(body->out, OP_BR, body->depth); /* no memory is that large */
    body->can_stop = true;
}

static void call_helper(struct body *body, enum helper helper)
{
    EMIT(body->out, OP_CALL, body->merge->first_helper + helper);
    body_check_steps(body);
    body->out->ticks += BULK_TICKS + body->frame.height;
}

static void guard_memory_init(struct body *body, uint32_t segment)
{
    take_operands(body, SCRATCH_FROM);
    check_range(body, SCRATCH_TO, OP_GLOBAL_GET, body->merge->size);
    check_segment(body, body->merge->data_globals[segment]);
    pay(body, SCRATCH_COUNT, BYTE_STEPS);
    give_operands(body, GUEST_BASE, SCRATCH_FROM);
}

/* ---- tables ---------------------------------------------------------------------------------- */

static enum scratch reference_scratch(const struct body *body, uint32_t table)
{
    return body->merge->guest.tables[table].type == TYPE_FUNCREF ? SCRATCH_FUNCREF
                                                                 : SCRATCH_EXTERNREF;
}

/* Leaves the index on the operand stack, and in SCRATCH_TO. */
static void check_index(struct body *body, uint32_t table)
{
    const uint32_t index = body_scratch(body, SCRATCH_TO);

    EMIT(body->out, OP_LOCAL_TEE, index, OP_TABLE_SIZE, table, OP_I32_GE_U);
    body_stop_if(body);
    EMIT(body->out, OP_LOCAL_GET, index);
}

static void guard_table_set(struct body *body, uint32_t table)
{
    const uint32_t value = body_scratch(body, reference_scratch(body, table));

    EMIT(body->out, OP_LOCAL_SET, value);
    check_index(body, table);
    EMIT(body->out, OP_LOCAL_GET, value);
}

/* The guest's own maximum refuses what is too large, as on Tezos. That costs nothing, since a guest may ask for it and continue.
 * Growth that only the engine would refuse stops the guest. */
static void guard_table_grow(struct body *body, uint32_t table)
{
    const struct merge *merge = body->merge;
    const uint32_t count = body_scratch(body, SCRATCH_COUNT);
    const uint32_t added = body_scratch(body, SCRATCH_FROM);
    struct emitter *out = body->out;

    EMIT(out, OP_LOCAL_SET, count, OP_I32_CONST, 0, OP_LOCAL_GET, count, OP_LOCAL_GET, count);
    EMIT(out, OP_I32_CONST, merge->guest.tables[table].limits.max, OP_TABLE_SIZE, table);
    EMIT(out, OP_I32_SUB, OP_I32_GT_U, OP_SELECT, OP_LOCAL_TEE, added);
    EMIT(out, OP_I32_CONST, merge_elements_max(merge, table), OP_TABLE_SIZE, table);
    EMIT(out, OP_I32_SUB, OP_I32_GT_U, OP_IF, TYPE_NONE);
    EMIT(out, OP_I32_CONST, WRAPPED_SIZE_LIMIT, OP_GLOBAL_SET, merge->stop);
    EMIT(out, OP_BR, body->depth + 1, OP_END);
    pay(body, SCRATCH_FROM, NEW_ELEMENT_STEPS);
    EMIT(out, OP_LOCAL_GET, count);
}

static void guard_table_range(struct body *body, const struct wasm_instruction *instruction)
{
    const uint32_t opcode = instruction->opcode, *indexes = instruction->immediates;
    const uint32_t table = indexes[opcode == OP_TABLE_INIT];
    const enum scratch second =
        opcode == OP_TABLE_FILL ? reference_scratch(body, table) : SCRATCH_FROM;

    take_operands(body, second);
    check_range(body, SCRATCH_TO, OP_TABLE_SIZE, table);
    if (opcode == OP_TABLE_COPY) check_range(body, SCRATCH_FROM, OP_TABLE_SIZE, indexes[1]);
    if (opcode == OP_TABLE_INIT) check_segment(body, body->merge->element_globals[indexes[0]]);
    pay(body, SCRATCH_COUNT, ELEMENT_STEPS);
    give_operands(body, 0, second);
}

/* Compilers fill one table from one list of functions, and never change it. One comparison then excludes null too. */
static const struct module_segment *only_content(const struct merge *merge, uint32_t table)
{
    const struct module_segment *segment = merge->guest.elements;

    if (merge->changes_tables || merge->guest.elements_count != 1) return NULL;
    return segment->flags == 0 && table == 0 ? segment : NULL;
}

/* No instruction tells the type of a reference. The guest's tables therefore hold descriptors, which all have one type. */
void guard_call_indirect(struct body *body, uint32_t type, uint32_t table)
{
    const struct merge *merge = body->merge;
    const struct module_segment *content = only_content(merge, table);
    const uint32_t index = body_scratch(body, SCRATCH_TO);
    const uint32_t found = body_scratch(body, SCRATCH_LEFT);
    struct emitter *out = body->out;

    if (content != NULL) {
        EMIT(out, OP_LOCAL_TEE, index, OP_I32_CONST, content->offset, OP_I32_SUB);
        EMIT(out, OP_I32_CONST, content->count, OP_I32_GE_U);
    } else {
        check_index(body, table);
        EMIT(out, OP_TABLE_GET, table, OP_REF_IS_NULL);
    }
    body_stop_if(body);
    EMIT(out, OP_LOCAL_GET, index);
    EMIT(out, OP_CALL_INDIRECT, merge->first_helper_type + HELPER_STEPS_LEFT, table);
    EMIT(out, OP_LOCAL_TEE, found, OP_I64_CONST, 32, OP_I64_SHR_U);
    EMIT(out, OP_I64_CONST, merge->guest.types[type].shape, OP_I64_NE);
    body_stop_if(body);
    EMIT(out, OP_LOCAL_GET, found, OP_I32_WRAP, OP_CALL_INDIRECT, type, merge->guest.tables_count);
}

/* ---- any instruction ------------------------------------------------------------------------- */

/* What comes before an instruction that stays as it is. */
static void guard_kept(struct body *body, const struct wasm_instruction *instruction)
{
    const uint32_t opcode = instruction->opcode, index = instruction->immediates[0];
    const bool is_range =
        opcode == OP_TABLE_INIT || opcode == OP_TABLE_COPY || opcode == OP_TABLE_FILL;

    if (opcode == OP_MEMORY_INIT) guard_memory_init(body, index);
    if (opcode == OP_DATA_DROP) drop_segment(body, body->merge->data_globals[index]);
    if (opcode == OP_ELEM_DROP) drop_segment(body, body->merge->element_globals[index]);
    if (opcode == OP_TABLE_GET) check_index(body, index);
    if (opcode == OP_TABLE_SET) guard_table_set(body, index);
    if (opcode == OP_TABLE_GROW) guard_table_grow(body, index);
    if (is_range) guard_table_range(body, instruction);
    if (is_range || opcode == OP_TABLE_SET || opcode == OP_TABLE_GROW)
        body->merge->changes_tables = true;
}

void guard_instruction(struct body *body, const struct wasm_instruction *instruction)
{
    const uint32_t opcode = instruction->opcode;
    struct merge *merge = body->merge;

    if (wasm_within(opcode, OP_LOAD_FIRST, OP_STORE_LAST)) {
        move_access(body, instruction);
    } else if (wasm_within(opcode, OP_I32_DIV_S, OP_I32_REM_U) ||
               wasm_within(opcode, OP_I64_DIV_S, OP_I64_REM_U)) {
        guard_division(body, opcode);
    } else if (opcode == OP_MEMORY_SIZE) {
        EMIT(body->out, OP_GLOBAL_GET, merge->size, OP_I32_CONST, PAGE_SHIFT, OP_I32_SHR_U);
    } else if (opcode == OP_MEMORY_GROW) {
        call_helper(body, HELPER_GROW);
    } else if (opcode == OP_MEMORY_COPY || opcode == OP_MEMORY_FILL) {
        call_helper(body, opcode == OP_MEMORY_COPY ? HELPER_COPY : HELPER_FILL);
    } else if (opcode == OP_REF_FUNC) {
        EMIT(body->out, OP_REF_FUNC, merge_descriptor(merge, instruction->immediates[0]));
        merge->has_ref_func = true;
    } else {
        guard_kept(body, instruction);
        emit_same(body->out, instruction);
    }
}
