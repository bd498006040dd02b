#include "consensus/mesh/lookup.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

struct lookup {
    struct address address;
    int fd;
    atomic_int holders; /* the thread, and whoever asked */
    enum status status;
    struct address_list found;
};

static void let_go(struct lookup *lookup)
{
    if (atomic_fetch_sub(&lookup->holders, 1) > 1) return;
    (void)close(lookup->fd);
    free(lookup);
}

static void *run(void *context)
{
    struct lookup *lookup = context;

    lookup->status = address_resolve_all(&lookup->found, &lookup->address);
    CHECK(eventfd_write(lookup->fd, 1) == 0);
    let_go(lookup);
    return NULL;
}

struct lookup *lookup_start(const struct address *address)
{
    const int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    pthread_t thread;
    sigset_t all;
    sigset_t before;

    if (fd < 0) return NULL;
    struct lookup *lookup = calloc(1, sizeof *lookup);
    CHECK(lookup != NULL);
    lookup->address = *address;
    lookup->fd = fd;
    atomic_init(&lookup->holders, 2);
    sigfillset(&all); /* signals are for the loop */
    pthread_sigmask(SIG_SETMASK, &all, &before);
    const bool started = pthread_create(&thread, NULL, run, lookup) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (started) {
        (void)pthread_detach(thread);
        return lookup;
    }
    (void)close(fd);
    free(lookup);
    return NULL;
}

int lookup_fd(const struct lookup *lookup)
{
    return lookup->fd;
}

enum status lookup_take(struct lookup *lookup, struct address_list *ret_found)
{
    eventfd_t count;

    CHECK(eventfd_read(lookup->fd, &count) == 0);
    const enum status status = lookup->status;
    if (status == OK) *ret_found = lookup->found;
    let_go(lookup);
    return status;
}

void lookup_leave(struct lookup *lookup)
{
    if (lookup != NULL) let_go(lookup);
}
