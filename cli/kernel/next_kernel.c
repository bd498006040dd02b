#include "cli/kernel/next_kernel.h"

#include <stdlib.h>

#include "common/format/upgrade_records.h"
#include "rollup-kernel/host/host.h"

bool next_kernel_has_section(struct bytes wasm)
{
    struct upgrade_declaration declaration;

    return upgrade_read_declaration(&declaration, wasm);
}

void next_kernel_declare(uint8_t **data, size_t *len)
{
    const struct bytes wasm = {*data, *len};
    uint8_t *declared;

    if (!module_is_kernel(wasm) || pack_is_wrapped(wasm) || next_kernel_has_section(wasm)) return;
    pack_declaration(&declared, len, wasm);
    free(*data);
    *data = declared;
}

bool next_kernel_is_without_undo(struct bytes wasm)
{
    return next_kernel_has_section(wasm) && !pack_runs_trial(wasm);
}

enum status next_kernel_check_size(struct bytes wasm, const char *path, struct error_line *error)
{
    if (wasm.len <= UPGRADE_BYTES_MAX) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "--kernel: %s: has %zu bytes, but an upgrade has at most %u", path,
                          wasm.len, UPGRADE_BYTES_MAX);
}

enum status next_kernel_check_no_draft(struct bytes wasm,
                                       const char *path,
                                       struct error_line *error)
{
    if (kernel_custom_section(wasm, "\011dsn-draft").len == 0) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "--kernel: %s: is a draft, which is only for dsn dev; build it with make",
                          path);
}
