/* Where the optimistic state starts from: the saved state, or a copy from the rollup node. docs/operating/sequencer-state.md. */
#include <inttypes.h>
#include <stdio.h>

#include "common/clock.h"
#include "sequencer/internal.h"

/* How often a resuming machine is asked whether it has caught up. */
static const struct timeval resume_poll = {0, 10000};

static void set_reason(struct sequencer *sequencer, const char *reason)
{
    snprintf(sequencer->copy_reason, sizeof sequencer->copy_reason, "%s", reason);
}

static struct rollup_copy *start_copy(struct sequencer *sequencer,
                                      rollup_copy_done *done,
                                      const char *block,
                                      const struct durable *only)
{
    return rollup_copy_start(&(struct rollup_copy_options){
        .base = sequencer->base,
        .node = sequencer->options.rollup_node,
        .tls = sequencer->options.rollup_node_tls,
        .block = block,
        .kernel_state = &sequencer->options.kernel_state,
        .only = only,
        .done = done,
        .context = sequencer,
    });
}

struct rollup_copy *sequencer_fetch_kernel(struct sequencer *sequencer,
                                           rollup_copy_done *done,
                                           const char *block)
{
    struct durable *only = durable_new();
    char accepted[ROLLUP_PATH_BYTES];

    snprintf(accepted, sizeof accepted, "%s/accepted", sequencer->prefix);
    durable_set(only, durable_path(accepted), durable_path(""));
    durable_set(only, durable_path(OPTIMISTIC_KERNEL_PATH), durable_path(""));
    struct rollup_copy *copy = start_copy(sequencer, done, block, only);
    durable_close(only);
    return copy;
}

/* Loads the kernel of a state, which may compile it. Returns NULL, or why it cannot run. */
static const char *load_kernel(struct sequencer *sequencer, const struct durable *durable)
{
    engine_entry *entry;
    const char *reason;
    struct bytes wasm;

    if (!durable_value(&wasm, durable, durable_path(OPTIMISTIC_KERNEL_PATH)))
        return "it is missing";
    return engine_find(&entry, &reason, sequencer->engine, wasm) == OK ? NULL : reason;
}

bool sequencer_has_kernel(struct sequencer *sequencer, const struct durable *durable)
{
    return load_kernel(sequencer, durable) == NULL;
}

/* ---- from the rollup node -------------------------------------------------------------------- */

static void end_copy(struct sequencer *sequencer, const char *reason)
{
    sequencer->start.copy = NULL;
    sequencer->copying = false;
    set_reason(sequencer, reason);
}

static void on_copied(void *context, struct durable *durable, const char *failure)
{
    struct sequencer *sequencer = context;
    const uint64_t took_us = clock_now_us() - sequencer->start.copy_us;

    if (failure != NULL) {
        log_warn("optimistic: %s", failure);
        end_copy(sequencer, failure);
        sequencer->copy_retry_us = clock_now_us() + took_us; /* a long copy loads the node */
        return;
    }
    end_copy(sequencer, "");
    sequencer_stop_machine(sequencer, ""); /* a saved state that is still catching up */
    sequencer_start_machine(sequencer, durable, NULL);
    sequencer_follow(sequencer);
    sequencer->start.copies++;
    log_info("optimistic: copied the rollup's state in %.1f s; running the kernel from pre-block "
             "%" PRIu64 " on",
             (double)took_us / 1e6, optimistic_given(sequencer->optimistic));
}

/* The kernel comes first, because a state is of no use without its code. */
static void on_kernel(void *context, struct durable *durable, const char *failure)
{
    struct sequencer *sequencer = context;

    if (failure != NULL) {
        end_copy(sequencer, failure);
    } else if (!optimistic_is_installed(durable, sequencer->prefix)) {
        end_copy(sequencer, "the rollup's first block is not final yet");
    } else if ((failure = load_kernel(sequencer, durable)) != NULL) {
        char reason[sizeof sequencer->copy_reason];

        if (sequencer->options.kernel_is_pinned)
            snprintf(reason, sizeof reason, "%s: --kernel, --next-kernel", failure);
        else
            snprintf(reason, sizeof reason, "the rollup's kernel cannot run: %s", failure);
        end_copy(sequencer, reason);
        log_warn("optimistic: %s", sequencer->copy_reason);
        sequencer->copy_retry_us = clock_now_us() + RETRY_US;
    } else {
        set_reason(sequencer, "copying the state from the rollup node");
        sequencer->start.copy_us = clock_now_us();
        sequencer->start.copy = start_copy(sequencer, on_copied, sequencer->start.block, NULL);
    }
    durable_close(durable);
}

