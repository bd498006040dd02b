/* Takes back what the guest has done since undo_begin: docs/spec/wrapper.md#the-undo.
 *
 * Before the guest first changes something below a top-level name, the wrapper copies that name's subtree, which costs the same at
 * any size. All of this is in storage, so it outlasts reboots and accesses out of bounds.
 *
 *   /undo           for each saved path: 1 if it existed, else 0 | length u8 | path
 *   /undo/PATH      its copy, or an empty value. PATH is /dsn/HEX, with the path's digest, if it would be too long.
 *   /redo/PATH      what the guest has made of it, while that is hidden */
#ifndef KERNEL_WRAPPER_UNDO_H
#define KERNEL_WRAPPER_UNDO_H

#include "common/format/format.h"

/* Before the guest's clock advances. */
void undo_begin(void);

/* Before a write at or below `path`, which is the host's. Until the next undo_begin, no such path may be below another. Adds the host
 * calls that saving and restoring take to `calls`. False if there is no room for it. */
bool undo_save(uint32_t *calls, struct bytes path);

/* An L1 block must show no write that a later one undoes. So the wrapper hides those before the L1 level ends, and shows them before
 * the guest goes on. Neither does anything if it is not needed. */
void undo_hide(void);
void undo_show(void);

/* One of these two follows each undo_begin. */
void undo_forget(void);
void undo_restore(void);

#endif
