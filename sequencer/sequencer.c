#include "sequencer/sequencer.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/format/format.h"
#include "rollup-kernel/host/host.h"
#include "sequencer/internal.h"

/* The POST is made after 1 / this of a level. Octez injects with a dedicated batching key halfway
 * through the level, so these messages are in the next block. */
#define POST_DIVISOR 4u

/* Pre-blocks whose pages are read at one head, and messages asked for. */
#define WANTED_MAX 512u
#define LATE_MAX   512u

struct page_read {
    struct sequencer *sequencer;
    uint64_t index;
};

struct status_read {
    struct sequencer *sequencer;
    struct da_message message;
};

void sequencer_alarm(struct sequencer *sequencer, const char *text)
{
    if (sequencer->stopped) return;
    log_error("ALARM: %s; stopping", text);
    sequencer->stopped = true;
    event_base_loopbreak(sequencer->base);
}

/* ---- heads ----------------------------------------------------------------------------------- */

static void read_next_head(struct sequencer *sequencer);

static void head_read_done(struct sequencer *sequencer)
{
    sequencer->reading = false;
    if (sequencer->stopped) return;
    sequencer_schedule_post(sequencer, u64_minus(sequencer->post_at_us, clock_now_us()));
    if (sequencer->head_waits) read_next_head(sequencer);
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
    struct sequencer *sequencer = read->sequencer;
    enum rollup_message_state state;
    int32_t level;

    if (failure == NULL && rollup_read_message(&state, &level, json))
        da_poster_status(sequencer->poster, &read->message, statuses[state], level);
    free(read);
    if (--sequencer->reads == 0) head_read_done(sequencer);
}

void sequencer_ask_late(struct sequencer *sequencer)
{
    static struct da_message messages[LATE_MAX];
    static struct digest ids[LATE_MAX];
    uint32_t count = da_poster_late(sequencer->poster, messages, ids, LATE_MAX);

    if (count == 0 || sequencer->stopped) {
        head_read_done(sequencer);
        return;
    }
    sequencer->reads = count;
    for (uint32_t i = 0; i < count; i++) {
        struct status_read *read = malloc(sizeof *read);
        char id[BASE58_TEXT_MAX];
        CHECK(read != NULL);
        *read = (struct status_read){sequencer, messages[i]};
        base58_encode(id, BASE58_MESSAGE, ids[i].bytes);
        rollup_get_message(sequencer->rollup, on_message_status, read, id);
    }
}

static void on_pages(void *context, const json_t *json, const char *failure)
{
    static struct digest digests[4096];
    struct page_read *read = context;
    struct sequencer *sequencer = read->sequencer;

    if (failure == NULL) {
        uint32_t count = rollup_read_digests(digests, sizeof digests / sizeof digests[0], json);
        da_poster_shown(sequencer->poster, read->index, digests, count);
    }
    free(read);
    if (--sequencer->reads == 0) sequencer_read_slots(sequencer);
}

static void read_pages(struct sequencer *sequencer)
{
    uint64_t wanted[WANTED_MAX];
    uint32_t count = da_poster_wanted(sequencer->poster, wanted, WANTED_MAX);

    sequencer->reads = count;
    if (count == 0) {
        sequencer_read_slots(sequencer);
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct page_read *read = malloc(sizeof *read);
        char path[ROLLUP_PATH_BYTES];
        CHECK(read != NULL);
        *read = (struct page_read){sequencer, wanted[i]};
        snprintf(path, sizeof path, "%s/pages/%" PRIu64, sequencer->prefix, wanted[i]);
        rollup_get_subkeys(sequencer->rollup, on_pages, read, sequencer->state.hash, path);
    }
}

static bool is_own(const struct sequencer *sequencer, uint64_t index, const struct digest *digest)
{
    const struct own_digest *own = &sequencer->digests[index % DIGESTS_KEPT];

    if (index == 0) return digest_equal(digest, &sequencer->options.committee->digest);
    return own->index != index || digest_equal(digest, &own->digest);
}

/* What the rollup has must be what consensus certified. */
static bool check_state(struct sequencer *sequencer, const struct rollup_state *state)
{
    if (!state->installed) return true;
    if (is_own(sequencer, state->accepted, &state->accepted_digest) &&
        is_own(sequencer, state->applied, &state->applied_digest))
        return true;
    sequencer_alarm(sequencer,
                    state->accepted == 0 || state->applied == 0
                        ? "the rollup's kernel was packed for another committee"
                        : "the rollup has accepted a pre-block that consensus did not certify");
    return false;
}

static void give_up_head(struct sequencer *sequencer)
{
    sequencer->reading = false;
    if (!sequencer->stopped && sequencer->head_waits) read_next_head(sequencer);
}

