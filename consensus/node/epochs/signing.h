/* Which key signs receipts, in this process or in dsn-signer. */
#ifndef CONSENSUS_NODE_EPOCHS_SIGNING_H
#define CONSENSUS_NODE_EPOCHS_SIGNING_H

#include "consensus/node/epochs/list.h"
#include "consensus/signer/signer.h"

struct signing {
    struct signer_caller receipts; /* the gRPC thread's */
    const struct epoch *promiser;  /* whose key signs them */
};

/* Before the API opens with `options->api`, and after it has closed. */
void signing_open(struct signing *signing, struct node_options *options);
void signing_close(struct signing *signing);

/* Receipts get the key of `epoch`, the newest, if it runs. Call before a batch is carried into it: its client may still wait. */
void signing_turn(struct signing *signing, struct api *api, const struct epoch *epoch);

#endif
