#include "sequencer/ahead/rebuild.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/db/db.h"
#include "common/format/governance.h"
#include "sequencer/ahead/border.h"
#include "sequencer/ahead/past.h"
#include "sequencer/ahead/takeover.h"

/* A rollup node also refuses a request for causes that pass. So a block counts as gone after so many refusals at different heads,
 * which take at least so long. */
#define REFUSALS_MAX    3u
#define REFUSALS_US_MIN UINT64_C(10000000)

/* Of the bridge's log, in one step. The block at which the log has just got the last one still has the first. */
#define ITEMS_MAX     1024u

#define PROGRESS_US   UINT64_C(60000000)
#define REMINDER_US   (60 * PROGRESS_US)

#define NEEDS_ARCHIVE "; it needs a rollup node in history mode archive"

enum stage {
    STAGE_IDLE,
    STAGE_KERNEL,  /* the finalized block says whether the rollup ever had another one */
    STAGE_ORIGIN,  /* `fetched` leads to the first state */
    STAGE_RUNNING, /* `fetched` has items of the log, or a kernel */
    STAGE_MERGING,
    STAGE_FAILED,
};

/* One attempt. */
struct work {
    enum stage stage;
    uint64_t lacking; /* outcomes_lacking */
    uint64_t until;
    struct durable *target; /* the verified block after that pre-block */
    struct durable *known;  /* what the served state had then of kernels and of the bridge */
    struct durable *fetched;
    bool is_fetching_kernel; /* items may come to be needed meanwhile */
    bool waits_for_head;
    uint32_t refusals;
    uint64_t refused_us; /* of the first one */
    uint64_t began_us, progress_us, reminder_us;

    struct runner *runner, *workers;
    struct verified *verified;
    struct outcomes *outcomes;
    struct optimistic *machine;
    struct consensus_stream *stream;
    struct da_preblock *held; /* it needs items that the machine lacks */
    bool has_forcings;
    uint64_t forcings; /* that the pre-blocks so far reach, */
    uint64_t items;    /* and the items that both need */
    bool is_asked;     /* in this run */
    uint64_t index_before;
    struct timers_summary timers_before;
    char failure[256]; /* of the machine */
    struct place merged;
};

struct rebuild {
    const struct ahead_shared *shared;
    char *directory; /* of the outcomes that are not verified yet; NULL: in memory */
    struct event *step;
    struct past past;
    struct work work;
};

static uint64_t read_number(const struct durable *durable, const char *path)
{
    return durable_number(durable, durable_path(path));
}

static void wake(void *rebuild)
{
    event_add(((struct rebuild *)rebuild)->step, &(struct timeval){0, 0});
}

/* ---- the ends -------------------------------------------------------------------------------- */

static void close_stream(struct rebuild *rebuild)
{
    consensus_close_stream(rebuild->shared->options.consensus, rebuild->work.stream);
    rebuild->work.stream = NULL;
}

static void remove_directory(const struct rebuild *rebuild)
{
    if (rebuild->directory != NULL && db_exists(rebuild->directory))
        (void)db_destroy(rebuild->directory, &(struct error_line){0});
}

static void end_work(struct rebuild *rebuild, enum stage next)
{
    struct work *work = &rebuild->work;

    past_cancel(&rebuild->past);
    close_stream(rebuild);
    if (work->held != NULL) da_preblock_free(work->held);
    optimistic_close(work->machine);
    runner_close(work->runner);
    runner_close(work->workers);
    verified_free(work->verified);
    if (work->outcomes != NULL) {
        outcomes_close(work->outcomes);
        remove_directory(rebuild);
    }
    durable_close(work->target);
    durable_close(work->known);
    durable_close(work->fetched);
    *work = (struct work){.stage = next};
    outcomes_expect_rebuild(rebuild->shared->outcomes,
                            rebuild->shared->options.rebuilds && next != STAGE_FAILED);
}

/* Readers then get a gap, so only for a cause that another attempt would meet too. */
static void give_up(struct rebuild *rebuild, const char *reason, const char *advice)
{
    log_warn("outcomes: those before pre-block %" PRIu64 " cannot be rebuilt: %s%s",
             outcomes_lacking(rebuild->shared->outcomes), reason, advice);
    end_work(rebuild, STAGE_FAILED);
    shared_announce(rebuild->shared);
}

