/* What a power cut must keep, and what it must be able to lose; full disks and errors. Each test of
 * a power cut repeats it, and requires every allowed outcome to occur and no other. */
#include <fcntl.h>
#include <rocksdb/c.h>
#include <stdlib.h>

#include "tests/system/disk/calls.h"
#include "tests/system/selftest/cases.h"

#define CUTS    300
#define SECTOR  CONTENT_SECTOR_BYTES
#define SECTORS 20u

static struct sim_host *host;

static void create_host(uint64_t disk_bytes)
{
    host = sim_host_create("host", "10.0.0.1", disk_bytes);
}

/* Starts from an empty /d each time. The outcomes are bits; returns those that occurred. */
static unsigned outcomes_of(sim_callback *work, unsigned (*outcome)(void))
{
    unsigned seen = 0;

    if (host == NULL) create_host(1u << 30);
    for (int i = 0; i < CUTS; i++) {
        (void)sim_disk_remove(host, "/d");
        sim_disk_make_directory(host, "/d");
        run_on(host, work, NULL);
        sim_host_cut_power(host);
        seen |= outcome();
        CHECK(sim_disk_used(host, "/") == sim_disk_used(host, "/d"));
    }
    return seen;
}

static int fill(const char *path, char letter, size_t sectors)
{
    const int fd = disk_open(path, O_WRONLY | O_CREAT, 0600);
    char sector[SECTOR];

    memset(sector, letter, sizeof sector);
    for (size_t i = 0; i < sectors; i++)
        CHECK(descriptor_write(fd, sector, sizeof sector) == SECTOR);
    return fd;
}

static void sync_path(const char *path)
{
    CHECK(disk_sync(disk_open(path, O_RDONLY, 0)) == 0);
}

static void write_durably(const char *path, char letter, size_t sectors)
{
    CHECK(disk_sync(fill(path, letter, sectors)) == 0);
    sync_path("/d");
}

/* ---- contents -------------------------------------------------------------------------------- */

enum { OLD = 1, NEW = 2, TORN = 4, WITH_HOLE = 8, SHORT = 16, MISSING = 32 };

static unsigned content_outcome(void)
{
    size_t len, news = 0;
    char *data = sim_disk_read(host, &len, "/d/f");
    bool has_hole = false;

    if (data == NULL) return MISSING;
    for (size_t at = 0; at < len; at++) {
        CHECK(data[at] == data[at / SECTOR * SECTOR]);
        CHECK(data[at] == 'o' || data[at] == 'n' || data[at] == '\0');
        has_hole |= data[at] == 'n' && news < at;
        news += data[at] == 'n';
    }
    const bool is_old = data[0] == 'o' && news == 0;
    free(data);
    if (len < SECTORS * SECTOR) return SHORT;
    return is_old ? OLD : news == len ? NEW : has_hole ? WITH_HOLE : TORN;
}

static void write_and_sync(void *unused)
{
    (void)unused;
    write_durably("/d/f", 'n', SECTORS);
}

static void synced_file_stays(void *unused)
{
    (void)unused;
    CHECK(outcomes_of(write_and_sync, content_outcome) == NEW);
}

static void overwrite(void *unused)
{
    (void)unused;
    write_durably("/d/f", 'o', SECTORS);
    (void)fill("/d/f", 'n', SECTORS);
}

static void unsynced_write_tears_between_sectors(void *unused)
{
    (void)unused;
    CHECK(outcomes_of(overwrite, content_outcome) == (OLD | NEW | TORN | WITH_HOLE));
}

static void append(void *unused)
{
    (void)unused;
    write_durably("/d/f", 'n', 1);
    (void)fill("/d/f", 'n', SECTORS);
}

static unsigned append_outcome(void)
{
    size_t len;
    char *data = sim_disk_read(host, &len, "/d/f");

    CHECK(len >= SECTOR && data[0] == 'n');
    free(data);
    return content_outcome();
}

static void unsynced_append_may_be_short_or_have_holes(void *unused)
{
    (void)unused;
    CHECK(outcomes_of(append, append_outcome) == (NEW | TORN | WITH_HOLE | SHORT));
}

static void fail_to_sync(void *unused)
{
    overwrite(unused);
    sim_disk_faults(host)->sync_error_ppm = 1000000;
    CHECK(disk_sync(disk_open("/d/f", O_RDONLY, 0)) < 0 && errno == EIO);
    sim_disk_faults(host)->sync_error_ppm = 0;
}

