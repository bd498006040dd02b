#include "rollup-kernel/host/wrap/module.h"

#include <stdlib.h>

/* Of Octez' decoder. */
#define NAME_BYTES_MAX 512u

/* Validation has limited the count. */
static void *allocate(uint32_t *ret_count, struct wasm_reader *wasm, size_t item_bytes)
{
    *ret_count = wasm_read_number(wasm);
    void *items = calloc((size_t)*ret_count + 1, item_bytes);

    CHECK(items != NULL);
    return items;
}

static void expect(struct wasm_reader *wasm, bool is_known)
{
    if (!is_known) wasm_refuse(wasm, "an unknown encoding");
}

static struct bytes read_name(struct wasm_reader *wasm)
{
    const struct bytes name = wasm_read_bytes(wasm);

    if (name.len > NAME_BYTES_MAX) wasm_refuse(wasm, "a name of more than 512 bytes");
    return name;
}

/* ---- types ----------------------------------------------------------------------------------- */

int module_compare_types(const struct module_type *a, const struct module_type *b)
{
    if (a->result != b->result) return a->result - b->result;
    if (a->parameters.len != b->parameters.len)
        return a->parameters.len < b->parameters.len ? -1 : 1;
    return memcmp(a->parameters.data, b->parameters.data, a->parameters.len);
}

static int compare_pointed(const void *a, const void *b)
{
    return module_compare_types(*(struct module_type *const *)a, *(struct module_type *const *)b);
}

static void number_shapes(struct module *module)
{
    struct module_type **sorted = calloc((size_t)module->types_count + 1, sizeof(void *));

    CHECK(sorted != NULL);
    for (uint32_t i = 0; i < module->types_count; i++)
        sorted[i] = &module->types[i];
    qsort(sorted, module->types_count, sizeof(void *), compare_pointed);
    for (uint32_t i = 1; i < module->types_count; i++)
        sorted[i]->shape =
            sorted[i - 1]->shape + (module_compare_types(sorted[i - 1], sorted[i]) != 0);
    free(sorted);
}

static void read_types(struct module *module, struct wasm_reader *wasm)
{
    module->types = allocate(&module->types_count, wasm, sizeof *module->types);
    for (uint32_t i = 0; i < module->types_count; i++) {
        expect(wasm, reader_u8(&wasm->reader) == TYPE_FUNCTION);
        module->types[i].parameters = wasm_read_bytes(wasm);
        module->types[i].result = wasm_read_number(wasm) == 0 ? TYPE_NONE : wasm_read_type(wasm);
    }
    if (!wasm->reader.failed) number_shapes(module);
}

/* ---- functions ------------------------------------------------------------------------------- */

static struct module_function *add_functions(struct module *module, uint32_t count)
{
    const uint32_t before = module->functions_count;

    module->functions_count += count;
    module->functions = realloc(module->functions,
                                ((size_t)module->functions_count + 1) * sizeof *module->functions);
    CHECK(module->functions != NULL);
    memset(module->functions + before, 0, count * sizeof *module->functions);
    return module->functions + before;
}

static void read_imports(struct module *module, struct wasm_reader *wasm)
{
    module->imports = allocate(&module->imports_count, wasm, sizeof *module->imports);
    struct module_function *functions = add_functions(module, module->imports_count);

    for (uint32_t i = 0; i < module->imports_count; i++) {
        module->imports[i].module = read_name(wasm);
        module->imports[i].name = read_name(wasm);
        const uint8_t kind = reader_u8(&wasm->reader);

        expect(wasm, kind <= EXTERN_GLOBAL);
        if (kind != EXTERN_FUNCTION) wasm_refuse(wasm, "an imported memory, table or global");
        functions[i].type = wasm_read_number(wasm);
    }
}

static void read_functions(struct module *module, struct wasm_reader *wasm)
{
    const uint32_t count = wasm_read_number(wasm);
    struct module_function *functions = add_functions(module, count);

    for (uint32_t i = 0; i < count; i++)
        functions[i].type = wasm_read_number(wasm);
}

static void read_code(struct module *module, struct wasm_reader *wasm)
{
    (void)wasm_read_number(wasm);
    for (uint32_t i = module->imports_count; i < module->functions_count; i++)
        module->functions[i].body = wasm_read_bytes(wasm);
}

static void read_start(struct module *module, struct wasm_reader *wasm)
{
    module->start = wasm_read_number(wasm);
}

const struct module_type *module_type_of(const struct module *module, uint32_t function)
{
    CHECK(function < module->functions_count);
    return &module->types[module->functions[function].type];
}

/* ---- tables, memory, globals ----------------------------------------------------------------- */

static struct module_limits read_limits(struct wasm_reader *wasm)
{
    const uint8_t has_max = reader_u8(&wasm->reader);
    const uint32_t min = wasm_read_number(wasm);

    expect(wasm, has_max <= 1);
    return (struct module_limits){min, has_max == 1 ? wasm_read_number(wasm) : MODULE_NONE};
}

static void read_tables(struct module *module, struct wasm_reader *wasm)
{
    module->tables = allocate(&module->tables_count, wasm, sizeof *module->tables);
    for (uint32_t i = 0; i < module->tables_count; i++) {
        const uint8_t type = wasm_read_type(wasm);

        expect(wasm, type == TYPE_FUNCREF || type == TYPE_EXTERNREF);
        module->tables[i] = (struct module_table){type, read_limits(wasm)};
    }
}

static void read_memories(struct module *module, struct wasm_reader *wasm)
{
    if (wasm_read_number(wasm) > 0) module->memory = read_limits(wasm);
}

