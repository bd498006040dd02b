#include <stdlib.h>

#include "consensus/migration/migration.h"

/* A segment has a frame, a tag and three counts; a signer takes its number and its signature. */
#define SEGMENT_ROOM (INBOX_MESSAGE_BYTES_MAX - INBOX_FRAME_BYTES - 4u)
#define SIGNER_BYTES (1u + sizeof(struct signature))

#define SPAN_MAX     20u

static int ascending(const void *left, const void *right)
{
    const uint32_t a = *(const uint32_t *)left, b = *(const uint32_t *)right;

    return (a > b) - (a < b);
}

uint32_t migration_span(const struct committee *committee)
{
    uint32_t stakes[AUTHORITIES_MAX], signers = 0;

    for (authority_t i = 0; i < committee->count; i++)
        stakes[i] = committee->members[i].stake;
    qsort(stakes, committee->count, sizeof stakes[0], ascending);
    for (stake_t sum = 0; sum < committee->quorum; signers++)
        sum += stakes[signers];
    const uint64_t headers =
        u64_minus(SEGMENT_ROOM, signers * SIGNER_BYTES) / PREBLOCK_HEADER_BYTES;
    return (uint32_t)u64_max(1, u64_min(SPAN_MAX, headers));
}
