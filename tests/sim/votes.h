/* Vote lists as checkers read them, and as adversaries and scenarios make them. */
#ifndef TESTS_SIM_VOTES_H
#define TESTS_SIM_VOTES_H

#include "common/format/format.h"

struct world;
struct packet;

/* False when the packet is no well-formed VOTES. */
bool votes_read(struct vote_list *ret_list, const struct packet *packet);

/* Signs with the key of the list's voter. */
void votes_sign(struct vote_list *list, const struct world *world);

/* A VOTES body; the caller has its reference. */
struct packet *votes_packet(const struct vote_list *list);

#endif
