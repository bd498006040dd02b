/* Decoders for the formats of release 5b4c319 that have changed since. No I/O.
 *
 *   batch              transactions only, without author and number
 *   DAG header         today's bytes, without system messages; a batch reference has worker 0 and a time
 *   certificate        header | quorum; every signature is on the header digest, and the author's may be absent
 *   certificate row    checked u8 | certificate
 *   pre-block record   header 153 | leader vertex | vec<vertex, batches u32>
 *                      | vec<digest 32, worker u32, bytes u32, transactions u32>
 *   checkpoint row     version u8 (1) | epoch u64 | sequence u64 | round u64 | record 32 | header 153 | quorum
 *   log header         magic u32 | version u16 | author u16 | length u32 | transactions u32 | created_at u64
 *                      | worker u32 | flags u32 (1: own) | synced below u64 | digest 32 | checksum u64
 *
 * Batches and DAG headers are signed, so they keep these bytes forever. See consensus/migration/README.md. */
#ifndef COMMON_LEGACY_LEGACY_H
#define COMMON_LEGACY_LEGACY_H

#include "common/format/format.h"

#define LEGACY_RELEASE      "5b4c319"
#define LEGACY_STORE_SCHEMA 2u
#define LEGACY_STORE_TABLE  "executed" /* no later release has it */

/* ---- signed values --------------------------------------------------------------------------- */

/* As batch_validate. No batch is valid in both formats. */
enum status legacy_batch_validate(uint32_t *ret_transactions, const uint8_t *data, size_t len);

/* As header_validate. */
enum status legacy_header_validate(const struct header *header, const struct committee *committee);

/* The errors of committee_verify_quorum. */
enum status legacy_certificate_verify(const struct certificate *certificate,
                                      const struct digest *digest,
                                      const struct committee *committee);

/* True when that release certainly skips a batch in a vertex of `round`, because a pre-block of round `executed` has it. */
bool legacy_is_duplicate(round_t executed, round_t round);

/* ---- rows of the store ----------------------------------------------------------------------- */

/* Leaves `paths` alone. False when the row is malformed. */
bool legacy_certificate_row_read(struct certificate *ret, bool *ret_checked, struct bytes row);

/* A view of a pre-block record. The two functions below consume its readers, and return false at their ends. */
struct legacy_record {
    struct preblock header;
    struct vertex_ref leader;
    struct reader vertices;
    struct reader batches;
};

bool legacy_record_open(struct legacy_record *ret, struct bytes row);
bool legacy_record_next_vertex(struct legacy_record *record,
                               struct vertex_ref *ret,
                               uint32_t *ret_batches);
bool legacy_record_next_batch(struct legacy_record *record, struct digest *ret);

/* The last pre-block that a checkpoint covers. */
bool legacy_checkpoint_row_read(struct preblock *ret, struct bytes row);

/* ---- the batch log --------------------------------------------------------------------------- */

/* A segment's header takes the first page. A record begins at a page, and its batch LEGACY_LOG_HEAD_BYTES later. */
#define LEGACY_LOG_PAGE       4096u
#define LEGACY_LOG_HEAD_BYTES 128u

struct legacy_segment {
    uint32_t number;
    uint8_t salt[32];
};

struct legacy_log_header {
    struct digest digest;
    uint64_t created_at;
    uint32_t bytes;
    bool is_own;
};

/* Both return false unless magic, version and checksum are right. */
bool legacy_segment_read(struct legacy_segment *ret, const uint8_t head[LEGACY_LOG_HEAD_BYTES]);
bool legacy_log_header_read(struct legacy_log_header *ret,
                            const struct legacy_segment *segment,
                            uint64_t offset,
                            const uint8_t head[LEGACY_LOG_HEAD_BYTES]);

#endif
