/* Asking the resolver for an address, in a thread of its own: an answer may take half a minute or never
 * come, and a member's name server is that member's business. One thread for each question, so that a name
 * server that is silent delays no other member's name. */
#ifndef CONSENSUS_MESH_LOOKUP_H
#define CONSENSUS_MESH_LOOKUP_H

#include "common/config/config.h"

struct lookup;

/* NULL: no thread or no descriptor is to be had. */
struct lookup *lookup_start(const struct address *address);

/* Readable once the answer is there. */
int lookup_fd(const struct lookup *lookup);

/* The answer, and the end of the lookup. ERR_NOT_FOUND: the name does not resolve. */
enum status lookup_take(struct lookup *lookup, struct address_list *ret_found);

/* Nobody waits for the answer any more. NULL is fine. */
void lookup_leave(struct lookup *lookup);

#endif
