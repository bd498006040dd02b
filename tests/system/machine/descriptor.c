#include "tests/system/machine/descriptor.h"

#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#include "tests/system/machine/process.h"

/* ---- the table ------------------------------------------------------------------------------- */

int descriptor_add(struct sim_process *process,
                   struct sim_file *file,
                   const struct file_kind *kind,
                   int flags)
{
    size_t fd = 0;

    while (fd < process->files_count && process->files[fd] != NULL)
        fd++;
    if (fd == DESCRIPTORS_MAX) sim_fail("%s leaks descriptors", process->name);
    if (fd == process->files_count) {
        process->files = reallocarray(process->files, ++process->files_count, sizeof(void *));
        CHECK(process->files != NULL);
    }
    *file = (struct sim_file){.kind = kind, .process = process, .flags = flags};
    process->files[fd] = file;
    return (int)fd;
}

void *descriptor_find(int fd, const struct file_kind *kind)
{
    const struct sim_process *process = process_self();
    struct sim_file *file =
        fd >= 0 && (size_t)fd < process->files_count ? process->files[fd] : NULL;

    if (file != NULL && (kind == NULL || file->kind == kind)) return file;
    errno = file == NULL ? EBADF : EINVAL;
    return NULL;
}

static void close_of(struct sim_process *process, size_t fd)
{
    struct sim_file *file = process->files[fd];

    if (file == NULL) return;
    process->files[fd] = NULL;
    file->kind->close(file);
}

int descriptor_close(int fd)
{
    if (descriptor_find(fd, NULL) == NULL) return -1;
    close_of(process_self(), (size_t)fd);
    return 0;
}

void descriptor_close_all(struct sim_process *process)
{
    for (size_t fd = 0; fd < process->files_count; fd++)
        close_of(process, fd);
}

int descriptor_describe(int fd, struct stat64 *ret_status)
{
    const struct sim_file *file = descriptor_find(fd, NULL);

    if (file == NULL) return -1;
    *ret_status = (struct stat64){.st_mode = S_IFSOCK};
    if (file->kind->describe != NULL) file->kind->describe(file, ret_status);
    return 0;
}

static int control(int fd, int command, ...)
{
    struct sim_file *file = descriptor_find(fd, NULL);
    va_list arguments;

    if (file == NULL) return -1;
    if (command == F_GETFL) return file->flags;
    CHECK(command == F_SETFL || command == F_GETFD || command == F_SETFD);
    va_start(arguments, command);
    if (command == F_SETFL)
        file->flags = (file->flags & O_ACCMODE) | (va_arg(arguments, int) & ~O_ACCMODE);
    va_end(arguments);
    return 0;
}

static int is_terminal(int fd)
{
    (void)fd;
    errno = ENOTTY;
    return 0;
}

/* ---- waiting --------------------------------------------------------------------------------- */

int descriptor_watch(struct sim_file *file, int wanted)
{
    struct sim_task *task = task_current();
    size_t i = 0;

    if (file->watchers[0] == task && (file->ready & wanted) == 0) return 0;
    if (file->kind->ready == NULL) return (POLLIN | POLLOUT) & wanted;
    while (i < FILE_WATCHERS_MAX && file->watchers[i] != NULL && file->watchers[i] != task)
        i++;
    if (i == FILE_WATCHERS_MAX) {
        descriptor_notify(file); /* those that still wait for it will watch it again */
        i = 0;
    }
    file->watchers[i] = task;
    file->ready = file->kind->ready(file);
    return file->ready & wanted;
}

void descriptor_wait(uint64_t deadline)
{
    (void)sim_wait(&task_current()->polling, deadline);
}

void descriptor_notify(struct sim_file *file)
{
    for (size_t i = 0; i < FILE_WATCHERS_MAX && file->watchers[i] != NULL; i++) {
        sim_wake_one(&file->watchers[i]->polling);
        file->watchers[i] = NULL;
    }
}

static short events_of(const struct pollfd *entry)
{
    if (entry->fd < 0) return 0;
    struct sim_file *file = descriptor_find(entry->fd, NULL);

    if (file == NULL) return POLLNVAL;
    return (short)descriptor_watch(file, entry->events | POLLERR | POLLHUP);
}

static int poll_descriptors(struct pollfd *entries, nfds_t count, int timeout_ms)
{
    const uint64_t deadline =
        timeout_ms < 0 ? SIM_NEVER : sim_now() + (uint64_t)timeout_ms * SIM_MS;

    /* Without this, a thread that polls in a loop would keep all others from running. */
    task_maybe_yield();
    for (;;) {
        int ready = 0;

        for (nfds_t i = 0; i < count; i++) {
            entries[i].revents = events_of(&entries[i]);
            ready += entries[i].revents != 0;
        }
        if (ready > 0 || sim_now() >= deadline) return ready;
        descriptor_wait(deadline);
    }
}

/* ---- reading and writing --------------------------------------------------------------------- */

ssize_t descriptor_read_file(struct sim_file *file, void *ret_data, size_t len, bool blocks)
{
    ssize_t got;

    if (file->kind->read == NULL) return fail_with(EINVAL);
    while ((got = file->kind->read(file, ret_data, len)) < 0 && errno == EAGAIN && blocks) {
        (void)descriptor_watch(file, POLLIN);
        descriptor_wait(SIM_NEVER);
    }
    return got;
}

ssize_t descriptor_write_file(struct sim_file *file, const void *data, size_t len, bool blocks)
{
    size_t done = 0;

    if (file->kind->write == NULL) return fail_with(EINVAL);
    if (!blocks || file->kind->ready == NULL) return file->kind->write(file, data, len);
    while (done < len) {
        const ssize_t written = file->kind->write(file, (const uint8_t *)data + done, len - done);

        if (written >= 0) {
            done += (size_t)written;
        } else if (errno == EAGAIN) {
            (void)descriptor_watch(file, POLLOUT);
            descriptor_wait(SIM_NEVER);
        } else {
            return done > 0 ? (ssize_t)done : -1;
        }
    }
    return (ssize_t)done;
}

ssize_t descriptor_read(int fd, void *ret_data, size_t len)
{
    struct sim_file *file = descriptor_find(fd, NULL);

    if (file == NULL) return -1;
    return descriptor_read_file(file, ret_data, len, (file->flags & O_NONBLOCK) == 0);
}

ssize_t descriptor_write(int fd, const void *data, size_t len)
{
    struct sim_file *file = descriptor_find(fd, NULL);

    if (file == NULL) return -1;
    return descriptor_write_file(file, data, len, (file->flags & O_NONBLOCK) == 0);
}

SIM_SEAM(close, descriptor_close);
SIM_SEAM(fcntl64, control);
SIM_SEAM(fstat64, descriptor_describe);
SIM_SEAM(isatty, is_terminal);
SIM_SEAM(poll, poll_descriptors);
SIM_SEAM(read, descriptor_read);
SIM_SEAM(write, descriptor_write);

/* Before glibc 2.33, the headers turn fstat into a call of this. */
#if !__GLIBC_PREREQ(2, 33)
static int old_describe(int version, int fd, struct stat64 *ret_status)
{
    (void)version;
    return descriptor_describe(fd, ret_status);
}

SIM_SEAM(__fxstat64, old_describe);
#endif
