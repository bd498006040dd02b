/* Where the optimistic state starts from: the saved state, or a copy from the rollup node. docs/operate/sequencer.md#the-data-directory. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "sequencer/ahead/border.h"
#include "sequencer/ahead/internal.h"

/* How often a resuming machine is asked whether it has caught up. */
static const struct timeval resume_poll = {0, 10000};

static void set_reason(struct ahead *ahead, const char *reason)
{
    snprintf(ahead->start.reason, sizeof ahead->start.reason, "%s", reason);
}

struct rollup_copy *ahead_fetch_kernel(struct ahead *ahead,
                                       rollup_copy_done *done,
                                       const char *block)
{
    static const char *const names[] = {"/accepted", "/log", "/forced"};
    struct durable *only = durable_new();
    char path[ROLLUP_PATH_BYTES];

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        (void)snprintf(path, sizeof path, "%s%s", ahead->shared.rollup->prefix, names[i]);
        durable_set(only, durable_path(path), durable_path(""));
    }
    border_add_paths(
        only, ahead->shared.rollup->prefix,
        ahead->shared.optimistic == NULL ? 0 : optimistic_border(ahead->shared.optimistic));
    struct rollup_copy *copy = shared_start_copy(&ahead->shared, done, ahead, block, only);
    durable_close(only);
    return copy;
}

static void on_compiler_poll(evutil_socket_t fd, short what, void *context)
{
    struct ahead *ahead = context;

    (void)fd;
    (void)what;
    if (engine_is_compiling(ahead->shared.engine)) return;
    event_del(ahead->start.compiler_poll);
    ahead->start.resume.measured_us = clock_now_us(); /* a replay that waited is not slow */
    if (!ahead->shared.rollup->has_state && ahead->start.takeover.foreign_level > 0)
        log_info("optimistic: the compiler has finished; waiting for the committee's replacement");
    if (ahead->shared.rollup->has_state && !ahead->shared.rollup->stopped) ahead_take_head(ahead);
}

enum status ahead_load_kernel(const char **ret_reason,
                              struct ahead *ahead,
                              const struct durable *durable)
{
    engine_entry *entry;
    struct bytes wasm;

    *ret_reason = "it is missing";
    if (!durable_value(&wasm, durable, durable_path(OPTIMISTIC_KERNEL_PATH))) return ERR_MALFORMED;
    const enum status status = engine_find(&entry, ret_reason, ahead->shared.engine, wasm);
    if (status != ENGINE_COMPILING) return status;
    *ret_reason = "compiling the rollup's kernel";
    event_add(ahead->start.compiler_poll, &(struct timeval){0, ENGINE_POLL_US});
    return status;
}

/* ---- from the rollup node -------------------------------------------------------------------- */

static void end_copy(struct ahead *ahead, const char *reason)
{
    ahead->start.copy = NULL;
    ahead->start.is_copying = false;
    set_reason(ahead, reason);
}

static void cancel_copy(struct ahead *ahead)
{
    rollup_copy_cancel(ahead->start.copy);
    copier_discard(ahead->start.copier);
    end_copy(ahead, "");
}

/* The forcings that were collected during the copy can continue one that the replacement has dropped. They are read again. */
static void add_copied_news(struct ahead *ahead, bool was_replaced)
{
    const struct durable *collected = copier_news(ahead->start.copier);

    if (collected == NULL) return;
    struct durable *news = durable_snapshot(collected);
    if (was_replaced) durable_delete(news, durable_path("/forced"));
    (void)optimistic_add_log(ahead->shared.optimistic, news);
    durable_close(news);
}

/* Takes the copy, and returns the state of our chain that it leads to, or NULL. */
static struct durable *enter_chain(struct ahead *ahead, struct durable *copy)
{
    const bool is_foreign =
        ahead->start.takeover.attempts > 0 && !takeover_is_done(copy, &ahead->shared);

    ahead->start.takeover = (struct takeover){0};
    if (takeover_is_ahead_of(copy, &ahead->shared)) return takeover_replace(copy, &ahead->shared);
    if (!is_foreign) return copy;
    durable_close(copy);
    return NULL;
}

