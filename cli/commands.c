#include "cli/commands.h"

#include "cli/bond/commands.h"
#include "cli/dsn.h"
#include "cli/election/commands.h"
#include "cli/state/commands.h"

const struct command commands[] = {
    {{NULL, NULL}, NULL, "building a rollup"},
    {{"new-app", NULL}, dsn_new_app, "create a folder for a new rollup application"},
    {{"dev", NULL}, dsn_dev, "run a whole development network on this machine"},
    {{"advance", NULL}, dsn_advance, "move the time of dsn dev forward"},
    {{"rewind", NULL}, dsn_rewind, "return dsn dev to an earlier pre-block"},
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
     "generate one member's keys, settings and member.json"},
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
    {{"committee", "admit"}, dsn_committee_admit, "let a client's key use this member"},
    {{"committee", "ca"}, dsn_committee_ca, "print the certificate that verifies a member's TLS"},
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
    {{NULL, NULL}, NULL, "elections (experimental)"},
    {{"election", "open"},
     dsn_election_open,
     "write a proposal to open, change or end an election"},
    {{"election", "join"}, dsn_election_join, "generate a candidate's keys and its member.json"},
    {{"election", "apply"}, dsn_election_apply, "store a candidate's entry on L1"},
    {{"election", "status"}, dsn_election_status, "show the seats, the candidates and the price"},
    {{"election", "pause"}, dsn_election_pause, "stop a node from signing ballots for a time"},
    {{"election", "pay"}, dsn_election_pay, "divide a sum among the elected members"},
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
const size_t commands_count = sizeof commands / sizeof commands[0];

const char *const commands_bridge_words[] = {"deposit", "force",  "withdrawals", "execute",
                                             "claim",   "resend", "address",     "outcome"};
const size_t commands_bridge_words_count =
    sizeof commands_bridge_words / sizeof commands_bridge_words[0];

bool commands_begins_with(const struct command *command, const char *word)
{
    return command->words[0] != NULL && strcmp(command->words[0], word) == 0;
}

void commands_join(char ret[COMMANDS_NAME_BYTES_MAX], const char *first, const char *second)
{
    snprintf(ret, COMMANDS_NAME_BYTES_MAX, "%s%s%s", first, second ? " " : "",
             second ? second : "");
}

const struct command *commands_find(int *ret_count, char *const *words, int count)
{
    const char *first = count > 0 ? words[0] : "", *second = count > 1 ? words[1] : "";

    for (const struct command *command = commands; command < commands + commands_count; command++) {
        if (!commands_begins_with(command, first)) continue;
        if (command->words[1] != NULL && strcmp(second, command->words[1]) != 0) continue;
        *ret_count = command->words[1] == NULL ? 1 : 2;
        return command;
    }
    return NULL;
}

bool commands_is_group(const char *word)
{
    for (size_t i = 0; i < commands_count; i++) {
        if (commands_begins_with(&commands[i], word)) return commands[i].words[1] != NULL;
    }
    return false;
}
