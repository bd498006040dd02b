#include "proto/submission/resends.h"

#include <event2/event.h>
#include <sodium/randombytes.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "common/clock.h"
#include "common/digest_index.h"
#include "common/http/http.h"

/* A server that catches up sees old pre-blocks, whose copies of a transaction are not the submitted one. */
#define CLOCK_SKEW_MS_MAX 10000u

#define WAITING_TEXT      "an earlier copy of this transaction is not ordered yet"
#define LOST_TEXT         "the member did not take the transaction; send it again"
#define STALE_TEXT        "this server has restarted or forgotten the ticket"

TAILQ_HEAD(attempts, attempt);

/* The attempts with the same bytes, from when there is one until there is none. */
struct copies {
    struct digest hash;
    uint32_t references;
    uint64_t after;    /* the newest pre-block that was known at the first attempt */
    uint64_t since_ms; /* its time */
    uint64_t forwarded, seen;
    struct receipt place; /* of the last one seen */
    struct attempts uncertain;
    struct attempts unclaimed; /* uncertain before, ordered now, and no request has the receipt */
};

struct waiter {
    LIST_ENTRY(waiter) of_attempt, of_all;
    struct attempt *attempt;
    struct submission submission;
    struct event *deadline; /* NULL for the request that was forwarded */
};

/* One forwarding of a transaction. */
struct attempt {
    struct resends *resends;
    uint64_t number;
    uint32_t references;   /* the members' answer, each waiter and ticket, and `is_open` */
    struct copies *copies; /* NULL once it is ordered and not open */
    struct attempts *list; /* of `copies`; or NULL */
    struct record *record; /* of its first ticket; or NULL */
    bool is_open;          /* to resends without its ticket; it is then in `resends.open` */
    bool is_lost;          /* no member took it, so a ticket that names it is as new */
    bool is_ordered;       /* it has `receipt` */
    uint64_t uncertain_s;  /* `progress_s` when it became uncertain */
    struct receipt receipt;
    LIST_HEAD(, waiter) waiters;
    TAILQ_ENTRY(attempt) of_copies, of_open;
};

struct record {
    TAILQ_ENTRY(record) link;
    struct digest key; /* of a ticket and a transaction */
    uint64_t serial;
    struct attempt *attempt;
};

struct resends {
    struct event_base *base; /* NULL: closed */
    struct resends_limits limits;
    uint32_t references; /* the owner's, and one for each attempt */
    uint64_t run;
    uint64_t attempts; /* so far */
    uint64_t serial;   /* of the newest record */
    uint64_t evicted;  /* that of the newest one that was forgotten */
    struct digest_index *records_by_key, *copies_by_hash;
    TAILQ_HEAD(, record) records; /* oldest first */
    struct attempts open;         /* likewise */
    uint32_t open_count;
    LIST_HEAD(, waiter) waiters; /* with a deadline */
    uint64_t known;              /* the newest pre-block of the stream or of a receipt */
    uint64_t index, timestamp;   /* the newest of the stream */
    uint64_t progress_s, progress_us;
};

/* ---- memory ---------------------------------------------------------------------------------- */

static void release(struct resends *resends)
{
    if (--resends->references > 0) return;
    digest_index_free(resends->records_by_key);
    digest_index_free(resends->copies_by_hash);
    free(resends);
}

static void move_to(struct attempt *attempt, struct attempts *list)
{
    if (attempt->list != NULL) TAILQ_REMOVE(attempt->list, attempt, of_copies);
    attempt->list = list;
    if (list != NULL) TAILQ_INSERT_TAIL(list, attempt, of_copies);
}

static void leave_copies(struct attempt *attempt)
{
    struct copies *copies = attempt->copies;

    move_to(attempt, NULL);
    attempt->copies = NULL;
    if (copies == NULL || --copies->references > 0) return;
    (void)digest_index_remove(attempt->resends->copies_by_hash, &copies->hash);
    free(copies);
}

static void attempt_release(struct attempt *attempt)
{
    if (--attempt->references > 0) return;
    leave_copies(attempt);
    release(attempt->resends);
    free(attempt);
}

/* From now on only its tickets find it. */
static void attempt_close(struct attempt *attempt)
{
    if (attempt->is_ordered) leave_copies(attempt);
    if (!attempt->is_open) return;
    attempt->is_open = false;
    TAILQ_REMOVE(&attempt->resends->open, attempt, of_open);
    attempt->resends->open_count--;
    attempt_release(attempt);
}

static void record_free(struct resends *resends, struct record *record)
{
    TAILQ_REMOVE(&resends->records, record, link);
    (void)digest_index_remove(resends->records_by_key, &record->key);
    if (record->attempt->record == record) record->attempt->record = NULL;
    attempt_release(record->attempt);
    free(record);
}

