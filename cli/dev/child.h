/* A DSN program that `dsn dev` runs, with its output appended to a log file.
 *
 * Linux kills a child when the thread that started it ends, so start children from the main thread.
 * A child has its own process group: Ctrl-C reaches only the parent, which stops them in order. */
#ifndef CLI_DEV_CHILD_H
#define CLI_DEV_CHILD_H

#include <limits.h>
#include <sys/types.h>

#include "common/config/config.h"

#define CHILD_ARGUMENTS_MAX (CONFIG_LIST_MAX + 22u)

struct child {
    char name[32];
    const char *program; /* its path in a build tree; installed, it is beside `dsn` */
    char log_path[PATH_MAX];
    char *arguments[CHILD_ARGUMENTS_MAX + 1];
    size_t arguments_count;
    FILE *log; /* positioned at the first line that was not read yet */
    pid_t pid; /* 0: not running */
    int wait_status;
    bool shows_output; /* of a command: the user gets its log when it has succeeded */
};

/* The log is DIRECTORY/NAME.log. */
void child_init(struct child *child, const char *name, const char *program, const char *directory);

/* Appends one argument. */
void child_add(struct child *child, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* The child inherits no DSN_ setting but DSN_LOG_LEVEL. ERR_IO with a line. */
enum status child_start(struct child *child, struct error_line *error);

/* Does not wait. */
bool child_is_running(struct child *child);

/* For a child that has ended: a line with the cause. ERR_CONFIG if it refused its input, else ERR_IO. */
enum status child_explain(struct child *child, struct error_line *error);

/* Copies the new lines of its log to stderr: those that `is_shown` accepts, or with NULL all. */
void child_forward_log(struct child *child, bool (*is_shown)(const char *line));

/* Does nothing to a child that has ended. */
void child_signal(const struct child *child, int number);

/* Kills it if it still runs, and waits for its end. */
void child_close(struct child *child);

#endif
