/* The stack and the registers of a task. Control passes only between the scheduler and a task. */
#ifndef TESTS_SYSTEM_MACHINE_CONTEXT_H
#define TESTS_SYSTEM_MACHINE_CONTEXT_H

#include <setjmp.h>

struct context {
    void *stack; /* NULL before it first runs */
    jmp_buf registers;
};

/* In the scheduler: runs the context until it calls context_suspend. The first time, it begins at
 * `entry`, which must not return. */
void context_resume(struct context *context, void (*entry)(void));
void context_suspend(struct context *context);

/* The context will not be resumed again. It may still be running: its stack is reused only by a
 * later context_resume. */
void context_release(struct context *context);

#endif
