#include <stdio.h>
#include <stdlib.h>

#include "clients/c/internal.h"
#include "common/clock.h"
#include "proto/proto.h"

/* How long dsn_next goes on past its timeout while pre-blocks without a certificate keep arriving. */
#define OVERTIME_US 100000u

#define AWAITS_HANDOVER \
    "; retired keys signed it, so it waits for the end of its epoch (see dsn_trust_retired_keys)"

/* Verified, and not asked for yet. */
struct ready {
    struct dsn_preblock preblock;
    struct preblock header;
    uint8_t *subdag;
    size_t len;
};

struct dsn_stream {
    struct dsn *dsn;
    struct link link;
    struct follower *follower;
    uint64_t tick_us;   /* when follower_tick is due */
    struct ready ready; /* none while its `subdag` is NULL */
    uint8_t *subdag;    /* that dsn_next returned last */
    /* where dsn_next_transaction is in it */
    struct reader payloads;
    struct reader batches;
    struct reader transactions;
    uint32_t position;

    struct dsn_position last;
    uint64_t dissenters;   /* a bit for each server whose chain lacks `last` */
    enum dsn_result ended; /* DSN_OK: it has not */
    uint64_t oldest;
    char fault[sizeof(struct dsn_error)]; /* what was last wrong with a server */
};

/* ---- what comes ------------------------------------------------------------------------------ */

static bool on_item(void *context, const struct verify_item *item, struct bytes subdag)
{
    struct dsn_stream *stream = context;
    struct ready *ready = &stream->ready;

    CHECK(ready->subdag == NULL);
    *ready = (struct ready){
        .preblock = {.index = item->preblock.index,
                     .timestamp_ms = item->preblock.timestamp,
                     .transactions = item->preblock.transactions},
        .header = item->preblock,
        .subdag = malloc(subdag.len),
        .len = subdag.len,
    };
    CHECK(ready->subdag != NULL);
    memcpy(ready->preblock.digest, item->digest.bytes, sizeof item->digest.bytes);
    memcpy(ready->subdag, subdag.data, subdag.len);
    return true;
}

/* Such a pre-block need not be certified, so a few servers cannot end the stream with it. */
static void note_other_chain(struct dsn_stream *stream, const struct follower_notice *notice)
{
    struct roster *roster = stream->link.roster;

    (void)snprintf(stream->fault, sizeof stream->fault,
                   "; %s: the chain has changed: it has another pre-block %llu", notice->url,
                   (unsigned long long)notice->index - 1);
    CHECK(notice->server < 64); /* unlike a roster of transaction ports, an export has 64 places */
    if (!roster_is_unchosen(roster, notice->server))
        stream->dissenters |= UINT64_C(1) << notice->server;
    if (2 * (uint32_t)__builtin_popcountll(stream->dissenters) > roster_count(roster))
        stream->ended = DSN_WRONG_CHAIN;
}

static void on_notice(void *context, const struct follower_notice *notice)
{
    struct dsn_stream *stream = context;
    const bool refused =
        notice->code == CLIENT_UNAUTHENTICATED || notice->code == CLIENT_PERMISSION_DENIED;

    if (notice->kind == FOLLOWER_WRONG)
        (void)snprintf(stream->fault, sizeof stream->fault, "; %s: pre-block %llu: %s", notice->url,
                       (unsigned long long)notice->index, notice->text);
    if (notice->is_other_chain) note_other_chain(stream, notice);
    if (notice->kind == FOLLOWER_LOST || notice->kind == FOLLOWER_ENDED)
        (void)snprintf(stream->fault, sizeof stream->fault, "; %s: %s: %s", notice->url,
                       client_code_text(notice->code), notice->text);
    if (notice->is_replaced) stream->ended = DSN_WRONG_CHAIN;
    if (notice->kind != FOLLOWER_ENDED) return;
    stream->ended = notice->code == CLIENT_OUT_OF_RANGE ? DSN_GONE
                    : refused                           ? DSN_REFUSED
                                                        : DSN_INVALID;
    stream->oldest = notice->oldest;
}

/* ---- what goes out --------------------------------------------------------------------------- */

static void hand_out(struct dsn_stream *stream, struct dsn_preblock *ret_preblock)
{
    struct ready *ready = &stream->ready;

    free(stream->subdag);
    stream->subdag = ready->subdag;
    stream->payloads = reader_make(ready->subdag, ready->len);
    stream->batches = stream->transactions = reader_make(NULL, 0);
    stream->position = 0;
    stream->fault[0] = '\0';
    stream->dissenters = 0;
    stream->last.index = ready->preblock.index;
    memcpy(stream->last.digest, ready->preblock.digest, sizeof stream->last.digest);
    *ret_preblock = ready->preblock;
    ready->subdag = NULL;
}

/* The next event, until `deadline_us` at the latest. NULL: none came yet. */
static struct client_event *wait_for_event(struct dsn_stream *stream, uint64_t deadline_us)
{
    struct client_event *event =
        client_wait(stream->link.client, link_left_ms(u64_min(deadline_us, stream->tick_us)));

    link_share(&stream->link, stream->dsn);
    if (event == NULL) stream->tick_us = follower_tick(stream->follower, clock_now_us());
    return event;
}

