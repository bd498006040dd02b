/* How far the migration of a rollup's state is (common/wallet/layout.h), as its finalized block has it. */
#ifndef CLI_KERNEL_MIGRATION_STATUS_H
#define CLI_KERNEL_MIGRATION_STATUS_H

#include "cli/ask.h"
#include "common/wallet/wallet.h"

struct migration_status {
    enum { MIGRATION_IDLE, MIGRATION_RUNNING, MIGRATION_FAILED } stage;
    bool is_halted;                /* otherwise a failed upgrade was undone */
    struct layout_summary summary; /* while it runs, the progress */
    char line[400];                /* for a person; empty if the state has layout 0 and is idle */
};

/* `block` is a level or a hash, so that all values are of one block. ERR_IO with a line. */
enum status migration_status_read(struct migration_status *ret_status,
                                  const struct server *node,
                                  const char *block,
                                  struct error_line *error);

/* The hash of the finalized block. ERR_IO with a line. */
enum status migration_status_block(char ret_block[ROLLUP_HASH_BYTES],
                                   const struct server *node,
                                   struct error_line *error);

#endif
