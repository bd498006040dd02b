/* The rules that compare what was read with what was sent.
 *
 * Messages can be equal, so a reading does not name its operation. This pass looks for any explanation: it divides the readings
 * into operations, each route's in their order. For each reading it keeps the positions in the routes with which an explanation
 * can arrive there. A position that is nowhere ahead of another explains all that the other does, and replaces it. */
#include <stdlib.h>
#include <string.h>

#include "tests/kernel/inbox_rules/history.h"

struct position {
    size_t next[INBOX_ROUTES];
};

struct positions {
    struct position *items;
    size_t count;
};

static bool replaces(struct position one, struct position other)
{
    for (size_t route = 0; route < INBOX_ROUTES; route++)
        if (one.next[route] > other.next[route]) return false;
    return true;
}

static void add_position(struct positions *set, struct position position)
{
    size_t kept = 0;

    for (size_t i = 0; i < set->count; i++)
        if (replaces(set->items[i], position)) return;
    for (size_t i = 0; i < set->count; i++)
        if (!replaces(position, set->items[i])) set->items[kept++] = set->items[i];
    set->items = inbox_rules_grow(set->items, kept, sizeof position);
    set->items[kept] = position;
    set->count = kept + 1;
}

static bool is_equal(struct message one, struct message other)
{
    return one.len == other.len && memcmp(one.data, other.data, one.len) == 0;
}

/* Whether the guest read no further in the level of the reading before `at`. */
static bool stops_before(const struct inbox_rules *rules, size_t at)
{
    return at == rules->readings_count || rules->readings[at].kind == KIND_START;
}

/* How many readings from `at` on the operation explains, or 0. */
static size_t match(const struct inbox_rules *rules, size_t at, const struct operation *operation)
{
    size_t count = 0;

    for (; count < operation->count && !stops_before(rules, at + count); count++)
        if (!is_equal(operation->messages[count], rules->readings[at + count].message)) return 0;
    return count;
}

static void advance(struct positions *arrivals,
                    const struct inbox_rules *rules,
                    size_t at,
                    struct position from)
{
    if (rules->readings[at].kind != KIND_USER) {
        add_position(&arrivals[at + 1], from);
        return;
    }
    for (size_t route = 0; route < INBOX_ROUTES; route++) {
        size_t last_count = 0;

        for (struct position to = from; to.next[route] < rules->operations_count[route];) {
            const size_t count = match(rules, at, &rules->operations[route][to.next[route]++]);

            if (count == 0 || count == last_count) continue;
            add_position(&arrivals[at + count], to);
            last_count = count;
        }
    }
}

/* Whether an operation of at least `count_min` messages has this one. */
static bool was_sent(const struct inbox_rules *rules, struct message message, size_t count_min)
{
    for (size_t route = 0; route < INBOX_ROUTES; route++) {
        for (size_t i = 0; i < rules->operations_count[route]; i++) {
            const struct operation *operation = &rules->operations[route][i];

            for (size_t j = 0; operation->count >= count_min && j < operation->count; j++)
                if (is_equal(operation->messages[j], message)) return true;
        }
    }
    return false;
}

static void report_unexplained(struct verdict *verdict,
                               const struct inbox_rules *rules,
                               const struct reading *at)
{
    if (was_sent(rules, at->message, 2))
        inbox_rules_report(verdict, INBOX_RULE_OPERATION, at,
                           "the operation of this message is split, repeated or out of order");
    else if (was_sent(rules, at->message, 1))
        inbox_rules_report(verdict, INBOX_RULE_ORDER, at,
                           "this message is repeated or out of order");
    else
        inbox_rules_report(verdict, INBOX_RULE_DELIVERY, at, "nobody sent this message");
}

/* Tezos drops what a kernel leaves unread, so a loss is a fault only if the guest reads every level to its end. */
static bool misses_a_message(const struct inbox_rules *rules)
{
    size_t sent = 0, read = 0;

    for (size_t i = 0; i < rules->readings_count; i++) {
        const struct reading *at = &rules->readings[i];

        if (at->unread_levels > 0 || (at->kind != KIND_END && stops_before(rules, i + 1)))
            return false;
        read += at->kind == KIND_USER;
    }
    for (size_t route = 0; route < INBOX_ROUTES; route++)
        for (size_t i = 0; i < rules->operations_count[route]; i++)
            sent += rules->operations[route][i].count;
    return rules->unread_levels == 0 && read < sent;
}

void inbox_rules_check_operations(struct verdict *verdict, const struct inbox_rules *rules)
{
    const size_t end = rules->readings_count;
    struct positions *arrivals = calloc(end + 1, sizeof *arrivals);
    size_t furthest = 0;

    if (arrivals == NULL) abort();
    add_position(&arrivals[0], (struct position){0});
    for (size_t at = 0; at <= end; at++) {
        if (arrivals[at].count > 0) furthest = at;
        for (size_t i = 0; at < end && i < arrivals[at].count; i++)
            advance(arrivals, rules, at, arrivals[at].items[i]);
        free(arrivals[at].items);
    }
    free(arrivals);
    if (furthest < end)
        report_unexplained(verdict, rules, &rules->readings[furthest]);
    else if (misses_a_message(rules))
        inbox_rules_report(verdict, INBOX_RULE_DELIVERY, NULL,
                           "a message is missing, although the guest read every level to its end");
}
