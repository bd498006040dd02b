#include "clients/grpc/members/members.h"

#include <event2/event.h>
#include <stdlib.h>

#include "clients/grpc/client.h"
#include "clients/grpc/members/nearest.h"
#include "clients/grpc/members/refusals.h"
#include "clients/grpc/members/submitter.h"
#include "clients/grpc/members/tips.h"
#include "common/clock.h"
#include "common/config/fields.h"
#include "common/format/format.h"
#include "common/log.h"

/* What a node had for longer than this, and did not send, was kept back. */
#define LATE_MS 5000u

/* Deliveries of one stream before the event loop runs again. */
#define TURN_ITEMS_MAX 32u

struct own_member {
    struct config_list url;
    struct roster *roster;
};

struct members {
    struct client *client;
    struct event *readable;
    struct event *more; /* events may be left */
    struct roster *primaries;
    struct roster *workers;
    struct own_member own_members[MEMBERS_OWN_MAX];
    struct submitter *submitter;
    uint32_t rotations;
    uint64_t delivered;
    struct lineage *lineage;
    struct lineage *own; /* the same, unless it is a network's */
    bool contents_only;
    bool trusts_retired;
    bool lack_namespace;
    struct members_stream *streams;
    struct tips *tips;
    struct refusals *read_refusals;
    struct refusals *submit_refusals;
};

struct members_stream {
    struct members *members;
    struct members_stream *next;
    struct members_follow follow;
    struct roster *roster;
    struct follower *follower;
    uint64_t received;
    struct event *resume;
    struct event *tick;
    uint64_t asked_ms; /* when a silent node was left; 0: something came since */
    const char *silent_url;
    bool has_failed; /* once: a node that sends us away is up first, so only a pre-block is news */
    struct log_change up_logged;
};

/* ---- pre-blocks ------------------------------------------------------------------------------ */

static bool is_own(const struct members_stream *stream)
{
    return stream->roster != stream->members->primaries;
}

/* Who was silent had it all the time? */
static void judge_silence(struct members_stream *stream, const struct preblock *preblock)
{
    if (stream->asked_ms > preblock->timestamp + LATE_MS)
        log_warn("consensus: %s kept pre-blocks from %llu on back; going on with %s",
                 stream->silent_url, (unsigned long long)preblock->index,
                 follower_url(stream->follower));
    stream->asked_ms = 0;
}

static bool on_item(void *context, const struct verify_item *item, struct bytes subdag)
{
    struct members_stream *stream = context;

    if (is_own(stream) && item->handover != NULL) return true;
    if (!is_own(stream))
        stream->members->delivered = u64_max(stream->members->delivered, item->preblock.index);
    judge_silence(stream, &item->preblock);
    return stream->follow.on_item(stream->follow.context, item, subdag);
}

static void on_notice(void *context, const struct follower_notice *notice)
{
    struct members_stream *stream = context;
    const unsigned long long index = notice->index;

    if (stream->follow.is_auxiliary && notice->kind != FOLLOWER_WRONG) return;
    switch (notice->kind) {
    case FOLLOWER_LOST:
        stream->has_failed = true;
        if (log_changed(&stream->up_logged, 0))
            log_warn("consensus: %s: %s: %s; trying the next", notice->url,
                     client_code_text(notice->code), notice->text);
        break;
    case FOLLOWER_SILENT:
        if (stream->asked_ms != 0 || !follower_is_up(stream->follower)) break;
        stream->asked_ms = clock_wall_ms();
        stream->silent_url = notice->url;
        break;
    case FOLLOWER_LATE:
        log_info("consensus: %s: pre-block %llu came late from this elected member; going to the "
                 "next node",
                 notice->url, index);
        break;
    case FOLLOWER_WRONG:
        stream->has_failed = true;
        (void)log_changed(&stream->up_logged, 0);
        log_warn("consensus: %s: pre-block %llu: %s; going to the next node", notice->url, index,
                 notice->text);
        break;
    case FOLLOWER_RETIRED:
        log_info("consensus: pre-block %llu: " CERTIFIED_RETIRED_TEXT, index);
        break;
    case FOLLOWER_ENDED:
        stream->members->lack_namespace = notice->code == CLIENT_NOT_FOUND;
        stream->follow.on_ended(
            stream->follow.context,
            &(struct stream_end){notice->text, notice->oldest, notice->is_pruned_by_all});
        break;
    }
}

