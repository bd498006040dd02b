#include "consensus/api/intake.h"

#include <stdlib.h>
#include <time.h>

#include "common/format/format.h"
#include "consensus/pacing/pacing.h"

/* Reached by nothing yet. */
#define LEVEL_NONE (-1)

struct ticket {
    uint64_t number; /* 0: the slot is free */
    namespace_t ns;
    bool sealed;
    uint64_t sealed_us;
    int level; /* reached, or LEVEL_NONE */
    size_t bytes;
    struct intake_result result;
    struct link waiters;
};

/* Invariant: `open` is NULL or holds entries of `open_ticket`, which is not sealed. */
struct intake {
    struct intakes *all;
    namespace_t ns;
    struct seal_source *source;
    struct buffer *open;
    uint64_t open_ticket;
    uint32_t open_transactions;
    size_t reserved; /* by intake_reserve, for intake_commit */
    bool
        is_overdrawn; /* it sealed out of turn and beyond the limits, so its next batch counts as full */
};

/* Invariants: tickets number oldest .. next - 1 lie in slots number % API_TICKETS_MAX, ended ones
 * are free; the counters in flight are sums over sealed tickets. */
struct intakes {
    struct intake of[NAMESPACES_MAX];
    struct seal_order order;
    struct allowance allowance;
    struct throttle_bucket throttle;
    uint64_t now_us; /* as it was told last */
    intake_post *post;
    void *context;
    uint64_t next;   /* ticket to be given */
    uint64_t oldest; /* no ticket below it is used */
    struct intake_counters counters;
    struct ticket tickets[API_TICKETS_MAX];
};

_Static_assert(SEAL_BATCHES_SHARED + NAMESPACES_MAX * (SEAL_BATCHES_RESERVED + 1) <
                   API_BATCHES_IN_FLIGHT_MAX,
               "every namespace has tickets for its reserved batches and its open one");

enum status intake_open(struct intake **ret_intake,
                        const struct api_options *options,
                        intake_post *post,
                        void *context)
{
    struct batch_maker maker;
    enum status status = batch_maker_init(&maker, options->batch_bytes, options->batch_delay_us_min,
                                          options->batch_delay_us_max);
    if (status != OK) return status;
    struct intakes *all = calloc(1, sizeof *all);
    CHECK(all != NULL);
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        all->of[ns] = (struct intake){.all = all, .ns = ns, .source = &all->order.sources[ns]};
        all->order.sources[ns].maker = maker;
    }
    all->order.count = 1;
    all->allowance = allowance_make(ALLOWANCE_HEADERS * HEADER_PAYLOAD_BYTES_MAX);
    all->post = post;
    all->context = context;
    all->next = 1;
    all->oldest = 1;
    *ret_intake = &all->of[0];
    return OK;
}

void intake_close(struct intake *intake)
{
    if (intake == NULL) return;
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        buffer_unref(intake->all->of[ns].open);
    free(intake->all);
}

void intake_add_namespaces(struct intake *intake, namespace_t last)
{
    CHECK(last < NAMESPACES_MAX);
    intake->all->order.count = (uint32_t)u64_max(intake->all->order.count, last + 1u);
}

struct intake *intake_of(struct intake *intake, namespace_t ns)
{
    CHECK(ns < intake->all->order.count);
    return &intake->all->of[ns];
}

static bool is_shared(const struct intake *intake)
{
    return intake->all->order.count > 1;
}

/* ---- taking in ------------------------------------------------------------------------------- */

bool intake_has_room(const struct intake *intake)
{
    const struct intakes *all = intake->all;

    /* A message is cut into at most API_MESSAGE_BATCHES_MAX batches. */
    if (all->next - all->oldest + API_MESSAGE_BATCHES_MAX > API_TICKETS_MAX) return false;
    if (is_shared(intake))
        return !intake->source->is_full && all->counters.tickets < API_BATCHES_IN_FLIGHT_MAX;
    return all->order.in_flight.bytes < all->allowance.bytes &&
           all->order.in_flight.batches < API_BATCHES_IN_FLIGHT_MAX;
}

static size_t namespace_bytes(const struct intake *intake)
{
    return intake->ns > 0 ? BATCH_NAMESPACE_BYTES : 0;
}

size_t intake_entries_bytes_max(const struct intake *intake)
{
    return BATCH_ENTRIES_BYTES_MAX - namespace_bytes(intake);
}

uint32_t intake_retry_ms(const struct intake *intake, uint64_t waiting_bytes)
{
    return allowance_time_ms(&intake->all->allowance, u64_minus(intake->all->order.in_flight.bytes,
                                                                intake->all->allowance.bytes) +
                                                          waiting_bytes);
}

