#include "cli/dev/outcome_lines.h"

#include <stdlib.h>

#include "cli/bridge/tez_text.h"
#include "common/json_fields.h"
#include "common/log.h"

#define LINES_MAX      8u /* of one list */
#define LINE_BYTES_MAX 400u
#define CONTEXT_BYTES  40u /* before a difference that a line would not reach */

bool outcome_has_failed(const json_t *outcome)
{
    return !json_has_text(outcome, "status", "applied") &&
           !json_has_text(outcome, "status", "duplicate");
}

/* ---- text ------------------------------------------------------------------------------------ */

/* Of a deposit or a withdrawal. */
static void write_funds(FILE *text, const json_t *transfer, const char *receiver)
{
    const char *amount = json_text_of(transfer, "amount"), *token = json_text_of(transfer, "token");

    if (token[0] != '\0')
        (void)fprintf(text, "%s %s", amount, token);
    else
        (void)fprintf(text, "%s tez", tez_of(strtoull(amount, NULL, 10)).text);
    (void)fprintf(text, " to %s", json_text_of(transfer, receiver));
}

static void write_heading(FILE *text, const json_t *outcome)
{
    const char *action = json_text_of(outcome, "action"), *sender = json_text_of(outcome, "sender");
    const char *id = json_text_of(outcome, "id"), *reason = json_text_of(outcome, "reason");
    const json_t *deposit = json_object_get(outcome, "deposit");
    const bool is_forced = json_has_text(outcome, "kind", "forced");

    (void)fprintf(text, "pre-block %lld: %s ",
                  json_integer_value(json_object_get(outcome, "preblock")),
                  json_text_of(outcome, "status"));
    if (json_is_object(deposit)) {
        (void)fprintf(text, "%s, a deposit of ", id);
        write_funds(text, deposit, "receiver");
    } else if (action[0] != '\0') {
        if (is_forced) (void)fprintf(text, "%s, the forced call ", id);
        (void)fprintf(text, "\"%.200s%s\"%s%s", action, strlen(action) > 200 ? "..." : "",
                      sender[0] != '\0' ? " by " : "", sender);
    } else if (is_forced || json_has_text(outcome, "kind", "transaction")) {
        (void)fprintf(text, "%s %s", json_text_of(outcome, "kind"), id);
    } else {
        (void)fputs(id, text);
    }
    if (reason[0] == '\0' && outcome_has_failed(outcome)) reason = json_text_of(outcome, "cause");
    if (reason[0] != '\0') (void)fprintf(text, ": %s", reason);
}

static void write_status(FILE *text, const json_t *outcome)
{
    const char *reason = json_text_of(outcome, "reason");

    (void)fputs(json_text_of(outcome, "status"), text);
    if (!json_has_text(outcome, "cause", "none"))
        (void)fprintf(text, " (%s)", json_text_of(outcome, "cause"));
    if (reason[0] != '\0') (void)fprintf(text, ": %s", reason);
}

static void write_event(FILE *text, const json_t *event)
{
    json_t *fields = json_object_get(event, "fields");
    const char *name;
    json_t *field;

    (void)fprintf(text, "event: %s", json_text_of(event, "name"));
    json_object_foreach(fields, name, field)
    {
        const char *value = json_text_of(fields, name);

        (void)fprintf(text, " %s=", name);
        if (value[0] != '\0' && strpbrk(value, " \"") == NULL)
            (void)fputs(value, text);
        else
            (void)json_dumpf(field, text, JSON_ENCODE_ANY);
    }
}

static void write_withdrawal(FILE *text, const json_t *withdrawal)
{
    (void)fprintf(text, "%s: ", json_text_of(withdrawal, "id"));
    write_funds(text, withdrawal, "to");
}

static json_t *line_of(void (*write)(FILE *text, const json_t *from), const json_t *from)
{
    char *bytes;
    size_t len;
    FILE *text = open_memstream(&bytes, &len);

    CHECK(text != NULL);
    write(text, from);
    CHECK(fclose(text) == 0);
    json_t *line = json_string_nocheck(bytes);

    CHECK(line != NULL);
    free(bytes);
    return line;
}

json_t *outcome_lines_of_result(const json_t *outcome)
{
    const json_t *events = json_object_get(outcome, "events");
    const json_t *withdrawals = json_object_get(outcome, "withdrawals");
    json_t *lines = json_array();

    (void)json_array_append_new(lines, line_of(write_status, outcome));
    for (size_t i = 0; i < json_array_size(events); i++)
        (void)json_array_append_new(lines, line_of(write_event, json_array_get(events, i)));
    for (size_t i = 0; i < json_array_size(withdrawals); i++)
        (void)json_array_append_new(lines,
                                    line_of(write_withdrawal, json_array_get(withdrawals, i)));
    return lines;
}

/* ---- the log --------------------------------------------------------------------------------- */

/* "" past the end. */
static const char *line_at(const json_t *lines, size_t index)
{
    const char *line = json_string_value(json_array_get(lines, index));

    return line != NULL ? line : "";
}

static void log_heading(const char *indent, const json_t *outcome)
{
    json_t *heading = line_of(write_heading, outcome);

    log_info("dev: %s%s", indent, json_string_value(heading));
    json_decref(heading);
}

static void log_debug_lines(const char *indent, const json_t *outcome)
{
    const json_t *debug = json_object_get(outcome, "debug");

    for (size_t i = 0; i < json_array_size(debug); i++)
        log_info("dev: %s  debug: %s", indent, line_at(debug, i));
}

/* A long line is cut, but so that its first difference from `other` stays. */
static void log_line(const char *indent, const char *label, const char *line, const char *other)
{
    size_t same = 0;

    while (line[same] != '\0' && line[same] == other[same])
        same++;
    const size_t skipped = same + CONTEXT_BYTES > LINE_BYTES_MAX ? same - CONTEXT_BYTES : 0;

    log_info("dev: %s  %s%s%.*s%s", indent, label, skipped > 0 ? "..." : "", (int)LINE_BYTES_MAX,
             line + skipped, strlen(line + skipped) > LINE_BYTES_MAX ? "..." : "");
}

/* From `first` up to, but without, `end`. */
static void log_lines(const char *indent,
                      const char *label,
                      const json_t *lines,
                      size_t first,
                      size_t end,
                      const json_t *others)
{
    for (size_t i = first; i < end && i - first < LINES_MAX; i++)
        log_line(indent, label, line_at(lines, i), line_at(others, i));
    if (end - first > LINES_MAX)
        log_info("dev: %s  %sand %zu more", indent, label, end - first - LINES_MAX);
}

void outcome_lines_log(const char *indent, const json_t *outcome)
{
    json_t *lines = outcome_lines_of_result(outcome);

    log_heading(indent, outcome);
    log_lines(indent, "", lines, 1, json_array_size(lines), NULL);
    log_debug_lines(indent, outcome);
    json_decref(lines);
}

void outcome_lines_log_change(const char *indent, const json_t *outcome, const json_t *before)
{
    json_t *now = outcome_lines_of_result(outcome);
    size_t first = 0, before_end = json_array_size(before), now_end = json_array_size(now);

    while (json_equal(json_array_get(before, first), json_array_get(now, first)))
        first++;
    while (before_end > first && now_end > first &&
           json_equal(json_array_get(before, before_end - 1), json_array_get(now, now_end - 1))) {
        before_end--;
        now_end--;
    }
    log_heading(indent, outcome);
    log_lines(indent, "before: ", before, first, before_end, now);
    log_lines(indent, "now:    ", now, first, now_end, before);
    log_debug_lines(indent, outcome);
    json_decref(now);
}