static struct digest key_of(const struct ticket *ticket, const struct digest *hash)
{
    const struct bytes parts[] = {{ticket->bytes, sizeof ticket->bytes},
                                  {hash->bytes, sizeof hash->bytes}};
    struct digest key;

    crypto_hash(&key, parts, 2);
    return key;
}

static struct record *record_add(struct attempt *attempt, struct digest key)
{
    struct resends *resends = attempt->resends;
    struct record *record = malloc(sizeof *record);
    struct record *lost = digest_index_get(resends->records_by_key, &key);

    CHECK(record != NULL);
    if (lost != NULL) record_free(resends, lost);
    *record = (struct record){.key = key, .serial = ++resends->serial, .attempt = attempt};
    attempt->references++;
    if (digest_index_count(resends->records_by_key) == resends->limits.kept) {
        resends->evicted = TAILQ_FIRST(&resends->records)->serial;
        record_free(resends, TAILQ_FIRST(&resends->records));
    }
    TAILQ_INSERT_TAIL(&resends->records, record, link);
    digest_index_add(resends->records_by_key, &key, record);
    return record;
}

/* ---- answers --------------------------------------------------------------------------------- */

/* Frees the waiter, and returns its submission. */
static struct submission take_waiter(struct waiter *waiter)
{
    const struct submission submission = waiter->submission;

    LIST_REMOVE(waiter, of_attempt);
    if (waiter->deadline != NULL) {
        LIST_REMOVE(waiter, of_all);
        event_free(waiter->deadline);
    }
    attempt_release(waiter->attempt);
    free(waiter);
    return submission;
}

static void give_up_waiting(struct waiter *waiter)
{
    const struct submission submission = take_waiter(waiter);

    submission.done(submission.context, SUBMITTED_UNCERTAIN, NULL, WAITING_TEXT);
}

static void on_deadline(evutil_socket_t fd, short what, void *waiter)
{
    (void)fd;
    (void)what;
    give_up_waiting(waiter);
}

static struct waiter *add_waiter(struct attempt *attempt, const struct submission *submission)
{
    struct waiter *waiter = malloc(sizeof *waiter);

    CHECK(waiter != NULL);
    *waiter = (struct waiter){.attempt = attempt, .submission = *submission};
    attempt->references++;
    LIST_INSERT_HEAD(&attempt->waiters, waiter, of_attempt);
    return waiter;
}

/* The caller holds a reference. */
static void end_waiters(struct attempt *attempt,
                        enum submitted result,
                        const char *text,
                        uint32_t retry_ms)
{
    while (!LIST_EMPTY(&attempt->waiters)) {
        const struct submission submission = take_waiter(LIST_FIRST(&attempt->waiters));

        if (result == SUBMITTED_BUSY)
            submission_end_busy(&submission, text, retry_ms);
        else
            submission.done(submission.context, result,
                            result == SUBMITTED_OK ? &attempt->receipt : NULL, text);
    }
}

static void succeed(struct attempt *attempt, const struct receipt *receipt)
{
    attempt->references++;
    attempt->receipt = *receipt;
    attempt->is_ordered = true;
    if (attempt->is_open && LIST_EMPTY(&attempt->waiters))
        move_to(attempt, &attempt->copies->unclaimed);
    else
        attempt_close(attempt);
    end_waiters(attempt, SUBMITTED_OK, "", 0);
    attempt_release(attempt);
}

/* Copies look alike, so none of them is known to be ordered before all are. */
static void resolve(struct resends *resends, struct digest hash)
{
    struct copies *copies;

    while (resends->base != NULL &&
           (copies = digest_index_get(resends->copies_by_hash, &hash)) != NULL &&
           copies->seen >= copies->forwarded && !TAILQ_EMPTY(&copies->uncertain))
        succeed(TAILQ_FIRST(&copies->uncertain), &copies->place);
}

static void open_to_resends(struct attempt *attempt)
{
    struct resends *resends = attempt->resends;

    if (resends->open_count == resends->limits.kept) attempt_close(TAILQ_FIRST(&resends->open));
    attempt->references++;
    attempt->is_open = true;
    attempt->uncertain_s = resends->progress_s;
    TAILQ_INSERT_TAIL(&resends->open, attempt, of_open);
    resends->open_count++;
    move_to(attempt, &attempt->copies->uncertain);
}

static void fail(struct attempt *attempt,
                 enum submitted result,
                 const char *text,
                 uint32_t retry_ms)
{
    struct resends *resends = attempt->resends;

    if (result != SUBMITTED_UNCERTAIN) {
        attempt->copies->forwarded--;
        if (attempt->record != NULL) record_free(resends, attempt->record);
    } else if (resends->base != NULL) {
        open_to_resends(attempt);
    }
    resolve(resends, attempt->copies->hash);
    end_waiters(attempt, result, text, retry_ms);
    attempt_release(attempt);
}

