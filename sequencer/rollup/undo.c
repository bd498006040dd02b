#include "sequencer/rollup/undo.h"

#include <stdio.h>

static bool is_at_or_below(const char *path, struct bytes top)
{
    return strlen(path) >= top.len && memcmp(path, top.data, top.len) == 0 &&
           (path[top.len] == '\0' || path[top.len] == '/');
}

static bool find_copy(char ret_path[ROLLUP_PATH_BYTES], struct bytes top, const char *path)
{
    char hex[2 * sizeof(struct digest) + 1];
    struct digest digest;

    if (strlen(ROLLUP_UNDO_PATH) + top.len <= DURABLE_PATH_BYTES_MAX)
        return snprintf(ret_path, ROLLUP_PATH_BYTES, ROLLUP_UNDO_PATH "%s", path) <
               (int)ROLLUP_PATH_BYTES;
    crypto_hash_one(&digest, top.data, top.len);
    hex_encode(hex, digest.bytes, sizeof digest.bytes);
    return snprintf(ret_path, ROLLUP_PATH_BYTES, ROLLUP_UNDO_PATH WRAPPED_PREFIX "/%s%s", hex,
                    path + top.len) < (int)ROLLUP_PATH_BYTES;
}

/* A path can have several records, of which the first counts. */
enum rollup_undo_place rollup_undo_find(char ret_path[ROLLUP_PATH_BYTES],
                                        struct bytes journal,
                                        const char *path)
{
    struct reader reader = reader_make(journal.data, journal.len);

    while (reader.left > 0) {
        const bool existed = reader_u8(&reader) != 0;
        const struct bytes top = reader_view(&reader, reader_u8(&reader));

        if (reader.failed || top.len == 0 || path[0] == '\0') return ROLLUP_UNDO_HIDDEN;
        if (!is_at_or_below(path, top)) continue;
        if (!existed) return ROLLUP_UNDO_ABSENT;
        return find_copy(ret_path, top, path) ? ROLLUP_UNDO_AT_PATH : ROLLUP_UNDO_HIDDEN;
    }
    (void)snprintf(ret_path, ROLLUP_PATH_BYTES, "%s", path);
    return ROLLUP_UNDO_AT_PATH;
}
