/* Transactions for a wrapped kernel. */
#include "common/config/config.h"
#include "common/wrapped/wrapped.h"
#include "proto/submission/submission.h"

/* Version 1 takes any number, and can need a run for each. This is just above the longest list of that release's EVM gateway. */
#define VERSION_1_MESSAGES_MAX 1200u

static uint32_t messages_max(uint32_t wrapper)
{
    return wrapper == 1 ? VERSION_1_MESSAGES_MAX : WRAPPED_LEVEL_MESSAGES_MAX;
}

enum status submission_check_for_guest(struct bytes transaction,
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
    if (count > messages_max(wrapper))
        return error_line_set(error, ERR_TOO_LARGE, "a list of %u messages; expected at most %u",
                              count, messages_max(wrapper));
    return OK;
}

uint32_t submission_messages(struct bytes transaction, uint32_t wrapper)
{
    const uint32_t count = wrapper == 0 ? 1 : wrapped_split(transaction, wrapper).count;

    return count == 0 || count > messages_max(wrapper) ? 1 : count;
}
