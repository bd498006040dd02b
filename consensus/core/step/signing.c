/* Requests to the signer. signed.c takes the answers. */
#include "common/format/format.h"
#include "consensus/core/step/state.h"

static struct writer begin(struct core *core, enum crypto_scope scope, size_t bytes_max)
{
    struct writer writer = core_writer(core, 1 + bytes_max);

    CHECK(core->options.has_signer);
    CHECK(!core->rejoin.active);
    writer_u8(&writer, (uint8_t)scope);
    return writer;
}

static struct core_action *ask(struct core *core, const struct writer *writer)
{
    struct core_action *action = core_act(core, CORE_ACTION_SIGN);

    action->message = core_written(core, writer);
    return action;
}

void core_ask_for_proposal(struct core *core)
{
    struct writer writer = begin(core, SCOPE_HEADER, HEADER_BYTES_MAX);

    CHECK(core->proposal.round > core->own_header.round);
    header_encode(&writer, &core->proposal);
    header_digest(&ask(core, &writer)->digest, &core->proposal);
    core_persist(core, TABLE_META, META_PROPOSAL, (struct bytes){writer.data + 1, writer.len - 1});
}

const struct header *core_get_header(const struct core *core, const struct vertex_ref *ref)
{
    struct certifier_slot *slot = certifier_slot(&core->certifier, ref->round, ref->author);
    const struct certifier_header *known = slot == NULL ? NULL : certifier_find(slot, &ref->digest);

    return known == NULL ? NULL : known->header;
}

/* A signer wants to see the headers. One may be unknown after a start, when its author made two. */
void core_ask_for_list(struct core *core, struct vote_list *list)
{
    struct writer writer = begin(core, SCOPE_VOTES, VOTE_LIST_BYTES_MAX);

    for (authority_t a = 0; a < core->committee->count; a++) {
        if (core_get_header(core, &(struct vertex_ref){list->round, a, list->headers[a]}) == NULL)
            list->headers[a] = (struct digest){{0}};
    }
    if (vote_list_count(list, core->committee->count) == 0) return;
    vote_list_encode(&writer, list);
    vote_list_digest(&ask(core, &writer)->digest, list, core->committee);
}

void core_ask_for_preblock(struct core *core, const struct chain *chain, uint64_t index)
{
    const struct preblock *preblock = &chain->attestor.headers[index % ATTESTOR_RING];
    struct writer writer = begin(core, SCOPE_PREBLOCK, PREBLOCK_HEADER_BYTES);

    CHECK(preblock->index == index);
    preblock_encode(&writer, preblock);
    ask(core, &writer)->digest = chain->attestor.digests[index % ATTESTOR_RING];
}

void core_ask_for_checkpoint(struct core *core)
{
    if (core->rejoin.active) return;
    struct writer writer = begin(core, SCOPE_CHECKPOINT, CHECKPOINT_BYTES_MAX);

    checkpoint_encode(&writer, &core->checkpointer.made.checkpoint);
    ask(core, &writer)->digest = core->checkpointer.made.digest;
}

static void ask_for_uncertified(struct core *core, struct chain *chain)
{
    const struct attestor *attestor = &chain->attestor;
    uint64_t index =
        u64_max(attestor->certified, u64_minus(attestor->made, UNCERTIFIED_PREBLOCKS_MAX));

    while (++index <= attestor->made) {
        const struct preblock *header = &attestor->headers[index % ATTESTOR_RING];

        /* core_attest_newest decides about a handover. */
        if (header->index != index || preblock_is_handover(header)) continue;
        chain->attested = index;
        core_ask_for_preblock(core, chain, index);
    }
}

void core_ask_again(struct core *core)
{
    if (core->proposal.round <= core->own_header.round ||
        !core_may_sign(core, core->proposal.round))
        core->proposal.round = 0;
    if (!core->options.has_signer || core->rejoin.active || core->halted) return;
    if (core->proposal.round > 0) core_ask_for_proposal(core);
    for (struct chain *chain = core->chains; chain < core->chains_end; chain++)
        ask_for_uncertified(core, chain);
}
