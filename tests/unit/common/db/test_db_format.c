/* Goal: every database of DSN has one format, whichever RocksDB the build has, and one of a newer format is refused and left as
 * it is. Method: each owner opens a real directory, and the test reads or changes its files. golden/rocksdb_11 has two databases
 * that RocksDB 11.8 wrote: `pinned` by `test_db_format DIRECTORY`, and `default` with the same rows in that RocksDB's own format. */
#include <glob.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "common/db/db.h"
#include "consensus/store/meta.h"
#include "consensus/store/meta_tail.h"
#include "observer/archive/archive.h"
#include "sequencer/ahead/state_store.h"
#include "sequencer/calls/spent_log.h"
#include "sequencer/feeder/page_index.h"
#include "sequencer/outcomes/store.h"
#include "tests/unit/consensus/store/storage_world.h"

#define FAMILIES_MAX 32u
#define SAMPLE_ROWS  90u

static struct bytes text(const char *string)
{
    return (struct bytes){(const uint8_t *)string, strlen(string)};
}

/* ---- the owners, each of which opens world/meta and closes it again --------------------------- */

static enum status open_member_as(struct world *world,
                                  enum store_mode mode,
                                  struct error_line *error)
{
    const struct store_options options = world_store_options(world, mode);
    struct store *store = NULL;
    const enum status status = store_open(&store, error->text, &options);

    store_close(store);
    return status;
}

static enum status open_member(struct world *world, struct error_line *error)
{
    const enum status status = open_member_as(world, STORE_EXISTING, error);

    return status == ERR_NOT_FOUND ? open_member_as(world, STORE_INIT, error) : status;
}

static enum status open_archive(struct world *world, struct error_line *error)
{
    const struct archive_options options = {.directory = world_path(world, "meta")};
    struct archive *archive = NULL;
    const enum status status = archive_open(&archive, &options, error);

    archive_close(archive);
    return status;
}

static enum status open_page_index(struct world *world, struct error_line *error)
{
    struct page_index *index = NULL;
    const enum status status = page_index_open(&index, world_path(world, "meta"), NULL, error);

    page_index_close(index);
    return status;
}

static enum status open_state(struct world *world, struct error_line *error)
{
    struct state_store *store = state_store_new(world_path(world, "meta"));
    struct saved_state saved;
    const enum status status = state_store_load(store, &saved, error);

    state_store_close(store);
    return status;
}

static enum status open_spent_log(struct world *world, struct error_line *error)
{
    struct spent_log *log = NULL;
    const enum status status = spent_log_open(&log, world_path(world, "meta"), NULL, error);

    spent_log_close(log);
    return status;
}

static enum status open_outcomes(struct world *world, struct error_line *error)
{
    struct outcome_store *store = NULL;
    struct outcome_header header;
    const enum status status =
        outcome_store_open(&store, &header, world_path(world, "meta"), NULL, error);

    outcome_store_close(store);
    return status;
}

/* Owners replace a store after ERR_CORRUPT, and a program exits with 2 after ERR_CONFIG. */
static const struct owner {
    enum status (*open)(struct world *world, struct error_line *error);
    enum status refusal;
} owners[] = {
    {open_member, ERR_VERSION}, {open_archive, ERR_CONFIG},    {open_page_index, ERR_CONFIG},
    {open_state, ERR_VERSION},  {open_spent_log, ERR_VERSION}, {open_outcomes, ERR_VERSION},
};
#define OWNERS (sizeof owners / sizeof owners[0])

/* ---- files ----------------------------------------------------------------------------------- */

static glob_t files_of(const char *directory, const char *pattern)
{
    char path[PATH_MAX];
    glob_t found;

    (void)snprintf(path, sizeof path, "%s/%s", directory, pattern);
    assert_int_equal(glob(path, 0, NULL, &found), 0);
    return found;
}

static struct digest digest_of_files(const char *directory)
{
    glob_t files = files_of(directory, "*");
    struct digest sum = {0};

