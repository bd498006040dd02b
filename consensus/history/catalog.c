#include "consensus/history/catalog.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/file_draft.h"
#include "common/log.h"

struct catalog {
    const char *data_directory;
    char *directory; /* of the run files */
    struct directory_label label;
    bool is_labelled;
    const struct digest *network;

    /* By descending `begin`, which is the order in which they are fetched. They overlap after a repair. */
    struct range *runs;
    size_t runs_count;
    size_t runs_capacity;
    uint64_t runs_bytes[NAMESPACES_MAX];

    struct closed_store *stores;
    uint64_t uses;
    struct chain_marks pruned; /* the marks that were applied last */
};

/* ---- run files ------------------------------------------------------------------------------- */

/* The place of the first run that begins at or below `index`. */
static size_t find_run(const struct catalog *catalog, uint64_t index)
{
    size_t low = 0, high = catalog->runs_count;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (catalog->runs[middle].begin > index)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void insert_run(struct catalog *catalog, size_t place, struct range range)
{
    if (catalog->runs_count == catalog->runs_capacity) {
        catalog->runs_capacity = 2 * catalog->runs_capacity + 16;
        catalog->runs = reallocarray(catalog->runs, catalog->runs_capacity, sizeof range);
        CHECK(catalog->runs != NULL);
    }
    memmove(&catalog->runs[place + 1], &catalog->runs[place],
            (catalog->runs_count++ - place) * sizeof range);
    catalog->runs[place] = range;
    catalog->runs_bytes[tagged_namespace(range.begin)] += run_file_bytes(catalog->directory, range);
}

static int descending(const void *left, const void *right)
{
    const struct range *a = left, *b = right;

    return (a->begin < b->begin) - (a->begin > b->begin);
}

static enum status scan_runs(struct catalog *catalog, struct error_line *error)
{
    DIR *directory = opendir(catalog->directory);
    const struct dirent *entry;
    struct range range;

    if (directory == NULL && (errno == ENOENT || errno == ENOTDIR)) return OK;
    if (directory == NULL)
        return error_line_set(error, ERR_IO, "%s: %s", catalog->directory, strerror(errno));
    while ((entry = readdir(directory)) != NULL)
        if (run_file_range(&range, entry->d_name)) insert_run(catalog, catalog->runs_count, range);
    (void)closedir(directory);
    if (catalog->runs_count > 0)
        qsort(catalog->runs, catalog->runs_count, sizeof range, descending);
    const enum status status = directory_label_check(&catalog->label, error);
    return status == ERR_NOT_FOUND ? OK : status;
}

void catalog_delete_drafts(const struct catalog *catalog)
{
    DIR *directory = opendir(catalog->directory);
    char path[PATH_MAX];

    if (directory == NULL) return;
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        if (strstr(entry->d_name, FILE_DRAFT_SUFFIX) == NULL) continue;
        (void)snprintf(path, sizeof path, "%s/%s", catalog->directory, entry->d_name);
        (void)file_draft_delete_abandoned(path);
    }
    (void)closedir(directory);
}

void catalog_list_runs(const struct catalog *catalog, struct ranges *held)
{
    for (size_t i = 0; i < catalog->runs_count; i++)
        ranges_add(&held[tagged_namespace(catalog->runs[i].begin)], catalog->runs[i]);
}

void catalog_list_truncated(const struct catalog *catalog, struct ranges *damaged)
{
    bool *is_truncated = calloc(catalog->runs_count + 1, sizeof *is_truncated);

    CHECK(is_truncated != NULL);
    for (size_t i = 0; i < catalog->runs_count; i++) {
        is_truncated[i] = run_file_is_truncated(catalog->directory, catalog->runs[i]);
        if (is_truncated[i])
            ranges_add(&damaged[tagged_namespace(catalog->runs[i].begin)], catalog->runs[i]);
    }
    for (size_t i = 0; i < catalog->runs_count; i++)
        if (!is_truncated[i])
            ranges_remove(&damaged[tagged_namespace(catalog->runs[i].begin)], catalog->runs[i]);
    free(is_truncated);
}

