/* Decides when a sequencer has more submissions than it can check or execute, and which it then refuses
 * (docs/operate/sequencer.md#overload). Reads no clock.
 *
 *   queue, in which clients take turns --> admission check --> committee --> execution
 *
 * A submission cannot be refused once a member has it. So the later stages get only as much as they finish soon, and the excess waits
 * in the queue. The wait for the committee or L1 counts nowhere, because refusals would not shorten it.
 *
 * As in CoDel (RFC 8289), only a standing backlog is overload: its oldest item is late whenever the stage makes progress, for a whole
 * interval, and is not less late at the end of it. A burst ends sooner, and the backlog behind one slow kernel run shrinks. */
#ifndef SEQUENCER_CALLS_OVERLOAD_H
#define SEQUENCER_CALLS_OVERLOAD_H

#include <stdbool.h>

#include "common/verdict.h"

/* These divide the second in which a call should have its outcome. A submission is late after the first time, and a pre-block after
 * the second. Lateness is overload after the interval. About half of the second is left for the committee. */
#define OVERLOAD_LATE_US           100000u
#define OVERLOAD_EXECUTION_LATE_US 200000u
#define OVERLOAD_INTERVAL_US       400000u

/* For a while after overload, one late item continues it. That is an interval for a client. Execution shows what was taken only after
 * the commit, so its time exceeds what a committee across continents needs. */
#define OVERLOAD_EXECUTION_MEMORY_US 2000000u

/* So many submissions at once are never overload. It is also the number of open checks, which keeps 16 threads busy. */
#define OVERLOAD_BURST    64u

#define OVERLOAD_TEXT     "the sequencer is overloaded"
#define OVERLOAD_RETRY_MS 1000u

/* What a stage or a client remembers. Zeros at first. */
struct backlog {
    bool is_late;
    uint64_t since_us;      /* start of the present interval, */
    uint64_t first_wait_us; /* and the wait at that time */
    uint64_t until_us;      /* it is overloaded before this time */
};

/* A client's submission has left the queue. `wait_us` is its own if it was refused, else that of the client's oldest one, or 0. */
void overload_note_client(struct backlog *client, uint64_t wait_us, uint64_t now_us);

/* The sequencer's work at one moment, as one client sees it. */
struct overload_view {
    uint64_t now_us;
    uint32_t open_checks;
    uint32_t other_checks;  /* of those, the ones of other clients, */
    uint32_t other_clients; /* and how many clients have them */
    uint32_t in_flight;     /* calls that are admitted and not executed */
    uint64_t admitted;      /* since the start */
    uint64_t executed;      /* index of the last executed pre-block */
    uint64_t executed_age_us;
    uint64_t next_wait_us; /* of the pre-block after it; 0: it has not come, or waits for L1 */
};

/* Zeros at first. While execution is overloaded, calls are admitted at the pace at which it has recently finished them. */
struct overload {
    struct backlog execution;
    uint64_t executed;
    uint64_t executed_us;

    /* The present measurement. */
    uint64_t measured_since_us;
    uint64_t finished_before;
    uint64_t busy_us;
    bool has_delayed; /* a submission, because of execution */

    uint64_t call_us; /* execution's time for one call, in the last measurement */
    uint64_t admitted;
    uint64_t booked_until_us; /* by the calls admitted so far */
};

/* Call it whenever a pre-block was executed, and at each L1 head. */
void overload_note_execution(struct overload *overload, const struct overload_view *view);

/* Whether the client's next submission may be checked. */
bool overload_may_check(struct overload *overload, const struct overload_view *view);

struct overload_submission {
    const struct backlog *client;
    uint64_t wait_us;
    uint32_t queued; /* of all clients, with this one */
};

/* For the oldest submission of a client. One that is not late is never refused, so refusals end as soon as the load falls. */
struct verdict overload_judge(const struct overload *overload,
                              const struct overload_view *view,
                              struct overload_submission submission);

#endif
