/* Pre-blocks into the window, and out of it into the inbox. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/format/format.h"
#include "sequencer/internal.h"
#include "sequencer/plan/da_bundle.h"

/* What arrives after this level's time to post goes at once, but together with what comes within so long. */
#define POST_GATHER_US 20000u

/* Levels between two attempts to get certificates that a kernel of posting format 1 can take. */
#define GAP_RETRY_LEVELS 5

static enum da_headers headers_route(const struct sequencer *sequencer)
{
    if (sequencer->state.format < POSTING_FORMAT_BUNDLES) return DA_HEADERS_SEGMENTS;
    if (sequencer->state.settings.mode == CONFIG_MODE_DAL) return DA_HEADERS_IN_SLOTS;
    if (sequencer->state.settings.mode == CONFIG_MODE_INBOX) return DA_HEADERS_BUNDLES;
    return sequencer->feeder_has_headers ? DA_HEADERS_REVEALED : DA_HEADERS_SEGMENTS;
}

void sequencer_set_routes(struct sequencer *sequencer)
{
    const bool reveals = sequencer->state.settings.mode == CONFIG_MODE_REVEAL;

    da_poster_set_headers(sequencer->poster, headers_route(sequencer));
    da_poster_set_inbox_last(sequencer->poster, sequencer_inbox_last(sequencer));
    da_poster_set_segments_last(sequencer->poster, reveals ? sequencer->fed : UINT64_MAX);
}

void sequencer_schedule_post(struct sequencer *sequencer, uint64_t delay_us)
{
    const struct timeval wait = {(time_t)(delay_us / 1000000), (suseconds_t)(delay_us % 1000000)};

    if (!event_pending(sequencer->post_timer, EV_TIMEOUT, NULL))
        event_add(sequencer->post_timer, &wait);
}

/* One line per message: what it carries and what it is called on L1. */
static void log_message(const struct sequencer *sequencer,
                        const struct da_message *message,
                        const char *id)
{
    if (message->tag != DA_TAG_PAGE)
        log_debug("poster: level %" PRId32 ": %s: segment of pre-blocks %" PRIu64 " to %" PRIu64,
                  sequencer->head_level, id, message->first, message->index);
    else
        log_debug("poster: level %" PRId32 ": %s: page %" PRIu32 " of pre-block %" PRIu64
                  ", attempt %u",
                  sequencer->head_level, id, message->page, message->index, message->attempt);
}

static void on_injected(void *context, const json_t *json, const char *failure)
{
    static struct digest ids[DA_POST_MESSAGES_MAX];
    struct sequencer *sequencer = context;

    sequencer->posting = false;
    if (failure == NULL) failure = rollup_read_ids(ids, sequencer->post.count, json);
    if (log_changed(&sequencer->post_logged, failure != NULL)) {
        if (failure != NULL)
            log_warn("poster: %s; trying again at each level", failure);
        else
            log_info("poster: the batcher takes messages");
    }
    if (failure != NULL) {
        sequencer->posts_failed++;
        return;
    }
    for (uint32_t i = 0; i < sequencer->post.count; i++)
        log_message(sequencer, &sequencer->post.messages[i],
                    json_string_value(json_array_get(json, i)));
    da_poster_posted(sequencer->poster, &sequencer->post, ids);
}

static void post(struct sequencer *sequencer)
{
    uint8_t message[INBOX_MESSAGE_BYTES_MAX];
    char hex[2 * INBOX_MESSAGE_BYTES_MAX + 1];

    if (sequencer_is_behind(sequencer)) return;
    da_poster_plan(sequencer->poster, &sequencer->post);
    if (sequencer->post.count == 0) return;
    json_t *list = json_array();
    for (uint32_t i = 0; i < sequencer->post.count; i++) {
        size_t len = da_poster_write(sequencer->poster, message, &sequencer->post.messages[i]);
        hex_encode(hex, message, len);
        json_array_append_new(list, json_stringn(hex, 2 * len));
    }
    sequencer->posting = true;
    rollup_inject(sequencer->rollup, on_injected, sequencer, list, sequencer->post.drop_duplicate);
    json_decref(list);
}

/* Headers follow their pages. */
static void on_fed(void *context, const json_t *json, const char *failure)
{
    struct sequencer *sequencer = context;
    const json_t *last = json_object_get(json, "last");

    sequencer->posting = false;
    if (failure == NULL && !json_is_integer(last)) failure = "not the status of a dsn-feeder";
    if (log_changed(&sequencer->publish_logged, failure != NULL)) {
        if (failure != NULL)
            log_warn("poster: pages are revealed, and no feeder answers at --publisher-url: %s",
                     failure);
        else
            log_info("poster: the feeder answers");
    }
    if (failure != NULL || sequencer->stopped) return;
    sequencer->fed = (uint64_t)json_integer_value(last);
    sequencer->feeder_has_headers = json_is_true(json_object_get(json, "headers"));
    sequencer_set_routes(sequencer);
    post(sequencer);
}

void sequencer_on_post_timer(evutil_socket_t fd, short what, void *context)
{
    struct sequencer *sequencer = context;

    (void)fd;
    (void)what;
    if (sequencer->posting || sequencer->poster == NULL || !sequencer->has_state) return;
    const uint64_t early = u64_minus(sequencer->post_at_us, clock_now_us());
    if (early > 0) { /* a new head came meanwhile */
        sequencer_schedule_post(sequencer, early);
        return;
    }
    if (sequencer->state.settings.mode == CONFIG_MODE_REVEAL) {
        sequencer->posting = true;
        rollup_get_feeder(sequencer->rollup, on_fed, sequencer);
    } else {
        post(sequencer);
    }
}