struct range catalog_run_of(const struct catalog *catalog, uint64_t index)
{
    for (size_t i = find_run(catalog, index);
         i < catalog->runs_count && catalog->runs[i].begin + RUN_ITEMS_MAX > index; i++)
        if (range_has(catalog->runs[i], index)) return catalog->runs[i];
    return (struct range){0};
}

static enum status make_directory(struct catalog *catalog, struct error_line *error)
{
    const bool exists = mkdir(catalog->directory, 0700) != 0 && errno == EEXIST;

    if (exists && catalog->is_labelled) return OK;
    enum status status = directory_label_write(&catalog->label, error);
    if (status != OK) return status;
    const int parent = open(catalog->data_directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (parent < 0 || fsync(parent) != 0)
        status = error_line_set(error, ERR_IO, "%s: %s", catalog->data_directory, strerror(errno));
    if (parent >= 0) (void)close(parent);
    catalog->is_labelled = status == OK;
    return status;
}

enum status catalog_add_run(struct catalog *catalog,
                            const struct run *run,
                            struct error_line *error)
{
    const size_t place = find_run(catalog, run->range.begin);
    enum status status = make_directory(catalog, error);

    if (status == OK) status = run_file_write(catalog->directory, catalog->network, run, error);
    if (status != OK) return status;
    for (size_t i = place; i < catalog->runs_count && catalog->runs[i].begin == run->range.begin;
         i++)
        if (catalog->runs[i].end == run->range.end) return OK; /* it replaces a damaged file */
    insert_run(catalog, place, run->range);
    return OK;
}

/* Of the runs from the place `first` on, forgets those whose last pre-block is in `lasts`. */
static void drop_runs(struct catalog *catalog,
                      size_t first,
                      struct range lasts,
                      void (*dispose)(const char *directory, struct range range))
{
    size_t kept = first;

    for (size_t i = kept; i < catalog->runs_count; i++) {
        const struct range range = catalog->runs[i];

        if (!range_has(lasts, range.end - 1)) {
            catalog->runs[kept++] = range;
            continue;
        }
        catalog->runs_bytes[tagged_namespace(range.begin)] =
            u64_minus(catalog->runs_bytes[tagged_namespace(range.begin)],
                      run_file_bytes(catalog->directory, range));
        dispose(catalog->directory, range);
    }
    catalog->runs_count = kept;
}

void catalog_drop_runs_above(struct catalog *catalog, uint64_t index)
{
    drop_runs(catalog, 0, (struct range){index + 1, UINT64_MAX}, run_file_set_aside);
}

/* ---- closed stores --------------------------------------------------------------------------- */

void catalog_take_store(struct catalog *catalog, struct closed_store *store)
{
    closed_store_measure(store);
    store->next = catalog->stores;
    catalog->stores = store;
}

static enum status use_store(struct catalog *catalog,
                             struct closed_store *store,
                             struct error_line *error)
{
    struct closed_store *least_recent = NULL;
    uint32_t open = 0;

    store->used = ++catalog->uses;
    store->idle_turns = 0;
    if (store->storage != NULL) return OK;
    for (struct closed_store *other = catalog->stores; other != NULL; other = other->next) {
        if (other->storage == NULL) continue;
        if (open++ == 0 || other->used < least_recent->used) least_recent = other;
    }
    if (open == CATALOG_OPEN_MAX) closed_store_close(least_recent);
    return closed_store_open(store, error);
}

static bool holds(const struct catalog *catalog, uint64_t index)
{
    for (const struct closed_store *store = catalog->stores; store != NULL; store = store->next)
        if (closed_store_has(store, index)) return true;
    return range_size(catalog_run_of(catalog, index)) > 0;
}

/* Whether a fork check fails, if reading the pre-block below the run gave `status`. Nothing checks again once a new run is
 * stored, so an I/O error must not pass for agreement. A run that only replaces unreadable pre-blocks is exempt, because the one
 * below is often unreadable too. */
static enum status fork_check_status(const struct catalog *catalog,
                                     const struct run *run,
                                     enum status status)
{
    for (uint64_t index = run->range.begin; index < run->range.end && status == ERR_IO; index++)
        if (!holds(catalog, index)) return ERR_IO;
    return OK;
}

/* Sets aside the run file that has another pre-block just below the run. `ret` gets its range, or an empty one. */
static enum status drop_forked_run(struct range *ret,
                                   struct catalog *catalog,
                                   const struct run *run,
                                   struct error_line *error)
{
    const uint64_t index = run->range.begin - 1;
    const struct range range = catalog_run_of(catalog, index);
    struct digest digest;
    struct rope *subdag;

