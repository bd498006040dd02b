/* The files of --kernel and --next-kernel. Each failure comes with a line that names the flag. */
#ifndef SEQUENCER_KERNEL_FLAG_H
#define SEQUENCER_KERNEL_FLAG_H

#include "rollup-kernel/host/host.h"

/* The packed kernel must have been made for this committee and namespace. */
enum status kernel_flag_check(const char *path,
                              const struct committee *committee,
                              namespace_t ns,
                              struct error_line *error);

/* As engine_find. */
enum status kernel_flag_find(struct engine *engine,
                             const char *flag,
                             const char *kernel,
                             struct error_line *error);

/* Into the directory `cache`, before the sequencer serves, so that a kernel that cannot run ends the start. */
enum status kernel_flag_compile(const char *cache,
                                const char *flag,
                                const char *kernel,
                                struct error_line *error);

#endif
