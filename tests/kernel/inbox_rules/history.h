/* What the checker was told, and its two passes over that. Only this directory includes it. */
#ifndef TESTS_KERNEL_INBOX_RULES_HISTORY_H
#define TESTS_KERNEL_INBOX_RULES_HISTORY_H

#include <stdbool.h>

#include "tests/kernel/inbox_rules/inbox_rules.h"

/* In the order in which they appear in a level. */
enum kind {
    KIND_START,
    KIND_INFO,
    KIND_MIGRATION,
    KIND_USER, /* a transfer or an external message */
    KIND_DAL,
    KIND_END,
    KIND_MALFORMED,
};

struct message {
    uint8_t *data;
    size_t len;
};

struct operation {
    struct message *messages;
    size_t count;
};

struct reading {
    struct message message;
    enum kind kind;
    enum inbox_profile profile;
    uint32_t level;
    uint32_t id;
    uint32_t unread_levels; /* since the reading before */
    bool is_last;           /* the guest then found the inbox empty */
};

struct inbox_rules {
    uint32_t origination_level;
    struct operation *operations[INBOX_ROUTES];
    size_t operations_count[INBOX_ROUTES];
    struct reading *readings;
    size_t readings_count;

    /* For the next message. */
    struct operation *operation;
    enum inbox_profile profile;
    uint32_t unread_levels;
};

struct verdict {
    unsigned broken;
    FILE *log;
};

/* Makes room for one more item in an array of `count` that only this function has allocated. */
void *inbox_rules_grow(void *items, size_t count, size_t item_bytes);

/* `at` is NULL if no reading is to blame. */
void inbox_rules_report(struct verdict *verdict,
                        enum inbox_rule rule,
                        const struct reading *at,
                        const char *problem);

enum kind inbox_rules_kind(struct message message);

void inbox_rules_check_frames(struct verdict *verdict, const struct inbox_rules *rules);
void inbox_rules_check_operations(struct verdict *verdict, const struct inbox_rules *rules);

#endif
