/* A committee and the pre-blocks it certifies, as the inbox would see them, for the kernel's tests.
 *
 * Bytes are written here once more, from the protocol's text and libsodium, on purpose: nothing of
 * the kernel or of common/ builds them, so a mistake there shows. All is a function of the seed. */
#ifndef TESTS_KERNEL_CHAIN_H
#define TESTS_KERNEL_CHAIN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CHAIN_MEMBERS_MAX   10
#define CHAIN_PREBLOCKS_MAX 64
#define CHAIN_BATCHES_MAX   150
#define CHAIN_ADDRESS_BYTES 20
#define CHAIN_BRIDGE        0xb7
#define CHAIN_GOVERNANCE    0x60

/* Growing bytes. */
struct blob {
    uint8_t *data;
    size_t len;
    size_t capacity;
};
void blob_add(struct blob *blob, const void *data, size_t len);
void blob_u8(struct blob *blob, unsigned value);
void blob_little(struct blob *blob, uint64_t value, unsigned width);
void blob_big(struct blob *blob, uint64_t value, unsigned width);
void blob_length(struct blob *blob, uint32_t length); /* ULEB128 */
void blob_free(struct blob *blob);

/* A deterministic generator (splitmix64). */
uint64_t random_next(uint64_t *state);
uint32_t random_below(uint64_t *state, uint32_t bound);

struct chain_page {
    uint8_t digest[32];
    struct blob bytes;
    int parent; /* page that names this one; -1: the header does */
};

/* What ends a batch: author and number. */
#define CHAIN_BATCH_ID_BYTES 14

struct chain_batch {
    struct blob bytes;
    uint32_t transactions;
    uint8_t root[32];
    int root_page;
};

struct chain_preblock {
    uint64_t index;
    uint8_t header[153];
    uint8_t digest[32];
    uint32_t batches_count;
    struct chain_batch batches[CHAIN_BATCHES_MAX];
    struct chain_page *pages;
    int pages_count;
};

struct chain {
    uint32_t members;
    uint32_t quorum; /* members: all have stake 1 */
    uint64_t epoch;
    uint8_t address[CHAIN_ADDRESS_BYTES];
    uint8_t network[32];
    uint8_t public_keys[CHAIN_MEMBERS_MAX][32];
    uint8_t secret_keys[CHAIN_MEMBERS_MAX][64];
    uint8_t network_keys[CHAIN_MEMBERS_MAX][32];
    struct blob record; /* the committee record */
    uint8_t genesis[32];
    uint8_t namespace;
    uint64_t interval_ms; /* between pre-blocks */
    uint64_t delayed;     /* of those that are appended from now on */
    uint32_t timeout;     /* of the bridge, whose bytes are all CHAIN_BRIDGE; 0: there is none */
    bool is_governed;     /* by a contract whose bytes are all CHAIN_GOVERNANCE */
    uint32_t count;
    uint32_t capacity;
    struct chain_preblock *preblocks; /* [0] is index 1 */
};

void chain_open(struct chain *ret_chain, uint64_t seed, uint32_t members);
void chain_close(struct chain *chain);

/* Makes room for more than CHAIN_PREBLOCKS_MAX, before the first pre-block. model.h cannot follow such a chain. */
void chain_reserve(struct chain *chain, uint32_t capacity);

/* Once, before the first pre-block. */
void chain_set_namespace(struct chain *chain, uint8_t ns);

/* In mode 2: who may publish slots, and on which indexes of each eight. */
#define CHAIN_PUBLISHERS 3u
#define CHAIN_SLOTS      0x6eu
/* How long L1's blocks take: TEST_BLOCK_SECONDS of the environment, which divides 6, or else 6. */
uint32_t chain_block_seconds(void);

/* The levels that a configured period then takes. */
int32_t chain_stretch(int32_t levels);

#define CHAIN_NOTICE 10u /* levels */
void chain_publisher(uint8_t ret_publisher[21], uint32_t number);
void chain_settings(struct blob *blob, unsigned mode);

/* The configuration body: mode 0 inbox, 1 reveal or 2 slots, application bytes. */
void chain_config(struct blob *ret_body,
                  const struct chain *chain,
                  unsigned mode,
                  const void *application,
                  size_t len);

/* The bytes by which a governance makes a rollup follow this chain. */
void chain_decision(struct blob *ret_decision, const struct chain *chain);

/* A transaction for the batch under construction. */
void batch_add(struct chain_batch *batch, const void *transaction, size_t len);

/* Takes the batches (already filled; their blobs move into the chain) as the next pre-block.
 * `claimed` is added to the header's transaction count, to make a wrong one. */
struct chain_preblock *chain_append(struct chain *chain,
                                    struct chain_batch *batches,
                                    uint32_t count,
                                    uint32_t claimed);

/* The next pre-block is a handover with this body. */
struct chain_preblock *chain_append_handover(struct chain *chain, const struct blob *body);

/* Adds the pages of a tree over any bytes; returns its root. */
int chain_add_tree(struct chain_preblock *preblock, const uint8_t *data, size_t len);

/* A batch of `transactions` random transactions of 1 .. `bytes_max` bytes. */
void batch_random(struct chain_batch *ret_batch,
                  uint64_t *random,
                  uint32_t transactions,
                  uint32_t bytes_max);

/* External payloads (without the kind byte 01). A bundle of the headers first .. last, signed by
 * `signers`. */
void message_headers_by(struct blob *ret_message,
                        const struct chain *chain,
                        uint64_t first,
                        uint64_t last,
                        const uint8_t *signers,
                        uint32_t signers_count);
void message_headers(struct blob *ret_message,
                     const struct chain *chain,
                     uint64_t first,
                     uint64_t last);
void message_page(struct blob *ret_message,
                  const struct chain *chain,
                  uint64_t index,
                  unsigned attempt,
                  const struct blob *page);
void message_frame(struct blob *ret_message, const struct chain *chain, unsigned tag);

/* A bundle of one header of any content, signed by the first members that are a quorum. */
void message_header(struct blob *ret_message, const struct chain *chain, const uint8_t header[153]);
void message_header_by(struct blob *ret_message,
                       const struct chain *chain,
                       const uint8_t header[153],
                       const uint8_t *signers,
                       uint32_t signers_count);

/* For junk: a header that is not in the chain. The chain's own would need no signatures once its successor is known. */
void chain_other_header(uint8_t ret_header[153], const struct chain *chain, uint64_t index);

/* Appends the bundle of the pre-blocks first .. last, with batches and a quorum as `flags` say. */
#define BUNDLE_PAYLOAD 1u
#define BUNDLE_SIGNED  2u
void blob_bundle(struct blob *blob,
                 const struct chain *chain,
                 uint64_t first,
                 uint64_t last,
                 unsigned flags);

/* The signature part alone, over any digest. */
void blob_quorum(struct blob *blob,
                 const struct chain *chain,
                 unsigned scope,
                 const uint8_t digest[32],
                 const uint8_t *signers,
                 uint32_t count);

#endif
