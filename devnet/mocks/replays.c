#include "devnet/mocks/replays.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/dev_files.h"
#include "common/file.h"
#include "rollup-kernel/host/host.h"

#define VERSION 1u

static const char *path_of(char ret[PATH_MAX], const char *directory, const char *name)
{
    (void)snprintf(ret, PATH_MAX, "%s/%s", directory, name);
    return ret;
}

bool replays_is_rewound(uint64_t *ret_time_ms, const char *directory)
{
    char path[PATH_MAX];
    size_t len;

    return file_read(ret_time_ms, &len, sizeof *ret_time_ms,
                     path_of(path, directory, DEV_FILE_REWOUND)) &&
           len == sizeof *ret_time_ms;
}

struct record {
    uint32_t version;
    uint32_t changes;
    struct digest kernel;
    uint32_t rewinds;
};

enum status replays_note(uint32_t *ret_changes,
                         uint32_t *ret_rewinds,
                         const char *directory,
                         const char *kernel,
                         struct error_line *error)
{
    struct record before, now = {.version = VERSION};
    char path[PATH_MAX];
    uint64_t time_ms;
    uint8_t *data;
    size_t len;

    if (kernel_file_read(&data, &len, kernel, error) != OK) return ERR_IO;
    crypto_hash_one(&now.kernel, data, len);
    free(data);
    const bool is_rewound = replays_is_rewound(&time_ms, directory);

    /* Without the file, cursors have the names that they had in earlier releases. */
    if (file_read(&before, &len, sizeof before, path_of(path, directory, DEV_FILE_REPLAYS)) &&
        len == sizeof before && before.version == VERSION) {
        now.changes = before.changes + (is_rewound || !digest_equal(&before.kernel, &now.kernel));
        now.rewinds = before.rewinds + is_rewound;
    }
    if (file_replace(path, (struct bytes){(const uint8_t *)&now, sizeof now}, error) != OK)
        return ERR_IO;
    if (is_rewound && unlink(path_of(path, directory, DEV_FILE_REWOUND)) != 0)
        return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    *ret_changes = now.changes;
    *ret_rewinds = now.rewinds;
    return OK;
}
