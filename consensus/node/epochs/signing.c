#include "consensus/node/epochs/signing.h"

static bool sign_receipt(void *caller,
                         struct receipt *receipt,
                         const struct digest *network,
                         const struct secret_key *key)
{
    struct public_key half;

    memcpy(half.bytes, key->bytes + KEY_SEED_BYTES, sizeof half.bytes);
    return signer_sign_receipt(caller, receipt, network, &half);
}

void signing_open(struct signing *signing, struct node_options *options)
{
    signing->receipts = (struct signer_caller){.path = options->keyring.signer, .fd = -1};
    if (signing->receipts.path == NULL) return;
    options->api.sign = sign_receipt;
    options->api.sign_context = &signing->receipts;
}

void signing_close(struct signing *signing)
{
    signer_caller_close(&signing->receipts);
}

void signing_turn(struct signing *signing, struct api *api, const struct epoch *epoch)
{
    if (epoch == NULL || epoch->core == NULL || epoch == signing->promiser) return;
    signing->promiser = epoch;
    api_set_signer(api, epoch->number, epoch->seat.self, &epoch->seat.key);
}
