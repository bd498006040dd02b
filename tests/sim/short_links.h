/* Short references on the control links between honest members (`--short-links 1`), as the mesh applies them. Scenarios
 * and checkers see the full messages, and the codec's replies. Byzantine members get only full messages, like members of
 * a release without the codec. A run fails if a message is expanded to other bytes than its sender's. */
#ifndef TESTS_SIM_SHORT_LINKS_H
#define TESTS_SIM_SHORT_LINKS_H

#include "tests/sim/queue.h"

struct world;
struct short_member;

/* Begins zero-filled. */
struct short_links {
    struct short_member *members;
    const struct packet *reply; /* of the codec, while it is being sent */
    uint64_t saved_bytes;
    uint64_t shortened;
    uint64_t missed;
};

/* What travels for a control message; the caller owns one reference. */
struct packet *short_links_send(struct world *world,
                                authority_t from,
                                authority_t to,
                                struct packet *packet);

/* node_handle for a SIM_CONTROL event. */
void short_links_receive(struct world *world, const struct sim_event *event);

void short_links_close(struct short_links *links);

#endif
