/* What one key has signed, in a file of fixed size.
 *
 * A signature claims: of this subject, at (epoch, number), it is this digest. Each (subject, epoch, number) has one cell,
 * which it shares with those a multiple of some rounds or epochs away, and a cell only ever moves forward:
 *
 *     the cell has an earlier (epoch, number)    the claim takes its place
 *     the same one                               the digest must be the same
 *     a later one                                refused: what was signed there is forgotten
 *
 * So no order of requests gets two digests signed for one place, and the sizes matter only to who is honest.
 *
 *   cell, 64 bytes:   epoch u64 | number u64 | digest 32 | 16 of the hash of these and of the cell's place
 *
 * A cell lies within one sector, so after a crash it is the old one or the new one. */
#ifndef CONSENSUS_SIGNER_GUARD_H
#define CONSENSUS_SIGNER_GUARD_H

#include "common/config/config.h"

/* Named, with the network, by the label beside the guard. */
#define GUARD_VERSION   1u

#define GUARD_EPOCHS    4u  /* a node runs three at once */
#define GUARD_ROUNDS    64u /* a core votes in so many */
#define GUARD_PREBLOCKS 4096u

/* Cells of the file with headers, votes, checkpoints and the attestations of namespace 0. */
#define GUARD_MAIN_CELLS (GUARD_PREBLOCKS + GUARD_EPOCHS * GUARD_ROUNDS * CLAIM_PREBLOCK)

/* A second file has a row of cells for the attestations of each other namespace. Row 0 belongs to receipts.h. */
#define GUARD_CHAIN_PREBLOCKS 1024u
#define GUARD_CHAINS_CELLS    (256u * GUARD_CHAIN_PREBLOCKS)

/* Subjects; below them: the vote for that author. */
enum { CLAIM_HEADER = AUTHORITIES_MAX, CLAIM_CHECKPOINT, CLAIM_PREBLOCK };

struct claim {
    uint32_t subject;
    uint64_t epoch;
    uint64_t number; /* round or index */
    struct digest digest;
    uint8_t namespace; /* of CLAIM_PREBLOCK */
};

/* Descriptors. `chains` is -1 until a claim needs it. */
struct guard {
    int main;
    int chains;
};

/* Makes a missing file if `may_create`. ERR_IO; ERR_CORRUPT: it is missing, or its size is wrong. */
enum status guard_open(int *ret_fd,
                       const char *path,
                       uint32_t cells,
                       bool may_create,
                       struct error_line *error);

/* One cell's epoch, number and digest, which are zero in a new file. ERR_IO, ERR_CORRUPT. */
enum status guard_read(int fd, struct claim *ret, uint64_t cell);
enum status guard_write(int fd, const struct claim *claim, uint64_t cell);

/* Records all claims, or none: ERR_CONFLICT, ERR_STALE. After ERR_CORRUPT or ERR_IO nothing more may be signed.
 * One caller at a time, who syncs the files before the signature leaves. */
enum status guard_take(const struct guard *guard, const struct claim *claims, size_t count);

#endif
