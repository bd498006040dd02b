#include "observer/ipfs/progress.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <limits.h>
#include <unistd.h>

#define PROGRESS_FILE      "ipfs.json"
#define PROGRESS_VERSION   1
#define PROGRESS_BYTES_MAX 1024u

static bool unpack(struct progress *ret, json_t *json)
{
    json_int_t version, last, skipped;
    const char *root;

    if (json_unpack(json, "{s:I, s:I, s:I, s:s}", "version", &version, "last", &last, "skipped",
                    &skipped, "root", &root) != 0)
        return false;
    if (version != PROGRESS_VERSION || skipped < 0 || last < skipped) return false;
    *ret = (struct progress){.last = (uint64_t)last, .skipped = (uint64_t)skipped};
    return hex_decode(ret->root.bytes, sizeof ret->root, root, strlen(root));
}

enum status progress_read(struct progress *ret, const char *directory, struct error_line *error)
{
    char path[PATH_MAX];
    struct text_file file;

    *ret = (struct progress){.last = 0};
    (void)snprintf(path, sizeof path, "%s/" PROGRESS_FILE, directory);
    if (access(path, F_OK) != 0 && errno == ENOENT) return OK;
    const enum status status = text_file_read(&file, path, PROGRESS_BYTES_MAX, false, error);
    if (status != OK) return status;
    json_t *json = json_loadb(file.text, file.len, 0, NULL);
    const bool is_valid = unpack(ret, json);
    json_decref(json);
    text_file_free(&file);
    if (is_valid) return OK;
    return error_line_set(error, ERR_CORRUPT,
                          "%s: expected JSON with version %d, last, skipped and root; delete it to "
                          "publish the archive again",
                          path, PROGRESS_VERSION);
}

enum status progress_write(const struct progress *progress,
                           const char *directory,
                           struct error_line *error)
{
    char path[PATH_MAX], text[PROGRESS_BYTES_MAX], root[2 * sizeof progress->root + 1];

    hex_encode(root, progress->root.bytes, sizeof progress->root);
    (void)snprintf(path, sizeof path, "%s/" PROGRESS_FILE, directory);
    (void)snprintf(text, sizeof text,
                   "{\"version\": %d, \"last\": %" PRIu64 ", \"skipped\": %" PRIu64
                   ", \"root\": \"%s\"}\n",
                   PROGRESS_VERSION, progress->last, progress->skipped, root);
    return file_replace(path, (struct bytes){(const uint8_t *)text, strlen(text)}, error);
}
