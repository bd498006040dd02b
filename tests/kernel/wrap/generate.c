#include "tests/kernel/wrap/generate.h"

#include "common/wrapped/wrapped.h"
#include "tests/kernel/wrap/blobs.h"
#include "tests/kernel/wrap/opcodes.h"

#define COUNT(array)     ((uint32_t)(sizeof(array) / sizeof(array)[0]))
#define BYTES(blob, ...) blob_add(blob, (uint8_t[]){__VA_ARGS__}, sizeof((uint8_t[]){__VA_ARGS__}))
#define EMIT(...)        BYTES(&code, __VA_ARGS__)

/* The memory. Programs work in the window, and otherwise only far above it. */
#define RESULT_AT    0u
#define INFO_AT      16u
#define MESSAGE_AT   32u
#define PATHS_AT     256u
#define PATH_BYTES   64u
#define WINDOW_AT    4096u
#define WINDOW_BYTES 2048u

/* Programs use those from FIRST_PATH on. */
enum { PATH_LOG, PATH_READS, PATH_WINDOW, PATH_REBOOT, PATH_REQUESTS, FIRST_PATH };
static const char *const paths[] = {
    GENERATE_LOG,
    GENERATE_READS,
    "/window",
    "/kernel/env/reboot",
    "\1\2\3\4",
    "/a",
    "/a/b",
    "/a/c",
    "/a//",
    "/dsn",
    "/dsnx",
    "/dsn/index",
    "/dsn/wrapper",
    "/kernel/x",
    "/kernel/env/x",
    "/readonly/x",
    "/readonly/kernel/env",
    "/readonly/kernel/env/stuck",
    "/readonly/kernel/env/reboot_counter",
};

/* Arguments: a for an address, n for a size, 0, o for an offset, s for a value's size, i for an index, r for a
 * request and its size, p for a path and its size, and P for one that is not the root. */
static const struct import {
    const char *name;
    const char *arguments;
    uint8_t result;
} imports[] = {
    {"read_input", "aan", I32},
    {"store_write", "poan", I32},
    {"store_value_size", "p", I32},
    {"store_has", "p", I32},
    {"store_delete", "p", I32},
    {"write_output", "an", I32},
    {"write_debug", "an", VOID},
    {"store_exists", "p", I32},
    {"store_delete_value", "p", I32},
    {"store_copy", "Pp", I32},
    {"store_move", "pp", I32},
    {"store_list_size", "P", I64},
    {"store_get_nth_key", "Pian", I32},
    {"store_read", "poan", I32},
    {"store_create", "ps", I32},
    {"__internal_store_get_hash", "pa0", I32},
    {"reveal_preimage", "anan", I32},
    {"reveal_metadata", "an", I32},
    {"reveal", "ran", I32},
};

/* An import has the type of its own number. Leaves call only imports, so no program recurses. */
#define LEAVES 6u
enum function {
    READ_INPUT,
    STORE_WRITE,
    STORE_VALUE_SIZE,
    STORE_HAS,
    STORE_DELETE,
    OBSERVE = COUNT(imports),
    FIRST_LEAF,
    FIRST_PROGRAM = FIRST_LEAF + LEAVES,
    START = FIRST_PROGRAM + GENERATE_PROGRAMS,
    RECURSE,
    KERNEL_RUN,
};
enum { TYPE_OBSERVE = COUNT(imports), TYPE_PROGRAM, TYPE_RUN };

/* Locals: four i32, of which two are parameters, then two i64, then a counter for each depth of statements. */
#define DEPTH_MAX 3u
enum { FIRST_I64 = 4, FIRST_COUNTER = 6 };

static uint64_t seed_state;
static struct blob code; /* of the function at hand */
static bool is_leaf;
static bool is_reader;
static bool is_loop[DEPTH_MAX + 1]; /* by depth */

static uint8_t below(uint32_t bound)
{
    return (uint8_t)random_below(&seed_state, bound);
}

static bool one_in(uint32_t count)
{
    return random_below(&seed_state, count) == 0;
}

#define PICK(...) ((int64_t[]){__VA_ARGS__})[below(COUNT(((int64_t[]){__VA_ARGS__})))]

static void add_signed(struct blob *blob, int64_t value)
{
    for (; value < -64 || value > 63; value >>= 7)
        blob_u8(blob, 128 + (unsigned)(value & 127));
    blob_u8(blob, (unsigned)(value & 127));
}

