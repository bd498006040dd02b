#include "tests/system/selftest/cases.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

static const char *expected_failure;

static void accept_expected_failure(const char *text)
{
    if (expected_failure != NULL && strstr(text, expected_failure) != NULL) sim_exit(EXIT_SUCCESS);
}

static bool passes(const struct test_case *test)
{
    int status;

    (void)fflush(stdout);
    const pid_t child = fork();
    if (child == 0) {
        expected_failure = test->failure;
        sim_init(1);
        sim_on_failure(accept_expected_failure);
        sim_run(test->run, NULL);
        sim_exit(test->failure == NULL ? EXIT_SUCCESS : EXIT_FAILURE);
    }
    CHECK(child > 0 && waitpid(child, &status, 0) == child);
    return status == 0;
}

int run_cases(const struct test_case *cases, size_t count)
{
    size_t failed = 0;

    for (size_t i = 0; i < count; i++) {
        const bool has_passed = passes(&cases[i]);

        printf("%s %s\n", has_passed ? "ok    " : "FAILED", cases[i].name);
        failed += !has_passed;
    }
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

void run_on(struct sim_host *host, sim_callback *main, void *argument)
{
    CHECK(sim_process_wait(sim_spawn_function(host, "test", main, argument), SIM_NEVER) == 0);
}
