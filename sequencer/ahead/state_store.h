/* The optimistic state in a RocksDB database. Every call blocks; state_saver.h makes them on a thread.
 *
 *   "H"         "DSNSTATE" | version u32 | struct state_identity | has base u8 | checksum u64      little-endian
 *   "S" piece   that piece of the value in the view
 *   "U" piece   that of the base, where the view has another one or none
 *   "X" piece   empty: the view has this piece and the base has none
 *
 *   piece       path                        the value's first STATE_STORE_PIECE_BYTES, or fewer
 *               path | 00 | N u32 BE        the N-th further ones, at least one byte
 *
 * A table changes a few bytes in each of many large values, and pieces keep a save as small as those changes. In version 1 the first
 * piece is the whole value. The first save converts such a store, in the same atomic write.
 *
 * The checksum is the sum, modulo 2^64, of a SipHash-2-4 of every other record. It detects lost records, which RocksDB's block
 * checksums do not. A database without "H" holds no state. */
#ifndef SEQUENCER_AHEAD_STATE_STORE_H
#define SEQUENCER_AHEAD_STATE_STORE_H

#include "common/config/config.h"
#include "sequencer/plan/plan.h"

#define STATE_STORE_VERSION     2u
#define STATE_STORE_PIECE_BYTES 512u

struct durable;
struct state_store;

struct state_identity {
    struct digest network; /* the chain id */
    uint8_t rollup[DA_ADDRESS_BYTES];
    struct digest paths; /* of --kernel-state, or that of the wrapper; else zeros */
};

/* Owns its trees. */
struct saved_state {
    struct state_identity identity;
    struct durable *view; /* NULL: no state */
    struct durable *base; /* where a rewind starts; NULL without a bridge */
};

/* Closes the trees and leaves no state. */
void saved_state_clear(struct saved_state *state);

/* Does not touch the disk. Never NULL. */
struct state_store *state_store_new(const char *directory);
void state_store_close(struct state_store *store);

/* OK, also when the store holds no state; ERR_CORRUPT, ERR_VERSION, ERR_CONFLICT (another process has it open) or ERR_IO
 * (the cause may pass) with a line and no state. */
enum status state_store_load(struct state_store *store,
                             struct saved_state *ret_state,
                             struct error_line *error);

/* Writes the difference between the two states atomically, with fsync. `before` is what was last loaded, or saved without a
 * failure. If it is no state, the database is created again. If `after` is no state, the database is removed. */
enum status state_store_save(struct state_store *store,
                             const struct saved_state *before,
                             const struct saved_state *after,
                             struct error_line *error);

#endif
