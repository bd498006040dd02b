/* Rows that several tables of config_field have, so that a flag has one meaning and one description in every program. Each
 * takes the type of the program's settings, and the member that gets the value. */
#ifndef COMMON_CONFIG_FIELDS_H
#define COMMON_CONFIG_FIELDS_H

#include "common/config/config.h"

/* clang-format off */
#define FIELDS_ROW(name_, kind_, T, member, initial_, help_)                                       \
    {.name = (name_), .kind = (kind_), .offset = offsetof(T, member), .initial = (initial_),       \
     .help = (help_)}

/* With the default NULL it is required, and with "" optional. */
#define COMMITTEE_FIELD_WITH(T, member, initial, help)                                             \
    FIELDS_ROW("committee", CONFIG_STRING, T, member, initial, help)

#define COMMITTEE_FIELD(T, member)                                                                 \
    COMMITTEE_FIELD_WITH(T, member, NULL, "committee.json of the network")

#define PREFIX_FIELD(T, member)                                                                    \
    FIELDS_ROW("prefix", CONFIG_STRING, T, member, "",                                             \
               "storage prefix of a custom kernel that links libdsn_kernel.a")

#define TLS_CA_FIELD(T, member)                                                                    \
    FIELDS_ROW("tls_ca", CONFIG_STRING, T, member, "",                                             \
               "PEM file of the certificate authorities to trust for https; empty: the system's")

#define TLS_KEY_FIELD(T, member)                                                                   \
    FIELDS_ROW("tls_key", CONFIG_STRING, T, member, "",                                            \
               "PEM private key (mode 0600) for --tls-certificate; reloaded on SIGHUP")

#define NODE_TOKEN_FIELD(T, member)                                                                \
    FIELDS_ROW("node_token_file", CONFIG_STRING, T, member, "",                                    \
               "file (mode 0600) with the bearer token to send to members; empty: none")

/* A program that has it also needs a row in names.c, which gives it the name --accepted-tokens. */
#define ACCEPTED_TOKENS_FIELD(T, member)                                                           \
    FIELDS_ROW("token_file", CONFIG_STRING, T, member, "",                                         \
               "file (mode 0600) of the bearer tokens to accept, one per line: NAME TOKEN "        \
               "read|submit|admin...; reloaded on SIGHUP")
/* clang-format on */

struct names_flag {
    char text[160]; /* two names */
};

/* A documented flag as an error line names it: "--export-url", or "--endpoint (now --export-url)" if this process got the
 * setting under that earlier name. Any thread. */
struct names_flag names_given(const char *flag);

#endif
