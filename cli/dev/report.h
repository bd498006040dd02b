/* What `dsn dev` tells about the application: a line for each new outcome, and a summary of each replay of the history. */
#ifndef CLI_DEV_REPORT_H
#define CLI_DEV_REPORT_H

#include "cli/dev/running.h"

struct report;

/* `running` outlives it. It begins with a replay. Never NULL. */
struct report *report_new(const struct running *running);
void report_free(struct report *report); /* NULL is fine */

/* Asks the sequencer, and logs what is new. */
void report_step(struct report *report);

#endif
