/* The boundary between the wrapper and the guest's code. The merger resolves both sides, so neither is left in a wrapped kernel.
 *
 * It defines the functions that the wrapper imports from the module `guest`. And it replaces each import NAME of the guest by the
 * wrapper's export `guest.NAME`, after which the guest checks whether it has been stopped. */
#ifndef KERNEL_WRAPPER_GUEST_H
#define KERNEL_WRAPPER_GUEST_H

#include "common/wrapped/wrapped.h"

#ifdef __wasm__
#define GUEST_IMPORT(name) __attribute__((import_module("guest"), import_name(#name)))
#define GUEST_EXPORT(name) __attribute__((export_name("guest." #name)))
#else
#define GUEST_IMPORT(name)
#define GUEST_EXPORT(name)
#endif

/* Calls the guest's start function, if it has one, and its kernel_run. Returns an enum wrapped_stop, in which the stack's
 * limit counts as a trap. At most once in a run. */
GUEST_IMPORT(run) uint32_t guest_run(uint64_t steps, uint32_t extra_stack_bytes);

/* Negative once the guest has exceeded its limit. */
GUEST_IMPORT(steps_left) int64_t guest_steps_left(void);

/* Negative unless the guest has exceeded the usual stack. Then the WRAPPED_EXCESS_* bits, if that has stopped it. */
GUEST_IMPORT(stack_excess) int32_t guest_stack_excess(void);

/* Subtracts steps, and stops the guest if the rest is negative. */
GUEST_IMPORT(spend) void guest_spend(int64_t steps);

/* Stops the guest as if it had trapped, unless it is stopped already. */
GUEST_IMPORT(trap) void guest_trap(void);

/* The host functions of Tezos, for the guest. Addresses are the guest's own. */
GUEST_EXPORT(read_input) int32_t guest_read_input(uint32_t info, uint32_t to, uint32_t capacity);
GUEST_EXPORT(write_output) int32_t guest_write_output(uint32_t from, uint32_t len);
GUEST_EXPORT(write_debug) void guest_write_debug(uint32_t from, uint32_t len);
GUEST_EXPORT(reveal_metadata) int32_t guest_reveal_metadata(uint32_t to, uint32_t capacity);
GUEST_EXPORT(reveal_preimage)
int32_t guest_reveal_preimage(uint32_t hash, uint32_t len, uint32_t to, uint32_t capacity);
GUEST_EXPORT(reveal)
int32_t guest_reveal(uint32_t request, uint32_t len, uint32_t to, uint32_t capacity);

GUEST_EXPORT(store_has) int32_t guest_store_has(uint32_t path, uint32_t len);
GUEST_EXPORT(store_exists) int32_t guest_store_exists(uint32_t path, uint32_t len);
GUEST_EXPORT(store_value_size) int32_t guest_store_value_size(uint32_t path, uint32_t len);
GUEST_EXPORT(store_list_size) int64_t guest_store_list_size(uint32_t path, uint32_t len);
GUEST_EXPORT(store_get_nth_key)
int32_t guest_store_get_nth_key(uint32_t path,
                                uint32_t len,
                                uint64_t index,
                                uint32_t to,
                                uint32_t capacity);
GUEST_EXPORT(__internal_store_get_hash)
int32_t guest_store_get_hash(uint32_t path, uint32_t len, uint32_t to, uint32_t capacity);
GUEST_EXPORT(store_read)
int32_t guest_store_read(uint32_t path,
                         uint32_t len,
                         uint32_t offset,
                         uint32_t to,
                         uint32_t capacity);
GUEST_EXPORT(store_write)
int32_t guest_store_write(uint32_t path,
                          uint32_t len,
                          uint32_t offset,
                          uint32_t from,
                          uint32_t count);
GUEST_EXPORT(store_create) int32_t guest_store_create(uint32_t path, uint32_t len, uint32_t size);
GUEST_EXPORT(store_delete) int32_t guest_store_delete(uint32_t path, uint32_t len);
GUEST_EXPORT(store_delete_value) int32_t guest_store_delete_value(uint32_t path, uint32_t len);
GUEST_EXPORT(store_copy)
int32_t guest_store_copy(uint32_t from, uint32_t from_len, uint32_t to, uint32_t to_len);
GUEST_EXPORT(store_move)
int32_t guest_store_move(uint32_t from, uint32_t from_len, uint32_t to, uint32_t to_len);

#endif
