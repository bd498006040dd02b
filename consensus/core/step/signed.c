/* Passes each answer of the signer to the handler that asked for it. */
#include "consensus/core/step/state.h"

static void take_signature(struct core *core,
                           struct bytes message,
                           const struct signature *signature)
{
    struct wire_attestation own = {.authority = core->self, .signature = *signature};
    struct reader reader = reader_make(message.data, message.len);
    const uint8_t scope = reader_u8(&reader);
    struct checkpoint checkpoint;
    struct preblock preblock;
    struct vote_list list;

    if (scope == SCOPE_VOTES) {
        vote_list_decode(&list, &reader);
        list.signature = *signature;
        core_list_signed(core, &list);
    } else if (scope == SCOPE_PREBLOCK) {
        preblock_decode(&preblock, &reader);
        preblock_digest(&own.digest, &preblock);
        own.index = preblock.index;
        core_preblock_signed(core, &core->chains[preblock.namespace], &own);
    } else {
        CHECK(scope == SCOPE_CHECKPOINT);
        checkpoint_decode(&checkpoint, &reader);
        checkpoint_digest(&own.digest, &checkpoint);
        own.index = checkpoint.round;
        core_checkpoint_signed(core, &own);
    }
    CHECK(reader_done(&reader));
}

void core_signed(struct core *core, struct bytes message, const struct signature *signature)
{
    CHECK(core->options.has_signer);
    CHECK(message.len > 0);
    if (message.data[0] == SCOPE_HEADER)
        core_header_signed(core, signature);
    else if (signature != NULL && !core->halted)
        take_signature(core, message, signature);
}
