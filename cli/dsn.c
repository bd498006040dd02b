/* dsn: keys, committees, status, submitting, signing, verifying, kernels. */
#include "cli/dsn.h"
#include "common/log.h"

#include <stdio.h>
#include <string.h>

#include "cli/bond/commands.h"
#include "cli/state/commands.h"
#include "common/config/config.h"
#include "common/typo.h"
#include "common/version.h"

/* A longer list would not help. */
#define SUGGESTIONS_MAX 4u

#define NAME_BYTES_MAX  32u

struct command {
    const char *words[2];
    int (*run)(int argc, char **argv);
    const char *help;
};

/* A row without words is a heading of the usage text. */
static const struct command commands[] = {
    {{NULL, NULL}, NULL, "building a rollup"},
    {{"new-app", NULL}, dsn_new_app, "create a folder for a new rollup application"},
    {{"dev", NULL}, dsn_dev, "run a whole development network on this machine"},
    {{"kernel", "wrap"}, dsn_kernel_wrap, "put an unmodified Tezos kernel behind DSN"},
    {{"kernel", "pack"}, dsn_pack_kernel, "append the committee and settings to a kernel"},
    {{"kernel", "info"}, dsn_kernel_info, "show what a kernel was packed with"},
    {{"kernel", "compile"}, dsn_kernel_compile, "compile a kernel to native code"},
    {{NULL, NULL}, NULL, "using a rollup"},
    {{"keygen", NULL}, dsn_keygen, "create a key file"},
    {{"account", NULL}, dsn_account, "print the tz1 address of a key file"},
    {{"call", NULL}, dsn_call, "send a signed call to a rollup's application"},
    {{"outcome", NULL}, dsn_outcome, "show what a call or a deposit did"},
    {{"state", NULL}, dsn_state, "read a value of a rollup's state"},
    {{"table", NULL}, dsn_table, "list an application's tables, or read their rows"},
    {{"bridge", NULL}, dsn_bridge, "deposit, force a transaction, list and execute withdrawals"},
    {{"verify-rollup", NULL}, dsn_verify_rollup, "check a rollup before you deposit"},
    {{NULL, NULL}, NULL, "changing a rollup"},
    {{"upgrade", "rehearse"},
     dsn_upgrade_rehearse,
     "try a new kernel on a copy of the rollup's state"},
    {{"upgrade", "propose"}, dsn_upgrade_propose, "write the announcement of a new kernel"},
    {{"upgrade", "sign"}, dsn_upgrade_sign, "sign that announcement as a member"},
    {{"upgrade", "post"}, dsn_upgrade_post, "post the announcement and the kernel to L1"},
    {{"upgrade", "status"}, dsn_upgrade_status, "show whether the upgrade can be activated"},
    {{"settings", "propose"}, dsn_settings_propose, "write a proposal for new rollup settings"},
    {{"settings", "sign"}, dsn_settings_sign, "sign that proposal as a member"},
    {{"settings", "message"},
     dsn_settings_message,
     "print the signed settings as an inbox message"},
    {{NULL, NULL}, NULL, "submitting and verifying"},
    {{"submit", NULL}, dsn_submit, "submit one transaction and print its receipt"},
    {{"sign", NULL}, dsn_sign, "wrap one transaction in a signed envelope"},
    {{"verify", NULL}, dsn_verify, "verify a saved stream of pre-blocks"},
    {{"verify-proof", NULL}, dsn_verify_proof, "verify a proof that a transaction was ordered"},
    {{"verify-receipt", NULL},
     dsn_verify_receipt,
     "verify a receipt, or that two receipts contradict each other"},
    {{NULL, NULL}, NULL, "creating a network"},
    {{"committee", "new"},
     dsn_committee_new,
     "generate all keys and the committee file, for a single operator"},
    {{"committee", "join"},
     dsn_committee_join,
     "generate one member's keys and its public member.json"},
    {{"committee", "propose"},
     dsn_committee_propose,
     "combine the members' files into committee.json"},
    {{"committee", "check"},
     dsn_committee_check,
     "check that committee.json lists your member unchanged"},
    {{"committee", "show"},
     dsn_committee_show,
     "show the members, quorum and digest of committee.json"},
    {{NULL, NULL}, NULL, "operating a network"},
    {{"status", NULL}, dsn_status, "show the state of every node"},
    {{"doctor", NULL}, dsn_doctor, "check a node's machine, keys, ports, peers and rollups"},
    {{"committee", "update"},
     dsn_committee_update,
     "fetch the handovers and show the current members"},
    {{"committee", "next"}, dsn_committee_next, "write a proposal for the next committee"},
    {{"committee", "sign"}, dsn_committee_sign, "sign a proposal with a member's offline key"},
    {{"committee", "submit"},
     dsn_committee_submit,
     "send a signed proposal and wait for the handover"},
    {{"committee", "rekey"}, dsn_committee_rekey, "replace a member's signing key and network key"},
    {{"committee", "move"}, dsn_committee_move, "move a member to another address or machine"},
    {{"snapshot", "export"}, dsn_snapshot_export, "write certified pre-blocks to a file"},
    {{"snapshot", "import"}, dsn_snapshot_import, "load a snapshot into an observer's archive"},
    {{"snapshot", "fetch"}, dsn_snapshot_fetch, "create an archive from other observers"},
    {{"snapshot", "info"}, dsn_snapshot_info, "show what a snapshot contains"},
    {{NULL, NULL}, NULL, "bonds on Tezos"},
    {{"bond", "originate"},
     dsn_bond_originate,
     "create the contract that holds the members' bonds"},
    {{"bond", "prove"}, dsn_bond_prove, "mark a signer's key as bonded, and prove possession"},
    {{"bond", "deposit"}, dsn_bond_deposit, "make or increase a bond"},
    {{"bond", "status"}, dsn_bond_status, "check the bonds of a committee"},
    {{"bond", "notice"}, dsn_bond_notice, "start a bond's notice period"},
    {{"bond", "withdraw"}, dsn_bond_withdraw, "take a bond back after that period"},
    {{"bond", "slash"}, dsn_bond_slash, "submit evidence of conflicting statements"},
};

