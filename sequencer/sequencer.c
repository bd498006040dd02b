#include "sequencer/sequencer.h"

#include <event2/event.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/format/governance.h"
#include "sequencer/internal.h"

/* The POST is made after 1 / this of a level. Octez injects with a dedicated batching key halfway
 * through the level, so these messages are in the next block. */
#define POST_DIVISOR 4u

/* Time between levels until it is measured: mainnet's. */
#define LEVEL_US_INITIAL 6000000u

/* Logs the alarm once and leaves the loop. For a cause that the next start finds again, or that it resolves. */
static void sequencer_stop(struct sequencer *sequencer, const char *text)
{
    if (sequencer->rollup.stopped) return;
    log_error("ALARM: %s; stopping", text);
    sequencer->rollup.stopped = true;
    event_base_loopbreak(sequencer->base);
}

/* For a cause that a restart would forget. */
static void sequencer_alarm(void *context, const char *text)
{
    struct sequencer *sequencer = context;

    if (sequencer->rollup.stopped) return;
    if (sequencer->options.on_alarm != NULL)
        sequencer->options.on_alarm(sequencer->options.context, text);
    sequencer_stop(sequencer, text);
}

/* ---- heads ----------------------------------------------------------------------------------- */

static void read_next_head(struct sequencer *sequencer);

static void end_head(void *context)
{
    struct sequencer *sequencer = context;

    sequencer->reading = false;
    if (!sequencer->rollup.stopped && sequencer->head_waits) read_next_head(sequencer);
}

static void on_unconnected(void *context, const json_t *json, const char *failure)
{
    struct sequencer *sequencer = context;

    (void)failure;
    if (sequencer->rollup.stopped) return;
    sequencer->rollup.has_state = true;
    backpressure_note_state(sequencer->backpressure, &sequencer->rollup.state,
                            sequencer->rollup.slots, sequencer->rollup.inbox,
                            posting_figures(sequencer->posting).fees_tez);
    posting_take_head(sequencer->posting, json);
    ahead_take_head(sequencer->ahead);
    posting_read_progress(sequencer->posting);
}

/* The state at head is known and good: what follows from it. */
static void use_state(struct sequencer *sequencer)
{
    char path[ROLLUP_PATH_BYTES];

    rollup_constants_take_head(sequencer->constants);
    snprintf(path, sizeof path, "%s/certified", sequencer->rollup.prefix);
    rollup_get_subkeys(sequencer->rollup.client, on_unconnected, sequencer,
                       sequencer->rollup.state.hash, path);
}

/* False if the rollup takes none of our pre-blocks. It can open again: by a reorganization, or by installing our committee. */
static bool is_open(struct sequencer *sequencer, const struct rollup_state *state)
{
    struct rollup_view *rollup = &sequencer->rollup;
    const bool is_closed = state->closed[0] != '\0';

    /* Without a state, take_wrapper would let a new chain follow the one that the modules know. */
    if (is_closed && rollup->has_state && !rollup_view_may_change_chain(rollup)) return true;
    if (is_closed && rollup_view_is_behind(rollup)) return false; /* its old blocks say nothing */
    if (is_closed && strcmp(rollup->closed, state->closed) != 0)
        log_error("rollup: %s; this sequencer posts nothing, serves no state and refuses "
                  "submissions",
                  state->closed);
    memcpy(rollup->closed, state->closed, sizeof rollup->closed);
    rollup->has_replaced = is_closed && state->has_replaced;
    if (!is_closed) return true;
    rollup->has_state = false;
    ahead_suspend(sequencer->ahead);
    if (state->is_foreign && !rollup->state.is_ours) ahead_prepare(sequencer->ahead, state);
    return false;
}

/* All modules take the prefix from the view, and have done nothing with it before the first state. */
static void take_wrapper(struct sequencer *sequencer)
{
    if (sequencer->rollup.state.is_ours) {
        sequencer_stop(sequencer, "the rollup's kernel is now wrapped, and begins a new chain");
        return;
    }
    log_info("rollup: its kernel is wrapped");
    sequencer->rollup.is_wrapped = true;
    sequencer->rollup.prefix = WRAPPED_PREFIX;
    sequencer->guest_inputs = guest_inputs_new();
    sequencer->head_waits = true; /* once more, to learn whose the finalized block is */
    end_head(sequencer);
}

static void take_state(struct rollup_view *rollup, const struct rollup_state *state)
{
    if (state->l1_seconds != rollup->state.l1_seconds) rollup->l1_time_read_us = clock_now_us();
    if (!rollup->has_state || state->applied != rollup->state.applied ||
        state->applied == state->accepted)
        rollup->progress_level = state->level;
    rollup->state = *state;
}