uint32_t intake_throttle_ms(const struct intake *intake, uint64_t len, uint64_t now_us)
{
    if (intake_unordered_bytes(intake) + len <= THROTTLE_EXEMPT_BYTES) return 0;
    return throttle_wait_ms(&intake->all->throttle, now_us);
}

static struct ticket *ticket_slot(struct intake *intake, uint64_t number)
{
    return &intake->all->tickets[number % API_TICKETS_MAX];
}

static void batch_open(struct intake *intake, size_t capacity)
{
    CHECK(intake->open == NULL);
    intake->open = buffer_new(BUFFER_BATCH + capacity + namespace_bytes(intake) + BATCH_ID_BYTES);
    intake->open->begin = BUFFER_BATCH;
    intake->open->len = 0;
    intake->open_transactions = 0;
}

/* For transactions: behind them the identity follows. */
static size_t room_left(const struct intake *intake)
{
    const size_t capacity = intake->open->capacity - BUFFER_BATCH - BATCH_ID_BYTES;

    return u64_min(capacity, BATCH_ENTRIES_BYTES_MAX) - namespace_bytes(intake) - intake->open->len;
}

/* The ticket of the open batch, given with its first entry. */
static void ticket_open(struct intake *intake)
{
    CHECK(intake->all->next - intake->all->oldest < API_TICKETS_MAX);
    struct ticket *ticket = ticket_slot(intake, intake->all->next);
    CHECK(ticket->number == 0);
    *ticket = (struct ticket){.number = intake->all->next, .ns = intake->ns, .level = LEVEL_NONE};
    link_init(&ticket->waiters);
    intake->open_ticket = intake->all->next++;
    intake->all->counters.tickets++;
}

static void batch_seal(struct intake *intake)
{
    struct buffer *buffer = intake->open;
    CHECK(buffer != NULL);
    CHECK(intake->open_transactions > 0);
    struct ticket *ticket = ticket_slot(intake, intake->open_ticket);
    CHECK(!ticket->sealed);
    struct writer end =
        writer_make(buffer->data + BUFFER_BATCH + buffer->len, namespace_bytes(intake));
    batch_append_namespace(&end, intake->ns);
    CHECK(!end.failed);
    buffer->len += end.len;
    ticket->sealed = true;
    ticket->sealed_us = intake->all->now_us;
    ticket->bytes = buffer->len;
    intake->all->order.in_flight.bytes += buffer->len;
    intake->all->order.in_flight.batches++;
    intake->source->in_flight.bytes += buffer->len;
    intake->source->in_flight.batches++;
    intake->source->is_full = false;
    intake->all->counters.batches++;

    struct api_request *request = calloc(1, sizeof *request);
    CHECK(request != NULL);
    request->kind = API_REQUEST_BATCH;
    request->ticket = ticket->number;
    request->buffer = buffer;
    request->transactions = intake->open_transactions;
    batch_maker_seal(&intake->source->maker);
    intake->open = NULL;
    intake->open_transactions = 0;
    intake->all->post(intake->all->context, request);
}

static void seal_in_turn(struct intakes *all)
{
    namespace_t ns;

    seal_order_tick(&all->order, all->now_us,
                    all->now_us + all->order.sources[0].maker.wall_ahead_us);
    while (seal_order_take(&all->order, &ns, all->allowance.bytes, all->now_us))
        batch_seal(&all->of[ns]);
}

static void seal_out_of_turn(struct intake *intake)
{
    if (is_shared(intake))
        intake->is_overdrawn =
            !seal_order_force(&intake->all->order, intake->ns, intake->all->allowance.bytes);
    batch_seal(intake);
}

/* After a message of `len` bytes. */
static void seal_if_full(struct intake *intake, size_t len)
{
    const struct batch_maker *maker = &intake->source->maker;

    if (!is_shared(intake)) {
        if (intake->open->len >= batch_maker_target(maker)) batch_seal(intake);
    } else if (intake->is_overdrawn || batch_maker_would_overflow(maker, len)) {
        intake->is_overdrawn = false;
        intake->source->is_full = true;
        seal_in_turn(intake->all);
    }
}

