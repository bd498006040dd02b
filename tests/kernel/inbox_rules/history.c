/* Keeps what was sent and read until the verdict. */
#include "tests/kernel/inbox_rules/history.h"

#include <stdlib.h>
#include <string.h>

void *inbox_rules_grow(void *items, size_t count, size_t item_bytes)
{
    if ((count & (count - 1)) != 0) return items;
    void *grown = realloc(items, (count == 0 ? 1 : 2 * count) * item_bytes);

    if (grown == NULL) abort();
    return grown;
}

static struct message copy(const void *data, size_t len)
{
    const struct message message = {malloc(len + 1), len};

    if (message.data == NULL) abort();
    memcpy(message.data, data, len);
    return message;
}

struct inbox_rules *inbox_rules_open(enum inbox_profile profile, uint32_t origination_level)
{
    struct inbox_rules *rules = malloc(sizeof *rules);

    if (rules == NULL) abort();
    *rules = (struct inbox_rules){.profile = profile, .origination_level = origination_level};
    return rules;
}

void inbox_rules_close(struct inbox_rules *rules)
{
    if (rules == NULL) return;
    for (size_t route = 0; route < INBOX_ROUTES; route++) {
        for (size_t i = 0; i < rules->operations_count[route]; i++) {
            const struct operation *operation = &rules->operations[route][i];

            for (size_t j = 0; j < operation->count; j++)
                free(operation->messages[j].data);
            free(operation->messages);
        }
        free(rules->operations[route]);
    }
    for (size_t i = 0; i < rules->readings_count; i++)
        free(rules->readings[i].message.data);
    free(rules->readings);
    free(rules);
}

void inbox_rules_operation(struct inbox_rules *rules, enum inbox_route route)
{
    const size_t count = rules->operations_count[route]++;

    rules->operations[route] =
        inbox_rules_grow(rules->operations[route], count, sizeof(struct operation));
    rules->operation = &rules->operations[route][count];
    *rules->operation = (struct operation){0};
}

void inbox_rules_sent(struct inbox_rules *rules, const void *message, size_t len)
{
    struct operation *operation = rules->operation;

    operation->messages =
        inbox_rules_grow(operation->messages, operation->count, sizeof(struct message));
    operation->messages[operation->count++] = copy(message, len);
}

void inbox_rules_read(struct inbox_rules *rules,
                      uint32_t level,
                      uint32_t id,
                      const void *message,
                      size_t len)
{
    if (len == 0) {
        if (rules->readings_count > 0) rules->readings[rules->readings_count - 1].is_last = true;
        return;
    }
    const struct message kept = copy(message, len);

    rules->readings =
        inbox_rules_grow(rules->readings, rules->readings_count, sizeof(struct reading));
    rules->readings[rules->readings_count++] = (struct reading){
        .message = kept,
        .kind = inbox_rules_kind(kept),
        .profile = rules->profile,
        .level = level,
        .id = id,
        .unread_levels = rules->unread_levels,
    };
    rules->unread_levels = 0;
}

void inbox_rules_unread_level(struct inbox_rules *rules)
{
    rules->unread_levels++;
}

void inbox_rules_switch(struct inbox_rules *rules, enum inbox_profile profile)
{
    rules->profile = profile;
}

void inbox_rules_report(struct verdict *verdict,
                        enum inbox_rule rule,
                        const struct reading *at,
                        const char *problem)
{
    const bool is_first = (verdict->broken & (unsigned)rule) == 0;

    verdict->broken |= (unsigned)rule;
    if (!is_first || verdict->log == NULL) return;
    if (at != NULL) (void)fprintf(verdict->log, "level %u, id %u: ", at->level, at->id);
    (void)fprintf(verdict->log, "%s\n", problem);
}

unsigned inbox_rules_check(const struct inbox_rules *rules, FILE *log)
{
    struct verdict verdict = {.log = log};

    inbox_rules_check_frames(&verdict, rules);
    inbox_rules_check_operations(&verdict, rules);
    return verdict.broken;
}
