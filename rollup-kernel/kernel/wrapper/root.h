/* The root of the guest's storage. The host's root always has /dsn and /kernel, whose contents are not the guest's. */
#ifndef KERNEL_WRAPPER_ROOT_H
#define KERNEL_WRAPPER_ROOT_H

#include "rollup-kernel/kernel/storage.h"

/* These answer like the host functions of the same names, and charge the guest for the calls that they add. */
int64_t root_list_size(void);
int32_t root_get_nth_key(char ret_name[PATH_BYTES_MAX], uint64_t index);
int32_t root_copy(const char *to, uint32_t to_len);

#endif
