#include "sequencer/posting/publish.h"

#include <event2/event.h>
#include <inttypes.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/log.h"

_Static_assert(DAL_SLOT_CAPACITY == TEZOS_SLOT_BYTES, "no capacity is larger");
_Static_assert(DAL_SLOT_CAPACITY_MIN <= TEZOS_SLOT_BYTES_MIN - TEZOS_PAGE_BYTES_MAX, "nor smaller");
_Static_assert(POSTING_FORMAT_LARGE_SLOTS == TEZOS_LARGE_SLOTS_FORMAT,
               "the table knows the kernel");

struct publish {
    struct posting_options options;
    const struct rollup_view *rollup;
    struct post *post;
    struct dal_poster *publisher; /* NULL: another mode, or not one of the publishers */
    uint64_t publisher_settings;  /* their number then */
    uint8_t publisher_format;
    struct tezos_slots publisher_slots;
    struct event *timer;
    struct dal_plan plan; /* under way, and its slots */
    uint8_t slots[DAL_PLAN_MAX][DAL_SLOT_CAPACITY];
    bool publishing;
    struct log_change logged;
    struct log_change lost_logged;
    struct dal_poster_figures slots_before; /* posted under earlier settings */
};

static const struct da_preblock *get_preblock(const void *context, uint64_t index)
{
    const struct publish *publish = context;

    return da_poster_get(post_window(publish->post), index);
}

static bool has_header(const void *context, uint64_t index)
{
    const struct publish *publish = context;

    return da_poster_has_header(post_window(publish->post), index);
}

static bool is_shown(const void *context, uint64_t index, uint32_t place)
{
    const struct publish *publish = context;
    const struct da_preblock *preblock = da_poster_get(post_window(publish->post), index);

    return preblock != NULL &&
           da_poster_is_shown(post_window(publish->post), index, preblock->places[place].page);
}

static struct dal_poster_figures count_slots(const struct publish *publish)
{
    struct dal_poster_figures figures = {0};

    if (publish->publisher != NULL) dal_poster_get_figures(publish->publisher, &figures);
    figures.posted += publish->slots_before.posted;
    figures.again += publish->slots_before.again;
    return figures;
}

/* The rollup's settings say who publishes; each sequencer is the publisher with its number. */
void publish_follow_settings(struct publish *publish)
{
    const struct config_settings *settings = &publish->rollup->state.settings;
    const uint32_t self = publish->options.self;
    const struct tezos_slots *slots = &publish->rollup->slots;
    const bool wanted =
        rollup_view_mode(publish->rollup) == CONFIG_MODE_DAL && self < settings->publishers_count;
    struct dal_poster_options options = {
        .publishers = settings->publishers_count,
        .self = self,
        .source = {.capacity = slots->capacity, .get = get_preblock, .context = publish},
        .lag = (int32_t)slots->lag,
        .is_shown = is_shown,
    };

    if (publish->publisher != NULL &&
        (publish->publisher_settings != settings->number ||
         publish->publisher_format != publish->rollup->state.format ||
         memcmp(&publish->publisher_slots, slots, sizeof *slots) != 0)) {
        publish->slots_before = count_slots(publish);
        dal_poster_free(publish->publisher);
        publish->publisher = NULL;
        publish->plan.count = 0; /* the next publisher must not take over a plan under way */
    }
    if (!wanted || publish->publisher != NULL) return;
    publish->publisher_settings = settings->number;
    publish->publisher_format = publish->rollup->state.format;
    publish->publisher_slots = *slots;
    if (publish->rollup->state.format >= POSTING_FORMAT_BUNDLES)
        options.source.has_header = has_header;
    memcpy(options.source.network.bytes, publish->options.committee->network,
           sizeof options.source.network.bytes);
    for (uint32_t i = 0; i < slots->count; i++)
        options.slots[i / 8] |= (uint8_t)(settings->slots[i / 8] & 1u << i % 8);
    publish->publisher = dal_poster_new(&options);
    log_info("publisher: number %" PRIu32 " of %" PRIu32 " in the rollup's settings", self + 1,
             settings->publishers_count);
    if (publish->options.publishes_through_batcher)
        log_warn("publisher: slots go through the batcher's node, where they delay messages and "
                 "are wasted if another batching key signs them; set --publisher-url to a separate "
                 "rollup node with only the publisher's key (operator.sh run_publisher; "
                 "dsn-rollup: URL/publisher/%" PRIu32 ")",
                 self + 1);
}

