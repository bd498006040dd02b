/* The inside of struct pvm: pvm.c (levels and runs) and calls.c (what a run may call). */
#ifndef HOST_PVM_STATE_H
#define HOST_PVM_STATE_H

#include "rollup-kernel/host/pvm.h"

/* Messages of a level and their memory. */
struct message_list {
    struct bytes *items;
    size_t count;
    size_t capacity;
};

void message_list_add(struct message_list *list, struct bytes first, struct bytes second);
void message_list_truncate(struct message_list *list, size_t count);
void message_list_close(struct message_list *list);

/* Invariants: next <= inbox.count; outbox.count <= PVM_OUTBOX_MAX; between levels in_level is
 * false. */
struct pvm {
    struct pvm_options options;
    struct engine *engine; /* NULL in a branch */
    struct durable *durable;

    bool in_level;
    int32_t level;
    uint32_t reboots_left;
    struct message_list inbox;
    size_t next; /* message the kernel reads next */
    struct message_list outbox;

    /* The entry for the kernel at hand, and that kernel's hash in the tree. */
    engine_entry *entry;
    struct digest kernel_hash;
    struct kernel_module *module; /* keeps the entry loaded; or NULL */

    bool is_kernel_refused; /* by the last pvm_load */

    /* Only within pvm_step. */
    const struct pvm_watcher *watcher; /* or NULL */
    bool needs_large_stack;
    bool cannot_start; /* the kernel has trapped before kernel_run */

    struct digest missing; /* the preimage a suspended run asked for */
    const char *error;
    char failure[512]; /* what `error` may point to */
    uint64_t runs;
    uint64_t traps;
};

extern const struct engine_host host_calls;

#endif
