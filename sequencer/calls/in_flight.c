#include "sequencer/calls/in_flight.h"

#include <search.h>
#include <stdlib.h>
#include <sys/queue.h>

/* A private state misses what others did meanwhile, and grows. After so many calls the sender starts from a new one. */
#define FEE_TESTS_MAX 4096u

struct sender {
    struct sender_name name; /* first, for the tree */
    uint32_t calls;
    uint64_t reserved; /* their maximum fees */
    size_t bytes;
    bool is_full;  /* until no call is left */
    bool is_risky; /* the same; a call has failed its fee test */
    uint32_t fee_tests;
    uint64_t kept_after;   /* in_flight_keep */
    struct durable *state; /* NULL: only `first` was added, and is tried when a second call comes */
    size_t first_len;
    uint8_t first[];
};

struct flight {
    struct call_key key; /* first, for the tree */
    TAILQ_ENTRY(flight) link;
    struct sender *sender;
    uint64_t reserved;
    size_t bytes;
    uint64_t admitted_ms; /* wall time */
    uint64_t sent_ms;     /* monotonic, of its last copy */
    bool is_resent;
    bool has_failed;   /* its last copy */
    uint64_t preblock; /* 0: not ordered yet */
};

TAILQ_HEAD(flights, flight);

struct in_flight {
    uint32_t count;
    void *by_key; /* trees of <search.h> */
    void *senders;
    struct flights sent; /* by `sent_ms` */
    struct flights ordered;
    size_t risked_bytes; /* in flight, of risky senders */
    size_t unpaid_bytes; /* of risky senders, in this period */
    uint64_t period;
    uint64_t settled;
};

static int compare_keys(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct call_key));
}

int sender_name_compare(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct sender_name));
}

static struct flight *find_flight(const struct in_flight *in_flight, const struct call_key *key)
{
    struct flight *const *found = tfind(key, &in_flight->by_key, compare_keys);

    return found == NULL ? NULL : *found;
}

struct sender_name sender_name_of(const struct wallet_call *call)
{
    struct sender_name name = {{(uint8_t)call->scheme}};

    CHECK(call->signer.len < sizeof name.bytes);
    memcpy(name.bytes + 1, call->signer.data, call->signer.len);
    return name;
}

static struct sender *find_sender(const struct in_flight *in_flight, const struct wallet_call *call)
{
    const struct sender_name name = sender_name_of(call);
    struct sender *const *found = tfind(&name, &in_flight->senders, sender_name_compare);

    return found == NULL ? NULL : *found;
}

static void remove_flight(struct in_flight *in_flight, struct flights *list, struct flight *flight)
{
    struct sender *sender = flight->sender;

    TAILQ_REMOVE(list, flight, link);
    tdelete(flight, &in_flight->by_key, compare_keys);
    in_flight->count--;
    sender->reserved -= flight->reserved;
    sender->bytes -= flight->bytes;
    if (sender->is_risky) in_flight->risked_bytes -= flight->bytes;
    free(flight);
    if (--sender->calls > 0) return;
    tdelete(sender, &in_flight->senders, sender_name_compare);
    durable_close(sender->state);
    free(sender);
}

/* Removes the calls that were last sent before this time. */
static void forget(struct in_flight *in_flight, struct flights *list, uint64_t before_ms)
{
    for (struct flight *flight = TAILQ_FIRST(list), *next;
         flight != NULL && flight->sent_ms < before_ms; flight = next) {
        next = TAILQ_NEXT(flight, link);
        remove_flight(in_flight, list, flight);
    }
}

struct in_flight *in_flight_new(void)
{
    struct in_flight *in_flight = calloc(1, sizeof *in_flight);

    CHECK(in_flight != NULL);
    TAILQ_INIT(&in_flight->sent);
    TAILQ_INIT(&in_flight->ordered);
    return in_flight;
}

void in_flight_free(struct in_flight *in_flight)
{
    forget(in_flight, &in_flight->sent, UINT64_MAX);
    forget(in_flight, &in_flight->ordered, UINT64_MAX);
    free(in_flight);
}

/* ---- admitting ------------------------------------------------------------------------------- */

uint32_t in_flight_count(const struct in_flight *in_flight)
{
    return in_flight->count;
}

const char *in_flight_obstacle(struct in_flight *in_flight,
                               const struct wallet_call *call,
                               struct local_time now)
{
    const struct call_key key = call_key_of(call);

    forget(in_flight, &in_flight->sent, u64_minus(now.monotonic, IN_FLIGHT_FORGET_MS));
    forget(in_flight, &in_flight->ordered, u64_minus(now.monotonic, IN_FLIGHT_FORGET_MS));
    if (in_flight->period != now.monotonic / IN_FLIGHT_RISK_PERIOD_MS) in_flight->unpaid_bytes = 0;
    in_flight->period = now.monotonic / IN_FLIGHT_RISK_PERIOD_MS;
    const struct flight *flight = find_flight(in_flight, &key);
    const struct sender *sender = find_sender(in_flight, call);
    if (flight != NULL) {
        const bool may_be_lost =
            flight->has_failed || now.monotonic - flight->sent_ms >= IN_FLIGHT_RESEND_MS;
        return may_be_lost && flight->preblock == 0 ? NULL : "a copy of this call is being ordered";
    }
    if (sender != NULL && (sender->is_full || sender->calls == IN_FLIGHT_SENDER_CALLS_MAX))
        return IN_FLIGHT_SENDER_WAITS;
    return in_flight->count == IN_FLIGHT_CALLS_MAX ? "too many calls are being ordered" : NULL;
}

