/* Gets the native code of one kernel, from its file or from the compiler. Compiling takes seconds for each megabyte, so it can
 * run on a thread of its own. */
#ifndef HOST_KERNEL_LOAD_H
#define HOST_KERNEL_LOAD_H

#include "rollup-kernel/host/kernel_module.h"

struct kernel_load;

/* `name` is for the log. The file `path` is written unless it is usable; "": compile in memory. All three are copied. Without
 * `on_thread` the load is done on return. */
struct kernel_load *kernel_load_start(struct bytes wasm,
                                      const char *name,
                                      const char *path,
                                      bool on_thread);
bool kernel_load_is_done(const struct kernel_load *load);

/* Frees a load that is done. The errors are those of kernel_compile. */
enum status kernel_load_finish(struct kernel_module **ret_module,
                               struct kernel_load *load,
                               char *ret_error,
                               size_t error_len);

/* Does not wait: the compiler cannot be interrupted, so a running thread frees the load at its end. NULL is fine. */
void kernel_load_cancel(struct kernel_load *load);

#endif
