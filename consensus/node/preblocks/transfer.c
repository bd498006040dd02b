#include "consensus/node/preblocks/transfer.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/timer.h"
#include "consensus/node/preblocks/migrator.h"

/* Of a link's budget: for a frame that is malformed or was not asked for, and for a run that fails verification. */
#define USELESS_BYTES_PER_US 16u
#define FALSE_RUN_US         1000000u

/* The whole pre-blocks at the end of a hole that one call may look at. */
#define WHOLE_SCAN_MAX 4096u

struct transfer {
    const struct runtime *runtime;
    struct stores *stores;
    const struct migrator *migrator;
    const struct holds *holds;
    transfer_limit *limit;
    void *limit_context;

    uint64_t epoch; /* by whose committee the two below number the peers */
    struct fetch fetch;
    struct ranges lacking[NAMESPACES_MAX]; /* within the limit, as of the last step of `fetch` */
    struct supply supply;
    struct event *supply_timer;
    uint64_t run_epoch; /* in which the run came that is being verified */
    bool has_dropped_run;
    struct log_change logged;
};

/* NULL while there are no links that `fetch` and `supply` could use. */
static const struct epoch *linked_epoch(const struct transfer *transfer)
{
    const struct epoch *present = epochs_present(transfer->stores->epochs);

    return present != NULL && present->mesh != NULL && present->number == transfer->epoch ? present
                                                                                          : NULL;
}

static void send_on(const struct transfer *transfer,
                    authority_t peer,
                    enum mesh_link link,
                    struct bytes body)
{
    const struct epoch *epoch = linked_epoch(transfer);
    struct buffer *frame = buffer_frame(body);

    if (epoch != NULL) (void)mesh_send(epoch->mesh, peer, link, frame);
    buffer_unref(frame);
}

/* ---- what is missing ------------------------------------------------------------------------- */

/* What the epochs that have ended, but still run, have yet to order and certify here. */
static struct ranges catching_up(const struct transfer *transfer, namespace_t ns)
{
    struct ranges ranges = {0};

    for (const struct epoch *epoch = transfer->stores->epochs->oldest; epoch != NULL;
         epoch = epoch->next)
        if (epoch->core != NULL && epoch->end != NULL)
            ranges_add(&ranges, (struct range){epoch->preblocks[ns].certified + 1,
                                               epoch_end_index(epoch, ns) + 1});
    return ranges;
}

/* The oldest pre-block that this node should have. */
static uint64_t first_wanted(const struct transfer *transfer, namespace_t ns)
{
    return u64_min(past_view(transfer->stores->past)->floors.of[ns],
                   hold_first_reported(transfer->holds, ns));
}

/* What retention says to keep, and only a fetch can bring. */
static struct ranges lacking(const struct transfer *transfer, namespace_t ns)
{
    const struct epoch *present = epochs_present(transfer->stores->epochs);
    const struct ranges coming = catching_up(transfer, ns),
                        lost = stores_lost(transfer->stores, ns);
    struct ranges readable = stores_held(transfer->stores, ns), ranges = {0};

    if (present == NULL) return ranges;
    ranges_subtract(&readable, &past_view(transfer->stores->past)->damaged[ns]);
    ranges_add(&ranges, (struct range){first_wanted(transfer, ns),
                                       u64_max(present->preblocks[ns].oldest,
                                               migrator_target(transfer->migrator, NULL) + 1)});
    ranges_subtract(&ranges, &readable);
    ranges_subtract(&ranges, &coming);
    ranges_unite(&ranges, &lost);
    return ranges;
}

/* The one that ends the epoch of this pre-block; NULL: it is of the newest epoch. */
static const struct handover *next_handover(const struct transfer *transfer, uint64_t index)
{
    const struct lineage *lineage = transfer->runtime->network->lineage;

    for (uint64_t number = lineage_first(lineage)->epoch; number < lineage_newest(lineage)->epoch;
         number++) {
        const struct handover *end = lineage_end_of(lineage, number, tagged_namespace(index));

        if (end != NULL && preblock_tagged_index(&end->last) >= index) return end;
    }
    return NULL;
}

