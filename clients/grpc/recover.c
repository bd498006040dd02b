#include "clients/grpc/recover.h"

#include <grpc/status.h>
#include <poll.h>
#include <sodium/randombytes.h>
#include <stdlib.h>

#include "common/clock.h"

/* A broken connection is soon made again. A member that stays away longer has probably lost its memory. */
#define FAILURES_MAX 15u
#define PAUSE_MS     200u

struct recoverable recoverable_new(void)
{
    struct recoverable recoverable = {.sent_us = clock_now_us(), .sent_wall_us = clock_wall_us()};

    randombytes_buf(recoverable.id, sizeof recoverable.id);
    return recoverable;
}

/* The member's memory must be older than the submission. Only the wall clock runs while this machine sleeps, and the member's may
 * run slightly faster than ours. */
static bool is_untaken(const struct client_event *answer, const struct recoverable *recoverable)
{
    const uint64_t age_ms = u64_max(clock_now_us() - recoverable->sent_us,
                                    u64_minus(clock_wall_us(), recoverable->sent_wall_us)) /
                            1000;

    return strncmp(answer->text, ANSWER_NOT_TAKEN, strlen(ANSWER_NOT_TAKEN)) == 0 &&
           strtoull(answer->text + strlen(ANSWER_NOT_TAKEN), NULL, 10) > age_ms + age_ms / 1000 + 1;
}

enum recovery recovery_of(const struct client_event *answer, const struct recoverable *recoverable)
{
    if (answer->code == CLIENT_OK) return RECOVERY_RECEIPT;
    if (answer->code == CLIENT_UNIMPLEMENTED) return RECOVERY_UNSUPPORTED;
    if (answer->code != GRPC_STATUS_ABORTED) return RECOVERY_UNANSWERED;
    return is_untaken(answer, recoverable) ? RECOVERY_UNTAKEN : RECOVERY_UNKNOWN;
}

enum recovery recover_submission(struct client_event **ret_answer,
                                 struct client *client,
                                 struct client_channel *channel,
                                 enum client_level level,
                                 const struct recoverable *recoverable,
                                 uint64_t deadline_us)
{
    for (uint32_t failures = 0; failures < FAILURES_MAX; failures++) {
        const uint64_t left_ms = u64_minus(deadline_us, clock_now_us()) / 1000;
        struct client_event *answer;

        if (left_ms == 0) break;
        CHECK(client_submit_with_id(channel, level, (struct bytes){NULL, 0}, recoverable,
                                    (uint32_t)u64_min(left_ms, UINT32_MAX), NULL) == OK);
        while ((answer = client_wait(client, -1)) == NULL)
            continue;
        const enum recovery recovery = recovery_of(answer, recoverable);

        if (recovery == RECOVERY_RECEIPT)
            *ret_answer = answer;
        else
            client_event_free(client, answer);
        if (recovery != RECOVERY_UNANSWERED) return recovery;
        (void)poll(NULL, 0, (int)u64_min(PAUSE_MS, u64_minus(deadline_us, clock_now_us()) / 1000));
    }
    return RECOVERY_UNKNOWN;
}
