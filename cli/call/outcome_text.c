#include "cli/call/outcome_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/escaped.h"
#include "common/json_fields.h"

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

static void print_event(const json_t *event)
{
    const char *name;
    json_t *value;

    print_member("\nevent       ", event, "name");
    json_object_foreach(json_object_get(event, "fields"), name, value)
    {
        fputs("\n              ", stdout);
        escaped_print(name, strlen(name));
        print_value(": ", value);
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

static void print_lists(const json_t *outcome)
{
    const json_t *deposit = json_object_get(outcome, "deposit"), *item;
    size_t i;

    if (json_is_object(deposit)) {
        print_funds("\ndeposit     ", deposit);
        print_member(" to ", deposit, "receiver");
    }
    json_array_foreach(json_object_get(outcome, "events"), i, item) print_event(item);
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

void outcome_text_print(const json_t *outcome, const char *note, bool as_json)
{
    if (as_json) {
        (void)json_dumpf(outcome, stdout, JSON_COMPACT | JSON_ENSURE_ASCII);
        putchar('\n');
        return;
    }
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
    print_row(outcome, "steps");
    print_lists(outcome);
    putchar('\n');
}