static void wait_for_head(struct rebuild *rebuild, const char *reason)
{
    struct work *work = &rebuild->work;

    work->waits_for_head = true;
    if (clock_now_us() < work->reminder_us) return;
    work->reminder_us = clock_now_us() + REMINDER_US;
    log_warn("outcomes: the rebuild is interrupted: %s; trying again at each L1 level; to give "
             "readers a gap instead, restart with --no-rebuild-outcomes",
             reason);
}

static void note_refusal(struct rebuild *rebuild, const char *reason)
{
    struct work *work = &rebuild->work;

    work->waits_for_head = true;
    if (work->refusals++ == 0) work->refused_us = clock_now_us();
    if (work->refusals >= REFUSALS_MAX && clock_now_us() - work->refused_us >= REFUSALS_US_MIN)
        give_up(rebuild, reason, NEEDS_ARCHIVE);
}

static void on_fetched(void *context, struct durable *values, const char *failure, bool is_refused)
{
    struct rebuild *rebuild = context;

    rebuild->work.fetched = values;
    if (failure == NULL)
        wake(rebuild);
    else if (is_refused)
        note_refusal(rebuild, failure);
    else
        wait_for_head(rebuild, failure);
}

static void drop_fetched(struct work *work)
{
    durable_close(work->fetched);
    work->fetched = NULL;
}

/* False unless the kernel of this state can run now. */
static bool load_kernel(struct rebuild *rebuild, const struct durable *state)
{
    const bool is_pinned = rebuild->shared->options.kernel_is_pinned;
    const char *reason = "the rollup has no kernel";
    enum status status = ERR_MALFORMED;
    engine_entry *entry;
    struct bytes wasm;

    if (durable_value(&wasm, state, durable_path(OPTIMISTIC_KERNEL_PATH)))
        status = engine_find(&entry, &reason, rebuild->shared->engine, wasm);
    if (status == ENGINE_COMPILING)
        event_add(rebuild->step, &(struct timeval){0, ENGINE_POLL_US});
    else if (status == ERR_IO && !is_pinned)
        wait_for_head(rebuild, reason);
    else if (status != OK)
        give_up(rebuild, reason,
                is_pinned ? "; --kernel keeps the rollup's earlier kernels from running" : "");
    return status == OK;
}

/* ---- the machine ----------------------------------------------------------------------------- */

static bool before_run(void *context, struct durable *durable)
{
    struct work *work = &((struct rebuild *)context)->work;

    work->is_asked = reports_ask(durable);
    if (work->is_asked) optimistic_offer_calls(work->machine, durable);
    work->index_before = reports_index(durable);
    work->timers_before = reports_timers(durable);
    return work->is_asked;
}

/* An item that L1 forced after a pre-block names the next one. */
static void add_outcome(void *context, const struct outcome_report *report)
{
    struct work *work = context;

    if (report->outcome.preblock <= work->lacking) outcomes_add(work->outcomes, report);
}

static void after_run(void *context, struct durable *durable)
{
    struct rebuild *rebuild = context;
    struct work *work = &rebuild->work;
    const struct digest kernel = verified_kernel_of(durable);
    struct outcome_features features = {0};

    if (!work->is_asked) return;
    verified_note_kernel(work->verified, &kernel,
                         reports_features(&features, durable) ? &features : NULL,
                         rebuild->shared->rollup->address);
    outcomes_begin_run(work->outcomes, read_number(durable, "/forced"), work->index_before);
    outcomes_note_timers(work->outcomes, &work->timers_before);
    (void)reports_drain(durable, add_outcome, work);
    outcomes_end_run(work->outcomes, reports_index(durable));
}

/* The machine never goes back, so its base need not keep old states and items. */
static void on_applied(void *context, uint64_t index)
{
    struct rebuild *rebuild = context;
    struct work *work = &rebuild->work;

    optimistic_finalize(work->machine, UINT64_MAX);
    wake(rebuild);
    if (clock_now_us() < work->progress_us) return;
    work->progress_us = clock_now_us() + PROGRESS_US;
    log_info("outcomes: the rebuild is at pre-block %" PRIu64 " of %" PRIu64, index, work->until);
}

