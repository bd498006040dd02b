/* Who may use the node's ports, from the files that say so, at the start and again at SIGHUP. */
#ifndef CONSENSUS_NODE_ACCESS_H
#define CONSENSUS_NODE_ACCESS_H

#include "common/http/http.h"
#include "consensus/node/runtime.h"

/* Reads the access files. ERR_CONFIG. */
enum status node_access_open(struct server_access *access,
                             struct runtime *runtime,
                             char *ret_error);

/* Reads them again: all of them take effect, or none and a line is logged. */
void node_access_reload(struct server_access *access, struct runtime *runtime);

#endif
