#include "consensus/history/closed_store.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/log.h"

#define RANGE_VERSION        1u
#define RANGE_VERSION_SHARED 2u
#define RANGE_HEAD_BYTES     (1u + 32u)
#define RANGE_BYTES          (RANGE_HEAD_BYTES + NAMESPACES_MAX * 24u + 32u) /* at most */

#define FILES_BYTES          80u /* at most */

#define CERTIFIED_ONLY       "meta/CERTIFIED_ONLY"

/* Readers of old pre-blocks seldom want the same one. */
#define CACHE_BYTES (1u << 20)

static const char *path_of(char ret[PATH_MAX], const struct closed_store *store, const char *name)
{
    snprintf(ret, PATH_MAX, "%s/%s", store->directory, name);
    return ret;
}

struct closed_store *closed_store_new(const char *directory, const struct committee *committee)
{
    struct closed_store *store = calloc(1, sizeof *store);
    char path[PATH_MAX];

    CHECK(store != NULL);
    store->directory = strdup(directory);
    CHECK(store->directory != NULL);
    store->committee = committee;
    store->ends_certified = access(path_of(path, store, CERTIFIED_ONLY), F_OK) == 0;
    return store;
}

void closed_store_free(struct closed_store *store)
{
    closed_store_close(store);
    stored_holes_close(&store->holes);
    free(store->directory);
    free(store);
}

bool closed_store_is_shared(const struct closed_store *store)
{
    for (namespace_t ns = 1; ns < NAMESPACES_MAX; ns++)
        if (tagged_number(store->ranges.of[ns].end) > 1) return true;
    return false;
}

struct ranges closed_store_held(const struct closed_store *store, namespace_t ns)
{
    return ranges_without_holes(store->ranges.of[ns], &store->holes);
}

static size_t encode_range(uint8_t ret[RANGE_BYTES], const struct closed_store *store)
{
    struct writer writer = writer_make(ret, RANGE_BYTES);
    const bool is_shared = closed_store_is_shared(store);
    struct digest checksum;

    writer_u8(&writer, is_shared ? RANGE_VERSION_SHARED : RANGE_VERSION);
    writer_copy(&writer, &store->committee->digest, sizeof(struct digest));
    for (namespace_t ns = 0; ns < (is_shared ? NAMESPACES_MAX : 1); ns++) {
        writer_u64(&writer, store->ranges.of[ns].begin);
        writer_u64(&writer, store->ranges.of[ns].end);
        if (is_shared) writer_u64(&writer, store->chain_bytes[ns]);
    }
    crypto_hash(&checksum, (struct bytes[]){writer_view(&writer)}, 1);
    writer_copy(&writer, &checksum, sizeof checksum);
    return writer.len;
}

bool closed_store_load_range(struct closed_store *store)
{
    uint8_t expected[RANGE_BYTES];
    struct error_line unused;
    struct text_file file;
    char path[PATH_MAX];

    if (text_file_read(&file, path_of(path, store, "meta/RANGE"), RANGE_BYTES, false, &unused) !=
        OK)
        return false;
    struct reader reader = reader_make(file.text, file.len);
    const bool is_shared = reader_u8(&reader) == RANGE_VERSION_SHARED;
    (void)reader_view(&reader, sizeof(struct digest));
    for (namespace_t ns = 0; ns < (is_shared ? NAMESPACES_MAX : 1); ns++) {
        store->ranges.of[ns].begin = reader_u64(&reader);
        store->ranges.of[ns].end = reader_u64(&reader);
        if (is_shared) store->chain_bytes[ns] = reader_u64(&reader);
    }
    const bool is_intact =
        file.len == encode_range(expected, store) && memcmp(file.text, expected, file.len) == 0;
    text_file_free(&file);
    if (!is_intact) store->ranges = (struct chain_ranges){0};
    store->ends_certified |= is_intact;
    return is_intact;
}

static enum status save_certified_only(const struct closed_store *store, struct error_line *error)
{
    char path[PATH_MAX];

    if (access(path_of(path, store, CERTIFIED_ONLY), F_OK) == 0) return OK;
    return file_replace(path, (struct bytes){(const uint8_t *)"", 0}, error);
}