static void constant(int64_t value)
{
    EMIT(I32_CONST);
    add_signed(&code, (int32_t)value);
}

/* ---- expressions ----------------------------------------------------------------------------- */

static void number(uint8_t type, uint32_t depth);

static void masked(uint32_t mask, uint32_t depth)
{
    number(I32, depth);
    constant(mask);
    EMIT(I32_AND);
}

/* One in `odds` is at the end of the memory, or beyond it. */
static void address(uint32_t odds, uint32_t depth)
{
    if (!one_in(odds)) {
        masked(WINDOW_BYTES - 1, depth);
        constant(WINDOW_AT);
        EMIT(I32_ADD);
    } else if (!one_in(4)) {
        EMIT(MEMORY_SIZE, 0, I32_CONST, 16, I32_SHL);
        constant(PICK(-1, 0, 1, 4, 8, 9, 16, 40, 41, 64));
        EMIT(I32_SUB);
    } else {
        constant(PICK(-1, INT32_MIN, -65536 * (int64_t)WRAPPED_MEMORY_PAGES + WINDOW_AT));
    }
}

static void size(uint32_t odds)
{
    constant(one_in(odds) ? PICK(0, 2048, 2049, 4096, 4097, INT32_MAX, INT32_MIN, -1) : below(41));
}

static void load_or_store(int64_t opcode)
{
    EMIT((uint8_t)opcode, 0);
    blob_length(&code, one_in(150)
                           ? (uint32_t)PICK(-1, -8, -65536 * (int64_t)WRAPPED_MEMORY_PAGES, 65536)
                           : below(16));
}

static void path(uint32_t index)
{
    constant(PATHS_AT + PATH_BYTES * index);
    constant((int64_t)strlen(paths[index]));
}

static void any_path(bool may_be_root)
{
    const uint32_t index = FIRST_PATH + below(one_in(2) ? 3 : COUNT(paths) - FIRST_PATH);
    const int64_t len = (int64_t)strlen(paths[index]);

    constant(one_in(20) ? PICK(-1, -65536 * (int64_t)WRAPPED_MEMORY_PAGES)
                        : PATHS_AT + PATH_BYTES * index);
    constant(one_in(8) ? PICK(len - 1, len + 1, 241, -1, may_be_root ? 0 : 1) : len);
}

/* Leaves an i32. */
static void host_call(uint32_t depth)
{
    uint8_t function = one_in(4) ? STORE_WRITE : below(COUNT(imports));

    if (function == READ_INPUT && !is_reader) function = STORE_HAS;
    for (const char *kind = imports[function].arguments; *kind != '\0'; kind++) {
        if (*kind == 'p' || *kind == 'P') any_path(*kind == 'p');
        if (*kind == 'a') address(6, depth);
        if (*kind == 'n') size(8);
        if (*kind == '0') constant(0);
        if (*kind == 'o') constant(PICK(0, 0, 0, 0, 1, 20, 3000, -1));
        if (*kind == 's') constant(PICK(0, 5, 3000, -1));
        if (*kind == 'i') EMIT(I64_CONST, (uint8_t)PICK(0, 0, 1, 2, 9));
        if (*kind == 'r') constant(PATHS_AT + PATH_BYTES * PATH_REQUESTS + below(5));
        if (*kind == 'r') constant(PICK(1, 1, 1, 0, 2, 8, 34, -1));
    }
    EMIT(CALL, function);
    if (imports[function].result == VOID) constant(0);
    if (imports[function].result == I64) EMIT(I32_WRAP);
}

/* Most are in the table, and those hold a leaf at first. */
static void table_index(void)
{
    constant(one_in(25) ? PICK(6, 7, 8, 9, 16, -1) : below(6));
}

static void reference(void)
{
    if (one_in(3)) {
        table_index();
        EMIT(TABLE_GET, 0);
    } else if (one_in(6)) {
        EMIT(REF_NULL, FUNCREF);
    } else {
        EMIT(REF_FUNC, one_in(6) ? STORE_HAS : (uint8_t)(FIRST_LEAF + below(LEAVES)));
    }
}

static void call(uint32_t depth)
{
    number(I32, depth);
    number(I32, depth);
    if (is_leaf) {
        EMIT(I32_SUB);
    } else if (one_in(2)) {
        EMIT(CALL, (uint8_t)(FIRST_LEAF + below(LEAVES)));
    } else {
        table_index();
        EMIT(CALL_INDIRECT, one_in(2) ? TYPE_PROGRAM : STORE_HAS, 0); /* equal types */
    }
}

