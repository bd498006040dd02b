/* A message that a quorum of the present committee signs for one rollup: other settings, or another kernel. One member proposes,
 * each signs a copy, and whoever has the copies of a quorum puts the message into the inbox. The file is JSON:
 * {"version": 2, "rollup": "sr1...", "body": hex, "signatures": {"PUBLIC KEY": hex}}. Version 1 has no `version`, and members'
 * numbers in place of keys. All errors come with a line. */
#ifndef CLI_KERNEL_PROPOSAL_H
#define CLI_KERNEL_PROPOSAL_H

#include <jansson.h>

#include "cli/ask.h"
#include "cli/dsn.h"
#include "common/access/access.h"

#define PROPOSAL_BODY_BYTES_MAX (4u + SETTINGS_BYTES_MAX)

struct proposal;

/* The flags that both kinds have. A kind's own struct of flags begins with them. */
struct proposal_flags {
    char *rollup;
    char *output;
    uint64_t number;
    uint32_t until;
    char *committee;
    char *epoch; /* whose committee signs; "": the rollup's, or without a rollup node the newest */
    char *key;
    char *rollup_node_url; /* "": none */
    char *prefix;
    char *tls_ca;
    char *token_file;
};

#define PROPOSAL_FIELD(name, type, initial, min, help, letter)                                  \
    {                                                                                           \
#name, type, offsetof(struct proposal_flags, name), initial, min, 0, NULL, help, letter \
    }

/* `what` is the kind's word for one of its messages. */
#define PROPOSAL_HEAD_FIELDS(what)                                                      \
    PROPOSAL_FIELD(rollup, CONFIG_STRING, NULL, 0, "address of the rollup, sr1...", 0), \
        PROPOSAL_FIELD(number, CONFIG_U64, "1", 1,                                      \
                       "sequence number: one more than that of the last " what, 0),     \
        PROPOSAL_FIELD(until, CONFIG_U32, "0", 0,                                       \
                       "last L1 level at which the kernel accepts the message; required", 0)
#define PROPOSAL_OUTPUT_FIELD PROPOSAL_FIELD(output, CONFIG_STRING, NULL, 0, "file to write", 'o')
#define PROPOSAL_COMMITTEE_FIELD \
    PROPOSAL_FIELD(committee, CONFIG_STRING, NULL, 0, "committee.json of the network", 0)
#define PROPOSAL_EPOCH_FIELD                                                                     \
    PROPOSAL_FIELD(epoch, CONFIG_STRING, "", 0,                                                  \
                   "the rollup's epoch, if a handover is waiting there; empty: the newest one, " \
                   "but a message follows the rollup node",                                      \
                   0)
#define PROPOSAL_KEY_FIELD PROPOSAL_FIELD(key, CONFIG_STRING, NULL, 0, "key file of the member", 0)
#define PROPOSAL_NODE_FIELDS(initial, help)                                                \
    PROPOSAL_FIELD(rollup_node_url, CONFIG_STRING, initial, 0, help, 0),                   \
        PROPOSAL_FIELD(prefix, CONFIG_STRING, "", 0,                                       \
                       "storage prefix of a custom kernel that links libdsn_kernel.a", 0), \
        CLIENT_ACCESS_FIELDS(struct proposal_flags)

/* `file` names the subcommand's argument; with a `count` of 0 it is NULL. One in brackets is optional. */
#define PROPOSAL_PROGRAM(command, text, table, file, count)                                \
    {                                                                                      \
        .name = (command), .arguments = (file), .arguments_max = (count), .about = (text), \
        .fields = (table), .fields_count = sizeof(table) / sizeof((table)[0]),             \
    }

struct proposal_kind {
    const char *command; /* that writes such files */
    uint8_t tag;
    enum crypto_scope scope;
    bool (*is_valid)(const struct proposal *proposal); /* its body */
    void (*print)(const struct proposal *proposal);
    enum status (*write_body)(struct writer *writer, const void *flags, struct error_line *error);
};

struct proposal {
    const struct proposal_kind *kind;
    const char *path;
    char rollup[BASE58_TEXT_MAX];
    uint8_t address[L1_HASH_BYTES];
    uint8_t body[PROPOSAL_BODY_BYTES_MAX]; /* of the message, up to the quorum */
    size_t body_len;
    json_t *signatures;
};

/* A subcommand: reads its flags into `flags` and, if it takes arguments, the proposal of those files with the signatures of all.
 * Without a file the proposal is empty. Then takes the step; returns the exit code. */
typedef enum status proposal_step(struct proposal *proposal,
                                  const void *flags,
                                  struct error_line *error);
int proposal_command(void *flags,
                     const struct proposal_kind *kind,
                     const struct config_program *program,
                     proposal_step *step,
                     int argc,
                     char **argv);

/* The step that writes a new file, and shows it. */
proposal_step proposal_propose;

/* The step that shows it, and adds a signature to its file. */
proposal_step proposal_sign;

struct server proposal_node(const struct proposal_flags *flags);

/* The external message. ERR_MISSING without a quorum. If only the appointed members' quorum has signed, it asks the rollup
 * node whether the kernel accepts that, with the errors of deciders_check, or ERR_CONFIG if there is no node. */
enum status proposal_write(const struct proposal *proposal,
                           struct writer *writer,
                           const struct proposal_flags *flags,
                           struct error_line *error);

#endif
