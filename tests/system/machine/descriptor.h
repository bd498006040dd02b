/* File descriptors. Each kind of open file embeds a struct sim_file as its first member.
 *
 * The calls have the conventions of the C library: they act on the current process, and fail with
 * -1 and errno. */
#ifndef TESTS_SYSTEM_MACHINE_DESCRIPTOR_H
#define TESTS_SYSTEM_MACHINE_DESCRIPTOR_H

#include <errno.h>
#include <sys/stat.h>
#include <sys/types.h>

#include "tests/system/machine/machine.h"

#define DESCRIPTORS_MAX   65536u
#define FILE_WATCHERS_MAX 4u

struct sim_file;

/* `read` and `write` fail with EAGAIN where they would block. A NULL one fails with EINVAL. */
struct file_kind {
    ssize_t (*read)(struct sim_file *file, void *ret_data, size_t len);
    ssize_t (*write)(struct sim_file *file, const void *data, size_t len);
    int (*ready)(const struct sim_file *file); /* as the revents of poll; NULL: always ready */
    void (*describe)(const struct sim_file *file, struct stat64 *ret_status);
    void (*close)(struct sim_file *file); /* frees it */
};

struct sim_file {
    const struct file_kind *kind;
    struct sim_process *process;
    int flags; /* as of F_GETFL */
    int ready; /* at the last watch; while it has a watcher, it has gained no event since */
    struct sim_task *watchers[FILE_WATCHERS_MAX];
};

static inline int fail_with(int error)
{
    errno = error;
    return -1;
}

/* Gives the file the lowest free descriptor of the process. */
int descriptor_add(struct sim_process *process,
                   struct sim_file *file,
                   const struct file_kind *kind,
                   int flags);

/* NULL and errno, unless the descriptor is open and of that kind. NULL is any kind. */
void *descriptor_find(int fd, const struct file_kind *kind);

ssize_t descriptor_read(int fd, void *ret_data, size_t len);
ssize_t descriptor_write(int fd, const void *data, size_t len);
int descriptor_describe(int fd, struct stat64 *ret_status);
int descriptor_close(int fd);
void descriptor_close_all(struct sim_process *process);

/* The same for an open file, with the choice to block. */
ssize_t descriptor_read_file(struct sim_file *file, void *ret_data, size_t len, bool blocks);
ssize_t descriptor_write_file(struct sim_file *file, const void *data, size_t len, bool blocks);

/* Returns those of the `wanted` poll events that the file has, and has its next change end the
 * current task's descriptor_wait. */
int descriptor_watch(struct sim_file *file, int wanted);
void descriptor_wait(uint64_t deadline);

/* A kind calls this when `ready` may have gained an event. */
void descriptor_notify(struct sim_file *file);

#endif