    for (size_t i = 0; i < files.gl_pathc; i++) {
        struct digest parts[3] = {sum};
        size_t len;
        uint8_t *data = world_read_file(files.gl_pathv[i], &len);

        crypto_hash_one(&parts[1], files.gl_pathv[i], strlen(files.gl_pathv[i]));
        crypto_hash_one(&parts[2], data, len);
        crypto_hash_one(&sum, parts, sizeof parts);
        free(data);
    }
    globfree(&files);
    return sum;
}

static struct world *world_with_golden(const char *name)
{
    struct world *world = world_open();
    glob_t files = files_of(GOLDEN "/rocksdb_11", name);

    assert_int_equal(mkdir(world_path(world, "meta"), 0700), 0);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        char path[PATH_MAX];
        size_t len;
        uint8_t *data = world_read_file(files.gl_pathv[i], &len);

        (void)snprintf(path, sizeof path, "%s/meta%s", world->directory,
                       strrchr(files.gl_pathv[i], '/'));
        world_write_file(path, data, len);
        free(data);
    }
    globfree(&files);
    return world;
}

/* The owner's database, with a table that the owner wrote in each family: it finds a deletion in its log. */
static struct world *world_with_tables(const struct owner *owner)
{
    struct world *world = world_open();
    rocksdb_options_t *options = db_options_new();
    rocksdb_writeoptions_t *writes = rocksdb_writeoptions_create();
    const rocksdb_options_t *each[FAMILIES_MAX];
    rocksdb_column_family_handle_t *families[FAMILIES_MAX];
    struct error_line error;
    char *reason = NULL;
    size_t count;

    assert_int_equal(owner->open(world, &error), OK);
    assert_int_equal(owner->open(world, &error),
                     OK); /* so that the open below has nothing to flush */
    char **names =
        rocksdb_list_column_families(options, world_path(world, "meta"), &count, &reason);
    for (size_t i = 0; i < FAMILIES_MAX; i++)
        each[i] = options;
    db_options_take_tables(options, rocksdb_block_based_options_create());
    rocksdb_t *db =
        rocksdb_open_column_families(options, world_path(world, "meta"), (int)count,
                                     (const char *const *)names, each, families, &reason);
    assert_null(reason);
    for (size_t i = 0; i < count; i++) {
        rocksdb_delete_cf(db, writes, families[i], "none", 4, &reason);
        rocksdb_column_family_handle_destroy(families[i]);
    }
    rocksdb_close(db);
    rocksdb_list_column_families_destroy(names, count);
    rocksdb_writeoptions_destroy(writes);
    rocksdb_options_destroy(options);
    assert_int_equal(owner->open(world, &error), OK);
    return world;
}

/* Offsets in a table's footer. */
enum { FOOTER_BODY = 1, FOOTER_FORMAT = 41, FOOTER_BYTES = 53 };

/* A second call with the same arguments undoes it. */
static void flip_footer(const struct world *world, size_t offset, uint8_t bits)
{
    char *path = world_newest_file(world, ".sst");
    size_t len;
    uint8_t *data = world_read_file(path, &len);

    data[len - FOOTER_BYTES + offset] ^= bits;
    world_write_file(path, data, len);
    free(data);
    free(path);
}

/* Appends a record with a valid checksum to a log or a manifest that is shorter than a block. */
static void append_record(const char *path, uint8_t type, struct bytes record)
{
    uint8_t piece[64] = {[4] = (uint8_t)record.len, [6] = type};
    struct writer writer = writer_make(piece, 4);
    uint32_t crc = UINT32_MAX;
    FILE *file = fopen(path, "ab");

    memcpy(piece + 7, record.data, record.len);
    for (size_t i = 6; i < 7 + record.len; i++) {
        crc ^= piece[i];
        for (int bit = 0; bit < 8; bit++)
            crc = crc >> 1 ^ (crc & 1 ? 0x82f63b78u : 0);
    }
    writer_u32(&writer, (~crc >> 15 | ~crc << 17) + 0xa282ead8u);
    assert_int_equal(fwrite(piece, 7 + record.len, 1, file), 1);
    assert_int_equal(fclose(file), 0);
}

