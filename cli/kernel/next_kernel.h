/* The file of an upgrade, and the flag that makes an application's kernel accept a successor without a trial
 * (docs/spec/upgrades.md#a-kernel-without-a-trial). */
#ifndef CLI_KERNEL_NEXT_KERNEL_H
#define CLI_KERNEL_NEXT_KERNEL_H

#include "common/config/config.h"

#define WITHOUT_UNDO_FLAG "--without-undo"

#define WITHOUT_UNDO_FIELD(type)                                                              \
    {                                                                                         \
        "without_undo", CONFIG_BOOL, offsetof(type, without_undo), "false", 0, 0, NULL,       \
            "append the section dsn-upgrade to a new kernel that lacks it, such as a custom " \
            "kernel or one of release 0.3.0; nothing then undoes a failed upgrade",           \
            0                                                                                 \
    }

/* Ends each refusal of a kernel that lacks the section. */
#define WITHOUT_UNDO_ADVICE \
    "build it for an application with this release, or announce it with " WITHOUT_UNDO_FLAG

#define WITHOUT_UNDO_WARNING                                                                    \
    "the new kernel runs no trial, so nothing undoes this upgrade; once it runs, a quorum can " \
    "take all deposits without a usable notice; if it cannot use the state or does not pay "    \
    "withdrawals, the funds of users who have not left can be locked permanently"

/* A kernel that runs a trial leaves out a successor without it, unless the rollup is halted. */
bool next_kernel_has_section(struct bytes wasm);

/* Adds the section to `*data`, which is from malloc. It changes no file that has one, is wrapped or is no kernel. */
void next_kernel_declare(uint8_t **data, size_t *len);

/* True if it has the section, but lacks the code that the section promises. */
bool next_kernel_is_without_undo(struct bytes wasm);

/* ERR_CONFIG with a line if an upgrade cannot carry so many bytes. */
enum status next_kernel_check_size(struct bytes wasm, const char *path, struct error_line *error);

/* ERR_CONFIG with a line for the file of `make draft`, whose bytes nobody else would build. */
enum status next_kernel_check_no_draft(struct bytes wasm,
                                       const char *path,
                                       struct error_line *error);

#endif