/* The runner is in the middle of its job here, so it cannot be closed. */
static void on_failed(void *context, const char *reason)
{
    struct rebuild *rebuild = context;

    (void)snprintf(rebuild->work.failure, sizeof rebuild->work.failure, "%s", reason);
    wake(rebuild);
}

/* Takes the state. */
static void start_machine(struct rebuild *rebuild, struct durable *state)
{
    const struct ahead_shared *shared = rebuild->shared;
    struct work *work = &rebuild->work;

    work->runner = runner_open(shared->options.base, "rebuild", 1);
    work->workers = runner_open(shared->options.base, "verifier",
                                (uint32_t)u64_max(runner_default_threads() / 2, 1));
    work->verified = verified_new(work->workers);
    struct optimistic_options options = {
        .base = shared->options.base,
        .engine = shared->engine,
        .prefix = "",
        .runner = work->runner,
        .verified = work->verified,
        .on_applied = on_applied,
        .on_failed = on_failed,
        .before_run = before_run,
        .after_run = after_run,
        .on_view = wake,
        .context = rebuild,
    };
    memcpy(options.address, shared->rollup->address, sizeof options.address);
    work->forcings = read_number(state, "/forced");
    work->machine = optimistic_open(&options, state);
    work->stage = STAGE_RUNNING;
    work->refusals = 0;
    wake(rebuild);
}

/* ---- the first state ------------------------------------------------------------------------- */

static bool follows_replacement(const struct work *work)
{
    return durable_has(work->known, durable_path(SUCCESSOR_BASE_PATH)) > 0;
}

static struct durable *paths_of(const char *first, const char *second)
{
    struct durable *paths = durable_new();

    durable_set(paths, durable_path(first), text_view(""));
    durable_set(paths, durable_path(second), text_view(""));
    return paths;
}

/* A rollup that has never announced a kernel still runs its first one, so it needs no old block. */
static void find_kernel(struct rebuild *rebuild)
{
    struct work *work = &rebuild->work;

    if (work->fetched == NULL) {
        past_read_final(&rebuild->past, paths_of(OPTIMISTIC_KERNEL_PATH, "/upgrade"));
        return;
    }
    if (durable_has(work->fetched, durable_path("/upgrade")) > 0) drop_fetched(work);
    work->stage = STAGE_ORIGIN;
    wake(rebuild);
}

static bool open_outcomes(struct rebuild *rebuild)
{
    struct work *work = &rebuild->work;

    remove_directory(rebuild);
    work->outcomes = outcomes_new(rebuild->directory, rebuild->shared->options.outcome_bytes_max);
    (void)outcomes_start(work->outcomes,
                         &(struct outcomes_start){.identity = {{1}}, .begins_chain = true});
    if (!outcomes_is_closed(work->outcomes) && outcomes_view(work->outcomes).header->rows == 0)
        return true;
    outcomes_close(work->outcomes);
    work->outcomes = NULL;
    wait_for_head(rebuild, "its folder cannot be made anew");
    return false;
}

static void find_origin(struct rebuild *rebuild)
{
    struct work *work = &rebuild->work;
    const bool is_replaced = follows_replacement(work);
    struct durable *state = NULL;

    if (work->fetched == NULL) {
        past_find(&rebuild->past,
                  (struct past_query){
                      .path = "/accepted",
                      .takes_block_before = is_replaced,
                      .only = is_replaced ? NULL : paths_of(OPTIMISTIC_KERNEL_PATH, "/accepted")});
        return;
    }
    if (!load_kernel(rebuild, work->fetched) || (work->outcomes == NULL && !open_outcomes(rebuild)))
        return;
    if (!is_replaced)
        state = takeover_originate(work->fetched, rebuild->shared);
    else if (takeover_is_ahead_of(work->fetched, rebuild->shared))
        state = takeover_replace(durable_snapshot(work->fetched), rebuild->shared);
    drop_fetched(work);
    if (state != NULL)
        start_machine(rebuild, state);
    else
        note_refusal(rebuild, "the rollup node lacks the block in which the chain began");
}

