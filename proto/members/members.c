#include "proto/members/members.h"

#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/format/format.h"
#include "common/log.h"
#include "proto/client/client.h"
#include "proto/members/tips.h"

/* Transactions on their way to the nodes. */
#define SUBMISSIONS_MAX 1024u

/* After so much silence another node is asked: this one may keep back what the others have. In a quiet network nobody has
 * anything, and the question costs one call. */
static const struct timeval silence = {.tv_sec = 10};

/* What a node had for longer than this, and did not send, was kept back. */
#define LATE_MS 5000u

/* For one node to answer a submission. Committing takes a second at the most when the network is well. */
#define SUBMIT_TIMEOUT_MS 10000u

/* Between two questions for handovers, while nobody gives pre-blocks. */
#define SCOUT_US 100000u

/* Deliveries of one stream before the event loop runs again. */
#define TURN_ITEMS_MAX 32u

struct members {
    struct client *client;
    struct event *readable;
    struct event *more; /* events may be left */
    struct roster *primaries;
    struct roster *workers;
    uint32_t worker; /* that is asked first */
    uint32_t rotations;
    struct lineage *lineage;
    struct lineage *own; /* the same, unless it is a network's */
    bool contents_only;
    bool trusts_retired;
    struct members_stream *streams;
    struct pending *pendings;
    struct tips *tips;
};

struct pending;

struct members_stream {
    struct members *members;
    struct members_stream *next;
    struct members_follow follow;
    struct client_export *export;
    struct certified *certified;
    struct client_event *held[CLIENT_EXPORT_AHEAD]; /* not yet verified */
    uint32_t held_count;
    uint64_t received;
    uint32_t fresh_starts; /* changes of node that must drop what waits: keeps_waiting */
    bool has_logged_retired;
    struct client_event end; /* EXPORT_DONE, reported after the last item */
    bool has_end;
    struct event *resume;
    struct event *silent;
    bool is_asking;     /* another node, because of the silence */
    uint64_t asked_ms;  /* when; 0: something came since */
    uint32_t channel;   /* that was silent */
    uint32_t following; /* the one now */
    bool up;
    bool has_failed; /* once: a node that sends us away is up first, so only a pre-block is news */
    bool paused;
    bool closed; /* waits for its EXPORT_DONE */
    struct log_change up_logged;
};

struct pending {
    struct members *members;
    struct pending *next;
    struct pending **link; /* what points to this one */
    struct submission submission;
    uint32_t worker; /* that is asked */
    uint32_t tried;
    char busy[CLIENT_TEXT_BYTES]; /* from the busy member with the earliest retry time; "": none */
    uint32_t retry_ms;
    uint8_t *data;
    size_t len;
};

/* ---- pre-blocks ------------------------------------------------------------------------------ */

/* Who was silent had it all the time? */
static void judge_silence(struct members_stream *stream, const struct preblock *preblock)
{
    if (stream->asked_ms > preblock->timestamp + LATE_MS)
        log_warn("consensus: %s kept pre-blocks from %llu on back; going on with %s",
                 roster_url(stream->members->primaries, stream->channel),
                 (unsigned long long)preblock->index,
                 roster_url(stream->members->primaries, stream->following));
    stream->asked_ms = 0;
}

static bool on_item(void *context, const struct verify_item *item, struct bytes subdag)
{
    struct members_stream *stream = context;

    judge_silence(stream, &item->preblock);
    return stream->closed || stream->follow.on_item(stream->follow.context, item, subdag);
}

static void steer(struct members_stream *stream)
{
    if (stream->export != NULL)
        roster_steer(stream->members->primaries, stream->export, certified_last(stream->certified));
}

/* Drops what is not delivered, and reads it again from the next node. */
static void read_again(struct members_stream *stream)
{
    certified_restart(stream->certified);
    if (stream->export != NULL)
        client_export_next_channel(stream->export, certified_last(stream->certified));
}

/* At a change of node. It may have had only a part of an ended epoch, so the next one continues what waits for the handover.
 * If that part is forged, an honest node gets the blame. So after a failure each node gets a turn from the start. */