static void is_refused(const struct owner *owner, struct world *world, const char *feature)
{
    const struct digest before = digest_of_files(world_path(world, "meta"));
    struct error_line error;

    assert_int_equal(owner->open(world, &error), owner->refusal);
    assert_non_null(strstr(error.text, "/meta: written by a newer RocksDB"));
    assert_non_null(strstr(error.text, feature));
    assert_non_null(strstr(error.text, "run the build that wrote it (last opened with RocksDB "));
    assert_null(strcasestr(error.text, "corrupt"));
    const struct digest after = digest_of_files(world_path(world, "meta"));
    assert_true(digest_equal(&before, &after));
}

static void is_kept(const struct owner *owner, struct world *world, const char *feature)
{
    struct error_line error;

    assert_int_equal(db_destroy(world_path(world, "meta"), &error), ERR_VERSION);
    assert_int_equal(open_member_as(world, STORE_REJOIN, &error), ERR_VERSION);
    is_refused(owner, world, feature);
}

/* ---- the sample ------------------------------------------------------------------------------ */

static void tune_sample(void *context,
                        rocksdb_options_t *options,
                        rocksdb_block_based_table_options_t *tables,
                        uint32_t family)
{
    (void)context;
    rocksdb_block_based_options_set_filter_policy(tables,
                                                  rocksdb_filterpolicy_create_bloom_full(10));
    rocksdb_options_set_enable_blob_files(options, family == 1);
}

static struct db *sample_new(const char *directory)
{
    return db_new(&(struct db_options){
        .directory = directory, .families = {[1] = "blobs"}, .tune = tune_sample});
}

static struct bytes sample_key(char key[8], unsigned row)
{
    (void)snprintf(key, 8, "row %02u", row % 100);
    return text(key);
}

/* A third of the rows is compacted, a third flushed, and a third only in the log. The first 10 are deleted. */
static void write_sample(const char *directory)
{
    struct db *db = sample_new(directory);
    struct error_line error;
    char key[8];

    CHECK(db_open(db, &error) == OK);
    for (unsigned row = 0; row < SAMPLE_ROWS; row++) {
        for (uint32_t family = 0; family < 2; family++) {
            db_put(db, family, sample_key(key, row), sample_key(key, row));
            if (row >= 20 && row < 30) db_delete(db, family, sample_key(key, row - 20));
            CHECK(db_commit(db));
            if (row == 15 || row == 59) db_flush(db, family, true);
            if (row == 29) db_compact(db, family, text("a"), text("z"));
        }
    }
    db_free(db);
}

static void has_sample(const char *directory)
{
    struct db *db = sample_new(directory);
    struct error_line error;
    char key[8];

    assert_int_equal(db_open(db, &error), OK);
    for (unsigned i = 0; i < 2 * SAMPLE_ROWS; i++) {
        const struct bytes value = db_get(db, i % 2, sample_key(key, i / 2));

        assert_int_equal(value.len, i / 2 < 10 ? 0 : strlen(key));
        if (value.len > 0) assert_memory_equal(value.data, key, value.len);
    }
    assert_false(db_read_failed(db));
    db_free(db);
}

/* As 100 * major + minor, from a database that it creates. */
static unsigned long version_of_rocksdb(const char *directory)
{
    char *rest;
    size_t len;

    write_sample(directory);
    glob_t options = files_of(directory, "OPTIONS-*");
    char *data = (char *)world_read_file(options.gl_pathv[0], &len);
    data[len - 1] = '\0';
    const unsigned long major =
        strtoul(strchr(strstr(data, "rocksdb_version="), '=') + 1, &rest, 10);
    const unsigned long minor = strtoul(rest + 1, NULL, 10);
    free(data);
    globfree(&options);
    return 100 * major + minor;
}

/* ---- tests ----------------------------------------------------------------------------------- */

