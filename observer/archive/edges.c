#include "observer/archive/edges.h"

#include <stdlib.h>

#include "common/format/lanes.h"

#define ROUNDS_KNOWN 256u

struct edges {
    round_t rounds[ROUNDS_KNOWN];
    struct digest digests[ROUNDS_KNOWN][AUTHORITIES_MAX];
};

struct edges *edges_new(void)
{
    struct edges *edges = calloc(1, sizeof *edges);

    CHECK(edges != NULL);
    return edges;
}

void edges_free(struct edges *edges)
{
    free(edges);
}

static uint64_t parents_of(const struct edges *edges, const struct header *header, round_t round)
{
    const uint32_t at = (uint32_t)(round % ROUNDS_KNOWN);
    uint64_t bits = 0;

    if (edges->rounds[at] != round) return 0;
    for (uint32_t i = 0; i < header->parents_count; i++)
        for (uint32_t author = 0; author < 64 && author < AUTHORITIES_MAX; author++)
            if (digest_equal(&edges->digests[at][author], &header->parents[i]))
                bits |= (uint64_t)1 << author;
    return bits;
}

uint64_t edges_add(struct edges *edges, const struct header *header)
{
    const uint32_t at = (uint32_t)(header->round % ROUNDS_KNOWN);

    if (edges->rounds[at] != header->round)
        memset(edges->digests[at], 0, sizeof edges->digests[at]);
    edges->rounds[at] = header->round;
    header_digest(&edges->digests[at][header->author], header);
    /* The parents are as many rounds below as the header's epoch has lanes. */
    uint64_t bits = 0;
    for (round_t lanes = 1; bits == 0 && lanes <= LANES_MAX && lanes < header->round; lanes++)
        bits = parents_of(edges, header, header->round - lanes);
    return bits;
}
