/* Connects the guest with the wrapper, and refuses a guest that a rollup could not link or instantiate. */
#include <stdlib.h>

#include "rollup-kernel/host/wrap/merge.h"

#define ENTRY "kernel_run"

static void *allocate(uint32_t count, size_t item_bytes)
{
    void *items = calloc((size_t)count + 1, item_bytes);

    CHECK(items != NULL);
    return items;
}

/* ---- indexes --------------------------------------------------------------------------------- */

static void number_functions(struct merge *merge)
{
    const struct module *guest = &merge->guest, *wrapper = &merge->wrapper;
    uint32_t next = 0;

    merge->functions = allocate(guest->functions_count, sizeof *merge->functions);
    merge->targets = allocate(guest->functions_count, sizeof *merge->targets);
    merge->wrapper_functions = allocate(wrapper->functions_count, sizeof(uint32_t));
    for (uint32_t i = 0; i < wrapper->imports_count; i++)
        if (module_name_is(wrapper->imports[i].module, HOST_MODULE))
            merge->wrapper_functions[i] = next++;
    merge->hosts_count = next;
    for (uint32_t i = 0; i < guest->functions_count; i++) {
        merge->functions[i].slot = MODULE_NONE;
        if (i >= guest->imports_count) merge->functions[i].index = next++;
    }
    for (uint32_t i = wrapper->imports_count; i < wrapper->functions_count; i++)
        merge->wrapper_functions[i] = next++;
    merge->first_helper = next;
    merge->first_helper_type = guest->types_count + wrapper->types_count;

    for (uint32_t i = 0; i < wrapper->imports_count; i++) {
        if (module_name_is(wrapper->imports[i].module, HOST_MODULE)) continue;
        const enum helper helper = merge_find_helper(wrapper->imports[i].name);

        CHECK(helper < HELPERS);
        merge->wrapper_functions[i] = merge->first_helper + helper;
    }
}

static uint32_t *number_lengths(struct merge *merge,
                                const struct module_segment *segments,
                                uint32_t count)
{
    uint32_t *globals = allocate(count, sizeof *globals);

    for (uint32_t i = 0; i < count; i++)
        globals[i] = module_is_passive(&segments[i]) ? merge->globals_count++ : MODULE_NONE;
    return globals;
}

static void number_globals(struct merge *merge)
{
    const struct module *guest = &merge->guest;

    merge->globals_count = guest->globals_count + merge->wrapper.globals_count;
    merge->steps = merge->globals_count++;
    merge->stop = merge->globals_count++;
    merge->room = merge->globals_count++;
    merge->room_min = merge->globals_count++;
    merge->excess = merge->globals_count++;
    merge->size = merge->globals_count++;
    merge->element_globals = number_lengths(merge, guest->elements, guest->elements_count);
    merge->data_globals = number_lengths(merge, guest->data, guest->data_count);
}

uint32_t merge_descriptor(struct merge *merge, uint32_t function)
{
    CHECK(function < merge->guest.functions_count);
    uint32_t *slot = &merge->functions[function].slot;

    if (*slot == MODULE_NONE) {
        *slot = merge->targets_count++;
        merge->targets[*slot] = function;
    }
    return merge->first_helper + HELPERS + *slot;
}

static void number_targets(struct merge *merge)
{
    const struct module *guest = &merge->guest;

    for (uint32_t i = 0; i < guest->elements_count; i++) {
        struct wasm_reader items = wasm_reader_make(guest->elements[i].items);

        while (items.reader.left > 0) {
            const struct wasm_instruction item = module_read_element(&items, &guest->elements[i]);

            if (item.opcode == OP_REF_FUNC) (void)merge_descriptor(merge, item.immediates[0]);
        }
    }
    for (uint32_t i = 0; i < guest->globals_count; i++)
        if (guest->globals[i].value.opcode == OP_REF_FUNC)
            (void)merge_descriptor(merge, guest->globals[i].value.immediates[0]);
}

/* ---- checks ---------------------------------------------------------------------------------- */

static enum status link_import(struct merge *merge, uint32_t index, struct error_line *error)
{
    const struct module_import *import = &merge->guest.imports[index];
    const uint32_t found = module_find_function(&merge->wrapper, "guest.", import->name);
    const char *problem = NULL;

