/* The codes of WebAssembly's binary format that generate.c writes. */
#ifndef TESTS_KERNEL_WRAP_OPCODES_H
#define TESTS_KERNEL_WRAP_OPCODES_H

enum { I32 = 0x7f, I64 = 0x7e, FUNCREF = 0x70, VOID = 0x40 };

enum opcode {
    UNREACHABLE = 0x00,
    BLOCK = 0x02,
    LOOP,
    IF,
    ELSE,
    END = 0x0b,
    BR,
    BR_IF,
    BR_TABLE,
    RETURN,
    CALL,
    CALL_INDIRECT,
    DROP = 0x1a,
    SELECT,
    LOCAL_GET = 0x20,
    LOCAL_SET,
    LOCAL_TEE,
    GLOBAL_GET,
    GLOBAL_SET,
    TABLE_GET,
    TABLE_SET,
    I32_LOAD = 0x28,
    I32_LOAD8_U = 0x2d,
    I32_STORE = 0x36,
    I64_STORE,
    MEMORY_SIZE = 0x3f,
    MEMORY_GROW,
    I32_CONST,
    I64_CONST,
    I32_EQZ = 0x45,
    I32_EQ,
    I32_GT_S = 0x4a,
    I64_EQ = 0x51,
    I32_CLZ = 0x67,
    I32_ADD = 0x6a,
    I32_SUB,
    I32_AND = 0x71,
    I32_OR,
    I32_SHL = 0x74,
    I64_CLZ = 0x79,
    I64_ADD = 0x7c,
    I64_OR = 0x84,
    I32_WRAP = 0xa7,
    I64_EXTEND_S = 0xac,
    I32_EXTEND8 = 0xc0,
    I64_EXTEND8 = 0xc2,
    REF_NULL = 0xd0,
    REF_IS_NULL,
    REF_FUNC,
    PREFIX = 0xfc,
};

/* Behind PREFIX. */
enum {
    MEMORY_INIT = 8,
    DATA_DROP,
    MEMORY_COPY,
    MEMORY_FILL,
    TABLE_INIT,
    ELEM_DROP,
    TABLE_COPY,
    TABLE_GROW,
    TABLE_SIZE,
    TABLE_FILL
};

#endif
