/* Serves /metrics, /healthz, /readyz, /status and /dag from the latest snapshot, on threads of its own. */
#ifndef CONSENSUS_NODE_STATUS_HTTP_H
#define CONSENSUS_NODE_STATUS_HTTP_H

#include "common/http/http.h"
#include "consensus/node/status/snapshot.h"

struct node_http;

/* Opens nothing if the options have no HTTP address. The last three arguments outlive it. */
enum status node_http_open(struct node_http **ret_http,
                           char *ret_error,
                           const struct runtime *runtime,
                           struct snapshot_board *board,
                           const struct server_access *access);

/* The same routes on a free port of loopback, for the proxy. `guard` outlives the server. */
enum status node_http_open_proxied(struct node_http **ret_http,
                                   uint16_t *ret_port,
                                   char *ret_error,
                                   const struct runtime *runtime,
                                   struct snapshot_board *board,
                                   struct access_guard *guard);
void node_http_close(struct node_http *http); /* accepts NULL */

#endif
