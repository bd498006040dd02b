#include "clients/grpc/follower.h"

#include <stdlib.h>

#include "clients/grpc/client.h"
#include "common/clock.h"

struct follower {
    struct follower_options options; /* `stream.from` advances with passed and skipped items */
    struct client_export *export;    /* NULL once it has ended */
    struct certified *certified;     /* NULL without a committee */
    struct client_event *held[CLIENT_EXPORT_AHEAD]; /* sub-DAGs that are not verified yet */
    uint32_t held_count;
    struct client_event *end; /* EXPORT_DONE. It frees the export, so it must outlive `held`. */
    uint64_t silent_since_us;
    uint64_t up_since_us;
    uint64_t timestamp_ms; /* of the last item that was delivered */
    struct digest digest;  /* of follower_last; zero: unknown */
    uint64_t replaced; /* a bit for each server that says that the chain ends at follower_last */
    uint32_t server;
    uint32_t fresh_starts; /* see drops_buffered */
    bool is_up;
    bool is_leaving; /* the follower has cancelled the call */
    bool was_wrong;  /* and has already reported its server */
    bool is_paused;
    bool is_stopping;
    bool has_reported_retired;
};

uint64_t follower_last(const struct follower *follower)
{
    if (follower->certified == NULL) return follower->options.stream.from;
    return certified_last(follower->certified);
}

uint64_t follower_taken(const struct follower *follower)
{
    if (follower->certified == NULL) return follower->options.stream.from;
    return certified_taken(follower->certified);
}

const char *follower_url(const struct follower *follower)
{
    return roster_url(follower->options.roster, follower->server);
}

bool follower_is_up(const struct follower *follower)
{
    return follower->is_up;
}

bool follower_has_backlog(const struct follower *follower)
{
    return follower->held_count > 0 ||
           (follower->certified != NULL && certified_has_next(follower->certified));
}

bool follower_awaits_handover(const struct follower *follower)
{
    return follower->certified != NULL && certified_awaits_handover(follower->certified);
}

bool follower_is_stopped(const struct follower *follower)
{
    return follower->is_stopping && follower->export == NULL;
}

static void notify(const struct follower *follower, uint32_t server, struct follower_notice notice)
{
    notice.server = server;
    notice.url = roster_url(follower->options.roster, server);
    if (!follower->is_stopping)
        follower->options.on_notice(follower->options.stream.context, &notice);
}

/* ---- changing the server --------------------------------------------------------------------- */

static void steer(struct follower *follower)
{
    if (follower->export != NULL)
        roster_steer(follower->options.roster, follower->export, follower_last(follower));
}

/* Buffered items may be forged, so they are dropped with their server. The exception is a part of an ended epoch, because
 * no server may have all of it. If that part is forged, an honest server gets the blame. So after such a failure each
 * server gets one turn from the start. */
static bool drops_buffered(struct follower *follower)
{
    if (follower->certified == NULL || follower->options.is_audit) return false;
    if (!follower_awaits_handover(follower)) return true;
    if (follower->fresh_starts == 0) return false;
    follower->fresh_starts--;
    return true;
}

static void change_server(struct follower *follower, bool drops)
{
    if (drops) certified_restart(follower->certified);
    if (follower->export != NULL)
        client_export_next_channel(follower->export, follower_taken(follower));
}

uint64_t follower_tick(struct follower *follower, uint64_t now_us)
{
    const bool is_single = roster_count(follower->options.roster) < 2;
    const bool is_long = follower->options.has_slow_link || is_single;
    /* A new call to the same server would only restart the transfer of a large pre-block. */
    const bool stays = is_single && follower->is_up && !follower->options.reconnects_single;
    const uint64_t limit_us = is_long ? FOLLOWER_LONG_SILENCE_US : FOLLOWER_SILENCE_US;

    steer(follower); /* others may have added handovers to the lineage */
    if (stays || follower->export == NULL || follower->is_paused || follower_has_backlog(follower))
        follower->silent_since_us = now_us;
    if (now_us >= follower->silent_since_us + limit_us) {
        follower->silent_since_us = now_us;
        follower->is_leaving = true;
        change_server(follower, drops_buffered(follower));
        notify(follower, follower->server, (struct follower_notice){.kind = FOLLOWER_SILENT});
    }
    return u64_min(follower->silent_since_us + limit_us, now_us + FOLLOWER_SILENCE_US);
}

static bool is_replaced(struct follower *follower, const struct client_event *event)
{
    CHECK(event->channel < 64);
    if (strcmp(event->text, ANSWER_REPLACED) != 0 || follower_has_backlog(follower) ||
        follower_taken(follower) > follower_last(follower))
        return false;
    follower->replaced |= UINT64_C(1) << event->channel;
    return roster_are_believed(follower->options.roster, follower->replaced);
}