/* Without the list the poster keeps the last one, and at worst posts a header twice. */
static void on_unconnected(void *context, const json_t *json, const char *failure)
{
    struct sequencer *sequencer = context;
    const struct rollup_state *state = &sequencer->state;
    const struct da_head head = {state->level, state->accepted, state->applied, state->finalized};
    size_t count;

    if (sequencer->stopped) return;
    if (failure == NULL) {
        uint64_t *indexes = rollup_read_numbers(&count, json);
        da_poster_unconnected(sequencer->poster, indexes, count);
        free(indexes);
    }
    sequencer->has_state = true;
    sequencer_count_ways(sequencer);
    da_poster_head(sequencer->poster, &head);
    sequencer_set_routes(sequencer);
    sequencer_measure_head(sequencer);
    sequencer_keep_posting(sequencer);
    sequencer_keep_ahead(sequencer);
    read_pages(sequencer);
}

/* The state at head is known and good: what follows from it. */
static void use_state(struct sequencer *sequencer)
{
    char path[ROLLUP_PATH_BYTES];

    snprintf(path, sizeof path, "%s/certified", sequencer->prefix);
    rollup_get_subkeys(sequencer->rollup, on_unconnected, sequencer, sequencer->state.hash, path);
}

static void ask_committee(struct sequencer *sequencer, rollup_done *done, const char *block)
{
    char path[ROLLUP_PATH_BYTES];

    (void)snprintf(path, sizeof path, "%s" ROLLUP_COMMITTEE_KEY, sequencer->prefix,
                   (unsigned long long)sequencer->options.committee->epoch);
    rollup_get_value(sequencer->rollup, done, sequencer, block, path);
}

static void on_state(void *context, const struct rollup_state *state, const char *failure)
{
    struct sequencer *sequencer = context;

    if (log_changed(&sequencer->read_logged, failure != NULL) && failure != NULL)
        log_warn("rollup: state cannot be read: %s; trying again at each level", failure);
    if (sequencer->stopped) return;
    if (failure != NULL || !check_state(sequencer, state)) {
        give_up_head(sequencer);
        return;
    }
    if (!sequencer->has_state || state->applied != sequencer->state.applied)
        log_debug("rollup: level %" PRId32 ": accepted %" PRIu64 ", applied %" PRIu64, state->level,
                  state->accepted, state->applied);
    sequencer->state = *state;
    if (sequencer->knows_committee)
        use_state(sequencer);
    else if (!state->installed)
        give_up_head(sequencer); /* the kernel's first run is in the next level */
    else
        sequencer_alarm(sequencer, "the rollup's kernel was packed for another committee");
}

/* At every head: another rollup node may have taken over the address. */
static void on_committee(void *context, const json_t *json, const char *failure)
{
    struct sequencer *sequencer = context;
    struct error_line error;

    if (sequencer->stopped) return;
    if (failure != NULL) {
        on_state(sequencer, NULL, failure);
        return;
    }
    const enum status status =
        network_check_rollup(json_string_value(json), sequencer->options.committee, &error);
    sequencer->knows_committee |= status == OK;
    if (status == ERR_CONFIG)
        sequencer_alarm(sequencer, error.text);
    else
        rollup_state_read(sequencer->rollup, on_state, sequencer, sequencer->read_level,
                          sequencer->read_hash, sequencer->prefix);
}

/* Without an answer the previous one holds. */
static void on_health(void *context, const json_t *json, const char *failure)
{
    struct sequencer *sequencer = context;
    const bool was_behind = sequencer->was_behind;

    if (sequencer->stopped) return;
    if (failure == NULL) sequencer->health = rollup_health_read(json);
    sequencer->l1_level = (int32_t)u64_min(
        (uint64_t)sequencer->head_level + (uint64_t)sequencer->health.blocks_late, INT32_MAX);
    const bool behind = sequencer_is_behind(sequencer);
    sequencer->was_behind = behind;
    if (behind && !was_behind)
        log_warn("rollup: the node is at level %" PRId32 ", L1 at %" PRId32
                 "; nothing is posted until it has caught up",
                 sequencer->head_level, sequencer->l1_level);
    if (was_behind && !behind) log_info("rollup: the node has caught up with L1");
    sequencer->read_level = sequencer->head_level;
    memcpy(sequencer->read_hash, sequencer->head_hash, sizeof sequencer->read_hash);
    ask_committee(sequencer, on_committee, sequencer->read_hash);
}

static void read_next_head(struct sequencer *sequencer)
{
    sequencer->head_waits = false;
    sequencer->reading = true;
    rollup_get(sequencer->rollup, on_health, sequencer, "/health");
}

