#include "rollup-kernel/host/wasm_reader.h"

enum { TYPE_NULLABLE = 0x63, TYPE_NOT_NULLABLE = 0x64, TYPE_F64 = 0x7c, TYPE_F32 = 0x7d };

/* Wasmtime's validator reads the limits of memories and tables as 64-bit numbers. Its compiler and Octez do not. */
#define NUMBER_BYTES_MAX 5u

struct wasm_reader wasm_reader_make(struct bytes bytes)
{
    return (struct wasm_reader){.reader = reader_make(bytes.data, bytes.len)};
}

void wasm_refuse(struct wasm_reader *wasm, const char *feature)
{
    if (wasm->feature != NULL) return;
    wasm->feature = feature;
    wasm->left = wasm->reader.left;
    reader_fail(&wasm->reader);
}

static uint64_t read_leb128(struct wasm_reader *wasm, bool is_signed)
{
    uint64_t value = 0;

    for (unsigned shift = 0; shift < 64; shift += 7) {
        const uint8_t byte = reader_u8(&wasm->reader);

        value |= (uint64_t)(byte & 0x7f) << shift;
        if (byte >= 0x80) continue;
        if (is_signed && byte >= 0x40) value |= UINT64_MAX << shift << 7;
        break;
    }
    return value;
}

uint32_t wasm_read_number(struct wasm_reader *wasm)
{
    const size_t before = wasm->reader.left;
    const uint64_t number = read_leb128(wasm, false);

    if (before - wasm->reader.left > NUMBER_BYTES_MAX)
        wasm_refuse(wasm, "a number of more than five bytes");
    return (uint32_t)number;
}

struct bytes wasm_read_bytes(struct wasm_reader *wasm)
{
    return reader_view(&wasm->reader, wasm_read_number(wasm));
}

uint8_t wasm_read_type(struct wasm_reader *wasm)
{
    const uint32_t type = wasm_read_number(wasm);

    if (type == TYPE_F32 || type == TYPE_F64) wasm_refuse(wasm, "floating point");
    if (type == TYPE_NULLABLE || type == TYPE_NOT_NULLABLE) wasm_refuse(wasm, "a typed reference");
    return (uint8_t)type;
}

static bool is_float(uint32_t opcode)
{
    return wasm_within(opcode, 0x2a, 0x2b) ||                 /* load */
           wasm_within(opcode, 0x38, 0x39) ||                 /* store */
           wasm_within(opcode, 0x43, 0x44) ||                 /* const */
           wasm_within(opcode, 0x5b, 0x66) ||                 /* comparisons */
           wasm_within(opcode, 0x8b, 0xa6) ||                 /* arithmetic */
           wasm_within(opcode, 0xa8, 0xab) ||                 /* i32.trunc */
           wasm_within(opcode, 0xae, 0xbf) ||                 /* other conversions */
           wasm_within(opcode, OP_PREFIXED, OP_PREFIXED + 7); /* trunc_sat */
}

unsigned wasm_count_immediates(uint32_t opcode)
{
    if (opcode == OP_CALL_INDIRECT || wasm_within(opcode, OP_LOAD_FIRST, OP_STORE_LAST) ||
        opcode == OP_MEMORY_INIT || opcode == OP_MEMORY_COPY || opcode == OP_TABLE_INIT ||
        opcode == OP_TABLE_COPY)
        return 2;
    return wasm_within(opcode, OP_BLOCK, OP_IF) || wasm_within(opcode, OP_BR, OP_BR_IF) ||
           opcode == OP_CALL || wasm_within(opcode, OP_LOCAL_GET, OP_TABLE_SET) ||
           wasm_within(opcode, OP_MEMORY_SIZE, OP_I64_CONST) || opcode == OP_REF_NULL ||
           opcode == OP_REF_FUNC || opcode >= OP_PREFIXED;
}

static uint32_t read_immediate(struct wasm_reader *wasm, uint32_t opcode, unsigned index)
{
    const bool is_memory = opcode == OP_MEMORY_COPY || opcode == OP_MEMORY_FILL ||
                           (opcode == OP_MEMORY_INIT && index == 1);

    if (wasm_within(opcode, OP_BLOCK, OP_IF)) return wasm_read_type(wasm);
    if (!is_memory) return wasm_read_number(wasm);
    if (reader_u8(&wasm->reader) != 0) wasm_refuse(wasm, "a memory index of several bytes");
    return 0;
}

static void read_labels(struct wasm_instruction *instruction, struct wasm_reader *wasm)
{
    instruction->immediates[0] = wasm_read_number(wasm) + 1;
    const struct reader before = wasm->reader;

    for (uint32_t left = instruction->immediates[0]; left > 0 && !wasm->reader.failed; left--)
        (void)wasm_read_number(wasm);
    instruction->labels = (struct bytes){before.next, before.left - wasm->reader.left};
}

struct wasm_instruction wasm_read_instruction(struct wasm_reader *wasm)
{
    const struct reader before = wasm->reader;
    uint32_t opcode = reader_u8(&wasm->reader);

    if (opcode == OP_PREFIX) opcode = OP_PREFIXED + wasm_read_number(wasm);
    struct wasm_instruction instruction = {.opcode = opcode};

    if (is_float(opcode)) {
        wasm_refuse(wasm, "floating point");
    } else if (opcode == OP_BR_TABLE) {
        read_labels(&instruction, wasm);
    } else if (opcode == OP_SELECT_TYPED) {
        (void)wasm_read_number(wasm); /* of types, which is 1 */
        (void)wasm_read_type(wasm);
    } else if (opcode == OP_I32_CONST || opcode == OP_I64_CONST) {
        instruction.constant = (int64_t)read_leb128(wasm, true);
    } else {
        for (unsigned i = 0, count = wasm_count_immediates(opcode); i < count; i++)
            instruction.immediates[i] = read_immediate(wasm, opcode, i);
    }
    instruction.bytes = (struct bytes){before.next, before.left - wasm->reader.left};
    return instruction;
}

struct wasm_instruction wasm_read_constant(struct wasm_reader *wasm)
{
    const struct wasm_instruction instruction = wasm_read_instruction(wasm);

    if (wasm_read_instruction(wasm).opcode != OP_END)
        wasm_refuse(wasm, "an extended constant expression");
    return instruction;
}
