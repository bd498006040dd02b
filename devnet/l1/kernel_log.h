/* The kernel's debug text as lines of the program's log. */
#ifndef DEVNET_L1_KERNEL_LOG_H
#define DEVNET_L1_KERNEL_LOG_H

#include "common/format/format.h"

struct kernel_log {
    size_t len;
    char line[512]; /* a longer one is split */
};

/* A kernel may write a line in several parts. */
void kernel_log_add(struct kernel_log *log, struct bytes text);

/* Logs a line that has no newline yet. */
void kernel_log_flush(struct kernel_log *log);

/* Warns of the external messages of a block that a wrapped kernel at `address` ignores. */
void kernel_log_plain_messages(const uint8_t *address, const struct bytes *messages, size_t count);

#endif
