#include "rollup-kernel/kernel/module.h"

#define MAGIC_AND_VERSION 0x016d736100u
#define SECTION_EXPORTS   7u
#define EXPORT_FUNCTION   0u
#define EXPORT_MEMORY     2u
#define ENTRY             "kernel_run"

static struct bytes read_vector(struct reader *reader)
{
    return reader_view(reader, bcs_read_length(reader, UINT32_MAX));
}

static bool exports_kernel(struct bytes section)
{
    struct reader reader = reader_make(section.data, section.len);
    uint32_t memories = 0;
    bool has_entry = false;

    for (uint32_t left = bcs_read_length(&reader, (uint32_t)section.len); left > 0; left--) {
        const struct bytes name = read_vector(&reader);
        const uint8_t kind = reader_u8(&reader);

        bcs_read_length(&reader, UINT32_MAX); /* its index */
        memories += kind == EXPORT_MEMORY;
        if (kind == EXPORT_FUNCTION && name.len == sizeof ENTRY - 1 &&
            memcmp(name.data, ENTRY, name.len) == 0)
            has_entry = true;
    }
    return reader_done(&reader) && has_entry && memories == 1;
}

bool module_is_kernel(struct bytes wasm)
{
    struct reader reader = reader_make(wasm.data, wasm.len);
    bool good = false;

    if (reader_u64(&reader) != MAGIC_AND_VERSION) return false;
    while (!reader.failed && reader.left > 0) {
        const uint8_t kind = reader_u8(&reader);
        const struct bytes section = read_vector(&reader);

        if (kind == SECTION_EXPORTS) good = exports_kernel(section);
    }
    return good && !reader.failed;
}
