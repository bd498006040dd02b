/* Refuses the lists of messages that a namespace's wrapped rollup would drop, so that nobody gets a receipt for one. This is only
 * admission: a batch with such a list is valid. */
#include <stdio.h>

#include "consensus/api/submit.h"
#include "proto/submission/submission.h"

bool lists_admit(const struct submit *submit, struct refusal *ret_refusal, struct bytes canonical)
{
    const uint32_t wrapper = call_chain(submit->call)->wrapper;
    struct reader reader = reader_make(canonical.data, canonical.len);
    struct bytes transaction;
    struct error_line error;

    while (wrapper > 0 && batch_next_entry(&transaction, &reader)) {
        if (submission_check_for_wrapper(transaction, wrapper, &error) == OK) continue;
        *ret_refusal = (struct refusal){.code = GRPC_STATUS_INVALID_ARGUMENT};
        (void)snprintf(ret_refusal->text, sizeof ret_refusal->text, "%.*s",
                       (int)sizeof ret_refusal->text - 1, error.text);
        return false;
    }
    return true;
}
