#include "common/http/http.h"

#define SECOND_US UINT64_C(1000000)

/* Several attempts still fit into the two minutes that a request waits at a feeder. */
#define PAUSE_US_MAX (32 * SECOND_US)

void http_backoff_note(struct http_backoff *backoff,
                       const struct http_response *response,
                       uint64_t now_us)
{
    if (!response->is_busy) return;
    if (response->retry_after_s > 0) {
        backoff->until_us =
            u64_max(backoff->until_us, now_us + response->retry_after_s * SECOND_US);
    } else if (now_us >= backoff->until_us) { /* calls that were sent together count once */
        backoff->pause_us = u64_min(u64_max(2 * backoff->pause_us, SECOND_US), PAUSE_US_MAX);
        backoff->until_us = now_us + backoff->pause_us;
    }
}