static void take_down(struct follower *follower, const struct client_event *event)
{
    const bool is_expected =
        follower->is_leaving && (follower->was_wrong || event->code == CLIENT_CANCELLED);

    follower->is_leaving = follower->was_wrong = false;
    (void)roster_hear(follower->options.roster);
    roster_ask(follower->options.roster, ROSTER_ASK_US);
    steer(follower);
    if (is_expected) return;
    follower->is_up = false;
    if (!follower_has_backlog(follower) && follower_taken(follower) > follower_last(follower) &&
        drops_buffered(follower))
        change_server(follower, true);
    notify(follower, event->channel,
           (struct follower_notice){.kind = FOLLOWER_LOST,
                                    .code = event->code,
                                    .text = event->text,
                                    .is_replaced = is_replaced(follower, event)});
}

/* ---- items ----------------------------------------------------------------------------------- */

/* Only a page that adds a handover ends the silence. After a wrong one, the server's next item fails its check. */
static void take_page(struct follower *follower, struct client_event *event, uint64_t now_us)
{
    struct lineage *lineage = follower->options.stream.lineage;
    const struct committee *before = lineage_newest(lineage);

    (void)verify_learn(lineage, event->subdag);
    if (lineage_newest(lineage) != before) follower->silent_since_us = now_us;
    client_event_free(follower->options.client, event);
    steer(follower);
}

void follower_take(struct follower *follower, struct client_event *event, uint64_t now_us)
{
    if (event->kind == CLIENT_EVENT_SUBDAG && event->id == 0) {
        take_page(follower, event, now_us);
        return;
    }
    if (event->kind != CLIENT_EVENT_EXPORT_UP) follower->silent_since_us = now_us;
    if (event->kind == CLIENT_EVENT_SUBDAG) {
        CHECK(follower->certified != NULL);
        CHECK(follower->held_count < CLIENT_EXPORT_AHEAD);
        follower->held[follower->held_count++] = event;
    } else if (event->kind == CLIENT_EVENT_EXPORT_DONE) {
        follower->export = NULL;
        follower->is_up = follower->is_leaving = follower->was_wrong = false;
        follower->end = event;
    } else if (event->kind == CLIENT_EVENT_EXPORT_DOWN) {
        take_down(follower, event);
        client_event_free(follower->options.client, event); /* lets the export reconnect */
    } else {
        CHECK(event->kind == CLIENT_EVENT_EXPORT_UP);
        follower->is_up = true;
        follower->up_since_us = now_us;
        follower->server = event->channel;
        client_event_free(follower->options.client, event);
    }
}

/* A server need not send a header. */
static bool read_header(struct preblock *ret_header, const struct client_event *event)
{
    struct subdag subdag;

    if (subdag_open(&subdag, event->subdag) != OK) return false;
    struct reader reader = reader_make(subdag.preblock_header.data, subdag.preblock_header.len);
    preblock_decode(ret_header, &reader);
    return reader_done(&reader);
}

bool follower_is_continued_by(const struct follower *follower, const struct client_event *event)
{
    struct preblock header;

    return digest_is_zero(&follower->digest) || event->id != follower_last(follower) + 1 ||
           !read_header(&header, event) || digest_equal(&header.previous, &follower->digest);
}

static void move_past(struct follower *follower, uint64_t index)
{
    follower->digest = (struct digest){{0}};
    follower->replaced = 0;
    follower->options.stream.from = index;
    if (follower->certified != NULL) certified_skip(follower->certified, index);
}

void follower_pass(struct follower *follower, struct client_event *event, uint64_t now_us)
{
    struct lineage *lineage = follower->options.stream.lineage;
    struct preblock header;

    follower->silent_since_us = now_us;
    if (lineage != NULL) (void)verify_learn(lineage, event->subdag); /* handovers come only once */
    move_past(follower, event->id);
    if (read_header(&header, event)) preblock_digest(&follower->digest, &header);
    client_event_free(follower->options.client, event);
}

static void leave_wrong_server(struct follower *follower)
{
    if (follower->options.is_audit) {
        follower_stop(follower);
        return;
    }
    if (follower_awaits_handover(follower))
        follower->fresh_starts = roster_count(follower->options.roster);
    follower->is_up = false;
    follower->is_leaving = follower->was_wrong = follower->export != NULL;
    change_server(follower, true);
}

static bool deliver(void *context, const struct verify_item *item, struct bytes subdag)
{
    struct follower *follower = context;

    follower->timestamp_ms = item->preblock.timestamp;
    if (!follower->options.stream.on_item(follower->options.stream.context, item, subdag))
        return false;
    follower->digest = item->digest;
    follower->replaced = 0;
    return true;
}