/* So that the next start does not count on the store. Release 0.4.0 recorded a false end only by writing this file. */
static void forget_range(const struct closed_store *store)
{
    struct error_line error;
    char path[PATH_MAX];

    if (store->ends_certified && save_certified_only(store, &error) != OK)
        log_warn("history: %s", error.text);
    (void)unlink(path_of(path, store, "meta/RANGE"));
}

static bool fits_range_file(const struct closed_store *store)
{
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        if (range_size(closed_store_uncertified(store, ns)) > 0) return false;
    return store->holes.count == 0;
}

void closed_store_save_range(const struct closed_store *store)
{
    uint8_t content[RANGE_BYTES];
    struct error_line error;
    char path[PATH_MAX];

    if (!fits_range_file(store)) {
        forget_range(store);
        return;
    }
    const size_t len = encode_range(content, store);
    if (file_replace(path_of(path, store, "meta/RANGE"), (struct bytes){content, len}, &error) !=
        OK)
        log_warn("history: %s", error.text);
}

static size_t format_files(char ret[FILES_BYTES], const struct batch_log_stats *log)
{
    return (size_t)snprintf(ret, FILES_BYTES,
                            "version 1\nsegments %" PRIu64 "\nbytes %" PRIu64 "\n", log->segments,
                            log->bytes);
}

bool closed_store_has_all_files(const char *directory)
{
    char path[PATH_MAX], expected[FILES_BYTES];
    struct error_line unused;
    struct text_file file;

    snprintf(path, sizeof path, "%s/meta/BATCHES", directory);
    if (text_file_read(&file, path, FILES_BYTES, false, &unused) != OK) return false;
    snprintf(path, sizeof path, "%s/batches", directory);
    const struct batch_log_stats log = batch_log_measure(path);
    (void)format_files(expected, &log);
    const bool matches = strcmp(file.text, expected) == 0;
    text_file_free(&file);
    return matches;
}

void closed_store_save_files(const struct closed_store *store)
{
    char path[PATH_MAX], text[FILES_BYTES];
    const struct bytes content = {(uint8_t *)text, format_files(text, &store->whole_log)};
    struct error_line error;

    (void)path_of(path, store, "meta/BATCHES");
    if (store->whole_log.segments == 0)
        (void)unlink(path); /* a new file could have the size of a lost one */
    else if (!closed_store_has_all_files(store->directory) &&
             file_replace(path, content, &error) != OK)
        log_warn("history: %s", error.text);
}

void closed_store_measure(struct closed_store *store)
{
    char path[PATH_MAX];

    store->meta_bytes = store_directory_bytes(path_of(path, store, "meta"));
    store->log_bytes = store_directory_bytes(path_of(path, store, "batches"));
}

static void refresh_range(struct closed_store *store)
{
    const struct chain_ranges before = store->ranges;
    uint8_t key[CORE_KEY_BYTES_MAX];
    struct storage_stats stats;

    storage_get_stats(store->storage, &stats);
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        const struct stored_chain *chain = &stats.chains[ns];
        const uint64_t certified = tagged(
            ns, store_number(storage_store(store->storage), meta_key_of(key, META_CERTIFIED, ns)));

        store->ranges.of[ns] =
            chain->oldest > 0 ? (struct range){chain->oldest, u64_min(chain->newest, certified) + 1}
                              : (struct range){certified + 1, certified + 1};
        store->newest.of[ns] = chain->newest;
        store->chain_bytes[ns] = chain->bytes;
    }
    if (memcmp(&before, &store->ranges,
               closed_store_is_shared(store) ? sizeof before : sizeof before.of[0]) != 0)
        closed_store_save_range(store);
}

enum status closed_store_open(struct closed_store *store, struct error_line *error)
{
    const struct storage_options options = {
        .store = {.directory = store->directory, .committee = store->committee, .of_anybody = true},
        .cache_bytes = CACHE_BYTES,
    };

    _Static_assert(sizeof error->text >= STORE_ERROR_BYTES, "it takes the store's line");
    CHECK(store->storage == NULL);
    const enum status status = storage_open(&store->storage, error->text, &options);
    if (status != OK && status != ERR_IO) forget_range(store);
    if (status != OK) return status;
    if (storage_client_open(&store->client, store->storage, 1) != OK) {
        closed_store_close(store);
        return error_line_set(error, ERR_IO, "%s: no file descriptor left", store->directory);
    }
    stored_holes_copy(&store->holes, storage_holes(store->storage));
    refresh_range(store);
    return OK;
}