static void log_halt(struct sequencer *sequencer)
{
    const struct halt halt = halt_find(&sequencer->rollup, sequencer->chain);

    if (halt.cause == sequencer->halt_logged) return;
    sequencer->halt_logged = halt.cause;
    if (halt.cause == HALT_NONE)
        log_info("rollup: the halt has ended");
    else
        log_error("rollup: %s; see docs/operate/runbook.md#rolluphalted", halt.reason);
}

static void warn_of_wrapper(uint32_t version)
{
    if (wrapped_known_fault(version) == NULL) return;
    log_warn("rollup: its wrapper has version %" PRIu32 ", %sunder which %s; "
             "upgrade it: docs/operate/upgrading.md#a-wrapped-rollup",
             version,
             version == 1 ? "which can lose deposits and acknowledged transactions, and " : "",
             wrapped_known_fault(version));
}

static void on_state(void *context,
                     enum status status,
                     const struct rollup_state *state,
                     const char *failure)
{
    struct sequencer *sequencer = context;

    if (sequencer->rollup.stopped) return;
    if (status == ERR_CONFIG) {
        sequencer_stop(sequencer, failure);
        return;
    }
    if (log_changed(&sequencer->read_logged, status != OK) && status != OK)
        log_warn("rollup: state cannot be read: %s; trying again at each level", failure);
    if (status == OK && state->is_wrapped && !sequencer->rollup.is_wrapped) {
        take_wrapper(sequencer);
        return;
    }
    if (status != OK || !is_open(sequencer, state) || !chain_check_state(sequencer->chain, state)) {
        end_head(sequencer);
        return;
    }
    if (!sequencer->rollup.has_state || state->applied != sequencer->rollup.state.applied)
        log_debug("rollup: level %" PRId32 ": accepted %" PRIu64 ", applied %" PRIu64, state->level,
                  state->accepted, state->applied);
    if (state->wrapper > sequencer->rollup.state.wrapper) warn_of_wrapper(state->wrapper);
    take_state(&sequencer->rollup, state);
    log_halt(sequencer);
    if (state->is_ours)
        use_state(sequencer);
    else
        end_head(sequencer); /* the kernel's first run is in the next level */
}

/* The identity is checked at every head: another rollup node may have taken over the address. */
static void read_state(struct sequencer *sequencer)
{
    const char *prefix = sequencer->rollup.prefix;
    const struct rollup_source source = {.committee = sequencer->options.committee,
                                         .namespace = sequencer->options.namespace,
                                         .prefix = {(const uint8_t *)prefix, strlen(prefix)}};

    rollup_state_read(sequencer->rollup.client, on_state, sequencer, sequencer->rollup.head_level,
                      sequencer->head_hash, &source, sequencer->rollup.is_wrapped,
                      sequencer->rollup.is_governed);
}

static void on_governance(void *context, const json_t *json, const char *failure)
{
    struct sequencer *sequencer = context;

    if (sequencer->rollup.stopped) return;
    sequencer->rollup.is_governed = json_is_string(json);
    if (failure != NULL)
        on_state(sequencer, ERR_IO, NULL, failure);
    else
        read_state(sequencer);
}

/* Without an answer the previous one holds. */
static void on_health(void *context, const json_t *json, const char *failure)
{
    struct sequencer *sequencer = context;
    const bool was_behind = sequencer->was_behind;
    char path[ROLLUP_PATH_BYTES];

    if (sequencer->rollup.stopped) return;
    if (failure == NULL) sequencer->rollup.health = rollup_health_read(json);
    sequencer->rollup.l1_level = (int32_t)u64_min(
        (uint64_t)sequencer->rollup.head_level + (uint64_t)sequencer->rollup.health.blocks_late,
        INT32_MAX);
    const bool behind = rollup_view_is_behind(&sequencer->rollup);
    sequencer->was_behind = behind;
    if (behind && !was_behind)
        log_warn("rollup: the node is at level %" PRId32 ", L1 at %" PRId32
                 "; nothing is posted until it has caught up",
                 sequencer->rollup.head_level, sequencer->rollup.l1_level);
    if (was_behind && !behind) log_info("rollup: the node has caught up with L1");
    (void)snprintf(path, sizeof path, "%s" GOVERNANCE_PATH, sequencer->rollup.prefix);
    if (rollup_view_may_change_chain(&sequencer->rollup))
        read_state(sequencer);
    else /* first, because it decides what another chain in the state means */
        rollup_get_value(sequencer->rollup.client, on_governance, sequencer, sequencer->head_hash,
                         path);
}

