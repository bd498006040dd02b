#include "cli/bond/contract.h"

#include "cli/bridge/octez_client.h"
#include "cli/bridge/origination.h"
#include "cli/bridge/tez_text.h"

#define WORDS_MAX 6u

/* What the client printed, without Michelson's punctuation, Pair and Some. Missing words are empty. */
struct printed {
    char text[OCTEZ_CLIENT_OUTPUT_BYTES];
    const char *words[WORDS_MAX];
};

struct bond_hex bond_hex(const void *data, size_t len)
{
    struct bond_hex hex;

    CHECK(2 * len < sizeof hex.text);
    hex_encode(hex.text, data, len);
    return hex;
}

int bond_command_run(const struct config_program *program,
                     int argc,
                     char **argv,
                     enum status (*run)(struct bond_command *command))
{
    static struct bond_command command; /* large */
    const int code = config_start(&command.settings, &command.arguments, program, argc, argv);
    uint8_t hash[L1_HASH_BYTES];
    enum status status = ERR_CONFIG;

    if (code != CONFIG_RUN) return code;
    if (command.settings.contract != NULL &&
        base58_decode(hash, BASE58_CONTRACT, command.settings.contract) != OK)
        (void)error_line_set(&command.error, status, "--contract: expected a KT1 address");
    else if (network_load(&command.network, command.settings.committee, &command.error) == OK)
        status = run(&command);
    network_close(&command.network);
    config_free(&command.settings, program);
    (void)fflush(stdout);
    return status == OK ? EXIT_SUCCESS : dsn_fail(program->name, &command.error, status);
}

bool bond_update_network(struct bond_command *command)
{
    if (network_ask(&command->network, &command->error) == OK) return true;
    (void)fprintf(stderr,
                  "dsn bond: no member answers, so epoch %" PRIu64 " may not be the newest\n",
                  command->network.newest.committee.epoch);
    return false;
}

enum status bond_read_key(struct bond_command *command, struct public_key *ret, const char *text)
{
    if (text_hex_decode(ret, sizeof *ret, text_view(text))) return OK;
    return error_line_set(
        &command->error, ERR_CONFIG,
        "KEY: expected a public signing key of 64 hex digits, as dsn bond status shows it");
}

static enum status cannot_read(struct bond_command *command)
{
    return error_line_set(&command->error, ERR_IO,
                          "--octez-client cannot read %s: check its node and network",
                          command->settings.contract);
}

/* Without `ret`, the client prints to the user. */
static enum status run_client(struct bond_command *command,
                              struct printed *ret,
                              const char *const *words)
{
    const enum status status = octez_client_run(ret != NULL ? ret->text : NULL, words);

    if (status == ERR_CONFIG)
        (void)error_line_set(&command->error, status, "--octez-client: %s cannot be run", words[0]);
    else if (status != OK && ret == NULL)
        (void)error_line_set(&command->error, status, "--octez-client has failed");
    else if (status != OK)
        (void)cannot_read(command);
    if (status != OK || ret == NULL) return status;
    char *rest = ret->text;
    for (size_t count = 0; count < WORDS_MAX;) {
        const char *word = strsep(&rest, " \t\n()\"");

        if (word == NULL)
            ret->words[count++] = "";
        else if (word[0] != '\0' && strcmp(word, "Pair") != 0 && strcmp(word, "Some") != 0)
            ret->words[count++] = word;
    }
    return OK;
}

enum status contract_originate_script(struct bond_command *command,
                                      const char *alias,
                                      struct bytes code,
                                      const char *storage)
{
    const struct bond_settings *settings = &command->settings;
    json_t *script = json_sprintf("text:%s", (const char *)code.data);
    const enum status status = run_client(
        command, NULL,
        (const char *[]){settings->octez_client, "--wait", "1", "originate", "contract", alias,
                         "transferring", "0", "from", settings->source, "running",
                         json_string_value(script), "--init", storage, "--burn-cap", "3", NULL});
    json_decref(script);
    return status;
}

