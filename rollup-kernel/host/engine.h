/* Which native code runs a kernel. The kernel of this build is built in; any other is compiled
 * once with kernel_compile into a cache directory and loaded. A packed kernel is the same code with
 * a custom section behind it, so it is recognised whatever its configuration. */
#ifndef HOST_ENGINE_H
#define HOST_ENGINE_H

#include "common/format/format.h"
#include "rollup-kernel/host/engine_abi.h"

struct engine;

/* `cache` is the directory of compiled kernels, made when missing; NULL: only the built-in kernel
 * runs, until engine_compile_in_memory. */
struct engine *engine_new(const char *cache);

/* From now on a kernel is refused unless it is built in or has a file in the cache. */
void engine_stop_compiling(struct engine *engine);

/* From now on such a kernel is compiled in memory. It gets no file, so it cannot fill the disk, and
 * a later engine that has stopped compiling still refuses it. */
void engine_compile_in_memory(struct engine *engine);

/* From now on a thread loads or compiles kernels, one at a time, so that an event loop keeps turning. Until it is done,
 * engine_find answers ENGINE_COMPILING for every kernel that is not loaded yet. Ask again after ENGINE_POLL_US. */
#define ENGINE_COMPILING ERR_MISSING
#define ENGINE_POLL_US   10000
void engine_use_thread(struct engine *engine);
bool engine_is_compiling(const struct engine *engine);

void engine_close(struct engine *engine); /* NULL is fine */

/* The entry for `wasm`, from memory, the cache or the compiler. On failure a line in `ret_error`,
 * alive until the next call. ERR_MALFORMED (not a kernel that runs) or ERR_IO. The engine unloads
 * the entry after 32 other kernels; kernel_module_retain keeps it. */
enum status engine_find(engine_entry **ret_entry,
                        const char **ret_error,
                        struct engine *engine,
                        struct bytes wasm);

/* The kernel.wasm of this build, not packed. */
struct bytes engine_builtin_wasm(void);

#endif
