/* Pre-blocks that a quorum has certified, out of what nodes send, whichever they come from: each item is checked (verify.h),
 * follows the one before, and is handed on once a certificate covers it, its own or that of a later one. So a node can send
 * nothing that has to be taken back when another one goes on. */
#ifndef PROTO_CERTIFIED_H
#define PROTO_CERTIFIED_H

#include "proto/verify.h"

/* Items under one certificate; more do not fit one segment of a rollup's inbox. */
#define CERTIFIED_WAITING_MAX 20u

/* What a patient reader holds of them, however many they are. */
#define CERTIFIED_PATIENT_BYTES_MAX ((size_t)256 * 1024 * 1024)

struct certified;

struct certified_options {
    const struct committee *committee; /* outlives it */
    struct lineage *lineage;           /* verify_use_lineage; NULL: one of its own */
    uint64_t from;                     /* the last index that the reader has; 0: none */
    const struct digest *previous;     /* of that one, copied; NULL: not known */
    bool contents_only;                /* verify_contents_only */
    bool is_patient;                   /* it can use more than CERTIFIED_WAITING_MAX */

    /* The next one, an encoded exporter.SubDag. False: the reader cannot use it, and the node is to be left. */
    bool (*on_item)(void *context, const struct verify_item *item, struct bytes subdag);
    void *context;
};

struct certified *certified_open(const struct certified_options *options); /* never NULL */
void certified_close(struct certified *certified); /* NULL is fine; not from on_item */

/* Takes an item of index `id` and hands on what it certifies. What does not follow is passed over with OK: it was sent before
 * the node was left. Any other status: the node is at fault, as `ret_text` (VERIFY_TEXT_BYTES) says; call
 * certified_restart and go to another one. */
enum status certified_take(struct certified *certified,
                           char *ret_text,
                           uint64_t id,
                           struct bytes subdag);

/* Another node goes on, or the same one anew, after certified_last. */
void certified_restart(struct certified *certified);

/* The last index handed on. */
uint64_t certified_last(const struct certified *certified);

#endif
