#include "observer/ipfs/progress.h"

#include <errno.h>
#include <jansson.h>
#include <limits.h>
#include <unistd.h>

#define PROGRESS_FILE      "ipfs.json"
#define PROGRESS_VERSION   2u
#define PROGRESS_BYTES_MAX 8192u

static bool unpack_roots(struct roots *ret, json_t *json)
{
    json_int_t closed, uploads, pages;
    json_t *open;

    if (json_unpack(json, "{s:I, s:I, s:I, s:o}", "closed", &closed, "uploads", &uploads, "pages",
                    &pages, "open", &open) != 0 ||
        closed < 0 || (uint64_t)uploads > UINT32_MAX || (uint64_t)pages > UINT32_MAX ||
        !json_is_array(open) || json_array_size(open) > ROOTS_OPEN_MAX)
        return false;
    *ret = (struct roots){
        .closed = (uint64_t)closed, .uploads = (uint32_t)uploads, .pages = (uint32_t)pages};
    for (; ret->count < json_array_size(open); ret->count++) {
        const char *hex = json_string_value(json_array_get(open, ret->count));

        if (hex == NULL ||
            !hex_decode(ret->open[ret->count].bytes, sizeof(struct digest), hex, strlen(hex)))
            return false;
    }
    return true;
}

static bool unpack(struct progress *ret, json_t *json)
{
    json_int_t version, last, skipped;
    const char *root;

    if (json_unpack(json, "{s:I, s:I, s:I, s:s}", "version", &version, "last", &last, "skipped",
                    &skipped, "root", &root) != 0)
        return false;
    if (version < 1 || version > PROGRESS_VERSION || skipped < 0 || last < skipped) return false;
    *ret = (struct progress){.last = (uint64_t)last, .skipped = (uint64_t)skipped};
    if (version > 1 && !unpack_roots(&ret->roots, json)) return false;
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
    struct error_line syntax = {""};
    json_t *json =
        text_json_parse((struct bytes){(const uint8_t *)file.text, file.len}, 0, path, &syntax);
    const bool is_valid = unpack(ret, json);
    json_decref(json);
    text_file_free(&file);
    if (is_valid) return OK;
    return error_line_set(
        error, ERR_CORRUPT,
        "%s: expected JSON with version 1 or %u, as the observer writes it; delete it to "
        "publish the archive again",
        syntax.text[0] != '\0' ? syntax.text : path, PROGRESS_VERSION);
}

static json_t *pack_digest(const struct digest *digest)
{
    char hex[2 * sizeof *digest + 1];

    hex_encode(hex, digest->bytes, sizeof *digest);
    return json_string(hex);
}

enum status progress_write(const struct progress *progress,
                           const char *directory,
                           struct error_line *error)
{
    const struct roots *roots = &progress->roots;
    char path[PATH_MAX], text[PROGRESS_BYTES_MAX];
    json_t *open = json_array();

    for (uint32_t i = 0; i < roots->count; i++)
        CHECK(json_array_append_new(open, pack_digest(&roots->open[i])) == 0);
    json_t *json = json_pack(
        "{s:i, s:I, s:I, s:o, s:I, s:I, s:I, s:o}", "version", (int)PROGRESS_VERSION, "last",
        (json_int_t)progress->last, "skipped", (json_int_t)progress->skipped, "root",
        pack_digest(&progress->root), "closed", (json_int_t)roots->closed, "uploads",
        (json_int_t)roots->uploads, "pages", (json_int_t)roots->pages, "open", open);
    const size_t len = json_dumpb(json, text, sizeof text, 0);

    json_decref(json);
    CHECK(len > 0 && len < sizeof text);
    text[len] = '\n';
    (void)snprintf(path, sizeof path, "%s/" PROGRESS_FILE, directory);
    return file_replace(path, (struct bytes){(const uint8_t *)text, len + 1}, error);
}