static void on_copied(void *context, struct durable *durable, const char *failure)
{
    struct ahead *ahead = context;
    const uint64_t took_us = clock_now_us() - ahead->start.copy_us;
    const bool is_replaced_here = failure == NULL && takeover_is_ahead_of(durable, &ahead->shared);

    if (failure == NULL) durable = enter_chain(ahead, durable);
    if (failure == NULL && durable == NULL)
        failure = "the kernel does not repeat the committee's replacement; copying a later state";
    if (failure != NULL) {
        log_warn("optimistic: %s", failure);
        end_copy(ahead, failure);
        ahead->start.retry_us = clock_now_us() + copier_pause_us(ahead->start.copier);
        return;
    }
    end_copy(ahead, "");
    ahead_keep_for_replay(ahead); /* a saved state that is still catching up */
    ahead_stop_machine(ahead, "");
    ahead_start_machine(ahead, durable, NULL);
    ahead->start.stage = SEARCH_FOUND;
    recording_start(&ahead->recording, is_replaced_here ? RECORDING_TAKEOVER : RECORDING_COPIED);
    if (!ahead->replay.is_wanted) replay_drop(&ahead->replay);
    finality_note_copy(&ahead->finality);
    ahead->start.copied_index = optimistic_index(ahead->shared.optimistic);
    add_copied_news(ahead, is_replaced_here);
    ahead_follow(ahead);
    ahead_announce(ahead);
    ahead->start.copies++;
    log_info("optimistic: copied the rollup's state in %.1f s; running the kernel from pre-block "
             "%" PRIu64 " on",
             (double)took_us / 1e6, optimistic_given(ahead->shared.optimistic));
}

/* The kernel comes first, because a state is of no use without its code. */
static void on_kernel(void *context, struct durable *durable, const char *failure)
{
    struct ahead *ahead = context;
    const char *cause;
    enum status status;

    if (failure != NULL) {
        copier_note_refusal(ahead->start.copier, rollup_copy_http_status(ahead->start.copy));
        end_copy(ahead, failure);
    } else if (!optimistic_is_installed(durable, ahead->shared.rollup->prefix)) {
        copier_discard(ahead->start.copier);
        end_copy(ahead, AHEAD_NOT_FINAL_TEXT);
    } else if ((status = ahead_load_kernel(&cause, ahead, durable)) == ENGINE_COMPILING) {
        end_copy(ahead, cause);
    } else if (status != OK) {
        char reason[sizeof ahead->start.reason];

        if (ahead->shared.options.kernel_is_pinned)
            snprintf(reason, sizeof reason, "%s: --kernel, --next-kernel", cause);
        else
            snprintf(reason, sizeof reason, "the rollup's kernel cannot run: %s", cause);
        if (status != ERR_IO) copier_discard(ahead->start.copier); /* a newer block may do */
        end_copy(ahead, reason);
        log_warn("optimistic: %s", ahead->start.reason);
        ahead->start.retry_us = clock_now_us() + RETRY_US;
    } else {
        const struct rollup_copy_options request =
            shared_copy_options(&ahead->shared, on_copied, ahead, ahead->start.block);

        ahead->start.copy = NULL;
        ahead->start.copy_us = clock_now_us();
        copier_start(ahead->start.copier, &request, durable);
    }
    durable_close(durable);
}

static void on_block(void *context, const json_t *json, const char *failure)
{
    struct ahead *ahead = context;
    struct ahead_start *start = &ahead->start;

    if (ahead->shared.rollup->stopped || !ahead->start.is_copying || start->copy != NULL ||
        copier_is_running(start->copier))
        return;
    if (failure == NULL && rollup_read_hash(start->block, json))
        start->copy = ahead_fetch_kernel(ahead, on_kernel, start->block);
    else
        end_copy(ahead, "the rollup node does not name the block to copy");
}