static void on_own_notice(void *context, const struct follower_notice *notice)
{
    struct members_stream *stream = context;

    if (notice->kind == FOLLOWER_WRONG || notice->kind == FOLLOWER_ENDED) {
        stream->follow.on_ended(stream->follow.context,
                                &(struct stream_end){.reason = notice->text});
    } else if (notice->kind == FOLLOWER_LOST) {
        stream->has_failed = true;
        if (log_changed(&stream->up_logged, 0))
            log_warn("consensus: own member %s: %s: %s; trying again", notice->url,
                     client_code_text(notice->code), notice->text);
    }
}

static void deliver(struct members_stream *stream)
{
    for (uint32_t i = 0; i < TURN_ITEMS_MAX; i++)
        if (!follower_step(stream->follower, clock_now_us())) return;
    event_add(stream->resume, &(struct timeval){0, 0});
}

static void on_tick(evutil_socket_t fd, short what, void *context)
{
    struct members_stream *stream = context;
    const uint64_t now_us = clock_now_us();
    const uint64_t wait_us = follower_tick(stream->follower, now_us) - now_us;
    const struct timeval wait = {(time_t)(wait_us / 1000000), (suseconds_t)(wait_us % 1000000)};

    (void)fd;
    (void)what;
    event_add(stream->tick, &wait);
}

/* ---- streams --------------------------------------------------------------------------------- */

static void stream_free(struct members_stream *stream)
{
    struct members_stream **link = &stream->members->streams;

    while (*link != stream)
        link = &(*link)->next;
    *link = stream->next;
    follower_close(stream->follower);
    event_free(stream->resume);
    event_free(stream->tick);
    free(stream);
}

static void stream_take(struct members_stream *stream, struct client_event *event)
{
    const bool is_item = event->kind == CLIENT_EVENT_SUBDAG;

    if (!stream->follow.is_auxiliary &&
        (is_item ||
         (event->kind == CLIENT_EVENT_EXPORT_UP && !stream->has_failed && !is_own(stream))) &&
        log_changed(&stream->up_logged, 1))
        log_info("consensus: following %spre-blocks after %llu from %s",
                 is_own(stream) ? "uncertified " : "",
                 (unsigned long long)follower_last(stream->follower),
                 roster_url(stream->roster, event->channel));
    if (is_item) stream->received = u64_max(stream->received, event->id);
    follower_take(stream->follower, event, clock_now_us());
    deliver(stream);
    if (follower_is_stopped(stream->follower)) event_active(stream->resume, 0, 0);
}

static void on_resume(evutil_socket_t fd, short what, void *context)
{
    struct members_stream *stream = context;

    (void)fd;
    (void)what;
    deliver(stream);
    if (follower_is_stopped(stream->follower)) stream_free(stream);
}

void members_pause(struct members_stream *stream, bool pause)
{
    follower_pause(stream->follower, pause);
    if (!pause && follower_has_backlog(stream->follower)) event_active(stream->resume, 0, 0);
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
    return follower_awaits_handover(stream->follower);
}

static struct members_stream *open_stream(struct members *members,
                                          struct roster *roster,
                                          const struct members_follow *follow)
{
    struct members_stream *stream = calloc(1, sizeof *stream);
    const bool trusts_node = roster != members->primaries;
    const struct follower_options options = {
        .client = members->client,
        .roster = roster,
        .stream = {.committee = lineage_first(members->lineage),
                   .lineage = members->lineage,
                   .from = follow->from,
                   .previous = follow->previous,
                   .contents_only = members->contents_only,
                   .trusts_node = trusts_node,
                   .on_item = on_item,
                   .context = stream},
        .on_notice = trusts_node ? on_own_notice : on_notice,
        .first_server = members->rotations + follow->skip,
        .trusts_retired = members->trusts_retired || follow->trusts_retired,
    };

    CHECK(stream != NULL);
    stream->members = members;
    stream->roster = roster;
    stream->follow = *follow;
    stream->follower = follower_open(&options, clock_now_us());
    stream->resume = event_new(event_get_base(members->readable), -1, 0, on_resume, stream);
    stream->tick = event_new(event_get_base(members->readable), -1, 0, on_tick, stream);
    CHECK(stream->resume != NULL && stream->tick != NULL);
    on_tick(-1, 0, stream);
    stream->next = members->streams;
    members->streams = stream;
    return stream;
}

