#include "rollup-kernel/host/kernel_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/file.h"

static enum status unreadable(const char *path, struct error_line *error)
{
    return error_line_set(error, ERR_IO, "%s: cannot be read: %s", path, strerror(errno));
}

enum status kernel_file_read(uint8_t **ret_data,
                             size_t *ret_len,
                             const char *path,
                             struct error_line *error)
{
    uint8_t *data = malloc(KERNEL_FILE_BYTES_MAX + 1);
    enum status status = OK;
    size_t len = 0;

    CHECK(data != NULL);
    if (!file_read(data, &len, KERNEL_FILE_BYTES_MAX + 1, path))
        status = unreadable(path, error);
    else if (len > KERNEL_FILE_BYTES_MAX)
        status =
            error_line_set(error, ERR_IO, "%s: too large; expected a kernel of at most %zu MiB",
                           path, KERNEL_FILE_BYTES_MAX >> 20);
    if (status != OK) {
        free(data);
        return status;
    }
    *ret_data = data;
    *ret_len = len;
    return OK;
}
