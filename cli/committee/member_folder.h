/* A member's folder beside its keys, so that `dsn-node --config FOLDER/node.json` needs no other setting:
 *
 *     node.json        the node's settings, with paths that move with the folder
 *     admitted         the clients' keys (common/access/admitted.h)
 *     committee.json   and its handovers, once the network exists
 *     bound-to         "version 1", and "committee DIGEST" of that network, so that the keys serve no other */
#ifndef CLI_COMMITTEE_MEMBER_FOLDER_H
#define CLI_COMMITTEE_MEMBER_FOLDER_H

#include "common/config/fields.h"
#include "common/membership/membership.h"

struct folder_flags {
    struct config_list admit;
    char *rollup_node_url;
    struct config_list retain_for;
};

/* clang-format off */
/* NOLINTBEGIN(bugprone-macro-parentheses): offsetof takes none */
#define FOLDER_FIELDS(T, member)                                                                   \
    FIELDS_ROW("admit", CONFIG_LIST, T, member.admit, "",                                          \
               "NAME=KEY: a client that may read and submit, with the public key that dsn keygen " \
               "printed"),                                                                         \
    FIELDS_ROW("rollup_node_url", CONFIG_STRING, T, member.rollup_node_url, "",                    \
               "the member's own rollup node, for node.json; it need not run yet"),               \
    FIELDS_ROW("retain_for", CONFIG_LIST, T, member.retain_for, "",                                \
               "none: the network has no rollup; outside loopback, a member needs this or "        \
               "--rollup-node-url")
/* NOLINTEND(bugprone-macro-parentheses) */
/* clang-format on */

enum folder_kind {
    FOLDER_FOUNDER,
    FOLDER_NEWCOMER,  /* to a running network */
    FOLDER_CANDIDATE, /* the same, and only dsn-signer may use its key */
};

/* Before anything is written. ERR_CONFIG. */
enum status member_folder_check(const struct folder_flags *flags, struct error_line *error);

/* ERR_CONFIG if a node that takes transactions at this address would refuse these settings. */
enum status member_folder_check_rollup(const struct folder_flags *flags,
                                       const struct address *transactions,
                                       struct error_line *error);

/* Writes node.json and admitted. ERR_IO. */
enum status member_folder_write(const char *folder,
                                const struct folder_flags *flags,
                                enum folder_kind kind,
                                struct error_line *error);

/* Copies the committee file at `path` with its handovers. ERR_CONFLICT if the folder has another network's, or has had it. */
enum status member_folder_put_network(const char *folder,
                                      const char *path,
                                      struct error_line *error);

#endif
