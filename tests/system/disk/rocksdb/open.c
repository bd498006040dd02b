/* Opening, closing and describing a database. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/system/disk/calls.h"
#include "tests/system/disk/rocksdb/internal.h"

static const char *const only_default[] = {"default"};

/* families_count if there is none. */
static uint32_t find_family(const struct manifest *manifest, const char *name)
{
    uint32_t id = 0;

    while (id < manifest->families_count && strcmp(manifest->families[id], name) != 0)
        id++;
    return id;
}

static void add_family(struct manifest *manifest, const char *name)
{
    CHECK(manifest->families_count < FAMILIES_MAX && strlen(name) < FAMILY_NAME_BYTES_MAX);
    memcpy(manifest->families[manifest->families_count++], name, strlen(name));
}

/* A writer must name every family. */
static char *match_families(rocksdb_t *db, const char *const *names, size_t count)
{
    struct manifest *manifest = &db->manifest;

    for (size_t i = 0; i < count; i++) {
        if (find_family(manifest, names[i]) < manifest->families_count) continue;
        if (db->is_read_only || !db->options.creates_families)
            return storage_error("Invalid argument: Column family not found: %s", names[i]);
        add_family(manifest, names[i]);
    }
    if (db->is_read_only || count == manifest->families_count) return NULL;
    return storage_error("Invalid argument: Column families not opened");
}

static char *load_or_create(rocksdb_t *db)
{
    char *current = storage_error("%s/CURRENT", db->path), *error = NULL;
    const bool exists = disk_stat(current, &(struct stat64){0}) == 0;

    if (db->is_read_only || (exists && !db->options.refuses_existing)) {
        error = storage_read_manifest(&db->manifest, db->path);
        if (error == NULL) error = storage_load(db);
    } else if (exists) {
        error = storage_error("Invalid argument: %s: exists (error_if_exists is true)", db->path);
    } else if (!db->options.creates) {
        error = storage_error("Invalid argument: %s: does not exist (create_if_missing is false)",
                              current);
    }
    free(current);
    return error;
}

static char *open_files(rocksdb_t *db, const char *const *names, size_t count)
{
    char *error = NULL;

    if (!db->is_read_only) {
        (void)disk_make_directory(db->path, 0755);
        error = storage_lock(&db->lock_fd, db->path);
    }
    if (error == NULL) error = load_or_create(db);
    if (error == NULL) error = match_families(db, names, count);
    return error != NULL || db->is_read_only ? error : write_flush(db, false);
}

static rocksdb_t *open_database(const rocksdb_options_t *options,
                                const char *path,
                                bool is_read_only,
                                const char *const *names,
                                size_t count,
                                char **ret_error)
{
    rocksdb_t *db = sim_allocate(sizeof *db);

    db->path = strdup(path);
    db->options = *options;
    db->is_read_only = is_read_only;
    db->lock_fd = db->log_fd = -1;
    add_family(&db->manifest, "default");
    char *error =
        options->is_in_memory ? match_families(db, names, count) : open_files(db, names, count);
    if (error == NULL) return db;
    rocksdb_close(db);
    *ret_error = error;
    return NULL;
}

static rocksdb_t *with_handles(rocksdb_t *db,
                               rocksdb_column_family_handle_t **ret_handles,
                               const char *const *names,
                               int count)
{
    for (int i = 0; db != NULL && i < count; i++) {
        ret_handles[i] = sim_allocate(sizeof *ret_handles[i]);
        ret_handles[i]->id = find_family(&db->manifest, names[i]);
    }
    return db;
}

rocksdb_t *rocksdb_open(const rocksdb_options_t *options, const char *name, char **errptr)
{
    return open_database(options, name, false, only_default, 1, errptr);
}

rocksdb_t *rocksdb_open_with_ttl(const rocksdb_options_t *options,
                                 const char *name,
                                 int ttl,
                                 char **errptr)
{
    rocksdb_t *db = rocksdb_open(options, name, errptr);

    (void)ttl;
    if (db != NULL) db->has_time_suffix = true;
    return db;
}