static void only_i32(uint32_t depth)
{
    const uint8_t type = one_in(2) ? I32 : I64;

    switch (below(9)) {
    case 0:
        number(type, depth);
        number(type, depth);
        EMIT((uint8_t)((type == I32 ? I32_EQ : I64_EQ) + below(10)));
        break;
    case 1:
        number(I64, depth);
        EMIT(I32_WRAP);
        break;
    case 2:
        constant(PICK(0, 0, 1, 65536, -1, -(int64_t)WRAPPED_MEMORY_PAGES));
        EMIT(MEMORY_GROW, 0, MEMORY_SIZE, 0, I32_ADD);
        break;
    case 3:
        reference();
        constant(PICK(0, 1, 5, -1));
        EMIT(PREFIX, TABLE_GROW, 0, PREFIX, TABLE_SIZE, 0, I32_ADD);
        break;
    case 4:
        reference();
        EMIT(REF_IS_NULL);
        break;
    case 5:
    case 6:
        call(depth);
        break;
    default:
        host_call(depth);
    }
}

static void atom(uint8_t type)
{
    const int64_t smallest = type == I32 ? INT32_MIN : INT64_MIN;
    const int64_t value =
        PICK(0, 1, -1, -1, 7, smallest, smallest, (int32_t)random_next(&seed_state));

    if (one_in(3)) {
        EMIT(type == I32 ? I32_CONST : I64_CONST);
        add_signed(&code, value);
    } else if (one_in(4)) {
        EMIT(GLOBAL_GET, type == I32 ? (uint8_t)(2 * below(2)) : 1);
    } else {
        EMIT(LOCAL_GET, type == I32 ? below(FIRST_I64) : (uint8_t)(FIRST_I64 + below(2)));
    }
}

/* The 15 operators from `add` on, of which the fourth to the seventh divide. */
static void binary(uint8_t type, uint32_t depth)
{
    const uint8_t chosen = below(15);

    number(type, depth);
    number(type, depth);
    if (chosen >= 3 && chosen <= 6 && !one_in(8))
        EMIT(type == I32 ? I32_CONST : I64_CONST, 1, type == I32 ? I32_OR : I64_OR);
    EMIT((uint8_t)((type == I32 ? I32_ADD : I64_ADD) + chosen));
}

static void branching(uint8_t type, uint32_t depth)
{
    if (one_in(2)) {
        number(I32, depth);
        EMIT(IF, type);
        number(type, depth);
        EMIT(ELSE);
    } else {
        EMIT(BLOCK, type);
        number(type, depth);
        masked(1, depth);
        EMIT(BR_IF, 0, DROP);
    }
    number(type, depth);
    EMIT(END);
}

static void number(uint8_t type, uint32_t depth)
{
    switch (depth-- == 0 ? 0 : below(10)) {
    case 0:
        atom(type);
        break;
    case 1:
    case 2:
        binary(type, depth);
        break;
    case 3:
        number(type, depth);
        EMIT((uint8_t)(type == I32 ? PICK(I32_CLZ, I32_CLZ + 1, I32_CLZ + 2, I32_EQZ, I32_EXTEND8,
                                          I32_EXTEND8 + 1)
                                   : PICK(I64_CLZ, I64_CLZ + 2, I64_EXTEND8, I64_EXTEND8 + 1,
                                          I64_EXTEND8 + 2)));
        break;
    case 4:
        address(30, depth);
        load_or_store(I32_LOAD +
                      (type == I32 ? PICK(0, 4, 5, 6, 7) : PICK(1, 8, 9, 10, 11, 12, 13)));
        break;
    case 5:
        number(type, depth);
        number(type, depth);
        masked(1, depth);
        EMIT(SELECT);
        break;
    case 6:
        branching(type, depth);
        break;
    default:
        only_i32(depth);
        if (type == I64) EMIT((uint8_t)(I64_EXTEND_S + below(2)));
    }
}

/* ---- statements ------------------------------------------------------------------------------ */

static void statements(uint32_t depth);

