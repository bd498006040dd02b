/* Goal: a good store that the system does not let us read is called neither corrupt nor missing: that
 * advice would cost it. Method: files without permissions; a store opened with ever more
 * descriptors until they are enough. */
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "consensus/store/meta.h"
#include "tests/unit/consensus/store/storage_world.h"

static void make_store(struct world *world)
{
    const struct store_options options = world_store_options(world, STORE_INIT);
    struct store *store = NULL;

    assert_int_equal(store_open(&store, world->error, &options), OK);
    store_close(store);
}

/* Everything under the directory, to a user who is not root. */
static void give_away(const char *directory, uid_t user)
{
    DIR *stream = opendir(directory);
    struct dirent *entry;

    assert_non_null(stream);
    assert_int_equal(chown(directory, user, (gid_t)-1), 0);
    while ((entry = readdir(stream)) != NULL) {
        char path[600];
        if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0) continue;
        (void)snprintf(path, sizeof path, "%s/%s", directory, entry->d_name);
        if (entry->d_type == DT_DIR) give_away(path, user);
        assert_int_equal(chown(path, user, (gid_t)-1), 0);
    }
    closedir(stream);
}

/* The system's reason, and no advice that would cost a good store. */
static void refused_for(struct world *world, const char *reason)
{
    const struct store_options options = world_store_options(world, STORE_EXISTING);
    struct store *store = NULL;

    assert_int_equal(store_open(&store, world->error, &options), ERR_IO);
    assert_non_null(strstr(world->error, reason));
    assert_null(strstr(world->error, "--"));
}

/* After one start as root: the database's first files are root's. */
static void a_store_that_may_not_be_read_is_neither_corrupt_nor_missing(void **state)
{
    static const char *const names[] = {"meta/CURRENT", "meta", "batches", "lock", "."};
    const uid_t self = geteuid();
    const uid_t other = self == 0 ? 65534 : self; /* root ignores permissions */
    (void)state;
    struct world *world = world_open();
    const struct store_options options = world_store_options(world, STORE_EXISTING);
    struct store *store = NULL;
    struct batch_log *log = NULL;
    const struct batch_log_options batches = {.directory = world_path(world, "batches")};

    make_store(world);
    assert_int_equal(mkdir(batches.directory, 0700), 0);
    give_away(world->directory, other);
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        const char *path = world_path(world, names[i]);
        const bool of_log = strcmp(names[i], "batches") == 0;
        struct stat before;
        const int fd = open(path, O_RDONLY);
        assert_int_equal(fstat(fd, &before), 0);
        assert_int_equal(chmod(path, 0), 0);
        assert_int_equal(seteuid(other), 0);
        if (of_log) {
            assert_int_equal(batch_log_open(&log, world->error, &batches), ERR_IO);
            assert_non_null(strstr(world->error, "Permission denied"));
            assert_null(strstr(world->error, "--"));
        } else {
            refused_for(world, "Permission denied");
        }
        assert_int_equal(seteuid(self), 0);
        assert_int_equal(fchmod(fd, before.st_mode & 0777), 0);
        close(fd);
    }
    assert_int_equal(seteuid(other), 0);
    assert_int_equal(store_open(&store, world->error, &options),
                     OK); /* nothing was wrong with it */
    store_close(store);
    assert_int_equal(seteuid(self), 0);
    world_close(world);
}

static void a_store_without_descriptors_to_open_it_is_not_corrupt(void **state)
{
    (void)state;
    struct world *world = world_open();
    const struct store_options options = world_store_options(world, STORE_EXISTING);
    struct rlimit before;
    bool opened = false;

    make_store(world);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    for (rlim_t limit = 4; !opened; limit++) {
        const struct rlimit few = {limit, before.rlim_max};
        struct store *store = NULL;

        assert_int_equal(setrlimit(RLIMIT_NOFILE, &few), 0);
        const enum status status = store_open(&store, world->error, &options);
        assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
        opened = status == OK;
        if (opened) store_close(store);
        if (!opened) {
            assert_int_equal(status, ERR_IO);
            assert_non_null(strstr(world->error, "Too many open files"));
            assert_null(strstr(world->error, "--"));
        }
    }
    world_close(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_store_that_may_not_be_read_is_neither_corrupt_nor_missing),
        cmocka_unit_test(a_store_without_descriptors_to_open_it_is_not_corrupt),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
