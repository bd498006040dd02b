/* Tasks and the order in which they run, for the rest of the machine. */
#ifndef TESTS_SYSTEM_MACHINE_TASK_H
#define TESTS_SYSTEM_MACHINE_TASK_H

#include "tests/system/machine/context.h"
#include "tests/system/machine/machine.h"

/* It is never freed, so a pointer to it or into it stays valid after its end. */
struct sim_task {
    struct context context;
    struct sim_process *process; /* NULL: of no process */
    struct sim_task *next_of_process;
    sim_callback *main;
    void *argument;

    struct sim_timer timer;     /* resumes it */
    struct sim_waiters *queue;  /* in which it waits; NULL: none */
    struct sim_task *previous;  /* in that queue */
    struct sim_task *next;      /* in that queue */
    struct sim_waiters polling; /* has only this task, while it waits for descriptors */
    struct sim_waiters joiners;

    bool was_woken; /* its last wait ended before the deadline */
    bool is_due;    /* its timer fired while its process was paused */
    bool has_ended;
    uint32_t pins;        /* above 0: task_spend does not block */
    uint32_t clock_reads; /* since it last blocked */
    void *thread_locals;
};

struct sim_task *task_start(struct sim_process *process, sim_callback *main, void *argument);

/* NULL in a timer's callback. */
struct sim_task *task_current(void);

/* The time that an operation takes, such as a read from the disk. Other tasks run meanwhile. */
void task_spend(uint64_t delay);

/* Sometimes lets other tasks run first, as a scheduler may at any moment. */
void task_maybe_yield(void);

/* Ends a task wherever it is. If that may be the current one, call task_leave_if_ended next. */
void task_kill(struct sim_task *task);
void task_leave_if_ended(void);

/* Fires the next timer. False if none is set. */
bool timer_fire_next(void);

#endif
