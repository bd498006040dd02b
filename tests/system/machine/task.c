#include "tests/system/machine/task.h"

#include <errno.h>
#include <stdlib.h>

#include "tests/system/machine/process.h"
#include "tests/system/machine/shim.h"

/* A woken thread usually runs within some microseconds, and now and then much later. */
#define WAKE_US_MAX      20u
#define LATE_WAKE_US_MAX 3000u
#define LATE_WAKE_ONE_IN 2048u
#define YIELD_ONE_IN     64u

static struct sim_task *current;

struct sim_task *task_current(void)
{
    return current;
}

/* ---- scheduling ------------------------------------------------------------------------------ */

static uint64_t draw_wake_delay(struct sim_task *task)
{
    if (task->process == NULL) return 1;
    struct random *random = &task->process->schedule;
    const bool is_late = random_below(random, LATE_WAKE_ONE_IN) == 0;

    return random_between(random, 1, is_late ? LATE_WAKE_US_MAX : WAKE_US_MAX);
}

static void leave_queue(struct sim_task *task)
{
    struct sim_waiters *queue = task->queue;

    if (queue == NULL) return;
    *(task->previous != NULL ? &task->previous->next : &queue->first) = task->next;
    *(task->next != NULL ? &task->next->previous : &queue->last) = task->previous;
    task->queue = NULL;
}

static void run_main(void)
{
    struct sim_task *task = current;

    task->main(task->argument);
    task_kill(task);
    sim_wake_all(&task->joiners);
    task_leave_if_ended();
}

static void resume(void *argument)
{
    struct sim_task *task = argument;

    leave_queue(task);
    task->is_due = task->process != NULL && task->process->is_paused;
    if (task->is_due) return;
    current = task;
    task->clock_reads = 0;
    if (task->process != NULL) process_enter(task->process);
    context_resume(&task->context, run_main);
    current = NULL;
}

static void block_until(uint64_t deadline)
{
    struct sim_task *task = current;
    const int error = errno;

    if (task == NULL) sim_fail("the simulator blocks outside a task");
    sim_timer_set(&task->timer, deadline);
    context_suspend(&task->context);
    errno = error;
}

/* ---- a task's life --------------------------------------------------------------------------- */

struct sim_task *task_start(struct sim_process *process, sim_callback *main, void *argument)
{
    struct sim_task *task = sim_allocate(sizeof *task);

    task->process = process;
    task->main = main;
    task->argument = argument;
    task->timer = (struct sim_timer){.callback = resume, .argument = task};
    if (process != NULL) {
        task->next_of_process = process->tasks;
        process->tasks = task;
    }
    sim_timer_set(&task->timer, sim_now() + draw_wake_delay(task));
    return task;
}

void sim_task_start(struct sim_process *process, sim_callback *main, void *argument)
{
    if (process == NULL || process->status == SIM_RUNNING) task_start(process, main, argument);
}

void task_kill(struct sim_task *task)
{
    if (task->has_ended) return;
    task->has_ended = true;
    leave_queue(task);
    sim_timer_set(&task->timer, SIM_NEVER);
    context_release(&task->context);
    free(task->thread_locals);
}

void task_leave_if_ended(void)
{
    if (current != NULL && current->has_ended) context_suspend(&current->context);
}

/* ---- waiting --------------------------------------------------------------------------------- */

void sim_sleep(uint64_t delay)
{
    block_until(delay == SIM_NEVER ? SIM_NEVER : sim_now() + delay);
}

void task_spend(uint64_t delay)
{
    if (delay > 0 && current->pins == 0) sim_sleep(delay);
}

void sim_task_pin(void)
{
    current->pins++;
}

void sim_task_unpin(void)
{
    current->pins--;
}

void task_maybe_yield(void)
{
    if (random_below(&current->process->schedule, YIELD_ONE_IN) == 0)
        task_spend(draw_wake_delay(current));
}

bool sim_wait(struct sim_waiters *waiters, uint64_t deadline)
{
    struct sim_task *task = current;

    if (task == NULL) sim_fail("the simulator waits outside a task");
    task->queue = waiters;
    task->previous = waiters->last;
    task->next = NULL;
    *(waiters->last != NULL ? &waiters->last->next : &waiters->first) = task;
    waiters->last = task;
    task->was_woken = false;
    block_until(deadline);
    return task->was_woken;
}

void sim_wake_one(struct sim_waiters *waiters)
{
    struct sim_task *task = waiters->first;

    if (task == NULL) return;
    leave_queue(task);
    task->was_woken = true;
    sim_timer_set(&task->timer, sim_now() + draw_wake_delay(task));
}

void sim_wake_all(struct sim_waiters *waiters)
{
    while (waiters->first != NULL)
        sim_wake_one(waiters);
}
