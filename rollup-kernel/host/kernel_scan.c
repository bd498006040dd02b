#include "rollup-kernel/host/kernel_scan.h"

#include "rollup-kernel/host/wasm_reader.h"

static void skip_number(struct wasm_reader *scan)
{
    (void)wasm_read_number(scan);
}

static void scan_vector(struct wasm_reader *scan, void (*scan_item)(struct wasm_reader *))
{
    for (uint32_t left = wasm_read_number(scan); left > 0 && !scan->reader.failed; left--) {
        scan_item(scan);
    }
}

static void scan_type(struct wasm_reader *scan)
{
    (void)wasm_read_type(scan);
}

static void scan_constant(struct wasm_reader *scan)
{
    (void)wasm_read_constant(scan);
}

static void scan_signature(struct wasm_reader *scan)
{
    skip_number(scan);
    scan_vector(scan, scan_type);
    scan_vector(scan, scan_type);
}

/* Returns the maximum, or 0 without one. */
static uint32_t scan_limits(struct wasm_reader *scan)
{
    const bool has_max = (reader_u8(&scan->reader) & 1) != 0;

    skip_number(scan);
    return has_max ? wasm_read_number(scan) : 0;
}

static void scan_memory(struct wasm_reader *scan)
{
    (void)scan_limits(scan);
}

static void scan_table(struct wasm_reader *scan)
{
    scan_type(scan);
    if (scan_limits(scan) > WASM_TABLE_MAX_MAX)
        wasm_refuse(scan, "a table with a maximum above 134217728");
}

static void scan_global(struct wasm_reader *scan)
{
    scan_type(scan);
    skip_number(scan); /* mutability */
    scan_constant(scan);
}

static uint32_t scan_segment_head(struct wasm_reader *scan)
{
    const uint32_t flags = wasm_read_number(scan);

    if ((flags & SEGMENT_PASSIVE) != 0) return flags;
    if ((flags & SEGMENT_INDEXED) != 0) skip_number(scan);
    scan_constant(scan);
    return flags;
}

static void scan_elements(struct wasm_reader *scan)
{
    const uint32_t flags = scan_segment_head(scan);

    /* Octez' Wasmer panics at a table.init from such a segment. */
    if ((flags & (SEGMENT_PASSIVE | SEGMENT_INDEXED)) != 0 &&
        wasm_read_type(scan) == TYPE_EXTERNREF)
        wasm_refuse(scan, "an element segment of externref");
    scan_vector(scan, (flags & SEGMENT_EXPRESSIONS) != 0 ? scan_constant : skip_number);
}

static void scan_data(struct wasm_reader *scan)
{
    scan_segment_head(scan);
    (void)wasm_read_bytes(scan);
}

static void scan_locals(struct wasm_reader *scan)
{
    skip_number(scan);
    scan_type(scan);
}

static void scan_function(struct wasm_reader *scan)
{
    const uint32_t len = wasm_read_number(scan);
    const size_t after = scan->reader.left - len;

    scan_vector(scan, scan_locals);
    while (!scan->reader.failed && scan->reader.left > after) {
        (void)wasm_read_instruction(scan);
    }
}

static void count_tables(struct wasm_reader *scan)
{
    struct wasm_reader ahead = *scan;

    if (wasm_read_number(&ahead) > WASM_TABLES_MAX) wasm_refuse(scan, "more than 100 tables");
}

const char *kernel_scan(size_t *ret_offset, struct bytes wasm)
{
    static void (*const scan_item[])(struct wasm_reader *) = {
        [SECTION_TYPES] = scan_signature,   [SECTION_GLOBALS] = scan_global,
        [SECTION_ELEMENTS] = scan_elements, [SECTION_CODE] = scan_function,
        [SECTION_DATA] = scan_data,         [SECTION_TABLES] = scan_table,
        [SECTION_MEMORIES] = scan_memory,
    };
    struct wasm_reader scan = wasm_reader_make(wasm);

    reader_view(&scan.reader, WASM_HEADER_BYTES);
    while (!scan.reader.failed && scan.reader.left > 0) {
        const uint8_t section = reader_u8(&scan.reader);
        const uint32_t len = wasm_read_number(&scan);

        if (section == SECTION_TABLES) count_tables(&scan);
        if (section <= SECTION_DATA && scan_item[section] != NULL)
            scan_vector(&scan, scan_item[section]);
        else
            reader_view(&scan.reader, len);
    }
    if (scan.reader.failed) wasm_refuse(&scan, "an unknown encoding");
    *ret_offset = wasm.len - scan.left - 1;
    return scan.feature;
}