static void bulk_memory(void)
{
    const int64_t kind = PICK(MEMORY_INIT, MEMORY_COPY, MEMORY_FILL);

    address(10, 1);
    if (kind == MEMORY_INIT)
        constant(one_in(15) ? PICK(60, 64, 65, -1) : below(24));
    else
        address(10, 1);
    size(20);
    EMIT(PREFIX, (uint8_t)kind);
    if (kind != MEMORY_FILL) EMIT(kind == MEMORY_INIT ? 1 : 0);
    EMIT(0);
    if (one_in(15)) EMIT(PREFIX, DATA_DROP, below(2));
}

static void bulk_table(void)
{
    const int64_t kind = PICK(TABLE_SET, TABLE_FILL, TABLE_COPY, TABLE_INIT);

    table_index();
    if (kind == TABLE_SET || kind == TABLE_FILL)
        reference();
    else
        constant(below(4));
    if (kind == TABLE_SET) {
        EMIT(TABLE_SET, 0);
        return;
    }
    constant(one_in(15) ? PICK(9, -1) : below(3));
    EMIT(PREFIX, (uint8_t)kind);
    if (kind != TABLE_FILL) EMIT(kind == TABLE_INIT ? 1 : 0);
    EMIT(0);
    if (one_in(15)) EMIT(PREFIX, ELEM_DROP, 1);
}

static void nested(uint32_t depth)
{
    const uint8_t counter = (uint8_t)(FIRST_COUNTER + depth);
    const uint8_t kind = (uint8_t)PICK(BLOCK, LOOP, IF);

    is_loop[depth + 1] = kind == LOOP;
    if (kind == LOOP) EMIT(I32_CONST, (uint8_t)(1 + below(3)), LOCAL_SET, counter);
    if (kind == IF) masked(1, 2);
    EMIT(kind, VOID);
    statements(depth + 1);
    if (kind == LOOP) EMIT(LOCAL_GET, counter, I32_CONST, 1, I32_SUB, LOCAL_TEE, counter, BR_IF, 0);
    if (kind == IF && one_in(2)) {
        EMIT(ELSE);
        statements(depth + 1);
    }
    EMIT(END);
}

/* Of an enclosing block, or else of the one that is around the whole body. A branch to a loop would skip its counter. */
static uint8_t label(uint32_t depth)
{
    const uint8_t chosen = below(depth + 1);

    return is_loop[depth - chosen] ? (uint8_t)depth : chosen;
}

static void jump(uint32_t depth)
{
    if (depth > 0 && one_in(3)) {
        masked(3, 1);
        EMIT(BR_TABLE, 2, label(depth), label(depth), label(depth));
    } else if (one_in(2)) {
        masked(3, 1);
        EMIT(I32_EQZ, BR_IF, label(depth));
    } else {
        masked(7, 1);
        EMIT(I32_EQZ, IF, VOID);
        number(I32, 1);
        EMIT((uint8_t)PICK(RETURN, RETURN, UNREACHABLE), END);
    }
}

static void statement(uint32_t depth)
{
    const bool is_wide = one_in(2);

    switch (below(depth < DEPTH_MAX ? 14 : 11)) {
    case 0:
        number(is_wide ? I64 : I32, 3);
        EMIT(LOCAL_SET, is_wide ? (uint8_t)(FIRST_I64 + below(2)) : below(FIRST_I64));
        break;
    case 1:
        number(is_wide ? I64 : I32, 2);
        EMIT(GLOBAL_SET, is_wide);
        break;
    case 2:
        address(20, 1);
        number(is_wide ? I64 : I32, 2);
        load_or_store(I32_STORE + (is_wide ? PICK(1, 6, 7, 8) : PICK(0, 4, 5)));
        break;
    case 3:
        bulk_memory();
        break;
    case 4:
        bulk_table();
        break;
    case 5:
        jump(depth);
        break;
    case 6:
    case 7:
        number(I64, 3);
        EMIT(CALL, OBSERVE);
        break;
    case 8:
    case 9:
    case 10:
        host_call(1);
        EMIT(I64_EXTEND_S, CALL, OBSERVE);
        break;
    default:
        nested(depth);
    }
}

static void statements(uint32_t depth)
{
    for (uint32_t left = 1 + below(depth == 0 && !is_leaf ? 12 : 3); left > 0; left--)
        statement(depth);
}

/* ---- functions ------------------------------------------------------------------------------- */

static void ask_reboot(void)
{
    path(PATH_REBOOT);
    EMIT(I32_CONST, 0, I32_CONST, 0, I32_CONST, 0, CALL, STORE_WRITE, DROP);
}

