/* POSIX threads as tasks. Each object keeps its state in the memory of the real type, where all
 * zero is the initial value for both. */
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>

#include "tests/system/machine/clock.h"
#include "tests/system/machine/descriptor.h"
#include "tests/system/machine/process.h"
#include "tests/system/machine/program.h"
#include "tests/system/machine/shim.h"

struct thread {
    struct sim_task *task;
    void *(*main)(void *argument);
    void *value; /* the argument, and then the result */
};

struct mutex {
    struct sim_task *owner;
    struct sim_waiters waiters;
};

struct semaphore {
    unsigned count;
    struct sim_waiters waiters;
};

enum once { ONCE_NOT_YET, ONCE_RUNNING, ONCE_DONE };

_Static_assert(sizeof(struct mutex) <= sizeof(pthread_mutex_t), "it lives in the real type");
_Static_assert(sizeof(struct sim_waiters) <= sizeof(pthread_cond_t), "it lives in the real type");
_Static_assert(sizeof(struct semaphore) <= sizeof(sem_t), "it lives in the real type");

/* ---- threads --------------------------------------------------------------------------------- */

static void run_thread(void *argument)
{
    struct thread *thread = argument;

    thread->value = thread->main(thread->value);
}

int sim_thread_create(pthread_t *ret_id,
                      const pthread_attr_t *attributes,
                      void *(*main)(void *),
                      void *argument)
{
    struct thread *thread = sim_allocate(sizeof *thread);

    (void)attributes;
    *thread = (struct thread){task_start(process_self(), run_thread, thread), main, argument};
    *ret_id = (pthread_t)thread;
    task_maybe_yield();
    return 0;
}

static int thread_join(pthread_t id, void **ret_value)
{
    struct thread *thread = (struct thread *)id;

    while (!thread->task->has_ended)
        (void)sim_wait(&thread->task->joiners, SIM_NEVER);
    if (ret_value != NULL) *ret_value = thread->value;
    free(thread);
    return 0;
}

static int thread_detach(pthread_t id)
{
    (void)id;
    return 0;
}

static int thread_set_name(pthread_t id, const char *name)
{
    (void)id, (void)name;
    return 0;
}

static int thread_mask_signals(int how, const sigset_t *mask, sigset_t *ret_before)
{
    (void)how, (void)mask;
    if (ret_before != NULL) sigemptyset(ret_before);
    return 0;
}

static int run_once(pthread_once_t *once, void (*function)(void))
{
    while (*once == ONCE_RUNNING)
        sim_sleep(1);
    if (*once == ONCE_DONE) return 0;
    *once = ONCE_RUNNING;
    function();
    *once = ONCE_DONE;
    return 0;
}

/* On x86-64, a shared object finds each thread-local variable through this function. Elsewhere the
 * threads of a process share those variables, which hold only scratch space and a cache. */
struct thread_local_index {
    unsigned long module;
    unsigned long offset;
};
void *__tls_get_addr(const struct thread_local_index *index); /* NOLINT: the ABI names it */

static void *find_thread_local(const struct thread_local_index *index)
{
    struct sim_task *task = task_current();

    if (task->thread_locals == NULL)
        task->thread_locals = sim_allocate(program_thread_local_bytes(task->process->copy));
    return (uint8_t *)task->thread_locals + index->offset;
}

/* ---- mutexes and conditions ------------------------------------------------------------------ */

static int mutex_init(pthread_mutex_t *real, const pthread_mutexattr_t *attributes)
{
    CHECK(attributes == NULL);
    *(struct mutex *)real = (struct mutex){0};
    return 0;
}

static int mutex_destroy(pthread_mutex_t *real)
{
    if (((struct mutex *)real)->owner != NULL)
        sim_fail("%s destroys a locked mutex", process_self()->name);
    return 0;
}

static int mutex_lock(pthread_mutex_t *real)
{
    struct mutex *mutex = (struct mutex *)real;

    if (mutex->owner == task_current()) sim_fail("%s locks a mutex twice", process_self()->name);
    while (mutex->owner != NULL)
        (void)sim_wait(&mutex->waiters, SIM_NEVER);
    mutex->owner = task_current();
    return 0;
}

static void release(struct mutex *mutex)
{
    if (mutex->owner != task_current())
        sim_fail("%s unlocks a mutex that it does not hold", process_self()->name);
    mutex->owner = NULL;
    sim_wake_one(&mutex->waiters);
}

