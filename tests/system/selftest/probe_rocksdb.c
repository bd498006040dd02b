/* Random writes, reads, scans and reopenings, then damaged logs and the errors of an open. */
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <rocksdb/c.h>
#include <stdlib.h>
#include <unistd.h>

#include "tests/system/selftest/probe.h"

#define FAMILIES        3
#define STEPS           600
#define VALUE_BYTES_MAX 40000 /* more than a block of the log */

struct key {
    char data[3];
    size_t len;
};

static const char *const names[FAMILIES] = {"default", "one", "two"};
static char path[PATH_MAX / 2];
static char value[VALUE_BYTES_MAX];
static char *error;
static rocksdb_options_t *options;
static rocksdb_readoptions_t *reads;
static rocksdb_writeoptions_t *writes;
static rocksdb_t *db;
static rocksdb_column_family_handle_t *families[FAMILIES];

/* The kind of the error, which is all that programs look at. */
static void show_error(const char *call)
{
    printf("%s: %.*s\n", call, error != NULL ? (int)strcspn(error, ":") : 2, error ? error : "ok");
    rocksdb_free(error);
    error = NULL;
}

static void show_value(char *data, const size_t *len)
{
    if (data != NULL) show_bytes("value", data, *len);
    show_error("get");
    rocksdb_free(data);
}

static struct key draw_key(void)
{
    static const char letters[] = {'\0', 'a', 'b', 'c', '\xff'};
    struct key key = {.len = 1 + draw(sizeof key.data)};

    for (size_t i = 0; i < key.len; i++)
        key.data[i] = letters[draw(sizeof letters)];
    return key;
}

static void draw_range(struct key *ret_from, struct key *ret_before)
{
    do {
        *ret_from = draw_key();
        *ret_before = draw_key();
    } while ((uint8_t)ret_from->data[0] >= (uint8_t)ret_before->data[0]);
}

static size_t draw_value(void)
{
    const size_t len = draw(draw(50) == 0 ? VALUE_BYTES_MAX : 200);

    draw_bytes(value, len);
    return len;
}

static void open_db(bool is_read_only)
{
    const rocksdb_options_t *each[FAMILIES] = {options, options, options};

    db = is_read_only
             ? rocksdb_open_for_read_only_column_families(options, path, FAMILIES, names, each,
                                                          families, 0, &error)
             : rocksdb_open_column_families(options, path, FAMILIES, names, each, families, &error);
    show_error("open");
    if (db != NULL) show("sequence", (long)rocksdb_get_latest_sequence_number(db));
}

static void close_db(void)
{
    for (int i = 0; db != NULL && i < FAMILIES; i++)
        rocksdb_column_family_handle_destroy(families[i]);
    if (db != NULL) rocksdb_close(db);
}

/* ---- rows ------------------------------------------------------------------------------------ */

static void write_batch(void)
{
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    struct key key, before;
    size_t len;

    for (uint32_t count = 1 + draw(8); count > 0; count--) {
        rocksdb_column_family_handle_t *family = families[draw(FAMILIES)];
        const uint32_t kind = draw(40);

        draw_range(&key, &before);
        if (kind == 0)
            rocksdb_writebatch_delete_range_cf(batch, family, key.data, key.len, before.data,
                                               before.len);
        else if (kind < 8)
            rocksdb_writebatch_delete_cf(batch, family, before.data, before.len);
        else
            rocksdb_writebatch_put_cf(batch, family, before.data, before.len, value, draw_value());
    }
    const char *data = rocksdb_writebatch_data(batch, &len);
    show_bytes("batch", data, len);
    rocksdb_write(db, writes, batch, &error);
    show_error("write");
    rocksdb_writebatch_destroy(batch);
}

static void walk(rocksdb_iterator_t *rows, bool ascends)
{
    size_t len;

    for (int i = 0; i < 12 && rocksdb_iter_valid(rows); i++) {
        const char *data = rocksdb_iter_key(rows, &len);

        show_bytes("key", data, len);
        data = rocksdb_iter_value(rows, &len);
        show_bytes("value", data, len);
        (ascends ? rocksdb_iter_next : rocksdb_iter_prev)(rows);
    }
    rocksdb_iter_get_error(rows, &error);
    show_error("scan");
    rocksdb_iter_destroy(rows);
}

/* The iterator must not see the write that follows its creation. */
static void scan(void)
{
    rocksdb_readoptions_t *bounded = rocksdb_readoptions_create();
    const struct key key = draw_key();
    const uint32_t start = draw(4);
    struct key from, before;

    draw_range(&from, &before);
    if (draw(2)) rocksdb_readoptions_set_iterate_lower_bound(bounded, from.data, from.len);
    if (draw(2)) rocksdb_readoptions_set_iterate_upper_bound(bounded, before.data, before.len);
    rocksdb_iterator_t *rows = rocksdb_create_iterator_cf(db, bounded, families[draw(FAMILIES)]);
    write_batch();
    if (start == 0) rocksdb_iter_seek_to_first(rows);
    if (start == 1) rocksdb_iter_seek(rows, key.data, key.len);
    if (start == 2) rocksdb_iter_seek_to_last(rows);
    if (start == 3) rocksdb_iter_seek_for_prev(rows, key.data, key.len);
    walk(rows, start < 2);
    rocksdb_readoptions_destroy(bounded);
}

