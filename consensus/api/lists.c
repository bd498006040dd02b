/* Refuses the lists of messages that a namespace's wrapped rollup would drop, so that nobody gets a receipt for one. This is only
 * admission: a batch with such a list is valid. */
#include <stdio.h>

#include "common/dev_clock.h"
#include "common/wrapped/wrapped.h"
#include "consensus/api/submit.h"
#include "proto/submission/submission.h"

/* Rollups can share namespace 0 without this member's knowledge. A long transaction that has neither the prefix nor the form of a
 * list may be meant for another one. */
static bool may_be_for_another(struct bytes transaction, namespace_t ns, uint32_t wrapper)
{
    const bool has_prefix =
        transaction.len >= WRAPPED_LIST_PREFIX_BYTES &&
        memcmp(transaction.data, WRAPPED_LIST_PREFIX, WRAPPED_LIST_PREFIX_BYTES) == 0;

    return ns == 0 && !has_prefix && wrapped_split(transaction, wrapper).count == 0;
}

/* With which `dsn advance` makes a pre-block that the guest does not see (cli/dev/wake.h). */
static bool is_empty_list_of_dev(struct bytes transaction)
{
    return dev_clock_is_used() && transaction.len == WRAPPED_LIST_PREFIX_BYTES &&
           memcmp(transaction.data, WRAPPED_LIST_PREFIX, transaction.len) == 0;
}

bool lists_admit(const struct submit *submit, struct refusal *ret_refusal, struct bytes canonical)
{
    const uint32_t wrapper = call_chain(submit->call)->wrapper;
    struct reader reader = reader_make(canonical.data, canonical.len);
    struct bytes transaction;
    struct error_line error;

    while (wrapper > 0 && batch_next_entry(&transaction, &reader)) {
        if (submission_check_for_wrapper(transaction, wrapper, &error) == OK) continue;
        if (may_be_for_another(transaction, submit->call->namespace, wrapper)) continue;
        if (is_empty_list_of_dev(transaction)) continue;
        *ret_refusal = (struct refusal){.code = GRPC_STATUS_INVALID_ARGUMENT};
        (void)snprintf(ret_refusal->text, sizeof ret_refusal->text, "%.*s",
                       (int)sizeof ret_refusal->text - 1, error.text);
        return false;
    }
    return true;
}