uint8_t *intake_reserve(struct intake *intake, size_t len)
{
    intake->reserved = 0;
    if (len == 0 || len > intake_entries_bytes_max(intake)) return NULL;
    if (intake->open_transactions > 0) {
        if (len > room_left(intake) || batch_maker_would_overflow(&intake->source->maker, len))
            seal_out_of_turn(intake);
    }
    if (intake->open != NULL && len > room_left(intake)) {
        buffer_unref(intake->open); /* reserved before, but nothing was taken */
        intake->open = NULL;
    }
    if (intake->open == NULL) {
        batch_open(intake, (size_t)u64_max(len, batch_maker_target(&intake->source->maker)));
    }
    intake->reserved = len;
    return intake->open->data + BUFFER_BATCH + intake->open->len;
}

/* The reserved bytes are good: they belong to the batch from here on. */
static void take_reserved(struct intake *intake,
                          struct intake_place *ret_place,
                          uint64_t now_us,
                          size_t len,
                          uint32_t transactions,
                          uint64_t bytes)
{
    intake->all->now_us = now_us;
    if (intake->open_transactions == 0) ticket_open(intake);
    *ret_place = (struct intake_place){
        .ticket = intake->open_ticket,
        .offset = intake->open_transactions,
        .transactions = transactions,
        .bytes = bytes,
    };
    intake->open->len += len;
    intake->open_transactions += transactions;
    intake->reserved = 0;
    intake->all->counters.transactions += transactions;
    intake->all->counters.transaction_bytes += bytes;
    throttle_spend(&intake->all->throttle, len, now_us);
    batch_maker_add(&intake->source->maker, now_us, len);
    seal_if_full(intake, len);
}

enum status intake_commit(struct intake *intake,
                          struct intake_place *ret_place,
                          uint64_t now_us,
                          size_t len,
                          uint32_t transactions_max)
{
    CHECK(len == intake->reserved);
    struct reader reader = reader_make(intake->open->data + BUFFER_BATCH + intake->open->len, len);
    struct bytes transaction;
    uint32_t transactions = 0;
    uint64_t bytes = 0;
    while (batch_next_entry(&transaction, &reader)) {
        transactions++;
        bytes += transaction.len;
    }
    if (!reader_done(&reader) || transactions == 0 || transactions > transactions_max) {
        return ERR_MALFORMED;
    }
    take_reserved(intake, ret_place, now_us, len, transactions, bytes);
    return OK;
}

enum status intake_add(struct intake *intake,
                       struct intake_place *ret_place,
                       uint64_t now_us,
                       struct bytes transaction)
{
    if (transaction.len == 0) return ERR_MALFORMED;
    if (transaction.len > TRANSACTION_BYTES_MAX) return ERR_TOO_LARGE;
    size_t len = batch_entry_bytes(transaction.len);
    struct writer writer = writer_make(intake_reserve(intake, len), len);
    batch_append(&writer, transaction.data, transaction.len);
    CHECK(!writer.failed);
    CHECK(writer.len == len);
    take_reserved(intake, ret_place, now_us, len, 1, transaction.len);
    return OK;
}

uint64_t intake_deadline_us(const struct intake *intake)
{
    if (is_shared(intake))
        return seal_order_deadline_us(&intake->all->order, intake->all->allowance.bytes);
    return batch_maker_deadline_us(&intake->source->maker);
}

void intake_tick(struct intake *intake, uint64_t now_us, uint64_t wall_us)
{
    struct intakes *all = intake->all;

    all->now_us = now_us;
    for (namespace_t ns = 0; ns < all->order.count; ns++)
        batch_maker_set_clock(&all->order.sources[ns].maker, now_us, wall_us);
    if (is_shared(intake))
        seal_in_turn(all);
    else if (batch_maker_is_due(&intake->source->maker, now_us))
        batch_seal(intake);
}

void intake_flush(struct intake *intake, uint64_t now_us)
{
    struct intakes *all = intake->all;

    all->now_us = now_us;
    for (namespace_t ns = 0; ns < all->order.count; ns++)
        if (all->of[ns].open_transactions > 0) batch_seal(&all->of[ns]);
}

void intake_seal_for_header(struct intake *intake, uint64_t now_us)
{
    struct intakes *all = intake->all;

    if (!is_shared(intake)) {
        intake_flush(intake, now_us);
        return;
    }
    all->now_us = now_us;
    for (namespace_t ns = 0; ns < all->order.count; ns++) {
        struct batch_maker *maker = &all->order.sources[ns].maker;

        maker->deadline_us = maker->opened_us;
        maker->hurried = maker->open_bytes > 0;
    }
    seal_in_turn(all);
}

void intake_hold(struct intake *intake, uint64_t now_us, uint64_t until_us)
{
    struct seal_order *order = &intake->all->order;

    for (namespace_t ns = 0; ns < order->count; ns++)
        batch_maker_hold(&order->sources[ns].maker, now_us, until_us, order->count);
}

