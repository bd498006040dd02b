/* A file is replaced whole or not at all. fsync is wrapped, to see what is synced and to make it fail. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/file.h"

static char directory[] = "/tmp/dsn-file-XXXXXX", path[64], syncs[256];
static bool sync_fails;
static void (*during_sync)(void); /* runs once, in the middle of a replacement */

static const char *content(void)
{
    static char text[16];
    size_t len;

    assert_true(file_read(text, &len, sizeof text - 1, path));
    text[len] = '\0';
    return text;
}

int fsync(int fd)
{
    void (*const action)(void) = during_sync;
    struct stat found;

    during_sync = NULL;
    if (action != NULL) action();
    assert_int_equal(fstat(fd, &found), 0);
    (void)snprintf(syncs + strlen(syncs), sizeof syncs - strlen(syncs), "%s:%s ",
                   S_ISDIR(found.st_mode) ? "directory" : "file", content());
    errno = EIO;
    return sync_fails ? -1 : 0;
}

static void replacement_is_atomic_and_synced_in_order(void **state)
{
    const struct bytes parts[] = {{(const uint8_t *)"a", 1}, {(const uint8_t *)"b", 1}};

    (void)state;
    assert_non_null(mkdtemp(directory));
    (void)snprintf(path, sizeof path, "%s/file", directory);
    assert_int_equal(file_write_atomic(path, parts, 1, FILE_CACHE), OK);
    assert_int_equal(file_write_atomic(path, parts, 2, FILE_DURABLE), OK);
    assert_string_equal(syncs, "file:a directory:ab ");

    sync_fails = true;
    assert_int_equal(file_write_atomic(path, parts, 1, FILE_DURABLE), ERR_IO);
    assert_int_equal(errno, EIO);
    assert_string_equal(content(), "ab");
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(directory), 0); /* no temporary file is left */
    assert_int_equal(file_write_atomic(path, parts, 1, FILE_DURABLE), ERR_NOT_FOUND);
}

static enum status replace(const char *target, const char *text, enum file_kind kind)
{
    return file_write_atomic(target, &(struct bytes){(const uint8_t *)text, strlen(text)}, 1, kind);
}

static void write_too(void)
{
    assert_int_equal(replace(path, "second", FILE_DURABLE), OK);
    assert_string_equal(content(), "second");
}

static void die(void)
{
    (void)raise(SIGKILL);
}

static void begin_and_die(void)
{
    int status;
    const pid_t child = fork();

    if (child == 0) {
        during_sync = die;
        _exit(replace(path, "killed", FILE_DURABLE) == OK);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFSIGNALED(status));
}

static void writers_share_no_temporary_file_and_leave_none(void **state)
{
    char own[sizeof path + 4];

    (void)state;
    sync_fails = false;
    assert_int_equal(mkdir(directory, 0700), 0);
    (void)snprintf(own, sizeof own, "%s.new", path);
    assert_int_equal(replace(own, "the user's", FILE_CACHE), OK);
    assert_int_equal(replace(path, "old", FILE_CACHE), OK);

    during_sync = write_too;
    assert_int_equal(replace(path, "first", FILE_DURABLE), OK);
    assert_string_equal(content(), "first");

    begin_and_die();
    during_sync = begin_and_die; /* with the second name */
    assert_int_equal(replace(path, "survivor", FILE_DURABLE), OK);
    assert_string_equal(content(), "survivor");
    assert_int_equal(replace(path, "last", FILE_DURABLE), OK);
    assert_int_equal(unlink(own), 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(rmdir(directory), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(replacement_is_atomic_and_synced_in_order),
        cmocka_unit_test(writers_share_no_temporary_file_and_leave_none)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
