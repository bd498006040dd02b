/* Known faults of a kernel that a command takes. */
#ifndef CLI_KERNEL_KERNEL_WARN_H
#define CLI_KERNEL_KERNEL_WARN_H

#include "common/config/config.h"

/* If it has an earlier wrapper with a known fault. */
void kernel_warn_of_wrapper(const char *program, struct bytes wasm);

/* ERR_CONFIG with a line that names --force. */
enum status kernel_check_loads(const char *path, struct bytes wasm, struct error_line *error);

#endif