rocksdb_t *rocksdb_open_for_read_only(const rocksdb_options_t *options,
                                      const char *name,
                                      unsigned char error_if_wal_file_exists,
                                      char **errptr)
{
    CHECK(!error_if_wal_file_exists);
    return open_database(options, name, true, only_default, 1, errptr);
}

rocksdb_t *rocksdb_open_column_families(const rocksdb_options_t *options,
                                        const char *name,
                                        int num_column_families,
                                        const char *const *names,
                                        const rocksdb_options_t *const *family_options,
                                        rocksdb_column_family_handle_t **column_family_handles,
                                        char **errptr)
{
    (void)family_options;
    return with_handles(
        open_database(options, name, false, names, (size_t)num_column_families, errptr),
        column_family_handles, names, num_column_families);
}

rocksdb_t *rocksdb_open_for_read_only_column_families(
    const rocksdb_options_t *options,
    const char *name,
    int num_column_families,
    const char *const *names,
    const rocksdb_options_t *const *family_options,
    rocksdb_column_family_handle_t **column_family_handles,
    unsigned char error_if_wal_file_exists,
    char **errptr)
{
    (void)family_options;
    CHECK(!error_if_wal_file_exists);
    return with_handles(
        open_database(options, name, true, names, (size_t)num_column_families, errptr),
        column_family_handles, names, num_column_families);
}

void rocksdb_column_family_handle_destroy(rocksdb_column_family_handle_t *handle)
{
    free(handle);
}

/* It does not sync the log. */
void rocksdb_close(rocksdb_t *db)
{
    if (db->has_unlogged_writes && db->failure == NULL) free(write_flush(db, false));
    if (db->log_fd >= 0) (void)descriptor_close(db->log_fd);
    if (db->lock_fd >= 0) (void)descriptor_close(db->lock_fd);
    for (size_t family = 0; family < FAMILIES_MAX; family++) {
        rows_free(db->rows[family]);
        rows_free(db->in_tables[family]);
    }
    free(db->memtable.data);
    free(db->failure);
    free(db->path);
    free(db);
}

void rocksdb_destroy_db(const rocksdb_options_t *options, const char *name, char **errptr)
{
    char *error = storage_destroy(name);

    (void)options;
    if (error != NULL) *errptr = error;
}

char **rocksdb_list_column_families(const rocksdb_options_t *options,
                                    const char *name,
                                    size_t *lencf,
                                    char **errptr)
{
    char **names = sim_allocate(FAMILIES_MAX * sizeof *names);
    struct manifest manifest;
    char *error = storage_read_manifest(&manifest, name);

    (void)options;
    if (error != NULL) *errptr = error;
    *lencf = manifest.families_count;
    for (size_t i = 0; i < manifest.families_count; i++)
        names[i] = strdup(manifest.families[i]);
    return names;
}

void rocksdb_list_column_families_destroy(char **list, size_t len)
{
    for (size_t i = 0; i < len; i++)
        free(list[i]);
    free(list);
}

uint64_t rocksdb_get_latest_sequence_number(rocksdb_t *db)
{
    return db->sequence;
}

/* The families share one memtable, which counts as the default family's. */
int rocksdb_property_int_cf(rocksdb_t *db,
                            rocksdb_column_family_handle_t *family,
                            const char *name,
                            uint64_t *out_val)
{
    if (strcmp(name, "rocksdb.background-errors") == 0)
        *out_val = db->has_background_failure;
    else if (strcmp(name, "rocksdb.cur-size-all-mem-tables") == 0)
        *out_val = family == NULL || family->id == 0 ? db->memtable.len : 0;
    else if (strcmp(name, "rocksdb.num-immutable-mem-table") == 0 ||
             strstr(name, "rocksdb.num-running-") == name)
        *out_val = 0;
    else
        sim_fail("the simulated RocksDB has no property %s", name);
    return 0;
}

int rocksdb_property_int(rocksdb_t *db, const char *name, uint64_t *out_val)
{
    return rocksdb_property_int_cf(db, NULL, name, out_val);
}

void rocksdb_free(void *ptr)
{
    free(ptr);
}
