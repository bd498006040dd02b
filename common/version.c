#include "common/version.h"

#include <stdio.h>

__attribute__((weak)) const char *version_commit(void)
{
    return "unknown";
}

void version_print(const char *program)
{
    printf("%s %s+commit.%s\n", program, DSN_VERSION, version_commit());
}