/* What came through the bridge may still be undone at the head, and so may the L1 time from which a guest counts levels. */
static void begin_copy(struct ahead *ahead)
{
    struct ahead_start *start = &ahead->start;

    if (ahead->start.is_copying || clock_now_us() < ahead->start.retry_us ||
        engine_is_compiling(ahead->shared.engine))
        return;
    if (copier_is_loading(start->copier)) {
        set_reason(ahead, "loading the saved part of a copy");
        return;
    }
    if (rollup_view_may_change_chain(ahead->shared.rollup) &&
        !ahead->shared.rollup->state.is_final_ours) {
        set_reason(ahead, AHEAD_NOT_FINAL_TEXT);
        return;
    }
    const struct state_identity identity = shared_identity(&ahead->shared);
    const char *unfinished = copier_block(start->copier, &identity);

    ahead->start.is_copying = true;
    if (unfinished == NULL && takeover_is_pending(&start->takeover, &ahead->shared)) {
        takeover_find_block(&start->takeover, &ahead->shared, on_block, ahead);
        return;
    }
    if (unfinished == NULL &&
        (ahead->shared.rollup->state.items > 0 || ahead->shared.rollup->is_wrapped)) {
        rollup_get(ahead->shared.rollup->client, on_block, ahead, "/global/block/finalized/hash");
        return;
    }
    (void)snprintf(start->block, sizeof start->block, "%s",
                   unfinished != NULL ? unfinished : ahead->shared.rollup->state.hash);
    start->copy = ahead_fetch_kernel(ahead, on_kernel, start->block);
}

/* The checkpoint of a finished copy stays until the state is saved, which takes a while for a large one. */
static void tend_copy(struct ahead *ahead)
{
    const struct ahead_start *start = &ahead->start;

    if (ahead->start.is_copying)
        copier_take_head(start->copier);
    else if (ahead_serves_state(ahead) &&
             (start->saver == NULL || ahead_saved_index(ahead) >= (double)start->copied_index))
        copier_discard(start->copier);
}

void ahead_suspend(struct ahead *ahead)
{
    cancel_copy(ahead);
    ahead_stop_machine(ahead, ahead->shared.rollup->closed);
    ahead_announce(ahead);
}

static void on_preview(void *context, struct durable *durable, const char *failure)
{
    struct ahead *ahead = context;
    const char *cause;

    ahead->start.preview = NULL;
    if (failure != NULL) return; /* asked again at the next head */
    ahead->start.has_previewed = true;
    const enum status status = ahead_load_kernel(&cause, ahead, durable);
    if (status != OK && status != ENGINE_COMPILING)
        log_warn("optimistic: after a replacement, the rollup's kernel could not run here: %s",
                 cause);
    durable_close(durable);
}

void ahead_prepare(struct ahead *ahead, const struct rollup_state *head)
{
    struct ahead_start *start = &ahead->start;

    start->takeover = (struct takeover){.foreign_level = head->level};
    if (!start->has_previewed && start->preview == NULL)
        start->preview = ahead_fetch_kernel(ahead, on_preview, head->hash);
}

/* ---- from the disk --------------------------------------------------------------------------- */

void ahead_reject_saved(struct ahead *ahead, const char *reason)
{
    log_warn("optimistic: the saved state is not used: %s", reason);
    ahead_stop_machine(ahead, reason);
    state_saver_discard(ahead->start.saver);
    begin_copy(ahead);
}

bool ahead_check_saved(struct ahead *ahead, uint64_t index, const struct digest *digest)
{
    if (resume_check_chain(&ahead->start.resume, index, digest)) return true;
    outcomes_disown(ahead->shared.outcomes);
    ahead_reject_saved(ahead, "it has another chain of pre-blocks");
    return false;
}

static void on_expected(void *context, struct durable *durable, const char *failure)
{
    struct ahead *ahead = context;
    struct ahead_start *start = &ahead->start;

    start->query = NULL;
    if (failure != NULL) return; /* asked again at the next head */
    if (resume_matches(&start->resume, durable)) {
        log_info("optimistic: resumed from the state saved at pre-block %" PRIu64,
                 start->resume.index);
        resume_end(&start->resume);
        start->stage = SEARCH_FOUND;
        anchor_confirm(&ahead->anchor);
        cancel_copy(ahead);
        ahead_announce(ahead);
    } else if (optimistic_border(ahead->shared.optimistic) ==
               0) { /* else the upgrade just became final */
        if (resume_is_contradicted(&start->resume, durable))
            outcomes_disown(ahead->shared.outcomes);
        ahead_reject_saved(ahead,
                           "the rollup has another kernel, other parameters or other bridge items");
    }
    durable_close(durable);
}

