#include "rollup-kernel/host/wrap/emit.h"

#define NUMBER_BYTES_MAX 10u

void emit_byte(struct emitter *out, uint8_t byte)
{
    writer_u8(&out->writer, byte);
}

void emit_number(struct emitter *out, uint64_t number)
{
    for (; number >= 0x80; number >>= 7)
        emit_byte(out, (uint8_t)(number | 0x80));
    emit_byte(out, (uint8_t)number);
}

static void emit_signed(struct emitter *out, int64_t number)
{
    for (; number < -0x40 || number >= 0x40; number >>= 7)
        emit_byte(out, (uint8_t)(number | 0x80));
    emit_byte(out, (uint8_t)(number & 0x7f));
}

void emit_bytes(struct emitter *out, struct bytes bytes)
{
    emit_number(out, bytes.len);
    if (bytes.len > 0) writer_copy(&out->writer, bytes.data, bytes.len);
}

void emit_same(struct emitter *out, const struct wasm_instruction *instruction)
{
    writer_copy(&out->writer, instruction->bytes.data, instruction->bytes.len);
    out->ticks += STEP_TICKS;
}

void emit_list(struct emitter *out, const int64_t *words, size_t count)
{
    for (size_t at = 0; at < count; out->ticks += STEP_TICKS) {
        const uint32_t opcode = (uint32_t)words[at++];
        const size_t end = at + wasm_count_immediates(opcode);

        CHECK(end <= count);
        emit_byte(out, opcode < OP_PREFIXED ? (uint8_t)opcode : OP_PREFIX);
        if (opcode >= OP_PREFIXED) emit_number(out, opcode - OP_PREFIXED);
        for (; at < end; at++) {
            if (opcode == OP_I32_CONST)
                emit_signed(out, (int32_t)words[at]);
            else if (opcode == OP_I64_CONST)
                emit_signed(out, words[at]);
            else
                emit_number(out, (uint64_t)words[at]);
        }
    }
}

size_t emit_later(struct emitter *out)
{
    EMIT(out, OP_I64_CONST, EMIT_LATER_MAX);
    return out->writer.len - 2;
}

void emit_set_later(struct emitter *out, size_t at, uint64_t value)
{
    CHECK(value <= EMIT_LATER_MAX);
    if (out->writer.failed) return;
    out->writer.data[at] = (uint8_t)(value | 0x80);
    out->writer.data[at + 1] = (uint8_t)(value >> 7);
}

void emit_insert(struct emitter *out, size_t at, struct bytes bytes)
{
    const size_t moved = out->writer.len - at;

    writer_copy(&out->writer, bytes.data, bytes.len);
    if (out->writer.failed) return;
    memmove(out->writer.data + at + bytes.len, out->writer.data + at, moved);
    memcpy(out->writer.data + at, bytes.data, bytes.len);
}

void emit_insert_length(struct emitter *out, size_t at)
{
    uint8_t bytes[NUMBER_BYTES_MAX];
    struct emitter length = {.writer = writer_make(bytes, sizeof bytes)};

    emit_number(&length, out->writer.len - at);
    emit_insert(out, at, writer_view(&length.writer));
}
