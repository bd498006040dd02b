/* Between the host library and a compiled kernel (kernel_module.h).
 *
 * A kernel has one entry, `engine_entry`: it makes a fresh instance (memory and globals as the
 * module says), calls kernel_run and drops the instance. Host functions reach it through a table.
 */
#ifndef HOST_ENGINE_ABI_H
#define HOST_ENGINE_ABI_H

#include <setjmp.h>
#include <stdbool.h>
#include <stdint.h>

struct engine_call;

/* The functions of module smart_rollup_core; pointers are offsets into the kernel's memory. */
struct engine_host {
    uint32_t (*read_input)(struct engine_call *, uint32_t info, uint32_t to, uint32_t max);
    uint32_t (*write_output)(struct engine_call *, uint32_t from, uint32_t len);
    void (*write_debug)(struct engine_call *, uint32_t from, uint32_t len);
    uint32_t (*store_has)(struct engine_call *, uint32_t path, uint32_t len);
    uint32_t (*store_exists)(struct engine_call *, uint32_t path, uint32_t len);
    uint32_t (*store_delete)(struct engine_call *, uint32_t path, uint32_t len);
    uint32_t (*store_delete_value)(struct engine_call *, uint32_t path, uint32_t len);
    uint32_t (
        *store_copy)(struct engine_call *, uint32_t from, uint32_t fl, uint32_t to, uint32_t tl);
    uint32_t (
        *store_move)(struct engine_call *, uint32_t from, uint32_t fl, uint32_t to, uint32_t tl);
    uint32_t (*store_value_size)(struct engine_call *, uint32_t path, uint32_t len);
    uint64_t (*store_list_size)(struct engine_call *, uint32_t path, uint32_t len);
    uint32_t (*store_get_nth_key)(struct engine_call *,
                                  uint32_t path,
                                  uint32_t len,
                                  uint64_t n,
                                  uint32_t to,
                                  uint32_t max);
    uint32_t (*store_read)(struct engine_call *,
                           uint32_t path,
                           uint32_t len,
                           uint32_t at,
                           uint32_t to,
                           uint32_t max);
    uint32_t (*store_write)(struct engine_call *,
                            uint32_t path,
                            uint32_t len,
                            uint32_t at,
                            uint32_t from,
                            uint32_t n);
    uint32_t (*store_create)(struct engine_call *, uint32_t path, uint32_t len, uint32_t size);
    uint32_t (*store_get_hash)(struct engine_call *,
                               uint32_t path,
                               uint32_t len,
                               uint32_t to,
                               uint32_t max);
    uint32_t (*reveal_preimage)(struct engine_call *,
                                uint32_t hash,
                                uint32_t len,
                                uint32_t to,
                                uint32_t max);
    uint32_t (*reveal_metadata)(struct engine_call *, uint32_t to, uint32_t max);
    uint32_t (
        *reveal)(struct engine_call *, uint32_t payload, uint32_t len, uint32_t to, uint32_t max);
};

/* How a run ended. A host function ends one with longjmp(call->end, ENGINE_SUSPENDED or one of those below it). */
enum engine_end {
    ENGINE_RETURNED = 0,
    ENGINE_TRAPPED = 1,
    ENGINE_SUSPENDED = 2, /* a host function cannot answer now: the run is to be redone later */
    ENGINE_FAILED = 3,    /* Octez' fast engine fails, and its interpreter decides */
    ENGINE_NODE_ENDS = 4, /* the rollup node itself fails, with any engine */
    ENGINE_STUCK = 5,     /* Octez' fast engine fails, and its interpreter stops for good */
    ENGINE_NOT_STARTED =
        6, /* a trap before kernel_run: Octez takes it for a kernel that cannot run */
};

/* One run. The kernel's side fills memory and its size before each host function. */
struct engine_call {
    bool only_starts; /* instantiates the module without a host, and does not call kernel_run */
    const struct engine_host *host;
    void *context;
    uint8_t *memory;
    uint64_t memory_bytes;
    const char *error;   /* set when the engine itself ends a run with ENGINE_NODE_ENDS */
    bool has_overflowed; /* set when the stack has ended the run */
    bool
        has_large_stack; /* the caller's choice; a run that overflows this one too gets ENGINE_NODE_ENDS */
    jmp_buf end;
};

typedef const struct engine_entry engine_entry;

struct engine_entry {
    /* Runs kernel_run once, and returns an enum engine_end. */
    int (*run)(engine_entry *entry, struct engine_call *call);
};

#endif