static void on_resume_poll(evutil_socket_t fd, short what, void *context)
{
    struct ahead *ahead = context;
    struct ahead_start *start = &ahead->start;

    (void)fd;
    (void)what;
    if (!ahead_is_resuming(ahead)) return;
    if (start->query == NULL && resume_has_caught_up(&start->resume, ahead->shared.optimistic,
                                                     &ahead->shared.rollup->state))
        start->query = shared_start_copy(&ahead->shared, on_expected, ahead, "finalized",
                                         start->resume.expected);
    else
        event_add(start->poll, &resume_poll);
}

/* The store names its network and namespace by the chain id alone. */
static void reject_foreign(struct ahead *ahead,
                           const struct digest *found,
                           const struct digest *own)
{
    char theirs[2 * sizeof *found + 1], ours[sizeof theirs], reason[128];

    hex_encode(theirs, found->bytes, sizeof found->bytes);
    hex_encode(ours, own->bytes, sizeof own->bytes);
    (void)snprintf(reason, sizeof reason,
                   "it belongs to another network: committee %.16s; expected committee %.16s",
                   theirs, ours);
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        const struct digest id = namespace_chain_id(&ahead->shared.options.committee->digest, ns);

        if (digest_equal(&id, found))
            (void)snprintf(reason, sizeof reason,
                           "it belongs to namespace %u; expected namespace %u", ns,
                           ahead->shared.options.namespace);
    }
    ahead_reject_saved(ahead, reason);
}

static enum status load_saved_kernels(const char **ret_reason,
                                      struct ahead *ahead,
                                      const struct saved_state *saved)
{
    const enum status status = ahead_load_kernel(ret_reason, ahead, saved->view);

    return status == OK && saved->base != NULL ? ahead_load_kernel(ret_reason, ahead, saved->base)
                                               : status;
}

/* Stays in SEARCH_SAVED while its kernel is being compiled. */
static void begin_resume(struct ahead *ahead, const struct saved_state *saved)
{
    const struct state_identity identity = shared_identity(&ahead->shared);
    const char *reason;
    enum status status;

    ahead->start.stage = SEARCH_COPY;
    if (!digest_equal(&saved->identity.network, &identity.network)) {
        reject_foreign(ahead, &saved->identity.network, &identity.network);
    } else if (memcmp(&saved->identity, &identity, sizeof identity) != 0) {
        ahead_reject_saved(ahead, "it belongs to another rollup or --kernel-state");
    } else if ((status = load_saved_kernels(&reason, ahead, saved)) == ENGINE_COMPILING) {
        set_reason(ahead, reason);
        ahead->start.stage = SEARCH_SAVED;
    } else if (status != OK) {
        log_warn("optimistic: the saved state is not used: %s",
                 ahead->shared.options.kernel_is_pinned ? "--kernel does not name its kernel"
                                                        : "its kernel cannot run");
        if (status == ERR_IO) replay_keep(&ahead->replay, saved);
    } else {
        ahead_start_machine(ahead, durable_snapshot(saved->view), saved->base);
        ahead->start.takeover = (struct takeover){0};
        recording_start(&ahead->recording, RECORDING_RESUMED);
        resume_begin(&ahead->start.resume, ahead->shared.optimistic, ahead->shared.rollup->prefix,
                     clock_now_us());
        ahead->start.stage = SEARCH_RESUMING;
        set_reason(ahead, "the saved state is catching up with the rollup");
        ahead_follow(ahead);
    }
}

static void keep_resuming(struct ahead *ahead)
{
    const struct rollup_state *state = &ahead->shared.rollup->state;

    if (!ahead_check_saved(ahead, state->applied, &state->applied_digest)) return;
    event_add(ahead->start.poll, &resume_poll);
    if (ahead->start.is_copying || engine_is_compiling(ahead->shared.engine) ||
        !resume_is_slow(&ahead->start.resume, ahead->shared.optimistic, state, clock_now_us()))
        return;
    log_warn("optimistic: the saved state is at pre-block %" PRIu64 " and the rollup at %" PRIu64
             "; the replay is stalled or slow, so a copy starts too",
             optimistic_index(ahead->shared.optimistic), state->applied);
    begin_copy(ahead);
}

