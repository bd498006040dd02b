/* Checks what a guest has read against the rules of docs/spec/guest-inbox.md.
 *
 * The checker uses only libc, and its constants come from Octez' source. It must share nothing with the wrapper or its model,
 * or it would share their mistakes. A test reports what was sent and what was read, in any interleaving, and then asks for the
 * verdict. The guest may stop reading anywhere in a level, and messages may be equal. A failed allocation aborts. */
#ifndef TESTS_KERNEL_INBOX_RULES_INBOX_RULES_H
#define TESTS_KERNEL_INBOX_RULES_INBOX_RULES_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* Each profile allows only the exceptions that the page names for it. */
enum inbox_profile { INBOX_TEZOS, INBOX_COUNT, INBOX_CLOCK };

/* The operations of one route keep their order. Transfers and direct messages come through L1. */
enum inbox_route { INBOX_FROM_L1, INBOX_FROM_COMMITTEE, INBOX_ROUTES };

/* The page uses the same names. */
enum inbox_rule {
    INBOX_RULE_FRAME = 1 << 0,
    INBOX_RULE_FORMAT = 1 << 1,
    INBOX_RULE_UNIQUE = 1 << 2,
    INBOX_RULE_IDS = 1 << 3,
    INBOX_RULE_LEVELS = 1 << 4,
    INBOX_RULE_TIME = 1 << 5,
    INBOX_RULE_PREDECESSOR = 1 << 6,
    INBOX_RULE_ORDER = 1 << 7,
    INBOX_RULE_OPERATION = 1 << 8,
    INBOX_RULE_DELIVERY = 1 << 9,
};

struct inbox_rules;

struct inbox_rules *inbox_rules_open(enum inbox_profile profile, uint32_t origination_level);
void inbox_rules_close(struct inbox_rules *rules);

/* Begins an operation: one of L1, a transaction, a transfer or a direct message. Leave out those that the guest must not get. */
void inbox_rules_operation(struct inbox_rules *rules, enum inbox_route route);

/* Adds a message to that operation, as the guest should read it: with its kind byte. The bytes are copied. */
void inbox_rules_sent(struct inbox_rules *rules, const void *message, size_t len);

/* A result of read_input, with the whole message. A `len` of 0 says that the inbox was empty; reporting that is optional. */
void inbox_rules_read(struct inbox_rules *rules,
                      uint32_t level,
                      uint32_t id,
                      const void *message,
                      size_t len);

/* The guest had a level and read nothing in it, not even Start of level. */
void inbox_rules_unread_level(struct inbox_rules *rules);

/* Later levels have this profile, because the rollup has adopted DSN, left it, or changed `--level`. */
void inbox_rules_switch(struct inbox_rules *rules, enum inbox_profile profile);

/* Call it when nothing waits for the guest. Returns the broken rules as a set of enum inbox_rule, so 0 is a pass. Unless `log`
 * is NULL, it gets a line for the first violation of each. */
unsigned inbox_rules_check(const struct inbox_rules *rules, FILE *log);

#endif