static bool keeps_waiting(struct members_stream *stream)
{
    if (!certified_awaits_handover(stream->certified)) return false;
    if (stream->fresh_starts == 0) return true;
    stream->fresh_starts--;
    return false;
}

static bool has_backlog(const struct members_stream *stream)
{
    return stream->held_count > 0 || certified_has_next(stream->certified);
}

/* Delivers the next covered item, or else verifies the next that came. */
static void step(struct members_stream *stream)
{
    char text[VERIFY_TEXT_BYTES];
    uint64_t id = certified_last(stream->certified) + 1;
    uint32_t channel = stream->following;
    enum status status;

    if (certified_has_next(stream->certified)) {
        status = certified_step(stream->certified, text);
    } else {
        struct client_event *event = stream->held[0];
        stream->held_count--;
        memmove(stream->held, stream->held + 1, stream->held_count * sizeof stream->held[0]);
        id = event->id;
        channel = event->channel;
        status = certified_take(stream->certified, text, id, event->subdag);
        client_event_free(stream->members->client, event);
    }
    steer(stream);
    if (certified_awaits_handover(stream->certified)) {
        if (!stream->has_logged_retired)
            log_info("consensus: pre-block %llu: " CERTIFIED_RETIRED_TEXT, (unsigned long long)id);
        stream->has_logged_retired = true;
        if (status != OK) stream->fresh_starts = roster_count(stream->members->primaries);
    }
    if (status == OK) return;
    log_warn("consensus: %s: pre-block %llu: %s; going to the next node",
             roster_url(stream->members->primaries, channel), (unsigned long long)id, text);
    read_again(stream);
}

static void deliver(struct members_stream *stream)
{
    for (uint32_t i = 0; has_backlog(stream); i++) {
        if (stream->paused || stream->closed) return;
        if (i == TURN_ITEMS_MAX) {
            event_add(stream->resume, &(struct timeval){0, 0});
            return;
        }
        step(stream);
    }
    if (!stream->has_end || stream->closed) return;
    stream->has_end = false;
    stream->follow.on_ended(stream->follow.context, stream->end.text, stream->end.oldest_id);
}

static void on_silent(evutil_socket_t fd, short what, void *context)
{
    struct members_stream *stream = context;

    (void)fd;
    (void)what;
    event_add(stream->silent, &silence);
    steer(stream);
    if (!stream->up || stream->closed || stream->paused || has_backlog(stream) ||
        roster_count(stream->members->primaries) < 2)
        return;
    if (stream->asked_ms == 0) {
        stream->asked_ms = clock_wall_ms();
        stream->channel = stream->following;
    }
    stream->is_asking = true;
    if (keeps_waiting(stream))
        client_export_next_channel(stream->export, certified_taken(stream->certified));
    else
        read_again(stream);
}

/* ---- streams --------------------------------------------------------------------------------- */

static void free_held(struct members_stream *stream)
{
    for (uint32_t i = 0; i < stream->held_count; i++)
        client_event_free(stream->members->client, stream->held[i]);
    stream->held_count = 0;
}

static void stream_free(struct members_stream *stream)
{
    struct members_stream **link = &stream->members->streams;

    while (*link != stream)
        link = &(*link)->next;
    *link = stream->next;
    free_held(stream);
    certified_close(stream->certified);
    event_free(stream->resume);
    event_free(stream->silent);
    free(stream);
}

static void log_following(struct members_stream *stream, const struct client_event *event)
{
    if (log_changed(&stream->up_logged, 1))
        log_info("consensus: following pre-blocks after %llu from %s",
                 (unsigned long long)certified_last(stream->certified),
                 roster_url(stream->members->primaries, event->channel));
}