    if (!module_name_is(import->module, HOST_MODULE))
        problem = "; expected only functions of " HOST_MODULE;
    else if (found == MODULE_NONE)
        problem = ", which is not among the host functions that DSN provides";
    else if (module_compare_types(module_type_of(&merge->guest, index),
                                  module_type_of(&merge->wrapper, found)) != 0)
        problem = " with another type than Tezos gives it";
    if (problem != NULL)
        return error_line_set(error, ERR_MALFORMED, "the kernel imports %.*s.%.*s%s",
                              (int)u64_min(import->module.len, 80), import->module.data,
                              (int)u64_min(import->name.len, 80), import->name.data, problem);
    merge->functions[index].index = merge->wrapper_functions[found];
    return OK;
}

static enum status find_exports(struct merge *merge, struct error_line *error)
{
    const struct module *guest = &merge->guest;
    bool has_memory = false;

    merge->entry =
        module_find_function(guest, "", (struct bytes){(const uint8_t *)ENTRY, strlen(ENTRY)});
    if (merge->entry == MODULE_NONE || module_type_of(guest, merge->entry)->parameters.len > 0 ||
        module_type_of(guest, merge->entry)->result != TYPE_NONE)
        return error_line_set(error, ERR_MALFORMED,
                              "the kernel does not export " ENTRY
                              " as a function without parameters or results");
    for (uint32_t i = 0; i < guest->exports_count; i++)
        has_memory = has_memory || guest->exports[i].kind == EXTERN_MEMORY;
    return has_memory
               ? OK
               : error_line_set(error, ERR_MALFORMED, "the kernel does not export its memory");
}

static enum status check_sizes(const struct module *guest, struct error_line *error)
{
    uint64_t elements = 0;

    for (uint32_t i = 0; i < guest->tables_count; i++)
        elements += guest->tables[i].limits.min;
    if (guest->memory.min > GUEST_PAGES_MAX)
        return error_line_set(error, ERR_TOO_LARGE,
                              "the kernel's memory starts with %u pages; expected at most %u",
                              guest->memory.min, GUEST_PAGES_MAX);
    if (guest->tables_count >= WASM_TABLES_MAX)
        return error_line_set(error, ERR_TOO_LARGE,
                              "the kernel has %u tables; expected at most %u, because DSN adds one",
                              guest->tables_count, WASM_TABLES_MAX - 1);
    if (elements > ELEMENTS_MAX)
        return error_line_set(error, ERR_TOO_LARGE,
                              "the kernel's tables start with more than %u elements", ELEMENTS_MAX);
    return OK;
}

static bool exceeds(const struct module_segment *segment, uint64_t size)
{
    return (uint64_t)segment->offset + segment->count > size;
}

/* Such a segment would make every instantiation fail, also those for the wrapper's own runs. */
static enum status check_segments(const struct module *guest, struct error_line *error)
{
    for (uint32_t i = 0; i < guest->data_count; i++)
        if (module_is_active(&guest->data[i]) &&
            exceeds(&guest->data[i], (uint64_t)guest->memory.min << PAGE_SHIFT))
            return error_line_set(error, ERR_MALFORMED,
                                  "the kernel's data segment %u lies outside its memory", i);
    for (uint32_t i = 0; i < guest->elements_count; i++) {
        const struct module_segment *segment = &guest->elements[i];

        if (module_is_active(segment) && exceeds(segment, guest->tables[segment->table].limits.min))
            return error_line_set(error, ERR_MALFORMED,
                                  "the kernel's element segment %u lies outside its table", i);
    }
    return OK;
}

enum status merge_link(struct merge *merge, struct error_line *error)
{
    enum status status = OK;

    CHECK(merge->wrapper.memory.min == WRAPPED_MEMORY_PAGES);
    CHECK(merge->wrapper.elements_count == 0);
    CHECK(merge->wrapper.start == MODULE_NONE);
    number_functions(merge);
    number_globals(merge);
    number_targets(merge);
    for (uint32_t i = 0; i < merge->guest.imports_count && status == OK; i++)
        status = link_import(merge, i, error);
    if (status == OK) status = find_exports(merge, error);
    if (status == OK) status = check_sizes(&merge->guest, error);
    return status == OK ? check_segments(&merge->guest, error) : status;
}

void merge_close(struct merge *merge)
{
    module_close(&merge->guest);
    module_close(&merge->wrapper);
    free(merge->out.writer.data);
    free(merge->functions);
    free(merge->wrapper_functions);
    free(merge->targets);
    free(merge->element_globals);
    free(merge->data_globals);
}
