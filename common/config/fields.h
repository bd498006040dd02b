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
               "file (mode 0600) with a line MEMBER TOKEN for each member, or with one token for "  \
               "the members that URLs name; empty: none")

#define MEMBERS_TLS_FIELD(T, member)                                                               \
    FIELDS_ROW("members_tls", CONFIG_BOOL, T, member, "false",                                     \
               "use TLS with certificate authorities for the addresses in the committee file; "    \
               "implied by a URL of a member with https, and by a token outside loopback")

#define ACCEPTED_TOKENS_FIELD(T, member)                                                           \
    FIELDS_ROW("accepted_tokens", CONFIG_STRING, T, member, "",                                    \
               "file (mode 0600) of the bearer tokens to accept, one per line: NAME TOKEN "        \
               "read|submit|admin...; reloaded on SIGHUP")

/* `member` is a struct address. */
#define HTTP_LISTEN_FIELD(T, member, initial, help)                                                \
    FIELDS_ROW("http_listen", CONFIG_ADDRESS, T, member, initial,                                  \
               help "; port 0 picks a free one and prints it")

#define HTTP_HOST_FIELD(name, T, member)                                                           \
    FIELDS_ROW(#name, CONFIG_HOST, T, member, "", "sets only the host of --http-listen")

#define HTTP_PORT_FIELD(name, T, member)                                                           \
    FIELDS_ROW(#name, CONFIG_PORT, T, member, "", "sets only the port of --http-listen")

#define SKIP_PROXY_FIELD(T, member)                                                                \
    FIELDS_ROW("skip_proxy", CONFIG_LIST, T, member, "",                                           \
               "subnets that hold only proxies; they are trusted, and skipped in X-Forwarded-For")
/* clang-format on */

#endif
