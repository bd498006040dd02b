/* What the commands of `dsn election` share: their flags, the network's newest terms, and the two contracts. */
#ifndef CLI_ELECTION_SESSION_H
#define CLI_ELECTION_SESSION_H

#include "cli/bond/contract.h"
#include "cli/bridge/tez_text.h"
#include "cli/committee/member_folder.h"
#include "cli/committee/petition.h"
#include "cli/election/commands.h"
#include "common/election/election.h"

/* Each command has some of these. */
struct election_flags {
    char *committee, *octez_client, *source, *contract, *bonds, *rollup_node_url, *output;
    char *seats, *ip, *dir, *data_dir, *tez, *journal_file;
    struct config_list quotas, remove, namespace_rollups;
    uint32_t stake, minimum, namespaces, port_base, days, posting_accounts;
    uint32_t mode; /* 0: not given; else 1 + enum config_mode */
    uint64_t period, pause, seat_quota;
    struct folder_flags folder;
    bool local, wrapped, dry_run, resume, new_contract;
};

#define ELECTION_RANGE(name, kind, initial, min, max, help)                                  \
    {                                                                                        \
#name, kind, offsetof(struct election_flags, name), initial, min, max, NULL, help, 0 \
    }
#define ELECTION_FLAG(name, kind, initial, help) ELECTION_RANGE(name, kind, initial, 0, 0, help)
#define ELECTION_FIELD(name, initial, help)      ELECTION_FLAG(name, CONFIG_STRING, initial, help)
#define ELECTION_COMMITTEE \
    ELECTION_FIELD(committee, NULL, "committee.json of the network's first epoch")
#define ELECTION_CLIENT                          \
    ELECTION_FIELD(octez_client, "octez-client", \
                   "octez-client program, configured for your L1 node")
#define ELECTION_PROGRAM(word, text)                                     \
    {                                                                    \
        .name = "dsn election " word, .about = (text), .fields = fields, \
        .fields_count = sizeof fields / sizeof fields[0]                 \
    }

struct election_session {
    struct election_flags flags;
    struct petition petition;    /* has the network */
    struct election_terms terms; /* all zero if it never had an election */

    /* After election_read_contracts. */
    char contract[BASE58_TEXT_MAX], bonds[BASE58_TEXT_MAX];
    uint32_t
        version; /* 1: seats.tz; 2: seats_v2.tz, which can drop an entry whose bond has fallen */
    json_t *entries; /* its map, in Micheline */
    struct bond_command
        l1; /* for cli/bond/contract.h; its `error` is the one that a command gets */
};

/* rollup-kernel/contracts/seats_v2.tz */
struct bytes embedded_seats(void);

/* Reads the flags, asks the members of --committee for handovers, and calls `run`. Returns the exit code. */
int election_run(const struct config_program *program,
                 int argc,
                 char **argv,
                 enum status (*run)(struct election_session *session, struct error_line *error));

/* ERR_CONFIG unless the terms have seats. */
enum status election_require_open(const struct election_session *session, struct error_line *error);

/* When the next period of the terms begins, by this machine's clock, in UTC. */
struct election_time {
    char text[32];
};
struct election_time election_next_period(const struct election_terms *terms);

/* ERR_CONFIG unless the address is a bonds_v2.tz of this network, whose notice fits the terms. ERR_IO. */
enum status election_read_bonds(struct election_session *session,
                                const char *address,
                                struct error_line *error);

/* ERR_CONFIG unless the terms name either version of seats.tz, whose bonds pass election_read_bonds. ERR_IO. */
enum status election_read_contracts(struct election_session *session, struct error_line *error);

#endif
