/* The rollup's virtual machine around a kernel: levels, runs, reboots, inbox, outbox, reveals.
 *
 * A level is begun with its messages, then stepped until it is done; each step is one kernel_run on
 * a fresh instance. Between runs only durable storage, the outbox and the unread messages live on.
 *
 *   pvm_begin -> pvm_step -> PVM_AGAIN -> pvm_step -> ... -> PVM_LEVEL_DONE
 *                        \-> PVM_WAITING: a preimage is missing; the run is undone and redone next
 * time
 *
 * Kept to the machine's rules (Tezos, wasm_2_0_0): the reboot flag and its 1,000 reboots a level,
 * messages of the level in order with their ids, unread ones dropped at its end, 100 outbox
 * messages, the stuck flag after a trap with nothing rolled back, path and size limits of storage.
 * There is no tick limit here, and store_get_hash is our own hash.
 *
 * A kernel that cannot run, and a run that fails other than by a trap, end Octez' rollup node, unless
 * its operator lets a slower interpreter take over. `slow_vm_fallback` chooses. With the fallback, the
 * last kernel that ran comes back, and a run of a wrapped kernel that overflows the stack is redone
 * with a larger one (wrap/README.md#depth). Any other failed run is a trap, but see `can_get_stuck`.
 * docs/build/kernel.md#traps lists the failures. */
#ifndef HOST_PVM_H
#define HOST_PVM_H

#include "rollup-kernel/host/durable.h"
#include "rollup-kernel/host/engine.h"

#define PVM_ADDRESS_BYTES     20u
#define PVM_REBOOTS_MAX       1000u
#define PVM_OUTBOX_MAX        100u
#define PVM_MESSAGE_BYTES_MAX 4096u

#define PVM_VERSION_PATH      "/readonly/wasm_version"

/* Payload of an external message: the kind byte is not part of it. */
#define PVM_EXTERNAL_BYTES_MAX 4095u

/* What pvm_options.slot_page answers when it cannot be said yet whether the slot is available, or it cannot be fetched. */
#define PVM_SLOT_OPEN (-1)

/* And when nobody answers: the run waits. */
#define PVM_SLOT_WAITS (-2)

struct pvm_options {
    uint8_t address[PVM_ADDRESS_BYTES];
    int32_t origination_level;

    /* Writes the page that hashes to `digest` into `ret_page` (4,096 bytes) and returns its length;
     * 0 when it cannot be had now. The result is checked against the digest. NULL: every answer is empty, and the kernel
     * goes on without the page. */
    size_t (*reveal)(void *context, uint8_t *ret_page, const struct digest *digest);

    /* A page of a slot of the data availability layer into `ret_page` (4,096 bytes): its length, 0 when the slot was not
     * attested or there is no such page, PVM_SLOT_OPEN: there a rollup node ends, or PVM_SLOT_WAITS. NULL: nothing was ever
     * attested. */
    int32_t (*slot_page)(void *context,
                         uint8_t *ret_page,
                         int32_t published,
                         uint8_t slot,
                         uint32_t page);

    /* A line of the kernel's debug log. NULL: dropped. */
    void (*debug)(void *context, struct bytes text);
    void *context;
    bool slow_vm_fallback;

    /* A run after which Octez' interpreter may stop for good is PVM_BROKEN even with the fallback. A sequencer leaves it off: it cannot
     * tell whether a deep recursion fits the interpreter, and copies L1's state if the results differ. */
    bool can_get_stuck;
};

/* Fields of a level that the kernel is told by the protocol. */
struct pvm_level {
    int32_t level;
    int64_t predecessor_timestamp; /* seconds */
    uint8_t predecessor[32];
    const char *migration; /* NULL, or the protocol's name at its first level */

    /* Messages of the protocol about slots that became available, whole; copied. */
    const struct bytes *slots;
    size_t slots_count;

    /* Those of contracts, likewise. */
    const struct bytes *transfers;
    size_t transfers_count;
};

enum pvm_result {
    PVM_LEVEL_DONE,
    PVM_AGAIN,
    PVM_WAITING,   /* for a page: pvm_missing */
    PVM_COMPILING, /* engine_use_thread: nothing was changed; step again after ENGINE_POLL_US */
    PVM_BROKEN,    /* the machine cannot go on: pvm_error; nothing was changed */
};

struct pvm;

/* A machine over `durable`, which it takes. */
struct pvm *pvm_new(const struct pvm_options *options,
                    struct engine *engine,
                    struct durable *durable);
void pvm_close(struct pvm *pvm); /* NULL is fine */

/* The state of a rollup that was just originated with `kernel`. */
struct durable *pvm_originate(struct bytes kernel);

/* Begins a level: `externals` are payloads of at most PVM_EXTERNAL_BYTES_MAX bytes, copied. The
 * machine must be between levels. */
void pvm_begin(struct pvm *pvm,
               const struct pvm_level *level,
               const struct bytes *externals,
               size_t count);
enum pvm_result pvm_step(struct pvm *pvm);

/* Finds the code of the kernel, without a fallback. After PVM_AGAIN, pvm_step does not touch the engine while pvm_is_loaded, so
 * another thread than the engine's may call it. Otherwise PVM_COMPILING or PVM_BROKEN. */
enum pvm_result pvm_load(struct pvm *pvm);
bool pvm_is_loaded(const struct pvm *pvm);

/* After PVM_BROKEN from pvm_load: the kernel is at fault and not this host, and there is one before it to fall back to. */
bool pvm_would_fall_back(const struct pvm *pvm);

/* A loaded machine over a snapshot of `durable`, with the options of `model`; NULL if the kernel is not loaded now. It has no engine,
 * so any thread may use it, and it runs no other kernel. `model` is between levels, and keeps the code for the next call. */
struct pvm *pvm_branch(struct pvm *model, const struct durable *durable);

/* Follows a run's changes to storage, on the thread that steps. The callbacks may change the tree. */
struct pvm_watcher {
    /* Before each store_write at offset 0. False ends the run there, as a trap. */
    bool (*may_write)(void *context, struct durable *durable, struct bytes path);

    /* After each store_move that succeeds. */
    void (*moved)(void *context, struct durable *durable, struct bytes to);
    void *context;
};
enum pvm_result pvm_step_watched(struct pvm *pvm, const struct pvm_watcher *watcher);

/* Steps to the end of the level; any result but PVM_AGAIN. */
enum pvm_result pvm_finish(struct pvm *pvm);

/* One run without an inbox on another tree, between levels. False if its kernel cannot run. A trap counts as a run. */
bool pvm_run_alone(struct pvm *pvm, struct durable *durable);

/* The tree; owned by the machine. */
struct durable *pvm_durable(struct pvm *pvm);

/* Messages of the level just done, in the form the kernel reads them (with kind byte), and what it
 * put out. */
size_t pvm_messages(const struct bytes **ret_messages, const struct pvm *pvm);
size_t pvm_outbox(const struct bytes **ret_messages, const struct pvm *pvm);

/* Runs and traps since the machine was made. */
uint64_t pvm_runs(const struct pvm *pvm);
uint64_t pvm_traps(const struct pvm *pvm);

/* The digest that PVM_WAITING waits for, all zero when that is a slot; the line that PVM_BROKEN is about. */
const struct digest *pvm_missing(const struct pvm *pvm);
const char *pvm_error(const struct pvm *pvm);

#endif
