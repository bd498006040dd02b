#include "cli/committee/machine.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/timex.h>
#include <unistd.h>

#include "common/clock.h"

/* Enough for a median, and short on a slow disk. */
#define WRITES        100u
#define WRITES_US_MAX 3000000u
#define WRITE_BYTES   4096u

/* ---- disk ------------------------------------------------------------------------------------ */

static int compare(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

/* How long each took; fewer than WRITES when time is up. 0 with errno. */
static size_t write_synced(uint64_t *ret_us, int fd)
{
    static const uint8_t page[WRITE_BYTES];
    const uint64_t begun_us = clock_now_us();
    size_t count = 0;

    while (count < WRITES && (count == 0 || clock_now_us() - begun_us < WRITES_US_MAX)) {
        const uint64_t before_us = clock_now_us();
        const ssize_t written = pwrite(fd, page, sizeof page, (off_t)(count * sizeof page));
        if (written != (ssize_t)sizeof page || fdatasync(fd) != 0) return 0;
        ret_us[count++] = clock_now_us() - before_us;
    }
    return count;
}

enum status machine_measure_disk(struct disk_speed *ret,
                                 const char *directory,
                                 struct error_line *error)
{
    char path[1024];
    uint64_t times_us[WRITES];

    snprintf(path, sizeof path, "%.1000s/.doctor-XXXXXX", directory);
    /* A file without a name leaves the directory as it is, also if we are killed. */
    int fd = open(directory, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (fd < 0 && (fd = mkostemp(path, O_CLOEXEC)) >= 0) (void)unlink(path);
    const size_t count = fd < 0 ? 0 : write_synced(times_us, fd);
    const int why = errno;
    if (fd >= 0) (void)close(fd);
    if (count == 0) return error_line_set(error, ERR_IO, "%s: %s", directory, strerror(why));
    qsort(times_us, count, sizeof times_us[0], compare);
    *ret = (struct disk_speed){times_us[count / 2], times_us[count - 1]};
    return OK;
}

/* ---- clock ----------------------------------------------------------------------------------- */

bool machine_keeps_clock(void)
{
    struct timex timex = {0}; /* changes nothing */

    return adjtimex(&timex) >= 0 && (timex.status & STA_UNSYNC) == 0;
}

/* ---- connections ----------------------------------------------------------------------------- */

/* The connections to the addresses of one name. */
struct attempts {
    size_t first; /* among all sockets */
    size_t count;
};

/* Starts a connection to each address of the name, and returns how many are under way. */
static size_t begin(struct pollfd *ret_sockets, int *ret_error, const struct address *address)
{
    struct address_list list;
    size_t count = 0;

    *ret_error = ENOENT;
    if (address_resolve_all(&list, address) != OK) return 0;
    for (const struct sockaddr_storage *to = list.items; to < list.items + list.count; to++) {
        const int fd = socket(to->ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (fd >= 0 && (connect(fd, (const struct sockaddr *)to, address_socket_len(to)) == 0 ||
                        errno == EINPROGRESS)) {
            ret_sockets[count++] = (struct pollfd){.fd = fd, .events = POLLOUT};
            continue;
        }
        *ret_error = errno;
        if (fd >= 0) (void)close(fd);
    }
    if (count > 0) *ret_error = ETIMEDOUT;
    return count;
}

/* Takes the results of one name's sockets. True while none has connected and one still may. */
static bool is_pending(int *error, struct pollfd *sockets, size_t count)
{
    bool has_open = false;

    for (size_t i = 0; i < count; i++) {
        socklen_t len = sizeof *error;
        if (sockets[i].fd >= 0 && sockets[i].revents != 0) {
            if (*error != 0)
                CHECK(getsockopt(sockets[i].fd, SOL_SOCKET, SO_ERROR, error, &len) == 0);
            (void)close(sockets[i].fd);
            sockets[i].fd = -1;
        }
        has_open |= sockets[i].fd >= 0;
    }
    return has_open && *error != 0;
}

void machine_knock(int *ret, const struct address *addresses, size_t count, uint64_t timeout_us)
{
    struct pollfd *sockets = calloc(count * ADDRESS_RESULTS_MAX, sizeof *sockets);
    struct attempts *attempts = calloc(count, sizeof *attempts);
    size_t total = 0;

    CHECK(sockets != NULL && attempts != NULL);
    for (size_t i = 0; i < count; i++) {
        attempts[i] = (struct attempts){total, begin(sockets + total, &ret[i], &addresses[i])};
        total += attempts[i].count;
    }
    const uint64_t deadline_us = clock_now_us() + timeout_us;
    for (bool waits = total > 0; waits && clock_now_us() < deadline_us;) {
        if (poll(sockets, total, (int)(u64_minus(deadline_us, clock_now_us()) / 1000) + 1) <= 0)
            continue;
        waits = false;
        for (size_t i = 0; i < count; i++)
            waits |= is_pending(&ret[i], sockets + attempts[i].first, attempts[i].count);
    }
    for (size_t i = 0; i < total; i++)
        if (sockets[i].fd >= 0) (void)close(sockets[i].fd);
    free(attempts);
    free(sockets);
}
