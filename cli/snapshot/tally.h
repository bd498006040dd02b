/* What a snapshot command has read or written so far. */
#ifndef CLI_SNAPSHOT_TALLY_H
#define CLI_SNAPSHOT_TALLY_H

#include <stdio.h>
#include <time.h>

#include "common/format/format.h"

struct tally {
    uint64_t first;
    uint64_t last;
    uint64_t transactions;
    uint64_t bytes;
    uint64_t first_ms; /* times of the first and the last pre-block */
    uint64_t last_ms;
    namespace_t namespace;
    time_t shown;
};

/* Counts, and on a terminal says how far it is, once a second. */
void snapshot_tally_add(struct tally *tally, const struct preblock *preblock, size_t len);

void snapshot_tally_print(FILE *stream, const struct tally *tally, const char *what);

#endif
