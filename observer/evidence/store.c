#include "observer/evidence/store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/log.h"

#define FILE_BYTES_MAX 4096u
#define KEY_TEXT_BYTES (2 * sizeof(struct public_key) + 1)

/* False if there is no room. */
static bool list(struct conflict_store *store,
                 char ret_key[KEY_TEXT_BYTES],
                 const struct conflict *conflict)
{
    hex_encode(ret_key, conflict->key.bytes, sizeof conflict->key);
    if (json_object_get(store->saved, ret_key) != NULL) return true;
    if (json_array_size(store->list) >= CONFLICTS_MAX) return false;
    json_array_append_new(store->list, conflict_json(conflict));
    json_object_set_new(store->saved, ret_key, json_false());
    log_warn("evidence: key %s signed two conflicting statements; see dsn bond slash", ret_key);
    return true;
}

static void load(struct conflict_store *store, const char *name, const struct digest *network)
{
    char path[PATH_MAX], key[KEY_TEXT_BYTES];
    struct error_line error = {"cannot be opened"};
    struct conflict conflict;
    json_t *json = NULL;

    (void)snprintf(path, sizeof path, "%s/evidence/%s", store->data_dir, name);
    FILE *file = fopen(path, "re");
    if (file == NULL || text_json_read(&json, "JSON", file, FILE_BYTES_MAX, &error) != OK ||
        conflict_read(&conflict, json, network, &error) != OK)
        log_error("evidence: %s is skipped: %s", path, error.text);
    else if (list(store, key, &conflict))
        json_object_set_new(store->saved, key, json_true());
    if (file != NULL) (void)fclose(file);
    json_decref(json);
}

enum status conflict_store_open(struct conflict_store *ret,
                                const char *data_dir,
                                const struct digest *network,
                                struct error_line *error)
{
    char path[PATH_MAX];

    *ret = (struct conflict_store){data_dir, json_array(), json_object()};
    (void)snprintf(path, sizeof path, "%s/evidence", data_dir);
    DIR *directory = opendir(path);
    if (directory == NULL)
        return errno == ENOENT ? OK
                               : error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;)
        if (fnmatch("*.json", entry->d_name, 0) == 0) load(ret, entry->d_name, network);
    (void)closedir(directory);
    return OK;
}

void conflict_store_close(struct conflict_store *store)
{
    json_decref(store->list);
    json_decref(store->saved);
}

static enum status make_directory(const char *data_dir, struct error_line *error)
{
    const int parent = open(data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    enum status status = OK;

    if (parent < 0 || (mkdirat(parent, "evidence", 0755) != 0 && errno != EEXIST) ||
        fsync(parent) != 0)
        status = error_line_set(error, ERR_IO, "%s/evidence: %s", data_dir, strerror(errno));
    if (parent >= 0) (void)close(parent);
    return status;
}

void conflict_store_add(struct conflict_store *store, const struct conflict *conflict)
{
    char path[PATH_MAX], key[KEY_TEXT_BYTES], text[FILE_BYTES_MAX];
    struct error_line error;

    if (!list(store, key, conflict) || json_is_true(json_object_get(store->saved, key))) return;
    json_t *json = conflict_json(conflict);
    size_t len = json_dumpb(json, text, sizeof text, JSON_INDENT(2));
    json_decref(json);
    CHECK(len < sizeof text);
    text[len++] = '\n';
    (void)snprintf(path, sizeof path, "%s/evidence/%s.json", store->data_dir, key);
    if (make_directory(store->data_dir, &error) == OK &&
        file_replace(path, (struct bytes){(const uint8_t *)text, len}, &error) == OK)
        json_object_set_new(store->saved, key, json_true());
    else
        log_error("evidence: %s; save /v1/evidence before this observer stops", error.text);
}