/* True when the stream has taken the event over. */
static bool stream_event(struct members_stream *stream, struct client_event *event)
{
    switch (event->kind) {
    case CLIENT_EVENT_EXPORT_UP:
        stream->up = true;
        stream->following = event->channel;
        if (!stream->has_failed) log_following(stream, event);
        break;
    case CLIENT_EVENT_EXPORT_DOWN:
        if (stream->is_asking) { /* that was us */
            stream->is_asking = false;
            break;
        }
        stream->up = false;
        if (stream->held_count == 0 && certified_is_waiting(stream->certified) &&
            !keeps_waiting(stream))
            read_again(stream);
        stream->has_failed = true;
        members_scout(stream->members);
        steer(stream);
        if (!stream->closed && log_changed(&stream->up_logged, 0))
            log_warn("consensus: %s: %s: %s; trying the next",
                     roster_url(stream->members->primaries, event->channel),
                     client_code_text(event->code), event->text);
        break;
    case CLIENT_EVENT_SUBDAG:
        if (stream->closed) break;
        log_following(stream, event);
        event_add(stream->silent, &silence);
        CHECK(stream->held_count < CLIENT_EXPORT_AHEAD);
        stream->held[stream->held_count++] = event;
        stream->received = u64_max(stream->received, event->id);
        deliver(stream);
        return true;
    case CLIENT_EVENT_EXPORT_DONE:
        stream->export = NULL;
        stream->up = false;
        if (stream->closed) {
            event_active(stream->resume, 0, 0); /* frees the stream */
        } else {
            stream->end = *event;
            stream->has_end = true;
            deliver(stream);
        }
        break;
    case CLIENT_EVENT_SUBMITTED:
    case CLIENT_EVENT_WRITABLE:
    case CLIENT_EVENT_STREAM_DONE:
        break;
    }
    return false;
}

static void on_resume(evutil_socket_t fd, short what, void *context)
{
    struct members_stream *stream = context;

    (void)fd;
    (void)what;
    deliver(stream);
    if (stream->closed && stream->export == NULL) stream_free(stream);
}

void members_pause(struct members_stream *stream, bool pause)
{
    stream->paused = pause;
    if (!pause && has_backlog(stream)) event_active(stream->resume, 0, 0);
}

void members_rotate(struct members *members)
{
    members->rotations++;
}

uint64_t members_received(const struct members_stream *stream)
{
    return stream->received;
}

bool members_awaits_handover(const struct members_stream *stream)
{
    return certified_awaits_handover(stream->certified);
}

struct members_stream *members_follow(struct members *members, const struct members_follow *follow)
{
    struct members_stream *stream = calloc(1, sizeof *stream);
    const struct certified_options options = {
        .committee = lineage_first(members->lineage),
        .lineage = members->lineage,
        .from = follow->from,
        .previous = follow->previous,
        .contents_only = members->contents_only,
        .is_stepped = true,
        .timeout_ms = CERTIFIED_TIMEOUT_MS,
        .on_item = on_item,
        .context = stream,
    };

    CHECK(stream != NULL);
    stream->members = members;
    stream->follow = *follow;
    stream->certified = certified_open(&options);
    certified_distrust_retired(stream->certified,
                               !members->trusts_retired && !follow->trusts_retired);
    stream->resume = event_new(event_get_base(members->readable), -1, 0, on_resume, stream);
    stream->silent = event_new(event_get_base(members->readable), -1, 0, on_silent, stream);
    CHECK(stream->resume != NULL && stream->silent != NULL);
    event_add(stream->silent, &silence);
    stream->export = roster_follow(members->primaries, follow->from, members->rotations, stream);
    stream->next = members->streams;
    members->streams = stream;
    return stream;
}

void members_leave(struct members_stream *stream)
{
    stream->closed = true;
    free_held(stream);
    if (stream->export == NULL) {
        event_active(stream->resume, 0, 0);
    } else {
        client_export_close(stream->export);
    }
}

bool members_ask_tip(struct members *members, members_on_tip *done, void *context)
{
    return tips_ask(members->tips, members->client, members->primaries, done, context);
}

void members_scout(struct members *members)
{
    (void)roster_hear(members->primaries);
    roster_ask(members->primaries, SCOUT_US);
}

/* ---- submissions ----------------------------------------------------------------------------- */