static void read_through_batch(void)
{
    rocksdb_writebatch_wi_t *held = rocksdb_writebatch_wi_create(0, 1);
    size_t len;

    for (int i = 0; i < 20; i++) {
        struct key key = draw_key();

        if (draw(3) == 0)
            rocksdb_writebatch_wi_delete(held, key.data, key.len);
        else
            rocksdb_writebatch_wi_put(held, key.data, key.len, value, 1 + draw(9));
        key = draw_key();
        show_value(rocksdb_writebatch_wi_get_from_batch_and_db(held, db, reads, key.data, key.len,
                                                               &len, &error),
                   &len);
    }
    rocksdb_iterator_t *rows =
        rocksdb_writebatch_wi_create_iterator_with_base(held, rocksdb_create_iterator(db, reads));
    const bool ascends = draw(2);
    (ascends ? rocksdb_iter_seek_to_first : rocksdb_iter_seek_to_last)(rows);
    walk(rows, ascends);
    rocksdb_write_writebatch_wi(db, writes, held, &error);
    show_error("write");
    rocksdb_writebatch_wi_destroy(held);
}

static void step(void)
{
    const uint32_t kind = draw(200);
    const struct key key = draw_key();
    size_t len;

    show_value(rocksdb_get_cf(db, reads, families[draw(FAMILIES)], key.data, key.len, &len, &error),
               &len);
    if (kind < 2) {
        close_db();
        open_db(true);
        scan();
        close_db();
        open_db(false);
    } else if (kind < 4) {
        rocksdb_compact_range_cf(db, families[draw(FAMILIES)], NULL, 0, NULL, 0);
    } else if (kind < 20) {
        read_through_batch();
    } else {
        scan();
    }
}

/* ---- files ----------------------------------------------------------------------------------- */

static int open_newest_log(void)
{
    DIR *directory = opendir(path);
    char newest[PATH_MAX] = "", candidate[PATH_MAX];

    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        (void)snprintf(candidate, sizeof candidate, "%s/%s", path, entry->d_name);
        if (strstr(entry->d_name, ".log") != NULL && strcmp(candidate, newest) > 0)
            memcpy(newest, candidate, sizeof newest);
    }
    (void)closedir(directory);
    return open(newest, O_RDWR);
}

/* The log has the real bytes, and each mode of recovery makes the same of its damage. */
static void damage_log(void)
{
    static uint8_t log[40 * VALUE_BYTES_MAX];

    rocksdb_destroy_db(options, path, &error);
    show_error("destroy");
    open_db(false);
    for (int i = 0; i < 20; i++)
        write_batch();
    close_db();
    const int fd = open_newest_log();
    const size_t size = (size_t)read(fd, log, sizeof log), at = draw(size);
    const uint32_t damage = draw(4);
    show_bytes("log", log, size);
    printf("damage %u at %zu\n", damage, at);
    if (damage == 0) show("cut", ftruncate(fd, (off_t)at));
    if (damage == 1) show("flip", pwrite(fd, &(uint8_t){log[at] ^ 1}, 1, (off_t)at));
    if (damage == 2) show("zeros", ftruncate(fd, (off_t)at) | ftruncate(fd, (off_t)size));
    if (damage == 3) show("hole", pwrite(fd, (uint8_t[512]){0}, 512, (off_t)(at / 512 * 512)));
    (void)close(fd);
    rocksdb_options_set_wal_recovery_mode(options,
                                          rocksdb_tolerate_corrupted_tail_records_recovery);
    open_db(false);
    close_db();
    rocksdb_options_set_wal_recovery_mode(options, rocksdb_point_in_time_recovery);
    open_db(false);
    close_db();
}

static void open_wrongly(void)
{
    size_t count;

    open_db(false);
    CHECK(rocksdb_open(options, path, &error) == NULL);
    show_error("while it is open");
    close_db();
    CHECK(rocksdb_open(options, path, &error) == NULL);
    show_error("without its families");
    rocksdb_options_set_error_if_exists(options, 1);
    open_db(false);
    rocksdb_destroy_db(options, path, &error);
    show("left behind", access(path, F_OK));
    char **listed = rocksdb_list_column_families(options, path, &count, &error);
    printf("names a missing file: %d\n", strstr(error, "No such file") != NULL);
    show_error("list");
    rocksdb_list_column_families_destroy(listed, count);
    open_db(true);
}

/* Only an open for writing hides the time at the end of a value. */
static void use_time_to_live(void)
{
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    size_t len;

    rocksdb_writebatch_put(batch, "key", 3, "value", 5);
    for (int is_read_only = 0; is_read_only < 2; is_read_only++) {
        db = is_read_only ? rocksdb_open_for_read_only(options, path, 0, &error)
                          : rocksdb_open_with_ttl(options, path, 3600, &error);
        rocksdb_write(db, writes, batch, &error);
        show_error("write");
        rocksdb_pinnableslice_t *found = rocksdb_get_pinned(db, reads, "key", 3, &error);
        (void)rocksdb_pinnableslice_value(found, &len);
        show("length", (long)len);
        rocksdb_pinnableslice_destroy(found);
        rocksdb_close(db);
    }
    rocksdb_writebatch_destroy(batch);
}

void probe_rocksdb(const char *directory)
{
    (void)snprintf(path, sizeof path, "%s/db", directory);
    options = rocksdb_options_create();
    reads = rocksdb_readoptions_create();
    writes = rocksdb_writeoptions_create();
    rocksdb_options_set_create_if_missing(options, 1);
    rocksdb_options_set_create_missing_column_families(options, 1);
    rocksdb_options_set_max_file_opening_threads(options, 1);
    rocksdb_options_set_write_buffer_size(options, 128 * 1024);
    open_db(false);
    for (int i = 0; i < STEPS; i++)
        step();
    close_db();
    rocksdb_options_set_write_buffer_size(options, 64 * 1024 * 1024);
    for (int i = 0; i < 4; i++)
        damage_log();
    open_wrongly();
    use_time_to_live();
}
