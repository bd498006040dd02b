/* What the commands of `dsn bond` share: their flags, and access to the contract through octez-client. */
#ifndef CLI_BOND_CONTRACT_H
#define CLI_BOND_CONTRACT_H

#include <jansson.h>

#include "cli/dsn.h"
#include "common/wallet/wallet.h"

#define BOND_NOTICE_US_MAX (365ULL * 86400 * 1000000) /* as in the contract */
#define BOND_MUTEZ_MIN     1000000u

/* Each command has some of these. */
struct bond_settings {
    char *committee;
    char *contract;
    char *octez_client;
    char *source;
    char *key;
    char *signer_data_dir;
    char *owner;
    char *proof;
    char *tez;
    bool candidate;
    uint64_t notice;
    char *observer_url;
    char *tls_ca;
    char *token_file;
};

#define BOND_FIELD(name, initial, help)                                                          \
    {                                                                                            \
#name, CONFIG_STRING, offsetof(struct bond_settings, name), initial, 0, 0, NULL, help, 0 \
    }
#define BOND_COMMITTEE BOND_FIELD(committee, NULL, "committee.json of the network's first epoch")
#define BOND_CONTRACT  BOND_FIELD(contract, NULL, "KT1 address of the bond contract")
#define BOND_SOURCE    BOND_FIELD(source, NULL, "L1 account that sends the operation")
#define BOND_CLIENT \
    BOND_FIELD(octez_client, "octez-client", "octez-client program, configured for your L1 node")
#define BOND_CANDIDATE                                                                            \
    {                                                                                             \
        "candidate", CONFIG_BOOL, offsetof(struct bond_settings, candidate), "false", 0, 0, NULL, \
            "accept a key that has not joined the committee yet", 0                               \
    }

struct bond_command {
    struct bond_settings settings;
    struct config_arguments arguments;
    struct network network;
    struct error_line error;
    uint64_t notice_s; /* after contract_check */
};

struct bond {
    bool exists;
    uint64_t mutez; /* 0: slashed */
    char owner[WALLET_ADDRESS_TEXT_MAX];
    char free_at[32]; /* empty: no notice was given */
};

struct bond_hex {
    char text[2 * PREBLOCK_HEADER_BYTES + 1];
};
struct bond_hex bond_hex(const void *data, size_t len);

/* rollup-kernel/contracts/bonds_v2.tz */
struct bytes embedded_bonds(void);

/* Reads the flags and the committee, and calls `run`. Returns the exit code. */
int bond_command_run(const struct config_program *program,
                     int argc,
                     char **argv,
                     enum status (*run)(struct bond_command *command));

/* Asks the members for handovers, and says so if none answers. It then returns false. */
bool bond_update_network(struct bond_command *command);

enum status bond_read_key(struct bond_command *command, struct public_key *ret, const char *text);

enum status contract_originate(struct bond_command *command);

/* Originates any embedded contract from --source. */
enum status contract_originate_script(struct bond_command *command,
                                      const char *alias,
                                      struct bytes code,
                                      const char *storage);

/* ERR_CONFIG unless --contract has the code of a bond contract, this network and a valid notice period. */
enum status contract_check(struct bond_command *command);

/* The same, and ERR_CONFIG if it started with bonds. Only commands that rely on the contract call this, so that owners can leave. */
enum status contract_check_trust(struct bond_command *command);

enum status contract_read_bond(struct bond_command *command,
                               struct bond *ret,
                               const struct public_key *key);

/* Takes `argument`, a JSON string of Michelson. Returns once another block follows the operation's. */
enum status contract_call(struct bond_command *command,
                          const char *entrypoint,
                          uint64_t mutez,
                          json_t *argument);

#endif
