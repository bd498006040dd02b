/* Pre-blocks that a quorum has certified, out of what nodes send, whichever they come from: each item is checked (verify.h),
 * follows the one before, and is handed on once a certificate covers it, its own or that of a later one. So a node can send
 * nothing that has to be taken back when another one goes on. One certificate covers any number of items: until it comes they
 * wait in a spool (spool.h). */
#ifndef PROTO_CERTIFIED_H
#define PROTO_CERTIFIED_H

#include "proto/verify.h"

/* Limits on the items that wait for one certificate. The memory holds 20 of the largest. */
#define CERTIFIED_MEMORY_BYTES ((size_t)64 << 20)
#define CERTIFIED_DISK_BYTES   ((uint64_t)64 << 30)

/* `timeout_ms` for readers that can go to another node. */
#define CERTIFIED_TIMEOUT_MS 30000u

/* For the log of a program with that flag, when certified_awaits_handover. */
#define CERTIFIED_RETIRED_TEXT \
    "retired keys signed it, so it waits for the end of its epoch (see --trust-retired-keys)"

struct certified;

struct certified_options {
    const struct committee *committee; /* outlives it */
    struct lineage *lineage;           /* verify_use_lineage; NULL: one of its own */
    namespace_t namespace;             /* of its own lineage */
    uint64_t from;                     /* the last index that the reader has; 0: none */
    const struct digest *previous;     /* of that one, copied; NULL: not known */
    bool contents_only;                /* verify_contents_only */
    bool takes_uncertified;            /* items wait only because of certified_distrust_retired */
    bool trusts_node;                  /* no item waits, whoever has signed it */
    bool is_stepped; /* certified_take delivers one item at most, certified_step each further one */
    size_t memory_bytes; /* 0: CERTIFIED_MEMORY_BYTES */

    /* Items without a certificate can be forged without end, so a node has this long from the first of them to the certificate.
     * Each timeout doubles the time until a certificate comes, so an honest node gets through on any link. 0: no limit. */
    uint64_t timeout_ms;

    /* The next one, an encoded exporter.SubDag. False: the reader cannot use it, and the node is to be left. */
    bool (*on_item)(void *context, const struct verify_item *item, struct bytes subdag);
    void *context;
};

struct certified *certified_open(const struct certified_options *options); /* never NULL */
void certified_close(struct certified *certified); /* NULL is fine; not from on_item */

/* While this is on, a certificate that retired keys could have made (lineage_is_forgeable) covers nothing: its items wait
 * for a better one, at the latest for that of their epoch's handover. Off at first. */
void certified_distrust_retired(struct certified *certified, bool distrusts);

/* Some items wait because of that. */
bool certified_awaits_handover(const struct certified *certified);

/* Takes an item of index `id` and hands on what it certifies. What does not follow is passed over with OK: it was sent before
 * the node was left. Any other status: the node is at fault, as `ret_text` (VERIFY_TEXT_BYTES) says; call
 * certified_restart and go to another one. */
enum status certified_take(struct certified *certified,
                           char *ret_text,
                           uint64_t id,
                           struct bytes subdag);

/* Stepped readers: covered items remain. Until they are delivered, certified_take must not be called. */
bool certified_has_next(const struct certified *certified);

/* Delivers the next of them. Fails as certified_take does. */
enum status certified_step(struct certified *certified, char *ret_text);

/* Another node goes on, or the same one anew, after certified_last. */
void certified_restart(struct certified *certified);

/* Goes on after `from`, behind a gap (verify_skip). Items that wait are dropped. */
void certified_skip(struct certified *certified, uint64_t from);

/* The last index taken, whether it waits or not. */
uint64_t certified_taken(const struct certified *certified);

/* The last index handed on. */
uint64_t certified_last(const struct certified *certified);

#endif