/* What this node lacks between `index` and the handover of its epoch. While there is any, retired keys could have made the
 * pre-block above `index`. */
static struct ranges unlinked(const struct transfer *transfer, uint64_t index)
{
    const struct ranges held = stores_held(transfer->stores, tagged_namespace(index));
    const struct handover *end = next_handover(transfer, index);
    struct ranges rest = {0};

    if (end != NULL)
        ranges_add(&rest, (struct range){index + 1, preblock_tagged_index(&end->last) + 1});
    ranges_subtract(&rest, &held);
    return rest;
}

/* The holes that no peer has. Below an unobtainable hole of an ended epoch, the node also has no digest to check an answer
 * against. Only reports use this: the fetch goes on trying every hole. */
static struct ranges unobtainable(const struct transfer *transfer,
                                  struct ranges holes,
                                  namespace_t ns)
{
    struct ranges ranges = transfer->fetch.chains[ns].denied;

    ranges_subtract(&holes, &ranges);
    for (; holes.count > 0; holes.count--) {
        const struct range hole = holes.items[holes.count - 1];
        struct ranges above = unlinked(transfer, hole.end - 1);
        const uint64_t size = ranges_size(&above);

        ranges_subtract(&above, &ranges);
        if (ranges_size(&above) < size) ranges_add(&ranges, hole);
    }
    return ranges;
}

/* Without those that no peer can supply and no rollup needs. */
static struct ranges missing(const struct transfer *transfer, namespace_t ns)
{
    const uint64_t last_free = hold_last_free(transfer->holds, ns);
    struct ranges ranges = lacking(transfer, ns), needless = unobtainable(transfer, ranges, ns);

    if (last_free < UINT64_MAX) ranges_remove(&needless, (struct range){last_free + 1, UINT64_MAX});
    ranges_subtract(&ranges, &needless);
    return ranges;
}

/* Above the highest hole that a peer may still fill; 0: there is none. */
static uint64_t fetching_end(const struct transfer *transfer, struct ranges holes, namespace_t ns)
{
    const struct ranges lost = unobtainable(transfer, holes, ns);

    ranges_subtract(&holes, &lost);
    return holes.count > 0 ? holes.items[holes.count - 1].end : 0;
}

struct transfer_status transfer_status(const struct transfer *transfer, namespace_t ns)
{
    const struct ranges coming = catching_up(transfer, ns);
    struct ranges ranges = missing(transfer, ns);
    struct transfer_status status = {.missing = ranges_size(&ranges) + ranges_size(&coming),
                                     .fetching_end = fetching_end(transfer, ranges, ns)};

    ranges_subtract(&ranges, &transfer->fetch.chains[ns].stalled);
    status.under_way = ranges_size(&ranges) + ranges_size(&coming);
    return status;
}

bool transfer_has_all(const struct transfer *transfer, struct range range)
{
    const namespace_t ns = tagged_namespace(range.begin);
    struct ranges rest = {0};

    ranges_add(&rest, range);
    ranges_subtract(&rest, &past_view(transfer->stores->past)->held[ns]);
    ranges_subtract(&rest, &transfer->fetch.chains[ns].denied);
    return rest.count == 0 && transfer->fetch.phase != FETCH_STORING;
}

/* From the best to the worst. */
enum hole_state { COMPLETE, PRUNED, FETCHING, UNANSWERED, UNREADABLE, LOST };

/* Of the namespace's highest hole that counts. */
static enum hole_state state_of(const struct transfer *transfer,
                                struct range *ret_hole,
                                namespace_t ns)
{
    const struct fetch_chain *chain = &transfer->fetch.chains[ns];
    const struct ranges all = lacking(transfer, ns);

    if (all.count == 0) return COMPLETE;
    const struct ranges needed = missing(transfer, ns);
    *ret_hole = needed.count > 0 ? needed.items[needed.count - 1] : all.items[all.count - 1];
    const uint64_t last = ret_hole->end - 1;

    if (needed.count == 0) return PRUNED;
    if (ranges_have(&chain->denied, last)) return LOST;
    if (!ranges_have(&chain->stalled, last)) return FETCHING;
    const struct ranges lost = stores_lost(transfer->stores, ns);
    return ranges_have(&lost, last) && ranges_have(&chain->refused, last) ? UNREADABLE : UNANSWERED;
}

