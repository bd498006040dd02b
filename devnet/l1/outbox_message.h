/* Any outbox message, as a rollup node of Octez lists it.
 *
 *   message   00 | size u32 BE | any number of: parameters | destination 22 | size u32 BE | entrypoint
 *             01: the same, with the type of the parameters after them
 *
 * Parameters and types are binary Micheline. Source: Tezos, Sc_rollup_outbox_message_repr and Outbox_message.summary_encoding. */
#ifndef DEVNET_L1_OUTBOX_MESSAGE_H
#define DEVNET_L1_OUTBOX_MESSAGE_H

#include <jansson.h>

#include "common/format/format.h"

/* `{"transactions": [...]}`, or NULL if the message is no batch of transactions. */
json_t *outbox_message_json(struct bytes message);

#endif