    *ret = (struct range){0};
    if (range_size(range) == 0) return OK;
    const enum status status =
        run_file_read(&subdag, catalog->directory, catalog->network, range, index, true, error);
    if (status != OK) return fork_check_status(catalog, run, status);
    const struct preblock header = run_item_header(subdag);
    rope_unref(subdag);
    preblock_digest(&digest, &header);
    if (digest_equal(&digest, &run->previous)) return OK;
    log_error(
        "history: pre-block %s is not on the certified chain; its run file is kept as .forked",
        index_text(index).text);
    drop_runs(catalog, find_run(catalog, index), (struct range){range.end - 1, range.end},
              run_file_set_aside);
    *ret = range;
    return OK;
}

/* Whether the store, if there is one, has another pre-block just below the run. */
static enum status find_fork(bool *ret,
                             struct catalog *catalog,
                             struct closed_store *store,
                             const struct run *run,
                             struct error_line *error)
{
    enum status status = store == NULL ? ERR_NOT_FOUND : use_store(catalog, store, error);
    struct digest digest;

    if (status == OK) status = closed_store_digest(&digest, store, run->range.begin - 1, error);
    *ret = status == OK && !digest_equal(&digest, &run->previous);
    return fork_check_status(catalog, run, status);
}

/* The store's certified pre-blocks may still be true, so they stay. */
static enum status drop_forked_end(struct catalog *catalog,
                                   const struct run *run,
                                   struct chain_ranges *ret_lost,
                                   struct error_line *error)
{
    const uint64_t below = run->range.begin - 1;
    struct closed_store *store = catalog->stores;
    bool is_forked;

    while (store != NULL &&
           !range_has(closed_store_uncertified(store, tagged_namespace(below)), below))
        store = store->next;
    if (find_fork(&is_forked, catalog, store, run, error) != OK) return ERR_IO;
    if (!is_forked) return OK;
    log_error(
        "history: %s: pre-block %s is not on the certified chain; only certified ones are served",
        store->directory, index_text(below).text);
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        ret_lost->of[ns] = (struct range){store->ranges.of[ns].end, store->ranges.of[ns].end};
    return closed_store_drop_uncertified(store, error);
}

enum status catalog_drop_fork(struct catalog *catalog,
                              const struct run *run,
                              struct chain_ranges *ret_lost,
                              struct error_line *error)
{
    const uint64_t below = run->range.begin - 1;
    const namespace_t ns = tagged_namespace(below);
    struct closed_store **link = &catalog->stores, *store;
    struct range copied;
    bool is_forked;

