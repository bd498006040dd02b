/* A namespace's quota, as the committee file has it, and a member's admission of submissions under it. Pure: no clock, no I/O.
 *
 * Voters enforce the quota (consensus/core/accounts.h). A member admits only half of its burst, so that they never have to
 * make it wait. docs/spec/batches.md, "Quotas". */
#ifndef COMMON_QUOTA_H
#define COMMON_QUOTA_H

#include "common/format/format.h"
#include "common/verdict.h"

/* The largest batch fits into the three quarters of a burst that its author may propose. */
#define QUOTA_BURST_BYTES_MIN (640u * 1024u)
#define QUOTA_BURST_BYTES_MAX (64u * 1024u * 1024u)

/* Of `held_bytes` and `daily_bytes`. The largest is exact in every reader of JSON. */
#define QUOTA_BYTES_MIN (64u * 1024u)
#define QUOTA_BYTES_MAX (UINT64_C(1) << 50)

/* 0: not set. */
struct quota {
    uint64_t held_bytes;  /* that a member keeps for the rollup */
    uint64_t daily_bytes; /* that each member may have ordered */
    uint64_t burst_bytes; /* of them at once */
};

static inline bool quota_is_set(const struct quota *quota)
{
    return quota->held_bytes > 0 || quota->daily_bytes > 0 || quota->burst_bytes > 0;
}

/* `burst_bytes`, or else an hour of `daily_bytes` within the bounds. 0 without `daily_bytes`. */
uint64_t quota_burst_bytes(const struct quota *quota);

/* The fields by name, from 0 on. NULL: there is no such field. */
struct quota_field {
    const char *name;
    size_t offset;
    uint64_t min, max;
};
const struct quota_field *quota_field(size_t number);
uint64_t quota_get(const struct quota *quota, const struct quota_field *field);
void quota_set(struct quota *quota, const struct quota_field *field, uint64_t bytes);

enum quota_state {
    QUOTA_OPEN,
    QUOTA_FULL,   /* this member holds as much as it may */
    QUOTA_SPENT,  /* its fee budget is spent */
    QUOTA_CLOSED, /* one of these holds at other members */
};

/* A value that can be copied to another thread. All zero admits everything. */
struct quota_view {
    enum quota_state state;
    uint64_t daily_bytes;
    uint64_t burst_bytes;
    uint64_t used_bytes; /* of the burst, by this member's ordered batches */
    uint64_t at_us;      /* when that was so; monotonic */
};

/* No wait makes room for a larger message, so the caller refuses it without asking quota_judge. */
uint64_t quota_largest_bytes(const struct quota_view *view);

struct quota_request {
    uint64_t bytes;
    uint64_t unordered_bytes; /* admitted here, */
    uint64_t unordered_batches;
    uint64_t now_us;
    uint64_t delayed_ms; /* so far */
};

/* VERDICT_QUOTA. A short wait is VERDICT_DELAY instead, which slows a stream down to the quota. */
struct verdict quota_judge(const struct quota_view *view, const struct quota_request *request);

#endif
