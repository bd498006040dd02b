/* Tests of the machine. Each runs as the main task of a fresh machine, in a child process. */
#ifndef TESTS_SYSTEM_SELFTEST_CASES_H
#define TESTS_SYSTEM_SELFTEST_CASES_H

#include "tests/system/disk/disk.h"

struct test_case {
    const char *name;
    sim_callback *run;
    const char *failure; /* text with which sim_fail must end it; NULL: it must return */
};

/* clang-format off */
#define TEST_CASE(function) {#function, function, NULL}
/* clang-format on */

/* The exit code. */
int run_cases(const struct test_case *cases, size_t count);

/* Runs the function as a process, and waits for its end. */
void run_on(struct sim_host *host, sim_callback *main, void *argument);

#endif
