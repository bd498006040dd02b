/* Each rule against small inboxes that keep or break it, under each profile. */
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "tests/kernel/inbox_rules/inbox_rules.h"

enum {
    FRAME = INBOX_RULE_FRAME,
    FORMAT = INBOX_RULE_FORMAT,
    UNIQUE = INBOX_RULE_UNIQUE,
    IDS = INBOX_RULE_IDS,
    LEVELS = INBOX_RULE_LEVELS,
    TIME = INBOX_RULE_TIME,
    PREDECESSOR = INBOX_RULE_PREDECESSOR,
    ORDER = INBOX_RULE_ORDER,
    OPERATION = INBOX_RULE_OPERATION,
    DELIVERY = INBOX_RULE_DELIVERY,
};

#define ORIGINATION_LEVEL 4
#define ALWAYS(broken)         \
    {                          \
        broken, broken, broken \
    }

/* In `sent`, each word is an operation, and those after | are the committee's. In both texts:
 *
 *   a to z  an external message      X  one of 4,096 bytes     Y  one of 4,097     0  an empty one
 *   [ I ]   Start, Info, End         T  a transfer             M  a migration      D  attested DAL slots
 *   J U     a short Info, transfer   ?  an unknown tag         !  an unknown kind byte
 *
 * In `read`, the id rises by one with each message, and the time and the predecessor with each Info:
 *
 *   @N  sets the level, and the id to 0    #N  sets the id    <  lowers the time    =  keeps the predecessor
 *   .   the inbox is empty                 -   an unread level    {  Tezos' profile    }  the case's profile */
static const struct example {
    const char *name;
    const char *sent;
    const char *read;
    unsigned broken[3]; /* by profile */
} examples[] = {
    {"plain levels", "ab T X0", "@5[IabT]. @6[I] @7[IX0]", ALWAYS(0)},
    {"a guest stops anywhere", "ab c d", "@5[ @6[I @7[Ia - @9[Id", ALWAYS(0)},

    {"no Start", "", "@5I]", ALWAYS(FRAME)},
    {"no Start after an unread level", "", "@5[I-]", ALWAYS(FRAME)},
    {"no Info", "a", "@5[a]", ALWAYS(FRAME)},
    {"two Infos", "", "@5[II]", ALWAYS(FRAME)},
    {"no End", "a", "@5[Ia.", ALWAYS(FRAME)},
    {"two Ends", "", "@5[I]]", ALWAYS(FRAME)},
    {"a message after End", "a", "@5[I]a", ALWAYS(FRAME)},
    {"a migration", "a", "@5[IMa]", {0, FRAME, FRAME}},
    {"a late migration", "a", "@5[IaM]", ALWAYS(FRAME)},
    {"slots", "a", "@5[IaDD]", {0, FRAME, FRAME}},
    {"early slots", "a", "@5[IDa]", ALWAYS(FRAME)},

    {"a long message", "", "@5[IY]", ALWAYS(FORMAT)},
    {"a short Info", "", "@5[J]", ALWAYS(FORMAT)},
    {"a short transfer", "", "@5[IU]", ALWAYS(FORMAT)},
    {"an unknown tag", "", "@5[I?]", ALWAYS(FORMAT)},
    {"an unknown kind", "", "@5[I!]", ALWAYS(FORMAT)},

    {"equal ids", "T T", "@5[IT] @5[IT]", {UNIQUE | LEVELS, UNIQUE | LEVELS, UNIQUE | IDS}},
    {"an id repeats in a level", "", "@5[I#1]", ALWAYS(UNIQUE | IDS)},
    {"an id is skipped", "", "@5[I#3]", ALWAYS(IDS)},
    {"a new number keeps the ids", "", "@5[I] @6#3[I]", ALWAYS(IDS)},
    {"an unread level takes ids", "", "@5[I] - @7#3[I]", {IDS, IDS, 0}},
    {"a negative id", "", "- @6#2147483647[I", ALWAYS(IDS)},
    {"a number repeats", "", "@5[I] [I]", {IDS | LEVELS, IDS | LEVELS, 0}},
    {"a gap after End", "", "@5[I] #4[I]", {IDS | LEVELS, IDS | LEVELS, IDS}},
    {"a gap after a stop", "", "@5[I #4[I]", {IDS | LEVELS, IDS | LEVELS, 0}},

    {"a number is skipped", "", "@5[I] @7[I]", {LEVELS, LEVELS, 0}},
    {"a number falls", "", "@6[I] @5[I]", ALWAYS(UNIQUE | LEVELS)},
    {"a number changes in a level", "", "@5[I@6#2]", ALWAYS(LEVELS)},
    {"the origination's level", "", "@4[I]", ALWAYS(LEVELS)},
    {"a negative level", "", "@2147483648[I]", ALWAYS(LEVELS)},

    {"a time repeats", "", "@5[I] @6[<I]", {TIME, 0, 0}},
    {"a time falls", "", "@5[I] @6[ @7[<<I]", ALWAYS(TIME)},
    {"a predecessor repeats", "", "@5[I] @6[=I]", {PREDECESSOR, 0, 0}},

    {"adopting and leaving", "", "{@5[I]} @6[I] {@9[I]", {LEVELS, 0, 0}},
    {"adopting in a used level",
     "",
     "{@5[I]} @5[I]",
     {UNIQUE | LEVELS, UNIQUE | LEVELS, UNIQUE | IDS}},
    {"leaving to a used level", "", "@5[I] {@5[I]", ALWAYS(UNIQUE | LEVELS)},
    {"leaving to a used time", "", "@5[I] {@6[<I]", ALWAYS(TIME)},

    {"routes interleave", "a b | c d", "@5[Icadb]", ALWAYS(0)},
    {"equal messages of two routes", "a b | a c", "@5[Iacab]", ALWAYS(0)},
    {"equal beginnings", "a ab abc", "@5[I @6[Iabc]", ALWAYS(0)},
    {"a transfer overtakes", "a T", "@5[IT] @6[Ia]", ALWAYS(ORDER)},
    {"a transaction overtakes", "| a b", "@5[Iba]", ALWAYS(ORDER)},
    {"a message returns", "T", "@5[IT @6[IT]", ALWAYS(ORDER)},

    {"a split list", "| ab", "@5[Ia] @6[Ib]", ALWAYS(OPERATION)},
    {"a list goes on after a stop", "| ab", "@5[Ia @6[Ib]", ALWAYS(OPERATION)},
    {"a list returns after a stop", "| ab", "@5[Ia @6[Iab]", ALWAYS(OPERATION)},
    {"a message inside a list", "c | ab", "@5[Iacb]", ALWAYS(OPERATION)},
    {"a reversed list", "ab", "@5[Iba]", ALWAYS(OPERATION)},
    {"a cut list", "ab", "@5[Ia]", ALWAYS(OPERATION)},

    {"an invented message", "a", "@5[Iab]", ALWAYS(DELIVERY)},
    {"a lost message", "T T", "@5[IT]", ALWAYS(DELIVERY)},
    {"no level at all", "a", "", ALWAYS(DELIVERY)},
    {"a loss in an unread level", "a", "- @6[I]", ALWAYS(0)},
    {"a loss in the last level", "a", "@5[I] -", ALWAYS(0)},
};

