/* Which elected members have lost their seats, and why. No rule depends on this: it only informs people.
 *
 * A step's change does not state its cause. That follows from the line of the step's period, so only a node that has read
 * that period's snapshot knows it. */
#ifndef COMMON_ELECTION_DEPARTURE_H
#define COMMON_ELECTION_DEPARTURE_H

#include "common/election/line.h"

/* One proposal can remove so many. */
#define DEPARTURES_MAX TERMS_SEATS_MAX

enum departure_cause {
    DEPARTURE_BY_STEP, /* for one of the next three causes */
    DEPARTURE_BOND,
    DEPARTURE_OUTBID,
    DEPARTURE_SILENT,
    DEPARTURE_BY_PROPOSAL,
    DEPARTURE_CAUSES,
};

struct departure {
    struct public_key key;
    uint64_t epoch; /* the first without the member */
    enum departure_cause cause;
};

/* DEPARTURE_BY_STEP or DEPARTURE_BY_PROPOSAL, for a member that this change removes. */
enum departure_cause departure_cause_of_change(const struct change *change);

/* Writes the last departures in the handovers, the newest first, and returns how many. It leaves a step's cause open. */
uint32_t departure_list(struct departure ret[DEPARTURES_MAX], const struct network *network);

/* For a step from `committee`. `line` and `bonds` are of the step's period. False if the step removes nobody. */
bool departure_of_step(struct departure *ret,
                       const struct change *step,
                       const struct committee *committee,
                       const struct election_line *line,
                       const uint64_t bonds[AUTHORITIES_MAX]);

/* One word for a report, and a clause about the member for people. */
const char *departure_cause_name(enum departure_cause cause);
const char *departure_cause_text(enum departure_cause cause);

#endif