static void write_program(void)
{
    EMIT(3, 2, I32, 2, I64, DEPTH_MAX, I32);
    if (!is_leaf && one_in(3)) ask_reboot();
    EMIT(BLOCK, VOID);
    statements(0);
    EMIT(END);
    number(I32, 2);
}

/* Uses local 1. */
static void append(uint32_t to, uint8_t from, uint32_t len)
{
    path(to);
    path(to);
    EMIT(CALL, STORE_VALUE_SIZE, LOCAL_TEE, 1, I32_CONST, 0, LOCAL_GET, 1, I32_CONST, 0, I32_GT_S,
         SELECT, I32_CONST, from);
    constant(len);
    EMIT(CALL, STORE_WRITE, DROP);
}

static void write_observe(void)
{
    EMIT(1, 1, I32, I32_CONST, RESULT_AT, LOCAL_GET, 0, I64_STORE, 0, 0);
    append(PATH_LOG, RESULT_AT, 8);
}

static void if_program(uint8_t program)
{
    EMIT(I32_CONST, MESSAGE_AT, I32_LOAD8_U, 0, 1, I32_CONST, program, I32_EQ, IF, VOID);
}

/* The step limit ends a level even if the guest has asked for a reboot. */
static void write_stops(void)
{
    if_program(GENERATE_TRAP);
    EMIT(UNREACHABLE, END);
    if_program(GENERATE_RECURSE);
    EMIT(CALL, RECURSE, END);
    if_program(GENERATE_LOOP);
    EMIT(LOOP, VOID, BR, 0, END, END);
}

static void write_kernel_run(void)
{
    EMIT(1, 2, I32, LOOP, VOID, I32_CONST, INFO_AT, I32_CONST, MESSAGE_AT);
    constant(sizeof(struct generate_read) - offsetof(struct generate_read, message));
    EMIT(CALL, READ_INPUT, LOCAL_TEE, 0, I32_EQZ, BR_IF, 1);
    EMIT(I32_CONST, INFO_AT, LOCAL_GET, 0, I32_STORE, 0, offsetof(struct generate_read, len));
    append(PATH_READS, INFO_AT, sizeof(struct generate_read));
    EMIT(I32_CONST, MESSAGE_AT, I32_LOAD8_U, 0, 0, I32_EQZ, BR_IF, 0);
    write_stops();
    for (uint8_t i = 0; i < GENERATE_PROGRAMS; i++) {
        if_program(i);
        EMIT(I32_CONST, MESSAGE_AT, I32_LOAD, 0, 2, I32_CONST, MESSAGE_AT, I32_LOAD, 0, 6);
        EMIT(CALL, (uint8_t)(FIRST_PROGRAM + i), I64_EXTEND_S, CALL, OBSERVE, END);
    }
    EMIT(GLOBAL_GET, 0, I64_EXTEND_S, GLOBAL_GET, 1, I64_ADD, CALL, OBSERVE);
    path(PATH_WINDOW);
    constant(0);
    constant(WINDOW_AT);
    constant(WINDOW_BYTES);
    EMIT(CALL, STORE_WRITE, DROP, BR, 0, END);
}

/* ---- the module ------------------------------------------------------------------------------ */

/* Takes the content. */
static void add_section(struct blob *wasm, unsigned kind, struct blob *content)
{
    blob_u8(wasm, kind);
    blob_length(wasm, (uint32_t)content->len);
    blob_add(wasm, content->data, content->len);
    blob_free(content);
}

static void add_name(struct blob *blob, const char *name)
{
    blob_length(blob, (uint32_t)strlen(name));
    blob_add(blob, name, strlen(name));
}

static void add_types_and_imports(struct blob *wasm)
{
    struct blob types = {0}, names = {0};

    blob_u8(&types, TYPE_RUN + 1);
    blob_u8(&names, COUNT(imports));
    for (uint8_t i = 0; i < COUNT(imports); i++) {
        const size_t count_at = types.len + 1;

        BYTES(&types, 0x60, 0);
        for (const char *kind = imports[i].arguments; *kind != '\0'; kind++) {
            blob_u8(&types, *kind == 'i' ? I64 : I32);
            if (strchr("pPr", *kind) != NULL) blob_u8(&types, I32);
        }
        types.data[count_at] = (uint8_t)(types.len - count_at - 1);
        blob_u8(&types, imports[i].result != VOID);
        if (imports[i].result != VOID) blob_u8(&types, imports[i].result);
        add_name(&names, "smart_rollup_core");
        add_name(&names, imports[i].name);
        BYTES(&names, 0, i);
    }
    BYTES(&types, 0x60, 1, I64, 0, 0x60, 2, I32, I32, 1, I32, 0x60, 0, 0);
    add_section(wasm, 1, &types);
    add_section(wasm, 2, &names);
}

