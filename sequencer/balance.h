/* What is left for fees. Neither sequencer nor rollup node can post without, and neither can see it: an L1 node is asked for the
 * balances, each minute. */
#ifndef SEQUENCER_BALANCE_H
#define SEQUENCER_BALANCE_H

#include "common/config/config.h"

struct balance;
struct event_base;
struct tls_roots;

struct balance_options {
    struct url node;                    /* of L1: octez-node's RPC */
    const struct tls_roots *tls;        /* NULL: plain HTTP; outlives the rest, as the next line */
    const struct config_list *accounts; /* tz1... */
};

/* Never NULL. */
struct balance *balance_open(struct event_base *base, const struct balance_options *options);
void balance_close(struct balance *balance); /* NULL is fine */

/* Of the account that has the least, in tez; -1: not known (NULL, too). */
double balance_least(const struct balance *balance);

#endif
