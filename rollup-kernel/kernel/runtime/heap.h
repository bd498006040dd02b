/* The application's heap: the pages that its allocator, whichever that is, gets from `memory.grow`.
 *
 * In metered code, scripts/kernel_meter.py replaces `memory.grow` and `memory.size` by the two boundary functions below. Every
 * callback then starts with the pages that `init` left, and each further page is zeros at a fixed price. So a callback cannot tell
 * what earlier ones did, and the work for it does not depend on the heap's limit.
 *
 *     kernel and variables | heap, up to HEAP_PAGES_MAX | copy of the pages of `init`
 *
 * The real memory grows only when a page is needed, because an engine clears all of it after each run. An access behind the
 * callback's own pages is out of bounds: whether it traps depends on the run. */
#ifndef KERNEL_RUNTIME_HEAP_H
#define KERNEL_RUNTIME_HEAP_H

#include <stdint.h>

#include "rollup-kernel/kernel/runtime/boundary.h"

#define HEAP_PAGES_MAX 256u

/* Before `init`, after it, and before each other callback. */
void heap_open(void);
void heap_save(void);
void heap_restore(void);

/* As the instructions: the pages of memory before, or UINT32_MAX if the heap is full. */
SANDBOX_BOUNDARY(memory_grow) uint32_t dsn_heap_grow(uint32_t more);
SANDBOX_BOUNDARY(memory_size) uint32_t dsn_heap_size(void);

#endif
