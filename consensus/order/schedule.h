/* Who leads a round, and who has slots: by stake, without those who lately failed.
 *
 * The schedule is a function of the ordering records alone, so that nodes with equal records agree on schedule(C, r)
 * for every r. Over the last W of them:
 *
 *   faults(a)  slots of a that were skipped or weak (orderer.h)      count(a)  ordered vertices of a
 *
 * With scaled windows, faults(a) includes the earlier faults that these records repeat (fault_history.h), and one fault
 * demotes a member: it keeps its slots, but leads no round. Else it could withhold the deciders of its own slots too.
 * Members are demoted after the exclusions below, in the same order and within the same F.
 *
 * Candidates for exclusion are those with faults >= W / 20 (one slot in a hundred is faulty by chance) or, once W
 * records exist, count < W / 2. They are taken by (faults descending, count ascending, index ascending); each is
 * excluded if the stake excluded so far and its own fit together in F, and passed over if not. At least Q of stake is
 * left. Then
 *
 *   leader(r) = owner of stake position LE64(blake2b(committee digest || r as u64)) mod E,
 *
 * positions running in index order over the E units of stake that may lead. Integers only. An exclusion ends
 * when the records it rests on leave the window. Nothing is cached per round: after every record all later rounds are
 * evaluated anew (caching is one of the variants that fork). Source: docs/spec/ordering.md; Shoal, leader reputation. */
#ifndef CONSENSUS_ORDER_SCHEDULE_H
#define CONSENSUS_ORDER_SCHEDULE_H

#include "common/format/format.h"

/* What one ordering record adds. */
struct schedule_delta {
    uint16_t faults[AUTHORITIES_MAX];  /* slots of this author, skipped or weak */
    uint16_t ordered[AUTHORITIES_MAX]; /* vertices of this author */
};

/* Invariants (schedule_check): faults and counts are the sums of the deltas in the ring; excluded and
 * non_leaders are what the rule gives for them and hold stake <= F; eligible is the rest of the stake, >= Q. */
struct schedule {
    const struct committee *committee;
    uint32_t window;  /* W, 1 .. SCHEDULE_WINDOW */
    uint64_t records; /* ordering records of the prefix; the last min(records, W) are in the ring */
    uint64_t resumed; /* of them, those before recovery began (schedule_resume) */
    uint32_t faults[AUTHORITIES_MAX];
    uint32_t counts[AUTHORITIES_MAX];
    struct authority_set excluded;
    bool demotes;
    struct authority_set non_leaders; /* excluded or demoted */
    stake_t eligible;                 /* E */
    struct schedule_delta ring[SCHEDULE_WINDOW];
};

/* `committee` outlives the schedule. `window` is SCHEDULE_WINDOW, or smaller in tests. */
void schedule_init(struct schedule *schedule, const struct committee *committee, uint32_t window);

/* Only on a fresh schedule. */
void schedule_enable_demotion(struct schedule *schedule);

/* Starts recovery in the middle: `records` were taken before those that are going to be replayed
 * with schedule_record. Only on a fresh schedule. */
void schedule_resume(struct schedule *schedule, uint64_t records);

/* False while recovery has not replayed a whole window: then nothing below may be relied on. */
bool schedule_is_complete(const struct schedule *schedule);

/* Takes the delta of the next ordering record and works out the exclusions after it. */
void schedule_record(struct schedule *schedule, const struct schedule_delta *delta);

/* schedule(C, round), C being the records taken so far. Always a member of the committee. */
authority_t schedule_leader(const struct schedule *schedule, round_t round);

bool schedule_excludes(const struct schedule *schedule, authority_t authority);

void schedule_check(const struct schedule *schedule);

#endif
