/* The file DATA/applied-N: how many pre-blocks the rollup of namespace N had applied when the node last looked. Without it, all
 * history would count as backlog after a restart, until the rollup node answers. The last line is there only if the
 * rollup has replaced the committee.
 *
 *     version 1
 *     applied 152
 *     replaced
 */
#ifndef CONSENSUS_NODE_L1_APPLIED_FILE_H
#define CONSENSUS_NODE_L1_APPLIED_FILE_H

#include "common/format/format.h"

struct applied_file {
    uint64_t applied;
    bool is_replaced;
};

/* Zeros if the file is absent or cannot be read, which errs towards refusing. */
struct applied_file applied_file_read(const char *directory, namespace_t ns);

/* A failure leaves the earlier file. */
bool applied_file_write(const char *directory, namespace_t ns, struct applied_file content);

#endif