static void add_declarations(struct blob *wasm)
{
    const uint8_t pages = (uint8_t)(1 + below(2));
    struct blob part = {0};

    BYTES(&part, KERNEL_RUN + 1 - OBSERVE, TYPE_OBSERVE);
    for (unsigned function = FIRST_LEAF; function <= KERNEL_RUN; function++)
        blob_u8(&part, function < START ? TYPE_PROGRAM : TYPE_RUN);
    add_section(wasm, 3, &part);
    BYTES(&part, 1, FUNCREF, 1, 9, 16);
    add_section(wasm, 4, &part);
    BYTES(&part, 1, below(2), pages);
    if (part.data[1] == 1) blob_u8(&part, pages + below(3));
    add_section(wasm, 5, &part);
    BYTES(&part, 3, I32, 1, I32_CONST, below(128), END, I64, 1, I64_CONST, below(128), END, I32, 0,
          I32_CONST, 5, END);
    add_section(wasm, 6, &part);
    blob_u8(&part, 2);
    add_name(&part, "kernel_run");
    BYTES(&part, 0, KERNEL_RUN);
    add_name(&part, "memory");
    BYTES(&part, 2, 0);
    add_section(wasm, 7, &part);
    if (one_in(2)) {
        blob_u8(&part, START);
        add_section(wasm, 8, &part);
    }
    BYTES(&part, 2, 0, I32_CONST, 0, END, LEAVES + 2);
    for (unsigned i = 0; i < LEAVES; i++)
        blob_u8(&part, FIRST_LEAF + i);
    BYTES(&part, STORE_HAS, OBSERVE, 1, 0, 5, FIRST_LEAF + 3, FIRST_LEAF, STORE_HAS, FIRST_LEAF + 1,
          FIRST_LEAF);
    add_section(wasm, 9, &part);
    blob_u8(&part, 2);
    add_section(wasm, 12, &part);
}

static void add_code(struct blob *wasm)
{
    struct blob bodies = {0};

    blob_u8(&bodies, KERNEL_RUN + 1 - OBSERVE);
    for (unsigned function = OBSERVE; function <= KERNEL_RUN; function++) {
        is_leaf = function < FIRST_PROGRAM;
        is_reader = function >= FIRST_PROGRAM + GENERATE_FIRST_READER;
        if (function == OBSERVE)
            write_observe();
        else if (function < START)
            write_program();
        else if (function == START)
            EMIT(0, MEMORY_SIZE, 0, GLOBAL_SET, 0);
        else if (function == RECURSE)
            EMIT(0, CALL, RECURSE);
        else
            write_kernel_run();
        EMIT(END);
        blob_length(&bodies, (uint32_t)code.len);
        blob_add(&bodies, code.data, code.len);
        blob_free(&code);
    }
    add_section(wasm, 10, &bodies);
}

static void add_data(struct blob *wasm)
{
    struct blob part = {0};

    BYTES(&part, 2, 0, I32_CONST);
    add_signed(&part, PATHS_AT);
    blob_u8(&part, END);
    blob_length(&part, COUNT(paths) * PATH_BYTES);
    for (uint32_t i = 0; i < COUNT(paths); i++) {
        char padded[PATH_BYTES] = {0};

        memcpy(padded, paths[i], strlen(paths[i]) + 1);
        blob_add(&part, padded, sizeof padded);
    }
    BYTES(&part, 1, 64);
    for (int i = 0; i < 64; i++)
        blob_u8(&part, below(256));
    add_section(wasm, 11, &part);
}

struct blob generate_guest(uint64_t seed)
{
    struct blob wasm = {0};

    seed_state = seed;
    BYTES(&wasm, 0, 'a', 's', 'm', 1, 0, 0, 0);
    add_types_and_imports(&wasm);
    add_declarations(&wasm);
    add_code(&wasm);
    add_data(&wasm);
    return wasm;
}
