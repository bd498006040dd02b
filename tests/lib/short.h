/* `make test` sets TEST_SHORT, and leaves further seeds, rounds and sizes to `make test-full`. */
#ifndef TESTS_LIB_SHORT_H
#define TESTS_LIB_SHORT_H

#include <stdint.h>
#include <stdlib.h>

static inline uint32_t short_or_full(uint32_t in_short, uint32_t in_full)
{
    const char *value = getenv("TEST_SHORT");

    return value != NULL && value[0] != '\0' ? in_short : in_full;
}

#endif