static void every_owner_writes_the_format_of_rocksdb_7_8(void **state)
{
    (void)state;
    static const char *const pinned[] = {" format_version=5\n",
                                         " checksum=kXXH3\n",
                                         " compression=kNoCompression\n",
                                         " blob_compression_type=kNoCompression\n",
                                         " wal_compression=kNoCompression\n",
                                         " recycle_log_file_num=0\n",
                                         " track_and_verify_wals_in_manifest=false\n",
                                         " index_type=kBinarySearch\n"};
    /* No call of RocksDB 7.8 sets these, so this notices if a later RocksDB turns them on. */
    static const char *const newer[] = {" track_and_verify_wals=true",
                                        " separate_key_value_in_data_block=true",
                                        " uniform_cv_threshold=0"};

    for (size_t i = 0; i < OWNERS; i++) {
        struct world *world = world_with_tables(&owners[i]);
        glob_t tables = files_of(world_path(world, "meta"), "*.sst");
        glob_t options = files_of(world_path(world, "meta"), "OPTIONS-*");
        size_t len;

        for (size_t t = 0; t < tables.gl_pathc; t++) {
            uint8_t *data = world_read_file(tables.gl_pathv[t], &len);

            assert_memory_equal(data + len - 12, "\5\0\0\0", 4);
            free(data);
        }
        uint8_t *data = world_read_file(options.gl_pathv[options.gl_pathc - 1], &len);
        for (size_t o = 0; o < sizeof pinned / sizeof pinned[0]; o++)
            assert_non_null(memmem(data, len, pinned[o], strlen(pinned[o])));
        for (size_t o = 0; o < sizeof newer / sizeof newer[0]; o++)
            assert_null(memmem(data, len, newer[o], strlen(newer[o])));
        free(data);
        globfree(&options);
        globfree(&tables);
        world_close(world);
    }
}

static void what_a_build_with_rocksdb_11_wrote_opens_whole(void **state)
{
    (void)state;
    struct world *world = world_with_golden("pinned/*");
    char name[STORE_TAIL_NAME_BYTES];

    assert_false(store_tail_is_missing(world_path(world, "meta")));
    assert_true(store_tail_check(world_path(world, "meta"), name));
    has_sample(world_path(world, "meta"));
    write_sample(world_path(world, "own"));
    has_sample(world_path(world, "own"));
    world_close(world);
}

static void the_default_format_of_rocksdb_11_opens_or_is_kept(void **state)
{
    (void)state;
    struct world *world = world_with_golden("default/*");
    struct error_line error;

    if (version_of_rocksdb(world_path(world, "own")) >=
        1004) { /* the first that reads format_version 7 */
        has_sample(world_path(world, "meta"));
    } else {
        for (size_t i = 0; i < OWNERS; i++)
            is_kept(&owners[i], world, "table format_version 7");
        assert_int_equal(db_check_format(world_path(world, "meta"), &error), ERR_VERSION);
        assert_non_null(strstr(error.text, "RocksDB 11.8)"));
    }
    world_close(world);
}

static void a_table_of_a_future_format_is_kept(void **state)
{
    (void)state;
    for (size_t i = 0; i < OWNERS; i++) {
        struct world *world = world_with_tables(&owners[i]);
        struct error_line error;

        flip_footer(world, FOOTER_BODY, 1);
        flip_footer(world, FOOTER_FORMAT, 5 ^ 99);
        is_kept(&owners[i], world, "table format_version 99");
        flip_footer(world, FOOTER_FORMAT + 2, 1); /* damage */
        assert_int_equal(db_check_format(world_path(world, "meta"), &error), OK);
        flip_footer(world, FOOTER_FORMAT + 2, 1);
        flip_footer(world, FOOTER_FORMAT, 5 ^ 99);
        flip_footer(world, FOOTER_BODY, 1);
        assert_int_equal(owners[i].open(world, &error), OK);
        world_close(world);
    }
}

static void a_damaged_footer_is_no_future_format(void **state)
{
    (void)state;
    for (size_t offset = 0; offset < FOOTER_BYTES; offset++) {
        struct world *world = world_open();
        struct error_line error;

        write_sample(world_path(world, "meta"));
        flip_footer(world, offset, 0x55);
        struct db *db = sample_new(world_path(world, "meta"));
        assert_int_equal(db_check_format(world_path(world, "meta"), &error), OK);
        assert_int_not_equal(db_open(db, &error), ERR_VERSION);
        db_free(db);
        world_close(world);
    }
}

