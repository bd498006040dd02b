/* dsn dev --funded: accounts with public keys, each of which gets a deposit of simulated tez. */
#ifndef CLI_DEV_ACCOUNTS_H
#define CLI_DEV_ACCOUNTS_H

#include "cli/dev/running.h"

/* True if the rollup has a bridge, and takes calls of a wallet that has such accounts. `rollup` is the answer of /v1/rollup. */
bool accounts_can_fund(const json_t *rollup);

/* True if alice.key is in the data directory and the history has a deposit for it, perhaps from an earlier start. */
bool accounts_has_alice(const struct running *running);

/* Deposits for those that the history has no deposit for, waits for the outcomes, and logs each account. ERR_IO with a line. */
enum status accounts_fund(const struct running *running,
                          const json_t *rollup,
                          struct error_line *error);

#endif