static void failed_sync_promises_nothing(void *unused)
{
    (void)unused;
    CHECK((outcomes_of(fail_to_sync, content_outcome) & OLD) != 0);
}

static void killed_process_loses_nothing(void *unused)
{
    create_host(1u << 30);
    sim_disk_make_directory(host, "/d");
    run_on(host, overwrite, unused);
    CHECK(content_outcome() == NEW);
}

/* ---- names ----------------------------------------------------------------------------------- */

static void sync_only_the_file(void *unused)
{
    (void)unused;
    CHECK(disk_sync(fill("/d/f", 'n', SECTORS)) == 0);
    sync_path("/");
}

static void name_needs_a_sync_of_its_own_directory(void *unused)
{
    (void)unused;
    CHECK(outcomes_of(sync_only_the_file, content_outcome) == (NEW | MISSING));
}

static void replace(void *unused)
{
    (void)unused;
    write_durably("/d/f", 'o', SECTORS);
    CHECK(disk_sync(fill("/d/g", 'n', SECTORS)) == 0);
    CHECK(disk_rename("/d/g", "/d/f") == 0);
}

static void replace_and_sync(void *unused)
{
    replace(unused);
    sync_path("/d");
}

static void replace_with_unsynced(void *unused)
{
    (void)unused;
    (void)fill("/d/g", 'n', SECTORS);
    CHECK(disk_rename("/d/g", "/d/f") == 0);
    sync_path("/d");
}

static void rename_is_atomic_but_syncs_nothing(void *unused)
{
    (void)unused;
    CHECK(outcomes_of(replace, content_outcome) == (OLD | NEW));
    CHECK(outcomes_of(replace_and_sync, content_outcome) == NEW);
    CHECK((outcomes_of(replace_with_unsynced, content_outcome) & SHORT) != 0);
}

static void move_from_another_directory(void *unused)
{
    (void)unused;
    sim_disk_make_directory(host, "/d/e");
    CHECK(disk_sync(fill("/d/e/f", 'n', SECTORS)) == 0);
    CHECK(disk_rename("/d/e/f", "/d/f") == 0);
    sync_path("/d");
}

static unsigned move_outcome(void)
{
    CHECK(!sim_disk_exists(host, "/d/e/f"));
    return content_outcome();
}

static void moved_file_has_one_name(void *unused)
{
    (void)unused;
    CHECK(outcomes_of(move_from_another_directory, move_outcome) == NEW);
}

static void delete (void *unused)
{
    write_and_sync(unused);
    CHECK(disk_remove("/d/f") == 0);
}

static void deleted_file_may_return(void *unused)
{
    (void)unused;
    CHECK(outcomes_of(delete, content_outcome) == (NEW | MISSING));
}

/* ---- space ----------------------------------------------------------------------------------- */

static void fill_the_disk(void *unused)
{
    static const char block[3 * CONTENT_BLOCK_BYTES];
    const int fd = disk_open("/f", O_WRONLY | O_CREAT, 0600);
    const int other = disk_open("/g", O_WRONLY | O_CREAT, 0600);

    (void)unused;
    CHECK(descriptor_write(fd, block, sizeof block) == 2 * CONTENT_BLOCK_BYTES);
    CHECK(descriptor_write(fd, block, 1) < 0 && errno == ENOSPC);
    CHECK(disk_seek(fd, 0, SEEK_SET) == 0 && descriptor_write(fd, block, 1) == 1);
    CHECK(disk_remove("/f") == 0);
    CHECK(descriptor_write(other, block, 1) < 0 && errno == ENOSPC);
    CHECK(descriptor_close(fd) == 0);
    CHECK(descriptor_write(other, block, 1) == 1);
}

static void space_returns_when_a_deleted_file_is_closed(void *unused)
{
    create_host(2 * CONTENT_BLOCK_BYTES);
    run_on(host, fill_the_disk, unused);
    CHECK(sim_disk_used(host, "/") == CONTENT_BLOCK_BYTES);
}

static void corruption_survives_a_power_cut(void *unused)
{
    (void)unused;
    create_host(1u << 20);
    sim_disk_write(host, "/d/f", (struct bytes){(const uint8_t *)"bb", 2});
    CHECK(sim_disk_corrupt(host, "/d/f", 1) && !sim_disk_corrupt(host, "/d/f", 2));
    for (int i = 0; i < CUTS; i++)
        sim_host_cut_power(host);
    CHECK(strcmp(sim_disk_read(host, NULL, "/d/f"), "bc") == 0);
}

