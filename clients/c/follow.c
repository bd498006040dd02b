#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "clients/c/internal.h"
#include "common/clock.h"
#include "proto/proto.h"

/* A server may hold back what it has, or be cut off from the others: after so long without a pre-block the next one is
 * asked. One that is on its way may need as long. */
#define SILENCE_US_MAX 30000000u

/* How long dsn_next goes on past its timeout while pre-blocks without a certificate keep arriving. */
#define OVERTIME_US 100000u

#define AWAITS_HANDOVER \
    "; retired keys signed it, so it waits for the end of its epoch (see dsn_trust_retired_keys)"

/* Verified, and not asked for yet. */
struct ready {
    struct dsn_preblock preblock;
    uint8_t *subdag;
    size_t len;
};

struct dsn_stream {
    struct dsn *dsn;
    struct link link;
    struct client_export *export;
    struct certified *certified;
    uint64_t silent_since_us; /* the last pre-block, or turn to another server */
    bool turning;             /* its EXPORT_DOWN is on its way, and is no fault */
    struct ready ready;       /* none while its `subdag` is NULL */
    uint8_t *subdag;          /* that dsn_next returned last */
    /* where dsn_next_transaction is in it */
    struct reader payloads;
    struct reader batches;
    struct reader transactions;
    uint32_t position;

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
        .subdag = malloc(subdag.len),
        .len = subdag.len,
    };
    CHECK(ready->subdag != NULL);
    memcpy(ready->preblock.digest, item->digest.bytes, sizeof item->digest.bytes);
    memcpy(ready->subdag, subdag.data, subdag.len);
    return true;
}

__attribute__((format(printf, 3, 4))) static void note_fault(struct dsn_stream *stream,
                                                             const struct client_event *event,
                                                             const char *format,
                                                             ...)
{
    va_list arguments;
    int len = snprintf(stream->fault, sizeof stream->fault,
                       "; %s: ", roster_url(stream->link.roster, event->channel));

    va_start(arguments, format);
    (void)vsnprintf(stream->fault + len, sizeof stream->fault - (size_t)len, format, arguments);
    va_end(arguments);
}

/* Leaves the server for the next one, which begins behind what was handed on. */
static void turn(struct dsn_stream *stream)
{
    stream->silent_since_us = clock_now_us();
    stream->turning = true;
    certified_restart(stream->certified);
    client_export_next_channel(stream->export, certified_last(stream->certified));
}

static void take_subdag(struct dsn_stream *stream, const struct client_event *event)
{
    char text[VERIFY_TEXT_BYTES];

    stream->silent_since_us = clock_now_us();
    if (certified_take(stream->certified, text, event->id, event->subdag) == OK) return;
    note_fault(stream, event, "pre-block %llu: %s", (unsigned long long)event->id, text);
    turn(stream);
}

/* The next pre-block of those that one certificate covers. */
static void take_covered(struct dsn_stream *stream)
{
    char text[VERIFY_TEXT_BYTES];

    stream->silent_since_us = clock_now_us();
    if (certified_step(stream->certified, text) == OK) return;
    (void)snprintf(stream->fault, sizeof stream->fault, "; %.200s", text);
    turn(stream);
}

static void take_end(struct dsn_stream *stream, const struct client_event *event)
{
    const bool refused =
        event->code == CLIENT_UNAUTHENTICATED || event->code == CLIENT_PERMISSION_DENIED;

    stream->ended = event->code == CLIENT_OUT_OF_RANGE ? DSN_GONE
                    : refused                          ? DSN_REFUSED
                                                       : DSN_INVALID;
    stream->oldest = event->oldest_id;
    note_fault(stream, event, "%s: %s", client_code_text(event->code), event->text);
}

