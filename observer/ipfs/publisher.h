/* Publishes the pages of an archive to an IPFS node, in the order of their pre-blocks. It repeats these steps:
 *
 *   1. Check that the node still pins the last upload. If not, begin again at the archive's first pre-block.
 *   2. Upload and pin the pages of the next pre-blocks.
 *   3. Save the list of roots and the progress, and only then let the archive delete those pre-blocks.
 *
 * An upload can be repeated, so a crash at any step loses nothing. docs/operate/ipfs.md. */
#ifndef OBSERVER_IPFS_PUBLISHER_H
#define OBSERVER_IPFS_PUBLISHER_H

#include <stdio.h>

#include "observer/archive/archive.h"

struct event_base;
struct publisher;

struct publisher_options {
    struct archive *archive;       /* outlives the publisher */
    const struct lineage *lineage; /* likewise */
    const char *url;               /* "": publish nothing */
    const char *token_file;        /* "": none */
    const char *tls_ca;            /* "": the system's */
};

/* Call it before the first archive_tend. Without a URL it gives NULL, which the functions below accept. Errors come with a
 * line. */
enum status publisher_open(struct publisher **ret,
                           struct event_base *base,
                           const struct publisher_options *options,
                           struct error_line *error);
void publisher_write_metrics(const struct publisher *publisher, FILE *out);
void publisher_close(struct publisher *publisher);

#endif
