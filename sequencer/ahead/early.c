/* Gives the machine the pre-blocks of the operator's own members before their certificates, and compares each with the certified
 * one. README.md, "Executing before the certificate", has the rules and why they suffice. */
#include <inttypes.h>

#include "common/clock.h"
#include "sequencer/ahead/internal.h"

/* After so long without a certificate the sequencer is not ready. */
#define OVERDUE_US UINT64_C(30000000)

/* The n-th pre-block that was given early, from 0. */
static const struct early_record *record_at(const struct ahead_early *early, uint64_t n)
{
    return &early->records[n % EARLY_PREBLOCKS_MAX];
}

bool ahead_is_uncertified(const struct ahead *ahead)
{
    return ahead->early.gate.reached < ahead->early.gate.needed;
}

uint64_t ahead_certified_limit(const struct ahead *ahead)
{
    const struct ahead_early *early = &ahead->early;

    return ahead_is_uncertified(ahead) ? record_at(early, early->gate.reached)->index - 1
                                       : UINT64_MAX;
}

bool ahead_certificate_is_overdue(const struct ahead *ahead)
{
    const struct ahead_early *early = &ahead->early;

    return ahead_is_uncertified(ahead) &&
           clock_now_us() - record_at(early, early->gate.reached)->given_us > OVERDUE_US;
}

/* ---- the newest state that may be saved ------------------------------------------------------ */

static struct saved_state snapshot_of(const struct durable *view, const struct durable *base)
{
    return (struct saved_state){.view = durable_snapshot(view),
                                .base = base == NULL ? NULL : durable_snapshot(base)};
}

static struct saved_state snapshot_of_machine(const struct ahead *ahead)
{
    return snapshot_of(optimistic_view(ahead->optimistic), optimistic_base(ahead->optimistic));
}

struct saved_state ahead_certified_snapshot(const struct ahead *ahead)
{
    const struct saved_state *kept = &ahead->early.certified;

    if (ahead_is_uncertified(ahead)) return snapshot_of(kept->view, kept->base);
    return snapshot_of_machine(ahead);
}

static void promote_candidate(struct ahead_early *early)
{
    if (early->candidate.view == NULL || early->candidate_needs > early->gate.reached) return;
    saved_state_clear(&early->certified);
    early->certified = early->candidate;
    early->candidate = (struct saved_state){0};
}

/* Under load the machine is always beyond the certificates, so its state must be kept until they have caught up with it. */
static void take_candidate(struct ahead *ahead)
{
    struct ahead_early *early = &ahead->early;

    if (early->candidate.view != NULL) return;
    (void)outcomes_flush(ahead->recording.outcomes); /* the saver looks for a failure itself */
    early->candidate = snapshot_of_machine(ahead);
    early->candidate_needs = early->gate.needed;
    promote_candidate(early);
}

/* ---- the own members' streams ---------------------------------------------------------------- */

static void close_source(struct early_source *source)
{
    consensus_close_stream(source->ahead->options.consensus, source->stream);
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
    consensus_pause(source->ahead->options.consensus, source->stream, true);
    ahead_wake_early(source->ahead);
}

static void on_ended(void *source, const struct stream_end *end)
{
    leave_source(source, end->reason);
}

static void open_source(struct early_source *source)
{
    const struct ahead *ahead = source->ahead;
    const struct consensus_follow follow = {.from = optimistic_given(ahead->optimistic),
                                            .on_preblock = on_preblock,
                                            .on_ended = on_ended,
                                            .context = source};

    source->stream = consensus_open_own(ahead->options.consensus,
                                        (uint32_t)(source - ahead->early.sources), &follow);
}

/* ---- executing ------------------------------------------------------------------------------- */

/* A machine that resumes, rewinds, or leaves a gap to a replay has no state that could be saved. */
static bool is_steady(const struct ahead *ahead)
{
    return ahead_serves_state(ahead) && !optimistic_is_redoing(ahead->optimistic) &&
           !ahead->replay.is_wanted;
}

/* Of the last pre-block that the machine was given; NULL if that is not known, or if a rewind has to repeat uncertified ones. */
static const struct digest *given_digest(const struct ahead *ahead)
{
    const uint64_t given = optimistic_given(ahead->optimistic);

    if (!ahead_is_uncertified(ahead)) return chain_digest(ahead->options.chain, given);
    const struct early_record *last = record_at(&ahead->early, ahead->early.gate.needed - 1);
    return last->index == given ? &last->digest : NULL;
}

static bool has_room(const struct ahead *ahead)
{
    const struct db_gate *gate = &ahead->early.gate;

    return gate->needed - gate->reached < EARLY_PREBLOCKS_MAX &&
           !optimistic_is_full(ahead->optimistic) && !outcomes_is_full(ahead->recording.outcomes);
}

