#include "common/service/service.h"

#include <event2/event.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/hangup.h"
#include "common/log.h"
#include "common/supervisor.h"

int service_run(const struct service *service, void *context)
{
    struct event_base *base = event_base_new();
    struct error_line error = {""};
    int code;

    CHECK(base != NULL);
    (void)signal(SIGPIPE, SIG_IGN);
    enum status status = waiting_check_descriptors(&error);
    if (status == OK) status = service->open(context, base, &error);
    if (status == OK) {
        code = service->run(context);
    } else {
        log_plain("%s: %s", service->name, error.text);
        code = status == ERR_CONFIG ? EXIT_USAGE : EXIT_FAILURE;
    }
    service->close(context);
    event_base_free(base);
    return code;
}

static void on_hangup(evutil_socket_t fd, short what, void *context)
{
    const struct service_reload *reload = context;

    (void)fd;
    (void)what;
    if (server_access_reload(reload->access) && reload->on_reloaded != NULL)
        reload->on_reloaded(reload->context);
}

void service_serve(struct event_base *base,
                   const struct service_reload *reload,
                   const char *ready_format,
                   ...)
{
    struct service_reload own = {0};
    struct event *hangup = NULL;
    char ready[LOG_LINE_BYTES_MAX];
    va_list arguments;

    if (reload != NULL) {
        own = *reload;
        hangup = hangup_open(base, on_hangup, &own);
    }
    va_start(arguments, ready_format);
    (void)vsnprintf(ready, sizeof ready, ready_format, arguments);
    va_end(arguments);
    supervisor_serve(base, ready);
    hangup_close(hangup);
}

bool service_has_access_files(const struct service_access_flags *flags)
{
    return flags->tls_certificate[0] != '\0' || flags->token_file[0] != '\0';
}

enum status service_open_access(struct server_access *access,
                                const struct service_access_flags *flags,
                                namespace_t ns,
                                const char *listen,
                                struct error_line *error)
{
    const struct access_files files = {
        flags->tls_certificate, flags->tls_key, flags->token_file, NULL, true, ns};
    const struct rates rates = {flags->limit_address_tps, flags->limit_address_bytes};
    const struct config_list *proxies = &flags->trusted_proxy;
    const enum status status = server_access_open(access, &files, &rates, error);

    if (status != OK) return status;
    for (size_t i = 0; i < proxies->count; i++)
        if (!access_guard_trust_proxy(access->guard, proxies->items[i]))
            return error_line_set(
                error, ERR_CONFIG,
                "--trusted-proxy: %s: expected an IP address, such as 127.0.0.1 or ::1, or a "
                "subnet, such as 10.0.0.0/8",
                proxies->items[i]);
    for (size_t i = 0; i < flags->skip_proxy.count; i++)
        if (!access_guard_skip_proxy(access->guard, flags->skip_proxy.items[i]))
            return error_line_set(
                error, ERR_CONFIG,
                "--skip-proxy: %s: expected a subnet that holds only proxies, such "
                "as 10.0.0.0/24",
                flags->skip_proxy.items[i]);
    server_access_warn(access, listen);
    return OK;
}

void service_healthz(void *context, struct http_request *request)
{
    (void)context;
    http_reply(request, 200, "text/plain", "ok");
}

void service_reply_metrics(struct http_request *request,
                           void (*write)(void *context, FILE *out),
                           void *context)
{
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);

    CHECK(out != NULL);
    write(context, out);
    CHECK(fclose(out) == 0);
    http_reply(request, 200, "text/plain; version=0.0.4", text);
    free(text);
}

enum token_right service_right_of(const char *method, const char *path)
{
    if (strcmp(path, "/healthz") == 0 || strcmp(path, "/readyz") == 0) return TOKEN_OPEN;
    return strcmp(method, "POST") == 0 ? TOKEN_SUBMIT : TOKEN_READ;
}
