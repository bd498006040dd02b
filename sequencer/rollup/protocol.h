/* Watches for a new protocol of Tezos (common/tezos/outlook.h), and logs a line whenever the news change. */
#ifndef SEQUENCER_ROLLUP_PROTOCOL_H
#define SEQUENCER_ROLLUP_PROTOCOL_H

#include "sequencer/rollup/client.h"

struct rollup_protocol;

/* Only the base, the address and `tls` of each client count. `l1` has port 0 if there is no L1 node. Never NULL. */
struct rollup_protocol *rollup_protocol_open(struct tezos_client l1, struct tezos_client node);
void rollup_protocol_close(struct rollup_protocol *watch);

/* The rollup has a new head. After some of them, it asks again. `prefix` is that of the kernel's paths, or NULL if the
 * kernel is wrapped. */
void rollup_protocol_take_head(struct rollup_protocol *watch, const char *prefix);

/* Of the first coming protocol that needs an upgrade, or else of the first one. A failed request keeps them if an upgrade is
 * needed, so an outage does not clear an alert. A kernel that is too old for the running protocol counts too. */
struct rollup_protocol_figures {
    double levels;   /* until it begins; -1: none is known */
    double seconds;  /* likewise */
    double upgrades; /* of DSN, the kernel and both nodes; -1: the L1 node does not tell */
};
struct rollup_protocol_figures rollup_protocol_figures(const struct rollup_protocol *watch);

#endif
