/* The time of a development network (common/dev_clock.h). */
#ifndef CLI_DEV_ADVANCE_H
#define CLI_DEV_ADVANCE_H

#include "cli/dev/running.h"

/* Before any child starts. ERR_CONFIG or ERR_IO with a line. */
enum status advance_open_clock(const struct plan *plan,
                               const struct workspace *workspace,
                               struct error_line *error);

/* Returns when a pre-block has the new time (wake.h), the due timers have run, and the sequencer and the observer show that. Always with a line. */
enum status advance_run(const struct running *running, uint64_t seconds, struct error_line *line);

/* "2027-01-05 13:04:59 UTC", the network's time now. */
#define ADVANCE_TIME_BYTES 32u
const char *advance_time_text(char ret[ADVANCE_TIME_BYTES]);

#endif