/* ---- the bridge, and later kernels ----------------------------------------------------------- */

/* The kernel applies a forcing as soon as it has ended the pre-block before, and takes a missing item for a faulty one. */
static void need_items(struct work *work, uint64_t index, uint64_t delayed)
{
    char path[64];

    work->items = u64_max(work->items, delayed);
    for (; work->forcings < read_number(work->known, "/forced"); work->forcings++) {
        (void)snprintf(path, sizeof path, "/forced/%" PRIu64, work->forcings + 1);
        struct reader forcing = durable_reader(work->known, path);

        if (reader_u64(&forcing) > index) return;
        (void)reader_view(&forcing, 2 * sizeof(uint32_t) + sizeof(uint64_t));
        work->items = u64_max(work->items, reader_u64(&forcing));
    }
}

static bool lacks_items(const struct work *work)
{
    return optimistic_log(work->machine).items < work->items;
}

/* Gives the machine the next items that `source` has. False if it lacks the first. */
static bool add_items(struct work *work, const struct durable *source)
{
    const uint64_t had = optimistic_log(work->machine).items;
    struct durable *news = durable_new();
    uint64_t last = had;
    struct bytes item;
    char path[64];

    for (; last < u64_min(had + ITEMS_MAX, read_number(work->known, "/log")); last++) {
        (void)snprintf(path, sizeof path, "/log/%" PRIu64, last + 1);
        if (!durable_value(&item, source, durable_path(path))) break;
        durable_set(news, durable_path(path), item);
    }
    durable_set_number(news, durable_path("/log"), last);
    if (last > had) (void)optimistic_add_log(work->machine, news);
    durable_close(news);
    return last > had;
}

static void fetch_items(struct rebuild *rebuild)
{
    struct work *work = &rebuild->work;
    const uint64_t had = optimistic_log(work->machine).items;
    const uint64_t last = u64_min(had + ITEMS_MAX, read_number(work->known, "/log"));
    struct durable *paths = durable_new();
    char path[64];

    for (uint64_t number = had + 1; number <= u64_max(last, had + 1); number++) {
        (void)snprintf(path, sizeof path, "/log/%" PRIu64, number);
        durable_set(paths, durable_path(path), text_view(""));
    }
    past_find(
        &rebuild->past,
        (struct past_query){.path = "/log", .least = last, .is_any_chain = true, .only = paths});
}

static void find_items(struct rebuild *rebuild)
{
    struct work *work = &rebuild->work;
    const bool is_fetched = work->fetched != NULL;
    const bool has_added = add_items(work, is_fetched ? work->fetched : work->known);

    drop_fetched(work);
    if (has_added) {
        work->refusals = 0;
        wake(rebuild);
    } else if (is_fetched) {
        note_refusal(rebuild, "the rollup has deleted items of the bridge's log");
    } else {
        fetch_items(rebuild);
    }
}

/* The served state has the last kernel, and knows every upgrade that failed. */
static void pass_border(struct rebuild *rebuild)
{
    struct work *work = &rebuild->work;
    const uint64_t border = optimistic_border(work->machine);
    const bool is_fetched = work->fetched != NULL;

    if (is_fetched && !load_kernel(rebuild, work->fetched)) return;
    const bool has_passed =
        optimistic_upgrade(work->machine, is_fetched ? work->fetched : work->known);
    drop_fetched(work);
    work->is_fetching_kernel = !has_passed;
    if (has_passed) {
        work->refusals = 0;
        wake(rebuild);
    } else if (is_fetched) {
        note_refusal(rebuild, "the rollup node lacks a kernel that has run");
    } else {
        struct durable *paths = durable_new();

        border_add_paths(paths, "", border);
        past_find(&rebuild->past,
                  (struct past_query){.path = "/index", .least = border, .only = paths});
    }
}

/* ---- pre-blocks ------------------------------------------------------------------------------ */