/* False after an alarm. */
static bool take_address(struct sequencer *sequencer, const json_t *json)
{
    uint8_t address[sizeof sequencer->rollup.address];
    char own[BASE58_TEXT_MAX];
    struct error_line line = {"the rollup node's smart_rollup_address is not sr1..."};

    if (!rollup_read_address(address, json)) {
        sequencer_stop(sequencer, line.text);
    } else if (!sequencer->rollup.has_address) {
        memcpy(sequencer->rollup.address, address, sizeof address);
        sequencer->rollup.has_address = true;
        posting_start(sequencer->posting);
        log_info("rollup: %s, level %" PRId32, json_string_value(json),
                 sequencer->rollup.head_level);
    } else if (memcmp(address, sequencer->rollup.address, sizeof address) != 0) {
        base58_encode(own, BASE58_ROLLUP, sequencer->rollup.address);
        (void)error_line_set(&line, ERR_CONFIG,
                             "the rollup node now serves the rollup %s; expected %s",
                             json_string_value(json), own);
        sequencer_alarm(sequencer, line.text);
    }
    return !sequencer->rollup.stopped;
}

/* At every head, because several rollups can have the same committee and namespace. */
static void on_address(void *context, const json_t *json, const char *failure)
{
    struct sequencer *sequencer = context;

    if (sequencer->rollup.stopped) return;
    if (failure != NULL)
        on_state(sequencer, ERR_IO, NULL, failure);
    else if (take_address(sequencer, json))
        rollup_get(sequencer->rollup.client, on_health, sequencer, "/health");
}

static void read_next_head(struct sequencer *sequencer)
{
    sequencer->head_waits = false;
    sequencer->reading = true;
    rollup_get(sequencer->rollup.client, on_address, sequencer, "/global/smart_rollup_address");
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
    sequencer->rollup.post_at_us = now + sequencer->level_us / POST_DIVISOR;
}

static void on_head(void *context, int32_t level, const char *hash)
{
    struct sequencer *sequencer = context;

    measure_level(sequencer, level, clock_now_us());
    sequencer->rollup.head_level = level;
    memcpy(sequencer->head_hash, hash, strlen(hash) + 1);
    rollup_protocol_take_head(sequencer->protocol,
                              sequencer_is_wrapped(sequencer) ? NULL : sequencer_prefix(sequencer));
    sequencer->head_waits = true;
    if (!sequencer->reading) read_next_head(sequencer);
}

/* ---- life ------------------------------------------------------------------------------------ */

static uint64_t count_messages(const struct sequencer *sequencer,
                               const struct da_preblock *preblock)
{
    const uint32_t wrapper = sequencer_wrapper(sequencer);

    if (wrapper == 0) return 0;
    return guest_inputs_add(sequencer->guest_inputs, preblock, wrapper,
                            sequencer_least_wrapper(sequencer, preblock->header.index));
}

static void show_to_resends(struct sequencer *sequencer, const struct da_preblock *preblock)
{
    struct bytes transaction;

    if (!resends_note_preblock(sequencer->resends, &preblock->header, clock_now_us())) return;
    for (uint32_t i = 0; inputs_find_at(&transaction, &sequencer->inputs, preblock, i); i++)
        resends_note_transaction(sequencer->resends, i, transaction);
}

static void on_preblock(void *context, const struct da_preblock *preblock)
{
    struct sequencer *sequencer = context;
    const struct sequencer_options *options = &sequencer->options;
    const uint64_t messages = count_messages(sequencer, preblock);
    struct error_line line;

    if (options->is_history != NULL &&
        options->is_history(options->history_context, &preblock->header))
        backpressure_skip_preblock(sequencer->backpressure, preblock->header.index);
    else
        backpressure_note_preblock(sequencer->backpressure, &preblock->header, messages);
    wakeups_note_preblock(sequencer->wakeups, &preblock->header);
    if (!ahead_note_certified(sequencer->ahead, preblock, &line))
        sequencer_alarm(sequencer, line.text);
    else
        show_to_resends(sequencer, preblock);
}

/* An answer needs the places of its transactions for `has_read` and `dropped`. */
static void on_early_preblock(void *sequencer, const struct da_preblock *preblock)
{
    (void)count_messages(sequencer, preblock);
}

