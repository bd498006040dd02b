/* Keeps a key from signing two committed receipts that cost its bond (proto/bond/statement.h).
 *
 * Each namespace has a file GUARD.receipts-N of guard cells, in two tables:
 *
 *   places    index | position | run id          at the index modulo RECEIPTS_PLACES
 *   batches   index | first position | digest    in the bucket that the batch's digest selects
 *
 * One receipt for each place. A place cell only moves forward, and a receipt must lie beyond it. Only a new index is
 * synced, so a power loss may take the position back. Therefore only the run of the signer that began an index continues it.
 *
 * One place for each batch entry. A batch in the table must come with the same index and first position. A bucket refuses
 * an index that is RECEIPTS_LATE_MAX or more below its highest. A batch is replaced only by one that is later by more than
 * that and STATEMENT_ENTRY_WINDOW together, so the contract accepts no further receipt as contradicting it.
 *
 * Row 0 of the chains file records which of these files exist, and the one network that receipts may name. Without the
 * latter, a caller could pass a namespace's chain id as the network of namespace 0. */
#ifndef CONSENSUS_SIGNER_RECEIPTS_H
#define CONSENSUS_SIGNER_RECEIPTS_H

#include <pthread.h>

#include "consensus/signer/guard.h"

#define RECEIPTS_PLACES       256u
#define RECEIPTS_LATE_MAX     256u
#define RECEIPTS_BUCKETS      1024u
#define RECEIPTS_BUCKET_CELLS 64u

struct receipt;

/* One for the process. */
struct receipts_run {
    pthread_mutex_t lock;
    struct digest id; /* random */
    bool has_failed;  /* a write or sync, so cells may not be durable */
};

struct receipts_guard {
    struct receipts_run *run;
    const char *path; /* of the key's main guard */
    int chains;
};

/* Makes the file of namespace 0 if there never was one. Errors of guard_open. */
enum status receipts_prepare(struct receipts_guard guard, struct error_line *error);

/* OK: the committed receipt may be signed at once. Refusals are ERR_CONFLICT, ERR_STALE and ERR_FULL. After ERR_IO or
 * ERR_CORRUPT the process must end. */
enum status receipts_take(struct receipts_guard guard,
                          const struct receipt *receipt,
                          const struct digest *network,
                          struct error_line *error);

#endif
