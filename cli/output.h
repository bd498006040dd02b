/* The file that a command is told to write. A command replaces only a file of the kind that it
 * writes, so a mistyped name cannot destroy a key or a committee file. */
#ifndef CLI_OUTPUT_H
#define CLI_OUTPUT_H

#include "common/config/config.h"

enum output_kind {
    OUTPUT_MOTION,
    OUTPUT_PROPOSAL, /* of dsn settings or dsn upgrade */
    OUTPUT_KERNEL,
    OUTPUT_LIBRARY, /* a compiled kernel */
    OUTPUT_TIMES,   /* the listener's CSV */
};

/* OK when `path` does not exist, is empty, is of that kind, or is no regular file (a pipe, a
 * terminal). Otherwise ERR_CONFIG with a line that names `flag` and `path`. */
enum status output_check(const char *flag,
                         const char *path,
                         enum output_kind kind,
                         struct error_line *error);

/* Checks the file of --output and writes it. A regular file is replaced atomically, and anything
 * else is written in place. Errors of output_check, and ERR_IO. */
enum status output_write(const char *path,
                         enum output_kind kind,
                         struct bytes content,
                         struct error_line *error);

/* Empties or creates a file that others read while it grows, so it cannot be replaced at the end. A regular file stays locked until
 * it is closed. NULL with a line, also while another process writes it. */
FILE *output_create(const char *path, struct error_line *error);

#endif