/* Reports the namespace that is worst off. */
static void log_state(struct transfer *transfer)
{
    static const char *const texts[] = {
        [FETCHING] = "fetching them from peers",
        [UNANSWERED] = "no peer in reach supplies them; do not wipe another member",
        [UNREADABLE] = "no peer can read them either; restore the members' batch files",
        [PRUNED] = "no peer keeps them either",
        [LOST] = "a rollup may need them, and no peer has them",
    };
    enum hole_state state = COMPLETE;
    struct range hole = {0};

    for (namespace_t ns = 0; ns <= epochs_last_namespace(transfer->stores->epochs); ns++) {
        struct range highest = {0};
        const enum hole_state found = state_of(transfer, &highest, ns);

        if (found <= state) continue;
        state = found;
        hole = highest;
    }
    if (!log_changed(&transfer->logged, state)) return;
    const bool is_loss = state == PRUNED && stores_lost_batches(transfer->stores) > 0;
    if (state == COMPLETE)
        log_info("history: no pre-block is missing any more");
    else
        log_at(state >= UNANSWERED || is_loss ? LOG_LEVEL_WARN : LOG_LEVEL_INFO,
               "history: pre-blocks %" PRIu64 " to %s are missing here: %s",
               tagged_number(hole.begin), index_text(hole.end - 1).text, texts[state]);
}

/* ---- fetching -------------------------------------------------------------------------------- */

/* Retention gives up the rest at one of its next turns, or makes room for it. It cannot give up a running epoch's last rounds. */
static struct ranges to_fetch(const struct transfer *transfer, namespace_t ns)
{
    struct ranges ranges = lacking(transfer, ns);

    if (ranges.count == 0) return ranges;
    const uint64_t recent = lost_first_recent(epochs_present(transfer->stores->epochs)->lost, ns);

    ranges_remove(&ranges,
                  (struct range){0, u64_min(transfer->limit(transfer->limit_context, ns), recent)});
    return ranges;
}

/* A span of lost pre-blocks also covers whole ones, such as those restored below one that failed. */
static struct range whole_end(const struct transfer *transfer, struct range hole)
{
    const namespace_t ns = tagged_namespace(hole.begin);
    const struct ranges held = stores_held(transfer->stores, ns);
    struct range whole = {hole.end, hole.end};
    struct ranges spans = {0};

    for (const struct epoch *epoch = transfer->stores->epochs->oldest; epoch != NULL;
         epoch = epoch->next)
        ranges_add_lost(&spans, epoch->lost, ns);
    while (whole.begin > hole.begin && range_size(whole) < WHOLE_SCAN_MAX &&
           ranges_have(&spans, whole.begin - 1) && ranges_have(&held, whole.begin - 1) &&
           stores_lacking_epoch(transfer->stores, whole.begin - 1) == NULL)
        whole.begin--;
    return whole;
}

static void step_fetch(struct transfer *transfer)
{
    const struct epoch *epoch = linked_epoch(transfer);
    const bool migrates = migrator_is_waiting(transfer->migrator);

    if (transfer->has_dropped_run) fetch_stored(&transfer->fetch, true, clock_now_us());
    transfer->has_dropped_run = false;
    if (epoch == NULL || !(epoch->ready || migrates) || transfer->runtime->stopping) return;
    struct fetch_peers peers = {.count = epoch->file.committee.count - 1};

    for (authority_t peer = 0; peer < epoch->file.committee.count; peer++)
        if (migrates && authority_set_has(&transfer->runtime->options.migrate_without, peer))
            peers.count--;
        else if (authority_set_has(&epoch->rules.suppliers, peer) &&
                 mesh_is_up(epoch->mesh, peer, MESH_CONTROL) &&
                 mesh_is_up(epoch->mesh, peer, MESH_BULK))
            authority_set_add(&peers.reachable, peer);
    for (namespace_t ns = 0; ns <= epochs_last_namespace(transfer->stores->epochs); ns++)
        transfer->lacking[ns] = to_fetch(transfer, ns);
    fetch_step(&transfer->fetch, transfer->lacking, &peers, clock_now_us());
    log_state(transfer);
}

