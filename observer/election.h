/* The election as an observer shows it. The terms and the elected members come from the certified handovers. Bonds and
 * candidates are only in the members' unsigned answers to KNOCK_SEATS, so they count once members of stake F + 1 agree. */
#ifndef OBSERVER_ELECTION_H
#define OBSERVER_ELECTION_H

#include <jansson.h>

#include "common/election/election.h"

/* Begins zero-filled. */
struct election_view {
    struct election_terms terms; /* no seats: there is no election, and nobody is asked */
    struct knock_call *calls[AUTHORITIES_MAX];
    bool is_asking;
    uint32_t wait_s;  /* for the answers, or until the next requests */
    json_t *snapshot; /* or NULL */
    bool is_overdue;
};

/* After each handover. */
void election_view_renew(struct election_view *view, const struct network *network);

/* Each second. It never blocks. */
void election_view_tick(struct election_view *view, const struct network *network);

/* The answer to GET /v1/election. */
json_t *election_view_json(const struct election_view *view, const struct network *network);

void election_view_close(struct election_view *view);

#endif