enum dsn_result dsn_next(struct dsn_stream *stream,
                         struct dsn_preblock *ret_preblock,
                         uint32_t timeout_ms,
                         struct dsn_error *error)
{
    const uint64_t deadline_us = link_deadline_us(timeout_ms);
    const uint64_t index = follower_last(stream->follower) + 1;

    (void)follower_step(stream->follower, clock_now_us());
    for (bool is_late = false; stream->ready.subdag == NULL;) {
        if (stream->ended != DSN_OK)
            return fail(error, stream->ended, "the stream has ended before pre-block %llu%s",
                        (unsigned long long)index, stream->fault);
        struct client_event *event = is_late ? NULL : wait_for_event(stream, deadline_us);
        if (event == NULL && clock_now_us() < deadline_us) continue;
        if (event == NULL)
            return fail(error, DSN_TIMEOUT, "no pre-block %llu within %u ms%s%s",
                        (unsigned long long)index, (unsigned)timeout_ms,
                        follower_awaits_handover(stream->follower) ? AWAITS_HANDOVER : "",
                        stream->fault);
        follower_take(stream->follower, event, clock_now_us());
        (void)follower_step(stream->follower, clock_now_us());
        link_share(&stream->link, stream->dsn);
        is_late = follower_taken(stream->follower) > follower_last(stream->follower) &&
                  u64_minus(clock_now_us(), deadline_us) > OVERTIME_US;
    }
    hand_out(stream, ret_preblock);
    return DSN_OK;
}

bool dsn_next_transaction(struct dsn_stream *stream, struct dsn_transaction *ret_transaction)
{
    struct bytes next;

    while (!batch_next(&next, &stream->transactions)) {
        while (!subdag_next_batch(&next, &stream->batches)) {
            if (!subdag_next_payload(&next, &stream->payloads)) return false;
            stream->batches = reader_make(next.data, next.len);
        }
        stream->transactions = reader_make(next.data, next.len);
    }
    *ret_transaction = (struct dsn_transaction){
        .data = next.data, .len = next.len, .position = stream->position++};
    return true;
}

uint64_t dsn_oldest(const struct dsn_stream *stream)
{
    return stream->oldest;
}

struct receipt_check *stream_receipt_check(const struct dsn_stream *stream)
{
    return receipt_check_new(&stream->ready.header,
                             (struct bytes){stream->subdag, stream->ready.len});
}

/* ---- life ------------------------------------------------------------------------------------ */

static struct digest chain_of(const struct dsn *client)
{
    return namespace_chain_id(&client->network.first.committee.digest,
                              lineage_namespace(client->network.lineage));
}

enum dsn_result stream_open(struct dsn_stream **ret_stream,
                            struct dsn *client,
                            const struct dsn_position *after,
                            bool is_for_receipts,
                            struct dsn_error *error)
{
    struct dsn_stream *stream = calloc(1, sizeof *stream);
    struct digest previous;

    CHECK(stream != NULL);
    stream->dsn = client;
    stream->last = *after;
    memcpy(previous.bytes, after->digest, sizeof previous.bytes);
    const enum dsn_result result =
        link_open(&stream->link, client, ROSTER_PREBLOCKS, is_for_receipts, error);
    if (result != DSN_OK) {
        free(stream);
        return result;
    }
    const struct follower_options options = {
        .client = stream->link.client,
        .roster = stream->link.roster,
        .stream = {.committee = &client->network.first.committee,
                   .lineage = stream->link.lineage,
                   .from = after->index,
                   .previous = digest_is_zero(&previous) ? NULL : &previous,
                   .on_item = on_item,
                   .context = stream},
        .on_notice = on_notice,
        .first_server = is_for_receipts ? client->confirmation.skip : 0,
        .has_slow_link = true,
        .reconnects_single = true,
    };
    stream->follower = follower_open(&options, clock_now_us());
    *ret_stream = stream;
    return DSN_OK;
}

enum dsn_result dsn_follow(struct dsn_stream **ret_stream,
                           struct dsn *client,
                           uint64_t after,
                           struct dsn_error *error)
{
    return stream_open(ret_stream, client, &(struct dsn_position){.index = after}, false, error);
}

enum dsn_result dsn_resume(struct dsn_stream **ret_stream,
                           struct dsn *client,
                           const struct dsn_position *position,
                           struct dsn_error *error)
{
    const struct digest chain = chain_of(client);

    if (memcmp(position->chain, chain.bytes, sizeof chain.bytes) != 0)
        return fail(error, DSN_WRONG_CHAIN,
                    "the chain has changed: the position is of another network or namespace than "
                    "the committee's file");
    return stream_open(ret_stream, client, position, false, error);
}

void dsn_get_position(struct dsn_position *ret_position, const struct dsn_stream *stream)
{
    const struct digest chain = chain_of(stream->dsn);

    *ret_position = stream->last;
    memcpy(ret_position->chain, chain.bytes, sizeof chain.bytes);
}

void dsn_trust_retired_keys(struct dsn_stream *stream)
{
    follower_trust_retired(stream->follower);
}

void dsn_stream_close(struct dsn_stream *stream)
{
    if (stream == NULL) return;
    follower_close(stream->follower);
    link_close(&stream->link);
    free(stream->subdag);
    free(stream);
}
