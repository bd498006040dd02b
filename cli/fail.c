#include "cli/fail.h"

#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int dsn_fail(const char *command, const struct error_line *error, enum status status)
{
    (void)fprintf(stderr, "%s: %s\n", command, error->text);
    return status == ERR_IO ? EXIT_FAILURE : EXIT_USAGE;
}

int dsn_failf(const char *command, enum status status, const char *format, ...)
{
    struct error_line error;
    char text[sizeof error.text];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    return dsn_fail(command, &error, error_line_set(&error, status, "%s", text));
}

bool dsn_output_is_lost(FILE *stream)
{
    if (fflush(stream) == 0 && !ferror(stream)) return false;
    /* A reader may leave when it has read enough. Without events, poll reports only that, or a closed descriptor. */
    return poll(&(struct pollfd){.fd = fileno(stream)}, 1, 0) != 1;
}

int dsn_finish(const char *program, int code)
{
    if (!dsn_output_is_lost(stdout)) return code;
    (void)fprintf(stderr, "%s: standard output: a write failed, so it is incomplete%s\n", program,
                  code == EXIT_SUCCESS ? "; the command itself succeeded" : "");
    return code == EXIT_SUCCESS ? EXIT_UNKNOWN : code;
}