void publish_take_slots(struct publish *publish, const struct dal_named *named, size_t count)
{
    const struct rollup_state *state = &publish->rollup->state;
    const struct dal_rollup rollup = {state->level, state->accepted, rollup_state_consumed(state),
                                      named, count};
    const uint64_t wait = u64_minus(publish->rollup->post_at_us, clock_now_us());
    const struct timeval delay = {(time_t)(wait / 1000000), (suseconds_t)(wait % 1000000)};

    dal_poster_head(publish->publisher, &rollup);
    const bool is_lost = dal_poster_inbox_last(publish->publisher) > 0;
    if (log_changed(&publish->lost_logged, is_lost) && is_lost)
        log_warn("publisher: the kernel took neither of two slots with pre-block %" PRIu64
                 ", which now goes through the inbox; check the publisher's key and balance, the "
                 "DAL node, and Tezos' constants (dsn doctor --l1-node-url)",
                 rollup.applied + 1);
    event_add(publish->timer, &delay);
}

static void note_published(struct publish *publish, const char *failure)
{
    publish->publishing = false;
    if (!log_changed(&publish->logged, failure != NULL)) return;
    if (failure != NULL)
        log_warn("publisher: %s; trying again at each level%s", failure,
                 publish->options.publishes_through_batcher
                     ? "; the batcher's node may refuse slots: set --publisher-url"
                     : "");
    else
        log_info("publisher: the rollup node takes slots");
}

static void on_published(void *context, const json_t *json, const char *failure)
{
    struct publish *publish = context;

    (void)json;
    note_published(publish, failure);
    if (failure != NULL || publish->publisher == NULL) return;
    for (uint32_t i = 0; i < publish->plan.count; i++)
        log_debug("publisher: level %" PRId32 ": slot %u with pre-blocks %" PRIu64 " to %" PRIu64,
                  publish->rollup->head_level, publish->plan.slots[i].index,
                  publish->plan.slots[i].slot.first, publish->plan.slots[i].slot.last);
    dal_poster_posted(publish->publisher, &publish->plan);
}

static void on_indexes_set(void *context, const json_t *json, const char *failure)
{
    struct publish *publish = context;

    (void)json;
    if (failure == NULL && !publish->rollup->stopped && publish->plan.count > 0)
        rollup_publish(publish->rollup->client, on_published, publish, publish->slots[0],
                       DAL_SLOT_CAPACITY, publish->publisher_slots.padded, publish->plan.count);
    else
        note_published(publish, failure);
}

static void on_timer(evutil_socket_t fd, short what, void *context)
{
    struct publish *publish = context;
    uint8_t indexes[DAL_PLAN_MAX];

    (void)fd;
    (void)what;
    if (publish->publishing || publish->publisher == NULL ||
        !rollup_view_takes_posts(publish->rollup) || chain_is_held(publish->options.chain))
        return;
    /* At a gap the window is read again and again, and its slots would be paid each time. */
    if (da_poster_is_at_gap(post_window(publish->post))) return;
    dal_poster_plan(publish->publisher, &publish->plan);
    if (publish->plan.inbox_first > 0) {
        da_poster_route(post_window(publish->post), publish->plan.inbox_first,
                        publish->plan.inbox_last);
        post_schedule(publish->post, 0);
    }
    if (publish->plan.count == 0) return;
    for (uint32_t i = 0; i < publish->plan.count; i++) {
        indexes[i] = publish->plan.slots[i].index;
        dal_poster_write(publish->publisher, publish->slots[i], &publish->plan.slots[i].slot);
    }
    publish->publishing = true;
    rollup_set_slots(publish->rollup->client, on_indexes_set, publish, indexes,
                     publish->plan.count);
}

struct publish *publish_open(const struct posting_options *options, struct post *post)
{
    struct publish *publish = calloc(1, sizeof *publish);

    CHECK(publish != NULL);
    publish->options = *options;
    publish->rollup = options->rollup;
    publish->post = post;
    publish->timer = event_new(options->base, -1, 0, on_timer, publish);
    CHECK(publish->timer != NULL);
    return publish;
}

void publish_close(struct publish *publish)
{
    dal_poster_free(publish->publisher);
    event_free(publish->timer);
    free(publish);
}

bool publish_is_active(const struct publish *publish)
{
    return publish->publisher != NULL;
}

void publish_reset(struct publish *publish)
{
    if (publish->publisher != NULL) dal_poster_reset(publish->publisher);
}

uint64_t publish_inbox_last(const struct publish *publish)
{
    return publish->publisher != NULL ? dal_poster_inbox_last(publish->publisher) : 0;
}

enum dal_stage publish_stage(const struct publish *publish, uint64_t index)
{
    return publish->publisher != NULL ? dal_poster_stage(publish->publisher, index) : DAL_OTHERS;
}

void publish_measure(const struct publish *publish, struct posting_figures *figures)
{
    figures->publisher_fails = publish->logged.last != 0;
    figures->slots = count_slots(publish);
}
