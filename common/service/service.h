/* Start-up and shutdown of dsn-sequencer, dsn-feeder, dsn-observer and dsn-rollup: the event loop, signals, exit codes,
 * access flags, /healthz and /metrics. */
#ifndef COMMON_SERVICE_SERVICE_H
#define COMMON_SERVICE_SERVICE_H

#include <stdio.h>

#include "common/http/http.h"

/* The stages of a program. Each receives the context of service_run. */
struct service {
    const char *name; /* begins the error line */
    enum status (*open)(void *context, struct event_base *base, struct error_line *error);
    int (*run)(void *context);    /* calls service_serve, and returns the exit code */
    void (*close)(void *context); /* also if `open` failed or was not called */
};

/* Runs the stages with a new event loop, and returns the exit code. If `open` fails, prints its line and returns
 * EXIT_USAGE for ERR_CONFIG, else EXIT_FAILURE. */
int service_run(const struct service *service, void *context);

struct service_reload {
    struct server_access *access;
    void (*on_reloaded)(void *context); /* after a successful reload; may be NULL */
    void *context;
};

/* Logs the ready line and serves until SIGINT, SIGTERM or a loop break. With `reload`, SIGHUP reloads the access files as
 * common/hangup.h says, and main has made that header's first two calls. */
void service_serve(struct event_base *base,
                   const struct service_reload *reload,
                   const char *ready_format,
                   ...) __attribute__((format(printf, 3, 4)));

/* Part of a program's settings. A flag that the program lacks stays zero. */
struct service_access_flags {
    char *tls_certificate;
    char *tls_key;
    char *token_file;
    struct config_list trusted_proxy;
    struct config_list skip_proxy;
    uint64_t limit_address_tps;
    uint64_t limit_address_bytes;
};

bool service_has_access_files(const struct service_access_flags *flags);

/* Reads the files, and warns if tokens would reach `listen` ("host:port") unencrypted. ERR_CONFIG with a line. `access`
 * starts zeroed, and the caller closes it also after a failure. */
enum status service_open_access(struct server_access *access,
                                const struct service_access_flags *flags,
                                namespace_t ns,
                                const char *listen,
                                struct error_line *error);

/* The handler of GET /healthz. */
void service_healthz(void *context, struct http_request *request);

/* Replies to GET /metrics with what `write` prints (common/metrics.h). Any thread. */
void service_reply_metrics(struct http_request *request,
                           void (*write)(void *context, FILE *out),
                           void *context);

/* /healthz and /readyz need no token. A POST needs the right to submit, and the rest the right to read. */
enum token_right service_right_of(const char *method, const char *path);

#endif
