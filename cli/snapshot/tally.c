#include "cli/snapshot/tally.h"

#include <inttypes.h>
#include <unistd.h>

void snapshot_tally_add(struct tally *tally, const struct preblock *preblock, size_t len)
{
    const time_t now = time(NULL);

    if (tally->first == 0) {
        tally->first = preblock->index;
        tally->namespace = preblock->namespace;
        tally->first_ms = preblock->timestamp;
    }
    tally->last = preblock->index;
    tally->last_ms = preblock->timestamp;
    tally->transactions += preblock->transactions;
    tally->bytes += len;
    if (now == tally->shown || !isatty(STDERR_FILENO)) return;
    tally->shown = now;
    (void)fprintf(stderr, "\r\033[Kpre-block %" PRIu64 ", %" PRIu64 " MB", tally->last,
                  tally->bytes / 1000000);
}

void snapshot_tally_print(FILE *stream, const struct tally *tally, const char *what)
{
    if (tally->shown != 0) (void)fprintf(stderr, "\r\033[K");
    if (tally->first == 0)
        (void)fprintf(stream, "no pre-block %s\n", what);
    else
        (void)fprintf(stream,
                      "pre-blocks %" PRIu64 " to %" PRIu64 " %s: %" PRIu64 " transactions, %" PRIu64
                      " bytes\n",
                      tally->first, tally->last, what, tally->transactions, tally->bytes);
}