struct members_stream *members_follow(struct members *members, const struct members_follow *follow)
{
    return open_stream(members, members->primaries, follow);
}

bool members_has_auxiliary(const struct members *members)
{
    const struct members_stream *stream = members->streams;

    while (stream != NULL && !stream->follow.is_auxiliary)
        stream = stream->next;
    return stream != NULL;
}

uint64_t members_delivered(const struct members *members)
{
    return members->delivered;
}

struct members_stream *members_follow_own(struct members *members,
                                          uint32_t number,
                                          const struct members_follow *follow)
{
    CHECK(number < MEMBERS_OWN_MAX && members->own_members[number].roster != NULL);
    return open_stream(members, members->own_members[number].roster, follow);
}

void members_leave(struct members_stream *stream)
{
    follower_stop(stream->follower);
    if (follower_is_stopped(stream->follower)) event_active(stream->resume, 0, 0);
}

const char *members_tip_refusal(const struct members *members)
{
    return tips_refusal(members->tips);
}

bool members_ask_tip(struct members *members, members_on_tip *done, void *context)
{
    return tips_ask(members->tips, members->client, members->primaries, done, context);
}

void members_scout(struct members *members)
{
    (void)roster_hear(members->primaries);
    roster_ask(members->primaries, ROSTER_ASK_US);
}

/* ---- submissions ----------------------------------------------------------------------------- */

void members_watch_receipts(struct members *members, members_on_receipt *watch, void *context)
{
    submitter_watch(members->submitter, watch, context);
}

void members_submit(struct members *members,
                    const uint8_t *transaction,
                    size_t len,
                    const struct submission *submission)
{
    submitter_submit(members->submitter, (struct bytes){transaction, len}, submission);
}

/* ---- life ------------------------------------------------------------------------------------ */

/* One event, which may have a thousand batches, and then everything else on the loop: nodes may send faster than we take.
 * Answers to submissions are small and few, and go together, so that they do not hold up the pre-block behind them. */
static void on_readable(evutil_socket_t fd, short what, void *context)
{
    struct members *members = context;

    (void)fd;
    (void)what;
    client_drain_fd(members->client);
    struct client_event *event;
    while ((event = client_take(members->client)) != NULL &&
           (event->kind == CLIENT_EVENT_SUBMITTED || event->kind == CLIENT_EVENT_STREAM_DONE)) {
        if (event->kind == CLIENT_EVENT_SUBMITTED)
            submitter_take(members->submitter, event);
        else if (!refusals_take(members->read_refusals, event) &&
                 !refusals_take(members->submit_refusals, event))
            nearest_take(event);
        client_event_free(members->client, event);
    }
    if (event == NULL) return;
    event_add(members->more, &(struct timeval){0, 0});
    if (tips_take(members->tips, event))
        client_event_free(members->client, event);
    else
        stream_take(event->user, event);
}

bool members_lack_namespace(const struct members *members)
{
    return members->lack_namespace;
}

uint32_t members_refusing(const struct members *members)
{
    return (uint32_t)u64_max(refusals_count(members->read_refusals),
                             refusals_count(members->submit_refusals));
}

bool members_is_up(const struct members *members)
{

    for (const struct members_stream *stream = members->streams; stream != NULL;
         stream = stream->next) {
        if (!is_own(stream) && !stream->follow.is_auxiliary && follower_is_up(stream->follower))
            return true;
    }
    return false;
}

void members_close(struct members *members)
{
    if (members == NULL) return;
    while (members->streams != NULL)
        stream_free(members->streams);
    roster_close(members->primaries);
    roster_close(members->workers);
    for (uint32_t i = 0; i < MEMBERS_OWN_MAX; i++)
        roster_close(members->own_members[i].roster);
    if (members->readable != NULL) event_free(members->readable);
    if (members->more != NULL) event_free(members->more);
    client_close(members->client);
    submitter_free(members->submitter);
    tips_free(members->tips);
    refusals_free(members->read_refusals);
    refusals_free(members->submit_refusals);
    lineage_free(members->own);
    free(members);
}

static bool is_only(const struct config_list *urls, const char *url)
{
    return urls != NULL && urls->count == 1 && strcmp(urls->items[0], url) == 0;
}

