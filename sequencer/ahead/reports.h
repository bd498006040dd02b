/* Asks the local kernel for outcomes, and takes its answers out of the storage again (common/wallet/outcome.h). */
#ifndef SEQUENCER_AHEAD_REPORTS_H
#define SEQUENCER_AHEAD_REPORTS_H

#include "common/wallet/wallet.h"
#include "rollup-kernel/host/host.h"
#include "sequencer/outcomes/outcomes.h"

/* Before a run. False, and no change, if the kernel uses the request's path for something else. */
bool reports_ask(struct durable *durable);

/* Adds a call to a tree that goes to OUTCOME_VERIFIED_PATH. */
void reports_list_call(struct durable *list, const struct digest *hash);

/* After that run. False if the kernel reports no outcomes. */
bool reports_features(struct outcome_features *ret_features, const struct durable *durable);

/* The last pre-block whose end such a kernel has recorded. /index is no substitute, because a run that traps does not write it. */
uint64_t reports_index(const struct durable *durable);

/* Of a kernel that reports outcomes. Zeros if no timer was ever set. */
struct timers_summary reports_timers(const struct durable *durable);

/* Gives the run's records in order, with the changes that tracing.h has found, and removes them and the request. `take` NULL drops
 * them. Returns how many did not decode. */
typedef void reports_take(void *context, const struct outcome_report *report);
uint32_t reports_drain(struct durable *durable, reports_take *take, void *context);

struct report_query {
    enum outcome_mode mode;
    uint64_t timestamp_ms;
    struct bytes transaction;
    bool is_verified; /* a call whose signature the kernel need not verify */
};

struct report {
    struct outcome_features features;
    struct outcome outcome; /* a view of `record` */
    uint8_t record[OUTCOME_BYTES_MAX];
};

/* One run on a copy of `state`. `pvm` is between levels, and keeps its own tree. False if the kernel reports no outcomes. */
bool reports_query(struct report *ret_report,
                   struct pvm *pvm,
                   const struct durable *state,
                   const struct report_query *query);

/* The same on `state` itself, which keeps the run's effects and the answer. */
bool reports_run(struct report *ret_report,
                 struct pvm *pvm,
                 struct durable *state,
                 const struct report_query *query);

#endif
