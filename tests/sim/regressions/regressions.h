/* Scripted tests of bugs that random schedules once found. Each builds its situation directly, so it
 * still meets the bug after the core's timing changes. Each needs an entry in mutations.ini that
 * puts the bug back; lint_seeds.py checks that.
 *
 * A test starts at time 0 with four or seven honest members, fixed delays and steady load. */
#ifndef TESTS_SIM_REGRESSIONS_REGRESSIONS_H
#define TESTS_SIM_REGRESSIONS_REGRESSIONS_H

#include "tests/sim/world.h"

#define SECOND_US UINT64_C(1000000)

struct regression {
    const char *name;
    void (*play)(struct world *world);
};

/* Each ends with a NULL name. */
extern const struct regression core_regressions[];
extern const struct regression false_alarms[];
extern const struct regression rejoin_regressions[]; /* with seven members */
extern const struct regression lane_regressions[];   /* likewise */

/* Ends the process unless `holds`. */
void expect(const struct world *world, bool holds, const char *what);

struct core_status status_of(const struct sim_node *node);

/* Runs until the node has ordered this round. */
void run_to_round(const struct sim_node *node, round_t round);

/* A CERTIFICATES message with the node's stored rows [first, end). Valid until the next call. */
struct bytes answer_of(const struct sim_node *node, size_t first, size_t end);

/* Gives the node a message of `peer` at once, before the core's timer can fire. */
void deliver(struct sim_node *node, authority_t peer, struct bytes body);

#endif
