/* Runs the kernel on one transaction, on a runner's thread and on a snapshot of a state. The state stays the same for all jobs of a
 * query, however far the machine moves meanwhile. */
#ifndef SEQUENCER_AHEAD_QUERY_H
#define SEQUENCER_AHEAD_QUERY_H

#include "sequencer/ahead/verified.h"
#include "sequencer/calls/calls.h"

struct query;

struct query_options {
    struct runner *runner;
    uint32_t client; /* of its jobs */
    struct verified *verified;
    struct pvm *model; /* for pvm_branch */
    const struct durable *state;
    uint64_t index; /* of the state's last pre-block */
    uint64_t timestamp_ms;
    struct bytes transaction; /* must outlive the query */
};

/* NULL if the state's kernel is not loaded. */
struct query *query_open(const struct query_options *options);
void query_close(struct query *query); /* not during a job; NULL is fine */

uint64_t query_index(const struct query *query);

/* Each of these starts a job, and a query has one at a time. `done` comes from the loop. It is cancelled only when the sequencer
 * stops, and then there is no result. */
typedef void query_done(void *context, bool is_cancelled);
void query_run(struct query *query, enum outcome_mode mode, query_done *done, void *context);
void query_try(struct query *query, struct fee_test *fee_test, query_done *done, void *context);
void query_probe(struct query *query,
                 struct call_probe *ret_probe,
                 query_done *done,
                 void *context);

/* Of query_run, until the query is closed. NULL if the kernel gave no answer. */
const struct outcome *query_outcome(const struct query *query);

#endif
