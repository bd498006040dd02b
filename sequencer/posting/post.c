#include "sequencer/posting/post.h"

#include <event2/event.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/json_hex.h"
#include "common/log.h"

/* What arrives after this level's time to post goes at once, but together with what comes within so long. */
#define POST_GATHER_US 20000u

/* Levels between two attempts to get certificates that a kernel of posting format 1 can take. */
#define GAP_RETRY_LEVELS 5

/* Wait before asking again for pre-blocks that no member had. */
#define RETRY_US 30000000u

struct post {
    struct posting_options options;
    const struct rollup_view *rollup;
    struct da_poster *poster;
    uint64_t dal_inbox_last;

    struct consensus_stream *stream;
    uint64_t next;     /* index that it gives next */
    char reason[200];  /* why it last ended; "" once pre-blocks come */
    uint64_t lacking;  /* `reason` holds until the rollup has this pre-block */
    uint64_t retry_us; /* it is not opened before */
    int32_t gap_level; /* at which it was last reopened for a missing certificate */

    struct event *timer;
    bool posting;
    struct da_post plan; /* being posted */
    uint64_t posts_failed;
    uint64_t failed_last; /* the last pre-block of the last post that failed */
    struct log_change batcher_logged;

    uint64_t fed; /* mode `reveal`: the pre-block up to which the feeder has pages */
    struct log_change feeder_logged;
};

static enum da_headers headers_route(const struct post *post)
{
    if (post->rollup->state.format < POSTING_FORMAT_BUNDLES) return DA_HEADERS_SEGMENTS;
    if (rollup_view_mode(post->rollup) == CONFIG_MODE_DAL) return DA_HEADERS_IN_SLOTS;
    if (rollup_view_mode(post->rollup) == CONFIG_MODE_INBOX) return DA_HEADERS_BUNDLES;
    return DA_HEADERS_REVEALED;
}

static uint64_t inbox_last(const struct post *post)
{
    const struct config_settings *settings = &post->rollup->state.settings;

    if (rollup_view_mode(post->rollup) == CONFIG_MODE_INBOX) return UINT64_MAX;
    if (settings->mode == CONFIG_MODE_REVEAL) return u64_minus(settings->from, 1);
    return post->dal_inbox_last;
}

void post_set_routes(struct post *post, uint64_t dal_inbox_last)
{
    const bool reveals = post->rollup->state.settings.mode == CONFIG_MODE_REVEAL;

    post->dal_inbox_last = dal_inbox_last;
    da_poster_set_headers(post->poster, headers_route(post));
    da_poster_set_inbox_last(post->poster, inbox_last(post));
    da_poster_set_segments_last(post->poster, reveals ? post->fed : UINT64_MAX);
}

void post_schedule(struct post *post, uint64_t delay_us)
{
    const struct timeval wait = {(time_t)(delay_us / 1000000), (suseconds_t)(delay_us % 1000000)};

    if (!event_pending(post->timer, EV_TIMEOUT, NULL)) event_add(post->timer, &wait);
}

/* One line per message: what it carries and what it is called on L1. */
static void log_message(const struct post *post, const struct da_message *message, const char *id)
{
    if (message->tag != DA_TAG_PAGE)
        log_debug("poster: level %" PRId32 ": %s: segment of pre-blocks %" PRIu64 " to %" PRIu64,
                  post->rollup->head_level, id, message->first, message->index);
    else
        log_debug("poster: level %" PRId32 ": %s: page %" PRIu32 " of pre-block %" PRIu64
                  ", attempt %u",
                  post->rollup->head_level, id, message->page, message->index, message->attempt);
}