#define COMMANDS (sizeof commands / sizeof commands[0])

/* Names of released commands. They keep working, and only --help-all lists them. */
static const struct {
    const char *name;
    const char *words[2];
} earlier_names[] = {
    {"pack-kernel", {"kernel", "pack"}},
    {"kernel-compile", {"kernel", "compile"}},
};

#define EARLIER_NAMES (sizeof earlier_names / sizeof earlier_names[0])

/* dsn bridge is one command, which takes one of these as its first argument. */
static const char *const bridge_words[] = {"deposit", "force",  "withdrawals", "execute",
                                           "claim",   "resend", "address"};

#define BRIDGE_WORDS (sizeof bridge_words / sizeof bridge_words[0])

static bool begins_with(const struct command *command, const char *word)
{
    return command->words[0] != NULL && strcmp(command->words[0], word) == 0;
}

/* `second` may be NULL. */
static void join(char ret[NAME_BYTES_MAX], const char *first, const char *second)
{
    snprintf(ret, NAME_BYTES_MAX, "%s%s%s", first, second ? " " : "", second ? second : "");
}

/* Lists the commands that begin with `group`, or all for NULL. */
static void print_usage(FILE *stream, const char *group)
{
    const char *heading = NULL;
    char prefix[NAME_BYTES_MAX];

    join(prefix, "dsn", group);
    fprintf(stream, "usage: %s COMMAND [flags]\n", prefix);
    for (size_t i = 0; i < COMMANDS; i++) {
        const char *first = commands[i].words[0], *second = commands[i].words[1];
        char name[NAME_BYTES_MAX];

        if (first == NULL) heading = commands[i].help;
        if (first == NULL || (group != NULL && !begins_with(&commands[i], group))) continue;
        if (heading != NULL) fprintf(stream, "\n%s:\n", heading);
        heading = NULL;
        join(name, first, second);
        fprintf(stream, "  %-18s %s\n", group == NULL ? name : second, commands[i].help);
    }
    join(prefix, "dsn help", group);
    fprintf(stream, "\n%s COMMAND shows a command's flags and an example.\n", prefix);
}

static void print_earlier_names(void)
{
    printf("\nearlier names, which keep working:\n");
    for (size_t i = 0; i < EARLIER_NAMES; i++)
        printf("  %-18s dsn %s %s\n", earlier_names[i].name, earlier_names[i].words[0],
               earlier_names[i].words[1]);
}

/* The command that the first of `count` words name, and how many words that takes. */
static const struct command *find_command(int *ret_count, char *const *words, int count)
{
    const char *first = count > 0 ? words[0] : "", *second = count > 1 ? words[1] : "";
    int taken = 2;

    for (size_t i = 0; i < EARLIER_NAMES && taken == 2; i++) {
        if (strcmp(first, earlier_names[i].name) != 0) continue;
        first = earlier_names[i].words[0];
        second = earlier_names[i].words[1];
        taken = 1;
    }
    for (const struct command *command = commands; command < commands + COMMANDS; command++) {
        if (!begins_with(command, first)) continue;
        if (command->words[1] != NULL && strcmp(second, command->words[1]) != 0) continue;
        *ret_count = command->words[1] == NULL ? 1 : taken;
        return command;
    }
    return NULL;
}

/* Whether a second word must follow. */
static bool is_group(const char *word)
{
    for (size_t i = 0; i < COMMANDS; i++) {
        if (begins_with(&commands[i], word)) return commands[i].words[1] != NULL;
    }
    return false;
}

static bool asks_for_help(const char *word)
{
    return strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0 || strcmp(word, "help") == 0;
}