static void execute(struct early_source *source)
{
    struct ahead *ahead = source->ahead;
    struct ahead_early *early = &ahead->early;
    struct da_preblock *preblock = source->next;

    take_candidate(ahead);
    early->records[early->gate.needed++ % EARLY_PREBLOCKS_MAX] = (struct early_record){
        preblock->header.index, preblock->digest, clock_now_us(), source->url};
    source->next = NULL;
    (void)log_changed(&source->failure_logged, false);
    ahead->options.on_early(ahead->options.context, preblock);
    optimistic_add(ahead->optimistic, preblock);
    consensus_pause(ahead->options.consensus, source->stream, false);
    ahead_wake_early(ahead); /* for the other sources */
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
    consensus_pause(source->ahead->options.consensus, source->stream, false);
}

static void take_next(struct early_source *source)
{
    const struct ahead *ahead = source->ahead;
    const struct preblock *header = &source->next->header;
    const uint64_t given = optimistic_given(ahead->optimistic);
    const struct digest *previous = given_digest(ahead);

    if (header->index <= given)
        pass_over(source, given);
    else if (header->index > given + 1 || previous == NULL || !is_steady(ahead) || !has_room(ahead))
        return;
    else if (digest_equal(&header->previous, previous))
        execute(source);
    else
        leave_source(source, "its pre-blocks do not extend the executed ones");
}

static void on_step(evutil_socket_t fd, short what, void *context)
{
    struct ahead *ahead = context;

    (void)fd;
    (void)what;
    for (size_t i = 0; i < ahead->options.own_urls.count; i++)
        if (ahead->early.sources[i].next != NULL) take_next(&ahead->early.sources[i]);
}

void ahead_wake_early(struct ahead *ahead)
{
    if (ahead->early.step != NULL) event_active(ahead->early.step, 0, 0);
}

void ahead_tend_early(struct ahead *ahead)
{
    for (size_t i = 0; i < ahead->options.own_urls.count; i++)
        if (ahead->early.sources[i].stream == NULL && is_steady(ahead))
            open_source(&ahead->early.sources[i]);
    ahead_wake_early(ahead);
}

/* ---- certificates ---------------------------------------------------------------------------- */

static void open_gate(struct ahead *ahead, uint64_t reached)
{
    struct ahead_early *early = &ahead->early;

    early->gate.reached = reached;
    outcomes_release(ahead->recording.outcomes);
    call_tracker_release(ahead->recording.tracker);
    promote_candidate(early);
    if (ahead_is_uncertified(ahead)) return;
    saved_state_clear(&early->certified);
    saved_state_clear(&early->candidate);
}

/* Also compares what an earlier machine executed, because clients have seen that too. */
bool ahead_note_certified(struct ahead *ahead,
                          const struct da_preblock *preblock,
                          struct error_line *error)
{
    struct ahead_early *early = &ahead->early;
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
        if (n >= early->gate.reached) open_gate(ahead, n + 1);
    }
    ahead_wake_early(ahead);
    return true;
}

const struct digest *ahead_early_digest(const struct ahead *ahead, uint64_t index)
{
    const struct ahead_early *early = &ahead->early;

    for (uint64_t n = early->gate.reached; n < early->gate.needed; n++)
        if (record_at(early, n)->index == index) return &record_at(early, n)->digest;
    return NULL;
}

uint64_t ahead_age_us(const struct ahead *ahead, uint64_t index)
{
    const struct ahead_early *early = &ahead->early;
    const uint64_t count = early->gate.needed;
    uint64_t age_us = chain_age_us(ahead->options.chain, index);

    /* A record can be of a false pre-block that only an earlier machine had. */
    if (index > optimistic_given(ahead->optimistic)) return age_us;
    for (uint64_t n = u64_minus(count, EARLY_PREBLOCKS_MAX); n < count; n++)
        if (record_at(early, n)->index == index)
            age_us = u64_max(age_us, clock_now_us() - record_at(early, n)->given_us);
    return age_us;
}

/* ---- life ------------------------------------------------------------------------------------ */

void ahead_open_early(struct ahead *ahead)
{
    const struct config_list *urls = &ahead->options.own_urls;
    struct ahead_early *early = &ahead->early;

    if (urls->count == 0) return;
    CHECK(urls->count <= MEMBERS_OWN_MAX);
    for (size_t i = 0; i < urls->count; i++)
        early->sources[i] = (struct early_source){.ahead = ahead, .url = urls->items[i]};
    early->step = event_new(ahead->options.base, -1, 0, on_step, ahead);
    CHECK(early->step != NULL);
    outcomes_set_gate(ahead->recording.outcomes, &early->gate);
    call_tracker_set_gate(ahead->recording.tracker, &early->gate);
}

void ahead_stop_early(struct ahead *ahead)
{
    for (size_t i = 0; i < ahead->options.own_urls.count; i++)
        close_source(&ahead->early.sources[i]);
    if (!ahead_is_uncertified(ahead)) return;
    outcomes_discard(ahead->recording.outcomes);
    call_tracker_discard(ahead->recording.tracker);
    open_gate(ahead, ahead->early.gate.needed);
}
