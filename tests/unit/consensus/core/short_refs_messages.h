/* Headers and vote lists of a committee in which everybody references everybody. Signatures are not real. */
#ifndef TESTS_UNIT_CONSENSUS_CORE_SHORT_REFS_MESSAGES_H
#define TESTS_UNIT_CONSENSUS_CORE_SHORT_REFS_MESSAGES_H

#include <stdlib.h>

#include "consensus/core/core.h"

#define MEMBERS SHORT_REFS_MEMBERS_MIN

struct round_messages {
    struct header headers[MEMBERS];
    struct vote_list list; /* of member 0 */
};

static inline int compare_digests(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct digest));
}

/* Makes the round after the one in `round`, which begins zero-filled. */
static inline void next_round(struct round_messages *round)
{
    struct header header = {.round = ++round->list.round, .epoch = 1};

    header.parents_count = header.round > 1 ? MEMBERS : 0;
    memcpy(header.parents, round->list.headers, MEMBERS * sizeof header.parents[0]);
    qsort(header.parents, MEMBERS, sizeof header.parents[0], compare_digests);
    for (; header.author < MEMBERS; header.author++) {
        round->headers[header.author] = header;
        header_digest(&round->list.headers[header.author], &header);
    }
    round->list.signature.bytes[0] = 2;
}

/* Valid until the next call. */
static inline struct bytes header_body(const struct header *header)
{
    static uint8_t memory[SHORT_REFS_FULL_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);

    wire_write_header(&writer, header, &(struct signature){{1}});
    return writer_view(&writer);
}

static inline struct bytes list_body(const struct vote_list *list)
{
    static uint8_t memory[SHORT_REFS_FULL_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);

    wire_write_votes(&writer, list);
    return writer_view(&writer);
}

#endif
