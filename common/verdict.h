/* What a limiter of a sequencer or a member says about a submission. docs/reference/limiters.md lists the limiters. */
#ifndef COMMON_VERDICT_H
#define COMMON_VERDICT_H

#include <stdint.h>

/* The longest that a submission is delayed. Clients time out after 10 s. */
#define VERDICT_DELAY_MS_MAX 5000u

enum verdict_reason {
    VERDICT_ADMIT,
    VERDICT_DELAY,   /* judge it again soon; it is a refusal only if the submission cannot wait */
    VERDICT_INVALID, /* the transaction is at fault, so there is no retry time */
    VERDICT_OVERLOAD,
    VERDICT_CHECK, /* the admission check cannot decide now */
    VERDICT_GUEST,
    VERDICT_BACKLOG,
    VERDICT_BUDGET,
    VERDICT_SHARE,
    VERDICT_QUOTA,
    VERDICT_THROTTLE,
};

struct verdict {
    enum verdict_reason reason;
    uint32_t retry_ms;
    char text[760]; /* for the client, in UTF-8; a kernel's longest reason fits */
};

#define VERDICT_ADMITTED ((struct verdict){.reason = VERDICT_ADMIT})

struct verdict verdict_make(enum verdict_reason reason, uint32_t retry_ms, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* The same, and the text ends with "; retry in N s". */
struct verdict verdict_retry(enum verdict_reason reason, uint32_t retry_ms, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
