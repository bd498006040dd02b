/* A run: consecutive pre-blocks as one peer sends them to another, the newest first.
 *
 *     run            (length u32 | exporter.SubDag) ...
 *     WANT_HISTORY   begin u64 | end u64                        a run from end - 1 down, at most to begin
 *     HISTORY        end u64 | offset u32 | total u32 | bytes   a part of that run
 *     NO_HISTORY     end u64 | unreadable u8                    the sender lacks end - 1, or cannot read it now */
#ifndef CONSENSUS_HISTORY_RUN_H
#define CONSENSUS_HISTORY_RUN_H

#include "common/config/config.h"
#include "common/lineage.h"
#include "common/rope.h"
#include "consensus/history/ranges.h"

#define RUN_ITEMS_MAX 1024u

/* A sender adds no pre-block to a run of the first size. The second fits the queue of a bulk link. */
#define RUN_BYTES     (4u << 20)
#define RUN_BYTES_MAX (24u << 20)

struct run {
    struct range range;
    struct digest previous;            /* of pre-block range.begin - 1 */
    struct bytes items[RUN_ITEMS_MAX]; /* views; items[0] is pre-block range.end - 1 */
};

/* Sets the range and the items, and verifies nothing. False when the list is malformed. */
bool run_split(struct run *run, struct bytes bytes, struct range asked);

/* Takes a peer's answer for `asked` apart and verifies it. `anchor` is the trusted digest of pre-block asked.end - 1.
 * ERR_MALFORMED, ERR_CHAIN and the errors of verify_next, with a line. */
enum status run_check(struct run *ret,
                      struct bytes bytes,
                      struct range asked,
                      const struct digest *anchor,
                      struct lineage *lineage,
                      struct error_line *error);

/* The header of a pre-block that this node has stored. */
struct preblock run_item_header(const struct rope *subdag);

#endif
