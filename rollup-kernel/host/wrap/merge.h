/* What the parts of the merger share: both modules, and the indexes of their parts in the merged one. README.md has the design.
 *
 *   types      the guest's | the wrapper's | one for each helper
 *   functions  the host's | the guest's | the wrapper's | helpers | descriptors
 *   tables     the guest's | the table of targets
 *   globals    the guest's | the wrapper's | steps, stop, room, room_min, excess, size | lengths of passive segments
 *   segments   the guest's | the others */
#ifndef HOST_WRAP_MERGE_H
#define HOST_WRAP_MERGE_H

#include "common/wrapped/wrapped.h"
#include "rollup-kernel/host/wrap/emit.h"
#include "rollup-kernel/host/wrap/module.h"
#include "rollup-kernel/host/wrap/wrap.h"

#define HOST_MODULE "smart_rollup_core"

#define PAGE_SHIFT  16
#define GUEST_BASE  (WRAPPED_MEMORY_PAGES << PAGE_SHIFT)

/* Tezos' host functions take addresses as signed numbers, so the merged memory stays below 2 GiB. */
#define GUEST_PAGES_MAX (32767u - WRAPPED_MEMORY_PAGES)

/* The engine's limit for a table. */
#define ELEMENTS_MAX 10000000u

/* For the estimated frames of the guest's functions, the one that exceeds the limit included. Our engine has 896 KiB of stack,
 * and Octez' Wasmer has 1 MiB. */
#define STACK_BYTES (704u << 10)

/* `room` has the bytes above these bits, and in them one more than the frames that are left. One subtraction then counts both. */
#define ROOM_SHIFT 16
_Static_assert(WRAPPED_FRAMES_MAX + 1 < 1 << ROOM_SHIFT, "the frames fit their bits");

/* WebAssembly's own limit. */
#define PAGES_MAX 65536u

/* Set in `steps` at every stop. They make it negative. Only a count that was not negative is then far below zero. */
#define STOP_BITS (INT64_MIN / 2)

/* Generated functions. The first five are those of the wrapper's guest.h. */
enum helper {
    HELPER_RUN,
    HELPER_STEPS_LEFT,
    HELPER_SPEND,
    HELPER_TRAP,
    HELPER_EXCESS,
    HELPER_COPY,
    HELPER_FILL,
    HELPER_GROW,
    HELPERS,
};

struct guest_function {
    uint32_t index; /* in the merged module */
    uint32_t slot;  /* in the table of targets; MODULE_NONE if the guest has no reference to it */
    uint32_t
        ticks;    /* if it cannot stop: its longest path, for which its callers pay; otherwise 0 */
    bool is_leaf; /* it calls no function of the guest */
};

struct merge {
    struct module guest;
    struct module wrapper;
    struct bytes setup;
    struct bytes bare; /* the guest's file, if the wrapper is to install it */
    struct emitter out;

    struct guest_function *functions;
    uint32_t *wrapper_functions; /* their indexes in the merged module */
    uint32_t *targets;           /* the guest's function in each slot */
    uint32_t targets_count;
    uint32_t *element_globals; /* for each passive segment: the global with its length */
    uint32_t *data_globals;
    uint32_t entry; /* the guest's kernel_run */

    uint32_t hosts_count;
    uint32_t first_helper;
    uint32_t first_helper_type;
    uint32_t globals_count;
    uint32_t steps;    /* i64: what the run has left; negative once the guest is stopped */
    uint32_t stop;     /* i32: the enum wrapped_stop of a stop with steps left */
    uint32_t room;     /* i64: the stack that the next callee has */
    uint32_t room_min; /* i64: minus the extra stack, or INT64_MAX without any */
    uint32_t excess;   /* i32: -1 until `room` has been negative; then the WRAPPED_EXCESS_* bits */
    uint32_t size;     /* i32: bytes of the guest's memory */

    /* What the first pass over the guest's code has found. */
    uint32_t frame_max;
    bool changes_tables;
    bool has_ref_func;
};

/* link.c: resolves the imports of both modules, and assigns all indexes. ERR_MALFORMED. */
enum status merge_link(struct merge *merge, struct error_line *error);
void merge_close(struct merge *merge);

/* The function that stands for one of the guest's in references. The first call for a function gives it a slot. */
uint32_t merge_descriptor(struct merge *merge, uint32_t function);

/* code.c: the first pass, and the body of one function of the guest or of the wrapper. ERR_TOO_LARGE. */
enum status merge_survey_code(struct merge *merge, struct error_line *error);
void merge_emit_guest_function(struct merge *merge, uint32_t function);
void merge_emit_wrapper_function(struct merge *merge, uint32_t function);

/* helpers.c. merge_find_helper returns HELPERS for an unknown name. */
enum helper merge_find_helper(struct bytes name);
struct module_type merge_helper_type(enum helper helper);
void merge_emit_helper(struct merge *merge, enum helper helper);
void merge_emit_descriptor(struct merge *merge, uint32_t slot);

/* sections.c: the whole file. */
void merge_emit_module(struct merge *merge, const struct wrap_request *request);

/* A leaf does not check the depth, so the largest frame is set aside. */
static inline int64_t merge_room(const struct merge *merge)
{
    return (int64_t)(STACK_BYTES - merge->frame_max) << ROOM_SHIFT | (WRAPPED_FRAMES_MAX + 1);
}

static inline uint32_t merge_pages_max(const struct merge *merge)
{
    return (uint32_t)u64_min(merge->guest.memory.max, GUEST_PAGES_MAX);
}

static inline uint32_t merge_elements_max(const struct merge *merge, uint32_t table)
{
    return (uint32_t)u64_min(merge->guest.tables[table].limits.max, ELEMENTS_MAX);
}

#endif
