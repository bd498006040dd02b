#include "consensus/node/l1/witness.h"

void witness_note_own(struct witness *witness, const struct preblock *header)
{
    struct witnessed *own = &witness->own[header->index % WITNESS_DIGESTS];

    own->index = header->index;
    preblock_digest(&own->digest, header);
}

bool witness_objects(const struct witness *witness, uint64_t known)
{
    const struct witnessed *applied = &witness->applied;
    const struct witnessed *own = &witness->own[applied->index % WITNESS_DIGESTS];

    if (applied->index == 0) return false;
    return own->index == applied->index ? !digest_equal(&own->digest, &applied->digest)
                                        : applied->index > known;
}

bool witness_pauses(const struct witness *witness, uint64_t known, uint64_t now_us)
{
    return now_us < witness->awaited_until_us || witness_objects(witness, known);
}

bool witness_turn(struct witness *witness, uint64_t known, bool is_settled, uint64_t now_us)
{
    if (!is_settled || !witness_objects(witness, known))
        witness->objected_us = 0;
    else if (witness->objected_us == 0)
        witness->objected_us = now_us;
    return witness->objected_us > 0 && now_us - witness->objected_us >= WITNESS_PATIENCE_US;
}
