/* Reads a kernel.wasm, packed or not, for the programs that pack, compile or run it. */
#ifndef HOST_KERNEL_FILE_H
#define HOST_KERNEL_FILE_H

#include "common/config/config.h"

#define KERNEL_FILE_BYTES_MAX ((size_t)64 << 20)

/* Reads the whole file, which may be a pipe. The caller frees `*ret_data`.
 * ERR_IO, with a line that starts with `path`: it is unreadable or over the limit. */
enum status kernel_file_read(uint8_t **ret_data,
                             size_t *ret_len,
                             const char *path,
                             struct error_line *error);

#endif
