/* Comes before every source of the kernel built for the tests: the test sets the work of a run and of a level. */
#ifndef TESTS_KERNEL_BUDGET_H
#define TESTS_KERNEL_BUDGET_H

#include <stdint.h>

#define WORK_RUN_MAX   budget_of_test()
#define WORK_LEVEL_MAX level_of_test()

uint64_t budget_of_test(void);
uint64_t level_of_test(void);

#endif
