/* dsn.Transactions/Recover: what became of a call with an id, for a client that got no answer.
 *
 * A record follows its batch after the call has ended. An unknown id is barred, so that a late copy of its call is not taken. The
 * client may then submit again, if this node has remembered every id since before its first call. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "common/clock.h"
#include "common/digest_index.h"
#include "consensus/api/submit.h"

#define RECORDS_MAX 65536u

struct record {
    struct intake_waiter waiter; /* first; for the batch's end */
    TAILQ_ENTRY(record) link;
    struct records *records;
    struct digest key; /* of its id */
    uint64_t created_us;
    enum { RECORD_BARRED, RECORD_OPEN, RECORD_ENDED } state;
    bool may_be_repeated;
    namespace_t namespace;
    struct digest hash;
    struct intake_place place;
    struct intake_result result; /* once it has ended */
    struct submit *submit;       /* the call that waits; or NULL */
};

struct records {
    struct digest_index *by_key;
    struct digest_index *unanswered; /* by hash: no call waits, and none got the receipt */
    TAILQ_HEAD(, record) all;        /* oldest first */
    uint64_t since_us;               /* no later record was forgotten */
};

static void claim(struct record *record)
{
    if (digest_index_get(record->records->unanswered, &record->hash) == record)
        (void)digest_index_remove(record->records->unanswered, &record->hash);
}

static void record_free(struct record *record)
{
    claim(record);
    if (record->submit != NULL) record->submit->record = NULL;
    intake_unwait(&record->waiter);
    TAILQ_REMOVE(&record->records->all, record, link);
    (void)digest_index_remove(record->records->by_key, &record->key);
    free(record);
}

static void on_batch_end(struct intake_waiter *waiter, const struct intake_result *result)
{
    struct record *record = (struct record *)waiter;

    record->state = RECORD_ENDED;
    record->result = *result;
    if (result->failed == NULL) return;
    record->result.failed = "the node has given the transaction's batch up";
    claim(record);
}

static struct record *record_add(const struct submit *submit)
{
    struct records *records = submit->call->api->records;
    struct record *record = malloc(sizeof *record);

    CHECK(record != NULL);
    if (digest_index_count(records->by_key) == RECORDS_MAX) {
        records->since_us = TAILQ_FIRST(&records->all)->created_us;
        record_free(TAILQ_FIRST(&records->all));
    }
    *record = (struct record){.waiter.tell = on_batch_end,
                              .records = records,
                              .key = submit->id,
                              .created_us = clock_now_us(),
                              .namespace = submit->call->namespace};
    link_init(&record->waiter.link);
    TAILQ_INSERT_TAIL(&records->all, record, link);
    digest_index_add(records->by_key, &record->key, record);
    return record;
}

/* By a call with another id and the same transaction. */
static bool may_be_repeated(const struct submit *submit)
{
    return submit->has_id && submit->kind == SUBMIT_WAIT && !submit->is_new;
}

static struct record *record_taken(struct submit *submit, const struct intake_place *place)
{
    struct record *record = record_add(submit);

    record->state = RECORD_OPEN;
    record->may_be_repeated = may_be_repeated(submit);
    record->hash = submit->hashes[0];
    record->place = *place;
    record->submit = submit;
    return submit->record = record;
}

bool recover_knows_id(const struct submit *submit)
{
    return submit->has_id &&
           digest_index_get(submit->call->api->records->by_key, &submit->id) != NULL;
}

void recover_note_taken(struct submit *submit, const struct intake_place *place)
{
    if (!submit->has_id) return;
    intake_wait(submit->call->api->intake, &record_taken(submit, place)->waiter, place->ticket,
                API_LEVEL_COMMITTED);
}

bool recover_join(struct submit *submit)
{
    struct record *found =
        may_be_repeated(submit)
            ? digest_index_get(submit->call->api->records->unanswered, submit->hashes)
            : NULL;

    if (found == NULL || found->namespace != submit->call->namespace) return false;
    const struct record earlier = *found; /* the new record may evict it */
    claim(found);
    if (earlier.state == RECORD_OPEN)
        recover_note_taken(submit, &earlier.place);
    else
        on_batch_end(&record_taken(submit, &earlier.place)->waiter, &earlier.result);
    return true;
}

void recover_wait(struct submit *submit)
{
    const struct record *record = submit->record;

    submit->accepted = 1;
    submit->offset = record->place.offset;
    submit->waiter.tell = submit_answer_unary;
    if (record->state == RECORD_ENDED)
        submit_answer_unary(&submit->waiter, &record->result);
    else
        intake_wait(submit->call->api->intake, &submit->waiter, record->place.ticket,
                    submit->level);
}

void recover_leave(struct submit *submit, bool is_answered)
{
    struct record *record = submit->record;

    if (record == NULL) return;
    record->submit = NULL;
    submit->record = NULL;
    if (!is_answered && record->may_be_repeated && record->result.failed == NULL &&
        digest_index_get(record->records->unanswered, &record->hash) == NULL)
        digest_index_add(record->records->unanswered, &record->hash, record);
}

void recover_answer(struct submit *submit)
{
    struct records *records = submit->call->api->records;
    struct record *record = digest_index_get(records->by_key, &submit->id);
    char text[sizeof ANSWER_NOT_TAKEN + 20];

    if (record == NULL) record = record_add(submit);
    if (record->state == RECORD_BARRED) {
        (void)snprintf(text, sizeof text, ANSWER_NOT_TAKEN "%llu",
                       (unsigned long long)((clock_now_us() - records->since_us) / 1000));
        submit_fail(submit, GRPC_STATUS_ABORTED, text);
    } else if (record->namespace != submit->call->namespace) {
        submit_fail(submit, GRPC_STATUS_INVALID_ARGUMENT, "the id is of another namespace");
    } else {
        if (record->submit != NULL)
            submit_fail(record->submit, GRPC_STATUS_UNAVAILABLE, "a later call waits for this id");
        claim(record);
        record->submit = submit;
        submit->record = record;
        submit->hashes = malloc(sizeof record->hash);
        CHECK(submit->hashes != NULL);
        submit->hashes[0] = record->hash;
        recover_wait(submit);
    }
}

struct records *recover_open(void)
{
    struct records *records = malloc(sizeof *records);

    CHECK(records != NULL);
    *records = (struct records){
        .by_key = digest_index_new(), .unanswered = digest_index_new(), .since_us = clock_now_us()};
    TAILQ_INIT(&records->all);
    return records;
}

void recover_close(struct records *records)
{
    if (records == NULL) return;
    for (struct record *record = TAILQ_FIRST(&records->all), *next; record != NULL; record = next) {
        next = TAILQ_NEXT(record, link);
        record_free(record);
    }
    digest_index_free(records->by_key);
    digest_index_free(records->unanswered);
    free(records);
}