static void on_done(void *context,
                    enum submitted result,
                    const struct receipt *receipt,
                    const char *text)
{
    struct attempt *attempt = context;

    if (result != SUBMITTED_OK) {
        fail(attempt, result, text, 0);
        return;
    }
    attempt->resends->known = u64_max(attempt->resends->known, receipt->index);
    succeed(attempt, receipt);
    attempt_release(attempt);
}

static void on_busy(void *attempt, const char *text, uint32_t retry_ms)
{
    fail(attempt, SUBMITTED_BUSY, text, retry_ms);
}

static void on_lost(const struct loss_watch *watch)
{
    const struct resends *resends = watch->context;
    const struct copies *copies = digest_index_get(resends->copies_by_hash, &watch->hash);
    struct attempt *attempt = copies != NULL ? TAILQ_FIRST(&copies->uncertain) : NULL;

    while (attempt != NULL && attempt->number != watch->number)
        attempt = TAILQ_NEXT(attempt, of_copies);
    if (attempt == NULL) return;
    attempt->references += 2; /* as if the members' answer were still to come, and ours */
    attempt->is_lost = true;
    move_to(attempt, NULL);
    attempt_close(attempt);
    fail(attempt, SUBMITTED_DOWN, LOST_TEXT, 0);
    leave_copies(attempt);
    attempt_release(attempt);
}

/* ---- requests -------------------------------------------------------------------------------- */

void resends_issue(const struct resends *resends, char ret_prefix[RESENDS_PREFIX_DIGITS + 1])
{
    uint8_t prefix[RESENDS_PREFIX_DIGITS / 2];
    struct writer writer = writer_make(prefix, sizeof prefix);

    writer_u64_be(&writer, resends->run);
    writer_u64_be(&writer, resends->serial);
    hex_encode(ret_prefix, prefix, sizeof prefix);
}

static struct attempt *find_by_ticket(const struct resends *resends,
                                      const struct ticket *ticket,
                                      const struct digest *hash)
{
    if (ticket->kind != TICKET_GIVEN) return NULL;
    const struct digest key = key_of(ticket, hash);
    const struct record *record = digest_index_get(resends->records_by_key, &key);

    return record != NULL && !record->attempt->is_lost ? record->attempt : NULL;
}

/* A record has a higher serial than its ticket. */
static bool may_be_forgotten(const struct resends *resends, const struct ticket *ticket)
{
    struct reader reader = reader_make(ticket->bytes, sizeof ticket->bytes);
    const uint64_t run = reader_u64_be(&reader), serial = reader_u64_be(&reader);

    return ticket->kind == TICKET_GIVEN &&
           (run != resends->run || serial < resends->evicted || serial > resends->serial);
}

bool resends_is_stale(const struct resends *resends,
                      const struct ticket *ticket,
                      struct bytes transaction)
{
    struct digest hash;

    if (!may_be_forgotten(resends, ticket)) return false;
    crypto_hash(&hash, &transaction, 1);
    return find_by_ticket(resends, ticket, &hash) == NULL;
}

bool resends_refuse_stale(const struct resends *resends,
                          struct http_request *request,
                          const struct ticket *ticket)
{
    if (!resends_is_stale(resends, ticket, request->body)) return false;
    http_fail(request, 409, "stale_ticket",
              STALE_TEXT "; an earlier request with it may still run");
    return true;
}

static struct attempt *find_open(const struct resends *resends, const struct digest *hash)
{
    const struct copies *copies = digest_index_get(resends->copies_by_hash, hash);

    if (copies == NULL) return NULL;
    if (!TAILQ_EMPTY(&copies->unclaimed)) return TAILQ_FIRST(&copies->unclaimed);
    struct attempt *newest = TAILQ_LAST(&copies->uncertain, attempts);
    return newest != NULL && newest->is_open &&
                   resends->progress_s - newest->uncertain_s < resends->limits.patience_s
               ? newest
               : NULL;
}

static bool attach(struct resends *resends,
                   const struct digest *hash,
                   const struct submission *submission)
{
    const struct ticket *ticket = &submission->ticket;
    struct attempt *attempt = find_by_ticket(resends, ticket, hash);

    if (attempt == NULL && may_be_forgotten(resends, ticket)) {
        submission->done(submission->context, SUBMITTED_UNCERTAIN, NULL, STALE_TEXT);
        return true;
    }
    if (attempt == NULL) {
        attempt = ticket->kind == TICKET_NONE ? NULL : find_open(resends, hash);
        if (attempt == NULL) return false;
        if (ticket->kind == TICKET_GIVEN) (void)record_add(attempt, key_of(ticket, hash));
    }
    struct waiter *waiter = add_waiter(attempt, submission);
    if (attempt->is_ordered) {
        succeed(attempt, &attempt->receipt);
        return true;
    }
    const uint32_t wait_ms = resends->limits.wait_ms;
    waiter->deadline = evtimer_new(resends->base, on_deadline, waiter);
    CHECK(waiter->deadline != NULL);
    event_add(waiter->deadline, &(struct timeval){wait_ms / 1000, wait_ms % 1000 * 1000L});
    LIST_INSERT_HEAD(&resends->waiters, waiter, of_all);
    return true;
}

