/* Tells the operator of the submissions that a namespace's quota has refused. The gRPC thread only counts them. */
#ifndef CONSENSUS_NODE_L1_QUOTA_REFUSALS_H
#define CONSENSUS_NODE_L1_QUOTA_REFUSALS_H

#include "common/quota.h"

/* Begins zero-filled. */
struct quota_refusals {
    uint64_t count;
    uint64_t daily_until_us; /* see quota_refusals_is_over_daily */
    enum quota_state state;  /* at the last one */
    uint64_t logged_count;
    uint64_t next_log_us;
};

/* `count` is the total of the gRPC thread, and `view` what that thread judges by. Logs at most once a minute. */
void quota_refusals_note(struct quota_refusals *refusals,
                         namespace_t ns,
                         uint64_t count,
                         const struct quota_view *view,
                         uint64_t now_us);

/* True for five minutes after the daily quota has refused a submission. */
bool quota_refusals_is_over_daily(const struct quota_refusals *refusals, uint64_t now_us);

#endif
