#include "tests/application/checked/place.h"

#include <stdbool.h>
#include <string.h>

static struct dsn_test_place current;

static bool is_in_sdk(const char *file)
{
    return strstr(file, "rollup-kernel/application/") != NULL;
}

struct dsn_test_place dsn_test_enter(const char *file, int line)
{
    const struct dsn_test_place previous = current;

    if (!is_in_sdk(file)) current = (struct dsn_test_place){file, line};
    return previous;
}

void dsn_test_leave(const struct dsn_test_place *previous)
{
    current = *previous;
}

struct dsn_test_place dsn_test_here(void)
{
    return current;
}

struct dsn_test_place dsn_test_blame(const char *file, int line)
{
    const struct dsn_test_place caller = current;

    current.file = NULL;
    return is_in_sdk(file) && caller.file != NULL ? caller : (struct dsn_test_place){file, line};
}
