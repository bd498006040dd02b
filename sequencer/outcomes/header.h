/* What the outcome store knows about its rows as a whole.
 *
 *   "DSNOUTCM" | version u32 | the fields of struct outcome_header
 *
 * Places are as in place.h, and other integers are little-endian. Version 1 ends after `bytes`, and version 2
 * before `rows_from`. */
#ifndef SEQUENCER_OUTCOMES_HEADER_H
#define SEQUENCER_OUTCOMES_HEADER_H

#include "sequencer/outcomes/place.h"

#define OUTCOME_STORE_VERSION 3u

#define OUTCOME_RANGES_MAX    4u

#define OUTCOME_HEADER_BYTES \
    (8 + 4 + 2 * sizeof(struct digest) + 10 * 8 + (2 + 2 * OUTCOME_RANGES_MAX) * PLACE_BYTES + 1)

struct outcome_range {
    struct place after;
    struct place until;
};

struct outcome_header {
    struct digest identity; /* of the network and the rollup */
    uint64_t forcings;      /* of the bridge's log, as known to the newest run */
    uint64_t stale_until;   /* rows up to this pre-block may be from before the last forcing */
    uint64_t complete_from; /* only a rebuild can add the outcomes before this pre-block */
    uint64_t through;       /* runs have finished all pre-blocks up to here */
    uint64_t finalized;     /* L1 had the same results up to here; never beyond an open gap */
    struct place floor;     /* the rows up to here were pruned */
    struct place last;      /* no row is later */
    uint64_t rows;
    uint64_t bytes; /* of their keys and values, and those of the index */

    uint64_t final_items; /* the last final one of the items that L1 forced after `finalized` */
    struct digest anchor; /* the digest of pre-block `finalized`; zeros: not known */
    bool has_gap;         /* the outcomes after `finalized` wait for a replay, */
    uint64_t gap_until;   /* up to this pre-block */

    /* What became final after a gap, newest first. Each copy of the state that extends the gap begins another range. */
    struct outcome_range verified[OUTCOME_RANGES_MAX];

    uint64_t rows_from; /* outcomes before this pre-block were stored without their changes */
};

void outcome_header_encode(uint8_t ret_bytes[OUTCOME_HEADER_BYTES],
                           const struct outcome_header *header);

/* OK, ERR_CORRUPT, or ERR_VERSION with the version that was found. */
enum status outcome_header_decode(struct outcome_header *ret_header,
                                  uint32_t *ret_version,
                                  struct bytes value);

/* The last place that is final together with all before it. */
struct place outcome_header_final(const struct outcome_header *header);

/* Also true within a verified range. */
bool outcome_header_is_final(const struct outcome_header *header, struct place place);

/* The first pre-block of which nothing was pruned. */
uint64_t outcome_header_unpruned(const struct outcome_header *header);

/* The pre-block from which no outcome is missing now. */
uint64_t outcome_header_complete_from(const struct outcome_header *header);

#endif