/* Of a migration's end, a handover, or the checkpoint from which a core has started and not yet gone on. Else NULL. */
static const struct digest *known_digest(const struct transfer *transfer, uint64_t index)
{
    const namespace_t ns = tagged_namespace(index);
    const struct handover *end = next_handover(transfer, index);
    const struct digest *migrated;

    if (end == NULL && migrator_target(transfer->migrator, &migrated) == index) return migrated;
    if (end != NULL && preblock_tagged_index(&end->last) == index) return &end->digest;
    for (const struct epoch *epoch = transfer->stores->epochs->oldest; epoch != NULL;
         epoch = epoch->next)
        if (epoch->core != NULL && ns <= epoch->file.last_namespace &&
            core_chain(epoch->core, ns)->index == tagged_number(index))
            return &core_chain(epoch->core, ns)->digest;
    return NULL;
}

static void find_anchor(void *context, uint64_t index)
{
    struct transfer *transfer = context;
    const struct digest *known = known_digest(transfer, index);
    const struct range whole = whole_end(transfer, transfer->fetch.hole);

    if (range_size(whole) > 0)
        fetch_pass(&transfer->fetch, whole);
    else if (stores_lacking_epoch(transfer->stores, index) != NULL)
        fetch_without_anchor(&transfer->fetch); /* the store has the digest of each batch */
    else if (unlinked(transfer, index).count > 0)
        fetch_set_anchor(&transfer->fetch, NULL, clock_now_us());
    else if (known != NULL || !stores_read(transfer->stores, index + 1, false, &transfer->fetch))
        fetch_set_anchor(&transfer->fetch, known, clock_now_us());
}

/* `successor`: the pre-block above the hole; NULL: it could not be read. */
static void take_anchor(struct transfer *transfer, const struct rope *successor)
{
    const struct preblock header =
        successor != NULL ? run_item_header(successor) : (struct preblock){0};

    fetch_set_anchor(&transfer->fetch, successor != NULL ? &header.previous : NULL, clock_now_us());
}

static void send_question(void *transfer, authority_t peer, struct bytes body)
{
    send_on(transfer, peer, MESH_CONTROL, body);
}

/* The pre-block may have been repaired, pruned or passed to history meanwhile. Then the next step chooses a hole anew. */
static void restore_run(struct transfer *transfer, struct buffer *run, uint64_t end)
{
    struct epoch *epoch = stores_lacking_epoch(transfer->stores, end - 1);
    struct storage_request *request = storage_request_new(STORAGE_RESTORE);

    request->buffer = run;
    request->index = end;
    transfer->has_dropped_run = epoch == NULL || !storage_submit(epoch->client, request);
    if (transfer->has_dropped_run)
        storage_request_free(request);
    else
        epoch->reads++;
}

static void take_run(void *context,
                     struct buffer *run,
                     struct range asked,
                     const struct digest *anchor)
{
    struct transfer *transfer = context;

    transfer->run_epoch = transfer->epoch;
    if (anchor == NULL)
        restore_run(transfer, run, asked.end);
    else
        past_take_run(transfer->stores->past, run, asked, anchor);
}

void transfer_run_done(struct transfer *transfer, const char *refusal)
{
    const struct epoch *epoch = linked_epoch(transfer);
    const authority_t peer = transfer->fetch.peer;

    if (refusal != NULL && epoch != NULL && epoch->number == transfer->run_epoch) {
        log_warn("history: the answer of %s is refused: %s", epoch->file.entries[peer].name,
                 refusal);
        mesh_charge(epoch->mesh, peer, MESH_BULK, FALSE_RUN_US);
    }
    fetch_stored(&transfer->fetch, refusal == NULL, clock_now_us());
    step_fetch(transfer);
}

/* ---- supplying ------------------------------------------------------------------------------- */

