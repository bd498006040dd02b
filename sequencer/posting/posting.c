#include "sequencer/posting/posting.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "sequencer/posting/ways.h"

/* Pre-blocks whose pages are read at one head, and messages asked for. */
#define WANTED_MAX 512u
#define LATE_MAX   512u

/* Of a list of the kernel. */
#define SLOTS_BYTES_MAX 2048u

struct posting {
    struct posting_options options;
    const struct rollup_view *rollup;
    struct post *post;
    struct publish *publish;
    struct ways ways;
    uint32_t reads; /* requests in progress for this head */
};

struct page_read {
    struct posting *posting;
    uint64_t index;
};

struct status_read {
    struct posting *posting;
    struct da_message message;
};

static void head_read_done(struct posting *posting)
{
    if (posting->rollup->stopped) return;
    post_schedule(posting->post, u64_minus(posting->rollup->post_at_us, clock_now_us()));
    posting->options.on_read(posting->options.context);
}

static void on_message_status(void *context, const json_t *json, const char *failure)
{
    static const enum da_status statuses[] = {
        [ROLLUP_MESSAGE_UNKNOWN] = DA_STATUS_UNKNOWN,
        [ROLLUP_MESSAGE_QUEUED] = DA_STATUS_QUEUED,
        [ROLLUP_MESSAGE_INJECTED] = DA_STATUS_INJECTED,
        [ROLLUP_MESSAGE_INCLUDED] = DA_STATUS_INCLUDED,
    };
    struct status_read *read = context;
    struct posting *posting = read->posting;
    enum rollup_message_state state;
    int32_t level;

    if (failure == NULL && rollup_read_message(&state, &level, json))
        da_poster_status(post_window(posting->post), &read->message, statuses[state], level);
    free(read);
    if (--posting->reads == 0) head_read_done(posting);
}

static void ask_late(struct posting *posting)
{
    static struct da_message messages[LATE_MAX];
    static struct digest ids[LATE_MAX];
    uint32_t count = da_poster_late(post_window(posting->post), messages, ids, LATE_MAX);

    if (count == 0 || posting->rollup->stopped) {
        head_read_done(posting);
        return;
    }
    posting->reads = count;
    for (uint32_t i = 0; i < count; i++) {
        struct status_read *read = malloc(sizeof *read);
        char id[BASE58_TEXT_MAX];
        CHECK(read != NULL);
        *read = (struct status_read){posting, messages[i]};
        base58_encode(id, BASE58_MESSAGE, ids[i].bytes);
        rollup_get_message(posting->rollup->client, on_message_status, read, id);
    }
}

static void on_list(void *context, const json_t *json, const char *failure)
{
    struct posting *posting = context;
    struct dal_named named[DAL_NAMED_MAX];
    uint8_t data[SLOTS_BYTES_MAX];
    size_t len = 0;

    if (posting->rollup->stopped) return;
    /* Not there before the first slot. What cannot be read now is read at the next head. */
    if (failure == NULL && (json_is_null(json) || rollup_read_hex(data, &len, sizeof data, json)))
        publish_take_slots(posting->publish, named,
                           dal_named_read(named, (struct bytes){data, len}));
    ask_late(posting);
}

static void read_slots(struct posting *posting)
{
    char path[ROLLUP_PATH_BYTES];

    publish_follow_settings(posting->publish);
    post_set_routes(posting->post, publish_inbox_last(posting->publish));
    if (!publish_is_active(posting->publish) || posting->rollup->stopped) {
        ask_late(posting);
        return;
    }
    snprintf(path, sizeof path, "%s/slots/%" PRIu32, posting->rollup->prefix,
             posting->options.self);
    rollup_get_value(posting->rollup->client, on_list, posting, posting->rollup->state.hash, path);
}

static void on_pages(void *context, const json_t *json, const char *failure)
{
    static struct digest digests[4096];
    struct page_read *read = context;
    struct posting *posting = read->posting;

    if (failure == NULL) {
        uint32_t count = rollup_read_digests(digests, sizeof digests / sizeof digests[0], json);
        da_poster_shown(post_window(posting->post), read->index, digests, count);
    }
    free(read);
    if (--posting->reads == 0) read_slots(posting);
}

void posting_read_progress(struct posting *posting)
{
    uint64_t wanted[WANTED_MAX];
    uint32_t count = da_poster_wanted(post_window(posting->post), wanted, WANTED_MAX);

    posting->reads = count;
    if (count == 0) {
        read_slots(posting);
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct page_read *read = malloc(sizeof *read);
        char path[ROLLUP_PATH_BYTES];
        CHECK(read != NULL);
        *read = (struct page_read){posting, wanted[i]};
        snprintf(path, sizeof path, "%s/pages/%" PRIu64, posting->rollup->prefix, wanted[i]);
        rollup_get_subkeys(posting->rollup->client, on_pages, read, posting->rollup->state.hash,
                           path);
    }
}

void posting_take_head(struct posting *posting, const json_t *certified)
{
    const struct rollup_state *state = &posting->rollup->state;
    const struct da_head head = {state->level, state->accepted, rollup_state_consumed(state),
                                 state->finalized};
    struct da_poster *window = post_window(posting->post);

    if (certified != NULL) {
        size_t count;
        uint64_t *indexes = rollup_read_numbers(&count, certified);
        da_poster_unconnected(window, indexes, count);
        free(indexes);
    }
    ways_count(&posting->ways);
    da_poster_head(window, &head);
    post_set_routes(posting->post, publish_inbox_last(posting->publish));
    if (post_rewind_if_needed(posting->post)) publish_reset(posting->publish);
    post_fill_window(posting->post);
}

struct posting *posting_open(const struct posting_options *options)
{
    struct posting *posting = calloc(1, sizeof *posting);

    CHECK(posting != NULL);
    posting->options = *options;
    posting->rollup = options->rollup;
    posting->post = post_open(options);
    posting->publish = publish_open(options, posting->post);
    posting->ways = (struct ways){.rollup = options->rollup,
                                  .chain = options->chain,
                                  .post = posting->post,
                                  .publish = posting->publish};
    return posting;
}

void posting_close(struct posting *posting)
{
    publish_close(posting->publish);
    post_close(posting->post);
    free(posting);
}

void posting_start(struct posting *posting)
{
    post_start(posting->post);
}

const char *posting_blocked(const struct posting *posting)
{
    return post_blocked(posting->post);
}

struct posting_figures posting_figures(const struct posting *posting)
{
    return ways_figures(&posting->ways);
}
