/* The batcher and the injector of one Octez rollup node: from a posted message, or a DAL slot, to an L1 block.
 *
 *   queue --(batcher_cut)--> batch --(batcher_inject)--> operation of one key --(next block)--> included
 *   pending_batch            pending_injection           injected                               included
 *
 * - Messages with an order go first, lowest first, then the others by arrival. Batches are sorted by their first
 *   message in the same way. Slots go before all batches.
 * - A batch holds at most 32,607 bytes, 4 + len for each message. It is never split or refilled.
 * - Each free key takes the longest prefix of slots and batches that fits an operation. Keys rotate.
 * - A key is busy until its operation is included, or is lost and older than the TTL. A lost operation is then
 *   forgotten with its messages.
 * - A message's id is the hash of its content, or of content and a counter when duplicates are allowed.
 *
 * With faults (faults.h) an operation may be delayed, duplicated or lost, and blocks may be undone.
 *
 * Source: the rollup node v20261130 (batcher.ml, injector.ml, injector_functor.ml). */
#ifndef DEVNET_L1_BATCHER_H
#define DEVNET_L1_BATCHER_H

#include "common/format/format.h"
#include "devnet/l1/faults.h"

/* Messages that wait at the most; more are refused. Octez, batcher. */
#define BATCHER_QUEUE_MAX 100000u

/* Operations of full size that a block takes. */
#define BATCHER_OPERATIONS_PER_BLOCK (INBOX_LEVEL_BYTES_MAX / (32u * 1024u))

/* Defaults, as docker/operator/operator.sh sets them. Octez' own are 120 and 10. */
#define BATCHER_INJECTION_TTL      4u
#define BATCHER_MIN_BATCH_ELEMENTS 1u

/* Slots that fit an operation. */
#define BATCHER_OPERATION_SLOTS_MAX 181u

/* Levels for which an included message is still known, so that one with equal content is a duplicate. */
#define BATCHER_REMEMBER_LEVELS 2048

/* Levels for which its content is kept, too: as long as its block is. */
#define BATCHER_CONTENT_LEVELS 100

enum batched_state { BATCHED_PENDING, BATCHED_CUT, BATCHED_INJECTED, BATCHED_INCLUDED };

struct batched_message {
    struct digest id;
    enum batched_state state;
    bool has_order;
    int64_t order;
    uint64_t counter;
    struct digest operation; /* when injected */
    uint32_t operation_index;
    int32_t level;        /* when included */
    struct bytes content; /* empty once it is no longer kept */
};

struct batcher;

struct batcher_options {
    uint32_t keys;
    uint32_t injection_ttl;      /* levels; 0: the default */
    uint32_t min_batch_elements; /* 0: the default */
};

/* `faults` outlives the batcher; NULL: none. */
struct batcher *batcher_new(struct batcher_options options, struct faults *faults);
void batcher_close(struct batcher *batcher); /* NULL is fine */

struct batcher_submission {
    struct bytes content; /* 1 .. INBOX_MESSAGE_BYTES_MAX bytes */
    bool has_order;
    int64_t order;
    bool drop_duplicate;
};

/* Queues a message. `*ret_id` names it, or the one with equal content that is known already.
 * ERR_TOO_LARGE (or empty) or ERR_FULL. */
enum status batcher_add(struct digest *ret_id,
                        struct batcher *batcher,
                        const struct batcher_submission *submission);

/* Queues a slot's commitment. The batcher owns `slot`, which comes from malloc, until batcher_publish_slots. */
void batcher_add_slot(struct batcher *batcher, void *slot);

/* Cuts the queue into batches: all of it at a head, and after a request while min_batch_elements messages wait. */
enum batcher_occasion { BATCHER_AT_HEAD, BATCHER_AFTER_REQUEST };
void batcher_cut(struct batcher *batcher, enum batcher_occasion occasion);

/* Each free key makes an operation. Returns their number. */
uint32_t batcher_inject(struct batcher *batcher);

/* Hands over the slots of each operation of the next block; call it before batcher_next_block. When `publish` returns
 * false, the operation fails and its batches wait for a key again. `publish` may call batcher_add_slot. */
typedef bool batcher_publish(void *context, uint32_t key, void **slots, uint32_t count);
void batcher_publish_slots(struct batcher *batcher, batcher_publish *publish, void *context);

/* The messages that the next block takes, in order, and how many: views until batcher_included. */
size_t batcher_next_block(const struct bytes **ret_messages, struct batcher *batcher);

/* The block of `level` took what batcher_next_block gave: its keys are free, and messages included
 * long ago are forgotten. */
void batcher_included(struct batcher *batcher, int32_t level);

/* The blocks above `level` are undone; of each of their operations faults_lose says whether it is
 * lost. A block that was begun with batcher_next_block is not made. Needs `faults`. */
void batcher_undo(struct batcher *batcher, int32_t level);

/* A message by id, NULL when it is not known (any more). */
const struct batched_message *batcher_find(const struct batcher *batcher, const struct digest *id);

/* Messages, and slots, that are in no operation yet. */
size_t batcher_messages_waiting(const struct batcher *batcher);
size_t batcher_slots_waiting(const struct batcher *batcher);

/* Messages that wait, in the order they will be batched. */
size_t batcher_queue(struct batched_message *const **ret_messages, const struct batcher *batcher);

#endif
