#include "sequencer/ahead/runner.h"

#include <event2/event.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "common/mailbox.h"

/* The engine needs 896 KiB, and a walk of the deepest tree more. The default follows a limit that an operator can lower. */
#define STACK_BYTES ((size_t)8 << 20)

struct runner {
    pthread_t thread;
    sem_t wake;
    struct mailbox *mailbox; /* the thread posts when its job is done */
    struct event *ended;

    /* The job that somebody waits for. It is also `running`, unless an abandoned one still is. */
    struct pvm *wanted;
    runner_done *done;
    void *context;

    /* The thread's from the post to `wake` until its post to the mailbox. Without a machine the thread ends. */
    struct pvm *running;
    enum pvm_result result;
    atomic_bool is_abandoned;
};

static void *work(void *context)
{
    struct runner *runner = context;

    for (;;) {
        if (sem_wait(&runner->wake) != 0) continue; /* a signal */
        if (runner->running == NULL) return NULL;
        do {
            runner->result = pvm_step(runner->running);
        } while (runner->result == PVM_AGAIN && pvm_is_loaded(runner->running) &&
                 !atomic_load(&runner->is_abandoned));
        CHECK(mailbox_post(runner->mailbox, runner));
    }
}

static void hand_over(struct runner *runner)
{
    if (runner->running != NULL || runner->wanted == NULL) return;
    runner->running = runner->wanted;
    atomic_store(&runner->is_abandoned, false);
    CHECK(sem_post(&runner->wake) == 0);
}

/* False if the thread is still at work. */
static bool take_back(struct runner *runner)
{
    mailbox_drain_fd(runner->mailbox);
    if (mailbox_take(runner->mailbox) == NULL) return false;
    if (atomic_load(&runner->is_abandoned)) pvm_close(runner->running);
    runner->running = NULL;
    return true;
}

static void on_ended(evutil_socket_t fd, short what, void *context)
{
    struct runner *runner = context;

    (void)fd;
    (void)what;
    if (!take_back(runner)) return;
    if (atomic_load(&runner->is_abandoned)) {
        hand_over(runner);
        return;
    }
    runner->wanted = NULL;
    runner->done(runner->context, runner->result);
}

struct runner *runner_open(struct event_base *base)
{
    struct runner *runner = calloc(1, sizeof *runner);
    pthread_attr_t attributes;

    CHECK(runner != NULL && mailbox_open(&runner->mailbox, 1) == OK);
    CHECK(sem_init(&runner->wake, 0, 0) == 0);
    runner->ended =
        event_new(base, mailbox_fd(runner->mailbox), EV_READ | EV_PERSIST, on_ended, runner);
    CHECK(runner->ended != NULL);
    event_add(runner->ended, NULL);
    CHECK(pthread_attr_init(&attributes) == 0);
    CHECK(pthread_attr_setstacksize(&attributes, STACK_BYTES) == 0);
    CHECK(pthread_create(&runner->thread, &attributes, work, runner) == 0);
    CHECK(pthread_attr_destroy(&attributes) == 0);
    return runner;
}

void runner_close(struct runner *runner)
{
    if (runner == NULL) return;
    CHECK(runner->wanted == NULL);
    while (runner->running != NULL && !take_back(runner))
        (void)poll(&(struct pollfd){.fd = mailbox_fd(runner->mailbox), .events = POLLIN}, 1, -1);
    CHECK(sem_post(&runner->wake) == 0);
    CHECK(pthread_join(runner->thread, NULL) == 0);
    CHECK(sem_destroy(&runner->wake) == 0);
    event_free(runner->ended);
    mailbox_close(runner->mailbox);
    free(runner);
}

void runner_start(struct runner *runner, struct pvm *pvm, runner_done *done, void *context)
{
    CHECK(runner->wanted == NULL);
    CHECK(pvm_is_loaded(pvm));
    runner->wanted = pvm;
    runner->done = done;
    runner->context = context;
    hand_over(runner);
}

void runner_abandon(struct runner *runner)
{
    CHECK(runner->wanted != NULL);
    if (runner->wanted == runner->running)
        atomic_store(&runner->is_abandoned, true);
    else
        pvm_close(runner->wanted);
    runner->wanted = NULL;
}
