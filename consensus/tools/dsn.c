/* dsn: keys, committees, status, submitting, signing, verifying, kernels. */
#include "consensus/tools/dsn.h"

#include <stdio.h>
#include <string.h>

#include "common/config/config.h"

struct command {
    const char *words[2];
    int (*run)(int argc, char **argv);
    const char *help;
};

static const struct command commands[] = {
    {{"keygen", NULL}, dsn_keygen, "make one key file"},
    {{"committee", "new"}, dsn_committee_new, "make a network that is in one hand"},
    {{"committee", "join"},
     dsn_committee_join,
     "make one member's keys, and what it sends to the others"},
    {{"committee", "propose"},
     dsn_committee_propose,
     "make committee.json out of what the members sent"},
    {{"committee", "check"},
     dsn_committee_check,
     "check that committee.json has a member as it joined"},
    {{"committee", "show"},
     dsn_committee_show,
     "show committee.json, what is odd in it, and its digest"},
    {{"committee", "update"}, dsn_committee_update, "learn who the members are by now"},
    {{"committee", "next"}, dsn_committee_next, "write down the next committee"},
    {{"committee", "sign"}, dsn_committee_sign, "agree to it, as a member"},
    {{"committee", "submit"}, dsn_committee_submit, "have the members hand over to it"},
    {{"committee", "rekey"}, dsn_committee_rekey, "replace a member's keys, by its offline key"},
    {{"committee", "move"},
     dsn_committee_move,
     "give a member other addresses, or another machine"},
    {{"status", NULL}, dsn_status, "show every node of a committee"},
    {{"doctor", NULL}, dsn_doctor, "check a node's machine, keys, ports and members"},
    {{"submit", NULL}, dsn_submit, "send one transaction and print its receipt"},
    {{"sign", NULL}, dsn_sign, "put one transaction into a signed envelope"},
    {{"verify", NULL}, dsn_verify, "check an exported stream from the committee file alone"},
    {{"verify-proof", NULL},
     dsn_verify_proof,
     "check that a transaction was ordered, from the committee file alone"},
    {{"verify-receipt", NULL},
     dsn_verify_receipt,
     "check what a member promised, and that it broke its word"},
    {{"snapshot", "export"}, dsn_snapshot_export, "write certified pre-blocks into a file"},
    {{"snapshot", "import"}, dsn_snapshot_import, "put such a file into an observer's archive"},
    {{"snapshot", "info"}, dsn_snapshot_info, "show what is in it"},
    {{"pack-kernel", NULL}, dsn_pack_kernel, "append committee and mode to kernel.wasm"},
    {{"settings", "propose"}, dsn_settings_propose, "write down other settings for a rollup"},
    {{"settings", "sign"}, dsn_settings_sign, "agree to them, as a member"},
    {{"settings", "message"}, dsn_settings_message, "print the inbox message that a quorum signed"},
    {{"upgrade", "propose"}, dsn_upgrade_propose, "write down another kernel for a rollup"},
    {{"upgrade", "sign"}, dsn_upgrade_sign, "agree to it, as a member"},
    {{"upgrade", "post"}, dsn_upgrade_post, "announce it on L1, with its pages"},
    {{"upgrade", "status"}, dsn_upgrade_status, "whether a handover may name it"},
    {{"kernel-compile", NULL},
     dsn_kernel_compile,
     "compile a kernel.wasm for dsn-rollup and dsn-sequencer"},
    {{"new-app", NULL}, dsn_new_app, "make a folder to write a rollup's application in"},
    {{"call", NULL}, dsn_call, "say something to a rollup's application, signed"},
    {{"bridge", NULL}, dsn_bridge, "deposit, force a transaction, list and execute withdrawals"},
};

#define COMMANDS (sizeof commands / sizeof commands[0])

static void print_usage(FILE *stream)
{
    fprintf(stream, "usage: dsn COMMAND [flags]\n\n");
    for (size_t i = 0; i < COMMANDS; i++) {
        char name[32];
        const char *second = commands[i].words[1];
        snprintf(name, sizeof name, "%s%s%s", commands[i].words[0], second ? " " : "",
                 second ? second : "");
        fprintf(stream, "  %-18s %s\n", name, commands[i].help);
    }
    fprintf(stream, "\ndsn COMMAND --help shows the flags of one command.\n");
}

static const struct command *find_command(int argc, char **argv, int *ret_words)
{
    for (size_t i = 0; i < COMMANDS; i++) {
        const struct command *command = &commands[i];
        int words = command->words[1] == NULL ? 1 : 2;
        if (argc <= words || strcmp(argv[1], command->words[0]) != 0) continue;
        if (words == 2 && strcmp(argv[2], command->words[1]) != 0) continue;
        *ret_words = words;
        return command;
    }
    return NULL;
}

/* What may follow the word; NULL: nothing. */
static const char *second_words(const char *word)
{
    if (strcmp(word, "committee") == 0)
        return "join|propose|check|show|new|update|next|sign|submit|rekey|move";
    if (strcmp(word, "snapshot") == 0) return "export|import|info";
    return strcmp(word, "settings") == 0 ? "propose|sign|message" : NULL;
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
        print_usage(stdout);
        return 0;
    }
    if (argc >= 2 && strcmp(argv[1], "--version") == 0) {
        printf("dsn %s\n", DSN_VERSION);
        return 0;
    }
    const char *const second = argc >= 2 ? second_words(argv[1]) : NULL;
    if (second != NULL && (argc == 2 || asks_for_help(argv[2]))) {
        printf("usage: dsn %s %s; each has --help\n", argv[1], second);
        return argc == 2 ? EXIT_USAGE : 0;
    }
    command = find_command(argc, argv, &words);
    if (command == NULL) {
        if (second != NULL)
            fprintf(stderr, "dsn %s: %s: no such command; see dsn %s --help\n", argv[1], argv[2],
                    argv[1]);
        else if (argc >= 2)
            fprintf(stderr, "dsn: %s: no such command; see dsn --help\n", argv[1]);
        else
            print_usage(stderr);
        return EXIT_USAGE;
    }
    return command->run(argc - words, argv + words);
}
