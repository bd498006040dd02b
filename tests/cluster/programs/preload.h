/* For libraries that are preloaded into a program, and that a test steers while it runs. */
#ifndef TESTS_CLUSTER_PROGRAMS_PRELOAD_H
#define TESTS_CLUSTER_PROGRAMS_PRELOAD_H

#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/format/base.h"

/* The function that ours hides, in a variable of its type. */
#define NEXT(name)                                               \
    static __typeof__(&(name)) next;                             \
    if (next == NULL) *(void **)&next = dlsym(RTLD_NEXT, #name); \
    CHECK(next != NULL)

/* The file that this variable of the environment names, as it is at any moment. */
static inline const volatile void *preload_control(const char *variable, size_t len)
{
    const char *path = getenv(variable);
    const int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;

    CHECK(fd >= 0);
    const void *control = mmap(NULL, len, PROT_READ, MAP_SHARED, fd, 0);
    CHECK(control != MAP_FAILED);
    (void)close(fd);
    return control;
}

#endif
