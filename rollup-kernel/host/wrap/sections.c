/* Writes the merged module. */
#include "rollup-kernel/host/embedded.h"
#include "rollup-kernel/host/kernel_features.h"
#include "rollup-kernel/host/wrap/merge.h"

static struct bytes text(const char *name)
{
    return (struct bytes){(const uint8_t *)name, strlen(name)};
}

/* ---- functions ------------------------------------------------------------------------------- */

static void emit_type(struct emitter *out, struct module_type type)
{
    emit_byte(out, TYPE_FUNCTION);
    emit_bytes(out, type.parameters);
    emit_bytes(out, (struct bytes){&type.result, type.result != TYPE_NONE});
}

static void emit_types(struct merge *merge)
{
    emit_number(&merge->out, merge->first_helper_type + HELPERS);
    for (uint32_t i = 0; i < merge->guest.types_count; i++)
        emit_type(&merge->out, merge->guest.types[i]);
    for (uint32_t i = 0; i < merge->wrapper.types_count; i++)
        emit_type(&merge->out, merge->wrapper.types[i]);
    for (enum helper helper = HELPER_RUN; helper < HELPERS; helper++)
        emit_type(&merge->out, merge_helper_type(helper));
}

static void emit_imports(struct merge *merge)
{
    emit_number(&merge->out, merge->hosts_count);
    for (uint32_t i = 0; i < merge->wrapper.imports_count; i++) {
        if (merge->wrapper_functions[i] >= merge->hosts_count) continue;
        emit_bytes(&merge->out, merge->wrapper.imports[i].module);
        emit_bytes(&merge->out, merge->wrapper.imports[i].name);
        emit_byte(&merge->out, EXTERN_FUNCTION);
        emit_number(&merge->out, merge->guest.types_count + merge->wrapper.functions[i].type);
    }
}

static uint32_t count_defined(const struct merge *merge)
{
    return merge->first_helper - merge->hosts_count + HELPERS + merge->targets_count;
}

static void emit_functions(struct merge *merge)
{
    const struct module *guest = &merge->guest, *wrapper = &merge->wrapper;

    emit_number(&merge->out, count_defined(merge));
    for (uint32_t i = guest->imports_count; i < guest->functions_count; i++)
        emit_number(&merge->out, guest->functions[i].type);
    for (uint32_t i = wrapper->imports_count; i < wrapper->functions_count; i++)
        emit_number(&merge->out, guest->types_count + wrapper->functions[i].type);
    for (uint32_t i = 0; i < HELPERS; i++)
        emit_number(&merge->out, merge->first_helper_type + i);
    for (uint32_t i = 0; i < merge->targets_count; i++)
        emit_number(&merge->out, merge->first_helper_type + HELPER_STEPS_LEFT);
}

static void emit_bodies(struct merge *merge,
                        void (*emit_body)(struct merge *, uint32_t),
                        uint32_t first,
                        uint32_t end)
{
    for (uint32_t i = first; i < end && !merge->out.writer.failed; i++) {
        const size_t begin = merge->out.writer.len;

        emit_body(merge, i);
        emit_insert_length(&merge->out, begin);
    }
}

static void emit_helper(struct merge *merge, uint32_t helper)
{
    merge_emit_helper(merge, (enum helper)helper);
}

static void emit_code(struct merge *merge)
{
    const struct module *guest = &merge->guest, *wrapper = &merge->wrapper;

    emit_number(&merge->out, count_defined(merge));
    emit_bodies(merge, merge_emit_guest_function, guest->imports_count, guest->functions_count);
    emit_bodies(merge, merge_emit_wrapper_function, wrapper->imports_count,
                wrapper->functions_count);
    emit_bodies(merge, emit_helper, 0, HELPERS);
    emit_bodies(merge, merge_emit_descriptor, 0, merge->targets_count);
}

static void emit_exports(struct merge *merge)
{
    const uint32_t entry = module_find_function(&merge->wrapper, "", text("kernel_run"));

    CHECK(entry != MODULE_NONE);
    emit_number(&merge->out, 2);
    emit_bytes(&merge->out, text("memory"));
    emit_byte(&merge->out, EXTERN_MEMORY);
    emit_number(&merge->out, 0);
    emit_bytes(&merge->out, text("kernel_run"));
    emit_byte(&merge->out, EXTERN_FUNCTION);
    emit_number(&merge->out, merge->wrapper_functions[entry]);
}

/* ---- tables, memory, globals ----------------------------------------------------------------- */