static int mutex_unlock(pthread_mutex_t *real)
{
    release((struct mutex *)real);
    task_maybe_yield();
    return 0;
}

static int wait_until(pthread_cond_t *condition, pthread_mutex_t *mutex, uint64_t deadline)
{
    release((struct mutex *)mutex);
    const bool was_woken = sim_wait((struct sim_waiters *)condition, deadline);
    (void)mutex_lock(mutex);
    return was_woken ? 0 : ETIMEDOUT;
}

static int condition_wait(pthread_cond_t *condition, pthread_mutex_t *mutex)
{
    return wait_until(condition, mutex, SIM_NEVER);
}

/* The programs wait with a deadline only on conditions that use the monotonic clock. */
static int condition_wait_until(pthread_cond_t *condition,
                                pthread_mutex_t *mutex,
                                const struct timespec *time)
{
    return wait_until(condition, mutex,
                      sim_now() + u64_minus(clock_us_of(time), sim_clock_us(CLOCK_MONOTONIC)));
}

static int condition_init(pthread_cond_t *condition, const pthread_condattr_t *attributes)
{
    clockid_t clock = CLOCK_MONOTONIC;

    if (attributes != NULL) pthread_condattr_getclock(attributes, &clock);
    CHECK(clock == CLOCK_MONOTONIC);
    *(struct sim_waiters *)condition = (struct sim_waiters){0};
    return 0;
}

static int condition_destroy(pthread_cond_t *condition)
{
    CHECK(((struct sim_waiters *)condition)->first == NULL);
    return 0;
}

static int condition_signal(pthread_cond_t *condition)
{
    sim_wake_one((struct sim_waiters *)condition);
    return 0;
}

static int condition_broadcast(pthread_cond_t *condition)
{
    sim_wake_all((struct sim_waiters *)condition);
    return 0;
}

/* ---- semaphores ------------------------------------------------------------------------------ */

static int semaphore_init(sem_t *real, int is_shared, unsigned count)
{
    CHECK(!is_shared);
    *(struct semaphore *)real = (struct semaphore){.count = count};
    return 0;
}

static int semaphore_destroy(sem_t *real)
{
    CHECK(((struct semaphore *)real)->waiters.first == NULL);
    return 0;
}

static int semaphore_try(sem_t *real)
{
    struct semaphore *semaphore = (struct semaphore *)real;

    if (semaphore->count == 0) return fail_with(EAGAIN);
    semaphore->count--;
    return 0;
}

static int semaphore_wait(sem_t *real)
{
    struct semaphore *semaphore = (struct semaphore *)real;

    while (semaphore->count == 0)
        (void)sim_wait(&semaphore->waiters, SIM_NEVER);
    return semaphore_try(real);
}

static int semaphore_post(sem_t *real)
{
    struct semaphore *semaphore = (struct semaphore *)real;

    semaphore->count++;
    sim_wake_one(&semaphore->waiters);
    task_maybe_yield();
    return 0;
}

SIM_SEAM(__tls_get_addr, find_thread_local);
SIM_SEAM(pthread_cond_broadcast, condition_broadcast);
SIM_SEAM(pthread_cond_destroy, condition_destroy);
SIM_SEAM(pthread_cond_init, condition_init);
SIM_SEAM(pthread_cond_signal, condition_signal);
SIM_SEAM(pthread_cond_timedwait, condition_wait_until);
SIM_SEAM(pthread_cond_wait, condition_wait);
SIM_SEAM(pthread_detach, thread_detach);
SIM_SEAM(pthread_join, thread_join);
SIM_SEAM(pthread_mutex_destroy, mutex_destroy);
SIM_SEAM(pthread_mutex_init, mutex_init);
SIM_SEAM(pthread_mutex_lock, mutex_lock);
SIM_SEAM(pthread_mutex_unlock, mutex_unlock);
SIM_SEAM(pthread_once, run_once);
SIM_SEAM(pthread_setname_np, thread_set_name);
SIM_SEAM(pthread_sigmask, thread_mask_signals);
SIM_SEAM(sem_destroy, semaphore_destroy);
SIM_SEAM(sem_init, semaphore_init);
SIM_SEAM(sem_post, semaphore_post);
SIM_SEAM(sem_trywait, semaphore_try);
SIM_SEAM(sem_wait, semaphore_wait);
