/* libgcc has a __wrap_pthread_create of its own, for split stacks, and the linker would prefer it to
 * the simulator's. So each program is linked with one that calls the simulator by another name. */
#ifndef TESTS_SYSTEM_MACHINE_THREAD_SHIM_H
#define TESTS_SYSTEM_MACHINE_THREAD_SHIM_H

#include <pthread.h>

__typeof__(pthread_create) sim_thread_create;

#endif
