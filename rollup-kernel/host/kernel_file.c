#include "rollup-kernel/host/kernel_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static enum status unreadable(const char *path, struct error_line *error)
{
    return error_line_set(error, ERR_IO, "%s: cannot be read: %s", path, strerror(errno));
}

enum status kernel_file_read(uint8_t **ret_data,
                             size_t *ret_len,
                             const char *path,
                             struct error_line *error)
{
    FILE *file = fopen(path, "rbe");
    enum status status = OK;

    if (file == NULL) return unreadable(path, error);
    uint8_t *data = malloc(KERNEL_FILE_BYTES_MAX + 1);
    CHECK(data != NULL);
    const size_t len = fread(data, 1, KERNEL_FILE_BYTES_MAX + 1, file);
    if (ferror(file))
        status = unreadable(path, error);
    else if (len > KERNEL_FILE_BYTES_MAX)
        status =
            error_line_set(error, ERR_IO, "%s: too large; expected a kernel of at most %zu MiB",
                           path, KERNEL_FILE_BYTES_MAX >> 20);
    (void)fclose(file);
    if (status != OK) {
        free(data);
        return status;
    }
    *ret_data = data;
    *ret_len = len;
    return OK;
}