static void on_injected(void *context, const json_t *json, const char *failure)
{
    static struct digest ids[DA_POST_MESSAGES_MAX];
    struct post *post = context;

    post->posting = false;
    if (failure == NULL) failure = rollup_read_ids(ids, post->plan.count, json);
    if (log_changed(&post->batcher_logged, failure != NULL)) {
        if (failure != NULL)
            log_warn("poster: %s; trying again at each level", failure);
        else
            log_info("poster: the batcher takes messages");
    }
    if (failure != NULL) {
        post->posts_failed++;
        post->failed_last = 0;
        for (uint32_t i = 0; i < post->plan.count; i++)
            post->failed_last = u64_max(post->failed_last, post->plan.messages[i].index);
        return;
    }
    for (uint32_t i = 0; i < post->plan.count; i++)
        log_message(post, &post->plan.messages[i], json_string_value(json_array_get(json, i)));
    da_poster_posted(post->poster, &post->plan, ids);
}

static void inject(struct post *post)
{
    uint8_t message[INBOX_MESSAGE_BYTES_MAX];

    if (!rollup_view_takes_posts(post->rollup) || chain_is_held(post->options.chain)) return;
    da_poster_set_inbox(post->poster, post->rollup->inbox);
    da_poster_plan(post->poster, &post->plan);
    if (post->plan.count == 0) return;
    json_t *list = json_array();
    for (uint32_t i = 0; i < post->plan.count; i++) {
        size_t len = da_poster_write(post->poster, message, &post->plan.messages[i]);
        json_array_append_new(list, json_hex(message, len));
    }
    post->posting = true;
    rollup_inject(post->rollup->client, on_injected, post, list, post->plan.drop_duplicate);
    json_decref(list);
}

/* Headers follow their pages. */
static void on_fed(void *context, const json_t *json, const char *failure)
{
    struct post *post = context;
    const json_t *last = json_object_get(json, "last");

    post->posting = false;
    if (failure == NULL && !json_is_integer(last)) failure = "not the status of a dsn-feeder";
    if (failure == NULL && !json_is_true(json_object_get(json, "headers")))
        failure = "that feeder serves no headers; upgrade it"; /* the rollup would wait for one */
    if (log_changed(&post->feeder_logged, failure != NULL)) {
        if (failure != NULL)
            log_warn("poster: pages are revealed, and no feeder answers at --publisher-url: %s",
                     failure);
        else
            log_info("poster: the feeder answers");
    }
    if (failure != NULL || post->rollup->stopped) return;
    post->fed = (uint64_t)json_integer_value(last);
    post_set_routes(post, post->dal_inbox_last);
    inject(post);
}

static void on_timer(evutil_socket_t fd, short what, void *context)
{
    struct post *post = context;

    (void)fd;
    (void)what;
    if (post->posting || post->poster == NULL || !post->rollup->has_state) return;
    const uint64_t early = u64_minus(post->rollup->post_at_us, clock_now_us());
    if (early > 0) { /* a new head came meanwhile */
        post_schedule(post, early);
        return;
    }
    if (post->rollup->state.settings.mode == CONFIG_MODE_REVEAL) {
        post->posting = true;
        rollup_get_feeder(post->rollup->client, on_fed, post);
    } else {
        inject(post);
    }
}

/* ---- pre-blocks ------------------------------------------------------------------------------ */

static void on_post_preblock(void *context, struct da_preblock *preblock)
{
    struct post *post = context;

    if (!chain_check_preblock(post->options.chain, preblock)) {
        da_preblock_free(preblock);
        return;
    }
    chain_add(post->options.chain, preblock);
    post->reason[0] = '\0';
    post->next = preblock->header.index + 1;
    da_poster_add(post->poster, preblock);
    if (da_poster_is_full(post->poster)) {
        consensus_close_stream(post->options.consensus, post->stream);
        post->stream = NULL;
    }
    uint64_t now = clock_now_us();
    post_schedule(post, now >= post->rollup->post_at_us ? POST_GATHER_US
                                                        : post->rollup->post_at_us - now);
}

static void on_post_ended(void *context, const struct stream_end *end)
{
    struct post *post = context;

    log_error("consensus: pre-blocks that the rollup needs cannot be had: %s; trying again in %u s",
              end->reason, RETRY_US / 1000000u);
    post->retry_us = clock_now_us() + RETRY_US;
    post->lacking = end->oldest > 0 ? end->oldest - 1 : UINT64_MAX;
    snprintf(post->reason, sizeof post->reason,
             "pre-blocks that the rollup needs cannot be had: %.150s", end->reason);
    consensus_close_stream(post->options.consensus, post->stream);
    post->stream = NULL;
}

