/* Which protection the node's gRPC ports get, from its settings. docs/operate/access.md. */
#ifndef CONSENSUS_NODE_PORTS_H
#define CONSENSUS_NODE_PORTS_H

#include "consensus/node/settings.h"

/* Sets the proxy and the open ports. ERR_CONFIG, with the remedy, if strangers could use a port that is not declared open. */
enum status ports_protect(struct api_options *api,
                          const struct settings *settings,
                          const struct authority_entry *self,
                          struct error_line *error);

/* True if only this machine can submit transactions. */
bool ports_are_local(const struct settings *settings, const struct authority_entry *self);

#endif
