/* Writes WebAssembly's binary format. Every number gets its shortest encoding unless a function says otherwise. */
#ifndef HOST_WRAP_EMIT_H
#define HOST_WRAP_EMIT_H

#include "rollup-kernel/host/wasm_reader.h"

/* What Octez' interpreter takes for an ordinary instruction. */
#define STEP_TICKS 6u

struct emitter {
    struct writer writer;
    uint64_t ticks; /* grows by STEP_TICKS with each instruction */
};

void emit_byte(struct emitter *out, uint8_t byte);
void emit_number(struct emitter *out, uint64_t number);

/* With their length before them. */
void emit_bytes(struct emitter *out, struct bytes bytes);

/* An instruction as it was read. */
void emit_same(struct emitter *out, const struct wasm_instruction *instruction);

/* Instructions, each as its opcode and its immediates. */
void emit_list(struct emitter *out, const int64_t *words, size_t count);
#define EMIT(out, ...)                             \
    emit_list(out, (const int64_t[]){__VA_ARGS__}, \
              sizeof(const int64_t[]){__VA_ARGS__} / sizeof(int64_t))

/* An i64.const whose value, from 0 to EMIT_LATER_MAX, is set afterwards at the returned position. */
#define EMIT_LATER_MAX 8191u
size_t emit_later(struct emitter *out);
void emit_set_later(struct emitter *out, size_t at, uint64_t value);

/* Both move what was written from `at` on: behind `bytes`, or behind its own length. */
void emit_insert(struct emitter *out, size_t at, struct bytes bytes);
void emit_insert_length(struct emitter *out, size_t at);

#endif