static void on_address(void *context, const json_t *json, const char *failure)
{
    struct sequencer *sequencer = context;

    sequencer->asked_address = false;
    if (failure != NULL || sequencer->stopped) return;
    if (!rollup_read_address(sequencer->address, json)) {
        sequencer_alarm(sequencer, "the rollup node's smart_rollup_address is not sr1...");
        return;
    }
    struct da_poster_options options = {
        .batching_keys = sequencer->options.batching_keys,
        .sequencers = sequencer->options.sequencers,
        .self = sequencer->options.self,
    };
    memcpy(options.address, sequencer->address, sizeof options.address);
    sequencer->has_address = true;
    sequencer->poster = da_poster_new(&options);
    log_info("rollup: %s, level %" PRId32, json_string_value(json), sequencer->head_level);
    if (sequencer->head_waits) read_next_head(sequencer);
}

static void measure_level(struct sequencer *sequencer, int32_t level, uint64_t now)
{
    int32_t levels = level - sequencer->timed_level;

    if (sequencer->timed_level != 0 && levels > 0 && levels < 100) {
        uint64_t each = (now - sequencer->head_us) / (uint64_t)levels;
        sequencer->level_us = sequencer->level_us == LEVEL_US_INITIAL
                                  ? each + 1
                                  : (7 * sequencer->level_us + each) / 8 + 1;
    }
    sequencer->timed_level = level;
    sequencer->head_us = now;
    sequencer->post_at_us = now + sequencer->level_us / POST_DIVISOR;
}

static void on_head(void *context, int32_t level, const char *hash)
{
    struct sequencer *sequencer = context;

    measure_level(sequencer, level, clock_now_us());
    sequencer->head_level = level;
    memcpy(sequencer->head_hash, hash, strlen(hash) + 1);
    sequencer->head_waits = true;
    if (!sequencer->has_address) {
        if (sequencer->asked_address) return;
        sequencer->asked_address = true;
        rollup_get(sequencer->rollup, on_address, sequencer, "/global/smart_rollup_address");
        return;
    }
    if (!sequencer->reading) read_next_head(sequencer);
}

/* ---- life ------------------------------------------------------------------------------------ */

struct sequencer *sequencer_open(struct event_base *base, const struct sequencer_options *options)
{
    struct sequencer *sequencer = calloc(1, sizeof *sequencer);

    CHECK(sequencer != NULL);
    sequencer->base = base;
    sequencer->options = *options;
    sequencer->admission = admission_new(&options->pressure);
    sequencer->prefix = options->kernel_state.count > 0 ? options->kernel_state.items[0] : "";
    sequencer->epoch = options->committee->epoch;
    sequencer->level_us = LEVEL_US_INITIAL;
    sequencer->rate_us = clock_now_us();
    snprintf(sequencer->copy_reason, sizeof sequencer->copy_reason,
             "the rollup was not reached yet");
    sequencer->engine = engine_new(options->kernel_cache);
    if (options->kernel_is_pinned)
        engine_stop_compiling(sequencer->engine);
    else
        engine_compile_in_memory(sequencer->engine);
    sequencer->post_timer = event_new(base, -1, 0, sequencer_on_post_timer, sequencer);
    sequencer->publish_timer = event_new(base, -1, 0, sequencer_on_publish_timer, sequencer);
    CHECK(sequencer->post_timer != NULL && sequencer->publish_timer != NULL);
    const struct rollup_client_options rollup = {
        .node = options->rollup_node,
        .batcher = options->batcher,
        .node_tls = options->rollup_node_tls,
        .batcher_tls = options->batcher_tls,
        .publisher = options->publisher,
        .publisher_path = options->publisher_path,
        .publisher_tls = options->publisher_tls,
        .on_head = on_head,
        .context = sequencer,
    };
    sequencer->rollup = rollup_client_open(base, &rollup);
    sequencer->monitor =
        rollup_monitor_open(base, sequencer->rollup, sequencer->prefix, &sequencer->health);
    sequencer_open_ahead(sequencer);
    return sequencer;
}

void sequencer_close(struct sequencer *sequencer)
{
    if (sequencer == NULL) return;
    sequencer->stopped = true;
    rollup_client_close(sequencer->rollup);
    rollup_monitor_close(sequencer->monitor);
    consensus_close_stream(sequencer->options.consensus, sequencer->post_stream);
    sequencer_close_ahead(sequencer);
    da_poster_free(sequencer->poster);
    dal_poster_free(sequencer->publisher);
    admission_release(sequencer->admission);
    engine_close(sequencer->engine);
    event_free(sequencer->post_timer);
    event_free(sequencer->publish_timer);
    free(sequencer);
}

bool sequencer_has_stopped(const struct sequencer *sequencer)
{
    return sequencer->stopped;
}
