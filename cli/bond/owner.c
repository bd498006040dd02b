/* The commands that make and end a bond. */
#include "cli/bond/commands.h"
#include "cli/bond/contract.h"
#include "cli/bond/key.h"
#include "cli/bridge/octez_client.h"
#include "cli/bridge/origination.h"
#include "cli/bridge/tez_text.h"
#include "common/election/election.h"
#include "consensus/signer/signer.h"

struct possession {
    struct public_key key;
    struct signature signature;
};

/* Of network | PACK contract | PACK owner. False if the owner is no Tezos address. */
static bool possession_digest(struct digest *ret,
                              const struct bond_command *command,
                              const char *owner)
{
    static const uint8_t packed[] = {5, 10, 0, 0, 0, L1_ADDRESS_BYTES};
    struct dsn_address addresses[2];
    const struct bytes parts[] = {
        {command->network.first.committee.digest.bytes, sizeof *ret},
        {packed, sizeof packed},
        {addresses[0].bytes, L1_ADDRESS_BYTES},
        {packed, sizeof packed},
        {addresses[1].bytes, L1_ADDRESS_BYTES},
    };

    if (!wallet_address_parse(&addresses[0], text_view(command->settings.contract)) ||
        !wallet_address_parse(&addresses[1], text_view(owner)) ||
        addresses[1].bytes[0] == WALLET_ADDRESS_ETHEREUM)
        return false;
    crypto_hash(ret, parts, sizeof parts / sizeof parts[0]);
    return true;
}

int dsn_bond_originate(int argc, char **argv)
{
    static const struct config_field fields[] = {
        BOND_COMMITTEE,
        BOND_SOURCE,
        BOND_CLIENT,
        {"notice", CONFIG_DURATION, offsetof(struct bond_settings, notice), "720h", 1000000,
         BOND_NOTICE_US_MAX, NULL, "time from an owner's notice until it can withdraw", 0},
    };
    static const struct config_program program = {
        .name = "dsn bond originate",
        .about = "Originates the contract that holds the bonds of a network. Anybody can; the "
                 "contract has no administrator.",
        .fields = fields,
        .fields_count = sizeof fields / sizeof fields[0],
    };

    return bond_command_run(&program, argc, argv, contract_originate);
}

static enum status run_prove(struct bond_command *command)
{
    const struct bond_settings *settings = &command->settings;
    char path[PATH_MAX];
    uint8_t seed[KEY_SEED_BYTES];
    struct secret_key secret;
    struct possession proof;
    struct digest digest;

    if (!possession_digest(&digest, command, settings->owner))
        return error_line_set(&command->error, ERR_CONFIG, "--owner: expected a tz or KT1 address");
    if (bond_choose_key_file(path, command) != OK ||
        key_file_read(seed, path, &command->error) != OK)
        return ERR_CONFIG;
    crypto_key_pair(&proof.key, &secret, seed);
    crypto_sign(&proof.signature, SCOPE_BOND, &digest, &secret);
    explicit_bzero(seed, sizeof seed);
    explicit_bzero(&secret, sizeof secret);
    const enum status status = signer_mark_key_bonded(settings->key, &proof.key,
                                                      settings->signer_data_dir, &command->error);
    if (status != OK) return status;
    if (strcmp(path, settings->key) != 0)
        (void)fprintf(stderr, "dsn bond prove: the current key is %s\n", path);
    puts(bond_hex(&proof, sizeof proof).text);
    return OK;
}

int dsn_bond_prove(int argc, char **argv)
{
    static const struct config_field fields[] = {
        BOND_COMMITTEE,
        BOND_CONTRACT,
        BOND_FIELD(owner, NULL, "L1 address that will deposit, and own the bond"),
        BOND_FIELD(key, NULL, "--key of the dsn-signer; the keys of rekeys are beside it"),
        BOND_FIELD(signer_data_dir, NULL, "data directory of the dsn-signer that uses the key"),
        BOND_CANDIDATE,
    };
    static const struct config_program program = {
        .name = "dsn bond prove",
        .about =
            "Marks a member's current key as bonded, and prints the proof of possession for dsn "
            "bond deposit. From then on the key signs only with its guard. Without a network, "
            "it uses the handovers beside --committee.",
        .fields = fields,
        .fields_count = sizeof fields / sizeof fields[0],
    };

    return bond_command_run(&program, argc, argv, run_prove);
}

/* Anybody can originate a bond contract for this network, with a notice of a year. The election reads only one. */
static enum status check_election(struct bond_command *command)
{
    const struct l1_node node = {.octez_client = command->settings.octez_client};
    struct election_terms terms;
    char seats[BASE58_TEXT_MAX];
    const char *bonds;
    enum status status = OK;

    if (terms_newest(&terms, command->network.lineage, &command->error) != OK || terms.seats == 0)
        return OK;
    base58_encode(seats, BASE58_CONTRACT, terms.contract);
    json_t *storage = l1_node_get(&node, "head/context/contracts/%s/storage", seats);
    if (json_unpack(storage, "{s:[{s:s}]}", "args", "string", &bonds) != 0)
        status = error_line_set(&command->error, ERR_IO,
                                "--octez-client cannot read %s: check its node and network", seats);
    else if (strcmp(bonds, command->settings.contract) != 0)
        status =
            error_line_set(&command->error, ERR_CONFIG,
                           "--contract: expected %.40s, whose bonds the election reads", bonds);
    json_decref(storage);
    return status;
}