struct fee_test *in_flight_new_fee_test(const struct in_flight *in_flight,
                                        const struct wallet_call *call)
{
    const struct sender *sender = find_sender(in_flight, call);

    if (sender == NULL) return NULL;
    const struct call_key key = call_key_of(call);
    if (find_flight(in_flight, &key) != NULL) return NULL;
    struct fee_test *test = malloc(sizeof *test);
    CHECK(test != NULL && sender->first_len <= sizeof test->first);
    *test =
        (struct fee_test){.call = *call,
                          .reserved = sender->reserved,
                          .state = sender->state == NULL ? NULL : durable_snapshot(sender->state),
                          .first_len = sender->first_len};
    memcpy(test->first, sender->first, sender->first_len);
    return test;
}

/* Calls that the sender has lost since the fee test began only make its verdict stricter. */
static bool take_fee_test(struct in_flight *in_flight,
                          struct sender *sender,
                          const struct fee_test *test,
                          size_t call_bytes)
{
    if (test == NULL || !test->has_passed || ++sender->fee_tests > FEE_TESTS_MAX) return false;
    durable_close(sender->state);
    sender->state = durable_snapshot(test->state);
    if (!sender->is_risky && !test->is_risky) return true;
    const size_t risked = in_flight->risked_bytes + (sender->is_risky ? 0 : sender->bytes);
    if (risked + call_bytes + in_flight->unpaid_bytes > IN_FLIGHT_RISK_BYTES_MAX) return false;
    in_flight->risked_bytes = risked;
    sender->is_risky = true;
    return true;
}

static struct sender *add_sender(struct in_flight *in_flight,
                                 const struct wallet_call *call,
                                 struct bytes first)
{
    struct sender *sender = calloc(1, sizeof *sender + first.len);

    CHECK(sender != NULL);
    sender->name = sender_name_of(call);
    sender->kept_after = UINT64_MAX;
    sender->first_len = first.len;
    memcpy(sender->first, first.data, first.len);
    CHECK(tsearch(sender, &in_flight->senders, sender_name_compare) != NULL);
    return sender;
}

bool in_flight_add(struct in_flight *in_flight,
                   const struct wallet_call *call,
                   bool has_fees,
                   const struct fee_test *test,
                   struct local_time now)
{
    uint8_t memory[WALLET_CALL_BYTES_MAX];
    const struct bytes bytes = call_without_signature(memory, *call);
    const struct call_key key = call_key_of(call);
    struct flight *flight = find_flight(in_flight, &key);
    struct sender *sender = find_sender(in_flight, call);

    if (flight != NULL) {
        CHECK(flight->preblock == 0);
        TAILQ_REMOVE(&in_flight->sent, flight, link);
        flight->is_resent = true;
    } else if (sender != NULL && has_fees && !take_fee_test(in_flight, sender, test, bytes.len)) {
        sender->is_full = true;
        return false;
    } else {
        if (sender == NULL) sender = add_sender(in_flight, call, bytes);
        flight = malloc(sizeof *flight);
        CHECK(flight != NULL && in_flight->count < IN_FLIGHT_CALLS_MAX);
        *flight = (struct flight){.key = key,
                                  .sender = sender,
                                  .reserved = has_fees ? call->max_fee : 0,
                                  .bytes = bytes.len,
                                  .admitted_ms = now.wall};
        CHECK(tsearch(flight, &in_flight->by_key, compare_keys) != NULL);
        sender->calls++;
        sender->reserved += flight->reserved;
        sender->bytes += flight->bytes;
        if (sender->is_risky) in_flight->risked_bytes += flight->bytes;
        in_flight->count++;
    }
    flight->sent_ms = now.monotonic;
    flight->has_failed = false;
    TAILQ_INSERT_TAIL(&in_flight->sent, flight, link);
    return true;
}

/* ---- ends ------------------------------------------------------------------------------------ */

void in_flight_fail(struct in_flight *in_flight, const struct call_key *key, bool may_run)
{
    struct flight *flight = find_flight(in_flight, key);

    if (flight == NULL || flight->preblock > 0) return;
    if (may_run || flight->is_resent)
        flight->has_failed = true;
    else
        remove_flight(in_flight, &in_flight->sent, flight);
}

uint64_t in_flight_note_ordered(struct in_flight *in_flight,
                                const struct call_key *key,
                                uint64_t preblock,
                                bool has_paid)
{
    struct flight *flight = find_flight(in_flight, key);

    CHECK(preblock > 0);
    if (flight == NULL || flight->preblock > 0) return 0;
    flight->preblock = preblock;
    if (flight->sender->is_risky && !has_paid) in_flight->unpaid_bytes += flight->bytes;
    TAILQ_REMOVE(&in_flight->sent, flight, link);
    TAILQ_INSERT_TAIL(&in_flight->ordered, flight, link);
    return flight->admitted_ms;
}

static void remove_settled(struct in_flight *in_flight)
{
    for (struct flight *flight = TAILQ_FIRST(&in_flight->ordered), *next; flight != NULL;
         flight = next) {
        next = TAILQ_NEXT(flight, link);
        if (flight->preblock <= u64_min(in_flight->settled, flight->sender->kept_after))
            remove_flight(in_flight, &in_flight->ordered, flight);
    }
}

void in_flight_settle(struct in_flight *in_flight, uint64_t preblock)
{
    in_flight->settled = preblock;
    remove_settled(in_flight);
}

uint64_t in_flight_settled(const struct in_flight *in_flight)
{
    return in_flight->settled;
}

void in_flight_keep(struct in_flight *in_flight, const struct sender_name *name, uint64_t preblock)
{
    struct sender *const *found = tfind(name, &in_flight->senders, sender_name_compare);

    if (found == NULL) return;
    const bool frees_calls = (*found)->kept_after < u64_min(in_flight->settled, preblock);
    (*found)->kept_after = preblock;
    if (frees_calls) remove_settled(in_flight);
}
