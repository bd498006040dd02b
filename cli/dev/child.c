#include "cli/dev/child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/log.h"

void child_init(struct child *child, const char *name, const char *program, const char *directory)
{
    *child = (struct child){.program = program};
    (void)snprintf(child->name, sizeof child->name, "%s", name);
    (void)snprintf(child->log_path, sizeof child->log_path, "%s/%s.log", directory, name);
    child_add(child, "%s", basename(program));
}

void child_add(struct child *child, const char *format, ...)
{
    va_list values;

    CHECK(child->arguments_count < CHILD_ARGUMENTS_MAX);
    va_start(values, format);
    const int len = vasprintf(&child->arguments[child->arguments_count++], format, values);
    va_end(values);
    CHECK(len >= 0);
}

/* PATH is not searched, because it may lead to another version. */
static enum status find_program(char *ret,
                                size_t capacity,
                                const char *program,
                                struct error_line *error)
{
    char folder[PATH_MAX];

    if (realpath("/proc/self/exe", folder) == NULL)
        return error_line_set(error, ERR_IO, "/proc/self/exe: %s; is /proc mounted?",
                              strerror(errno));
    *strrchr(folder, '/') = '\0';
    (void)snprintf(ret, capacity, "%s/%s", folder, basename(program));
    if (access(ret, X_OK) == 0) return OK;
    (void)snprintf(ret, capacity, "%s/../%s", folder, program);
    if (access(ret, X_OK) == 0) return OK;
    return error_line_set(error, ERR_IO,
                          "%s: not found; expected it in %s or in the same build tree",
                          basename(program), folder);
}

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* The user's settings may be meant for another network. The array is from malloc. */
static char **make_environment(void)
{
    size_t count = 0, kept = 0;

    while (environ[count] != NULL)
        count++;
    char **environment = calloc(count + 1, sizeof *environment);
    CHECK(environment != NULL);
    for (size_t i = 0; i < count; i++) {
        if (starts_with(environ[i], "DSN_") && !starts_with(environ[i], "DSN_LOG_LEVEL=")) continue;
        if (!starts_with(environ[i], "NOTIFY_SOCKET=")) environment[kept++] = environ[i];
    }
    return environment;
}

static pid_t spawn(const char *path, char *const *arguments, int log_fd)
{
    static const char failure[] = "the program cannot be executed\n";
    char **environment = make_environment();
    const pid_t parent = getpid();
    const pid_t pid = fork();

    if (pid != 0) {
        free(environment);
        return pid;
    }
    (void)signal(SIGTERM, SIG_DFL);
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent && setpgid(0, 0) == 0 &&
        dup2(log_fd, STDOUT_FILENO) >= 0 && dup2(log_fd, STDERR_FILENO) >= 0)
        execve(path, arguments, environment);
    (void)!write(log_fd, failure, sizeof failure - 1);
    _exit(EXIT_FAILURE);
}

enum status child_start(struct child *child, struct error_line *error)
{
    char path[PATH_MAX + 64];
    enum status status = find_program(path, sizeof path, child->program, error);

    if (status != OK) return status;
    const int fd = open(child->log_path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (fd >= 0) child->log = fopen(child->log_path, "re");
    if (child->log == NULL || fseek(child->log, 0, SEEK_END) != 0) {
        status = error_line_set(error, ERR_IO, "%s: %s", child->log_path, strerror(errno));
    } else {
        const pid_t pid = spawn(path, child->arguments, fd);
        if (pid > 0)
            child->pid = pid;
        else
            status = error_line_set(error, ERR_IO, "cannot start %s: %s", path, strerror(errno));
    }
    if (fd >= 0) (void)close(fd);
    return status;
}

bool child_is_running(struct child *child)
{
    if (child->pid != 0 && waitpid(child->pid, &child->wait_status, WNOHANG) != 0) child->pid = 0;
    return child->pid != 0;
}

static bool read_line(struct child *child, char ret[LOG_LINE_BYTES_MAX + 1])
{
    clearerr(child->log);
    return fgets(ret, LOG_LINE_BYTES_MAX + 1, child->log) != NULL;
}

enum status child_explain(struct child *child, struct error_line *error)
{
    char last[LOG_LINE_BYTES_MAX + 1] = "";

    if (WIFSIGNALED(child->wait_status))
        return error_line_set(error, ERR_IO, "%s was killed by signal %d (log: %s)", child->name,
                              WTERMSIG(child->wait_status), child->log_path);
    while (read_line(child, last))
        last[strcspn(last, "\n")] = '\0';
    const int code = WEXITSTATUS(child->wait_status);
    return error_line_set(error, code == EXIT_USAGE ? ERR_CONFIG : ERR_IO,
                          "%s exited with code %d%s%s (log: %s)", child->name, code,
                          last[0] != '\0' ? ": " : "", last, child->log_path);
}

void child_forward_log(struct child *child, bool (*is_shown)(const char *line))
{
    char line[LOG_LINE_BYTES_MAX + 1];

    while (read_line(child, line))
        if (is_shown == NULL || is_shown(line)) (void)fputs(line, stderr);
}

void child_signal(const struct child *child, int number)
{
    if (child->pid != 0) (void)kill(child->pid, number);
}

void child_close(struct child *child)
{
    child_signal(child, SIGKILL);
    if (child->pid != 0) (void)TEMP_FAILURE_RETRY(waitpid(child->pid, NULL, 0));
    if (child->log != NULL) (void)fclose(child->log);
    for (size_t i = 0; i < child->arguments_count; i++)
        free(child->arguments[i]);
}
