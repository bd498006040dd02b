/* Slots of the data availability layer, in mode `dal`: what of them the kernel knows, and new ones. */
#include <inttypes.h>
#include <stdio.h>

#include "common/clock.h"
#include "common/format/format.h"
#include "sequencer/internal.h"

/* Of a list of the kernel. */
#define SLOTS_BYTES_MAX 2048u

static const struct da_preblock *get_preblock(const void *context, uint64_t index)
{
    const struct sequencer *sequencer = context;

    return da_poster_get(sequencer->poster, index);
}

static bool has_header(const void *context, uint64_t index)
{
    const struct sequencer *sequencer = context;

    return da_poster_has_header(sequencer->poster, index);
}

static bool is_shown(const void *context, uint64_t index, uint32_t place)
{
    const struct sequencer *sequencer = context;
    const struct da_preblock *preblock = da_poster_get(sequencer->poster, index);

    return preblock != NULL &&
           da_poster_is_shown(sequencer->poster, index, preblock->places[place].page);
}

struct dal_poster_figures sequencer_slots(const struct sequencer *sequencer)
{
    struct dal_poster_figures figures = {0};

    if (sequencer->publisher != NULL) dal_poster_get_figures(sequencer->publisher, &figures);
    figures.posted += sequencer->slots_before.posted;
    figures.again += sequencer->slots_before.again;
    return figures;
}

static bool publishes_through_batcher(const struct sequencer_options *options)
{
    return options->publisher_path[0] == '\0' &&
           strcmp(address_path(&options->publisher), address_path(&options->batcher)) == 0 &&
           options->publisher.port == options->batcher.port &&
           strcmp(options->publisher.host, options->batcher.host) == 0;
}

/* The rollup's settings say who publishes; each sequencer is the publisher with its number. */
static void keep_publisher(struct sequencer *sequencer)
{
    const struct config_settings *settings = &sequencer->state.settings;
    const uint32_t self = sequencer->options.self;
    const bool wanted = settings->mode == CONFIG_MODE_DAL && self < settings->publishers_count;
    struct dal_poster_options options = {
        .publishers = settings->publishers_count,
        .self = self,
        .source = {.get = get_preblock, .context = sequencer},
        .is_shown = is_shown,
    };

    if (sequencer->publisher != NULL && (sequencer->publisher_settings != settings->number ||
                                         sequencer->publisher_format != sequencer->state.format)) {
        sequencer->slots_before = sequencer_slots(sequencer);
        dal_poster_free(sequencer->publisher);
        sequencer->publisher = NULL;
        sequencer->plan.count = 0; /* the next publisher must not take over a plan under way */
    }
    if (!wanted || sequencer->publisher != NULL) return;
    sequencer->publisher_settings = settings->number;
    sequencer->publisher_format = sequencer->state.format;
    if (sequencer->state.format >= POSTING_FORMAT_BUNDLES) options.source.has_header = has_header;
    memcpy(options.source.network.bytes, sequencer->options.committee->network,
           sizeof options.source.network.bytes);
    memcpy(options.slots, settings->slots, sizeof options.slots);
    sequencer->publisher = dal_poster_new(&options);
    log_info("publisher: number %" PRIu32 " of %" PRIu32 " in the rollup's settings", self + 1,
             settings->publishers_count);
    if (publishes_through_batcher(&sequencer->options))
        log_warn("publisher: slots go through the batcher's node, where they delay messages and "
                 "are wasted if another batching key signs them; set --publisher-url to a separate "
                 "rollup node with only the publisher's key (operator.sh run_publisher; "
                 "dsn-rollup: URL/publisher/%" PRIu32 ")",
                 self + 1);
}

static void use_list(struct sequencer *sequencer, const struct dal_named *named, size_t count)
{
    const struct rollup_state *state = &sequencer->state;
    const struct dal_rollup rollup = {state->level, state->accepted, state->applied, named, count};
    const uint64_t wait = u64_minus(sequencer->post_at_us, clock_now_us());
    const struct timeval delay = {(time_t)(wait / 1000000), (suseconds_t)(wait % 1000000)};

    dal_poster_head(sequencer->publisher, &rollup);
    event_add(sequencer->publish_timer, &delay);
}