static uint8_t message[4097];

/* Fills `message`, and returns its length. */
static size_t make_message(char letter)
{
    static const struct {
        char letter;
        uint8_t kind, tag;
        size_t len;
    } forms[] = {
        {'T', 0, 0, 65},   {'U', 0, 0, 64},   {'[', 0, 1, 2},  {']', 0, 2, 2}, {'I', 0, 3, 42},
        {'J', 0, 3, 41},   {'M', 0, 4, 6},    {'D', 0, 5, 18}, {'?', 0, 6, 2}, {'!', 2, 1, 2},
        {'X', 1, 0, 4096}, {'Y', 1, 0, 4097}, {'0', 1, 0, 1},
    };

    memset(message, 0, sizeof message);
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        message[0] = forms[i].kind;
        message[1] = forms[i].tag;
        if (forms[i].letter == letter) return forms[i].len;
    }
    message[0] = 1;
    message[1] = (uint8_t)letter;
    return 2;
}

static void send_all(struct inbox_rules *rules, const char *text)
{
    enum inbox_route route = INBOX_FROM_L1;

    for (const char *at = text; *at != '\0'; at++) {
        if (*at == '|') route = INBOX_FROM_COMMITTEE;
        if (*at == '|' || *at == ' ') continue;
        if (at == text || at[-1] == ' ') inbox_rules_operation(rules, route);
        inbox_rules_sent(rules, message, make_message(*at));
    }
}

static uint32_t take_number(const char **text)
{
    char *end;
    const uint32_t number = (uint32_t)strtoul(*text, &end, 10);

    *text = end;
    return number;
}

static void read_all(struct inbox_rules *rules, const char *text, enum inbox_profile profile)
{
    uint32_t level = 0, id = 0, time = 254; /* it soon carries into a second byte */
    uint8_t predecessor = 0;

    while (*text != '\0') {
        const char letter = *text++;
        const size_t len = make_message(letter);

        if (letter == 'I') {
            message[8] = (uint8_t)(++time >> 8);
            message[9] = (uint8_t)time;
            message[41] = ++predecessor;
        }
        switch (letter) {
        case ' ':
            break;
        case '@':
            level = take_number(&text);
            id = 0;
            break;
        case '#':
            id = take_number(&text);
            break;
        case '<':
            time--;
            break;
        case '=':
            predecessor--;
            break;
        case '.':
            inbox_rules_read(rules, 0, 0, NULL, 0);
            break;
        case '-':
            inbox_rules_unread_level(rules);
            break;
        case '{':
            inbox_rules_switch(rules, INBOX_TEZOS);
            break;
        case '}':
            inbox_rules_switch(rules, profile);
            break;
        default:
            inbox_rules_read(rules, level, id++, message, len);
        }
    }
}

static bool passes(const struct example *example, enum inbox_profile profile)
{
    struct inbox_rules *rules = inbox_rules_open(profile, ORIGINATION_LEVEL);

    send_all(rules, example->sent);
    read_all(rules, example->read, profile);
    const bool is_right = inbox_rules_check(rules, NULL) == example->broken[profile];

    if (!is_right)
        printf("%s, profile %d: rules %#x are broken, expected %#x\n", example->name, (int)profile,
               inbox_rules_check(rules, stdout), example->broken[profile]);
    inbox_rules_close(rules);
    return is_right;
}

int main(void)
{
    size_t failures = 0;

    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++)
        for (enum inbox_profile profile = INBOX_TEZOS; profile <= INBOX_CLOCK; profile++)
            failures += !passes(&examples[i], profile);
    return failures > 0;
}