static void open_modules(struct sequencer *sequencer)
{
    const struct sequencer_options *options = &sequencer->options;

    sequencer->chain = chain_new(&(struct chain_options){
        .committee = options->committee,
        .namespace = options->namespace,
        .rollup = &sequencer->rollup,
        .on_preblock = on_preblock,
        .on_fork = sequencer_alarm,
        .context = sequencer,
    });
    sequencer->posting = posting_open(&(struct posting_options){
        .base = sequencer->base,
        .rollup = &sequencer->rollup,
        .chain = sequencer->chain,
        .consensus = options->consensus,
        .committee = options->committee,
        .batching_keys = options->batching_keys,
        .sequencers = options->sequencers,
        .self = options->self,
        .publishes_through_batcher = url_is_same(&options->publisher, &options->batcher),
        .on_read = end_head,
        .context = sequencer,
    });
    sequencer->ahead = ahead_open(&(struct ahead_options){
        .base = sequencer->base,
        .rollup = &sequencer->rollup,
        .chain = sequencer->chain,
        .consensus = options->consensus,
        .committee = options->committee,
        .namespace = options->namespace,
        .rollup_node = options->rollup_node,
        .rollup_node_tls = options->rollup_node_tls,
        .kernel_state = options->kernel_state,
        .kernel_cache = options->kernel_cache,
        .kernel_is_pinned = options->kernel_is_pinned,
        .preimages = options->preimages,
        .state_directory = options->state_directory,
        .copy_directory = options->copy_directory,
        .outcome_directory = options->outcome_directory,
        .calls_directory = options->calls_directory,
        .outcome_bytes_max = options->outcome_bytes_max,
        .rebuilds = options->rebuilds_outcomes,
        .own_urls = options->own_urls,
        .on_early = on_early_preblock,
        .context = sequencer,
    });
    submit_open(sequencer);
    sequencer->wakeups = wakeups_open(&(struct wakeups_options){
        .base = sequencer->base,
        .ahead = sequencer->ahead,
        .settings = options->wakeups,
        .rank = options->self,
        .chain_id = namespace_chain_id(&options->committee->digest, options->namespace),
        .sequencer = sequencer,
    });
}

struct sequencer *sequencer_open(struct event_base *base, const struct sequencer_options *options)
{
    struct sequencer *sequencer = calloc(1, sizeof *sequencer);

    CHECK(sequencer != NULL);
    sequencer->base = base;
    sequencer->options = *options;
    sequencer->backpressure = backpressure_new(&options->pressure);
    if (options->fees_path != NULL)
        backpressure_keep_fees(sequencer->backpressure, options->earlier_fees, options->fees_path);
    sequencer->resends = resends_open(base, RESENDS_LIMITS);
    sequencer->rollup.prefix =
        options->kernel_state.count > 0 ? options->kernel_state.items[0] : "";
    sequencer->level_us = LEVEL_US_INITIAL;
    const struct rollup_client_options rollup = {
        .node = options->rollup_node,
        .batcher = options->batcher,
        .node_tls = options->rollup_node_tls,
        .batcher_tls = options->batcher_tls,
        .publisher = options->publisher,
        .publisher_tls = options->publisher_tls,
        .on_head = on_head,
        .context = sequencer,
    };
    sequencer->rollup.client = rollup_client_open(base, &rollup);
    sequencer->monitor = rollup_monitor_open(base, sequencer->rollup.client,
                                             sequencer->rollup.prefix, &sequencer->rollup.health);
    sequencer->constants =
        rollup_constants_open(base, &sequencer->rollup, &options->l1_node, options->l1_node_tls);
    sequencer->protocol = rollup_protocol_open(
        (struct tezos_client){.base = base, .url = options->l1_node, .tls = options->l1_node_tls},
        (struct tezos_client){.base = base, .url = rollup.node, .tls = rollup.node_tls});
    open_modules(sequencer);
    return sequencer;
}

void sequencer_close(struct sequencer *sequencer)
{
    if (sequencer == NULL) return;
    sequencer->rollup.stopped = true;
    submit_close(sequencer);
    resends_close(sequencer->resends);
    rollup_client_close(sequencer->rollup.client);
    rollup_monitor_close(sequencer->monitor);
    rollup_constants_close(sequencer->constants);
    rollup_protocol_close(sequencer->protocol);
    posting_close(sequencer->posting);
    ahead_close(sequencer->ahead);
    wakeups_close(sequencer->wakeups);
    guest_inputs_free(sequencer->guest_inputs);
    chain_free(sequencer->chain);
    backpressure_close(sequencer->backpressure);
    free(sequencer);
}

bool sequencer_has_stopped(const struct sequencer *sequencer)
{
    return sequencer->rollup.stopped;
}
