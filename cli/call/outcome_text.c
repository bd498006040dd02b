#include "cli/call/outcome_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/escaped.h"
#include "common/json_fields.h"

#define UNIT_TIMEOUT_US 5000000u

static bool has_cause(const json_t *outcome)
{
    return json_is_string(json_object_get(outcome, "cause")) &&
           !json_has_text(outcome, "cause", "none");
}

bool outcome_text_is_success(const json_t *outcome)
{
    return json_has_text(outcome, "status", "applied") ||
           (json_has_text(outcome, "status", "duplicate") && !has_cause(outcome));
}

bool outcome_text_is_settled(const json_t *outcome)
{
    return json_has_text(outcome, "finality", "final") &&
           (json_has_text(outcome, "status", "applied") ||
            json_has_text(outcome, "status", "failed") ||
            json_has_text(outcome, "status", "duplicate"));
}

static void print_value(const char *before, const json_t *value)
{
    fputs(before, stdout);
    if (json_is_integer(value))
        printf("%lld", json_integer_value(value));
    else
        escaped_print(json_string_value(value), json_string_length(value));
}

static void print_member(const char *before, const json_t *object, const char *name)
{
    print_value(before, json_object_get(object, name));
}

/* Leaves out what is absent, empty or zero. */
static void print_row(const json_t *outcome, const char *name)
{
    const json_t *value = json_object_get(outcome, name);

    if (json_integer_value(value) == 0 &&
        (json_string_length(value) == 0 || json_has_text(outcome, name, "0")))
        return;
    printf("\n%-12s", name);
    print_value("", value);
}

/* Follows a number, as in "1500000 (1.5 tez)". Prints nothing for zero, or without a unit. */
static void print_in_unit(const char *digits, const json_t *unit)
{
    const json_int_t decimals = json_integer_value(json_object_get(unit, "decimals"));
    const int len = (int)strspn(digits, "0123456789");

    if (!json_is_object(unit) || decimals < 0 || decimals > UINT8_MAX) return;
    if (len == 0 || digits[len] != '\0' || digits[0] == '0') return;
    const int point = len - (int)decimals;
    int end = len;

    while (end > point && digits[end - 1] == '0')
        end--;
    (void)fputs(point > 0 ? " (" : " (0", stdout);
    for (int i = point > 0 ? 0 : point; i < end; i++)
        printf("%s%c", i == point ? "." : "", i < 0 ? '0' : digits[i]);
    print_member(" ", unit, "name");
    putchar(')');
}

/* An `amount` beside a `token` counts that token. */
static bool counts_unit(const json_t *fields, const char *name, const json_t *unit)
{
    const json_t *field;
    size_t i;

    if (strcmp(name, "amount") == 0 && json_object_get(fields, "token") != NULL) return false;
    json_array_foreach(json_object_get(unit, "fields"), i, field)
    {
        if (json_is_string(field) && strcmp(json_string_value(field), name) == 0) return true;
    }
    return false;
}

static void print_event(const json_t *event, const json_t *unit)
{
    json_t *fields = json_object_get(event, "fields");
    const char *name;
    json_t *value;

    print_member("\nevent       ", event, "name");
    json_object_foreach(fields, name, value)
    {
        fputs("\n              ", stdout);
        escaped_print(name, strlen(name));
        print_value(": ", value);
        if (counts_unit(fields, name, unit)) print_in_unit(json_text_of(fields, name), unit);
    }
}

/* Of a deposit or a withdrawal, up to its receiver. */
static void print_funds(const char *before, const json_t *object)
{
    print_member(before, object, "amount");
    if (json_is_string(json_object_get(object, "token")))
        print_member(" of ", object, "token");
    else
        (void)fputs(" mutez", stdout);
}

static void print_lists(const json_t *outcome, const json_t *unit)
{
    const json_t *deposit = json_object_get(outcome, "deposit"), *item;
    size_t i;

    if (json_is_object(deposit)) {
        print_funds("\ndeposit     ", deposit);
        print_member(" to ", deposit, "receiver");
    }
    json_array_foreach(json_object_get(outcome, "events"), i, item) print_event(item, unit);
    json_array_foreach(json_object_get(outcome, "withdrawals"), i, item)
    {
        print_member("\nwithdrawal  ", item, "id");
        print_funds(": ", item);
        print_member(" to ", item, "to");
    }
    json_array_foreach(json_object_get(outcome, "debug"), i, item)
        print_value("\ndebug       ", item);
    if (json_is_true(json_object_get(outcome, "truncated")))
        fputs("\ntruncated   some events, withdrawals or debug lines did not fit", stdout);
}

/* Only a terminal gets the unit, because scripts read the plain numbers. Can return NULL. */
static json_t *ask_unit(const struct outcome_flags *flags)
{
    struct server server = outcome_server(flags);
    struct error_line ignored; /* the outcome is complete without it */

    if (!isatty(STDOUT_FILENO)) return NULL;
    server.timeout_us = u64_min(server.timeout_us, UNIT_TIMEOUT_US);
    json_t *rollup = ask(&server, "/v1/rollup", NULL, &ignored);
    json_t *unit = json_incref(json_object_get(rollup, "unit"));

    json_decref(rollup);
    return unit;
}

void outcome_text_print(const json_t *outcome, const char *note, const struct outcome_flags *flags)
{
    if (flags->json) {
        (void)json_dumpf(outcome, stdout, JSON_COMPACT | JSON_ENSURE_ASCII);
        putchar('\n');
        return;
    }
    json_t *unit = ask_unit(flags);

    print_member("", outcome, "status");
    if (note != NULL)
        printf(" (%s", note);
    else
        print_member(" (", outcome, "finality");
    putchar(')');
    if (json_string_length(json_object_get(outcome, "reason")) > 0)
        print_member(": ", outcome, "reason");
    if (has_cause(outcome)) print_row(outcome, "cause");
    if (note == NULL) {
        print_row(outcome, "id");
        print_member("\npre-block   ", outcome, "preblock");
        if (json_is_integer(json_object_get(outcome, "position")))
            print_member(", position ", outcome, "position");
    }
    print_row(outcome, "sender");
    print_row(outcome, "action");
    print_row(outcome, "fee");
    print_in_unit(json_text_of(outcome, "fee"), unit);
    print_row(outcome, "steps");
    print_lists(outcome, unit);
    putchar('\n');
    json_decref(unit);
}