/* Everything has a maximum, so that growing fails at the same size in every engine. */
static void emit_limits(struct emitter *out, uint32_t min, uint32_t max)
{
    emit_byte(out, 1);
    emit_number(out, min);
    emit_number(out, max);
}

static void emit_tables(struct merge *merge)
{
    const struct module *guest = &merge->guest;

    emit_number(&merge->out, guest->tables_count + 1);
    for (uint32_t i = 0; i < guest->tables_count; i++) {
        emit_byte(&merge->out, guest->tables[i].type);
        emit_limits(&merge->out, guest->tables[i].limits.min, merge_elements_max(merge, i));
    }
    emit_byte(&merge->out, TYPE_FUNCREF);
    emit_limits(&merge->out, merge->targets_count, merge->targets_count);
}

static void emit_memories(struct merge *merge)
{
    emit_number(&merge->out, 1);
    emit_limits(&merge->out, WRAPPED_MEMORY_PAGES + merge->guest.memory.min,
                WRAPPED_MEMORY_PAGES + merge_pages_max(merge));
}

static void emit_constant(struct merge *merge, const struct wasm_instruction *value)
{
    if (value->opcode == OP_REF_FUNC)
        EMIT(&merge->out, OP_REF_FUNC, merge_descriptor(merge, value->immediates[0]));
    else
        emit_same(&merge->out, value);
    EMIT(&merge->out, OP_END);
}

static void emit_globals_of(struct merge *merge, const struct module *module)
{
    for (uint32_t i = 0; i < module->globals_count; i++) {
        emit_byte(&merge->out, module->globals[i].type);
        emit_byte(&merge->out, module->globals[i].is_mutable);
        emit_constant(merge, &module->globals[i].value);
    }
}

static void emit_variable(struct emitter *out, uint8_t type, int64_t value)
{
    emit_byte(out, type);
    emit_byte(out, true);
    EMIT(out, type == TYPE_I64 ? OP_I64_CONST : OP_I32_CONST, value, OP_END);
}

static void emit_lengths(struct emitter *out, const struct module_segment *segments, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (module_is_passive(&segments[i])) emit_variable(out, TYPE_I32, segments[i].count);
}

static void emit_globals(struct merge *merge)
{
    emit_number(&merge->out, merge->globals_count);
    emit_globals_of(merge, &merge->guest);
    emit_globals_of(merge, &merge->wrapper);
    emit_variable(&merge->out, TYPE_I64, 0);
    emit_variable(&merge->out, TYPE_I32, WRAPPED_TRAPPED);
    emit_variable(&merge->out, TYPE_I64, merge_room(merge));
    emit_variable(&merge->out, TYPE_I64, INT64_MAX);
    emit_variable(&merge->out, TYPE_I32, -1);
    emit_variable(&merge->out, TYPE_I32, merge->guest.memory.min << PAGE_SHIFT);
    emit_lengths(&merge->out, merge->guest.elements, merge->guest.elements_count);
    emit_lengths(&merge->out, merge->guest.data, merge->guest.data_count);
}

/* ---- segments -------------------------------------------------------------------------------- */

static void emit_elements_head(struct emitter *out, const struct module_segment *segment)
{
    emit_number(out, segment->flags);
    if (module_is_active(segment)) {
        if ((segment->flags & SEGMENT_INDEXED) != 0) emit_number(out, segment->table);
        EMIT(out, OP_I32_CONST, segment->offset, OP_END);
    }
    if ((segment->flags & (SEGMENT_PASSIVE | SEGMENT_INDEXED)) != 0) emit_byte(out, segment->type);
    emit_number(out, segment->count);
}

static void emit_guest_elements(struct merge *merge, const struct module_segment *segment)
{
    struct wasm_reader items = wasm_reader_make(segment->items);

    emit_elements_head(&merge->out, segment);
    while (items.reader.left > 0) {
        const struct wasm_instruction item = module_read_element(&items, segment);

        if ((segment->flags & SEGMENT_EXPRESSIONS) != 0)
            emit_constant(merge, &item);
        else
            emit_number(&merge->out, merge_descriptor(merge, item.immediates[0]));
    }
}

static void emit_elements(struct merge *merge)
{
    const struct module *guest = &merge->guest;
    struct module_segment added = {
        .flags = SEGMENT_INDEXED, .table = guest->tables_count, .count = merge->targets_count};

    emit_number(&merge->out, guest->elements_count + 1 + merge->has_ref_func);
    for (uint32_t i = 0; i < guest->elements_count; i++)
        emit_guest_elements(merge, &guest->elements[i]);
    emit_elements_head(&merge->out, &added);
    for (uint32_t i = 0; i < merge->targets_count; i++)
        emit_number(&merge->out, merge->functions[merge->targets[i]].index);
    if (!merge->has_ref_func) return;

    /* The guest may have declared a function for ref.func by an export, and those are gone. */
    added.flags |= SEGMENT_PASSIVE;
    emit_elements_head(&merge->out, &added);
    for (uint32_t i = 0; i < merge->targets_count; i++)
        emit_number(&merge->out, merge_descriptor(merge, merge->targets[i]));
}