struct suggestions {
    char names[SUGGESTIONS_MAX][NAME_BYTES_MAX];
    size_t count;
};

/* True if `typed` is the word, its beginning, or the word with one mistake. */
static bool resembles(const char *typed, const char *word)
{
    return typo_matches(word, strlen(word), typed) ||
           (strlen(typed) >= TYPO_NAME_BYTES_MIN && strncasecmp(word, typed, strlen(typed)) == 0);
}

static void suggest(struct suggestions *suggestions, const char *first, const char *second)
{
    char name[NAME_BYTES_MAX];

    join(name, first, second);
    for (size_t i = 0; i < suggestions->count; i++) {
        if (strcmp(suggestions->names[i], name) == 0) return;
    }
    if (suggestions->count < SUGGESTIONS_MAX)
        memcpy(suggestions->names[suggestions->count++], name, sizeof name);
}

/* For a first word that is no command and no group. `next` is the word after it, or "". */
static void suggest_for_first(struct suggestions *suggestions, const char *typed, const char *next)
{
    for (const struct command *command = commands; command < commands + COMMANDS; command++) {
        const char *first = command->words[0], *second = command->words[1];

        if (first != NULL && second != NULL && resembles(typed, first) && resembles(next, second))
            suggest(suggestions, first, second);
    }
    if (suggestions->count > 0) return;
    for (size_t i = 0; i < COMMANDS; i++) {
        if (commands[i].words[0] != NULL && resembles(typed, commands[i].words[0]))
            suggest(suggestions, commands[i].words[0], NULL);
    }
    if (suggestions->count > 0) return;
    /* The user may have left out the group, or joined the two words. */
    for (size_t i = 0; i < BRIDGE_WORDS; i++) {
        if (resembles(typed, bridge_words[i])) suggest(suggestions, "bridge", bridge_words[i]);
    }
    for (const struct command *command = commands; command < commands + COMMANDS; command++) {
        char name[NAME_BYTES_MAX];

        if (command->words[1] == NULL) continue;
        join(name, command->words[0], command->words[1]);
        if (resembles(typed, command->words[1]) || resembles(typed, name))
            suggest(suggestions, command->words[0], command->words[1]);
    }
}

/* Prints one line for words that name no command. */
static int refuse(char *const *words, int count)
{
    const char *group = is_group(words[0]) ? words[0] : NULL;
    struct suggestions suggestions = {.count = 0};
    char prefix[NAME_BYTES_MAX];

    if (group == NULL) suggest_for_first(&suggestions, words[0], count > 1 ? words[1] : "");
    for (size_t i = 0; group != NULL && i < COMMANDS; i++) {
        if (begins_with(&commands[i], group) && resembles(words[1], commands[i].words[1]))
            suggest(&suggestions, group, commands[i].words[1]);
    }
    for (int i = 0; i < count; i++)
        log_hide_passwords(words[i]);
    join(prefix, "dsn", group);
    fprintf(stderr, "%s: %s: no such command; ", prefix, words[group != NULL]);
    for (size_t i = 0; i < suggestions.count; i++) {
        const char *between = i + 1 < suggestions.count ? "," : " or";

        fprintf(stderr, "%s dsn %s", i == 0 ? "did you mean" : between, suggestions.names[i]);
    }
    if (suggestions.count > 0)
        fprintf(stderr, "?\n");
    else
        fprintf(stderr, "see %s --help\n", prefix);
    return EXIT_USAGE;
}

/* dsn help [COMMAND] */
static int help(char **words, int count)
{
    char flag[] = "--help";
    int taken;
    const struct command *command = find_command(&taken, words, count);

    if (command != NULL) return command->run(2, (char *[]){words[0], flag, NULL});
    if (count == 0 || asks_for_help(words[0]))
        print_usage(stdout, NULL);
    else if (is_group(words[0]) && (count == 1 || asks_for_help(words[1])))
        print_usage(stdout, words[0]);
    else
        return refuse(words, count);
    return 0;
}

int main(int argc, char **argv)
{
    if (argc < 2 || (argc == 2 && is_group(argv[1]))) {
        print_usage(stderr, argc < 2 ? NULL : argv[1]);
        return EXIT_USAGE;
    }
    if (strcmp(argv[1], "--version") == 0) {
        version_print("dsn");
        return 0;
    }
    if (strcmp(argv[1], "--help-all") == 0) {
        print_usage(stdout, NULL);
        print_earlier_names();
        return 0;
    }
    if (asks_for_help(argv[1])) return help(argv + 2, argv[1][0] == '-' ? 0 : argc - 2);
    if (is_group(argv[1]) && asks_for_help(argv[2])) return help(argv + 1, 1);
    int taken;
    const struct command *command = find_command(&taken, argv + 1, argc - 1);

    return command != NULL ? command->run(argc - taken, argv + taken) : refuse(argv + 1, argc - 1);
}
