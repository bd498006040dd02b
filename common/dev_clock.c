#include "common/dev_clock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/file.h"

struct clock_file {
    char head[8];
    _Atomic uint64_t offset_us;
};

static const struct clock_file initial = {{'D', 'S', 'N', 'C', 'L', 'K', 1, 0}, 0};
static struct clock_file *mapped; /* until the process ends */

static bool map(const char *path, bool is_writable)
{
    const int fd = open(path, (is_writable ? O_RDWR : O_RDONLY) | O_CLOEXEC);
    struct clock_file *file = MAP_FAILED;
    struct stat about;

    if (fd < 0) return false;
    errno = EINVAL;
    if (fstat(fd, &about) == 0 && about.st_size == sizeof *file)
        file =
            mmap(NULL, sizeof *file, PROT_READ | (is_writable ? PROT_WRITE : 0), MAP_SHARED, fd, 0);
    const int cause = errno;
    (void)close(fd);
    errno = cause;
    if (file == MAP_FAILED) return false;
    if (memcmp(file->head, initial.head, sizeof file->head) != 0) {
        (void)munmap(file, sizeof *file);
        errno = EINVAL;
        return false;
    }
    mapped = file;
    clock_shift_wall(&file->offset_us);
    return true;
}

bool dev_clock_follow(void)
{
    const char *path = getenv(DEV_CLOCK_VARIABLE);

    return path == NULL || map(path, false);
}

bool dev_clock_lead(const char *path)
{
    const struct bytes content = {(const uint8_t *)&initial, sizeof initial};

    if (access(path, F_OK) != 0 && file_write_atomic(path, &content, 1, FILE_DURABLE) != OK)
        return false;
    return map(path, true) && setenv(DEV_CLOCK_VARIABLE, path, 1) == 0;
}

uint64_t dev_clock_offset_us(void)
{
    return mapped->offset_us;
}

bool dev_clock_set_offset(uint64_t offset_us)
{
    mapped->offset_us = offset_us;
    return msync(mapped, sizeof *mapped, MS_SYNC) == 0;
}
