/* HAProxy as a child process in front of the gRPC ports, with the rules of docker/grpc-proxy.cfg.
 *
 * This process binds the public addresses and the child inherits the sockets, so connections wait while a child is
 * replaced. The child gets its rules and TLS key as files in memory, and dies with the thread that started it.
 *
 * This process cannot reach the child's connections. So unless an address is loopback, they all get BBR, also the near ones.
 *
 * Used by one thread at a time. */
#ifndef CONSENSUS_API_PROXY_H
#define CONSENSUS_API_PROXY_H

#include <grpc/grpc.h>

#include "common/access/access.h"
#include "consensus/api/tls.h"

/* Where gRPC listens behind the proxy. */
#define PROXY_BACKEND_ADDRESS "127.0.0.1:0"

enum proxy_port { PROXY_EXPORT, PROXY_TRANSACTIONS, PROXY_PORTS };

struct proxy;

/* `tls` may be NULL, and outlives the proxy, which ends TLS. GET requests to the export port go to the loopback port
 * `status_port`, unless that is 0. */
struct proxy *proxy_new(struct api_tls *tls, uint16_t status_port);

/* Binds `address` for calls that go to the loopback port `*port`, and sets `*port` to the public one. ERR_CONFIG, ERR_IO. */
enum status proxy_listen(struct proxy *proxy,
                         enum proxy_port which,
                         const char *address,
                         uint16_t *port);

/* Starts HAProxy and waits until it accepts connections. ERR_IO, and the cause is logged. */
enum status proxy_start(struct proxy *proxy);

/* Replaces a child that has exited or has an old certificate. NULL is fine for these three. */
void proxy_tick(struct proxy *proxy, uint64_t now_us);
uint64_t proxy_deadline_us(const struct proxy *proxy);
void proxy_close(struct proxy *proxy);

/* The client's address, from the header that the proxy sets. */
struct rate_address proxy_client_address(const grpc_metadata_array *metadata);

/* docker/grpc-proxy.cfg; scripts/embed.py generates the definition. */
struct bytes embedded_proxy_rules(void);

#endif
