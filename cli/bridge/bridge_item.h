/* Finds the number that a deposit or a forced transaction got in the bridge's log (docs/spec/kernel.md#forcing). */
#ifndef CLI_BRIDGE_BRIDGE_ITEM_H
#define CLI_BRIDGE_BRIDGE_ITEM_H

#include "cli/ask.h"
#include "common/wallet/wallet.h"

#define BRIDGE_EARLIER_MAX 64u

struct bridge_item_search {
    struct server node;
    const char *prefix;      /* of the kernel's storage */
    const uint8_t *contract; /* its hash */
    struct bytes data;       /* the receiver, or the transaction */
    struct funds funds;      /* an amount of 0: a forced transaction */
    bool has_source;
    uint8_t source[L1_ACCOUNT_BYTES]; /* who signs the operation */
    uint64_t final_items;             /* the lengths of the log before the operation was sent */
    uint64_t head_items;
    struct digest earlier[BRIDGE_EARLIER_MAX]; /* of the last items between the two */
    uint32_t earlier_count;
    uint64_t timeout_us;
};

/* Reads the two lengths, and the items between them. Call it before the operation is sent. */
enum status bridge_item_begin(struct bridge_item_search *search, struct error_line *error);

/* Waits until a finalized block has the item ("Finding an item" in that page). ERR_IO with a line. */
enum status bridge_item_find(uint64_t *ret_number,
                             struct bridge_item_search *search,
                             struct error_line *error);

#endif