/* ---- pre-blocks ------------------------------------------------------------------------------ */

void sequencer_remember(struct sequencer *sequencer, const struct da_preblock *preblock)
{
    uint64_t index = preblock->header.index;
    struct own_digest *own = &sequencer->digests[index % DIGESTS_KEPT];

    if (own->index == index && !digest_equal(&own->digest, &preblock->digest))
        sequencer_alarm(sequencer, "two certified pre-blocks of one index");
    *own = (struct own_digest){index, preblock->digest, preblock->header.bytes};
    admission_note_preblock(sequencer->admission, &preblock->header);
    if (index <= sequencer->tip) return;
    sequencer->tip = index;
    sequencer->epoch = preblock->header.epoch + preblock_is_handover(&preblock->header);
    sequencer->seen_count++;
    uint64_t bytes = PREBLOCK_HEADER_BYTES + preblock->memory_len + 35u * preblock->pages_count;
    if (sequencer->state.format >= POSTING_FORMAT_BUNDLES)
        bytes = da_record_bytes(NULL, preblock, preblock->header.batches > 0);
    sequencer->seen_bytes += bytes;
    uint64_t now = clock_now_us();
    double gap = (double)(now - sequencer->rate_us) / 1e6;
    double keep = gap < RATE_SECONDS ? 1.0 - gap / RATE_SECONDS : 0.0;
    sequencer->rate = sequencer->rate * keep + (double)bytes / RATE_SECONDS;
    sequencer->rate_us = now;
}

/* The first pre-block of a stream must follow what the rollup has. */
bool sequencer_check_first(struct sequencer *sequencer, const struct da_preblock *preblock)
{
    const struct rollup_state *state = &sequencer->state;
    uint64_t before = preblock->header.index - 1;
    const struct digest *expected = NULL;

    if (before == 0) {
        expected = &sequencer->options.committee->digest;
    } else if (state->installed && state->applied == before) {
        expected = &state->applied_digest;
    } else if (state->installed && state->accepted == before) {
        expected = &state->accepted_digest;
    }
    if (expected == NULL || digest_equal(expected, &preblock->header.previous)) return true;
    sequencer_alarm(sequencer, "the rollup has applied a history that consensus did not certify");
    return false;
}

static void on_post_preblock(void *context, struct da_preblock *preblock)
{
    struct sequencer *sequencer = context;

    if (!sequencer_check_first(sequencer, preblock)) {
        da_preblock_free(preblock);
        return;
    }
    sequencer_remember(sequencer, preblock);
    sequencer->post_reason[0] = '\0';
    sequencer->post_next = preblock->header.index + 1;
    da_poster_add(sequencer->poster, preblock);
    if (da_poster_is_full(sequencer->poster)) {
        consensus_close_stream(sequencer->options.consensus, sequencer->post_stream);
        sequencer->post_stream = NULL;
    }
    uint64_t now = clock_now_us();
    sequencer_schedule_post(sequencer, now >= sequencer->post_at_us ? POST_GATHER_US
                                                                    : sequencer->post_at_us - now);
}

static void on_post_ended(void *context, const char *reason, uint64_t oldest)
{
    struct sequencer *sequencer = context;

    (void)oldest;
    log_error("consensus: pre-blocks that the rollup needs cannot be had: %s; trying again in %u s",
              reason, RETRY_US / 1000000u);
    sequencer->post_retry_us = clock_now_us() + RETRY_US;
    snprintf(sequencer->post_reason, sizeof sequencer->post_reason,
             "pre-blocks that the rollup needs cannot be had: %.150s", reason);
    consensus_close_stream(sequencer->options.consensus, sequencer->post_stream);
    sequencer->post_stream = NULL;
}

/* True when the pre-blocks have to be read again from the rollup's cursor. */
static bool needs_new_stream(struct sequencer *sequencer)
{
    const struct rollup_state *state = &sequencer->state;

    if (da_poster_is_at_gap(sequencer->poster) &&
        abs(state->level - sequencer->gap_level) >= GAP_RETRY_LEVELS) {
        log_warn("poster: no certificate after pre-block %" PRIu64
                 " fits a segment; asking the next member",
                 state->accepted);
        sequencer->gap_level = state->level;
        consensus_rotate(sequencer->options.consensus);
        return true;
    }
    /* An empty window begins with what the stream gives next: all before it was final once. */
    if (da_poster_next(sequencer->poster) == 0
            ? sequencer->post_stream == NULL || sequencer->post_next <= state->applied + 1
            : !da_poster_needs_earlier(sequencer->poster))
        return false;
    log_warn("rollup: state went back to pre-block %" PRIu64
             ", or needs earlier headers; reading again from there",
             state->applied);
    return true;
}

void sequencer_keep_posting(struct sequencer *sequencer)
{
    if (needs_new_stream(sequencer)) {
        da_poster_reset(sequencer->poster);
        if (sequencer->publisher != NULL) dal_poster_reset(sequencer->publisher);
        consensus_close_stream(sequencer->options.consensus, sequencer->post_stream);
        sequencer->post_stream = NULL;
    }
    if (clock_now_us() < sequencer->post_retry_us) return;
    if (sequencer->post_stream != NULL || !da_poster_wants_more(sequencer->poster)) return;
    const uint64_t next = da_poster_next(sequencer->poster);
    const struct consensus_follow follow = {
        .from = next != 0 ? next - 1 : sequencer->state.applied,
        .on_preblock = on_post_preblock,
        .on_ended = on_post_ended,
        .context = sequencer,
    };
    sequencer->post_next = follow.from + 1;
    sequencer->post_stream = consensus_open_stream(sequencer->options.consensus, &follow);
}
