/* dsn dev --upgrade-to: a copy of the network upgrades its kernel with the commands of docs/operate/tezos.md.
 *
 * The copy is the folder `rehearsal` in the data directory, and each rehearsal replaces it. Its rollup gets the history again under
 * the old kernel. Only the timelock differs from Tezos: the local rollup node ends it at once.
 *
 * `dsn upgrade rehearse` comes first, because it compares the tables at the very start and end of the trial. */
#ifndef CLI_DEV_REHEARSAL_H
#define CLI_DEV_REHEARSAL_H

#include "cli/dev/plan.h"

/* Makes the copy, and changes the paths in `plan` to its directory and kernels. ERR_CONFIG or ERR_IO with a line. */
enum status rehearsal_prepare(struct plan *plan, struct error_line *error);

struct rehearsal {
    const struct plan *plan;
    const struct workspace *workspace;
    uint64_t last_preblock; /* of the history */

    /* Runs a command to its end, and closes it. */
    enum status (*run)(void *context, struct child *child, struct error_line *error);

    /* One step of a wait. Both fail after a signal, or when a service has ended. */
    enum status (*pause)(void *context, struct error_line *error);
    void *context;
};

/* For a network that is ready. Logs the progress, and returns when the rollup and the sequencer have the new kernel and layout.
 * ERR_CONFIG or ERR_CONFLICT with a line if the upgrade fails. */
enum status rehearsal_run(const struct rehearsal *rehearsal, struct error_line *error);

#endif
