/* Decodes the numbers, types and instructions of a module that has passed validation as WebAssembly 2.0 without SIMD. It fails at
 * what Octez refuses in such a module. All numbers are from the chapter "Binary Format" of the WebAssembly specification. */
#ifndef HOST_WASM_READER_H
#define HOST_WASM_READER_H

#include "common/format/format.h"

#define WASM_HEADER_BYTES 8u

/* The limits of Octez' Wasmer 7.2.1 that Wasmtime lacks (wasmparser's limits.rs, and lib/vm/src/table.rs). */
#define WASM_TABLES_MAX    100u
#define WASM_TABLE_MAX_MAX 134217728u /* the maximum that a table may declare */

enum {
    SECTION_CUSTOM,
    SECTION_TYPES,
    SECTION_IMPORTS,
    SECTION_FUNCTIONS,
    SECTION_TABLES,
    SECTION_MEMORIES,
    SECTION_GLOBALS,
    SECTION_EXPORTS,
    SECTION_START,
    SECTION_ELEMENTS,
    SECTION_CODE,
    SECTION_DATA,
    SECTION_DATA_COUNT,
};

enum {
    TYPE_NONE = 0x40,
    TYPE_FUNCTION = 0x60,
    TYPE_EXTERNREF = 0x6f,
    TYPE_FUNCREF = 0x70,
    TYPE_I64 = 0x7e,
    TYPE_I32 = 0x7f,
};

/* Flags of data and element segments. A passive one that is indexed only declares functions. */
enum { SEGMENT_PASSIVE = 1, SEGMENT_INDEXED = 2, SEGMENT_EXPRESSIONS = 4 };

/* The opcodes that the code names. */
enum {
    OP_UNREACHABLE = 0x00,
    OP_BLOCK = 0x02,
    OP_LOOP = 0x03,
    OP_IF = 0x04,
    OP_ELSE = 0x05,
    OP_END = 0x0b,
    OP_BR = 0x0c,
    OP_BR_IF = 0x0d,
    OP_BR_TABLE = 0x0e,
    OP_RETURN = 0x0f,
    OP_CALL = 0x10,
    OP_CALL_INDIRECT = 0x11,
    OP_DROP = 0x1a,
    OP_SELECT = 0x1b,
    OP_SELECT_TYPED = 0x1c,
    OP_LOCAL_GET = 0x20,
    OP_LOCAL_SET = 0x21,
    OP_LOCAL_TEE = 0x22,
    OP_GLOBAL_GET = 0x23,
    OP_GLOBAL_SET = 0x24,
    OP_TABLE_GET = 0x25,
    OP_TABLE_SET = 0x26,
    OP_LOAD_FIRST = 0x28,
    OP_STORE_FIRST = 0x36,
    OP_STORE_LAST = 0x3e,
    OP_MEMORY_SIZE = 0x3f,
    OP_MEMORY_GROW = 0x40,
    OP_I32_CONST = 0x41,
    OP_I64_CONST = 0x42,
    OP_I32_EQZ = 0x45,
    OP_I32_EQ = 0x46,
    OP_I32_LT_S = 0x48,
    OP_I32_GT_U = 0x4b,
    OP_I32_GE_U = 0x4f,
    OP_I64_EQZ = 0x50,
    OP_I64_EQ = 0x51,
    OP_I64_NE = 0x52,
    OP_I64_LT_S = 0x53,
    OP_I64_GT_U = 0x56,
    OP_I32_ADD = 0x6a,
    OP_I32_SUB = 0x6b,
    OP_I32_DIV_S = 0x6d,
    OP_I32_REM_U = 0x70,
    OP_I32_AND = 0x71,
    OP_I32_OR = 0x72,
    OP_I32_SHL = 0x74,
    OP_I32_SHR_U = 0x76,
    OP_I64_ADD = 0x7c,
    OP_I64_SUB = 0x7d,
    OP_I64_MUL = 0x7e,
    OP_I64_DIV_S = 0x7f,
    OP_I64_REM_U = 0x82,
    OP_I64_OR = 0x84,
    OP_I64_SHR_U = 0x88,
    OP_I32_WRAP = 0xa7,
    OP_I64_EXTEND_U = 0xad,
    OP_REF_NULL = 0xd0,
    OP_REF_IS_NULL = 0xd1,
    OP_REF_FUNC = 0xd2,
    OP_PREFIX = 0xfc,

    /* OP_PREFIXED plus the number that follows the prefix. */
    OP_PREFIXED = 0x100,
    OP_MEMORY_INIT = OP_PREFIXED + 8,
    OP_DATA_DROP,
    OP_MEMORY_COPY,
    OP_MEMORY_FILL,
    OP_TABLE_INIT,
    OP_ELEM_DROP,
    OP_TABLE_COPY,
    OP_TABLE_GROW,
    OP_TABLE_SIZE,
    OP_TABLE_FILL,
};

struct wasm_reader {
    struct reader reader; /* failed once a feature is found */
    const char *feature;
    size_t left; /* bytes after the feature */
};

struct wasm_instruction {
    uint32_t opcode;
    uint32_t immediates[2]; /* of br_table: the number of labels, with the default */
    int64_t constant;
    struct bytes labels; /* of br_table */
    struct bytes bytes;  /* all of it */
};

struct wasm_reader wasm_reader_make(struct bytes bytes);

/* Fails the reader, and keeps the name of the first feature. */
void wasm_refuse(struct wasm_reader *wasm, const char *feature);

/* LEB128. Linkers pad it, which the reader of BCS lengths would refuse. */
uint32_t wasm_read_number(struct wasm_reader *wasm);
struct bytes wasm_read_bytes(struct wasm_reader *wasm);
uint8_t wasm_read_type(struct wasm_reader *wasm);
struct wasm_instruction wasm_read_instruction(struct wasm_reader *wasm);

/* The only instruction of a constant expression. */
struct wasm_instruction wasm_read_constant(struct wasm_reader *wasm);

/* How many numbers follow the opcode. Not for br_table and the typed select. */
unsigned wasm_count_immediates(uint32_t opcode);

static inline bool wasm_within(uint32_t opcode, uint32_t first, uint32_t last)
{
    return opcode >= first && opcode <= last;
}

#endif