    if (drop_forked_run(&copied, catalog, run, error) != OK) return ERR_IO;
    ret_lost->of[ns] = copied;
    if (range_size(copied) == 0 && drop_forked_end(catalog, run, ret_lost, error) != OK)
        return ERR_IO;
    while ((store = *link) != NULL && !closed_store_has(store, below))
        link = &store->next;
    if (find_fork(&is_forked, catalog, store, run, error) != OK) return ERR_IO;
    if (!is_forked) return OK;
    log_error(
        "history: %s: pre-block %s is not on the certified chain; the store is kept as meta.forked",
        store->directory, index_text(below).text);
    const enum status status = closed_store_set_aside(store, error);
    *ret_lost = store->ranges;
    if (range_size(copied) > 0)
        ret_lost->of[ns].begin = u64_min(ret_lost->of[ns].begin, copied.begin);
    *link = store->next;
    closed_store_free(store);
    return status;
}

static void prune_store(struct catalog *catalog, struct closed_store *store, uint64_t mark)
{
    struct error_line error = {"a write failed"};

    if (use_store(catalog, store, &error) != OK || closed_store_prune(store, mark) != OK)
        log_warn("retention: the store of epoch %" PRIu64 " cannot be pruned: %s",
                 store->committee->epoch, error.text);
}

/* The pre-blocks of a namespace for which the store is still needed. */
static struct range retained(const struct catalog *catalog,
                             const struct closed_store *store,
                             namespace_t ns)
{
    struct range range = store->ranges.of[ns], run;

    range.begin = stored_holes_skip(&store->holes, u64_max(range.begin, catalog->pruned.of[ns]));
    while (range_size(range) > 0 && closed_store_is_shared(store) &&
           range_size(run = catalog_run_of(catalog, range.begin)) > 0)
        range.begin = stored_holes_skip(&store->holes, run.end);
    return range;
}

/* An estimate, because a store cannot prune its last rounds. */
static uint64_t retained_bytes(const struct catalog *catalog,
                               const struct closed_store *store,
                               namespace_t ns)
{
    const uint64_t count = range_size(retained(catalog, store, ns));

    if (count == 0) return 0;
    if (!closed_store_is_shared(store)) return store->log_bytes;
    return store->chain_bytes[ns] / range_size(store->ranges.of[ns]) * count;
}

/* A fetch goes backward, so it replaces the first of them last. */
static bool retains_uncertified(const struct catalog *catalog, const struct closed_store *store)
{
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        const struct range range = closed_store_uncertified(store, ns);
        const uint64_t first = u64_max(range.begin, catalog->pruned.of[ns]);

        if (first < range.end && range_size(catalog_run_of(catalog, first)) == 0) return true;
    }
    return false;
}

/* Of a store whose certified pre-blocks are all pruned or in run files. */
static void trim_store(struct catalog *catalog, struct closed_store *store)
{
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        if (range_size(store->ranges.of[ns]) > 0)
            prune_store(catalog, store, store->ranges.of[ns].end);
    store->is_trimmed = true;
}

/* A store without any pre-block stays until the node prunes. */
static bool is_needed(const struct catalog *catalog, const struct closed_store *store)
{
    bool is_spent = false;

    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        if (range_size(retained(catalog, store, ns)) > 0) return true;
        is_spent |=
            tagged_number(catalog->pruned.of[ns]) > 1 || range_size(store->ranges.of[ns]) > 0;
    }
    return !is_spent;
}

struct chain_ranges catalog_movable(const struct catalog *catalog)
{
    for (const struct closed_store *store = catalog->stores; store != NULL; store = store->next) {
        struct chain_ranges ranges;
        uint64_t bytes = 0;
        bool has_any = false;

        for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
            ranges.of[ns] = retained(catalog, store, ns);
            ranges.of[ns].end =
                u64_min(ranges.of[ns].end, stored_holes_next(&store->holes, ranges.of[ns].begin));
            bytes += retained_bytes(catalog, store, ns);
            has_any |= range_size(ranges.of[ns]) > 0;
        }
        if (has_any && closed_store_is_shared(store) &&
            2 * bytes < store->log_bytes + store->meta_bytes)
            return ranges;
    }
    return (struct chain_ranges){0};
}

