#include "cli/kernel/kernel_warn.h"

#include <stdio.h>

#include "rollup-kernel/host/host.h"

void kernel_warn_of_wrapper(const char *program, struct bytes wasm)
{
    struct wrapped_options options;

    if (!wrapped_read_options(&options, wasm) || wrapped_known_fault(options.version) == NULL)
        return;
    (void)fflush(stdout);
    fprintf(
        stderr,
        "%s: warning: under wrapper version %u, %s%s. %sWrap the bare guest again with dsn kernel "
        "wrap, and upgrade a running rollup to the result\n",
        program, options.version, wrapped_known_fault(options.version),
        options.version <= 2 ? ", by making it stop at a limit between two writes" : "",
        options.version == 1
            ? "That version can lose equal deposits of one L1 block, the messages behind a "
              "trap, and a list that it splits between levels; work that the guest has stored "
              "can stop it for good. "
            : "");
}

enum status kernel_check_loads(const char *path, struct bytes wasm, struct error_line *error)
{
    struct error_line reason;

    if (kernel_module_check(wasm, reason.text, sizeof reason.text)) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "%s does not load in a sequencer, and may not on L1: %.250s; --force "
                          "takes it anyway",
                          path, reason.text);
}
