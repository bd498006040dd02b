/* dsn: keys, committees, status, submitting, signing, verifying, kernels. */
#include "cli/dsn.h"
#include "common/log.h"

#include <stdio.h>
#include <string.h>

#include "cli/bond/commands.h"
#include "cli/state/commands.h"
#include "common/config/config.h"
#include "common/version.h"

struct command {
    const char *words[2];
    int (*run)(int argc, char **argv);
    const char *help;
};

/* A row without words is a heading of the usage text. */
static const struct command commands[] = {
    {{NULL, NULL}, NULL, "creating a network"},
    {{"dev", NULL}, dsn_dev, "run a whole development network on this machine"},
    {{"keygen", NULL}, dsn_keygen, "create a key file"},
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
    {{NULL, NULL}, NULL, "submitting and verifying"},
    {{"submit", NULL}, dsn_submit, "submit one transaction and print its receipt"},
    {{"sign", NULL}, dsn_sign, "wrap one transaction in a signed envelope"},
    {{"verify", NULL}, dsn_verify, "verify a saved stream of pre-blocks"},
    {{"verify-proof", NULL}, dsn_verify_proof, "verify a proof that a transaction was ordered"},
    {{"verify-receipt", NULL},
     dsn_verify_receipt,
     "verify a receipt, or that two receipts contradict each other"},
    {{NULL, NULL}, NULL, "building and using a rollup"},
    {{"new-app", NULL}, dsn_new_app, "create a folder for a new rollup application"},
    {{"kernel", "wrap"}, dsn_kernel_wrap, "put an unmodified Tezos kernel behind DSN"},
    {{"pack-kernel", NULL}, dsn_pack_kernel, "append the committee and settings to a kernel"},
    {{"kernel", "info"}, dsn_kernel_info, "show what a kernel was packed with"},
    {{"kernel-compile", NULL}, dsn_kernel_compile, "compile a kernel to native code"},
    {{"account", NULL}, dsn_account, "print the tz1 address of a key file"},
    {{"call", NULL}, dsn_call, "send a signed call to a rollup's application"},
    {{"outcome", NULL}, dsn_outcome, "show what a call or a deposit did"},
    {{"state", NULL}, dsn_state, "read a value of a rollup's state"},
    {{"table", NULL}, dsn_table, "list an application's tables, or read their rows"},
    {{"verify-rollup", NULL}, dsn_verify_rollup, "check a rollup before you deposit"},
    {{"bridge", NULL}, dsn_bridge, "deposit, force a transaction, list and execute withdrawals"},
    {{NULL, NULL}, NULL, "changing a rollup"},
    {{"settings", "propose"}, dsn_settings_propose, "write a proposal for new rollup settings"},
    {{"settings", "sign"}, dsn_settings_sign, "sign that proposal as a member"},
    {{"settings", "message"},
     dsn_settings_message,
     "print the signed settings as an inbox message"},
    {{"upgrade", "rehearse"},
     dsn_upgrade_rehearse,
     "try a new kernel on a copy of the rollup's state"},
    {{"upgrade", "propose"}, dsn_upgrade_propose, "write the announcement of a new kernel"},
    {{"upgrade", "sign"}, dsn_upgrade_sign, "sign that announcement as a member"},
    {{"upgrade", "post"}, dsn_upgrade_post, "post the announcement and the kernel to L1"},
    {{"upgrade", "status"}, dsn_upgrade_status, "show whether the upgrade can be activated"},
};

#define COMMANDS (sizeof commands / sizeof commands[0])

static bool begins_with(const struct command *command, const char *word)
{
    return command->words[0] != NULL && strcmp(command->words[0], word) == 0;
}

/* Lists the commands that begin with `group`, or all for NULL. */
static void print_usage(FILE *stream, const char *group)
{
    const char *heading = NULL;
    char prefix[32];

    snprintf(prefix, sizeof prefix, "dsn%s%s", group ? " " : "", group ? group : "");
    fprintf(stream, "usage: %s COMMAND [flags]\n", prefix);
    for (size_t i = 0; i < COMMANDS; i++) {
        const char *first = commands[i].words[0], *second = commands[i].words[1];
        char name[32];

        if (first == NULL) heading = commands[i].help;
        if (first == NULL || (group != NULL && !begins_with(&commands[i], group))) continue;
        if (heading != NULL) fprintf(stream, "\n%s:\n", heading);
        heading = NULL;
        snprintf(name, sizeof name, "%s%s%s", first, second ? " " : "", second ? second : "");
        fprintf(stream, "  %-18s %s\n", group == NULL ? name : second, commands[i].help);
    }
    fprintf(stream, "\n%s COMMAND --help shows a command's flags and an example.\n", prefix);
}

static const struct command *find_command(int argc, char **argv, int *ret_words)
{
    for (size_t i = 0; i < COMMANDS; i++) {
        const struct command *command = &commands[i];
        int words = command->words[1] == NULL ? 1 : 2;
        if (argc <= words || !begins_with(command, argv[1])) continue;
        if (words == 2 && strcmp(argv[2], command->words[1]) != 0) continue;
        *ret_words = words;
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

int main(int argc, char **argv)
{
    int words = 0;
    const struct command *command;

    if (argc >= 2 && asks_for_help(argv[1])) {
        print_usage(stdout, NULL);
        return 0;
    }
    if (argc >= 2 && strcmp(argv[1], "--version") == 0) {
        version_print("dsn");
        return 0;
    }
    const bool has_group = argc >= 2 && is_group(argv[1]);
    if (has_group && (argc == 2 || asks_for_help(argv[2]))) {
        print_usage(argc == 2 ? stderr : stdout, argv[1]);
        return argc == 2 ? EXIT_USAGE : 0;
    }
    command = find_command(argc, argv, &words);
    if (command == NULL) {
        for (int i = 1; i < argc; i++)
            log_hide_passwords(argv[i]);
        if (has_group)
            fprintf(stderr, "dsn %s: %s: no such command; see dsn %s --help\n", argv[1], argv[2],
                    argv[1]);
        else if (argc >= 2)
            fprintf(stderr, "dsn: %s: no such command; see dsn --help\n", argv[1]);
        else
            print_usage(stderr, NULL);
        return EXIT_USAGE;
    }
    return command->run(argc - words, argv + words);
}
