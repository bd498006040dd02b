/* Warnings on stderr about a kernel that a command takes. */
#ifndef CLI_KERNEL_KERNEL_WARN_H
#define CLI_KERNEL_KERNEL_WARN_H

#include "common/format/format.h"

/* If it has an earlier wrapper, under which users can corrupt the guest's state. */
void kernel_warn_of_wrapper(const char *program, struct bytes wasm);

/* If the engine's validation refuses it. That is no error, because Octez has features that the engine lacks. */
void kernel_warn_if_invalid(const char *program, const char *path, struct bytes wasm);

#endif