static void pace(struct rebuild *rebuild)
{
    struct work *work = &rebuild->work;

    if (work->held != NULL && !lacks_items(work)) {
        optimistic_add(work->machine, work->held);
        work->held = NULL;
    }
    if (optimistic_given(work->machine) + (work->held != NULL) == work->until)
        close_stream(rebuild);
    if (work->stream != NULL)
        consensus_pause(rebuild->shared->options.consensus, work->stream,
                        work->held != NULL || optimistic_is_full(work->machine) ||
                            outcomes_is_full(work->outcomes));
}

static void on_preblock(void *context, struct da_preblock *preblock)
{
    struct rebuild *rebuild = context;
    struct work *work = &rebuild->work;

    CHECK(work->held == NULL);
    work->held = preblock;
    need_items(work, preblock->header.index,
               optimistic_base(work->machine) != NULL ? preblock->header.delayed : 0);
    pace(rebuild);
    if (work->held != NULL) wake(rebuild);
}

static void on_ended(void *context, const struct stream_end *end)
{
    struct rebuild *rebuild = context;

    if (end->is_pruned_by_all) {
        give_up(rebuild, end->reason, "; name an observer or a member that has it in --export-url");
        return;
    }
    wait_for_head(rebuild, end->reason);
    close_stream(rebuild);
}

static void follow(struct rebuild *rebuild)
{
    struct work *work = &rebuild->work;
    const struct consensus_follow from = {optimistic_given(work->machine), on_preblock, on_ended,
                                          rebuild, false};

    if (work->stream == NULL && from.from < work->until)
        work->stream = consensus_open_stream(rebuild->shared->options.consensus, &from);
}

/* All forcings come before the first pre-block, when going back costs nothing. */
static void add_forcings(struct work *work)
{
    struct durable *news = durable_new();
    struct durable *forcings = durable_subtree(work->known, durable_path("/forced"));

    durable_set_tree(news, durable_path("/forced"), forcings);
    (void)optimistic_add_log(work->machine, news);
    durable_close(forcings);
    durable_close(news);
    work->has_forcings = true;
}

static void verify(struct rebuild *rebuild)
{
    struct work *work = &rebuild->work;
    struct marks_point point;

    if (marks_compare(&point, optimistic_marks(work->machine), work->target) != MARKS_EQUAL) {
        give_up(rebuild, "its results are not L1's", "");
        return;
    }
    optimistic_close(work->machine);
    work->machine = NULL;
    work->merged = place_last(work->lacking - 1);
    work->stage = STAGE_MERGING;
    wake(rebuild);
}

static void run(struct rebuild *rebuild)
{
    struct work *work = &rebuild->work;

    if (work->failure[0] != '\0') {
        give_up(rebuild, work->failure, "");
        return;
    }
    if (!work->has_forcings) need_items(work, 0, 0);
    if (lacks_items(work) && !work->is_fetching_kernel) {
        find_items(rebuild);
        return;
    }
    if (!work->has_forcings) add_forcings(work);
    if (optimistic_border(work->machine) > 0) {
        pass_border(rebuild);
        return;
    }
    pace(rebuild);
    follow(rebuild);
    if (optimistic_given(work->machine) == work->until && optimistic_is_idle(work->machine))
        verify(rebuild);
}

static void merge(struct rebuild *rebuild)
{
    struct work *work = &rebuild->work;
    struct outcomes *outcomes = rebuild->shared->outcomes;
    const enum status status = outcomes_merge(outcomes, work->outcomes, &work->merged);

    if (status == ERR_IO) {
        wait_for_head(rebuild, "a store of outcomes has failed");
    } else if (status == ERR_FULL) {
        wake(rebuild);
    } else {
        log_info("outcomes: rebuilt those before pre-block %" PRIu64 " in %.2f s", work->lacking,
                 (double)(clock_now_us() - work->began_us) / 1e6);
        end_work(rebuild, STAGE_IDLE);
        shared_announce(rebuild->shared);
    }
}

