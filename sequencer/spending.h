/* The fees of the last 24 hours, in a file, so that a restart does not renew the fee budget.
 *
 *     {"version": 1, "fees": [[SECONDS SINCE 1970, ESTIMATED MUTEZ, POSTED MUTEZ], ...]} */
#ifndef SEQUENCER_SPENDING_H
#define SEQUENCER_SPENDING_H

#include "common/config/config.h"
#include "common/rollup/rollup.h"

#define SPENDING_FILE    "fees.json"
#define SPENDING_VERSION 1

struct spending {
    uint32_t count;
    struct pressure_spent periods[PRESSURE_PERIODS];
};

/* A missing file has no fees. ERR_IO or ERR_CONFIG with a line. */
enum status spending_read(struct spending *ret, const char *path, struct error_line *error);

enum status spending_write(const struct spending *spending,
                           const char *path,
                           struct error_line *error);

#endif
