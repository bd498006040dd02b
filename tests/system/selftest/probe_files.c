/* Random calls on a few names, so that most kinds of refusal occur. */
#include <dirent.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/system/selftest/probe.h"

#define CALLS      3000
#define OPEN_MAX   4
#define DATA_BYTES 10000

static const char *root;
static int files[OPEN_MAX] = {-1, -1, -1, -1};
static uint8_t data[DATA_BYTES];

static const char *draw_path(char ret_path[PATH_MAX])
{
    static const char *const names[] = {"a", "b", "c", "a/a", "a/b", "b/a", "a/a/a"};
    const char *name = names[draw(sizeof names / sizeof names[0])];

    printf("%s ", name);
    (void)snprintf(ret_path, PATH_MAX, "%s/%s", root, name);
    return ret_path;
}

static void show_status(int result, const struct stat *status)
{
    show("stat", result < 0 ? -1 : S_ISDIR(status->st_mode) ? 1000000 : status->st_size);
}

static void reopen(int *fd, const char *path)
{
    static const int flags[] = {O_RDONLY,
                                O_RDWR,
                                O_RDWR | O_CREAT,
                                O_RDWR | O_CREAT | O_EXCL,
                                O_WRONLY | O_CREAT | O_TRUNC,
                                O_RDONLY | O_DIRECTORY};

    (void)close(*fd);
    *fd = open(path, flags[draw(sizeof flags / sizeof flags[0])], 0600);
    show("open", *fd < 0 ? -1 : 0);
}

static void list(const char *path)
{
    struct dirent **entries;
    const int count = scandir(path, &entries, NULL, alphasort);

    show("scandir", count);
    for (int i = 0; i < count; i++) {
        puts(entries[i]->d_name);
        free(entries[i]);
    }
    if (count >= 0) free(entries);
}

static void use_stream(const char *path)
{
    static const char *const modes[] = {"r", "w", "a+", "wx"};
    FILE *file = fopen(path, modes[draw(sizeof modes / sizeof modes[0])]);

    show("fopen", file == NULL ? -1 : 0);
    if (file == NULL) return;
    printf("fwrite: %zu\n", fwrite(data, 1, draw(DATA_BYTES), file));
    (void)fseek(file, draw(DATA_BYTES), SEEK_SET);
    show_bytes("fread", data, fread(data, 1, DATA_BYTES, file));
    show("fclose", fclose(file));
}

static int remove_one(const char *path, const struct stat *status, int type, struct FTW *position)
{
    (void)status, (void)type, (void)position;
    return remove(path);
}

static void call_with_name(void)
{
    char path[PATH_MAX], other[PATH_MAX];
    struct stat status;
    const uint32_t call = draw(12);

    (void)draw_path(path);
    if (call < 4) reopen(&files[call], path);
    if (call == 4) show("mkdir", mkdir(path, 0700));
    if (call == 5) show("unlink", unlink(path));
    if (call == 6) show("rmdir", rmdir(path));
    if (call == 7)
        printf("rename: %d\n", rename(path, draw_path(other))); /* POSIX ranks no errors */
    if (call == 8) show_status(stat(path, &status), &status);
    if (call == 9) list(path);
    if (call == 10) use_stream(path);
    if (call == 11 && draw(4) == 0) show("nftw", nftw(path, remove_one, 4, FTW_DEPTH | FTW_PHYS));
}

static void show_read(ssize_t got)
{
    show("read", got);
    if (got > 0) show_bytes("data", data, (size_t)got);
}

static void call_with_descriptor(int fd)
{
    const size_t len = 1 + draw(DATA_BYTES);
    const off_t offset = draw(2 * DATA_BYTES);
    struct stat status;
    const uint32_t call = draw(9);

    if (fstat(fd, &status) == 0 && S_ISDIR(status.st_mode)) return; /* its size and offsets vary */
    draw_bytes(data, len);
    if (call == 0) show("write", write(fd, data, len));
    if (call == 1) show("pwrite", pwrite(fd, data, len, offset));
    if (call == 2) show_read(read(fd, data, len));
    if (call == 3) show_read(pread(fd, data, len, offset));
    if (call == 4) show("lseek", lseek(fd, offset - DATA_BYTES, (int)draw(3)));
    if (call == 5) show("ftruncate", ftruncate(fd, offset));
    if (call == 6) show("flock", flock(fd, LOCK_EX | LOCK_NB));
    if (call == 7) show("fallocate", posix_fallocate(fd, offset, (off_t)len));
    if (call == 8) show_status(fstat(fd, &status), &status);
}

void probe_files(const char *directory)
{
    root = directory;
    for (int i = 0; i < CALLS; i++) {
        call_with_name();
        call_with_descriptor(files[draw(OPEN_MAX)]);
    }
}
