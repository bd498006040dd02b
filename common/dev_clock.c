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

static bool map(int fd, int protection)
{
    struct clock_file *file = MAP_FAILED;
    struct stat about;

    errno = EINVAL;
    if (fstat(fd, &about) == 0 && about.st_size == sizeof *file)
        file = mmap(NULL, sizeof *file, protection, MAP_SHARED, fd, 0);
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

/* A process of another PID namespace has the number 0, both as a parent and as a lock's owner. */
static bool is_led_by_parent(int fd)
{
    struct flock lock = {.l_type = F_RDLCK};

    return fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type == F_WRLCK && lock.l_pid > 0 &&
           lock.l_pid == getppid();
}

bool dev_clock_follow(void)
{
    const char *path = getenv(DEV_CLOCK_VARIABLE);

    if (path == NULL) return true;
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* it may be a pipe */
    const bool follows = fd >= 0 && is_led_by_parent(fd) && map(fd, PROT_READ);

    if (fd >= 0) (void)close(fd);
    return follows;
}

bool dev_clock_is_used(void)
{
    return mapped != NULL;
}

bool dev_clock_lead(const char *path)
{
    const struct bytes content = {(const uint8_t *)&initial, sizeof initial};

    if (access(path, F_OK) != 0 && file_write_atomic(path, &content, 1, FILE_DURABLE) != OK)
        return false;
    const int fd = open(path, O_RDWR | O_CLOEXEC); /* stays open, because the lock ends with it */

    return fd >= 0 && fcntl(fd, F_SETLK, &(struct flock){.l_type = F_WRLCK}) == 0 &&
           map(fd, PROT_READ | PROT_WRITE) && setenv(DEV_CLOCK_VARIABLE, path, 1) == 0;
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
