/* A pre-block that no committee has made, for members that lie. It passes every check that needs no signature. */
#ifndef TESTS_CLUSTER_PROGRAMS_FORGE_H
#define TESTS_CLUSTER_PROGRAMS_FORGE_H

#include "common/buffer.h"
#include "common/format/format.h"

/* The exporter.SubDag after `last`, which is no handover. It has one transaction, and is dated `later_ms` after `last`. */
struct buffer *forge_preblock(struct digest *ret_digest,
                              struct bytes last,
                              struct bytes transaction,
                              uint64_t later_ms);

#endif