static void step_supply(struct transfer *transfer)
{
    timer_arm(transfer->supply_timer, supply_step(&transfer->supply, clock_now_us()));
}

static void on_supply_timer(evutil_socket_t fd, short what, void *transfer)
{
    (void)fd, (void)what;
    step_supply(transfer);
}

static enum supply_read read_for_peer(void *context, uint64_t index)
{
    struct transfer *transfer = context;
    const namespace_t ns = tagged_namespace(index);

    if (ns >= NAMESPACES_MAX) return SUPPLY_NOT_HELD;
    const struct ranges held = stores_held(transfer->stores, ns),
                        coming = catching_up(transfer, ns);

    if (ranges_have(&coming, index) || stores_awaits_certificate(transfer->stores, index))
        return SUPPLY_UNREADABLE;
    if (!ranges_have(&held, index)) return SUPPLY_NOT_HELD;
    return stores_read(transfer->stores, index, true, &transfer->supply) ? SUPPLY_READING
                                                                         : SUPPLY_UNREADABLE;
}

static void send_answer(void *transfer, authority_t peer, struct bytes body)
{
    send_on(transfer, peer, MESH_BULK, body);
}

/* ---- both ------------------------------------------------------------------------------------ */

void transfer_retry(struct transfer *transfer)
{
    if (transfer->fetch.phase == FETCH_CHOOSING) fetch_reset(&transfer->fetch);
    transfer->fetch.retry_us = 0;
}

void transfer_turn(struct transfer *transfer)
{
    const uint64_t newest = transfer->runtime->network->newest.committee.epoch;

    if (transfer->epoch != newest) {
        transfer->epoch = newest;
        fetch_reset(&transfer->fetch);
        supply_reset(&transfer->supply);
    }
    step_fetch(transfer);
}

void transfer_receive(struct transfer *transfer,
                      const struct epoch *epoch,
                      authority_t peer,
                      enum mesh_link link,
                      struct bytes body)
{
    const bool is_question = body.data[0] == WIRE_WANT_HISTORY;
    const bool is_useful =
        epoch == linked_epoch(transfer) &&
        (is_question ? supply_receive(&transfer->supply, peer, body)
                     : fetch_receive(&transfer->fetch, peer, body, clock_now_us()));

    if (!is_useful) mesh_charge(epoch->mesh, peer, link, body.len / USELESS_BYTES_PER_US);
    if (is_question)
        step_supply(transfer);
    else
        step_fetch(transfer);
}

bool transfer_take_read(struct transfer *transfer, const struct storage_request *request)
{
    const struct rope *subdag = request->status == OK ? request->subdag : NULL;

    if (request->context == &transfer->fetch) {
        take_anchor(transfer, subdag);
        step_fetch(transfer);
        return true;
    }
    if (request->context != &transfer->supply) return false;
    supply_add(&transfer->supply, subdag, clock_now_us());
    step_supply(transfer);
    return true;
}

struct transfer *transfer_open(const struct runtime *runtime,
                               struct stores *stores,
                               const struct migrator *migrator,
                               const struct holds *holds,
                               transfer_limit *limit,
                               void *limit_context)
{
    struct transfer *transfer = calloc(1, sizeof *transfer);

    CHECK(transfer != NULL);
    transfer->runtime = runtime;
    transfer->stores = stores;
    transfer->migrator = migrator;
    transfer->holds = holds;
    transfer->limit = limit;
    transfer->limit_context = limit_context;
    transfer->fetch.options =
        (struct fetch_options){find_anchor, send_question, take_run, transfer};
    transfer->supply.options = (struct supply_options){read_for_peer, send_answer, transfer};
    transfer->supply_timer = evtimer_new(transfer->runtime->base, on_supply_timer, transfer);
    transfer->logged.any = true; /* a complete history at the start is no news */
    return transfer;
}

void transfer_close(struct transfer *transfer)
{
    if (transfer == NULL) return;
    fetch_reset(&transfer->fetch);
    supply_reset(&transfer->supply);
    event_free(transfer->supply_timer);
    free(transfer);
}
