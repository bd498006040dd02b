/* The local rollup node: an L1 that makes a block each block time, with the batcher in front and
 * the machine behind it.
 *
 *   batcher, dal -> operations -> block: level framing -> machine, run by run -> store -> head
 *
 * A level is worked off in steps, so that a program can answer RPCs between the kernel's runs.
 * Blocks keep their state: `head`, `finalized` (two behind), a level or a hash name one of the last
 * hundred, or in an archive any.
 *
 * While the node waits for a page or is degraded, L1 goes on. The node then catches up, and injects nothing until it
 * has. L1 does wait for the kernel's CPU time, so that a slow machine does not fall behind without end.
 *
 * With faults (faults.h), or when asked, the head goes back by one or two blocks, never below what
 * was `finalized`, and the levels are made again from there. */
#ifndef DEVNET_L1_ROLLUP_NODE_H
#define DEVNET_L1_ROLLUP_NODE_H

#include "devnet/l1/batcher.h"
#include "devnet/l1/dal.h"
#include "devnet/l1/ledger.h"
#include "devnet/l1/past_upgrades.h"
#include "devnet/l1/rollup_store.h"
#include "devnet/l1/time_skip.h"
#include "rollup-kernel/host/host.h"

/* Blocks between the head and the finalized one (Tenderbake). */
#define ROLLUP_FINALITY 2

/* Level of the first block and of the rollup's origination. */
#define ROLLUP_ORIGINATION_LEVEL 1

struct rollup_node;

struct rollup_node_options {
    const char *data_directory;
    const char
        *kernel; /* packed kernel.wasm; only read when the directory is new, else NULL is fine */
    const char *kernel_cache;       /* directory of compiled kernels; NULL: DATA/kernels */
    const char *rollup_address;     /* sr1..., or NULL: made from the kernel */
    const char *preimages;          /* NULL: DATA/preimages */
    const char *preimages_endpoint; /* NULL: none */
    const char *kernel_debug_log;   /* file that is appended to; NULL: none */
    bool logs_debug;                /* puts the same text into the program's log */
    const char *prefix; /* of the library's paths in a custom kernel, or NULL; outlives the node */
    struct ledger_options ledger;
    uint32_t batching_keys;
    uint32_t injection_ttl; /* batcher_options */
    uint32_t min_batch_elements;
    uint32_t slot_pages;              /* 0: as in protocol 026 */
    uint64_t reveal_us;               /* that a page takes which the kernel asks for */
    uint64_t slot_us;                 /* that the first page of a slot takes more */
    bool slow_vm_fallback;            /* pvm.h */
    bool is_archive;                  /* it keeps every block, in memory too */
    bool exit_on_missing_page;        /* as octez 25 does; else the level waits */
    const struct faults_spec *faults; /* from the beginning; NULL: none */
};

/* Opens or creates. ERR_CONFIG (wrong input) or ERR_IO, ERR_CORRUPT, ERR_VERSION, with a line. */
enum status rollup_node_open(struct rollup_node **ret_node,
                             const struct rollup_node_options *options,
                             struct error_line *error);
void rollup_node_close(struct rollup_node *node); /* NULL is fine */

/* L1 makes a block, unless the kernel is running. The next steps process it. `now` in seconds. */
void rollup_node_tick(struct rollup_node *node, int64_t now);

/* The batching keys inject, once after each head. Call it halfway to the next tick, as Octez does; otherwise that tick does. */
void rollup_node_inject(struct rollup_node *node);

/* L1 blocks that the node has not finished processing. */
uint32_t rollup_node_blocks_late(const struct rollup_node *node);
bool rollup_node_is_degraded(const struct rollup_node *node);

enum rollup_step {
    ROLLUP_IDLE,      /* nothing to do until the next tick */
    ROLLUP_AGAIN,     /* call again soon */
    ROLLUP_BLOCK,     /* a block was made and stored: call again soon, as more may be due */
    ROLLUP_WAITING,   /* for a page: call again in a while */
    ROLLUP_COMPILING, /* call again after ENGINE_POLL_US */
    ROLLUP_FAILED,    /* the program must stop: `error` says why */
};

/* One run of the kernel. */
enum rollup_step rollup_node_step(struct rollup_node *node, struct error_line *error);

/* Time that pages took since the last call: the step after ROLLUP_AGAIN is due so much later, in microseconds. */
uint64_t rollup_node_take_delay(struct rollup_node *node);

/* Undoes the last `levels` blocks, 1 .. FAULTS_REORG_MAX, and the level that is being worked off.
 * ERR_CONFIG with a line when some of them are final, or were there before the start. When the store
 * fails the next step does. */
enum status rollup_node_reorg(struct rollup_node *node, uint32_t levels, struct error_line *error);

/* Until the node stops, an announced kernel is ripe in the next level, without a notice or a wait for exits. */
void rollup_node_skip_timelock(struct rollup_node *node);

/* For a new rollup that gets an old history: past_upgrades.h. */
void rollup_node_replay_upgrades(struct rollup_node *node,
                                 const struct past_upgrades_options *options);

/* As time_skip_add. */
bool rollup_node_advance(struct rollup_node *node, uint64_t seconds);

/* While they are held, posted messages stay in the batcher, and an advance waits. */
void rollup_node_hold_messages(struct rollup_node *node, bool holds);
void rollup_node_hold_skips(struct rollup_node *node, bool holds);

/* What goes wrong on purpose: to be read, or set with faults_set. */
struct faults *rollup_node_faults(struct rollup_node *node);

struct batcher *rollup_node_batcher(struct rollup_node *node);
struct ledger *rollup_node_ledger(struct rollup_node *node);
struct dal *rollup_node_dal(struct rollup_node *node);
const struct rollup_identity *rollup_node_identity(const struct rollup_node *node);

/* The block of an id, NULL when there is none (any more). Alive until the next step. */
const struct rollup_block *rollup_node_block(const struct rollup_node *node, const char *id);
const struct rollup_block *rollup_node_head(const struct rollup_node *node);

/* The block at a level, NULL when it is not kept. A level that was skipped has the block before it. */
const struct rollup_block *rollup_node_level(const struct rollup_node *node, int32_t level);

/* The level of the last block that cannot be undone any more. */
int32_t rollup_node_finalized(const struct rollup_node *node);

/* The digest that a ROLLUP_WAITING step waits for; all zero: a slot, which the DAL node does not give now. */
const struct digest *rollup_node_missing(const struct rollup_node *node);

#endif
