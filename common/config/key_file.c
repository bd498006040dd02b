#include "common/config/key_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium/randombytes.h>
#include <sodium/utils.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/config/text_file.h"
#include "common/format/format.h"

#define KEY_DIGITS (2 * KEY_SEED_BYTES)

/* Of a public key, in the name of its file. */
#define NAME_BYTES 8u

void key_seed_random(uint8_t ret_seed[KEY_SEED_BYTES])
{
    randombytes_buf(ret_seed, KEY_SEED_BYTES);
}

enum status key_file_create(const char *path,
                            const uint8_t seed[KEY_SEED_BYTES],
                            struct error_line *error)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        enum status status = errno == EEXIST ? ERR_CONFLICT : ERR_IO;
        const char *why =
            errno == EEXIST ? "exists, a key file is never overwritten" : strerror(errno);
        return error_line_set(error, status, "%s: %s", path, why);
    }

    char line[KEY_DIGITS + 1];
    hex_encode(line, seed, KEY_SEED_BYTES);
    line[KEY_DIGITS] = '\n';
    bool written = write(fd, line, sizeof line) == (ssize_t)sizeof line && fsync(fd) == 0;
    int why = errno;
    sodium_memzero(line, sizeof line);
    close(fd);
    if (written) return OK;

    unlink(path);
    return error_line_set(error, ERR_IO, "%s: cannot write: %s", path, strerror(why));
}

/* Reads at most `capacity` bytes; -1 with errno on failure. */
static ssize_t read_all(int fd, char *ret, size_t capacity)
{
    size_t len = 0;
    while (len < capacity) {
        ssize_t part = read(fd, ret + len, capacity - len);
        if (part < 0 && errno == EINTR) continue;
        if (part < 0) return -1;
        if (part == 0) break;
        len += (size_t)part;
    }
    return (ssize_t)len;
}

static enum status read_open_file(uint8_t *ret_seed,
                                  int fd,
                                  const char *path,
                                  struct error_line *error)
{
    struct stat stat;
    char line[KEY_DIGITS + 2]; /* one more than a good file has */

    if (fstat(fd, &stat) != 0) {
        return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));
    }
    if (!S_ISREG(stat.st_mode)) {
        return error_line_set(error, ERR_CONFIG, "%s: not a regular file", path);
    }
    if (secret_file_check(error, path, &stat) != OK) return ERR_CONFIG;
    ssize_t len = read_all(fd, line, sizeof line);
    if (len < 0) return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));

    size_t digits = (size_t)len;
    if (digits == KEY_DIGITS + 1 && line[KEY_DIGITS] == '\n') digits--;
    uint8_t seed[KEY_SEED_BYTES];
    bool good = hex_decode(seed, sizeof seed, line, digits);
    if (good) memcpy(ret_seed, seed, sizeof seed);
    sodium_memzero(seed, sizeof seed);
    sodium_memzero(line, sizeof line);
    if (good) return OK;
    return error_line_set(error, ERR_MALFORMED, "%s: expected one line of 64 hex digits", path);
}

/* A limit of 1, and not 0: where dumps go to a program, Linux heeds no other. */
static void leave_no_dump(void)
{
    struct rlimit core;

    CHECK(getrlimit(RLIMIT_CORE, &core) == 0);
    core.rlim_cur = core.rlim_max < 1 ? core.rlim_max : 1;
    CHECK(setrlimit(RLIMIT_CORE, &core) == 0);
}

enum status key_file_read(uint8_t ret_seed[KEY_SEED_BYTES],
                          const char *path,
                          struct error_line *error)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return error_line_set(error, ERR_IO, "%s: %s", path, strerror(errno));

    leave_no_dump();
    enum status status = read_open_file(ret_seed, fd, path, error);
    close(fd);
    return status;
}

/* The length of PATH in PATH.HEX; of any other path, all of it. */
static size_t stem_len(const char *path)
{
    const char *dot = strrchr(path, '.');
    uint8_t unused[NAME_BYTES];

    return dot != NULL && hex_decode(unused, sizeof unused, dot + 1, strlen(dot + 1))
               ? (size_t)(dot - path)
               : strlen(path);
}

void key_file_beside(char *ret, size_t len, const char *path, const struct public_key *key)
{
    char hex[2 * NAME_BYTES + 1];

    hex_encode(hex, key->bytes, NAME_BYTES);
    snprintf(ret, len, "%.*s.%s", (int)stem_len(path), path, hex);
}

const char *key_file_or_heir(char *ret, size_t len, const char *path)
{
    CHECK(path != NULL);
    const char *slash = strrchr(path, '/');
    const char *name = slash != NULL ? slash + 1 : path;
    const size_t stem = stem_len(name);
    const int folder = (int)(name - path);

    snprintf(ret, len, "%.*s.", folder, path);
    DIR *directory = access(path, F_OK) != 0 ? opendir(ret) : NULL;
    snprintf(ret, len, "%s", path);
    if (directory == NULL) return ret;
    for (const struct dirent *entry; (entry = readdir(directory)) != NULL;) {
        if (strncmp(entry->d_name, name, stem) == 0 && stem_len(entry->d_name) == stem &&
            entry->d_name[stem] != '\0')
            snprintf(ret, len, "%.*s%s", folder, path, entry->d_name);
    }
    (void)closedir(directory);
    return ret;
}
