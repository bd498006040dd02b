/* dsn-signer: a member's signing keys, outside its node. It may end at any instant, so it never tidies up. */
#include <errno.h>
#include <event2/event.h>
#include <fcntl.h>
#include <semaphore.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/file.h"
#include "common/log.h"
#include "common/supervisor.h"
#include "consensus/signer/call.h"
#include "consensus/signer/session.h"

/* A node has one for each epoch that runs, and one for receipts. */
#define SESSIONS_MAX 32u

struct settings {
    char *key;
    char *data_dir;
    char *socket;
    bool bonded;
};

#define FIELD(member) offsetof(struct settings, member)

static const struct config_field fields[] = {
    {"key", CONFIG_STRING, FIELD(key), NULL, 0, 0, NULL,
     "file with the signing key; keys from dsn committee rekey are read from the same directory",
     0},
    {"data_dir", CONFIG_STRING, FIELD(data_dir), NULL, 0, 0, NULL,
     "directory that records what was signed; never restore it from a backup", 0},
    {"socket", CONFIG_STRING, FIELD(socket), NULL, 0, 0, NULL,
     "UNIX socket to create, accessible to this user and group", 0},
    {"bonded", CONFIG_BOOL, FIELD(bonded), "false", 0, 0, NULL,
     "refuse to sign conflicting receipts for committed transactions; required if the member has a "
     "bond on L1",
     0},
};

static const struct config_program program = {
    .name = "dsn-signer",
    .about = "Holds a member's signing key for dsn-node --signer, and refuses to sign conflicting "
             "messages.",
    .fields = fields,
    .fields_count = sizeof fields / sizeof fields[0],
};

static struct vault vault;
static sem_t seats;

static int fail(const struct error_line *error, int code)
{
    log_plain("dsn-signer: %s", error->text);
    return code;
}

static void *serve(void *argument)
{
    const int fd = (int)(intptr_t)argument;
    struct error_line error;
    const enum status status = session_serve(&vault, fd, &error);

    if (status != OK) exit(fail(&error, status == ERR_IO ? EXIT_FAILURE : EXIT_USAGE));
    (void)close(fd);
    sem_post(&seats);
    return NULL;
}

static void on_caller(evutil_socket_t listener, short what, void *context)
{
    const int fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    pthread_t thread;
    (void)what, (void)context;

    if (fd < 0) return;
    if (sem_trywait(&seats) != 0) {
        (void)close(fd);
        return;
    }
    CHECK(pthread_create(&thread, NULL, serve, (void *)(intptr_t)fd) == 0);
    pthread_detach(thread);
}

/* For as long as the process lives. Its name is made durable, too. */
static enum status take_directory(const char *path, struct error_line *error)
{
    const bool is_new = mkdir(path, 0700) == 0;
    const int fd = is_new || errno == EEXIST ? open(path, O_RDONLY | O_DIRECTORY) : -1;

    if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0 &&
        fsync(is_new ? openat(fd, "..", O_RDONLY) : fd) == 0)
        return OK;
    return error_line_set(error, ERR_IO, "--data-dir: %s: %s", path,
                          errno == EWOULDBLOCK ? "another signer uses it" : strerror(errno));
}

/* In place of one that nobody listens on. */
static enum status take_socket(int *ret_fd, const char *path, struct error_line *error)
{
    struct stat found;

    if (lstat(path, &found) == 0 && S_ISSOCK(found.st_mode) && call_connect(path) < 0 &&
        errno == ECONNREFUSED)
        (void)unlink(path);
    const mode_t mask = umask(0117);
    *ret_fd = call_listen(path);
    (void)umask(mask);
    return *ret_fd >= 0 ? OK
                        : error_line_set(error, ERR_IO, "--socket: %s: %s", path, strerror(errno));
}

int main(int argc, char **argv)
{
    static struct settings settings;
    struct error_line error;
    int listener;
    const int code = config_start(&settings, NULL, &program, argc, argv);

    if (code != CONFIG_RUN) return code;
    if (take_directory(settings.data_dir, &error) != OK) return fail(&error, EXIT_FAILURE);
    const enum status status =
        vault_init(&vault, settings.key, settings.data_dir, settings.bonded, &error);
    if (status != OK) return fail(&error, file_blame(status) == ERR_IO ? EXIT_FAILURE : EXIT_USAGE);
    if (take_socket(&listener, settings.socket, &error) != OK) return fail(&error, EXIT_FAILURE);

    struct event_base *base = event_base_new();
    CHECK(base != NULL && sem_init(&seats, 0, SESSIONS_MAX) == 0);
    struct event *callers = event_new(base, listener, EV_READ | EV_PERSIST, on_caller, NULL);
    event_add(callers, NULL);
    char ready[LOG_LINE_BYTES_MAX];
    (void)snprintf(ready, sizeof ready, "signer: serving on %s", settings.socket);
    supervisor_serve(base, ready);
    event_free(callers);
    event_base_free(base);
    return EXIT_SUCCESS;
}
