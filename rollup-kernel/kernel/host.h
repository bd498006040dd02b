/* The host functions of the rollup's virtual machine, module `smart_rollup_core`, as far as the
 * kernel uses them. All return a count or 0 on success and a negative code on failure; lengths are
 * bytes. Source: Tezos, wasm_2_0_0 host functions. */
#ifndef KERNEL_HOST_H
#define KERNEL_HOST_H

#include "common/format/format.h"

#ifdef __wasm__
#define HOST_IMPORT(name) __attribute__((import_module("smart_rollup_core"), import_name(#name)))
#define HOST_EXPORT(name) __attribute__((export_name(#name)))
#else
#define HOST_IMPORT(name)
#define HOST_EXPORT(name)
#endif

/* Bytes that one store_read or store_write moves at the most. */
#define HOST_STORE_BYTES_MAX 2048u

/* Bytes of one inbox message with its kind byte. */
#define HOST_MESSAGE_BYTES_MAX 4096u

#define HOST_ADDRESS_BYTES     20u

/* What the machine runs. */
#define HOST_KERNEL_PATH "/kernel/boot.wasm"

/* The machine could not load a new kernel, and has put the one before back. It exists until a run ends without a trap. */
#define HOST_UPGRADE_ERROR_PATH "/readonly/kernel/env/upgrade_error"

/* Level and position of a message. The kernel must not let a transaction see either. */
struct host_message_info {
    int32_t level;
    int32_t id;
};

/* The next message of the level into `ret_message`; its length, or 0 when the inbox is empty. */
HOST_IMPORT(read_input)
int32_t read_input(struct host_message_info *ret_info, void *ret_message, uint32_t capacity);

/* Text for the node's debug log. */
HOST_IMPORT(write_debug) void write_debug(const char *text, uint32_t len);

/* A message to L1. Negative when the level's outbox is full. */
HOST_IMPORT(write_output) int32_t write_output(const void *message, uint32_t len);

/* 0: nothing there, 1: a value, 2: a subtree, 3: both. */
HOST_IMPORT(store_has) int32_t store_has(const char *path, uint32_t len);

/* Removes value and subtree; nothing there is fine. */
HOST_IMPORT(store_delete) int32_t store_delete(const char *path, uint32_t len);

/* Removes only the value. */
HOST_IMPORT(store_delete_value) int32_t store_delete_value(const char *path, uint32_t len);

/* How many children a path has, and the name of one. Its value counts as a child with an empty name. Tezos deprecates
 * store_get_nth_key, because the order of more than two names depends on the rollup node's cache. */
HOST_IMPORT(store_list_size) int64_t store_list_size(const char *path, uint32_t len);
HOST_IMPORT(store_get_nth_key)
int32_t store_get_nth_key(const char *path,
                          uint32_t len,
                          uint64_t index,
                          void *ret_name,
                          uint32_t capacity);

/* Whole subtrees; what was at the target is gone. */
HOST_IMPORT(store_copy)
int32_t store_copy(const char *from, uint32_t from_len, const char *to, uint32_t to_len);
HOST_IMPORT(store_move)
int32_t store_move(const char *from, uint32_t from_len, const char *to, uint32_t to_len);

/* A new value of `size` zeros. Revision 1 (protocol Nairobi) added it. */
#define HOST_VALUE_EXISTS (-13)
HOST_IMPORT(store_create) int32_t store_create(const char *path, uint32_t len, uint32_t size);

HOST_IMPORT(store_value_size) int32_t store_value_size(const char *path, uint32_t len);
HOST_IMPORT(store_read)
int32_t store_read(const char *path,
                   uint32_t len,
                   uint32_t offset,
                   void *ret_data,
                   uint32_t capacity);
HOST_IMPORT(store_write)
int32_t store_write(const char *path,
                    uint32_t len,
                    uint32_t offset,
                    const void *data,
                    uint32_t data_len);

/* The page named by `hash` (00 | digest); the host has checked that it hashes to it. */
HOST_IMPORT(reveal_preimage)
int32_t reveal_preimage(const void *hash, uint32_t hash_len, void *ret_page, uint32_t capacity);

/* What `request` names: 02 | level published i32 BE | slot u8 | page i16 BE is a page of a slot; its length, or 0 when the
 * slot is not available. Asking too early stops the rollup node: slots.h. */
HOST_IMPORT(reveal)
int32_t reveal_request(const void *request, uint32_t len, void *ret_page, uint32_t capacity);

/* 20 bytes of the rollup's address and its origination level. */
HOST_IMPORT(reveal_metadata) int32_t reveal_metadata(void *ret_metadata, uint32_t capacity);

/* Entry point. */
HOST_EXPORT(kernel_run) void kernel_run(void);

#endif
