/* exporter.SubDag as bytes: written by a node for its subscribers, read in place by whoever follows
 * one. Batches are spliced as they are stored, as a canonical batch is the encoding of
 * exporter.Batch; certificates are converted field by field.
 *
 * A writer calls, in this order:
 *
 *     subdag_write_start          id and leader
 *     subdag_write_certificate    for each certificate, in execution order, the leader last
 *     subdag_write_payload        for each certificate: the sizes of its batches (none: count 0),
 * and subdag_write_batch        for each of them (or subdag_begin_batch, then its bytes)
 *     subdag_write_end            pre-block header and certificate
 *
 * (above namespace 0: a NULL leader, no certificates, and one payload with all batches)
 * into memory of at least subdag_bytes_max bytes plus subdag_certificate_bytes of every
 * certificate, the leader counted twice. The result is byte-identical to what protobuf writes. */
#ifndef PROTO_SUBDAG_H
#define PROTO_SUBDAG_H

#include "common/format/format.h"

/* Bytes of one certificate with key and length; at most SUBDAG_CERTIFICATE_BYTES_MAX. */
size_t subdag_certificate_bytes(const struct certificate *certificate);
#define SUBDAG_CERTIFICATE_BYTES_MAX \
    (121u + HEADER_BATCHES_MAX * 54u + AUTHORITIES_MAX * (34u + 65u) + VOTE_PATHS_BYTES_MAX)

/* ExportRequest.format. Without it, a migrated node of release 0.5.0 refuses the first request. */
#define SUBDAG_FORMAT 2u

/* As `paths.depth` of a certificate to be written: it is one of release 5b4c319, which has no such field. */
#define SUBDAG_NO_PATHS UINT8_MAX

/* Upper bound for everything but the certificates: `vertices` payloads that hold `batches` batches
 * of `bytes` bytes together. */
size_t subdag_bytes_max(uint32_t vertices, uint32_t batches, uint64_t bytes);

void subdag_write_start(struct writer *writer, uint64_t id, const struct certificate *leader);
void subdag_write_certificate(struct writer *writer, const struct certificate *certificate);
void subdag_write_payload(struct writer *writer, const uint32_t *batch_bytes, uint32_t count);
void subdag_write_batch(struct writer *writer, struct bytes batch);

/* All of a batch but its `len` bytes, which follow from elsewhere. */
void subdag_begin_batch(struct writer *writer, uint32_t len);

/* `quorum` is NULL while the pre-block has no certificate of its own. */
void subdag_write_end(struct writer *writer,
                      const struct preblock *preblock,
                      const struct quorum *quorum);

/* Adds the pre-block certificate to a whole SubDag that has none. */
void subdag_write_quorum(struct writer *writer, const struct quorum *quorum);

/* Behind a whole SubDag: a handover (common/lineage.h) that this reader was not sent yet. */
void subdag_write_handover(struct writer *writer, struct bytes handover);

/* A whole SubDag without its handovers: which of them it has is a matter of the stream that it came in. */
void subdag_write_bare(struct writer *writer, struct bytes subdag);

/* A whole SubDag without its pre-block certificate. */
void subdag_write_uncertified(struct writer *writer, struct bytes subdag);

/* ---- reading --------------------------------------------------------------------------------- */

/* A SubDag, opened in place: all views are into the bytes it was opened over. */
struct subdag {
    uint64_t id;
    struct bytes leader;               /* exporter.Certificate; empty when absent */
    struct bytes preblock_header;      /* empty when the server has none */
    struct bytes preblock_certificate; /* empty when there is none yet */
    uint32_t certificates_count;
    uint32_t payloads_count;
    struct bytes bytes;
};

/* ERR_MALFORMED. Unknown fields are skipped; what certificates and payloads hold is checked only
 * when they are read. */
enum status subdag_open(struct subdag *ret_subdag, struct bytes bytes);

/* The encoded exporter.Certificate or exporter.Payload items one by one; `cursor` starts as
 * reader_make(subdag.bytes.data, subdag.bytes.len). False at the end. */
bool subdag_next_certificate(struct bytes *ret_certificate, struct reader *cursor);
bool subdag_next_payload(struct bytes *ret_payload, struct reader *cursor);
bool subdag_next_handover(struct bytes *ret_handover, struct reader *cursor);

/* The batches of one payload, in canonical form if the server is honest; `cursor` starts as a
 * reader over the payload. False at the end or at malformed bytes; reader_done tells which. */
bool subdag_next_batch(struct bytes *ret_batch, struct reader *cursor);

/* Decodes an exporter.Certificate into the protocol's own form. ERR_MALFORMED when it does not fit:
 * counts over the limits, digests that are not 32 bytes, signatures that do not match the signers,
 * or system messages; the output is then unspecified. What the certificate says is not verified. */
enum status subdag_read_certificate(struct certificate *ret_certificate, struct bytes bytes);

/* True for an exporter.Certificate without paths, as release 5b4c319 made them. */
bool subdag_is_legacy(struct bytes certificate);

#endif
