#include "sequencer/ahead/early.h"

#include <inttypes.h>

#include "common/clock.h"

/* After so long without a certificate the sequencer is not ready. */
#define OVERDUE_US UINT64_C(30000000)

/* The n-th pre-block that was given early, from 0. */
static const struct early_record *record_at(const struct early *early, uint64_t n)
{
    return &early->records[n % EARLY_PREBLOCKS_MAX];
}

bool early_is_uncertified(const struct early *early)
{
    return early->gate.reached < early->gate.needed;
}

uint64_t early_certified_limit(const struct early *early)
{
    return early_is_uncertified(early) ? record_at(early, early->gate.reached)->index - 1
                                       : UINT64_MAX;
}

bool early_is_overdue(const struct early *early)
{
    return early_is_uncertified(early) &&
           clock_now_us() - record_at(early, early->gate.reached)->given_us > OVERDUE_US;
}

/* ---- the newest state that may be saved ------------------------------------------------------ */

static struct saved_state snapshot_of(const struct durable *view, const struct durable *base)
{
    return (struct saved_state){.view = durable_snapshot(view),
                                .base = base == NULL ? NULL : durable_snapshot(base)};
}

static struct saved_state snapshot_of_machine(const struct early *early)
{
    return snapshot_of(optimistic_view(early->shared->optimistic),
                       optimistic_base(early->shared->optimistic));
}

struct saved_state early_certified_snapshot(const struct early *early)
{
    const struct saved_state *kept = &early->certified;

    if (early_is_uncertified(early)) return snapshot_of(kept->view, kept->base);
    return snapshot_of_machine(early);
}

static void promote_candidate(struct early *early)
{
    if (early->candidate.view == NULL || early->candidate_needs > early->gate.reached) return;
    saved_state_clear(&early->certified);
    early->certified = early->candidate;
    early->candidate = (struct saved_state){0};
}

/* Under load the machine is always beyond the certificates, so its state must be kept until they have caught up with it. */
static void take_candidate(struct early *early)
{
    if (early->candidate.view != NULL) return;
    (void)outcomes_flush(early->shared->outcomes); /* the saver looks for a failure itself */
    early->candidate = snapshot_of_machine(early);
    early->candidate_needs = early->gate.needed;
    promote_candidate(early);
}

/* ---- the own members' streams ---------------------------------------------------------------- */

static void close_source(struct early_source *source)
{
    consensus_close_stream(source->early->shared->options.consensus, source->stream);
    da_preblock_free(source->next);
    source->stream = NULL;
    source->next = NULL;
}

/* Until the next head. */
static void leave_source(struct early_source *source, const char *reason)
{
    if (log_changed(&source->failure_logged, true))
        log_warn("optimistic: --own-node-url %s: %s; trying again at each L1 level", source->url,
                 reason);
    close_source(source);
}

static void on_preblock(void *context, struct da_preblock *preblock)
{
    struct early_source *source = context;

    CHECK(source->next == NULL);
    source->next = preblock;
    consensus_pause(source->early->shared->options.consensus, source->stream, true);
    early_wake(source->early);
}

static void on_ended(void *source, const struct stream_end *end)
{
    leave_source(source, end->reason);
}

static void open_source(struct early_source *source)
{
    const struct early *early = source->early;
    const struct consensus_follow follow = {.from = optimistic_given(early->shared->optimistic),
                                            .on_preblock = on_preblock,
                                            .on_ended = on_ended,
                                            .context = source};

    source->stream = consensus_open_own(early->shared->options.consensus,
                                        (uint32_t)(source - early->sources), &follow);
}

/* ---- executing ------------------------------------------------------------------------------- */

/* Of the last pre-block that the machine was given; NULL if that is not known, or if a rewind has to repeat uncertified ones. */
static const struct digest *given_digest(const struct early *early)
{
    const uint64_t given = optimistic_given(early->shared->optimistic);

    if (!early_is_uncertified(early)) return chain_digest(early->shared->options.chain, given);
    const struct early_record *last = record_at(early, early->gate.needed - 1);
    return last->index == given ? &last->digest : NULL;
}

static bool has_room(const struct early *early)
{
    const struct db_gate *gate = &early->gate;

    return gate->needed - gate->reached < EARLY_PREBLOCKS_MAX &&
           !optimistic_is_full(early->shared->optimistic) &&
           !outcomes_is_full(early->shared->outcomes);
}

static void execute(struct early_source *source)
{
    struct early *early = source->early;
    struct da_preblock *preblock = source->next;

    take_candidate(early);
    early->records[early->gate.needed++ % EARLY_PREBLOCKS_MAX] = (struct early_record){
        preblock->header.index, preblock->digest, clock_now_us(), source->url};
    source->next = NULL;
    (void)log_changed(&source->failure_logged, false);
    early->shared->options.on_early(early->shared->options.context, preblock);
    optimistic_add(early->shared->optimistic, preblock);
    consensus_pause(early->shared->options.consensus, source->stream, false);
    early_wake(early); /* for the other sources */
}

