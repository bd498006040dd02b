/* Callbacks that add, activate and delete events at random. No timeout expires, and at most one
 * descriptor is ready, so the order of the callbacks does not depend on the machine's speed. */
#include <event2/event.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "tests/system/selftest/probe.h"

#define EVENTS 6
#define TURNS  500

static struct event_base *base;
static struct event *events[EVENTS]; /* the first watches `counter` */
static int counter;

static void act(void)
{
    static const struct timeval hour = {.tv_sec = 3600};
    struct event *event = events[draw(EVENTS)];
    const uint32_t action = draw(8);

    if (action == 0) event_active(event, EV_TIMEOUT, 1);
    if (action == 1) event_active(event, EV_READ, 1);
    if (action == 2) (void)event_add(event, &hour);
    if (action == 3) (void)event_del(event);
    if (action == 4) (void)eventfd_write(counter, 1);
    if (action == 5 && draw(4) == 0) (void)event_base_loopbreak(base);
    printf("%u: pending %d\n", action, event_pending(event, EV_TIMEOUT | EV_READ, NULL));
}

static void on_event(evutil_socket_t fd, short what, void *argument)
{
    eventfd_t count = 0;

    if (fd >= 0) (void)eventfd_read(fd, &count);
    printf("event %td: %d, count %d\n", (struct event **)argument - events, what, (int)count);
    act();
    act();
}

static void on_turn(evutil_socket_t fd, short what, void *argument)
{
    (void)fd, (void)what, (void)argument;
    (void)event_base_loopbreak(base);
}

void probe_events(const char *directory)
{
    (void)directory;
    base = event_base_new();
    counter = eventfd(0, EFD_NONBLOCK);
    struct event *turn = event_new(base, -1, 0, on_turn, NULL);
    events[0] = event_new(base, counter, EV_READ | EV_PERSIST, on_event, events);
    for (int i = 1; i < EVENTS; i++)
        events[i] = event_new(base, -1, i % 2 == 0 ? EV_PERSIST : 0, on_event, events + i);
    show("without events", event_base_dispatch(base));
    for (int i = 0; i < TURNS; i++) {
        act();
        act();
        event_active(turn, EV_TIMEOUT, 1);
        show("dispatch", event_base_dispatch(base));
    }
    for (int i = 0; i < EVENTS; i++)
        event_free(events[i]);
    event_free(turn);
    event_base_free(base);
    (void)close(counter);
}