static void take(struct dsn_stream *stream, const struct client_event *event)
{
    switch (event->kind) {
    case CLIENT_EVENT_SUBDAG:
        take_subdag(stream, event);
        break;
    case CLIENT_EVENT_EXPORT_DOWN:
        if (!stream->turning)
            note_fault(stream, event, "%s: %s", client_code_text(event->code), event->text);
        if (certified_is_waiting(stream->certified)) turn(stream);
        stream->turning = false;
        (void)roster_hear(stream->link.roster);
        roster_ask(stream->link.roster, SCOUT_US);
        break;
    case CLIENT_EVENT_EXPORT_DONE:
        take_end(stream, event);
        break;
    case CLIENT_EVENT_EXPORT_UP:
    case CLIENT_EVENT_SUBMITTED:
    case CLIENT_EVENT_WRITABLE:
    case CLIENT_EVENT_STREAM_DONE:
        break;
    }
    link_share(&stream->link, stream->dsn);
    roster_steer(stream->link.roster, stream->export, certified_last(stream->certified));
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
    *ret_preblock = ready->preblock;
    ready->subdag = NULL;
}

/* The next event, until `deadline_us` at the latest. NULL: none came yet. */
static struct client_event *wait_for_event(struct dsn_stream *stream, uint64_t deadline_us)
{
    const uint64_t turn_us = stream->silent_since_us + SILENCE_US_MAX;
    struct client_event *event =
        client_wait(stream->link.client, link_left_ms(u64_min(deadline_us, turn_us)));

    if (event == NULL && clock_now_us() >= turn_us) turn(stream);
    return event;
}

enum dsn_result dsn_next(struct dsn_stream *stream,
                         struct dsn_preblock *ret_preblock,
                         uint32_t timeout_ms,
                         struct dsn_error *error)
{
    const uint64_t deadline_us = link_deadline_us(timeout_ms);
    const uint64_t index = certified_last(stream->certified) + 1;

    if (certified_has_next(stream->certified)) take_covered(stream);
    for (bool is_late = false; stream->ready.subdag == NULL;) {
        if (stream->ended != DSN_OK)
            return fail(error, stream->ended, "the stream has ended before pre-block %llu%s",
                        (unsigned long long)index, stream->fault);
        struct client_event *event = is_late ? NULL : wait_for_event(stream, deadline_us);
        if (event == NULL && clock_now_us() < deadline_us) continue;
        if (event == NULL)
            return fail(error, DSN_TIMEOUT, "no pre-block %llu within %u ms%s%s",
                        (unsigned long long)index, (unsigned)timeout_ms,
                        certified_awaits_handover(stream->certified) ? AWAITS_HANDOVER : "",
                        stream->fault);
        take(stream, event);
        client_event_free(stream->link.client, event);
        is_late = certified_is_waiting(stream->certified) &&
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

/* ---- life ------------------------------------------------------------------------------------ */

enum dsn_result dsn_follow(struct dsn_stream **ret_stream,
                           struct dsn *client,
                           uint64_t after,
                           struct dsn_error *error)
{
    struct dsn_stream *stream = calloc(1, sizeof *stream);

    CHECK(stream != NULL);
    stream->dsn = client;
    stream->silent_since_us = clock_now_us();
    const enum dsn_result result = link_open(&stream->link, client, ROSTER_PREBLOCKS, error);
    if (result != DSN_OK) {
        free(stream);
        return result;
    }
    const struct certified_options options = {.committee = &client->network.first.committee,
                                              .lineage = stream->link.lineage,
                                              .from = after,
                                              .is_stepped = true,
                                              .timeout_ms = CERTIFIED_TIMEOUT_MS,
                                              .on_item = on_item,
                                              .context = stream};
    stream->certified = certified_open(&options);
    certified_distrust_retired(stream->certified, true);
    stream->export = roster_follow(stream->link.roster, after, 0, stream);
    *ret_stream = stream;
    return DSN_OK;
}

void dsn_trust_retired_keys(struct dsn_stream *stream)
{
    certified_distrust_retired(stream->certified, false);
}

void dsn_stream_close(struct dsn_stream *stream)
{
    if (stream == NULL) return;
    certified_close(stream->certified);
    link_close(&stream->link);
    free(stream->subdag);
    free(stream);
}
