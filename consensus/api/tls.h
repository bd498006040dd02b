/* TLS of the gRPC ports, with a certificate that can be exchanged while they serve: gRPC asks for
 * it at each handshake.
 *
 * gRPC may ask from threads of its own. So this is the one place of the node where a lock is taken,
 * for the time of copying two texts. */
#ifndef CONSENSUS_API_TLS_H
#define CONSENSUS_API_TLS_H

#include <grpc/grpc_security.h>
#if __has_include(<grpc/credentials.h>)
#include <grpc/credentials.h>
#endif

#include "common/access/access.h"

struct api_tls;

#define API_TLS_PORTS 2u

/* Copies the identity's texts. */
struct api_tls *api_tls_open(const struct tls_identity *identity);
void api_tls_set(struct api_tls *tls, const struct tls_identity *identity); /* from any thread */

/* Credentials for one port, at most API_TLS_PORTS times; the port must be gone before the close. */
grpc_server_credentials *api_tls_credentials(struct api_tls *tls);
void api_tls_close(struct api_tls *tls); /* NULL is fine */

/* Changes when the certificate does. Any thread. */
uint64_t api_tls_version(struct api_tls *tls);

/* Writes chain and key as one PEM file. Any thread. */
bool api_tls_write(struct api_tls *tls, int fd, uint64_t *ret_version);

#endif
