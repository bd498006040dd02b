/* What a person would do in a shell: run a program, or ask an HTTP port. */
#include <event2/event.h>
#include <stdarg.h>
#include <stdlib.h>

#include "common/http/http.h"
#include "tests/system/world/world.h"

#define WORDS_MAX       128u
#define REPLY_MS_MAX    2000u
#define REPLY_BYTES_MAX (1u << 20)

char *text(const char *format, ...)
{
    va_list arguments;
    char *result;

    va_start(arguments, format);
    CHECK(vasprintf(&result, format, arguments) >= 0);
    va_end(arguments);
    return result;
}

struct sim_process *command_start(struct sim_host *host, const char *line)
{
    const char *words[WORDS_MAX] = {NULL};
    char *copy = text("%s", line), *rest = copy;

    for (size_t count = 0; rest != NULL; count++) {
        CHECK(count + 1 < WORDS_MAX);
        words[count] = strsep(&rest, " ");
    }
    struct sim_process *process = sim_spawn(host, words);
    free(copy);
    return process;
}

const char *command_last_line(const struct sim_process *process)
{
    const char *log = sim_process_log(process);
    const size_t len = u64_minus(strlen(log), 1);
    const char *newline = memrchr(log, '\n', len);
    const char *line = newline != NULL ? newline + 1 : log;

    return text("%.*s", (int)(log + len - line), line);
}

struct sim_process *command_run(struct sim_host *host, const char *line)
{
    const uint64_t since = sim_now();
    struct sim_process *process = command_start(host, line);

    while (sim_process_wait(process, sim_now() + SIM_SECOND) == SIM_RUNNING)
        world_keep_waiting(since, "`%s` does not end", line);
    return process;
}

struct sim_process *command_insist(struct sim_host *host, const char *line)
{
    for (const uint64_t since = sim_now();; sim_sleep(2 * SIM_SECOND)) {
        struct sim_process *process = command_run(host, line);

        if (sim_process_status(process) == EXIT_SUCCESS) return process;
        world_keep_waiting(since, "`%s` fails: %s", line, command_last_line(process));
    }
}

static void on_reply(void *context, const struct http_response *response)
{
    char **ret_body = context;

    if (response->code == 200)
        *ret_body = text("%.*s", (int)response->body.len, (const char *)response->body.data);
}

char *http_get_text(const char *host, uint16_t port, const char *path)
{
    struct event_base *base = event_base_new();
    char *body = NULL;
    struct http_call_options options = {.url.port = port,
                                        .token = WORLD_TOKEN,
                                        .method = "GET",
                                        .path = path,
                                        .timeout_ms = REPLY_MS_MAX,
                                        .response_bytes_max = REPLY_BYTES_MAX,
                                        .on_done = on_reply,
                                        .context = &body};

    (void)snprintf(options.url.host, sizeof options.url.host, "%s", host);
    (void)http_call_start(base, &options);
    (void)event_base_dispatch(base);
    event_base_free(base);
    return body;
}

json_t *http_get_json(const char *host, uint16_t port, const char *path)
{
    char *body = http_get_text(host, port, path);
    json_t *json = body != NULL ? json_loads(body, JSON_DECODE_ANY, NULL) : NULL;

    free(body);
    return json;
}
