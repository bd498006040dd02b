/* How a program of the command line reports that it failed: one line on stderr, "COMMAND: text". */
#ifndef CLI_FAIL_H
#define CLI_FAIL_H

#include "common/config/config.h"

/* The exit code of a command that cannot tell its result. A call may have run, or may still run. */
#define EXIT_UNKNOWN 3

/* Prints the line. Returns the exit code: 1 for ERR_IO, a failure while running; else 2, for wrong flags, files or values. */
int dsn_fail(const char *command, const struct error_line *error, enum status status);

/* The same for a line that is still to be made. Like error_line_set, it hides passwords and control characters. */
__attribute__((format(printf, 3, 4))) int dsn_failf(const char *command,
                                                    enum status status,
                                                    const char *format,
                                                    ...);

/* Flushes the stream. True if a write to it has failed, unless its reader has left. */
bool dsn_output_is_lost(FILE *stream);

/* Returns the program's exit code. If standard output is lost, this prints a line, and success becomes EXIT_UNKNOWN.
 * It does not become 1, because a script could then repeat a payment that was made. */
int dsn_finish(const char *program, int code);

#endif
