/* Pre-blocks on their way to subscribers: the loop's half of Export.
 *
 * The API wants pre-block i, plain or with its certificate; the storage thread assembles the
 * message; the answer goes back. Wants of the same pre-block that come while it is being read share
 * one read. A pre-block that lacks a batch waits until that is repaired. The tip (oldest kept, newest
 * made, newest certified) is told to the API whenever it moves. Loop thread only.
 */
#ifndef CONSENSUS_HISTORY_EXPORTS_H
#define CONSENSUS_HISTORY_EXPORTS_H

#include "common/latency.h"
#include "consensus/api/api.h"
#include "consensus/store/storage.h"

struct exports;

struct exports_options {
    struct api *api;
    /* The first pre-block from `index` on that is here, or will be. */
    uint64_t (*next)(void *context, uint64_t index, bool certified);
    /* storage_submit_export at the store that has this index, or that had it. */
    bool (*read)(void *context, uint64_t index, bool certified, void *request_context);
    /* Fetch this batch again and say how that ended (exports_repaired). False: no room, or no peers. */
    bool (*repair)(void *context, uint64_t index, const struct digest *digest);
    void *context;
};

/* Never NULL. */
struct exports *exports_open(const struct exports_options *options);
void exports_close(struct exports *exports); /* NULL is fine */

/* What is there after recovery, and afterwards each step. All three are tagged; `oldest` is 1 when nothing was pruned. */
void exports_set_tip(struct exports *exports, uint64_t oldest, uint64_t made, uint64_t certified);

uint64_t exports_oldest(const struct exports *exports, namespace_t ns);

/* From a want to its answer. */
struct latency exports_handed_out(const struct exports *exports);

/* An API want. */
void exports_want(struct exports *exports, uint64_t index, bool certified);

/* The answer of the storage thread to an EXPORT begun here; takes it over. ERR_IO and ERR_CORRUPT stop the
 * process. */
enum status exports_completed(struct exports *exports, struct storage_request *request);

/* A batch is in the log again (`back`), or nobody has it. */
void exports_repaired(struct exports *exports, const struct digest *digest, bool back);

/* Repairs may have ended without an answer, with their epoch. Reads what waits for one again. */
void exports_retry(struct exports *exports);

#endif