/* Only when all that the server sent is delivered, so that a reader advances on any link. */
static void leave_late_server(struct follower *follower, uint32_t server, uint64_t now_us)
{
    struct roster *roster = follower->options.roster;

    if (!roster_record(roster, server)->is_elected || roster_count(roster) < 2 ||
        now_us < follower->up_since_us + FOLLOWER_SILENCE_US || follower->options.is_audit ||
        follower_taken(follower) > follower_last(follower))
        return;
    const bool is_late = clock_wall_ms() > follower->timestamp_ms + FOLLOWER_LATE_MS;
    if (!is_late && !roster_is_reserve(roster, server)) return;
    follower->up_since_us = now_us;
    follower->is_leaving = follower->export != NULL;
    change_server(follower, false);
    if (is_late)
        notify(follower, server,
               (struct follower_notice){.kind = FOLLOWER_LATE, .index = follower_last(follower)});
}

/* Delivers the next item that a certificate covers, or else verifies the next that came. */
static void step_backlog(struct follower *follower, uint64_t now_us)
{
    char text[VERIFY_TEXT_BYTES];
    uint64_t index = follower_last(follower) + 1;
    uint32_t server = follower->server;
    bool is_other_chain = false;
    enum status status;

    if (certified_has_next(follower->certified)) {
        status = certified_step(follower->certified, text);
    } else {
        struct client_event *event = follower->held[0];

        follower->held_count--;
        for (uint32_t i = 0; i < follower->held_count; i++)
            follower->held[i] = follower->held[i + 1];
        index = event->id;
        server = event->channel;
        status = certified_take(follower->certified, text, index, event->subdag);
        is_other_chain = status != OK && !follower_is_continued_by(follower, event);
        client_event_free(follower->options.client, event);
    }
    steer(follower);
    if (follower_awaits_handover(follower) && !follower->has_reported_retired) {
        follower->has_reported_retired = true;
        notify(follower, server,
               (struct follower_notice){.kind = FOLLOWER_RETIRED, .index = index});
    }
    if (status == OK) {
        leave_late_server(follower, server, now_us);
        return;
    }
    notify(follower, server,
           (struct follower_notice){.kind = FOLLOWER_WRONG,
                                    .index = index,
                                    .text = text,
                                    .is_other_chain = is_other_chain});
    leave_wrong_server(follower);
}

bool follower_step(struct follower *follower, uint64_t now_us)
{
    struct client_event *end = follower->end;

    if (follower->is_stopping) return false;
    if (follower_has_backlog(follower)) {
        if (follower->is_paused) return false;
        follower->silent_since_us = now_us;
        step_backlog(follower, now_us);
        return true;
    }
    if (end == NULL) return false;
    follower->end = NULL;
    notify(follower, end->channel,
           (struct follower_notice){.kind = FOLLOWER_ENDED,
                                    .code = end->code,
                                    .text = end->text,
                                    .oldest = end->oldest_id,
                                    .is_pruned_by_all = end->is_pruned_by_all});
    client_event_free(follower->options.client, end);
    return true;
}

/* ---- life ------------------------------------------------------------------------------------ */

static void open_export(struct follower *follower)
{
    const struct follower_options *options = &follower->options;

    CHECK(follower->export == NULL);
    follower->export = roster_follow(options->roster, options->stream.from, options->first_server,
                                     options->stream.context);
}

struct follower *follower_open(const struct follower_options *options, uint64_t now_us)
{
    struct follower *follower = malloc(sizeof *follower);

    CHECK(follower != NULL);
    *follower =
        (struct follower){.options = *options, .silent_since_us = now_us, .up_since_us = now_us};
    if (options->stream.previous != NULL) follower->digest = *options->stream.previous;
    follower->options.stream.is_stepped = true;
    follower->options.stream.timeout_ms = options->is_audit ? 0 : CERTIFIED_TIMEOUT_MS;
    if (options->stream.committee != NULL) {
        struct certified_options stream = follower->options.stream;

        stream.on_item = deliver;
        stream.context = follower;
        follower->certified = certified_open(&stream);
        certified_distrust_retired(follower->certified, !options->trusts_retired);
    }
    open_export(follower);
    return follower;
}

void follower_trust_retired(struct follower *follower)
{
    certified_distrust_retired(follower->certified, false);
}

void follower_pause(struct follower *follower, bool pause)
{
    follower->is_paused = pause;
}

void follower_skip(struct follower *follower, uint64_t from)
{
    move_past(follower, from);
    open_export(follower);
}

void follower_stop(struct follower *follower)
{
    follower->is_stopping = true;
    client_export_close(follower->export);
}

void follower_close(struct follower *follower)
{
    if (follower == NULL) return;
    for (uint32_t i = 0; i < follower->held_count; i++)
        client_event_free(follower->options.client, follower->held[i]);
    client_event_free(follower->options.client, follower->end);
    certified_close(follower->certified);
    free(follower);
}
