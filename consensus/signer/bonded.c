#include "consensus/signer/bonded.h"

#include <unistd.h>

static void path_beside(char ret[PATH_MAX],
                        const char *stem,
                        const struct public_key *key,
                        const char *suffix)
{
    key_file_beside(ret, PATH_MAX, stem, key);
    const size_t len = strlen(ret);
    (void)snprintf(ret + len, PATH_MAX - len, "%s", suffix);
}

void bonded_guard_path(char ret[PATH_MAX],
                       const char *directory,
                       const struct public_key *key,
                       const char *suffix)
{
    char stem[PATH_MAX];

    (void)snprintf(stem, sizeof stem, "%s/guard", directory);
    path_beside(ret, stem, key, suffix);
}

bool signer_is_key_bonded(const char *key_path, const struct public_key *key)
{
    char path[PATH_MAX];

    path_beside(path, key_path, key, ".bonded");
    return access(path, F_OK) == 0;
}

enum status signer_mark_key_bonded(const char *key_path,
                                   const struct public_key *key,
                                   const char *data_dir,
                                   struct error_line *error)
{
    char path[PATH_MAX];

    /* The signer makes this file last. */
    bonded_guard_path(path, data_dir, key, ".receipts-0");
    if (access(path, F_OK) != 0)
        return error_line_set(
            error, ERR_CONFIG,
            "%s: not found; expected the data of a dsn-signer --bonded that has loaded this key",
            path);
    path_beside(path, key_path, key, ".bonded");
    return file_replace(path, (struct bytes){(const uint8_t *)"", 0}, error);
}
