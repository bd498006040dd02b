/* The file DATA/applied-N: how many pre-blocks the rollup of namespace N had applied when the node last looked. Without it, all
 * history would count as backlog after a restart, until the rollup node answers.
 *
 *     version 1
 *     applied 152
 */
#ifndef CONSENSUS_NODE_L1_APPLIED_FILE_H
#define CONSENSUS_NODE_L1_APPLIED_FILE_H

#include "common/format/format.h"

/* 0 if the file is absent or cannot be read, which errs towards refusing. */
uint64_t applied_file_read(const char *directory, namespace_t ns);

/* A failure leaves the earlier number. */
void applied_file_write(const char *directory, namespace_t ns, uint64_t applied);

#endif
