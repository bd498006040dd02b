/* A WebAssembly module taken apart. All views are into its file. */
#ifndef HOST_WRAP_MODULE_H
#define HOST_WRAP_MODULE_H

#include "rollup-kernel/host/wasm_reader.h"

#define MODULE_NONE UINT32_MAX

enum { EXTERN_FUNCTION, EXTERN_TABLE, EXTERN_MEMORY, EXTERN_GLOBAL };

struct module_type {
    struct bytes parameters;
    uint8_t result; /* or TYPE_NONE */
    uint32_t shape; /* the same number for equal types of the module */
};

struct module_import {
    struct bytes module;
    struct bytes name;
};

struct module_function {
    uint32_t type;
    struct bytes body; /* none for an import */
};

struct module_limits {
    uint32_t min;
    uint32_t max; /* or MODULE_NONE */
};

struct module_table {
    uint8_t type;
    struct module_limits limits;
};

struct module_global {
    uint8_t type;
    bool is_mutable;
    struct wasm_instruction value;
};

struct module_export {
    struct bytes name;
    uint8_t kind;
    uint32_t index;
};

/* Of elements or of data. */
struct module_segment {
    uint32_t flags;
    uint32_t table;
    uint32_t offset;
    uint8_t type; /* as it is encoded */
    uint32_t count;
    struct bytes items;
};

struct module {
    struct module_type *types;
    struct module_import *imports;     /* only functions */
    struct module_function *functions; /* the imports come first */
    struct module_table *tables;
    struct module_global *globals;
    struct module_export *exports;
    struct module_segment *elements;
    struct module_segment *data;
    uint32_t types_count;
    uint32_t imports_count;
    uint32_t functions_count;
    uint32_t tables_count;
    uint32_t globals_count;
    uint32_t exports_count;
    uint32_t elements_count;
    uint32_t data_count;
    struct module_limits memory;
    uint32_t start; /* or MODULE_NONE */
    bool has_data_count;
};

/* `wasm` must have passed kernel_module_check. Returns NULL, or the name of a feature that Octez refuses. Close the module in
 * both cases. */
const char *module_read(struct module *ret_module, struct bytes wasm);
void module_close(struct module *module);

bool module_name_is(struct bytes name, const char *text);

/* The function that is exported as `prefix` and `name` joined, or MODULE_NONE. */
uint32_t module_find_function(const struct module *module, const char *prefix, struct bytes name);

const struct module_type *module_type_of(const struct module *module, uint32_t function);

/* 0 for equal types. */
int module_compare_types(const struct module_type *a, const struct module_type *b);

/* The next item of an element segment, as ref.func or ref.null. */
struct wasm_instruction module_read_element(struct wasm_reader *items,
                                            const struct module_segment *segment);

static inline bool module_is_active(const struct module_segment *segment)
{
    return (segment->flags & SEGMENT_PASSIVE) == 0;
}

/* True if the segment has content after the instantiation. */
static inline bool module_is_passive(const struct module_segment *segment)
{
    return (segment->flags & (SEGMENT_PASSIVE | SEGMENT_INDEXED)) == SEGMENT_PASSIVE;
}

#endif