const struct config_list *members_named_urls(const struct config_list *urls, bool is_secured)
{
    static const struct config_list none;
    const bool is_default =
        is_only(urls, MEMBERS_DEFAULT_PRIMARY) || is_only(urls, MEMBERS_DEFAULT_WORKER);

    return is_secured && is_default ? &none : urls;
}

static enum status open_rosters(struct members *members,
                                const struct members_options *options,
                                struct error_line *error)
{
    const bool is_secured =
        options->network != NULL && (options->tls || client_access_knows_members(options->access));
    struct roster_options roster = {
        .client = members->client,
        .port = ROSTER_PREBLOCKS,
        .urls = members_named_urls(options->primaries, is_secured),
        .lineage = members->lineage,
        .first = options->network != NULL ? &options->network->first : NULL,
        .tls = options->tls,
        .named_only = options->named_only,
        .adds_first = is_only(options->primaries, MEMBERS_DEFAULT_PRIMARY),
        .skips_handovers = options->skips_handovers,
    };
    struct error_line line;

    if (roster_open(&members->primaries, &roster, &line) != OK)
        return error_line_set(error, ERR_CONFIG, "--export-url: %s", line.text);
    roster.port = ROSTER_TRANSACTIONS;
    roster.urls = members_named_urls(options->workers, is_secured);
    roster.adds_first = is_only(options->workers, MEMBERS_DEFAULT_WORKER);
    if (roster.urls != NULL && roster_open(&members->workers, &roster, &line) != OK)
        return error_line_set(error, ERR_CONFIG, "--transactions-url: %s", line.text);
    return OK;
}

/* Each has a roster to itself, so that its stream never fails over to another node. It follows the committee only for that
 * member's credentials. */
static enum status open_own_members(struct members *members,
                                    const struct members_options *options,
                                    struct error_line *error)
{
    const struct config_list *urls = options->own;
    const bool follows = options->network != NULL && client_access_knows_members(options->access);
    struct error_line line;

    if (urls->count > MEMBERS_OWN_MAX)
        return error_line_set(error, ERR_CONFIG, "--own-node-url: %zu URLs; expected at most %u",
                              urls->count, MEMBERS_OWN_MAX);
    for (size_t i = 0; i < urls->count; i++) {
        struct own_member *own = &members->own_members[i];
        const struct roster_options roster = {.client = members->client,
                                              .port = ROSTER_PREBLOCKS,
                                              .urls = &own->url,
                                              .lineage = follows ? members->lineage : NULL,
                                              .first = follows ? &options->network->first : NULL,
                                              .named_only = true,
                                              .is_uncertified = true};

        own->url = (struct config_list){{urls->items[i]}, 1};
        if (roster_open(&own->roster, &roster, &line) != OK)
            return error_line_set(error, ERR_CONFIG, "--own-node-url: %s", line.text);
    }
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
    enum status status = client_open(&members->client, SUBMITTER_CALLS_MAX);
    if (status != OK) {
        free(members);
        return error_line_set(error, status, "gRPC client: %s", status_text(status));
    }
    client_secure(members->client, options->access);
    if (options->network == NULL) {
        members->own = lineage_new(options->committee);
        lineage_set_namespace(members->own, options->namespace);
    }
    members->lineage = options->network != NULL ? options->network->lineage : members->own;
    client_expect(members->client, lineage_first(members->lineage));
    members->tips = tips_new(base);
    const bool has_own = options->own != NULL && options->own->count > 0;
    status = open_rosters(members, options, error);
    if (status == OK && has_own) status = open_own_members(members, options, error);
    if (status != OK) {
        members_close(members);
        return status;
    }
    members->submitter = submitter_new(base, members, members->lineage, members->workers);
    if (has_own && members->workers != NULL) submitter_prefer_nearest(members->submitter);
    if (options->checks_reading)
        members->read_refusals =
            refusals_new(base, members->primaries, ROSTER_PREBLOCKS, options->access);
    if (options->checks_submitting)
        members->submit_refusals =
            refusals_new(base, members->workers, ROSTER_TRANSACTIONS, options->access);
    members->readable =
        event_new(base, client_fd(members->client), EV_READ | EV_PERSIST, on_readable, members);
    members->more = event_new(base, -1, 0, on_readable, members);
    CHECK(members->readable != NULL && members->more != NULL);
    event_add(members->readable, NULL);
    *ret = members;
    return OK;
}
