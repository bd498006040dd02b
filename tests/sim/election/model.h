/* The simulator of elections. Each honest member runs the production code of common/election, over real committee files
 * and handovers. Ordering is a model here: a motion that a quorum takes is decided, and a handover follows after some time.
 * All members have one clock.
 *
 *   main.c      the schedule: bids, departures, crashes, partitions, false L1 nodes, and the adversary
 *   members.c   the members' driver, and the decision
 *   work.c      pre-blocks, attestations and links
 *   checks.c    the properties, from the true state alone */
#ifndef TESTS_SIM_ELECTION_MODEL_H
#define TESTS_SIM_ELECTION_MODEL_H

#include "tests/sim/random.h"
#include "tests/unit/common/election/sample.h"

/* A slot opens each second. */
#define PERIOD_S  LINE_PERIOD_PARTS
#define PERIOD_MS (PERIOD_S * UINT64_C(1000))
#define WINDOW_MS UINT64_C(60000)

/* Ids of sample.h. A set of them is one word. */
#define ACTORS_MAX    64u
#define NO_ACTOR      ACTORS_MAX

#define PROPOSALS_MAX 1024u

enum l1_node { L1_TRUE, L1_DOWN, L1_FALSE };

/* How a hostile actor avoids work. One with a vice shows itself to all members. */
enum vice {
    VICE_NONE,
    VICE_NO_WORKER,
    VICE_PART_TIME,
    VICE_ONLY_VOTES,
    VICE_FORGES,
    VICE_REPLAYS,
    VICES
};

enum traffic { TRAFFIC_STEADY, TRAFFIC_RARE, TRAFFIC_NONE };

#define MADE_MAX 512u

/* A member or a candidate. */
struct actor {
    struct election_entry entry;
    bool has_bad_entry;
    bool is_hostile;
    bool is_appointed;
    bool was_seated;
    uint64_t mutez; /* on L1, in this period's snapshot */
    uint64_t shown; /* the members that hear a hostile one, and that it answers */
    enum vice vice;
    uint64_t lag_ms; /* of its attestations, from distance, a slow disk or withheld batches */

    bool is_down;
    bool is_cut_off;
    enum l1_node l1;
    round_t made_round;
    struct election_hearing hearing;
    struct election_line line;
    struct election_tally *tally;
    uint32_t signed_count;
    uint64_t repeated_ms;

    /* For the checks. */
    uint64_t present_ms; /* when it last took part in a round */
    uint64_t seated_ms;
    uint64_t owed_ms
        [ACTORS_MAX]; /* by each actor: the time that it missed less the time that it ran, while this one took part in rounds */
    uint64_t clear_ms[ACTORS_MAX]; /* when that was last 0 */
    uint64_t silent_period;
};

/* A step that an honest member has signed in this epoch. The adversary sees every ballot. */
struct proposal {
    struct digest root;
    uint64_t period;
    uint64_t first_ms;
    uint32_t leaver, newcomer;
    struct authority_set signers;
    bool is_complete; /* in the tally of an honest member */
};

struct model {
    uint64_t seed;
    struct random random;
    struct election_terms terms;
    uint64_t now_ms;
    uint64_t period;
    uint32_t
        release_ppm; /* the adversary's chance in each tick to show a motion that needs its ballots */

    uint32_t founders; /* the first ids, which were seated by hand and have no entry on L1 */
    uint32_t actors_count;
    struct actor actors[ACTORS_MAX];
    authority_t count; /* of members */
    uint32_t ids[AUTHORITIES_MAX];

    enum traffic traffic;
    uint64_t made_count; /* of pre-blocks in this epoch */
    round_t made[MADE_MAX];
    uint64_t busy_ms; /* since then each tick has made one */

    uint32_t proposals_count;
    struct proposal proposals[PROPOSALS_MAX];
    const struct proposal *decided;

    /* For the checks. */
    uint64_t
        settled_ms; /* since then no honest member has started or returned, and they were a quorum */
    uint64_t last_step_period;
    uint32_t owed_place; /* in this period's line; NO_PLACE: no step is owed */
};

#define NO_PLACE UINT32_MAX

struct totals {
    uint64_t added, removed, replaced, hostile, owed, idlers[VICES];
};
extern struct totals totals;

static inline bool is_running(const struct actor *actor)
{
    return !actor->is_hostile && !actor->is_down && !actor->is_cut_off;
}

/* The members that are running, those that are hostile, or both. */
stake_t members_stake(const struct model *model, bool running, bool hostile);

bool members_reach(const struct model *model, uint32_t from, uint32_t to);

void members_start(struct model *model, uint32_t id);
void members_stop(struct model *model, uint32_t id);

/* Takes the ids from the newest committee. */
void members_begin_epoch(struct model *model);
void members_close_tallies(struct model *model);

/* Members hear each other, sign, and perhaps decide. */
void members_tick(struct model *model);
void members_hand_over(struct model *model);

void work_begin_epoch(struct model *model);
void work_order(struct model *model, bool has_rounds);
void work_hear(struct model *model, authority_t to, bool has_rounds);

_Noreturn void checks_fail(const struct model *model, int code, const char *what);
void checks_tick(struct model *model, uint64_t passed_ms);
void checks_hearing(const struct model *model, authority_t member);
void checks_line(const struct model *model, const struct election_line *line);
void checks_decision(struct model *model, const struct proposal *proposal);

/* In a calm period the faulty stake is at most F, and nothing fails or returns. */
void checks_begin_period(struct model *model, bool is_calm);
void checks_end_period(const struct model *model);

#endif
