/* How a program presents itself to servers, from its flags --tls-ca, --token-file and --client-key: what it trusts for
 * endpoints with https, and its credentials. common/membership/member_access.h says which of them a member gets. */
#ifndef COMMON_ACCESS_CLIENT_ACCESS_H
#define COMMON_ACCESS_CLIENT_ACCESS_H

#include "common/access/tls_files.h"
#include "common/access/token_table.h"
#include "common/config/config.h"

/* A token file has either one token, or lines MEMBER TOKEN. */
struct client_access {
    struct tls_roots *roots; /* NULL: no endpoint uses TLS */
    char token[TOKEN_BYTES_MAX + 1];
    struct member_token *member_tokens;
    size_t member_tokens_count;
    bool has_key;
    struct public_key key;
    uint8_t seed[KEY_SEED_BYTES];
};

/* The two fields of a program's table; its settings have `char *tls_ca` and `char *token_file`. */
#define CLIENT_ACCESS_FIELDS(type)                                                      \
    {"tls_ca",                                                                          \
     CONFIG_STRING,                                                                     \
     offsetof(type, tls_ca),                                                            \
     "",                                                                                \
     0,                                                                                 \
     0,                                                                                 \
     NULL,                                                                              \
     "PEM file of the certificate authorities to trust for https; empty: the system's", \
     0},                                                                                \
    {                                                                                   \
        "token_file", CONFIG_STRING, offsetof(type, token_file), "", 0, 0, NULL,        \
            "file (mode 0600) with the bearer token to send; empty: none", 0            \
    }

/* For a program that reaches members; its settings have `char *client_key`. */
/* clang-format off */
#define CLIENT_KEY_FIELD(type)                                                                     \
    {"client_key", CONFIG_STRING, offsetof(type, client_key), "", 0, 0, NULL,                      \
     "key file from dsn keygen that the members have admitted; they are then reached over TLS, "   \
     "at the addresses in the committee file", 0}
/* clang-format on */

/* Reads the files; empty names stand for the system's roots and for no token. Roots are read only
 * when `tls` says that somebody will need them. ERR_CONFIG or ERR_IO with a line that names the flag, the token file's
 * by `token_flag`. */
enum status client_access_load(struct client_access *ret_access,
                               bool tls,
                               const char *tls_ca,
                               const char *token_flag,
                               const char *token_file,
                               struct error_line *error);

/* Adds the key of --client-key; NULL or "": none. Fails as client_access_load does, and then clears the access. */
enum status client_access_add_key(struct client_access *access,
                                  const char *path,
                                  struct error_line *error);

void client_access_copy(struct client_access *ret, const struct client_access *access);

/* NULL or zeroed is fine. */
void client_access_clear(struct client_access *access);

/* The token of the line with this member's name, or else with a star. NULL: there is none. */
const char *client_access_token_of(const struct client_access *access, const char *member);

/* True when it has a credential for each member, so that the program needs no URL. */
bool client_access_knows_members(const struct client_access *access);

/* True when one of the URLs begins with https://. */
bool client_access_any_tls(const struct config_list *urls);

#endif
