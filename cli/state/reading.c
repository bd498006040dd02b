#include "cli/state/reading.h"

#include <inttypes.h>
#include <stdlib.h>

#include "cli/call/outcome_text.h"
#include "cli/fail.h"
#include "common/clock.h"
#include "common/json_fields.h"

/* A server waits up to 10 s for --after, and a final read then asks the rollup node. */
#define ATTEMPT_US 30000000u

enum status reading_init(struct reading *reading, const struct reading_flags *flags)
{
    *reading = (struct reading){.flags = flags, .deadline_us = clock_now_us() + flags->timeout};
    return ask_expect_rollup(flags->rollup, &reading->error);
}

static void append(struct reading *reading, const char *text)
{
    const size_t len = strlen(text);

    if (reading->len + len < sizeof reading->target)
        memcpy(reading->target + reading->len, text, len + 1);
    reading->len += len;
}

static void append_escaped(struct reading *reading, const char *text)
{
    static const char plain[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~";

    for (; *text != '\0'; text++) {
        char piece[4] = {*text};

        if (strchr(plain, *text) == NULL)
            (void)snprintf(piece, sizeof piece, "%%%02X", (unsigned char)*text);
        append(reading, piece);
    }
}

void reading_begin(struct reading *reading, const char *route, const char *name)
{
    char after[24];

    reading->len = 0;
    append(reading, route);
    append_escaped(reading, name);
    (void)snprintf(after, sizeof after, "%" PRIu64, reading->flags->after);
    reading_add(reading, "after", reading->flags->after > 0 ? after : NULL);
    reading_add(reading, "final", reading->flags->is_final ? "true" : NULL);
}

void reading_add(struct reading *reading, const char *name, const char *value)
{
    if (value == NULL) return;
    append(reading, strchr(reading->target, '?') == NULL ? "?" : "&");
    append(reading, name);
    append(reading, "=");
    append_escaped(reading, value);
}

enum status reading_ask(json_t **ret_answer, struct reading *reading)
{
    const struct reading_flags *flags = reading->flags;
    struct server server = {"--sequencer-url", flags->sequencer_url, flags->tls_ca,
                            flags->token_file, 0};

    if (reading->len >= sizeof reading->target)
        return error_line_set(&reading->error, ERR_CONFIG,
                              "the request has %zu bytes; expected fewer than %u", reading->len,
                              READING_TARGET_BYTES_MAX);
    if (clock_now_us() >= reading->deadline_us)
        return error_line_set(&reading->error, ERR_IO, "no complete answer within --timeout");
    for (;;) {
        struct answer answer;

        server.timeout_us =
            u64_min(u64_minus(reading->deadline_us, clock_now_us()) + 1000, ATTEMPT_US);
        const enum status status =
            ask_bytes(&answer, &server, reading->target, (struct bytes){NULL, 0}, &reading->error);
        if (status == OK && answer.code == 200 && answer.json != NULL) {
            *ret_answer = answer.json;
            return OK;
        }
        const bool is_wrong =
            status != OK || answer.code == 400 || json_has_text(answer.json, "code", "no_table");
        /* The message names the wrong argument, which is not the URL. */
        if (is_wrong && status == OK && json_text_of(answer.json, "message")[0] != '\0')
            (void)error_line_set(&reading->error, ERR_CONFIG, "%s",
                                 json_text_of(answer.json, "message"));
        const bool may_pass = answer.code == 503 || ask_is_passing(&answer);
        json_decref(answer.json);
        if (is_wrong) return ERR_CONFIG;
        if (!may_pass || !ask_pause(&answer, reading->deadline_us)) return ERR_IO;
    }
}

void reading_print_json(const json_t *json)
{
    (void)json_dumpf(json, stdout, JSON_COMPACT | JSON_ENSURE_ASCII);
    putchar('\n');
}

int reading_finish(const struct reading *reading, const char *command, enum status status)
{
    if (status == OK) return EXIT_SUCCESS;
    (void)fflush(stdout);
    (void)dsn_fail(command, &reading->error, status);
    if (status == ERR_NOT_FOUND) return EXIT_FAILURE;
    return status == ERR_CONFIG ? EXIT_USAGE : EXIT_UNKNOWN;
}
