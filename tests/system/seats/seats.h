/* Networks whose elected seats belong to an adversary. README.md has the promises.
 *
 *   network.c     the guide's settings, the election, and the honest members' restarts
 *   adversary.c   steps that set the conduct of the hostile nodes, and their junk
 *   users.c       users of the sequencers and of libdsn, and what they must be told
 *   cost.c        what the seats order, and what posting that costs */
#ifndef TESTS_SYSTEM_SEATS_SEATS_H
#define TESTS_SYSTEM_SEATS_SEATS_H

#include "tests/system/elections/elections.h"
#include "tests/system/rollups/rollups.h"
#include "tests/system/world/steps.h"

extern struct seats {
    bool are_taken; /* the steps of this folder do nothing before that */
    bool is_guarded;
    bool has_users, has_junk;
    uint64_t restarts; /* of honest members */

    /* For all seats together, by the terms. */
    uint64_t burst_bytes_max, daily_bytes, daily_bytes_max;
    uint32_t members_max;
} seats;

/* ---- network.c ---- */

step_function setting_guide, seats_elect, seats_restart_in_turn, seats_run_tools;

/* The world must know the batch's committee. */
bool seats_is_hostile_author(struct bytes batch);

/* ---- adversary.c ---- */

step_function adversary_lie, adversary_withhold, adversary_order_junk, adversary_idle;

/* ---- users.c ---- */

step_function users_prepare, users_name_seat;

/* Once the seats are taken. */
void users_start(void);

/* Blocks until each transaction has its receipt. The traffic must be paused. */
void users_finish(void);

/* The bytes of a user's transaction; empty if there is none. */
struct bytes users_any_transaction(void);

/* ---- cost.c ---- */

step_function cost_measure;

/* When L1 last took a message, or `since` if that is later. A backlog can take longer than the world's patience. */
uint64_t cost_last_posting(uint64_t since);

/* Blocks until L1 has applied all that is ordered now. */
void cost_wait_for_l1(void);

#endif
