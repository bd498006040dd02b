/* Compares receipts with the certified pre-block that they name. A receipt is only one member's promise, and anybody can
 * be an elected member. */
#ifndef CLIENTS_GRPC_RECEIPT_CHECK_H
#define CLIENTS_GRPC_RECEIPT_CHECK_H

#include "proto/proto.h"

/* The first server has this long to send a receipt's pre-block, because it may withhold it. Each further one has that much
 * more, for slow links. */
#define RECEIPT_PATIENCE_MS 1000u

/* A stream that is further behind a receipt than this is opened anew. */
#define RECEIPT_READ_AHEAD_MAX 32u

enum receipt_verdict {
    RECEIPT_TRUE,
    RECEIPT_MISSTATED,   /* the pre-block has the transaction, but something else is wrong */
    RECEIPT_FALSE,       /* no honest member gives it */
    RECEIPT_UNCONFIRMED, /* the pre-block did not come in time */
};

struct receipt_check;

/* Whether an honest member can have given it when asked for the level `committed`. `known` is the index of a pre-block that was
 * certified before the submission, or 0. */
bool receipt_check_is_possible(const struct receipt *receipt, uint64_t known);

/* Copies a verified exporter.SubDag. Never NULL. */
struct receipt_check *receipt_check_new(const struct preblock *preblock, struct bytes subdag);
void receipt_check_free(struct receipt_check *check); /* NULL is fine */

uint64_t receipt_check_index(const struct receipt_check *check); /* 0 for NULL */

/* For a receipt with that index. A misstated one is replaced by the true place, with level 0 and no signature. */
enum receipt_verdict receipt_check_judge(const struct receipt_check *check,
                                         struct receipt *receipt,
                                         struct bytes transaction,
                                         const struct lineage *lineage);

#endif
