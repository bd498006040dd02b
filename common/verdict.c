#include "common/verdict.h"

#include <stdarg.h>
#include <stdio.h>

struct verdict verdict_make(enum verdict_reason reason, uint32_t retry_ms, const char *format, ...)
{
    struct verdict verdict = {reason, retry_ms, ""};
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(verdict.text, sizeof verdict.text, format, arguments);
    va_end(arguments);
    return verdict;
}

struct verdict verdict_retry(enum verdict_reason reason, uint32_t retry_ms, const char *format, ...)
{
    char cause[128];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(cause, sizeof cause, format, arguments);
    va_end(arguments);
    return verdict_make(reason, retry_ms, "%s; retry in %u s", cause,
                        retry_ms / 1000 + (retry_ms % 1000 > 0));
}
