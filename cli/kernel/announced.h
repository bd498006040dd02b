/* The kernel that is announced, as a finalized block of the rollup has it. A handover that names another one, or comes too
 * early, holds the rollup up for a whole notice (docs/spec/upgrades.md). */
#ifndef CLI_KERNEL_ANNOUNCED_H
#define CLI_KERNEL_ANNOUNCED_H

#include "common/access/access.h"
#include "common/format/format.h"

/* The rollup node to ask. ANNOUNCED_FIELDS are its flags, in a struct of flags that begins with it. */
struct announced_source {
    char *rollup_node_url;
    char *prefix;
    char *tls_ca;
    char *token_file;
};

#define ANNOUNCED_FIELD(name, initial, help)                                                      \
    {                                                                                             \
#name, CONFIG_STRING, offsetof(struct announced_source, name), initial, 0, 0, NULL, help, \
            0                                                                                     \
    }
#define ANNOUNCED_FIELDS                                                                 \
    ANNOUNCED_FIELD(rollup_node_url, "http://127.0.0.1:8932",                            \
                    "rollup node of the rollup to upgrade"),                             \
        ANNOUNCED_FIELD(prefix, "",                                                      \
                        "storage prefix of a custom kernel that links libdsn_kernel.a"), \
        CLIENT_ACCESS_FIELDS(struct announced_source)

/* Prints it, and writes it to the file `output` unless that is "". OK when it is ripe, complete, not replaced at the head and
 * not about to lapse; else ERR_MISSING or ERR_IO. */
enum status announced_show(struct digest *ret_root,
                           const struct announced_source *source,
                           const char *output,
                           struct error_line *error);

/* OK when `named` has no kernel, or its rollup would activate it now. ERR_CONFIG: the node has another rollup, or the rollup
 * another kernel. Else as above. */
enum status announced_check(const struct announced_source *source,
                            const struct upgrade *named,
                            struct error_line *error);

#endif
