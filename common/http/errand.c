#include "common/http/errand.h"

#include <event2/event.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/clock.h"

/* After so long, the loop's other events get their turn. Senders can return as fast as errands are done. */
#define TURN_US 1000u

struct errand_desk {
    int fd; /* readable when something is in `sent` */
    struct event *event;
    struct errand begun; /* heads of rings; this one is of the loop's thread alone */
    pthread_mutex_t lock;
    struct errand sent;
    bool is_closed;
};

static void ring_leave(struct errand *errand)
{
    errand->next->previous = errand->previous;
    errand->previous->next = errand->next;
}

static void ring_append(struct errand *head, struct errand *errand)
{
    errand->next = head;
    errand->previous = head->previous;
    errand->previous->next = errand;
    head->previous = errand;
}

/* The oldest of the errands sent, NULL when there is none. */
static struct errand *take(struct errand_desk *desk)
{
    pthread_mutex_lock(&desk->lock);
    struct errand *errand = desk->sent.next;
    if (errand != &desk->sent) ring_leave(errand);
    pthread_mutex_unlock(&desk->lock);
    return errand == &desk->sent ? NULL : errand;
}

static void on_sent(evutil_socket_t fd, short what, void *context)
{
    const uint64_t until_us = clock_now_us() + TURN_US;
    struct errand_desk *desk = context;
    struct errand *errand;
    eventfd_t count;

    (void)what;
    (void)eventfd_read((int)fd, &count);
    while ((errand = take(desk)) != NULL) {
        ring_append(&desk->begun, errand);
        errand->run(errand);
        if (clock_now_us() < until_us) continue;
        CHECK(eventfd_write((int)fd, 1) == 0);
        return;
    }
}

enum status errand_desk_open(struct errand_desk **ret, struct event_base *base)
{
    const int fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);

    if (fd < 0) return ERR_IO;
    struct errand_desk *desk = calloc(1, sizeof *desk);
    CHECK(desk != NULL && pthread_mutex_init(&desk->lock, NULL) == 0);
    desk->fd = fd;
    desk->begun.next = desk->begun.previous = &desk->begun;
    desk->sent.next = desk->sent.previous = &desk->sent;
    desk->event = event_new(base, fd, EV_READ | EV_PERSIST, on_sent, desk);
    CHECK(desk->event != NULL && event_add(desk->event, NULL) == 0);
    *ret = desk;
    return OK;
}

void errand_desk_close(struct errand_desk *desk)
{
    struct errand *errand;

    if (desk == NULL) return;
    event_free(desk->event);
    pthread_mutex_lock(&desk->lock);
    desk->is_closed = true;
    pthread_mutex_unlock(&desk->lock);
    while ((errand = take(desk)) != NULL) {
        errand->previous = NULL; /* never begun */
        CHECK(sem_post(&errand->over) == 0);
    }
    while ((errand = desk->begun.next) != &desk->begun) {
        ring_leave(errand);
        errand->is_left = true;
        CHECK(sem_post(&errand->over) == 0);
    }
}

void errand_desk_free(struct errand_desk *desk)
{
    if (desk == NULL) return;
    (void)close(desk->fd);
    pthread_mutex_destroy(&desk->lock);
    free(desk);
}

enum status errand_send(struct errand_desk *desk, struct errand *errand)
{
    if (desk == NULL) {
        errand->run(errand);
        return OK;
    }
    CHECK(sem_init(&errand->over, 0, 0) == 0);
    pthread_mutex_lock(&desk->lock);
    const bool is_closed = desk->is_closed;
    if (!is_closed) ring_append(&desk->sent, errand);
    pthread_mutex_unlock(&desk->lock);
    if (is_closed) return ERR_STOPPING;
    CHECK(eventfd_write(desk->fd, 1) == 0);
    while (sem_wait(&errand->over) != 0) {
        /* a signal */
    }
    if (errand->is_left) return ERR_MISSING;
    return errand->previous == NULL ? ERR_STOPPING : OK;
}

bool errand_done(struct errand *errand)
{
    if (errand->is_left) return false;
    if (errand->next == NULL) return true;
    ring_leave(errand);
    CHECK(sem_post(&errand->over) == 0);
    return true;
}
