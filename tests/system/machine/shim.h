/* The two seams that must be linked into each program, and what they call in the simulator. */
#ifndef TESTS_SYSTEM_MACHINE_SHIM_H
#define TESTS_SYSTEM_MACHINE_SHIM_H

#include <pthread.h>

__typeof__(pthread_create) sim_thread_create;

/* Between the two, the current task takes no time for the disk and is not preempted. */
void sim_task_pin(void);
void sim_task_unpin(void);

#endif