/* Stays in SEARCH_SAVED while it must wait. */
static void try_saved(struct ahead *ahead)
{
    const struct saved_state *saved = state_saver_state(ahead->start.saver);

    if (saved == NULL)
        ahead->start.stage = SEARCH_COPY;
    else if (rollup_view_is_behind(ahead->shared.rollup))
        set_reason(ahead, "the rollup node is behind L1"); /* its old blocks would contradict it */
    else
        begin_resume(ahead, saved);
}

/* ---- the search ------------------------------------------------------------------------------ */

/* A stage that ends leads to the next one in the same step. */
void ahead_search(struct ahead *ahead)
{
    const struct ahead_start *start = &ahead->start;

    CHECK((ahead->shared.optimistic != NULL) ==
          (start->stage == SEARCH_RESUMING || start->stage == SEARCH_FOUND));
    CHECK(resume_is_active(&start->resume) == (start->stage == SEARCH_RESUMING));
    if (outcomes_is_closed(ahead->shared.outcomes)) return;
    if (start->stage == SEARCH_SAVED) try_saved(ahead);
    if (start->stage == SEARCH_LOADING || start->stage == SEARCH_SAVED) return;
    tend_copy(ahead);
    if (start->stage == SEARCH_RESUMING) keep_resuming(ahead);
    if (start->stage == SEARCH_COPY) begin_copy(ahead);
}

void ahead_search_again(struct ahead *ahead, const char *reason)
{
    struct ahead_start *start = &ahead->start;

    set_reason(ahead, reason);
    resume_end(&start->resume);
    rollup_copy_cancel(start->query);
    start->query = NULL;
    if (start->stage == SEARCH_RESUMING || start->stage == SEARCH_FOUND) start->stage = SEARCH_COPY;
}

void ahead_retry_saved(struct ahead *ahead)
{
    CHECK(ahead->shared.optimistic == NULL);
    if (ahead->start.stage != SEARCH_LOADING) ahead->start.stage = SEARCH_SAVED;
}

static void on_loaded(void *context)
{
    struct ahead *ahead = context;

    ahead->start.stage = SEARCH_SAVED;
    set_reason(ahead, "the rollup was not reached yet");
    if (ahead->shared.rollup->has_state && !ahead->shared.rollup->stopped) ahead_take_head(ahead);
}

static void on_copy_loaded(void *context)
{
    struct ahead *ahead = context;

    if (ahead->shared.rollup->has_state && !ahead->shared.rollup->stopped) ahead_take_head(ahead);
}

static bool take_snapshot(void *context, struct saved_state *ret_state)
{
    const struct ahead *ahead = context;

    if (!ahead_serves_state(ahead) || optimistic_is_redoing(ahead->shared.optimistic)) return false;
    if (!outcomes_flush(ahead->shared.outcomes)) return false;
    *ret_state = early_certified_snapshot(&ahead->early);
    ret_state->identity = shared_identity(&ahead->shared);
    return true;
}

static void sync_outcomes(void *context)
{
    outcomes_sync(((const struct ahead *)context)->shared.outcomes);
}

double ahead_saved_index(const struct ahead *ahead)
{
    const struct saved_state *saved = state_saver_state(ahead->start.saver);
    char path[ROLLUP_PATH_BYTES];

    snprintf(path, sizeof path, "%s/index", ahead->shared.rollup->prefix);
    return saved == NULL ? -1 : (double)durable_number(saved->view, durable_path(path));
}

/* A machine that resumes, rewinds, or leaves a gap to a replay has no state that could be saved. */
static bool is_steady(void *context)
{
    const struct ahead *ahead = context;

    return ahead_serves_state(ahead) && !optimistic_is_redoing(ahead->shared.optimistic) &&
           !ahead->replay.is_wanted;
}

