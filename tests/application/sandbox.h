/* rollup-kernel/kernel/runtime/sandbox.h for an application that is compiled natively. It counts no steps. */
#ifndef TESTS_APPLICATION_SANDBOX_H
#define TESTS_APPLICATION_SANDBOX_H

/* Ends the running callback as a trap. Returns if there is none. */
void sandbox_trap(void);

#endif
