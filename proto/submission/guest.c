/* Transactions for a wrapped kernel. */
#include "common/config/config.h"
#include "common/wrapped/wrapped.h"
#include "proto/submission/submission.h"

/* Versions 1 and 3 take any number, and can need a run for each. This is just above the longest list of the first EVM gateway. */
#define MESSAGES_MAX 1200u

uint32_t submission_messages_max(uint32_t wrapper)
{
    return wrapper == 2 ? WRAPPED_LEVEL_MESSAGES_MAX : MESSAGES_MAX;
}

enum status submission_check_for_wrapper(struct bytes transaction,
                                         uint32_t wrapper,
                                         struct error_line *error)
{
    if (wrapper == 0) return OK;
    const uint32_t count = wrapped_split(transaction, wrapper).count;

    if (count == 0)
        return error_line_set(
            error, ERR_MALFORMED,
            "malformed list: a wrapped kernel takes at most %u bytes, or a list of one or "
            "more such messages, each after its length as u16 LE",
            WRAPPED_MESSAGE_BYTES_MAX);
    if (wrapper == 2 && count > WRAPPED_LEVEL_MESSAGES_MAX)
        return error_line_set(error, ERR_TOO_LARGE,
                              "a list of %u messages; expected at most %u, because the rollup's "
                              "wrapper has version 2",
                              count, WRAPPED_LEVEL_MESSAGES_MAX);
    return OK;
}

enum status submission_check_for_guest(struct bytes transaction,
                                       uint32_t wrapper,
                                       struct error_line *error)
{
    const enum status status = submission_check_for_wrapper(transaction, wrapper, error);

    if (status != OK || wrapper == 0) return status;
    const uint32_t count = wrapped_split(transaction, wrapper).count;

    if (count > MESSAGES_MAX)
        return error_line_set(error, ERR_TOO_LARGE, "a list of %u messages; expected at most %u",
                              count, MESSAGES_MAX);
    return OK;
}

uint32_t submission_messages(struct bytes transaction, uint32_t wrapper)
{
    const uint32_t count = wrapper == 0 ? 1 : wrapped_split(transaction, wrapper).count;

    return count == 0 || count > submission_messages_max(wrapper) ? 1 : count;
}
