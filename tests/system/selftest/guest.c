/* guest NAME: small programs for test_machine.c. */
#include <arpa/inet.h>
#include <errno.h>
#include <event2/event.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

#include "common/format/base.h"

static int ticks;
static _Thread_local int own_turns;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

static void on_tick(evutil_socket_t fd, short what, void *argument)
{
    (void)fd, (void)what, (void)argument;
    printf("%d ", ++ticks);
}

static void on_signal(evutil_socket_t signal, short what, void *base)
{
    (void)signal, (void)what;
    (void)event_base_loopbreak(base);
}

/* Counts seconds until SIGTERM. */
static int tick(void)
{
    struct event_base *base = event_base_new();

    (void)event_add(event_new(base, -1, EV_PERSIST, on_tick, NULL), &(struct timeval){1, 0});
    (void)event_add(evsignal_new(base, SIGTERM, on_signal, base), NULL);
    (void)event_base_dispatch(base);
    return 7;
}

static void *take_turns(void *name)
{
    for (int i = 0; i < 200; i++) {
        errno = *(unsigned char *)name;
        pthread_mutex_lock(&lock);
        const int before = ticks;
        (void)usleep(1);
        ticks = before + 1;
        own_turns++;
        putchar(errno);
        pthread_mutex_unlock(&lock);
    }
    return &own_turns;
}

static int race(void)
{
    static char names[] = "ab";
    pthread_t other;
    unsigned noise;

    CHECK(pthread_create(&other, NULL, take_turns, names) == 0);
    (void)take_turns(names + 1);
    CHECK(pthread_join(other, NULL) == 0 && ticks == 400);
#ifdef __x86_64__
    CHECK(own_turns == 200);
#endif
    CHECK(getrandom(&noise, sizeof noise, 0) == sizeof noise);
    printf(" %u", noise);
    return 0;
}

/* Prints what one client sends, or sends a dot each second. Returns the errno that ends it. */
static int talk(bool listens)
{
    const struct sockaddr_in address = {AF_INET, htons(80), {htonl(0x0a000001)}, {0}};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    ssize_t got = -1;
    char letter;

    if (listens) {
        CHECK(bind(fd, (const struct sockaddr *)&address, sizeof address) == 0 && !listen(fd, 1));
        fd = accept4(fd, NULL, NULL, 0);
        while ((got = read(fd, &letter, 1)) == 1)
            putchar(letter);
    } else if (connect(fd, (const struct sockaddr *)&address, sizeof address) == 0) {
        while (write(fd, ".", 1) == 1)
            (void)sleep(1);
    }
    return got == 0 ? 0 : errno;
}

int main(int argc, char **argv)
{
    CHECK(argc == 2);
    if (strcmp(argv[1], "tick") == 0) return tick();
    if (strcmp(argv[1], "race") == 0) return race();
    return talk(strcmp(argv[1], "listen") == 0);
}
