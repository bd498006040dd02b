/* check_inbox tezos|count|clock < RECORDING: prints the first violation of each rule. It exits with 1 if there is one, and with
 * 2 if it cannot read the recording. That has these lines, and begins with the first:
 *
 *   origination LEVEL
 *   operation           begins one of L1
 *   transaction         begins one of the committee
 *   sent HEX            a message of that operation
 *   read LEVEL ID HEX   without HEX, the inbox was empty */
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "tests/kernel/inbox_rules/inbox_rules.h"

static char line[16384], *rest;
static size_t line_number;
static uint8_t message[sizeof line / 2];
static struct inbox_rules *rules;

static _Noreturn void refuse(const char *expected)
{
    (void)fprintf(stderr, "line %zu: expected %s\n", line_number, expected);
    inbox_rules_close(rules);
    exit(2);
}

static const char *take_word(char *start)
{
    const char *word = strtok_r(start, " \n", &rest);

    return word == NULL ? "" : word;
}

/* Returns the line's first word, or NULL at the end. */
static const char *take_line(void)
{
    line_number++;
    if (fgets(line, sizeof line, stdin) == NULL) return NULL;
    if (strchr(line, '\n') == NULL) refuse("a newline within 16,383 bytes");
    return take_word(line);
}

static uint32_t take_number(void)
{
    const char *word = take_word(NULL);
    char *end;
    const unsigned long long number = strtoull(word, &end, 10);

    if (end == word || *end != '\0' || number > UINT32_MAX) refuse("a number of 32 bits");
    return (uint32_t)number;
}

/* Fills `message`, and returns its length. */
static size_t take_message(void)
{
    const char *word = take_word(NULL);
    const size_t digits = strspn(word, "0123456789abcdef");

    if (word[digits] != '\0' || digits % 2 != 0) refuse("pairs of lowercase hex digits");
    for (size_t at = 0; at < digits; at += 2)
        message[at / 2] = (uint8_t)strtoul((char[]){word[at], word[at + 1], '\0'}, NULL, 16);
    return digits / 2;
}

static int check(enum inbox_profile profile)
{
    const char *word = take_line();
    bool has_operation = false;

    if (word == NULL || strcmp(word, "origination") != 0) refuse("origination");
    rules = inbox_rules_open(profile, take_number());
    while ((word = take_line()) != NULL) {
        const bool is_transaction = strcmp(word, "transaction") == 0;

        if (is_transaction || strcmp(word, "operation") == 0) {
            inbox_rules_operation(rules, is_transaction ? INBOX_FROM_COMMITTEE : INBOX_FROM_L1);
            has_operation = true;
        } else if (has_operation && strcmp(word, "sent") == 0) {
            inbox_rules_sent(rules, message, take_message());
        } else if (strcmp(word, "read") == 0) {
            const uint32_t level = take_number(), id = take_number();

            inbox_rules_read(rules, level, id, message, take_message());
        } else {
            refuse("operation, transaction, sent after one of those, or read");
        }
    }
    const unsigned broken = inbox_rules_check(rules, stdout);

    inbox_rules_close(rules);
    return broken != 0;
}

int main(int argc, char **argv)
{
    static const char *const names[] = {
        [INBOX_TEZOS] = "tezos", [INBOX_COUNT] = "count", [INBOX_CLOCK] = "clock"};

    for (enum inbox_profile profile = INBOX_TEZOS; argc == 2 && profile <= INBOX_CLOCK; profile++)
        if (strcmp(argv[1], names[profile]) == 0) return check(profile);
    (void)fprintf(stderr, "usage: check_inbox tezos|count|clock < RECORDING\n");
    return 2;
}