static void on_finalized(void *context, const json_t *json, const char *failure)
{
    struct sequencer *sequencer = context;
    struct ahead_start *start = &sequencer->start;

    if (sequencer->stopped || !sequencer->copying || start->copy != NULL) return;
    if (failure == NULL && rollup_read_hash(start->block, json))
        start->copy = sequencer_fetch_kernel(sequencer, on_kernel, start->block);
    else
        end_copy(sequencer, "the rollup node does not name its finalized block");
}

/* What came through the bridge may still be undone at the head. */
static void begin_copy(struct sequencer *sequencer)
{
    struct ahead_start *start = &sequencer->start;

    if (sequencer->copying || clock_now_us() < sequencer->copy_retry_us) return;
    sequencer->copying = true;
    if (sequencer->state.items > 0) {
        rollup_get(sequencer->rollup, on_finalized, sequencer, "/global/block/finalized/hash");
        return;
    }
    memcpy(start->block, sequencer->state.hash, sizeof start->block);
    start->copy = sequencer_fetch_kernel(sequencer, on_kernel, start->block);
}

/* ---- from the disk --------------------------------------------------------------------------- */

static struct state_identity own_identity(const struct sequencer *sequencer)
{
    const struct config_list *paths = &sequencer->options.kernel_state;
    struct state_identity identity = {.network = sequencer->options.committee->digest};

    memcpy(identity.rollup, sequencer->address, sizeof identity.rollup);
    for (size_t i = 0; i < paths->count; i++) {
        const struct digest before = identity.paths;
        const struct bytes parts[] = {{before.bytes, sizeof before.bytes},
                                      durable_path(paths->items[i])};
        crypto_hash(&identity.paths, parts, 2);
    }
    return identity;
}

void sequencer_reject_saved(struct sequencer *sequencer, const char *reason)
{
    log_warn("optimistic: the saved state is not used: %s", reason);
    sequencer_stop_machine(sequencer, reason);
    state_saver_discard(sequencer->start.saver);
    begin_copy(sequencer);
}

bool sequencer_check_saved(struct sequencer *sequencer, uint64_t index, const struct digest *digest)
{
    if (resume_check_chain(&sequencer->start.resume, index, digest)) return true;
    sequencer_reject_saved(sequencer, "it has another chain of pre-blocks");
    return false;
}

static void on_expected(void *context, struct durable *durable, const char *failure)
{
    struct sequencer *sequencer = context;
    struct ahead_start *start = &sequencer->start;

    start->query = NULL;
    if (failure != NULL) return; /* asked again at the next head */
    if (resume_matches(&start->resume, durable)) {
        log_info("optimistic: resumed from the state saved at pre-block %" PRIu64,
                 start->resume.index);
        resume_end(&start->resume);
        rollup_copy_cancel(start->copy);
        end_copy(sequencer, "");
    } else {
        sequencer_reject_saved(
            sequencer, "the rollup has another kernel, other parameters or other bridge items");
    }
    durable_close(durable);
}

static void on_resume_poll(evutil_socket_t fd, short what, void *context)
{
    struct sequencer *sequencer = context;
    struct ahead_start *start = &sequencer->start;

    (void)fd;
    (void)what;
    if (!resume_is_active(&start->resume)) return;
    if (start->query == NULL &&
        resume_has_caught_up(&start->resume, sequencer->optimistic, &sequencer->state))
        start->query = start_copy(sequencer, on_expected, "finalized", start->resume.expected);
    else
        event_add(start->poll, &resume_poll);
}

/* The store names its network by the committee's digest alone. */
static void reject_foreign(struct sequencer *sequencer,
                           const struct digest *found,
                           const struct digest *own)
{
    char theirs[2 * sizeof *found + 1], ours[sizeof theirs], reason[128];

    hex_encode(theirs, found->bytes, sizeof found->bytes);
    hex_encode(ours, own->bytes, sizeof own->bytes);
    (void)snprintf(reason, sizeof reason,
                   "it belongs to another network: committee %.16s; expected committee %.16s",
                   theirs, ours);
    sequencer_reject_saved(sequencer, reason);
}

