/* A transaction is ordered at most once, and in its own namespace. With a receipt it is ordered exactly once, where the
 * receipt says. */
#include <stdlib.h>

#include "clients/grpc/client.h"
#include "tests/system/world/checkers/checkers.h"

struct place {
    uint64_t index; /* 0: not ordered */
    uint32_t position, offset;
    struct bytes batch;
};

static struct place *places; /* by the transaction's number */
static uint64_t places_count;
static uint64_t receipts_count;

static struct place *place_of(const struct transaction *transaction)
{
    if (transaction->number >= places_count) {
        const uint64_t count = 2 * (transaction->number + 1);

        places = reallocarray(places, count, sizeof *places);
        CHECK(places != NULL);
        memset(places + places_count, 0, (count - places_count) * sizeof *places);
        places_count = count;
    }
    return &places[transaction->number];
}

static void note_ordered(const struct transaction *transaction, namespace_t ns, struct place place)
{
    if (transaction->ns != ns || place_of(transaction)->index > 0)
        sim_fail("receipts: transaction %" PRIu64 " of namespace %u is in pre-block %" PRIu64
                 " of namespace %u, and was in pre-block %" PRIu64,
                 transaction->number, transaction->ns, place.index, ns,
                 place_of(transaction)->index);
    *place_of(transaction) = place;
}

static void on_recorded(const struct recorded *item)
{
    struct batches batches = batches_of(&item->subdag);
    struct place place = {.index = item->header.index};

    while (batches_next(&place.batch, &batches)) {
        struct reader reader = reader_make(place.batch.data, place.batch.len);
        struct bytes content;

        for (place.offset = 0; batch_next(&content, &reader); place.offset++, place.position++) {
            const struct transaction *transaction = clients_recognize(content);

            if (transaction != NULL) note_ordered(transaction, item->header.namespace, place);
        }
    }
}

static uint32_t pruners; /* a bit for each machine that has had a retention limit */

static void on_status(const struct machine *machine)
{
    if (machine->retention.count > 0 || machine->retention.bytes > 0)
        pruners |= 1u << machine->number;
}

/* The manual allows the loss of an `accepted` transaction with its member's store, or if its peers have pruned what it has
 * missed. A member that skips rounds only for lack of room loses nothing. */
static bool may_be_lost(const struct transaction *transaction)
{
    const struct machine *machine = transaction->machine;
    const bool had_choice = machine->wipes == 0 && pruners == 1u << machine->number;

    return transaction->receipt.level == CLIENT_LEVEL_ACCEPTED &&
           (machine->is_leaving ||
            (!had_choice && machine->wipes + machine->checkpoint_starts > transaction->losses));
}

/* A batch that is carried over to another epoch gets a new identity, and so a new digest. A receipt names the epoch of its key,
 * which may have begun while the batch was being written. */
static bool is_where_promised(const struct transaction *transaction, const struct place *place)
{
    const struct receipt *receipt = &transaction->receipt;
    const uint64_t epoch = batch_get_id(place->batch.data, place->batch.len).author >> 16;
    const bool may_be_carried = receipt->level == CLIENT_LEVEL_ACCEPTED &&
                                epoch > u64_min(receipt->epoch, transaction->epoch);
    struct digest digest;

    page_tree(&digest, place->batch.data, place->batch.len, NULL, NULL);
    return (may_be_carried || digest_equal(&digest, &receipt->digest)) &&
           receipt->offset == place->offset &&
           (receipt->level < CLIENT_LEVEL_COMMITTED ||
            (receipt->index == place->index && receipt->position == place->position));
}

static void check_receipt(const struct transaction *transaction, uint64_t since)
{
    static const char *const levels[] = {"", "accepted", "certified", "committed"};
    const struct receipt *receipt = &transaction->receipt;

    while (place_of(transaction)->index == 0 && !may_be_lost(transaction) &&
           sim_now() < since + PATIENCE)
        sim_sleep(SIM_SECOND);
    const struct place *place = place_of(transaction);
    if (place->index == 0 && may_be_lost(transaction)) return;
    if (place->index == 0 || !is_where_promised(transaction, place))
        sim_fail("receipts: transaction %" PRIu64 " of namespace %u is %s, although %s gave the "
                 "receipt `%s` for it at %.3f s",
                 transaction->number, transaction->ns, place->index == 0 ? "lost" : "elsewhere",
                 transaction->machine->name, levels[receipt->level],
                 (double)transaction->submitted / SIM_SECOND);
    receipts_count++;
}

static void at_rest(void)
{
    static uint64_t next_number;
    const uint64_t since = sim_now();

    for (const struct transaction *transaction; (transaction = clients_transaction(next_number));
         next_number++) {
        while (!transaction->is_answered)
            sim_sleep(SIM_SECOND);
        if (transaction->has_receipt) check_receipt(transaction, since);
    }
}

static void report(FILE *out)
{
    fprintf(out, "receipts %" PRIu64 ", ", receipts_count);
}

const struct checker receipts_checker = {.on_recorded = on_recorded,
                                         .on_status = on_status,
                                         .at_rest = at_rest,
                                         .report = report};
