/* What these tests need of a PVM beyond pvm.h. */
#ifndef TESTS_KERNEL_WRAP_MACHINE_H
#define TESTS_KERNEL_WRAP_MACHINE_H

#include "rollup-kernel/host/pvm.h"
#include "tests/kernel/wrap/blobs.h"

/* A level of L1 or of a guest. */
struct level {
    int32_t number;
    uint32_t first_id;
    uint64_t time;
    uint8_t predecessor[32];
    struct blobs messages; /* between Info and End of level, each with its kind byte */
};

void machine_begin(struct pvm *pvm, const struct level *level);

/* pvm_step, which adds its CPU time to `seconds`. Kernels that differ only in custom sections are compiled once for the process,
 * and that time does not count. `with_substitute`: substitute.h. */
enum pvm_result machine_step(struct pvm *pvm, double *seconds, bool with_substitute);

/* Empty if there is none. */
struct bytes machine_value(struct pvm *pvm, const char *path);

/* Adds the messages of the level that is done. */
void machine_add_outbox(struct blobs *outbox, const struct pvm *pvm);

/* Appends a custom section to a module. */
void machine_add_section(struct blob *wasm, const char *name, struct bytes content);

#endif