static void pending_free(struct pending *pending)
{
    *pending->link = pending->next;
    if (pending->next != NULL) pending->next->link = pending->link;
    free(pending->data);
    free(pending);
}

void submission_end_busy(const struct submission *submission, const char *text, uint32_t retry_ms)
{
    if (submission->busy != NULL)
        submission->busy(submission->context, text, retry_ms > 0 ? retry_ms : 1000);
    else
        submission->done(submission->context, SUBMITTED_BUSY, NULL, text);
}

static void pending_end(struct pending *pending,
                        enum submitted result,
                        const struct receipt *receipt,
                        const char *text)
{
    if (result == SUBMITTED_BUSY)
        submission_end_busy(&pending->submission, text, pending->retry_ms);
    else
        pending->submission.done(pending->submission.context, result, receipt, text);
    pending_free(pending);
}

static void pending_try(struct pending *pending)
{
    struct members *members = pending->members;
    struct client_channel *worker = roster_channel(members->workers, &pending->worker);
    enum status status = client_submit(
        worker, pending->submission.committed ? CLIENT_LEVEL_COMMITTED : CLIENT_LEVEL_DEFAULT,
        pending->data, pending->len, SUBMIT_TIMEOUT_MS, pending);

    if (status == ERR_FULL) {
        pending_end(pending, SUBMITTED_BUSY, NULL, "too many transactions are on their way");
    } else if (status != OK) {
        pending_end(pending, SUBMITTED_REFUSED, NULL, status_text(status));
    }
}

/* What no other node would judge otherwise: the bytes are bad, or an envelope has had its time. */
static bool is_final(int code)
{
    return code == CLIENT_INVALID_ARGUMENT || code == CLIENT_FAILED_PRECONDITION ||
           code == CLIENT_ALREADY_EXISTS;
}

static void on_submitted(struct pending *pending, const struct client_event *event)
{
    struct members *members = pending->members;

    if (event->code == CLIENT_OK) {
        members->worker = pending->worker;
        pending_end(pending, SUBMITTED_OK, &event->receipt, "");
        return;
    }
    if (is_final(event->code)) {
        pending_end(pending, SUBMITTED_REFUSED, NULL, event->text);
        return;
    }
    const char *text = event->text[0] != '\0' ? event->text : client_code_text(event->code);
    if (client_is_uncertain(event)) {
        members->worker = pending->worker + 1;
        pending_end(pending, SUBMITTED_UNCERTAIN, NULL, text);
        return;
    }
    if (event->code == CLIENT_RESOURCE_EXHAUSTED &&
        (pending->busy[0] == '\0' || event->retry_ms < pending->retry_ms)) {
        (void)snprintf(pending->busy, sizeof pending->busy, "%s", text);
        pending->retry_ms = event->retry_ms;
    }
    if (++pending->tried < roster_count(members->workers)) {
        pending->worker++;
        pending_try(pending);
        return;
    }
    if (pending->busy[0] != '\0')
        pending_end(pending, SUBMITTED_BUSY, NULL, pending->busy);
    else if ((event->code == CLIENT_PERMISSION_DENIED || event->code == CLIENT_UNAUTHENTICATED) &&
             !event->is_foreign && !roster_is_extra(members->workers, pending->worker))
        pending_end(pending, SUBMITTED_REFUSED, NULL, text);
    else
        pending_end(pending, SUBMITTED_DOWN, NULL, text);
}

void members_submit(struct members *members,
                    const uint8_t *transaction,
                    size_t len,
                    const struct submission *submission)
{
    struct pending *pending = calloc(1, sizeof *pending);

    CHECK(pending != NULL);
    *pending = (struct pending){
        .members = members,
        .next = members->pendings,
        .link = &members->pendings,
        .submission = *submission,
        .worker = members->worker,
        .data = malloc(len + 1),
        .len = len,
    };
    CHECK(pending->data != NULL);
    memcpy(pending->data, transaction, len);
    if (pending->next != NULL) pending->next->link = &pending->next;
    members->pendings = pending;
    pending_try(pending);
}