enum status contract_originate(struct bond_command *command)
{
    const struct bond_settings *settings = &command->settings;
    const struct bond_hex network =
        bond_hex(&command->network.first.committee.digest, sizeof(struct digest));
    char storage[128], alias[32];

    (void)snprintf(storage, sizeof storage, "Pair 0x%.64s %" PRIu64 " {} None", network.text,
                   settings->notice / 1000000);
    (void)snprintf(alias, sizeof alias, "dsn-bonds-%.8s", network.text);
    return contract_originate_script(command, alias, embedded_bonds(), storage);
}

enum status contract_check(struct bond_command *command)
{
    const char *client = command->settings.octez_client, *contract = command->settings.contract;
    struct printed storage;
    struct digest network;
    const enum status status =
        run_client(command, &storage,
                   (const char *[]){client, "get", "contract", "storage", "for", contract, NULL});

    if (status != OK) return status;
    const enum contract_kind kind =
        contract_code_read(&(struct l1_node){.octez_client = client}, contract).kind;
    if (kind == CONTRACT_UNREAD) return cannot_read(command);
    if (kind != CONTRACT_BONDS)
        return error_line_set(&command->error, ERR_CONFIG,
                              "--contract: %s does not have the code of bonds.tz or bonds_v2.tz",
                              contract);
    if (!text_hex_decode(&network, sizeof network, text_view(storage.words[0])) ||
        !digest_equal(&network, &command->network.first.committee.digest))
        return error_line_set(&command->error, ERR_CONFIG,
                              "--contract: %s belongs to another network than --committee",
                              contract);
    if (!text_read_decimal(&command->notice_s, text_view(storage.words[1]), 0) ||
        command->notice_s > BOND_NOTICE_US_MAX / 1000000)
        return error_line_set(&command->error, ERR_CONFIG,
                              "--contract: %s has a notice period above 365 days", contract);
    return OK;
}

enum status contract_check_trust(struct bond_command *command)
{
    const enum status status = contract_check(command);

    if (status != OK) return status;
    return origination_require(command->settings.octez_client, command->settings.contract,
                               CONTRACT_BONDS, &command->error);
}

enum status contract_read_bond(struct bond_command *command,
                               struct bond *ret,
                               const struct public_key *key)
{
    const struct bond_settings *settings = &command->settings;
    char input[2 * sizeof *key + 3] = "0x";
    struct printed bond;

    *ret = (struct bond){.exists = false};
    hex_encode(input + 2, key->bytes, sizeof *key);
    const enum status status =
        run_client(command, &bond,
                   (const char *[]){settings->octez_client, "run", "view", "bond", "on", "contract",
                                    settings->contract, "with", "input", input, NULL});
    if (status != OK || strcmp(bond.words[0], "None") == 0) return status;
    if (!text_read_decimal(&ret->mutez, text_view(bond.words[1]), 0) || bond.words[2][0] == '\0')
        return error_line_set(
            &command->error, ERR_IO,
            "--octez-client: the view of %s: expected None, or an owner, an amount and a time",
            input);
    ret->exists = true;
    (void)snprintf(ret->owner, sizeof ret->owner, "%s", bond.words[0]);
    if (strcmp(bond.words[2], "None") != 0)
        (void)snprintf(ret->free_at, sizeof ret->free_at, "%s", bond.words[2]);
    return OK;
}

enum status contract_call(struct bond_command *command,
                          const char *entrypoint,
                          uint64_t mutez,
                          json_t *argument)
{
    const struct bond_settings *settings = &command->settings;
    const enum status status =
        run_client(command, NULL,
                   (const char *[]){settings->octez_client, "--wait", "1", "transfer",
                                    tez_of(mutez).text, "from", settings->source, "to",
                                    settings->contract, "--entrypoint", entrypoint, "--arg",
                                    json_string_value(argument), "--burn-cap", "1", NULL});

    json_decref(argument);
    return status;
}