/* True when the pre-blocks have to be read again from the rollup's cursor. */
static bool needs_new_stream(struct post *post)
{
    const struct rollup_state *state = &post->rollup->state;
    const uint64_t consumed = rollup_state_consumed(state);

    if (da_poster_is_at_gap(post->poster) &&
        abs(state->level - post->gap_level) >= GAP_RETRY_LEVELS) {
        log_warn("poster: no certificate after pre-block %" PRIu64
                 " fits a segment; asking the next member",
                 state->accepted);
        post->gap_level = state->level;
        consensus_rotate(post->options.consensus);
        return true;
    }
    /* An empty window begins with what the stream gives next: all before it was final once. */
    if (da_poster_next(post->poster) == 0 ? post->stream == NULL || post->next <= consumed + 1
                                          : !da_poster_needs_earlier(post->poster))
        return false;
    log_warn("rollup: state went back to pre-block %" PRIu64
             ", or needs earlier headers; reading again from there",
             consumed);
    return true;
}

bool post_rewind_if_needed(struct post *post)
{
    if (!needs_new_stream(post)) return false;
    da_poster_reset(post->poster);
    consensus_close_stream(post->options.consensus, post->stream);
    post->stream = NULL;
    return true;
}

void post_fill_window(struct post *post)
{
    if (clock_now_us() < post->retry_us) return;
    if (post->stream != NULL || !da_poster_wants_more(post->poster)) return;
    const uint64_t next = da_poster_next(post->poster);
    const struct consensus_follow follow = {
        .from = next != 0 ? next - 1 : rollup_state_consumed(&post->rollup->state),
        .on_preblock = on_post_preblock,
        .on_ended = on_post_ended,
        .context = post,
    };
    post->next = follow.from + 1;
    post->stream = consensus_open_stream(post->options.consensus, &follow);
}

struct post *post_open(const struct posting_options *options)
{
    struct post *post = calloc(1, sizeof *post);

    CHECK(post != NULL);
    post->options = *options;
    post->rollup = options->rollup;
    post->timer = event_new(options->base, -1, 0, on_timer, post);
    CHECK(post->timer != NULL);
    return post;
}

void post_close(struct post *post)
{
    consensus_close_stream(post->options.consensus, post->stream);
    da_poster_free(post->poster);
    event_free(post->timer);
    free(post);
}

void post_start(struct post *post)
{
    struct da_poster_options options = {
        .batching_keys = post->options.batching_keys,
        .sequencers = post->options.sequencers,
        .self = post->options.self,
    };

    memcpy(options.address, post->rollup->address, sizeof options.address);
    post->poster = da_poster_new(&options);
}

struct da_poster *post_window(const struct post *post)
{
    return post->poster;
}

/* Another sequencer may have posted the pruned pre-blocks, and on an idle network no new one comes to clear the reason. */
const char *post_blocked(const struct post *post)
{
    const bool is_needed = rollup_state_consumed(&post->rollup->state) < post->lacking;

    return post->reason[0] != '\0' && is_needed ? post->reason : NULL;
}

/* The rollup may have got the messages all the same, and on an idle network no new post comes to clear the failure. */
static bool batcher_fails(const struct post *post)
{
    return post->batcher_logged.last != 0 &&
           rollup_state_consumed(&post->rollup->state) < post->failed_last;
}

void post_measure(const struct post *post, struct posting_figures *figures)
{
    figures->blocked = post_blocked(post);
    figures->batcher_fails = batcher_fails(post);
    figures->feeder_fails = post->feeder_logged.last != 0;
    figures->posts_failed = post->posts_failed;
    figures->fed = post->fed;
    if (post->poster != NULL) da_poster_figures(post->poster, &figures->poster);
}
