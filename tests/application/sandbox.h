/* rollup-kernel/kernel/runtime/sandbox.h for an application that is compiled natively. It counts only the fixed prices of tables
 * and timers. A kernel counts those too, so a callback that exceeds the limit here also exceeds it there. */
#ifndef TESTS_APPLICATION_SANDBOX_H
#define TESTS_APPLICATION_SANDBOX_H

/* Ends the running callback as a trap. Returns if there is none. */
void sandbox_trap(void);

#endif
