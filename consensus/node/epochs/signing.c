/* Which key signs receipts, and a node whose signing key is with dsn-signer. */
#include "consensus/node/internal.h"

static void on_answer(void *epoch, struct core_event *event)
{
    epoch_feed(epoch, event);
}

/* The key of an epoch that has ended may have been deleted. */
static void on_failure(void *context, enum status status, const char *why)
{
    struct epoch *epoch = context;

    if (status != ERR_NOT_FOUND || epoch->end == NULL) node_stop(epoch->node, status, why);
}

void signing_ask(struct epoch *epoch, struct bytes message)
{
    const struct signer_line_options options = {
        .base = epoch->node->base,
        .path = epoch->node->options.keyring.signer,
        .timeout_us = epoch->node->options.keyring.signer_timeout_us,
        .core = epoch->core,
        .committee = &epoch->file.committee,
        .self = epoch->seat.self,
        .on_answer = on_answer,
        .on_failure = on_failure,
        .context = epoch,
    };

    if (epoch->signer == NULL) epoch->signer = signer_line_open(&options);
    signer_line_ask(epoch->signer, message);
}

static bool sign_receipt(void *caller,
                         struct receipt *receipt,
                         const struct digest *network,
                         const struct secret_key *key)
{
    struct public_key half;

    memcpy(half.bytes, key->bytes + KEY_SEED_BYTES, sizeof half.bytes);
    return signer_sign_receipt(caller, receipt, network, &half);
}

void signing_open(struct node *node)
{
    node->receipts = (struct signer_caller){.path = node->options.keyring.signer, .fd = -1};
    if (node->receipts.path == NULL) return;
    node->options.api.sign = sign_receipt;
    node->options.api.sign_context = &node->receipts;
}

void signing_turn(struct node *node)
{
    const struct epoch *epoch = node->newest;

    if (epoch == NULL || epoch->core == NULL || epoch == node->promiser) return;
    node->promiser = epoch;
    api_set_signer(node->api, epoch->number, epoch->seat.self, &epoch->seat.key);
}
