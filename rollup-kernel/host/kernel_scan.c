#include "rollup-kernel/host/kernel_scan.h"

/* All numbers are from the chapter "Binary Format" of the WebAssembly specification. */
#define HEADER_BYTES 8u

enum {
    SECTION_TYPES = 1,
    SECTION_TABLES = 4,
    SECTION_GLOBALS = 6,
    SECTION_ELEMENTS = 9,
    SECTION_CODE = 10,
    SECTION_DATA = 11
};
enum { TYPE_F64 = 0x7c, TYPE_F32 = 0x7d };
enum { OP_END = 0x0b, OP_BR_TABLE = 0x0e, OP_SELECT_TYPED = 0x1c, OP_PREFIX = 0xfc };

/* Flags of data and element segments. */
enum { SEGMENT_PASSIVE = 1, SEGMENT_INDEXED = 2, SEGMENT_EXPRESSIONS = 4 };

/* The limit of the validator in Octez' Wasmer. Wasmtime's is higher. */
#define TABLES_MAX 100u

struct scan {
    struct reader reader; /* failed once a feature is found */
    const char *feature;
    size_t left; /* bytes after the feature */
};

static void refuse(struct scan *scan, const char *feature)
{
    if (scan->feature != NULL) return;
    scan->feature = feature;
    scan->left = scan->reader.left;
    reader_fail(&scan->reader);
}

/* LEB128. Linkers pad it, which the reader of BCS lengths would refuse. */
static uint64_t read_number(struct scan *scan)
{
    uint64_t value = 0;

    for (unsigned shift = 0; shift < 64; shift += 7) {
        const uint8_t byte = reader_u8(&scan->reader);

        value |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) break;
    }
    return value;
}

static void skip_number(struct scan *scan)
{
    (void)read_number(scan);
}

static void scan_vector(struct scan *scan, void (*scan_item)(struct scan *))
{
    for (uint64_t left = read_number(scan); left > 0 && !scan->reader.failed; left--) {
        scan_item(scan);
    }
}

static void scan_type(struct scan *scan)
{
    const uint64_t type = read_number(scan);

    if (type == TYPE_F32 || type == TYPE_F64) refuse(scan, "floating point");
}

static bool within(uint8_t opcode, uint8_t first, uint8_t last)
{
    return opcode >= first && opcode <= last;
}

static bool is_float(uint8_t opcode)
{
    return within(opcode, 0x2a, 0x2b) || /* load */
           within(opcode, 0x38, 0x39) || /* store */
           within(opcode, 0x43, 0x44) || /* const */
           within(opcode, 0x5b, 0x66) || /* comparisons */
           within(opcode, 0x8b, 0xa6) || /* arithmetic */
           within(opcode, 0xa8, 0xab) || /* i32.trunc */
           within(opcode, 0xae, 0xbf);   /* other conversions */
}

static unsigned count_immediates(uint8_t opcode)
{
    if (opcode == 0x11 || within(opcode, 0x28, 0x3e)) return 2; /* call_indirect, load, store */
    return within(opcode, 0x0c, 0x0e) ||                        /* branches */
           opcode == 0x10 ||                                    /* call */
           within(opcode, 0x20, 0x26) ||                        /* locals, globals, tables */
           within(opcode, 0x3f, 0x42) ||     /* memory.size, memory.grow, const */
           opcode == 0xd0 || opcode == 0xd2; /* ref.null, ref.func */
}

static void scan_prefixed(struct scan *scan)
{
    const uint64_t opcode = read_number(scan);

    if (opcode < 8) refuse(scan, "floating point"); /* trunc_sat */
    skip_number(scan);
    if (opcode <= 14 && opcode % 2 == 0) skip_number(scan); /* init and copy */
}

static uint8_t scan_instruction(struct scan *scan)
{
    const uint8_t opcode = reader_u8(&scan->reader);

    if (is_float(opcode)) refuse(scan, "floating point");
    if (within(opcode, 0x02, 0x04)) scan_type(scan); /* block, loop, if */
    if (opcode == OP_BR_TABLE) scan_vector(scan, skip_number);
    if (opcode == OP_SELECT_TYPED) scan_vector(scan, scan_type);
    if (opcode == OP_PREFIX) scan_prefixed(scan);
    for (unsigned left = count_immediates(opcode); left > 0; left--) {
        skip_number(scan);
    }
    return opcode;
}

static void scan_constant(struct scan *scan)
{
    scan_instruction(scan);
    if (scan_instruction(scan) != OP_END) refuse(scan, "an extended constant expression");
}

static void scan_signature(struct scan *scan)
{
    skip_number(scan);
    scan_vector(scan, scan_type);
    scan_vector(scan, scan_type);
}

static void scan_global(struct scan *scan)
{
    scan_type(scan);
    skip_number(scan); /* mutability */
    scan_constant(scan);
}

static uint64_t scan_segment_head(struct scan *scan)
{
    const uint64_t flags = read_number(scan);

    if ((flags & SEGMENT_PASSIVE) != 0) return flags;
    if ((flags & SEGMENT_INDEXED) != 0) skip_number(scan);
    scan_constant(scan);
    return flags;
}

static void scan_elements(struct scan *scan)
{
    const uint64_t flags = scan_segment_head(scan);

    if ((flags & (SEGMENT_PASSIVE | SEGMENT_INDEXED)) != 0) skip_number(scan); /* their type */
    scan_vector(scan, (flags & SEGMENT_EXPRESSIONS) != 0 ? scan_constant : skip_number);
}

static void scan_data(struct scan *scan)
{
    scan_segment_head(scan);
    reader_view(&scan->reader, read_number(scan));
}

static void scan_locals(struct scan *scan)
{
    skip_number(scan);
    scan_type(scan);
}

static void scan_function(struct scan *scan)
{
    const uint64_t len = read_number(scan);
    const size_t after = scan->reader.left - len;

    scan_vector(scan, scan_locals);
    while (!scan->reader.failed && scan->reader.left > after) {
        scan_instruction(scan);
    }
}

static void count_tables(struct scan *scan)
{
    struct scan ahead = *scan;

    if (read_number(&ahead) > TABLES_MAX) refuse(scan, "more than 100 tables");
}

const char *kernel_scan(size_t *ret_offset, struct bytes wasm)
{
    static void (*const scan_item[])(struct scan *) = {
        [SECTION_TYPES] = scan_signature,   [SECTION_GLOBALS] = scan_global,
        [SECTION_ELEMENTS] = scan_elements, [SECTION_CODE] = scan_function,
        [SECTION_DATA] = scan_data,
    };
    struct scan scan = {.reader = reader_make(wasm.data, wasm.len)};

    reader_view(&scan.reader, HEADER_BYTES);
    while (!scan.reader.failed && scan.reader.left > 0) {
        const uint8_t section = reader_u8(&scan.reader);
        const uint64_t len = read_number(&scan);

        if (section == SECTION_TABLES) count_tables(&scan);
        if (section <= SECTION_DATA && scan_item[section] != NULL)
            scan_vector(&scan, scan_item[section]);
        else
            reader_view(&scan.reader, len);
    }
    if (scan.reader.failed) refuse(&scan, "an unknown encoding");
    *ret_offset = wasm.len - scan.left - 1;
    return scan.feature;
}
