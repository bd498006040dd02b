/* A batch in canonical form: the protobuf encoding of `Batch { repeated bytes transactions = 1; fixed32 author = 14;
 * fixed64 number = 15; }` with minimal varints, at least one transaction, each 1 .. TRANSACTION_BYTES_MAX bytes,
 * author and number at the end, and nothing else. So Export splices stored bytes without re-encoding, and the
 * digest (common/format/page.h root of these bytes) is the same in every language.
 *
 * Author and number are the batch's identity: equal transactions sealed twice make two batches with two digests, and
 * both are executed. */
#ifndef COMMON_FORMAT_BATCH_H
#define COMMON_FORMAT_BATCH_H

#include "common/format/bytes.h"
#include "common/format/namespace.h"
#include "common/format/types.h"

/* Bytes of it: key u8 | author u32 | key u8 | number u64. */
#define BATCH_ID_BYTES 14u

/* Above namespace 0, `fixed32 namespace = 13` precedes the identity, and counts among the entries' bytes. */
#define BATCH_NAMESPACE_BYTES 5u

/* Most bytes that the transactions of a batch take in it. */
#define BATCH_ENTRIES_BYTES_MAX (BATCH_BYTES_MAX - BATCH_ID_BYTES)

/* A member as the author of batches: its index, and 16 bits of the epoch. */
uint32_t batch_author(authority_t member, uint64_t epoch);

/* The member back; it may be of no committee. */
authority_t batch_member(const struct batch_id *id);

bool batch_id_equal(const struct batch_id *a, const struct batch_id *b);

/* Takes the next transaction (a view) off a canonical batch. False behind the last one, when the identity follows and
 * ends it, or at the first byte that is not canonical; `reader->failed` tells which. */
bool batch_next(struct bytes *ret_transaction, struct reader *reader);

/* The same for transactions alone, as clients send them and the API hands them on: false at the end, too. */
bool batch_next_entry(struct bytes *ret_transaction, struct reader *reader);

/* Checks a whole batch and counts its transactions. ERR_TOO_LARGE or ERR_MALFORMED. */
enum status batch_validate(uint32_t *ret_transactions, const uint8_t *data, size_t len);

/* The identity of a batch that was validated. */
struct batch_id batch_get_id(const uint8_t *data, size_t len);

/* The namespace of a batch that was validated. */
namespace_t batch_get_namespace(const uint8_t *data, size_t len);

/* Bytes one transaction of `len` bytes takes in a batch. */
size_t batch_entry_bytes(size_t len);

/* Appends one transaction of 1 .. TRANSACTION_BYTES_MAX bytes. */
void batch_append(struct writer *writer, const uint8_t *transaction, size_t len);

/* After the last transaction. Writes nothing for namespace 0. */
void batch_append_namespace(struct writer *writer, namespace_t ns);

/* Ends a batch: nothing may follow. */
void batch_finish(struct writer *writer, const struct batch_id *id);

#endif