static void emit_data_count(struct merge *merge)
{
    emit_number(&merge->out, (uint64_t)merge->guest.data_count + (merge->setup.len > 0) +
                                 (merge->bare.len > 0) + merge->wrapper.data_count);
}

static void emit_data_of(struct emitter *out, const struct module *module, uint32_t base)
{
    for (uint32_t i = 0; i < module->data_count; i++) {
        const struct module_segment *segment = &module->data[i];

        emit_number(out, segment->flags & SEGMENT_PASSIVE);
        if (module_is_active(segment)) EMIT(out, OP_I32_CONST, base + segment->offset, OP_END);
        emit_bytes(out, segment->items);
    }
}

/* Bytes that the wrapper reads from its own file. Octez' interpreter reads a custom section in one tick, whose proof would be too
 * large for a refutation, so they are a segment that no code uses. Returns their position, or 0 without any. */
static uint32_t emit_attached(struct emitter *out, struct bytes content)
{
    if (content.len == 0) return 0;
    emit_number(out, SEGMENT_PASSIVE);
    emit_bytes(out, content);
    return (uint32_t)(out->writer.len - content.len);
}

/* A kernel looks for its configuration at the end of its file, so the wrapper's own data comes last. */
static void emit_data_section(struct merge *merge, struct wrapped_options *options)
{
    struct emitter *out = &merge->out;

    emit_byte(out, SECTION_DATA);
    const size_t begin = out->writer.len;

    emit_data_count(merge);
    emit_data_of(out, &merge->guest, GUEST_BASE);
    options->setup_at = emit_attached(out, merge->setup);
    options->guest_at = emit_attached(out, merge->bare);
    emit_data_of(out, &merge->wrapper, 0);
    const size_t end = out->writer.len;

    emit_insert_length(out, begin);
    if (options->setup_at > 0) options->setup_at += (uint32_t)(out->writer.len - end);
    if (options->guest_at > 0) options->guest_at += (uint32_t)(out->writer.len - end);
}

/* ---- the file -------------------------------------------------------------------------------- */

static void emit_section(struct merge *merge, uint8_t kind, void (*emit_content)(struct merge *))
{
    emit_byte(&merge->out, kind);
    const size_t begin = merge->out.writer.len;

    emit_content(merge);
    emit_insert_length(&merge->out, begin);
}

void merge_emit_module(struct merge *merge, const struct wrap_request *request)
{
    struct writer *writer = &merge->out.writer;
    struct wrapped_options options = {
        .version = WRAPPED_VERSION,
        .flags = request->flags,
        .steps = request->steps,
        .level_seconds = request->level_seconds,
        .setup_len = (uint32_t)merge->setup.len,
        .guest_len = (uint32_t)merge->bare.len,
    };

    writer_copy(writer, WRAPPED_START, sizeof WRAPPED_START - 1);
    writer_u8(writer, sizeof WRAPPED_NAME - 1 + sizeof options);
    writer_copy(writer, WRAPPED_NAME, sizeof WRAPPED_NAME - 1);
    writer_copy(writer, &options, sizeof options);
    emit_byte(&merge->out, SECTION_CUSTOM);
    emit_bytes(&merge->out, kernel_features_section(embedded_wrapper_wasm()));
    emit_section(merge, SECTION_TYPES, emit_types);
    emit_section(merge, SECTION_IMPORTS, emit_imports);
    emit_section(merge, SECTION_FUNCTIONS, emit_functions);
    emit_section(merge, SECTION_TABLES, emit_tables);
    emit_section(merge, SECTION_MEMORIES, emit_memories);
    emit_section(merge, SECTION_GLOBALS, emit_globals);
    emit_section(merge, SECTION_EXPORTS, emit_exports);
    emit_section(merge, SECTION_ELEMENTS, emit_elements);
    if (merge->guest.has_data_count) emit_section(merge, SECTION_DATA_COUNT, emit_data_count);
    emit_section(merge, SECTION_CODE, emit_code);
    emit_data_section(merge, &options);
    memcpy(writer->data + WRAPPED_OPTIONS_AT, &options, sizeof options);
}
