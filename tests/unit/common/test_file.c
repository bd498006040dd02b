/* A file is replaced whole or not at all. fsync is wrapped, to see what is synced and to make it fail. */
#include "tests/unit/unit.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/file.h"

static char directory[] = "/tmp/dsn-file-XXXXXX", path[64], syncs[64];
static bool sync_fails;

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
    struct stat found;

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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(replacement_is_atomic_and_synced_in_order)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
