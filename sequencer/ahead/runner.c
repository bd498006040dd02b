#include "sequencer/ahead/runner.h"

#include <event2/event.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <stdlib.h>

#include "common/mailbox.h"

/* For the engine with its largest frame (kernel_code.h), and for a walk of the deepest tree.
 * The default follows a limit that an operator can lower. */
#define STACK_BYTES ((size_t)8 << 20)

/* Clients share a lane if there are more. */
#define LANES 64u

STAILQ_HEAD(jobs, job);

struct lane {
    struct jobs waiting;
    uint32_t running;
};

struct worker {
    struct runner *runner;
    pthread_t thread;
    sem_t wake;
};

struct runner {
    const char *name;
    uint32_t threads_max;
    uint32_t threads;
    struct worker workers[RUNNER_THREADS_MAX];
    uint32_t jobs;           /* whose `done` is still to come */
    struct mailbox *mailbox; /* holds a token when `ended` may have jobs */
    struct event *on_ended;  /* pending while there are jobs */

    pthread_mutex_t lock; /* of all below */
    struct jobs urgent;
    struct lane lanes[LANES];
    uint32_t last_lane; /* that started a job */
    struct jobs ended;
    bool is_stopping;

    /* A stack, so that under a light load one thread does all the work, with warm caches. */
    struct worker *idle[RUNNER_THREADS_MAX];
    uint32_t idle_count;
};

static void lock(struct runner *runner)
{
    CHECK(pthread_mutex_lock(&runner->lock) == 0);
}

static void unlock(struct runner *runner)
{
    CHECK(pthread_mutex_unlock(&runner->lock) == 0);
}

static struct job *take_first(struct jobs *jobs)
{
    struct job *job = STAILQ_FIRST(jobs);

    if (job != NULL) STAILQ_REMOVE_HEAD(jobs, link);
    return job;
}

static struct lane *lane_of(struct runner *runner, uint32_t client)
{
    return &runner->lanes[client % LANES];
}

static struct job *take_next(struct runner *runner)
{
    struct lane *best = NULL;

    if (!STAILQ_EMPTY(&runner->urgent)) return take_first(&runner->urgent);
    for (uint32_t i = 1; i <= LANES; i++) {
        struct lane *lane = lane_of(runner, runner->last_lane + i);

        if (!STAILQ_EMPTY(&lane->waiting) && (best == NULL || lane->running < best->running))
            best = lane;
    }
    if (best == NULL) return NULL;
    runner->last_lane = (uint32_t)(best - runner->lanes);
    best->running++;
    return take_first(&best->waiting);
}

static void *work(void *context)
{
    struct worker *worker = context;
    struct runner *runner = worker->runner;

    for (struct job *job = NULL;;) {
        const bool has_ended = job != NULL;

        lock(runner);
        if (has_ended) STAILQ_INSERT_TAIL(&runner->ended, job, link);
        if (has_ended && !job->is_urgent) lane_of(runner, job->client)->running--;
        const bool is_stopping = runner->is_stopping;
        job = is_stopping ? NULL : take_next(runner);
        if (job == NULL && !is_stopping) runner->idle[runner->idle_count++] = worker;
        unlock(runner);

        if (is_stopping) return NULL;
        if (has_ended) (void)mailbox_post(runner->mailbox, runner); /* if full, it has a token */
        if (job != NULL) job->run(job->context);
        while (job == NULL && sem_wait(&worker->wake) != 0) /* a signal */
            ;
    }
}

static void start_thread(struct runner *runner)
{
    struct worker *worker = &runner->workers[runner->threads++];
    pthread_attr_t attributes;

    worker->runner = runner;
    CHECK(sem_init(&worker->wake, 0, 0) == 0);
    CHECK(pthread_attr_init(&attributes) == 0);
    CHECK(pthread_attr_setstacksize(&attributes, STACK_BYTES) == 0);
    CHECK(pthread_create(&worker->thread, &attributes, work, worker) == 0);
    CHECK(pthread_attr_destroy(&attributes) == 0);
    (void)pthread_setname_np(worker->thread, runner->name);
}