static void read_globals(struct module *module, struct wasm_reader *wasm)
{
    module->globals = allocate(&module->globals_count, wasm, sizeof *module->globals);
    for (uint32_t i = 0; i < module->globals_count; i++) {
        module->globals[i].type = wasm_read_type(wasm);
        module->globals[i].is_mutable = reader_u8(&wasm->reader) != 0;
        module->globals[i].value = wasm_read_constant(wasm);
    }
}

/* ---- exports --------------------------------------------------------------------------------- */

static void read_exports(struct module *module, struct wasm_reader *wasm)
{
    module->exports = allocate(&module->exports_count, wasm, sizeof *module->exports);
    for (uint32_t i = 0; i < module->exports_count; i++) {
        module->exports[i].name = read_name(wasm);
        module->exports[i].kind = reader_u8(&wasm->reader);
        module->exports[i].index = wasm_read_number(wasm);
    }
}

bool module_name_is(struct bytes name, const char *text)
{
    return name.len == strlen(text) && memcmp(name.data, text, name.len) == 0;
}

uint32_t module_find_function(const struct module *module, const char *prefix, struct bytes name)
{
    const size_t len = strlen(prefix);

    for (uint32_t i = 0; i < module->exports_count; i++) {
        const struct module_export *export = &module->exports[i];

        if (export->kind == EXTERN_FUNCTION && export->name.len == len + name.len &&
            memcmp(export->name.data, prefix, len) == 0 &&
            memcmp(export->name.data + len, name.data, name.len) == 0)
            return export->index;
    }
    return MODULE_NONE;
}

/* ---- segments -------------------------------------------------------------------------------- */

static void read_segment_head(struct module_segment *segment, struct wasm_reader *wasm)
{
    segment->flags = wasm_read_number(wasm);
    if (!module_is_active(segment)) return;
    if ((segment->flags & SEGMENT_INDEXED) != 0) segment->table = wasm_read_number(wasm);
    const struct wasm_instruction offset = wasm_read_constant(wasm);

    expect(wasm, offset.opcode == OP_I32_CONST);
    segment->offset = (uint32_t)offset.constant;
}

struct wasm_instruction module_read_element(struct wasm_reader *items,
                                            const struct module_segment *segment)
{
    if ((segment->flags & SEGMENT_EXPRESSIONS) != 0) return wasm_read_constant(items);
    return (struct wasm_instruction){.opcode = OP_REF_FUNC,
                                     .immediates = {wasm_read_number(items)}};
}

static void read_elements(struct module *module, struct wasm_reader *wasm)
{
    module->elements = allocate(&module->elements_count, wasm, sizeof *module->elements);
    for (uint32_t i = 0; i < module->elements_count; i++) {
        struct module_segment *segment = &module->elements[i];

        read_segment_head(segment, wasm);
        if ((segment->flags & (SEGMENT_PASSIVE | SEGMENT_INDEXED)) != 0)
            segment->type = wasm_read_type(wasm);
        segment->count = wasm_read_number(wasm);
        const struct reader before = wasm->reader;

        for (uint32_t item = 0; item < segment->count; item++)
            (void)module_read_element(wasm, segment);
        segment->items = (struct bytes){before.next, before.left - wasm->reader.left};
    }
}

static void read_data(struct module *module, struct wasm_reader *wasm)
{
    module->data = allocate(&module->data_count, wasm, sizeof *module->data);
    for (uint32_t i = 0; i < module->data_count; i++) {
        read_segment_head(&module->data[i], wasm);
        module->data[i].items = wasm_read_bytes(wasm);
        module->data[i].count = (uint32_t)module->data[i].items.len;
    }
}

static void read_data_count(struct module *module, struct wasm_reader *wasm)
{
    module->has_data_count = true;
    (void)wasm_read_number(wasm);
}

/* ---- the module ------------------------------------------------------------------------------ */

const char *module_read(struct module *ret_module, struct bytes wasm)
{
    static void (*const read_section[])(struct module *, struct wasm_reader *) = {
        [SECTION_TYPES] = read_types,         [SECTION_IMPORTS] = read_imports,
        [SECTION_FUNCTIONS] = read_functions, [SECTION_TABLES] = read_tables,
        [SECTION_MEMORIES] = read_memories,   [SECTION_GLOBALS] = read_globals,
        [SECTION_EXPORTS] = read_exports,     [SECTION_START] = read_start,
        [SECTION_ELEMENTS] = read_elements,   [SECTION_CODE] = read_code,
        [SECTION_DATA] = read_data,           [SECTION_DATA_COUNT] = read_data_count,
    };
    struct wasm_reader file = wasm_reader_make(wasm);

    *ret_module = (struct module){.start = MODULE_NONE};
    reader_view(&file.reader, WASM_HEADER_BYTES);
    while (!file.reader.failed && file.reader.left > 0) {
        const uint8_t kind = reader_u8(&file.reader);
        struct wasm_reader section = wasm_reader_make(wasm_read_bytes(&file));

        if (kind == SECTION_CUSTOM) continue;
        if (kind <= SECTION_DATA_COUNT) read_section[kind](ret_module, &section);
        expect(&section, reader_done(&section.reader));
        if (section.feature != NULL) return section.feature;
    }
    CHECK(!file.reader.failed);
    return NULL;
}

void module_close(struct module *module)
{
    free(module->types);
    free(module->imports);
    free(module->functions);
    free(module->tables);
    free(module->globals);
    free(module->exports);
    free(module->elements);
    free(module->data);
}
