/* A committee that certifies pre-blocks, and the posting of those in each mode. */
#ifndef TESTS_KERNEL_WRAP_POSTER_H
#define TESTS_KERNEL_WRAP_POSTER_H

#include "tests/kernel/slots.h"
#include "tests/kernel/wrap/blobs.h"

enum poster_mode { POSTER_INBOX, POSTER_REVEAL, POSTER_DAL };

struct poster {
    struct chain chain;
    enum poster_mode mode;

    /* The next pre-block. */
    struct chain_batch batches[CHAIN_BATCHES_MAX];
    uint32_t batches_count;

    struct blobs bundles; /* one for each pre-block, signed in its epoch */
    uint32_t posted;      /* whole pre-blocks */
    int pages_posted;     /* of the next one; -1: nor its bundle */
};

/* A chain of four members with room for `preblocks`, whose rollup forces items after `timeout` levels. */
void poster_open(struct poster *ret_poster,
                 uint64_t seed,
                 const uint8_t *address,
                 uint32_t timeout,
                 uint32_t preblocks);
void poster_close(struct poster *poster);

/* Appends the section that `dsn kernel pack` would. */
void poster_pack(const struct poster *poster, struct blob *wasm);

/* A transaction of the next pre-block. It begins a batch if the last one is full. */
void poster_add(struct poster *poster, const void *transaction, size_t len);
void poster_end_batch(struct poster *poster);

/* Certifies the next pre-block, which orders the log up to `items`. */
void poster_certify(struct poster *poster, uint64_t time_ms, uint64_t items);

/* Certifies a handover to other keys, which names this kernel for the rollup if `kernel_root` is not NULL. */
void poster_hand_over(struct poster *poster, uint64_t time_ms, const uint8_t *kernel_root);

/* Adds at most so many bundles and pages to the next level of `slots->rig`, up to the end of the rollup's epoch. False if it
 * added nothing. */
bool poster_post(struct poster *poster, struct slots *slots, uint64_t epoch, uint32_t count);

/* As pvm_options.reveal. */
size_t poster_reveal(const struct poster *poster, uint8_t *ret_page, const struct digest *digest);

#endif
