/* Takes back what the guest has done since undo_begin: docs/spec/wrapper.md#the-undo.
 *
 * Before the guest first changes something below a top-level name, the wrapper copies that name's subtree, which costs the same at
 * any size. All of this is in storage, so it outlasts reboots and accesses out of bounds.
 *
 *   /undo           for each saved path: 1 if it existed, else 0 | length u8 | path
 *   /undo/PATH      its copy; /undo/dsn/HEX, with the digest of the path, if that would be too long */
#ifndef KERNEL_WRAPPER_UNDO_H
#define KERNEL_WRAPPER_UNDO_H

#include "common/format/format.h"

/* Before the guest's clock advances. */
void undo_begin(void);

/* Before a write at or below `path`, which is the host's. Until the next undo_begin, no such path may be below another. Adds the host
 * calls that saving and restoring take to `calls`. False if the storage has no room for the copy. */
bool undo_save(uint32_t *calls, struct bytes path);

/* One of these two follows each undo_begin. */
void undo_forget(void);
void undo_restore(void);

#endif
