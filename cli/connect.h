/* From the flags that the commands share to a connection: a URL, --tls-ca, --token-file, --committee and --namespace.
 * Every error comes with a line. A wrong flag or file is ERR_CONFIG, so that all commands exit with code 2 for it. */
#ifndef CLI_CONNECT_H
#define CLI_CONNECT_H

#include "clients/grpc/client.h"
#include "common/access/access.h"

struct server;

struct connect_flags {
    const char *tls_ca; /* "": the system's roots */
    const char *token_file;
    const char *token_flag; /* its name in errors; NULL: --token-file */
    const char *client_key; /* NULL: none */
    bool tls;               /* some server needs TLS; a `tls_ca` implies it */

    /* For connect_client. */
    const char *committee; /* its file; "": servers of any network will do */
    namespace_t namespace;
};

/* The flags of settings that have CLIENT_ACCESS_FIELDS, CLIENT_KEY_FIELD, a list `endpoint`, a `committee` and a `namespace`. */
#define CONNECT_FLAGS(settings)                                                  \
    ((struct connect_flags){.tls_ca = (settings)->tls_ca,                        \
                            .token_file = (settings)->token_file,                \
                            .client_key = (settings)->client_key,                \
                            .tls = client_access_any_tls(&(settings)->endpoint), \
                            .committee = (settings)->committee,                  \
                            .namespace = (namespace_t)(settings)->namespace})

/* The roots and the token, for requests over HTTP and for members_open. The caller calls client_access_clear. */
enum status connect_access(struct client_access *ret,
                           const struct connect_flags *flags,
                           struct error_line *error);

/* A gRPC client with all the flags applied, and no channel yet. ERR_IO: the machine refuses a thread or a descriptor. */
enum status connect_client(struct client **ret,
                           const struct connect_flags *flags,
                           struct error_line *error);

/* After connect_client with a credential for each member: the network, as its members tell it. Otherwise NULL. */
struct network *connect_network(void);

/* With such a network, replaces the default of --transactions-url by at most `max` members that admit this client. ERR_IO:
 * none does. */
enum status connect_find_members(struct config_list *urls,
                                 size_t max,
                                 struct client *client,
                                 struct error_line *error);

/* A channel to a URL of --export-url or --transactions-url. */
enum status connect_channel(struct client_channel **ret,
                            struct client *client,
                            const char *url,
                            struct error_line *error);

/* The status of an `ask` that returned NULL: ERR_CONFIG if the server's flags are wrong, else ERR_IO. `ask` has set the line. */
enum status connect_failure(const struct server *server);

#endif
