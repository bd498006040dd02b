/* Own batches that their epoch did not execute are sealed again in the next, before anything else.
 *
 * Which ones they are follows from the old log and the old order, and neither changes any more. The k-th of them gets the
 * number k, or none: when the new log has that number already, it was carried before a crash. So none is executed twice. */
#include <inttypes.h>

#include "common/log.h"
#include "consensus/node/internal.h"

void carry_give_up(struct epoch *epoch)
{
    uint64_t open = 0;

    if (epoch->carry.is_done) return;
    for (size_t i = epoch->carry.place; i < epoch->own_count; i++) {
        const struct batch_record *record = epoch_own_batch(epoch, i);

        open += core_is_open(epoch->core, &record->id);
        tickets_failed(epoch->node->tickets, &record->digest, "its epoch has ended");
    }
    if (open > 0)
        log_warn("node: %" PRIu64 " own batches of epoch %" PRIu64 " are given up", open,
                 epoch->number);
    epoch->carry.is_done = true;
}

/* A store that replaces a lost one does not know what was carried into that. */
static bool has_heir(const struct epoch *epoch)
{
    const struct epoch *next = epoch->next;

    return next != NULL && next->number == epoch->number + 1 && next->core != NULL &&
           !store_is_rejoined(storage_store(next->storage));
}

bool carry_on(struct epoch *epoch)
{
    struct carry *carry = &epoch->carry;
    struct worker_counters counters;

    if (carry->is_done || epoch->core == NULL) return true;
    worker_get_counters(epoch->worker, &counters);
    if (carry->is_reading || counters.own_appending > 0 ||
        (epoch->own_count > 0 && epoch->last == 0))
        return false;
    if (!has_heir(epoch)) carry_give_up(epoch);
    for (; !carry->is_done && carry->place < epoch->own_count; carry->place++) {
        const struct batch_record *record = epoch_own_batch(epoch, carry->place);

        if (!core_is_open(epoch->core, &record->id)) continue;
        if (carry->number >= epoch_last_number(epoch->next)) {
            carry->is_reading = storage_submit_read(epoch->client, &record->digest, carry);
            return false;
        }
        carry->number++;
    }
    if (carry->number > 0)
        log_info("node: %" PRIu64 " own batches of epoch %" PRIu64 " go on in the next",
                 carry->number, epoch->number);
    carry->is_done = true;
    return true;
}

enum status carry_completed(struct epoch *epoch, struct storage_request *request)
{
    const enum status status = request->status;
    struct carry *carry = &epoch->carry;

    carry->is_reading = false;
    carry->place++;
    carry->number++;
    if (status == OK && !carry->is_done && has_heir(epoch))
        worker_carry(epoch->next->worker, request->buffer, &request->record, carry->number);
    else
        tickets_failed(epoch->node->tickets, &request->record.digest, "the batch was given up");
    storage_request_free(request);
    epochs_wake(epoch->node);
    return status == ERR_IO ? status : OK;
}