void closed_store_close(struct closed_store *store)
{
    struct storage_stats stats = {0};

    if (store->storage == NULL) return;
    if (storage_lost(store->storage) == NULL) storage_get_stats(store->storage, &stats);
    store->whole_log = stats.log;
    storage_close(store->storage);
    closed_store_save_files(store);
    storage_client_close(store->client);
    store->storage = NULL;
    store->client = NULL;
    store->was_read = false;
    closed_store_measure(store);
}

static enum status wait_for_answer(struct rope **ret_subdag, struct storage_client *client)
{
    struct pollfd readable = {.fd = storage_client_fd(client), .events = POLLIN};
    struct storage_request *request;

    while ((request = storage_client_take(client)) == NULL) {
        (void)poll(&readable, 1, -1);
        storage_client_drain_fd(client);
    }
    const enum status status = request->status;
    if (status == OK && ret_subdag != NULL) *ret_subdag = rope_ref(request->subdag);
    storage_request_free(request);
    return status;
}

enum status closed_store_read(struct rope **ret,
                              struct closed_store *store,
                              uint64_t index,
                              bool certified)
{
    store->was_read = true;
    CHECK(storage_submit_export(store->client, index, certified, NULL));
    return wait_for_answer(ret, store->client);
}

enum status closed_store_prune(struct closed_store *store, uint64_t mark)
{
    CHECK(storage_submit_retain(store->client, mark));
    const enum status status = wait_for_answer(NULL, store->client);

    if (status == OK) refresh_range(store);
    return status;
}

enum status closed_store_digest(struct digest *ret,
                                struct closed_store *store,
                                uint64_t index,
                                struct error_line *error)
{
    uint8_t memory[CORE_KEY_BYTES_MAX], *row = NULL;
    const struct bytes key = {memory, key_of_number(memory, index)};
    struct preblock_record record;
    size_t len;
    enum status status = store_get(storage_store(store->storage), &row, &len, TABLE_PREBLOCKS, key);

    if (status == OK) status = preblock_record_open(&record, (struct bytes){row, len});
    if (status == OK) preblock_digest(ret, &record.header);
    free(row);
    if (status == OK) return OK;
    return error_line_set(error, status, "%s: %s", store->directory, status_text(status));
}

enum status closed_store_drop_uncertified(struct closed_store *store, struct error_line *error)
{
    store->ends_certified = true;
    const enum status status = save_certified_only(store, error);

    if (status == OK) closed_store_save_range(store);
    return status;
}

/* Durably. False with errno. */
static bool rename_meta(const struct closed_store *store, const char *name)
{
    char from[PATH_MAX], to[PATH_MAX];
    const int fd = open(store->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd < 0) return false;
    const bool is_done =
        rename(path_of(from, store, "meta"), path_of(to, store, name)) == 0 && fsync(fd) == 0;
    const int cause = errno;
    (void)close(fd);
    errno = cause;
    return is_done;
}

enum status closed_store_set_aside(struct closed_store *store, struct error_line *error)
{
    closed_store_close(store);
    if (rename_meta(store, "meta.forked")) return OK;
    return error_line_set(error, ERR_IO, "%s/meta.forked: %s", store->directory, strerror(errno));
}

static int remove_one(const char *path, const struct stat *found, int kind, struct FTW *place)
{
    (void)found, (void)kind, (void)place;
    return remove(path);
}

/* The first epoch's directory is that of the node, and stays. */
void closed_store_finish_removal(const char *directory)
{
    static const char *const names[] = {"batches", "lock", "meta.deleted"};
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/meta", directory);
    if (access(path, F_OK) == 0) return;
    snprintf(path, sizeof path, "%s/meta.deleted", directory);
    if (access(path, F_OK) != 0) return;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        snprintf(path, sizeof path, "%s/%s", directory, names[i]);
        (void)nftw(path, remove_one, 4, FTW_DEPTH | FTW_PHYS);
    }
    (void)rmdir(directory);
}

void closed_store_remove(struct closed_store *store)
{
    closed_store_close(store);
    if (rename_meta(store, "meta.deleted"))
        closed_store_finish_removal(store->directory);
    else if (errno != ENOENT)
        log_warn("retention: %s: cannot be deleted: %s", store->directory, strerror(errno));
}