static void begin_resume(struct sequencer *sequencer, const struct saved_state *saved)
{
    const struct state_identity identity = own_identity(sequencer);

    if (!digest_equal(&saved->identity.network, &identity.network)) {
        reject_foreign(sequencer, &saved->identity.network, &identity.network);
    } else if (memcmp(&saved->identity, &identity, sizeof identity) != 0) {
        sequencer_reject_saved(sequencer, "it belongs to another rollup or --kernel-state");
    } else if (!sequencer_has_kernel(sequencer, saved->view) ||
               (saved->base != NULL && !sequencer_has_kernel(sequencer, saved->base))) {
        log_warn("optimistic: the saved state is not used: %s",
                 sequencer->options.kernel_is_pinned ? "--kernel does not name its kernel"
                                                     : "its kernel cannot run");
    } else {
        sequencer_start_machine(sequencer, durable_snapshot(saved->view), saved->base);
        resume_begin(&sequencer->start.resume, sequencer->optimistic, sequencer->prefix,
                     clock_now_us());
        set_reason(sequencer, "the saved state is catching up with the rollup");
        sequencer_follow(sequencer);
    }
}

static void keep_resuming(struct sequencer *sequencer)
{
    const struct rollup_state *state = &sequencer->state;

    if (!sequencer_check_saved(sequencer, state->applied, &state->applied_digest)) return;
    event_add(sequencer->start.poll, &resume_poll);
    if (sequencer->copying ||
        !resume_is_slow(&sequencer->start.resume, sequencer->optimistic, state, clock_now_us()))
        return;
    log_warn("optimistic: the saved state is at pre-block %" PRIu64 " and the rollup at %" PRIu64
             "; the replay is stalled or slow, so a copy starts too",
             optimistic_index(sequencer->optimistic), state->applied);
    begin_copy(sequencer);
}

void sequencer_find_state(struct sequencer *sequencer)
{
    struct ahead_start *start = &sequencer->start;
    const struct saved_state *saved = state_saver_state(start->saver);

    if (start->loading) return;
    if (!start->tried_saved && saved != NULL) {
        if (sequencer_is_behind(sequencer)) { /* its old blocks would contradict the saved state */
            set_reason(sequencer, "the rollup node is behind L1");
            return;
        }
        begin_resume(sequencer, saved);
    }
    start->tried_saved = true;
    if (resume_is_active(&start->resume)) keep_resuming(sequencer);
    if (sequencer->optimistic == NULL) begin_copy(sequencer);
}

static void on_loaded(void *context)
{
    struct sequencer *sequencer = context;

    sequencer->start.loading = false;
    set_reason(sequencer, "the rollup was not reached yet");
    if (sequencer->has_state && !sequencer->stopped) sequencer_keep_ahead(sequencer);
}

static bool take_snapshot(void *context, struct saved_state *ret_state)
{
    const struct sequencer *sequencer = context;

    if (!sequencer_serves_state(sequencer) || optimistic_is_redoing(sequencer->optimistic))
        return false;
    const struct durable *base = optimistic_base(sequencer->optimistic);
    *ret_state = (struct saved_state){
        .identity = own_identity(sequencer),
        .view = durable_snapshot(optimistic_view(sequencer->optimistic)),
        .base = base == NULL ? NULL : durable_snapshot(base),
    };
    return true;
}

bool sequencer_serves_state(const struct sequencer *sequencer)
{
    return sequencer->optimistic != NULL && !resume_is_active(&sequencer->start.resume);
}

double sequencer_saved_index(const struct sequencer *sequencer)
{
    const struct saved_state *saved = state_saver_state(sequencer->start.saver);
    char path[ROLLUP_PATH_BYTES];

    snprintf(path, sizeof path, "%s/index", sequencer->prefix);
    return saved == NULL ? -1 : (double)durable_number(saved->view, durable_path(path));
}

void sequencer_open_ahead(struct sequencer *sequencer)
{
    struct ahead_start *start = &sequencer->start;

    start->poll = event_new(sequencer->base, -1, 0, on_resume_poll, sequencer);
    CHECK(start->poll != NULL);
    if (sequencer->options.state_directory == NULL) return;
    start->loading = true;
    set_reason(sequencer, "loading the saved state");
    start->saver = state_saver_open(&(struct state_saver_options){
        .base = sequencer->base,
        .directory = sequencer->options.state_directory,
        .on_loaded = on_loaded,
        .snapshot = take_snapshot,
        .context = sequencer,
    });
}

void sequencer_close_ahead(struct sequencer *sequencer)
{
    state_saver_close(sequencer->start.saver);
    rollup_copy_cancel(sequencer->start.copy);
    sequencer_stop_machine(sequencer, "");
    event_free(sequencer->start.poll);
}
