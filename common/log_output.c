#include "common/log_output.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/log.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed;        /* start_writer initializes it */
static char kept[LOG_KEPT_BYTES_MAX]; /* lines, the first of them perhaps without its beginning */
static size_t kept_len;
static uint64_t dropped; /* lines, since the last line that told of it */
static bool has_writer;
static bool is_writing; /* the writer is in the middle of a line */

/* Writes what can be written without waiting. What fails for another reason counts as written: there
 * is nowhere to report it. */
static size_t write_at_once(const char *line, size_t len)
{
    struct stat stat;
    ssize_t written;

    if (fstat(STDERR_FILENO, &stat) != 0) return len;
    if (S_ISREG(stat.st_mode)) {
        written = write(STDERR_FILENO, line, len);
    } else if (S_ISSOCK(stat.st_mode)) {
        written = send(STDERR_FILENO, line, len, MSG_DONTWAIT | MSG_NOSIGNAL);
    } else {
        /* The same pipe or terminal, in a description of our own. */
        const int fd = open("/proc/self/fd/2", O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
        if (fd < 0) return 0;
        written = write(fd, line, len);
        const int why = errno;
        (void)close(fd);
        errno = why;
    }
    if (written >= 0) return (size_t)written;
    return errno == EAGAIN ? 0 : len;
}

static void write_patiently(const char *line, size_t len)
{
    struct pollfd room = {.fd = STDERR_FILENO, .events = POLLOUT};

    while (len > 0) {
        const ssize_t written = write(STDERR_FILENO, line, len);
        if (written < 0 && errno == EAGAIN) (void)poll(&room, 1, -1);
        if (written < 0 && errno != EAGAIN && errno != EINTR) return;
        if (written > 0) {
            line += written;
            len -= (size_t)written;
        }
    }
}

static bool keep(const char *line, size_t len)
{
    if (len > sizeof kept - kept_len) return false;
    memcpy(kept + kept_len, line, len);
    kept_len += len;
    pthread_cond_broadcast(&changed);
    return true;
}

/* Puts the number of dropped lines where they are missing. False: no room yet. */
static bool tell_dropped(void)
{
    char text[80];
    char line[LOG_LINE_BYTES_MAX];

    if (dropped == 0) return true;
    snprintf(text, sizeof text, "log: %" PRIu64 " lines are missing here: nobody read them",
             dropped);
    if (!keep(line, log_format(line, clock_wall_ms(), LOG_LEVEL_WARN, text))) return false;
    dropped = 0;
    return true;
}

static void *run_writer(void *context)
{
    char line[LOG_LINE_BYTES_MAX];

    pthread_mutex_lock(&lock);
    for (;;) {
        (void)tell_dropped();
        if (kept_len == 0) {
            pthread_cond_wait(&changed, &lock);
            continue;
        }
        const char *end = memchr(kept, '\n', kept_len);
        const size_t len = end == NULL ? kept_len : (size_t)(end - kept) + 1;
        memcpy(line, kept, len);
        kept_len -= len;
        memmove(kept, kept + len, kept_len);
        is_writing = true;
        pthread_mutex_unlock(&lock);
        write_patiently(line, len);
        pthread_mutex_lock(&lock);
        is_writing = false;
        pthread_cond_broadcast(&changed);
    }
    return context;
}

/* Signals stay with the threads that had them. */
static bool start_writer(void)
{
    pthread_t thread;
    sigset_t all;
    sigset_t before;
    pthread_condattr_t monotonic;

    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&changed, &monotonic);
    pthread_condattr_destroy(&monotonic);
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    has_writer = pthread_create(&thread, NULL, run_writer, NULL) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (!has_writer) return false;
    (void)pthread_detach(thread);
    (void)atexit(log_output_flush);
    return true;
}

void log_output_write(const char *line, size_t len)
{
    size_t done = 0;

    pthread_mutex_lock(&lock);
    if (kept_len == 0 && !is_writing && dropped == 0) done = write_at_once(line, len);
    if (done < len) {
        const bool is_kept =
            (has_writer || start_writer()) && tell_dropped() && keep(line + done, len - done);
        dropped += !is_kept;
    }
    pthread_mutex_unlock(&lock);
}

void log_output_flush(void)
{
    struct timespec deadline;

    (void)clock_gettime(CLOCK_MONOTONIC, &deadline);
    deadline.tv_sec += LOG_FLUSH_MS_MAX / 1000;
    pthread_mutex_lock(&lock);
    while (has_writer && (kept_len > 0 || is_writing || dropped > 0)) {
        if (pthread_cond_timedwait(&changed, &lock, &deadline) != 0) break;
    }
    pthread_mutex_unlock(&lock);
}
