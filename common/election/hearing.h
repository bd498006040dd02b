/* Which members a node hears, and which have been silent for a whole period.
 *
 * Silence counts only while the node hears a quorum. A node that is cut off or behind, or a network that makes no rounds,
 * therefore finds nobody silent. Times are of a monotonic clock. */
#ifndef COMMON_ELECTION_HEARING_H
#define COMMON_ELECTION_HEARING_H

#include "common/election/terms.h"

/* Begins zero-filled at every start of the node. */
struct election_hearing {
    struct authority_set heard; /* as of the last hearing_advance */
    struct authority_set silent;
    uint64_t advanced_ms;
    uint32_t count;
    struct heard_member {
        struct public_key key;
        bool was_heard;
        uint64_t heard_ms;
        uint64_t silent_ms;
    } members[AUTHORITIES_MAX];
};

/* How long a member counts as heard: a minute, or a quarter of a short period. Members must make rounds more often. */
uint64_t hearing_window_ms(const struct election_terms *terms);

/* At the start and at each handover. A member that keeps its key keeps its times. */
void hearing_begin(struct election_hearing *hearing, const struct committee *committee);

/* The node has made or received a new DAG header or vote of this member, for a round near its own. */
void hearing_note(struct election_hearing *hearing, authority_t member, uint64_t now_ms);

/* Sets `heard` and `silent`. Call it at least once in each window, because a longer pause counts as only one window. */
void hearing_advance(struct election_hearing *hearing,
                     const struct committee *committee,
                     const struct election_terms *terms,
                     uint64_t now_ms);

#endif