/* ---- tables ---------------------------------------------------------------------------------- */

static uint64_t acknowledged, attempted;
static bool syncs;

static rocksdb_t *open_table(void)
{
    rocksdb_options_t *options = rocksdb_options_create();
    char *error = NULL;

    rocksdb_options_set_create_if_missing(options, 1);
    rocksdb_t *db = rocksdb_open(options, "/d", &error);
    if (error != NULL) sim_fail("%s", error);
    return db;
}

static uint64_t read_number(rocksdb_t *db, const char *key)
{
    uint64_t number = 0;
    size_t len;
    char *error = NULL;
    char *value = rocksdb_get_cf(db, rocksdb_readoptions_create(), NULL, key, 1, &len, &error);

    if (value != NULL) memcpy(&number, value, sizeof number);
    return number;
}

/* Each batch writes the next number to two rows, with enough bytes between them to tear. */
static void count_in_table(void *losses)
{
    static const char filler[3 * SECTOR];
    rocksdb_t *db = open_table();
    rocksdb_writeoptions_t *options = rocksdb_writeoptions_create();
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    const uint64_t found = read_number(db, "a");
    char *error = NULL;

    CHECK(found == read_number(db, "z") && found <= attempted);
    *(unsigned *)losses += found < acknowledged;
    rocksdb_writeoptions_set_sync(options, syncs);
    for (acknowledged = found; error == NULL; sim_sleep(100)) {
        attempted = acknowledged + 1;
        rocksdb_writebatch_clear(batch);
        rocksdb_writebatch_put(batch, "a", 1, (const char *)&attempted, sizeof attempted);
        rocksdb_writebatch_put(batch, "m", 1, filler, sizeof filler);
        rocksdb_writebatch_put(batch, "z", 1, (const char *)&attempted, sizeof attempted);
        rocksdb_write(db, options, batch, &error);
        acknowledged += error == NULL;
    }
    CHECK(strstr(error, strerror(ENOSPC)) != NULL);
}

static unsigned losses_of_table(void)
{
    struct random random = sim_random("cuts");
    unsigned losses = 0;

    sim_disk_make_directory(host, "/d");
    sim_disk_faults(host)->memtable_bytes = 16 * SECTOR;
    for (int i = 0; i < CUTS; i++) {
        (void)sim_spawn_function(host, "test", count_in_table, &losses);
        sim_sleep(random_below(&random, 20 * SIM_MS));
        sim_host_cut_power(host);
    }
    CHECK(acknowledged > CUTS);
    CHECK(sim_disk_used(host, "/d") < 32 * CONTENT_BLOCK_BYTES);
    return losses;
}

static void table_keeps_synced_batches_through_cuts_and_flushes(void *unused)
{
    (void)unused;
    create_host(1u << 30);
    syncs = true;
    CHECK(losses_of_table() == 0);
}

static void table_loses_unsynced_batches_only_whole(void *unused)
{
    (void)unused;
    create_host(1u << 30);
    CHECK(losses_of_table() > 0);
}

static void table_stops_on_a_full_disk_and_loses_nothing(void *unused)
{
    unsigned losses = 0;

    (void)unused;
    create_host(1u << 16);
    run_on(host, count_in_table, &losses);
    const uint64_t before = acknowledged;
    sim_disk_resize(host, 1u << 18);
    run_on(host, count_in_table, &losses);
    CHECK(losses == 0 && before > 0 && acknowledged > before);
}

int main(void)
{
    static const struct test_case cases[] = {
        TEST_CASE(synced_file_stays),
        TEST_CASE(unsynced_write_tears_between_sectors),
        TEST_CASE(unsynced_append_may_be_short_or_have_holes),
        TEST_CASE(failed_sync_promises_nothing),
        TEST_CASE(killed_process_loses_nothing),
        TEST_CASE(name_needs_a_sync_of_its_own_directory),
        TEST_CASE(rename_is_atomic_but_syncs_nothing),
        TEST_CASE(moved_file_has_one_name),
        TEST_CASE(deleted_file_may_return),
        TEST_CASE(space_returns_when_a_deleted_file_is_closed),
        TEST_CASE(corruption_survives_a_power_cut),
        TEST_CASE(table_keeps_synced_batches_through_cuts_and_flushes),
        TEST_CASE(table_loses_unsynced_batches_only_whole),
        TEST_CASE(table_stops_on_a_full_disk_and_loses_nothing),
    };

    return run_cases(cases, sizeof cases / sizeof cases[0]);
}