static void on_list(void *context, const json_t *json, const char *failure)
{
    struct sequencer *sequencer = context;
    struct dal_named named[DAL_NAMED_MAX];
    uint8_t data[SLOTS_BYTES_MAX];
    size_t len = 0;

    if (sequencer->stopped) return;
    /* Not there before the first slot. What cannot be read now is read at the next head. */
    if (failure == NULL && (json_is_null(json) || rollup_read_hex(data, &len, sizeof data, json)))
        use_list(sequencer, named, dal_named_read(named, (struct bytes){data, len}));
    sequencer_ask_late(sequencer);
}

uint64_t sequencer_inbox_last(const struct sequencer *sequencer)
{
    const struct config_settings *settings = &sequencer->state.settings;

    if (settings->mode == CONFIG_MODE_INBOX) return UINT64_MAX;
    if (settings->mode == CONFIG_MODE_REVEAL) return u64_minus(settings->from, 1);
    return sequencer->publisher != NULL ? dal_poster_inbox_last(sequencer->publisher) : 0;
}

void sequencer_read_slots(struct sequencer *sequencer)
{
    char path[ROLLUP_PATH_BYTES];

    keep_publisher(sequencer);
    sequencer_set_routes(sequencer);
    if (sequencer->publisher == NULL || sequencer->stopped) {
        sequencer_ask_late(sequencer);
        return;
    }
    snprintf(path, sizeof path, "%s/slots/%" PRIu32, sequencer->prefix, sequencer->options.self);
    rollup_get_value(sequencer->rollup, on_list, sequencer, sequencer->state.hash, path);
}

static void note_published(struct sequencer *sequencer, const char *failure)
{
    sequencer->publishing = false;
    if (!log_changed(&sequencer->publish_logged, failure != NULL)) return;
    if (failure != NULL)
        log_warn("publisher: %s; trying again at each level%s", failure,
                 publishes_through_batcher(&sequencer->options)
                     ? "; the batcher's node may refuse slots: set --publisher-url"
                     : "");
    else
        log_info("publisher: the rollup node takes slots");
}

static void on_published(void *context, const json_t *json, const char *failure)
{
    struct sequencer *sequencer = context;

    (void)json;
    note_published(sequencer, failure);
    if (failure != NULL || sequencer->publisher == NULL) return;
    for (uint32_t i = 0; i < sequencer->plan.count; i++)
        log_debug("publisher: level %" PRId32 ": slot %u with pre-blocks %" PRIu64 " to %" PRIu64,
                  sequencer->head_level, sequencer->plan.slots[i].index,
                  sequencer->plan.slots[i].slot.first, sequencer->plan.slots[i].slot.last);
    dal_poster_posted(sequencer->publisher, &sequencer->plan);
}

static void on_indexes_set(void *context, const json_t *json, const char *failure)
{
    struct sequencer *sequencer = context;

    (void)json;
    if (failure == NULL && !sequencer->stopped && sequencer->plan.count > 0)
        rollup_publish(sequencer->rollup, on_published, sequencer, sequencer->slots[0],
                       DAL_SLOT_CAPACITY, sequencer->plan.count);
    else
        note_published(sequencer, failure);
}

void sequencer_on_publish_timer(evutil_socket_t fd, short what, void *context)
{
    struct sequencer *sequencer = context;
    uint8_t indexes[DAL_PLAN_MAX];

    (void)fd;
    (void)what;
    if (sequencer->publishing || sequencer->publisher == NULL || sequencer_is_behind(sequencer))
        return;
    /* At a gap the window is read again and again, and its slots would be paid each time. */
    if (da_poster_is_at_gap(sequencer->poster)) return;
    dal_poster_plan(sequencer->publisher, &sequencer->plan);
    if (sequencer->plan.inbox_first > 0) {
        da_poster_route(sequencer->poster, sequencer->plan.inbox_first, sequencer->plan.inbox_last);
        sequencer_schedule_post(sequencer, 0);
    }
    if (sequencer->plan.count == 0) return;
    for (uint32_t i = 0; i < sequencer->plan.count; i++) {
        indexes[i] = sequencer->plan.slots[i].index;
        dal_poster_write(sequencer->publisher, sequencer->slots[i], &sequencer->plan.slots[i].slot);
    }
    sequencer->publishing = true;
    rollup_set_slots(sequencer->rollup, on_indexes_set, sequencer, indexes, sequencer->plan.count);
}