static enum status run_deposit(struct bond_command *command)
{
    const struct bond_settings *settings = &command->settings;
    const uint64_t mutez = mutez_of(settings->tez);
    char owner[WALLET_ADDRESS_TEXT_MAX];
    struct possession proof;
    struct digest digest;
    struct bond bond;

    if (mutez < BOND_MUTEZ_MIN)
        return error_line_set(&command->error, ERR_CONFIG,
                              "--tez: expected 1 or more, with at most six places, as in 2.5");
    enum status status = settings->candidate ? check_election(command) : OK;
    if (status == OK) status = contract_check_trust(command);
    if (status == OK)
        status =
            octez_client_address(owner, settings->octez_client, settings->source, &command->error);
    if (status != OK) return status;
    if (!text_hex_decode(&proof, sizeof proof, text_view(settings->proof)) ||
        !possession_digest(&digest, command, owner) ||
        !crypto_verify(SCOPE_BOND, &digest, &proof.key, &proof.signature))
        return error_line_set(
            &command->error, ERR_CONFIG,
            "--proof: expected what dsn bond prove prints for this contract and --owner %s", owner);
    bond_update_network(command);
    status = bond_check_key(command, &proof.key);
    if (status == OK) status = contract_read_bond(command, &bond, &proof.key);
    if (status != OK) return status;
    if (bond.exists && (bond.mutez == 0 || bond.free_at[0] != '\0'))
        return error_line_set(&command->error, ERR_IO, "the key's bond is %s, and takes no deposit",
                              bond.mutez == 0 ? "slashed" : "under notice");
    const struct bond_hex key = bond_hex(&proof.key, sizeof proof.key);
    status = contract_call(command, "deposit", mutez,
                           json_sprintf("Pair 0x%s 0x%s", key.text,
                                        bond_hex(&proof.signature, sizeof proof.signature).text));
    if (status == OK) printf("%s tez deposited for %s\n", tez_of(mutez).text, key.text);
    return status;
}

int dsn_bond_deposit(int argc, char **argv)
{
    static const struct config_field fields[] = {
        BOND_COMMITTEE,
        BOND_CONTRACT,
        BOND_SOURCE,
        BOND_CLIENT,
        BOND_FIELD(tez, NULL, "amount, at least 1"),
        BOND_FIELD(proof, NULL, "what dsn bond prove printed"),
        BOND_CANDIDATE,
    };
    static const struct config_program program = {
        .name = "dsn bond deposit",
        .about = "Makes or increases the bond of a member's current key. --source owns it.",
        .fields = fields,
        .fields_count = sizeof fields / sizeof fields[0],
    };

    return bond_command_run(&program, argc, argv, run_deposit);
}

/* Calls an entrypoint whose argument is the key. */
static enum status end_bond(struct bond_command *command, const char *entrypoint, bool needs_notice)
{
    struct public_key key;
    struct bond bond = {.exists = false};
    enum status status = bond_read_key(
        command, &key, command->arguments.count > 0 ? command->arguments.items[0] : "");

    if (status == OK) status = contract_check(command);
    if (status == OK) status = contract_read_bond(command, &bond, &key);
    if (status != OK) return status;
    if (bond.mutez == 0)
        return error_line_set(&command->error, ERR_IO, "the key %s",
                              bond.exists ? "is slashed" : "has no bond");
    if (needs_notice && bond.free_at[0] == '\0')
        return error_line_set(&command->error, ERR_IO,
                              "no notice was given; run dsn bond notice first");
    if (!needs_notice && bond.free_at[0] != '\0')
        return error_line_set(&command->error, ERR_IO, "notice was given; the bond is free at %s",
                              bond.free_at);
    status = contract_call(command, entrypoint, 0,
                           json_sprintf("0x%s", bond_hex(&key, sizeof key).text));
    if (status == ERR_IO)
        return error_line_set(&command->error, status,
                              "--octez-client has failed; the bond belongs to %s%s%s", bond.owner,
                              needs_notice ? " and is free at " : "", bond.free_at);
    if (status == OK)
        printf("%s tez %s\n", tez_of(bond.mutez).text, needs_notice ? "withdrawn" : "under notice");
    return status;
}

static enum status run_notice(struct bond_command *command)
{
    return end_bond(command, "notice", false);
}

int dsn_bond_notice(int argc, char **argv)
{
    static const struct config_field fields[] = {BOND_COMMITTEE, BOND_CONTRACT, BOND_SOURCE,
                                                 BOND_CLIENT};
    static const struct config_program program = {
        .name = "dsn bond notice",
        .arguments = "KEY",
        .arguments_max = 1,
        .about = "Starts the notice period of the bond of a public signing key. This cannot be "
                 "undone. The bond can be slashed until it is withdrawn.",
        .fields = fields,
        .fields_count = sizeof fields / sizeof fields[0],
    };

    return bond_command_run(&program, argc, argv, run_notice);
}

static enum status run_withdraw(struct bond_command *command)
{
    return end_bond(command, "withdraw", true);
}

int dsn_bond_withdraw(int argc, char **argv)
{
    static const struct config_field fields[] = {BOND_COMMITTEE, BOND_CONTRACT, BOND_SOURCE,
                                                 BOND_CLIENT};
    static const struct config_program program = {
        .name = "dsn bond withdraw",
        .arguments = "KEY",
        .arguments_max = 1,
        .about = "Returns the bond of a public signing key to its owner, after the notice period.",
        .fields = fields,
        .fields_count = sizeof fields / sizeof fields[0],
    };

    return bond_command_run(&program, argc, argv, run_withdraw);
}
