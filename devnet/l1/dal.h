/* Tezos' data availability layer, as a rollup node with a DAL node beside it has it: content goes into slots, bakers
 * attest to them or not, and a kernel may read their pages.
 *
 *   content --(a new head)--> operation, on the next of the publisher's indexes --(next block)--> published
 *                                                                                  --(2 blocks later)--> available
 *
 * Contents that wait are glued together as long as they fit a slot; a publisher has as many slots in a block as indexes. The
 * first operation for an index has it. A later one fails as a whole: its node forgets that slot, and retries the other slots
 * and the messages. A slot becomes available within DAL_LAG_MAX blocks, or never; the
 * protocol tells each rollup of it. A question about a slot whose fate is open, or that is too old, ends a rollup node.
 *
 * Each publisher of the kernel's settings, in their order, is a separate rollup node with one key. DAL_BATCHER is the node that
 * also posts messages. Its keys sign slots in rotation, and only the first of them is a publisher, the first one.
 *
 * With faults (faults.h) slots
 * are stolen, late, lost or damaged, and the DAL node goes away. Slots are files in a directory, so that they are there
 * after a restart.
 *
 * Source: the rollup node v20261130, protocol 026 (dal_injection_queue.ml, sc_rollup_inbox_message_repr.ml). */
#ifndef DEVNET_L1_DAL_H
#define DEVNET_L1_DAL_H

#include "common/config/config.h"
#include "devnet/l1/batcher.h"
#include "rollup-kernel/kernel/config.h"

#define DAL_SLOTS          160u
#define DAL_SLOT_BYTES     380832u /* unless dal_set_slot_pages changes it */
#define DAL_SLOT_PAGES_MAX 256u
#define DAL_PAGE_BYTES     3967u
#define DAL_LAG            2 /* blocks from publication to attestation, if nothing is wrong */
#define DAL_LAG_MAX        5
#define DAL_LEVELS_KEPT    150

/* In place of a publisher's number. */
#define DAL_BATCHER SETTINGS_PUBLISHERS_MAX

/* Contents that wait, of one publisher. */
#define DAL_WAITING_BYTES_MAX (256u * 1024u * 1024u)

/* Operations that are remembered for whoever asks. */
#define DAL_OPERATIONS_KEPT 2048u

enum dal_state { DAL_INJECTED, DAL_INCLUDED, DAL_FAILED };

struct dal_operation {
    struct digest id;
    uint32_t publisher;
    uint8_t index;
    enum dal_state state;
    int32_t level; /* when included */
};

struct dal;

/* `faults` outlives it. ERR_IO with a line. */
enum status dal_open(struct dal **ret_dal,
                     const char *directory,
                     struct faults *faults,
                     struct error_line *error);
void dal_close(struct dal *dal); /* NULL is fine */

/* Call it before any slot is added. The caller drives `batcher`, which is DAL_BATCHER's. The other nodes get this TTL. */
void dal_attach(struct dal *dal, struct batcher *batcher, uint32_t injection_ttl);

/* Imitates a protocol with slots of 1 to DAL_SLOT_PAGES_MAX pages. Call it before any slot is added. */
void dal_set_slot_pages(struct dal *dal, uint32_t pages);
uint32_t dal_slot_bytes(const struct dal *dal);

/* The indexes that a publisher uses, in turn; each below DAL_SLOTS. */
void dal_set_indexes(struct dal *dal, uint32_t publisher, const uint8_t *indexes, uint32_t count);

/* Content for the next slots. ERR_TOO_LARGE (or empty), ERR_CONFIG (no indexes are set) or ERR_FULL. */
enum status dal_add(struct dal *dal, uint32_t publisher, struct bytes content);

/* One slot, as its publisher made it, for an index of his choice: in the next block. The operation's id. ERR_TOO_LARGE (or
 * empty), or ERR_IO: the DAL node is away. */
enum status dal_publish(struct digest *ret_id,
                        struct dal *dal,
                        uint32_t publisher,
                        uint8_t index,
                        struct bytes content);

/* A new head was processed: what waits becomes slots, and the separate nodes inject them. */
void dal_make_operations(struct dal *dal);

/* The block of `level` takes the operations. Call it before batcher_next_block. */
void dal_next_block(struct dal *dal, int32_t level);

/* The protocol's messages at `level` about slots that became available; views until the next call. `settings` names the
 * publishers. */
size_t dal_messages(const struct bytes **ret_messages,
                    struct dal *dal,
                    int32_t level,
                    const struct config_settings *settings);

/* A page, as pvm_options.slot_page answers it, in a run of `level`. */
int32_t dal_page(struct dal *dal,
                 uint8_t *ret_page,
                 int32_t level,
                 int32_t published,
                 uint8_t slot,
                 uint32_t page);

/* The blocks above `level` are undone: of each operation faults_lose says whether it is lost or waits again. */
void dal_undo(struct dal *dal, int32_t level);

/* What a DAL node says of a slot. DAL_UNPUBLISHED: nobody had the index in that block, or it is too long ago. */
enum dal_slot_state { DAL_UNPUBLISHED, DAL_WAITING, DAL_ATTESTED, DAL_UNATTESTED };
enum dal_slot_state dal_slot_state(const struct dal *dal,
                                   int32_t level,
                                   int32_t published,
                                   uint8_t slot,
                                   int32_t *ret_lag); /* of an attested one */

/* The whole slot, dal_slot_bytes; false when the node has none. */
bool dal_slot(const struct dal *dal, uint8_t *ret_slot, int32_t published, uint8_t slot);

/* The operations that are remembered, oldest first. */
size_t dal_operations(const struct dal_operation **ret_operations, const struct dal *dal);

#endif
