/* The certificates of the gRPC ports, which can be exchanged while they serve. The first one is the default, and a client
 * gets the other by asking for its name. The proxy shows them, or without one gRPC, which asks for them at each handshake.
 *
 * gRPC may ask from threads of its own. So this is the one place of the node where a lock is taken,
 * for the time of copying some texts. */
#ifndef CONSENSUS_API_TLS_H
#define CONSENSUS_API_TLS_H

#include <grpc/grpc_security.h>
#if __has_include(<grpc/credentials.h>)
#include <grpc/credentials.h>
#endif

#include "consensus/api/api.h"

struct api_tls;

#define API_TLS_PORTS        2u
#define API_TLS_CERTIFICATES 2u

/* Copies the texts of `tls` and `member_tls`. NULL if there is neither. */
struct api_tls *api_tls_open(const struct api_access *access);
void api_tls_set(struct api_tls *tls, const struct api_access *access); /* from any thread */

/* Credentials for one port, at most API_TLS_PORTS times; the port must be gone before the close. */
grpc_server_credentials *api_tls_credentials(struct api_tls *tls);
void api_tls_close(struct api_tls *tls); /* NULL is fine */

/* Changes when a certificate does. Any thread. */
uint64_t api_tls_version(struct api_tls *tls);

/* Writes each chain with its key as one PEM file. Returns how many, or 0 if a write fails. Any thread. */
size_t api_tls_write(struct api_tls *tls,
                     const int fds[API_TLS_CERTIFICATES],
                     uint64_t *ret_version);

#endif