static void on_news(void *ahead)
{
    ahead_announce(ahead);
}

static void on_diverged(void *ahead, const char *reason)
{
    ahead_diverge(ahead, reason);
}

static void on_foreign(void *ahead, const char *reason)
{
    ahead_stop_machine(ahead, reason);
}

static void open_parts(struct ahead *ahead)
{
    const struct ahead_shared *shared = &ahead->shared;

    ahead->anchor = (struct anchor){.shared = shared, .on_foreign = on_foreign};
    ahead->replay = (struct replay){.shared = shared};
    early_open(&ahead->early, shared, is_steady);
    ahead->rebuild = rebuild_open(shared);
    finality_open(&ahead->finality, shared, &ahead->early, &ahead->replay, ahead->rebuild,
                  on_diverged);
    recording_open(&ahead->recording, shared, &ahead->anchor, &ahead->replay);
}

struct ahead *ahead_open(const struct ahead_options *options)
{
    struct ahead *ahead = calloc(1, sizeof *ahead);

    CHECK(ahead != NULL);
    ahead->shared = (struct ahead_shared){
        .options = *options, .rollup = options->rollup, .on_news = on_news, .context = ahead};
    set_reason(ahead, "the rollup was not reached yet");
    ahead->shared.outcomes = outcomes_new(options->outcome_directory, options->outcome_bytes_max);
    ahead->shared.tracker = call_tracker_new(options->calls_directory, options->outcome_bytes_max);
    open_parts(ahead);
    ahead->shared.runner = runner_open(options->base, "machine", 1);
    ahead->workers = runner_open(options->base, "worker", 0);
    ahead->readers =
        runner_open(options->base, "reader", (uint32_t)u64_max(runner_default_threads() / 2, 1));
    ahead->shared.verified = verified_new(ahead->workers);
    ahead->shared.engine = engine_new(options->kernel_cache);
    if (options->kernel_is_pinned)
        engine_stop_compiling(ahead->shared.engine);
    else
        engine_compile_in_memory(ahead->shared.engine);
    engine_use_thread(ahead->shared.engine);

    struct ahead_start *start = &ahead->start;
    start->poll = event_new(ahead->shared.options.base, -1, 0, on_resume_poll, ahead);
    start->compiler_poll =
        event_new(ahead->shared.options.base, -1, EV_PERSIST, on_compiler_poll, ahead);
    CHECK(start->poll != NULL && start->compiler_poll != NULL);
    start->copier = copier_open(&(struct copier_options){
        options->base, options->rollup, options->copy_directory, on_copy_loaded, ahead});
    start->stage = options->state_directory == NULL ? SEARCH_SAVED : SEARCH_LOADING;
    if (start->stage == SEARCH_SAVED) return ahead;
    set_reason(ahead, "loading the saved state");
    start->saver = state_saver_open(&(struct state_saver_options){
        .base = ahead->shared.options.base,
        .directory = ahead->shared.options.state_directory,
        .on_loaded = on_loaded,
        .snapshot = take_snapshot,
        .before_save = sync_outcomes,
        .context = ahead,
    });
    return ahead;
}

void ahead_close(struct ahead *ahead)
{
    outcomes_retry(ahead->shared.outcomes);
    state_saver_close(ahead->start.saver);
    copier_close(ahead->start.copier);
    rollup_copy_cancel(ahead->start.copy);
    rollup_copy_cancel(ahead->start.preview);
    ahead_stop_machine(ahead, "");
    replay_drop(&ahead->replay);
    rebuild_close(ahead->rebuild);
    anchor_stop(&ahead->anchor);
    runner_close(ahead->shared.runner);
    runner_close(ahead->workers);
    runner_close(ahead->readers);
    early_close(&ahead->early);
    finality_close(&ahead->finality);
    event_free(ahead->start.poll);
    event_free(ahead->start.compiler_poll);
    outcomes_close(ahead->shared.outcomes);
    call_tracker_close(ahead->shared.tracker);
    recording_close(&ahead->recording);
    verified_free(ahead->shared.verified);
    engine_close(ahead->shared.engine);
    free(ahead);
}
