/* Remembers the newest statements of a network's members, and reports each one that conflicts with one of them. It ignores
 * whatever no member of a known epoch has signed, so its input needs no trust. */
#ifndef PROTO_BOND_DETECTOR_H
#define PROTO_BOND_DETECTOR_H

#include "proto/bond/conflict.h"

/* An attestation takes one entry, and a receipt two. Together 18 MB, touched as they fill. */
#define DETECTOR_ENTRIES 65536u

struct detector;

struct detector_options {
    const struct lineage *lineage; /* outlives the detector */
    void (*on_conflict)(void *context, const struct conflict *conflict);
    /* Optional: follows the valid attestations of a header. It may add a certificate of another header. */
    void (*on_header)(void *context, const struct preblock *header);
    void *context;
};

struct detector *detector_open(const struct detector_options *options); /* never NULL */
void detector_close(struct detector *detector);                         /* NULL is fine */

/* Both return the number of valid statements. The signers of a certificate need not be a quorum. */
uint32_t detector_add_receipt(struct detector *detector, const struct receipt *receipt);
uint32_t detector_add_certificate(struct detector *detector,
                                  struct bytes header,
                                  struct bytes certificate);

#endif