void catalog_turn(struct catalog *catalog, const struct chain_marks *marks)
{
    const struct chain_marks before = catalog->pruned;

    catalog->pruned = *marks;
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        if (tagged_number(marks->of[ns]) > 1)
            drop_runs(catalog, find_run(catalog, marks->of[ns]),
                      (struct range){tagged(ns, 0), marks->of[ns]}, run_file_remove);
    for (struct closed_store **link = &catalog->stores, *store; (store = *link) != NULL;) {
        const bool is_spent = !is_needed(catalog, store);

        if (is_spent && !retains_uncertified(catalog, store)) {
            *link = store->next;
            closed_store_remove(store);
            log_info("retention: the store of epoch %" PRIu64 " is deleted",
                     store->committee->epoch);
            closed_store_free(store);
            continue;
        }
        for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
            const struct range range = store->ranges.of[ns];

            if (u64_min(marks->of[ns], range.end) > u64_max(range.begin, before.of[ns]))
                prune_store(catalog, store, marks->of[ns]);
        }
        if (is_spent && !store->is_trimmed) trim_store(catalog, store);
        if (store->storage != NULL) closed_store_measure(store);
        if (++store->idle_turns > (store->was_read ? CATALOG_READ_TURNS : CATALOG_IDLE_TURNS))
            closed_store_close(store);
        link = &store->next;
    }
}

/* ---- both ------------------------------------------------------------------------------------ */

struct rope *catalog_read(struct catalog *catalog,
                          uint64_t index,
                          bool certified,
                          struct range *ret_damaged,
                          struct error_line *error)
{
    const bool may_be_uncertified = !certified && range_size(catalog_run_of(catalog, index)) == 0;
    struct rope *subdag = NULL;

    *ret_damaged = (struct range){index, index + 1};
    (void)error_line_set(error, ERR_MISSING, "no store has it");
    for (size_t i = find_run(catalog, index);
         i < catalog->runs_count && catalog->runs[i].begin + RUN_ITEMS_MAX > index; i++) {
        if (!range_has(catalog->runs[i], index)) continue;
        const enum status status = run_file_read(&subdag, catalog->directory, catalog->network,
                                                 catalog->runs[i], index, certified, error);
        if (status == OK) return subdag;
        if (status == ERR_NOT_FOUND) *ret_damaged = catalog->runs[i];
    }
    for (struct closed_store *store = catalog->stores; store != NULL; store = store->next) {
        const struct range rest = closed_store_uncertified(store, tagged_namespace(index));

        if (!closed_store_has(store, index) && !(may_be_uncertified && range_has(rest, index)))
            continue;
        enum status status = use_store(catalog, store, error);

        /* ERR_IO may pass, as a lack of descriptors does. It is no reason to fetch a whole epoch. */
        if (status != OK && status != ERR_IO)
            *ret_damaged = store->ranges.of[tagged_namespace(index)];
        if (status != OK) continue;
        status = closed_store_read(&subdag, store, index, certified);
        if (status == OK) return subdag;
        (void)error_line_set(error, status, "%s: %s", store->directory, status_text(status));
    }
    return NULL;
}

struct catalog_bytes catalog_bytes(const struct catalog *catalog)
{
    struct catalog_bytes bytes = {0};

    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        bytes.of[ns] = catalog->runs_bytes[ns];
        bytes.log += bytes.of[ns];
    }

    for (const struct closed_store *store = catalog->stores; store != NULL; store = store->next) {
        bytes.meta += store->meta_bytes;
        bytes.log += store->log_bytes;
        for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
            bytes.of[ns] += retained_bytes(catalog, store, ns);
    }
    return bytes;
}

enum status catalog_open(struct catalog **ret,
                         const char *data_directory,
                         const struct lineage *lineage,
                         struct error_line *error)
{
    struct catalog *catalog = calloc(1, sizeof *catalog);

    CHECK(catalog != NULL);
    catalog->data_directory = data_directory;
    CHECK(asprintf(&catalog->directory, "%s/history", data_directory) > 0);
    catalog->label = (struct directory_label){.directory = catalog->directory,
                                              .kind = "history",
                                              .version = RUN_FILE_VERSION,
                                              .lineage = lineage};
    catalog->network = &lineage_first(lineage)->digest;
    const enum status status = scan_runs(catalog, error);
    if (status == OK)
        *ret = catalog;
    else
        catalog_close(catalog);
    return status;
}

void catalog_close(struct catalog *catalog)
{
    if (catalog == NULL) return;
    for (struct closed_store *store; (store = catalog->stores) != NULL; closed_store_free(store))
        catalog->stores = store->next;
    free(catalog->runs);
    free(catalog->directory);
    free(catalog);
}
