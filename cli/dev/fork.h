/* The chain of a rewound network (rewind.h): its pre-blocks up to one of them, and a handover after that. */
#ifndef CLI_DEV_FORK_H
#define CLI_DEV_FORK_H

#include "cli/dev/running.h"

/* Reads the members' pre-blocks 1 to `last`, which they have certified. Writes `directory`/history, as a member has it, and
 * `directory`/handovers. ERR_CONFIG or ERR_IO with a line. */
enum status fork_write(struct preblock *ret_last,
                       const struct running *running,
                       const char *directory,
                       uint64_t last,
                       struct error_line *error);

#endif
