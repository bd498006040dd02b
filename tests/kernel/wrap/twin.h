/* A rollup with a wrapped kernel, beside a second machine with the bare guest. README.md describes the comparison.
 *
 *   L1's levels --+--> the rollup ---- /dsn/forced ----+
 *                 +--> levels.h <----------------------+
 *                         +----> the bare guest
 *
 * The second machine begins as a copy of the first when that gets a wrapped kernel. Once the rollup has left DSN, both get L1's
 * levels as they are. There is one twin at a time. */
#ifndef TESTS_KERNEL_WRAP_TWIN_H
#define TESTS_KERNEL_WRAP_TWIN_H

#include "common/wrapped/wrapped.h"
#include "rollup-kernel/host/host.h"
#include "rollup-kernel/kernel/results.h"
#include "tests/kernel/wrap/levels.h"
#include "tests/kernel/wrap/poster.h"

/* Values below this path are not compared. */
#define TWIN_OWN         "/own"

#define TWIN_KERNELS_MAX 8u

/* A wrapped kernel, and what stands for it in the second machine. */
struct twin_kernel {
    struct blob wrapped;
    struct blob bare;
    struct blob setup;
    struct levels_kernel meaning;
};

struct twin {
    /* What a test may set. */
    uint8_t address[CHAIN_ADDRESS_BYTES];
    struct poster *poster;
    uint32_t posts;   /* bundles and pages in an L1 level */
    uint32_t reboots; /* in an L1 level */
    uint64_t time;    /* of the next L1 level */
    struct preimages *preimages;
    bool has_same_hash; /* substitute.h */
    bool has_fallback;  /* before twin_originate: the rollup survives a kernel that does not load */

    struct rig rig; /* only its chain, its level and its messages are used */
    struct slots slots;
    struct level next; /* of L1 */
    struct engine *engine;
    struct pvm *rollup;
    struct pvm *bare; /* NULL until the adoption */
    bool has_left;
    struct twin_kernel kernels[TWIN_KERNELS_MAX];
    size_t kernels_count;
    struct levels model;
    uint64_t forcings; /* that the model was told of */

    struct blobs outbox;
    struct blobs bare_outbox;
    struct results *marks; /* each that the rollup showed after a run */
    size_t marks_count;
    size_t faults; /* already reported */

    size_t bare_levels;
    size_t keys; /* at the last comparison */
    double bare_seconds;
    double guest_seconds; /* of the rollup's runs in which the guest ran */
    double other_seconds;
};

extern struct twin twin;

void twin_open(void);
void twin_close(void);

/* Wraps `guest`, and packs it for `poster` unless that is NULL. */
const struct twin_kernel *twin_wrap(struct bytes guest,
                                    const struct wrap_request *request,
                                    const struct poster *poster);

/* A kernel of twin_wrap, or a bare one. */
void twin_originate(struct bytes kernel);

/* These add a message to the next L1 level. `body`: the Micheline, the sender and the source. */
void twin_add_transfer(struct bytes body);
void twin_add_direct(struct bytes message);

/* Runs an L1 level with those messages, and with what the poster has. False if the rollup was idle in it. */
bool twin_level(void);

/* Runs L1 levels until the rollup is idle. */
void twin_settle(void);

/* Takes the bare guest through its levels. */
void twin_catch_up(void);

/* Calls twin_catch_up. Returns the number of differences and other faults, and prints the first ones. */
size_t twin_compare(void);

/* All zero if the rollup has none. */
struct wrapped_progress twin_progress(void);

uint64_t twin_number(const char *path);

#endif