bool resends_attach(struct resends *resends,
                    struct bytes transaction,
                    const struct submission *submission)
{
    struct digest hash;

    if (resends->open_count == 0 && submission->ticket.kind != TICKET_GIVEN) return false;
    crypto_hash(&hash, &transaction, 1);
    return attach(resends, &hash, submission);
}

static struct copies *join_copies(struct resends *resends, const struct digest *hash)
{
    struct copies *copies = digest_index_get(resends->copies_by_hash, hash);

    if (copies == NULL) {
        copies = malloc(sizeof *copies);
        CHECK(copies != NULL);
        *copies =
            (struct copies){.hash = *hash, .after = resends->known, .since_ms = clock_wall_ms()};
        TAILQ_INIT(&copies->uncertain);
        TAILQ_INIT(&copies->unclaimed);
        digest_index_add(resends->copies_by_hash, hash, copies);
    }
    copies->references++;
    copies->forwarded++;
    return copies;
}

bool resends_attach_or_add(struct resends *resends,
                           struct bytes transaction,
                           struct submission *submission)
{
    struct digest hash;

    crypto_hash(&hash, &transaction, 1);
    if (attach(resends, &hash, submission)) return true;
    struct attempt *attempt = malloc(sizeof *attempt);
    CHECK(attempt != NULL);
    *attempt = (struct attempt){.resends = resends,
                                .number = ++resends->attempts,
                                .references = 1,
                                .copies = join_copies(resends, &hash)};
    resends->references++;
    (void)add_waiter(attempt, submission);
    if (submission->ticket.kind == TICKET_GIVEN)
        attempt->record = record_add(attempt, key_of(&submission->ticket, &hash));
    submission->done = on_done;
    submission->busy = on_busy;
    submission->context = attempt;
    submission->loss = (struct loss_watch){on_lost, resends, hash, attempt->number};
    return false;
}

/* ---- pre-blocks ------------------------------------------------------------------------------ */

bool resends_note_preblock(struct resends *resends, const struct preblock *header, uint64_t now_us)
{
    if (header->index <= resends->index) return false;
    resends->index = header->index;
    resends->timestamp = header->timestamp;
    resends->known = u64_max(resends->known, header->index);
    if (header->transactions == 0) return false;
    if (now_us >= resends->progress_us) {
        resends->progress_s++;
        resends->progress_us = now_us + 1000000;
    }
    return digest_index_count(resends->copies_by_hash) > 0;
}

void resends_note_transaction(struct resends *resends, uint32_t position, struct bytes transaction)
{
    struct digest hash;

    crypto_hash(&hash, &transaction, 1);
    struct copies *copies = digest_index_get(resends->copies_by_hash, &hash);
    if (copies == NULL || resends->index <= copies->after ||
        resends->timestamp + CLOCK_SKEW_MS_MAX < copies->since_ms)
        return;
    copies->seen++;
    copies->place = (struct receipt){.index = resends->index, .position = position, .hash = hash};
    resolve(resends, hash);
}

/* ---- life ------------------------------------------------------------------------------------ */

struct resends *resends_open(struct event_base *base, struct resends_limits limits)
{
    struct resends *resends = malloc(sizeof *resends);

    CHECK(resends != NULL && limits.kept > 0);
    *resends = (struct resends){.base = base,
                                .limits = limits,
                                .references = 1,
                                .records_by_key = digest_index_new(),
                                .copies_by_hash = digest_index_new()};
    randombytes_buf(&resends->run, sizeof resends->run);
    TAILQ_INIT(&resends->records);
    TAILQ_INIT(&resends->open);
    return resends;
}

void resends_close(struct resends *resends)
{
    if (resends == NULL) return;
    resends->base = NULL;
    while (!LIST_EMPTY(&resends->waiters))
        give_up_waiting(LIST_FIRST(&resends->waiters));
    while (!TAILQ_EMPTY(&resends->records))
        record_free(resends, TAILQ_FIRST(&resends->records));
    while (!TAILQ_EMPTY(&resends->open))
        attempt_close(TAILQ_FIRST(&resends->open));
    release(resends);
}