void intake_hurry(struct intake *intake, uint64_t ticket)
{
    if (intake->open_transactions > 0 && ticket == intake->open_ticket)
        intake->source->maker.hurried = true;
}

void intake_set_pace(struct intake *intake, struct api_pace pace)
{
    throttle_set_rate(&intake->all->throttle, pace.throttle_rate);
    intake->all->allowance.share_rate = pace.share_rate;
    intake->all->allowance.bytes_max = ALLOWANCE_HEADERS * pace.header_bytes;
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++)
        intake->all->order.sources[ns].maker.doublings = pace.doublings;
}

/* ---- what became of it ----------------------------------------------------------------------- */

void intake_wait(struct intake *intake,
                 struct intake_waiter *waiter,
                 uint64_t ticket_number,
                 enum api_level level)
{
    struct ticket *ticket = ticket_slot(intake, ticket_number);
    CHECK(ticket->number == ticket_number);
    waiter->level = level;
    link_init(&waiter->link);
    if (ticket->level >= (int)level) {
        waiter->tell(waiter, &ticket->result);
    } else {
        link_append(&ticket->waiters, &waiter->link);
    }
}

void intake_unwait(struct intake_waiter *waiter)
{
    link_remove(&waiter->link);
}

static void leave_flight(struct intake *intake, struct ticket *ticket)
{
    CHECK(intake->all->order.in_flight.bytes >= ticket->bytes);
    CHECK(intake->all->order.in_flight.batches >= 1);
    intake->all->order.in_flight.bytes -= ticket->bytes;
    intake->all->order.in_flight.batches--;
    intake->all->order.sources[ticket->ns].in_flight.bytes -= ticket->bytes;
    intake->all->order.sources[ticket->ns].in_flight.batches--;
}

/* Tells those whose level is reached, or all of them when the batch failed. Waiters that are told
 * may take others back, so the ring is walked from its head: those that stay go to a ring of their
 * own. */
static void tell_waiters(struct ticket *ticket, const struct intake_result *result)
{
    struct link stay;
    link_init(&stay);
    while (!link_is_alone(&ticket->waiters)) {
        struct intake_waiter *waiter = LINK_ITEM(ticket->waiters.next, struct intake_waiter, link);
        link_remove(&waiter->link);
        if (result->failed != NULL || waiter->level <= result->level) {
            waiter->tell(waiter, result);
        } else {
            link_append(&stay, &waiter->link);
        }
    }
    while (!link_is_alone(&stay)) {
        struct link *link = stay.next;
        link_remove(link);
        link_append(&ticket->waiters, link);
    }
}

void intake_event(struct intake *intake,
                  uint64_t ticket_number,
                  const struct intake_result *result,
                  uint64_t now_us)
{
    CHECK(ticket_number < intake->all->next);
    struct ticket *ticket = ticket_slot(intake, ticket_number);
    if (ticket->number != ticket_number) return; /* it has ended */
    CHECK(ticket->sealed);
    bool failed = result->failed != NULL;
    if (!failed && (int)result->level <= ticket->level) return;

    if (!failed) {
        ticket->level = (int)result->level;
        ticket->result = *result;
    }
    tell_waiters(ticket, result);
    if (!failed && result->level < API_LEVEL_COMMITTED) return;
    CHECK(link_is_alone(&ticket->waiters));
    if (!failed)
        allowance_note_ordered(&intake->all->allowance, ticket->sealed_us, now_us,
                               intake->all->order.in_flight.bytes);
    leave_flight(intake, ticket);
    ticket->number = 0;
    intake->all->counters.tickets--;
    while (intake->all->oldest < intake->all->next &&
           ticket_slot(intake, intake->all->oldest)->number == 0) {
        intake->all->oldest++;
    }
}

uint64_t intake_unordered_bytes(const struct intake *intake)
{
    return intake->source->in_flight.bytes + intake->source->maker.open_bytes;
}

uint64_t intake_unordered_batches(const struct intake *intake)
{
    return intake->source->in_flight.batches + (intake->open_transactions > 0 ? 1u : 0u);
}

struct intake_counters intake_get_counters(const struct intake *intake)
{
    struct intake_counters counters = intake->all->counters;
    counters.bytes_in_flight = intake->all->order.in_flight.bytes;
    counters.throttle_rate = intake->all->throttle.rate;
    counters.allowance = intake->all->allowance.bytes;
    return counters;
}