static void end_jobs(struct runner *runner, struct jobs *jobs, bool is_cancelled)
{
    for (struct job *job; (job = take_first(jobs)) != NULL;) {
        runner->jobs--;
        job->done(job->context, is_cancelled);
    }
    if (runner->jobs == 0) event_del(runner->on_ended);
}

static void on_ended(evutil_socket_t fd, short what, void *context)
{
    struct runner *runner = context;
    struct jobs ended = STAILQ_HEAD_INITIALIZER(ended);

    (void)fd;
    (void)what;
    mailbox_drain_fd(runner->mailbox);
    (void)mailbox_take(runner->mailbox);
    lock(runner);
    STAILQ_CONCAT(&ended, &runner->ended);
    unlock(runner);
    end_jobs(runner, &ended, false);
}

uint32_t runner_default_threads(void)
{
    cpu_set_t cores;

    /* It fails only on a machine with more cores than the set has. */
    if (sched_getaffinity(0, sizeof cores, &cores) != 0) return RUNNER_THREADS_MAX;
    return (uint32_t)u64_min((uint64_t)CPU_COUNT(&cores), RUNNER_THREADS_MAX);
}

struct runner *runner_open(struct event_base *base, const char *name, uint32_t threads_max)
{
    struct runner *runner = calloc(1, sizeof *runner);

    CHECK(runner != NULL && mailbox_open(&runner->mailbox, 1) == OK);
    CHECK(pthread_mutex_init(&runner->lock, NULL) == 0);
    runner->name = name;
    runner->threads_max = (uint32_t)u64_min(
        threads_max > 0 ? threads_max : runner_default_threads(), RUNNER_THREADS_MAX);
    STAILQ_INIT(&runner->urgent);
    for (uint32_t i = 0; i < LANES; i++)
        STAILQ_INIT(&runner->lanes[i].waiting);
    STAILQ_INIT(&runner->ended);
    runner->on_ended =
        event_new(base, mailbox_fd(runner->mailbox), EV_READ | EV_PERSIST, on_ended, runner);
    CHECK(runner->on_ended != NULL);
    return runner;
}

void runner_close(struct runner *runner)
{
    if (runner == NULL) return;
    runner_cancel(runner);
    event_free(runner->on_ended);
    mailbox_close(runner->mailbox);
    CHECK(pthread_mutex_destroy(&runner->lock) == 0);
    free(runner);
}

void runner_add(struct runner *runner, struct job *job)
{
    struct jobs *queue = job->is_urgent ? &runner->urgent : &lane_of(runner, job->client)->waiting;

    if (runner->jobs++ == 0) event_add(runner->on_ended, NULL);
    lock(runner);
    CHECK(!runner->is_stopping);
    STAILQ_INSERT_TAIL(queue, job, link);
    struct worker *worker = runner->idle_count > 0 ? runner->idle[--runner->idle_count] : NULL;
    unlock(runner);
    if (worker != NULL)
        CHECK(sem_post(&worker->wake) == 0);
    else if (runner->threads < runner->threads_max)
        start_thread(runner);
}

void runner_cancel(struct runner *runner)
{
    lock(runner);
    runner->is_stopping = true;
    runner->idle_count = 0;
    unlock(runner);
    while (runner->threads > 0) {
        struct worker *worker = &runner->workers[--runner->threads];

        CHECK(sem_post(&worker->wake) == 0);
        CHECK(pthread_join(worker->thread, NULL) == 0);
        CHECK(sem_destroy(&worker->wake) == 0);
    }
    STAILQ_CONCAT(&runner->ended, &runner->urgent);
    for (uint32_t i = 0; i < LANES; i++)
        STAILQ_CONCAT(&runner->ended, &runner->lanes[i].waiting);
    end_jobs(runner, &runner->ended, true);
    runner->is_stopping = false;
}