/* The certified stream or a nearer member was faster. A member that was away does not send all that it missed. */
static void pass_over(struct early_source *source, uint64_t given)
{
    if (given - source->next->header.index >= EARLY_PREBLOCKS_MAX) {
        close_source(source);
        open_source(source);
        return;
    }
    da_preblock_free(source->next);
    source->next = NULL;
    consensus_pause(source->early->shared->options.consensus, source->stream, false);
}

static void take_next(struct early_source *source)
{
    const struct early *early = source->early;
    const struct preblock *header = &source->next->header;
    const uint64_t given = optimistic_given(early->shared->optimistic);
    const struct digest *previous = given_digest(early);

    if (header->index <= given)
        pass_over(source, given);
    else if (header->index > given + 1 || previous == NULL ||
             !early->is_steady(early->shared->context) || !has_room(early))
        return;
    else if (digest_equal(&header->previous, previous))
        execute(source);
    else
        leave_source(source, "its pre-blocks do not extend the executed ones");
}

static void on_step(evutil_socket_t fd, short what, void *context)
{
    struct early *early = context;

    (void)fd;
    (void)what;
    for (size_t i = 0; i < early->shared->options.own_urls.count; i++)
        if (early->sources[i].next != NULL) take_next(&early->sources[i]);
}

void early_wake(struct early *early)
{
    if (early->step != NULL) event_active(early->step, 0, 0);
}

void early_take_head(struct early *early)
{
    for (size_t i = 0; i < early->shared->options.own_urls.count; i++)
        if (early->sources[i].stream == NULL && early->is_steady(early->shared->context))
            open_source(&early->sources[i]);
    early_wake(early);
}

/* ---- certificates ---------------------------------------------------------------------------- */

static void open_gate(struct early *early, uint64_t reached)
{
    early->gate.reached = reached;
    outcomes_release(early->shared->outcomes);
    call_tracker_release(early->shared->tracker);
    promote_candidate(early);
    if (early_is_uncertified(early)) return;
    saved_state_clear(&early->certified);
    saved_state_clear(&early->candidate);
}

/* Also compares what an earlier machine executed, because clients have seen that too. */
bool early_note_certified(struct early *early,
                          const struct da_preblock *preblock,
                          struct error_line *error)
{
    const uint64_t count = early->gate.needed;

    for (uint64_t n = u64_minus(count, EARLY_PREBLOCKS_MAX); n < count; n++) {
        const struct early_record *record = record_at(early, n);

        if (record->index != preblock->header.index) continue;
        if (!digest_equal(&record->digest, &preblock->digest)) {
            early->is_contradicted = true;
            (void)error_line_set(error, ERR_CONFLICT,
                                 "--own-node-url %s sent another pre-block %" PRIu64
                                 " than the committee certified",
                                 record->url, record->index);
            return false;
        }
        if (n >= early->gate.reached) open_gate(early, n + 1);
    }
    early_wake(early);
    return true;
}

const struct digest *early_digest(const struct early *early, uint64_t index)
{
    for (uint64_t n = early->gate.reached; n < early->gate.needed; n++)
        if (record_at(early, n)->index == index) return &record_at(early, n)->digest;
    return NULL;
}

uint64_t early_age_us(const struct early *early, uint64_t index)
{
    const uint64_t count = early->gate.needed;
    uint64_t age_us = chain_age_us(early->shared->options.chain, index);

    /* A record can be of a false pre-block that only an earlier machine had. */
    if (index > optimistic_given(early->shared->optimistic)) return age_us;
    for (uint64_t n = u64_minus(count, EARLY_PREBLOCKS_MAX); n < count; n++)
        if (record_at(early, n)->index == index)
            age_us = u64_max(age_us, clock_now_us() - record_at(early, n)->given_us);
    return age_us;
}

/* ---- life ------------------------------------------------------------------------------------ */

void early_open(struct early *early,
                const struct ahead_shared *shared,
                bool (*is_steady)(void *context))
{
    const struct config_list *urls = &shared->options.own_urls;

    *early = (struct early){.shared = shared, .is_steady = is_steady};
    if (urls->count == 0) return;
    CHECK(urls->count <= MEMBERS_OWN_MAX);
    for (size_t i = 0; i < urls->count; i++)
        early->sources[i] = (struct early_source){.early = early, .url = urls->items[i]};
    early->step = event_new(early->shared->options.base, -1, 0, on_step, early);
    CHECK(early->step != NULL);
    outcomes_set_gate(early->shared->outcomes, &early->gate);
    call_tracker_set_gate(early->shared->tracker, &early->gate);
}

void early_stop(struct early *early)
{
    for (size_t i = 0; i < early->shared->options.own_urls.count; i++)
        close_source(&early->sources[i]);
    if (!early_is_uncertified(early)) return;
    outcomes_discard(early->shared->outcomes);
    call_tracker_discard(early->shared->tracker);
    open_gate(early, early->gate.needed);
}

void early_close(struct early *early)
{
    if (early->step != NULL) event_free(early->step);
}