static void on_step(evutil_socket_t fd, short what, void *context)
{
    struct rebuild *rebuild = context;
    const struct work *work = &rebuild->work;

    (void)fd;
    (void)what;
    if (work->waits_for_head || rebuild->past.copy != NULL || rebuild->shared->rollup->stopped)
        return;
    if (work->stage == STAGE_KERNEL)
        find_kernel(rebuild);
    else if (work->stage == STAGE_ORIGIN)
        find_origin(rebuild);
    else if (work->stage == STAGE_RUNNING)
        run(rebuild);
    else if (work->stage == STAGE_MERGING)
        merge(rebuild);
}

/* ---- life ------------------------------------------------------------------------------------ */

/* A snapshot of the whole state would come to hold a second copy of it. */
static struct durable *copy_known(const struct durable *view)
{
    static const char *const paths[] = {"/log", "/forced", "/fault", OPTIMISTIC_KERNEL_PATH,
                                        SUCCESSOR_BASE_PATH};
    struct durable *known = durable_new();

    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        struct durable *part = durable_subtree(view, durable_path(paths[i]));

        durable_set_tree(known, durable_path(paths[i]), part);
        durable_close(part);
    }
    return known;
}

bool rebuild_needs_block(const struct rebuild *rebuild)
{
    return rebuild->shared->options.rebuilds && rebuild->work.stage == STAGE_IDLE &&
           outcomes_lacking(rebuild->shared->outcomes) > 0;
}

void rebuild_aim(struct rebuild *rebuild,
                 const struct marks_point *point,
                 const struct durable *block)
{
    const struct ahead_shared *shared = rebuild->shared;
    const struct outcome_header *header = outcomes_view(shared->outcomes).header;
    const uint64_t lacking = outcomes_lacking(shared->outcomes);
    struct work *work = &rebuild->work;

    /* Only items that L1 forced before the first pre-block may be lacking, and that may never come. */
    if (!rebuild_needs_block(rebuild) || header->has_gap ||
        u64_min(point->index, header->finalized) < u64_min(lacking - 1, header->through))
        return;
    if (point->check != MARKS_CHECK_DIGEST) {
        give_up(rebuild, "the kernel has no digest of results, with which to verify them", "");
        return;
    }
    *work = (struct work){.lacking = lacking,
                          .until = point->index,
                          .target = durable_snapshot(block),
                          .known = copy_known(optimistic_view(shared->optimistic)),
                          .began_us = clock_now_us(),
                          .progress_us = clock_now_us() + PROGRESS_US};
    work->stage = follows_replacement(work) ? STAGE_ORIGIN : STAGE_KERNEL;
    log_info("outcomes: rebuilding those before pre-block %" PRIu64 ", from the start of the chain",
             lacking);
    wake(rebuild);
}

void rebuild_take_head(struct rebuild *rebuild)
{
    struct work *work = &rebuild->work;

    if (work->stage == STAGE_IDLE || work->stage == STAGE_FAILED) return;
    if (outcomes_lacking(rebuild->shared->outcomes) == 0 && work->stage != STAGE_MERGING) {
        log_info("outcomes: the rebuild ends, because newer ones have filled --outcome-bytes");
        end_work(rebuild, STAGE_IDLE);
        return;
    }
    if (work->outcomes != NULL) outcomes_retry(work->outcomes);
    work->waits_for_head = false;
    wake(rebuild);
}

void rebuild_reset(struct rebuild *rebuild)
{
    end_work(rebuild, STAGE_IDLE);
}

struct rebuild *rebuild_open(const struct ahead_shared *shared)
{
    struct rebuild *rebuild = calloc(1, sizeof *rebuild);
    const char *outcomes = shared->options.outcome_directory;

    CHECK(rebuild != NULL);
    rebuild->shared = shared;
    rebuild->past = (struct past){.shared = shared, .done = on_fetched, .context = rebuild};
    rebuild->step = event_new(shared->options.base, -1, 0, on_step, rebuild);
    CHECK(rebuild->step != NULL);
    CHECK(outcomes == NULL || asprintf(&rebuild->directory, "%s.rebuilt", outcomes) > 0);
    remove_directory(rebuild);
    rebuild_reset(rebuild);
    return rebuild;
}

void rebuild_close(struct rebuild *rebuild)
{
    rebuild_reset(rebuild);
    event_free(rebuild->step);
    free(rebuild->directory);
    free(rebuild);
}
