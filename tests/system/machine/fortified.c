/* With _FORTIFY_SOURCE, the compiler replaces some calls by forms that also take the size of the buffer. Here each
 * such form of a call that has a seam checks that size and goes to the seam. stdio.c has those of printf. */
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/system/machine/machine.h"

#define PLAIN(name) extern __typeof__(name) plain_##name __asm__("__wrap_" #name)

PLAIN(open64);
PLAIN(openat64);
PLAIN(poll);
PLAIN(pread64);
PLAIN(read);
PLAIN(readlink);
PLAIN(realpath);
PLAIN(recv);

static int open_without_mode(const char *path, int flags)
{
    CHECK(!(flags & O_CREAT));
    return plain_open64(path, flags);
}

static int open_at_without_mode(int directory, const char *path, int flags)
{
    CHECK(!(flags & O_CREAT));
    return plain_openat64(directory, path, flags);
}

static int checked_poll(struct pollfd *descriptors, nfds_t count, int timeout_ms, size_t size)
{
    CHECK(count <= size / sizeof *descriptors);
    return plain_poll(descriptors, count, timeout_ms);
}

static ssize_t checked_read_at(int fd, void *ret_data, size_t len, off64_t offset, size_t size)
{
    CHECK(len <= size);
    return plain_pread64(fd, ret_data, len, offset);
}

static ssize_t checked_read(int fd, void *ret_data, size_t len, size_t size)
{
    CHECK(len <= size);
    return plain_read(fd, ret_data, len);
}

static ssize_t checked_read_link(const char *path, char *ret_target, size_t len, size_t size)
{
    CHECK(len <= size);
    return plain_readlink(path, ret_target, len);
}

static char *checked_resolve(const char *path, char *ret_path, size_t size)
{
    CHECK(size >= PATH_MAX);
    return plain_realpath(path, ret_path);
}

static ssize_t checked_receive(int fd, void *ret_data, size_t len, size_t size, int flags)
{
    CHECK(len <= size);
    return plain_recv(fd, ret_data, len, flags);
}

SIM_FORTIFIED_SEAM(open64_2, open_without_mode);
SIM_FORTIFIED_SEAM(openat64_2, open_at_without_mode);
SIM_FORTIFIED_SEAM(poll_chk, checked_poll);
SIM_FORTIFIED_SEAM(pread64_chk, checked_read_at);
SIM_FORTIFIED_SEAM(read_chk, checked_read);
SIM_FORTIFIED_SEAM(readlink_chk, checked_read_link);
SIM_FORTIFIED_SEAM(realpath_chk, checked_resolve);
SIM_FORTIFIED_SEAM(recv_chk, checked_receive);