static void a_manifest_of_a_future_format_is_kept(void **state)
{
    (void)state;
    for (size_t i = 0; i < OWNERS; i++) {
        struct world *world = world_with_tables(&owners[i]);
        glob_t manifests = files_of(world_path(world, "meta"), "MANIFEST-*");

        append_record(manifests.gl_pathv[manifests.gl_pathc - 1], 1, text("\x63 a tag to come"));
        is_kept(&owners[i], world, "a record of its manifest");
        globfree(&manifests);
        world_close(world);
    }
}

static void a_members_log_of_a_future_format_is_not_damage(void **state)
{
    (void)state;
    struct world *world = world_with_tables(&owners[0]);
    char *log = world_newest_file(world, ".log");
    static const uint8_t empty_batch[12] = {0};

    append_record(log, 100, text("a type to come"));
    append_record(log, 1, (struct bytes){empty_batch, sizeof empty_batch});
    is_refused(&owners[0], world, "a record of its log");
    free(log);
    world_close(world);
}

/* The beginning of the last range that was deleted. */
static char deleted_from[16];

/* NOLINTBEGIN(clang-diagnostic-reserved-identifier): the linker chooses these names. */
void __real_rocksdb_writebatch_delete_range_cf(rocksdb_writebatch_t *batch,
                                               rocksdb_column_family_handle_t *family,
                                               const char *from,
                                               size_t from_len,
                                               const char *to,
                                               size_t to_len);
void __wrap_rocksdb_writebatch_delete_range_cf(rocksdb_writebatch_t *batch,
                                               rocksdb_column_family_handle_t *family,
                                               const char *from,
                                               size_t from_len,
                                               const char *to,
                                               size_t to_len);
void __wrap_rocksdb_writebatch_delete_range_cf(rocksdb_writebatch_t *batch,
                                               rocksdb_column_family_handle_t *family,
                                               const char *from,
                                               size_t from_len,
                                               const char *to,
                                               size_t to_len)
{
    (void)snprintf(deleted_from, sizeof deleted_from, "%.*s", (int)from_len, from);
    __real_rocksdb_writebatch_delete_range_cf(batch, family, from, from_len, to, to_len);
}
/* NOLINTEND(clang-diagnostic-reserved-identifier) */

/* RocksDB 11.8 answers overlapping ranges with a manifest that 7.8 refuses, once the tables fill three levels. */
static void deleted_ranges_do_not_overlap(void **state)
{
    (void)state;
    struct world *world = world_open();
    char key[8];

    for (unsigned start = 0; start < 3; start++) {
        const struct store_options options =
            world_store_options(world, start == 0 ? STORE_INIT : STORE_EXISTING);
        struct store_batch *batch = store_batch_new();
        struct store *store;

        assert_int_equal(store_open(&store, world->error, &options), OK);
        for (unsigned row = 0; row < 10; row++)
            store_batch_put(batch, TABLE_VOTES, sample_key(key, 10 * start + row), text("vote"));
        store_batch_delete_below(batch, TABLE_VOTES, sample_key(key, 5 * start + 5));
        assert_int_equal(store_commit(store, &batch, 1), OK);
        (void)sample_key(key, 5 * start);
        assert_string_equal(deleted_from, key);
        store_batch_free(batch);
        store_close(store);
    }
    world_close(world);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_owner_writes_the_format_of_rocksdb_7_8),
        cmocka_unit_test(what_a_build_with_rocksdb_11_wrote_opens_whole),
        cmocka_unit_test(the_default_format_of_rocksdb_11_opens_or_is_kept),
        cmocka_unit_test(a_table_of_a_future_format_is_kept),
        cmocka_unit_test(a_damaged_footer_is_no_future_format),
        cmocka_unit_test(a_manifest_of_a_future_format_is_kept),
        cmocka_unit_test(a_members_log_of_a_future_format_is_not_damage),
        cmocka_unit_test(deleted_ranges_do_not_overlap),
    };

    if (argc != 2) return cmocka_run_group_tests(tests, NULL, NULL);
    write_sample(argv[1]);
    return EXIT_SUCCESS;
}