/* ---- life ------------------------------------------------------------------------------------ */

/* One event, which may have a thousand batches, and then everything else on the loop: nodes may send faster than we take. */
static void on_readable(evutil_socket_t fd, short what, void *context)
{
    struct members *members = context;

    (void)fd;
    (void)what;
    client_drain_fd(members->client);
    struct client_event *event = client_take(members->client);
    if (event == NULL) return;
    event_add(members->more, &(struct timeval){0, 0});
    if (event->kind == CLIENT_EVENT_SUBMITTED)
        on_submitted(event->user, event);
    else if (!tips_take(members->tips, event) && stream_event(event->user, event))
        return;
    client_event_free(members->client, event);
}

bool members_is_up(const struct members *members)
{

    for (const struct members_stream *stream = members->streams; stream != NULL;
         stream = stream->next) {
        if (stream->up) return true;
    }
    return false;
}

void members_close(struct members *members)
{
    if (members == NULL) return;
    for (struct members_stream *stream = members->streams; stream != NULL; stream = stream->next)
        free_held(stream);
    roster_close(members->primaries);
    roster_close(members->workers);
    if (members->readable != NULL) event_free(members->readable);
    if (members->more != NULL) event_free(members->more);
    client_close(members->client);
    while (members->streams != NULL)
        stream_free(members->streams);
    while (members->pendings != NULL)
        pending_end(members->pendings, SUBMITTED_UNCERTAIN, NULL, "stopping");
    tips_free(members->tips);
    lineage_free(members->own);
    free(members);
}

static bool is_only(const struct config_list *urls, const char *url)
{
    return urls != NULL && urls->count == 1 && strcmp(urls->items[0], url) == 0;
}

static enum status open_rosters(struct members *members,
                                const struct members_options *options,
                                struct error_line *error)
{
    struct roster_options roster = {
        .client = members->client,
        .port = ROSTER_PREBLOCKS,
        .urls = options->primaries,
        .lineage = members->lineage,
        .first = options->network != NULL ? &options->network->first : NULL,
        .tls = options->tls,
        .adds_first = is_only(options->primaries, MEMBERS_DEFAULT_PRIMARY),
    };
    struct error_line line;

    if (roster_open(&members->primaries, &roster, &line) != OK)
        return error_line_set(error, ERR_CONFIG, "--primary-node-url: %s", line.text);
    roster.port = ROSTER_TRANSACTIONS;
    roster.urls = options->workers;
    roster.adds_first = is_only(options->workers, MEMBERS_DEFAULT_WORKER);
    if (roster.urls != NULL && roster_open(&members->workers, &roster, &line) != OK)
        return error_line_set(error, ERR_CONFIG, "--worker-node-url: %s", line.text);
    return OK;
}

enum status members_open(struct members **ret,
                         struct event_base *base,
                         const struct members_options *options,
                         struct error_line *error)
{
    struct members *members = calloc(1, sizeof *members);

    CHECK(members != NULL);
    members->contents_only = options->contents_only;
    members->trusts_retired = options->trusts_retired;
    enum status status = client_open(&members->client, SUBMISSIONS_MAX);
    if (status != OK) {
        free(members);
        return error_line_set(error, status, "gRPC client: %s", status_text(status));
    }
    client_secure(members->client, options->access->roots, options->access->token);
    if (options->network == NULL) members->own = lineage_new(options->committee);
    members->lineage = options->network != NULL ? options->network->lineage : members->own;
    client_expect(members->client, lineage_first(members->lineage));
    members->tips = tips_new(base);
    status = open_rosters(members, options, error);
    if (status != OK) {
        members_close(members);
        return status;
    }
    members->readable =
        event_new(base, client_fd(members->client), EV_READ | EV_PERSIST, on_readable, members);
    members->more = event_new(base, -1, 0, on_readable, members);
    CHECK(members->readable != NULL && members->more != NULL);
    event_add(members->readable, NULL);
    *ret = members;
    return OK;
}
