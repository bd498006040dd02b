/* One epoch: its core, and what performs that one's actions. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "common/clock.h"
#include "common/log.h"
#include "consensus/node/internal.h"

/* Answers of the storage thread outstanding at once. */
#define STORAGE_REQUESTS 4000u

/* Records that nothing urgent waits for (others' certificates, most of all) go with the next ones that
 * something urgent waits for, or alone when they are so old or so many: a synced write costs the same whatever
 * is in it. */
#define LAZY_US    100000u
#define LAZY_BYTES (256u * 1024u)

/* ---- the core's turn ------------------------------------------------------------------------- */

static bool is_record(const struct core_action *action)
{
    return action->kind == CORE_ACTION_PERSIST || action->kind == CORE_ACTION_ERASE ||
           action->kind == CORE_ACTION_ERASE_BELOW;
}

/* They are about the batch log alone, and are not worth a synced write. */
static bool rests_on_no_record(const struct core_action *action)
{
    return action->kind == CORE_ACTION_LOOK_UP_BATCH ||
           action->kind == CORE_ACTION_ACKNOWLEDGE_BATCH;
}

/* While processors are short, the news of a pre-block's certificate goes with the next beat's first write. An epoch that
 * is closing may have no next one. */
static bool is_urgent(const struct epoch *epoch, const struct core_action *action)
{
    return action->kind != CORE_ACTION_CERTIFY || node_stretched_beat_us(epoch->node) == 0 ||
           epoch->is_closing;
}

/* The durability contract in one place: a record goes into the turn's batch; what follows one waits, also
 * for records whose own step had nothing to say. */
static void take_action(struct epoch *epoch, const struct core_action *action)
{
    if (is_record(action)) {
        if (store_batch_count(epoch->batch) == 0) epoch->batch_since_us = clock_now_us();
        store_batch_add(epoch->batch, action);
    } else if (rests_on_no_record(action) && !epoch->batch_awaited) {
        epoch_perform(epoch, action);
    } else if (store_batch_count(epoch->batch) > 0) {
        outbox_hold(epoch->outbox, action, epoch->token);
        if (is_urgent(epoch, action)) epoch->batch_awaited = true;
    } else if (epoch->token - 1 > epoch->durable || outbox_count(epoch->outbox) > 0) {
        outbox_hold(epoch->outbox, action, epoch->token - 1);
    } else {
        epoch_perform(epoch, action);
    }
}

static void pass_pressure(struct epoch *epoch)
{
    for (uint32_t peer = 0; peer < epoch->file.committee.count; peer++) {
        if (peer == epoch->seat.self) continue;
        worker_set_full(epoch->worker, (authority_t)peer,
                        core_is_full(epoch->core, (authority_t)peer));
    }
    worker_set_closing(epoch->worker, core_closing(epoch->core)->decided > 0);
    if (epoch->next != NULL || epoch->node->pressed == core_is_pressed(epoch->core)) return;
    epoch->node->pressed = !epoch->node->pressed;
    api_set_pressed(epoch->node->api, epoch->node->pressed);
}

static void pass_round(struct epoch *epoch)
{
    if (epoch->round == core_quorum_round(epoch->core)) return;
    epoch->round = core_quorum_round(epoch->core);
    storage_note_round(epoch->storage, epoch->round);
}

void epoch_feed(struct epoch *epoch, struct core_event *event)
{
    struct core_actions actions;

    if (epoch->node->stopping || migrator_is_waiting(epoch->node)) return;
    event->now_us = clock_now_us();
    event->wall_ms = clock_wall_ms();
    event->report = epoch->node->bridge.count;
    event->batch_due_us = in_time_batch_due_us(epoch, event->now_us);
    event->slower = epoch->node->tempo.doublings;
    if (epoch->end == NULL) event->wish = motions_wish(epoch);
    event->approved = motions_approved(epoch);
    actions = core_step(epoch->core, event);
    epoch->node->steps++;
    pass_round(epoch);
    for (size_t i = 0; i < actions.count; i++)
        take_action(epoch, &actions.items[i]);
    if (store_batch_count(epoch->batch) > 0) event_active(epoch->turn_end, EV_TIMEOUT, 0);
    if (core_closing(epoch->core)->decided > 0 && !epoch->is_closing) epochs_wake(epoch->node);
    pass_pressure(epoch);
    timer_arm(epoch->timer, core_deadline_us(epoch->core));
    in_time_plan(epoch);
    if (!event_pending(epoch->node->publishing, EV_TIMEOUT, NULL)) {
        const struct timeval delay = {.tv_usec = SNAPSHOT_DELAY_US};
        event_add(epoch->node->publishing, &delay);
    }
}

void epoch_feed_message(struct epoch *epoch, authority_t peer, struct bytes message)
{
    if (outbox_is_full(epoch->outbox)) return;
    if (node_prechecks(epoch->node))
        precheck_message(epoch->node->precheck, &epoch->file.committee, epoch->seat.self, peer,
                         message, clock_now_us());
    epoch_feed(epoch,
               &(struct core_event){.kind = CORE_EVENT_MESSAGE, .peer = peer, .message = message});
}

/* True when the batch may grow on; then its time to go is set. What is awaited goes at once, but for a hush, and unless
 * the next header lacks nothing but its batch: that would wait for two synced writes. */
static bool batch_may_wait(struct epoch *epoch)
{
    const uint64_t now_us = clock_now_us();
    uint64_t until_us = epoch->batch_since_us + LAZY_US;

    if (epoch->batch_awaited)
        until_us = epoch->sealing.is_over ? in_time_batch_due_us(epoch, now_us) : 0;
    until_us = u64_max(until_us, epoch->hush.until_us);
    if (until_us <= now_us || store_batch_bytes(epoch->batch) >= LAZY_BYTES) return false;
    timer_arm(epoch->turn_end, until_us);
    return true;
}

static void on_turn_end(evutil_socket_t fd, short what, void *context)
{
    struct epoch *epoch = context;
    (void)fd;
    (void)what;
    if (store_batch_count(epoch->batch) == 0 || batch_may_wait(epoch)) return;
    /* No room: the storage thread is behind; its next answer brings us back here. */
    if (!storage_submit_commit(epoch->client, epoch->batch, epoch->token)) return;
    epoch->batch = store_batch_new();
    epoch->batch_awaited = false;
    epoch->token++;
}

static void on_timer(evutil_socket_t fd, short what, void *context)
{
    struct core_event event = {.kind = CORE_EVENT_TIMER};
    (void)fd;
    (void)what;
    epoch_feed(context, &event);
}

/* ---- answers of the storage thread ----------------------------------------------------------- */

/* True when the next action is a broadcast that has to wait; then its time to go is set. */
static bool is_hushed(struct epoch *epoch)
{
    const struct outbox_item *next = outbox_first(epoch->outbox);

    if (next == NULL || next->action.kind != CORE_ACTION_BROADCAST) return false;
    if (epoch->hush.until_us <= clock_now_us()) return false;
    timer_arm(epoch->hush_timer, epoch->hush.until_us);
    return true;
}

/* Performs what has waited for records that are durable now. */
static void release(struct epoch *epoch)
{
    struct outbox_item *item;

    api_cork(epoch->node->api);
    while (!epoch->node->stopping && !is_hushed(epoch) &&
           (item = outbox_take(epoch->outbox, epoch->durable)) != NULL) {
        if (item->frame != NULL)
            epoch_send(epoch, &item->action, item->frame);
        else
            epoch_perform(epoch, &item->action);
        outbox_free(item);
    }
    api_uncork(epoch->node->api);
}

static void on_hush_timer(evutil_socket_t fd, short what, void *epoch)
{
    (void)fd, (void)what;
    release(epoch);
}

static void committed(struct epoch *epoch, uint64_t token)
{
    CHECK(token > epoch->durable);
    epoch->durable = token;
    release(epoch);
}

static enum status take_answer(struct epoch *epoch, struct storage_request *request)
{
    enum status status = request->status;

    if (request->context == &epoch->carry) return carry_completed(epoch, request);
    if (epoch->core == NULL && request->kind != STORAGE_EXPORT) { /* it was stopped meanwhile */
        storage_request_free(request);
        return status == ERR_IO ? status : OK;
    }
    if (request->context == &epoch->late) return late_attest_completed(epoch->late, request);
    if (request->context == &epoch->recertify)
        return recertify_completed(epoch->recertify, request);
    if (request->context == &epoch->backfill) {
        status = backfill_completed(epoch->backfill, request);
        history_post_tip(epoch->node);
        return status;
    }
    switch (request->kind) {
    case STORAGE_APPEND:
    case STORAGE_FIND_BATCH:
    case STORAGE_READ_BATCH:
        return worker_completed(epoch->worker, request);
    case STORAGE_READ_ROWS:
    case STORAGE_SCAN_ROWS:
        return serve_completed(epoch->serve, request);
    case STORAGE_EXPORT:
        epoch->reads--;
        return history_completed(epoch->node, request);
    case STORAGE_COMMIT:
        if (status == OK) committed(epoch, request->token);
        break;
    case STORAGE_RETAIN:
        if (status == OK) epoch->oldest = u64_max(epoch->oldest, request->index);
        history_post_tip(epoch->node);
        break;
    case STORAGE_KINDS:
        CHECK(false);
    }
    storage_request_free(request);
    return status;
}

static void on_storage(evutil_socket_t fd, short what, void *context)
{
    struct epoch *epoch = context;
    struct storage_request *request;
    int taken = 0;

    (void)fd;
    (void)what;
    storage_client_drain_fd(epoch->client);
    while (!epoch->node->stopping && (request = storage_client_take(epoch->client)) != NULL) {
        const enum status status = take_answer(epoch, request);
        if (status == ERR_IO)
            node_stop(epoch->node, status, "a write to the data directory failed");
        if (status == ERR_CORRUPT)
            node_stop(epoch->node, status, "corrupt store, start with --rejoin");
        if (++taken == TAKE_MAX) {
            event_active(epoch->storage_in, EV_READ, 0);
            break;
        }
    }
    if (store_batch_count(epoch->batch) > 0) event_active(epoch->turn_end, EV_TIMEOUT, 0);
}

/* ---- mesh ------------------------------------------------------------------------------------ */

static void on_frame(void *context,
                     authority_t peer,
                     enum mesh_link link,
                     struct buffer *frame,
                     const uint8_t *body,
                     size_t len)
{
    struct epoch *epoch = context;

    if (epoch->node->stopping) return;
    if (migrator_take_frame(epoch, peer, link, (struct bytes){body, len})) return;
    if (link == MESH_BULK && body[0] == WIRE_NO_BATCH)
        worker_no_batch(epoch->worker, peer, body, len);
    if (body[0] == WIRE_WANT_HISTORY || body[0] == WIRE_HISTORY || body[0] == WIRE_NO_HISTORY) {
        transfer_receive(epoch, peer, link, (struct bytes){body, len});
    } else if (link == MESH_BULK && body[0] != WIRE_NO_BATCH) {
        worker_frame(epoch->worker, peer, frame, body, len);
    } else if (body[0] == WIRE_MOTION) {
        motions_receive(epoch, peer, (struct bytes){body + 1, len - 1});
    } else if (body[0] == WIRE_ABOUT) {
        rules_compare(epoch, peer, (struct bytes){body + 1, len - 1});
    } else if (body[0] == WIRE_WANT_GAP) {
        serve_gap(epoch->serve, peer, (struct bytes){body, len});
    } else if (body[0] == WIRE_WANT_ATTESTATIONS || body[0] == WIRE_LATE_ATTESTATION) {
        gaps_receive(epoch, peer, (struct bytes){body, len});
    } else if (body[0] == WIRE_WANT_EXECUTED || body[0] == WIRE_EXECUTED) {
        carry_receive(epoch, peer, (struct bytes){body, len});
    } else if (body[0] == WIRE_GAP) {
        backfill_receive(epoch->backfill, peer, (struct bytes){body, len});
    } else {
        epoch_feed_message(epoch, peer, (struct bytes){body, len});
    }
}

static void on_link(struct epoch *epoch, authority_t peer, enum mesh_link link, bool up)
{
    struct core_event event = {.kind = up ? CORE_EVENT_PEER_UP : CORE_EVENT_PEER_DOWN,
                               .peer = peer};
    if (up && link == MESH_CONTROL) rules_tell(epoch, peer);
    if (up) migrator_link_up(epoch, peer, link);
    if (link != MESH_CONTROL) return;
    if (up) motions_tell(epoch, peer);
    epoch_feed(epoch, &event);
}

static void on_up(void *context, authority_t peer, enum mesh_link link)
{
    on_link(context, peer, link, true);
}

static void on_down(void *context, authority_t peer, enum mesh_link link)
{
    on_link(context, peer, link, false);
}

static void on_stored(void *context, const struct batch_record *record, enum worker_stored how)
{
    struct core_event event = {.kind = CORE_EVENT_BATCH_STORED};

    event.batch.info = (struct batch_info){record->digest, record->id};
    event.batch.bytes = record->bytes;
    event.batch.transactions = record->transactions;
    event.batch.streamed = how == WORKER_STREAMED;
    event.batch.sealed = record->own;
    if (how != WORKER_FOUND) epoch_found_batch(context, record);
    epoch_feed(context, &event);
}

static bool is_useless(void *context, const struct batch_record *record)
{
    const struct epoch *epoch = context;

    return core_is_useless(epoch->core, &(struct batch_info){record->digest, record->id});
}

static void on_repaired(void *context, const struct digest *digest, bool back)
{
    struct epoch *epoch = context;
    struct core_event event = {.kind = CORE_EVENT_BATCH_LOST, .batch.info.digest = *digest};

    exports_repaired(epoch->node->exports, digest, back);
    if (!back) epoch_feed(epoch, &event);
}

/* ---- life ------------------------------------------------------------------------------------ */

/* Every decision, for who asks for that much. */
static void log_decision(void *context, const struct core_trace *trace)
{
    char text[200];

    (void)context;
    if (!log_is_on(LOG_LEVEL_TRACE)) return;
    core_trace_text(text, sizeof text, trace);
    log_trace("core: %s", text);
}

static enum status open_core(struct epoch *epoch, char *ret_error)
{
    struct core_options options = {
        .committee = &epoch->file.committee,
        .self = epoch->seat.self,
        .key = epoch->seat.key,
        .has_signer = epoch->node->options.keyring.signer != NULL,
        .parameters = epoch->node->options.parameters,
        .tracer = log_decision,
        .rejoin = store_is_rejoined(storage_store(epoch->storage)),
    };

    options.parameters.rule = rules_commit_parameters(epoch);
    if (epoch->begin != NULL) options.after = epoch->begin->last;
    if (epoch->begin == NULL) migrator_set_start(epoch->node, &options);
    size_t bytes = core_bytes(&options);
    enum status status;

    /* The core wants zeroes; fresh pages are, and those it never touches cost nothing. */
    epoch->core_memory =
        mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    CHECK(epoch->core_memory != MAP_FAILED);
    epoch->core_bytes = bytes;
    status = core_init(&epoch->core, epoch->core_memory, &options);
    if (status != OK) {
        snprintf(ret_error, NODE_ERROR_BYTES, "key: is not the committee's key of authority %u",
                 epoch->seat.self + 1u);
        return status;
    }
    return epoch_recover(epoch, ret_error);
}

static void place_peers(struct mesh_peer_options *peers, const struct epoch *epoch)
{
    for (uint32_t i = 0; i < epoch->file.committee.count; i++) {
        const struct authority_entry *entry = &epoch->file.entries[i];
        const struct address *addresses[MESH_LINKS] = {&entry->primary, &entry->worker};

        peers[i].name = entry->name;
        peers[i].delay_us = epoch->node->options.delays_us[i];
        /* A number is an address now, a name whenever the peer is dialled. */
        for (uint32_t link = 0; link < MESH_LINKS; link++)
            if (address_of_number(&peers[i].address[link], addresses[link]) != OK)
                peers[i].place[link] = *addresses[link];
    }
}

static enum status open_mesh(struct epoch *epoch, char *ret_error)
{
    struct mesh_peer_options *peers = calloc(AUTHORITIES_MAX, sizeof *peers);
    struct mesh_options options = epoch->node->options.mesh;

    CHECK(peers != NULL);
    place_peers(peers, epoch);
    options.peers = peers;
    options.base = epoch->node->base;
    epoch->linked = epoch->file.committee;
    epoch->linked_as = epoch->number;
    options.committee = &epoch->linked;
    options.self = epoch->seat.self;
    memcpy(options.network_seed, epoch->seat.network_seed, sizeof options.network_seed);
    options.knocks = epoch->begin != NULL;
    options.is_behind_gate = true;
    options.on_frame = on_frame;
    options.on_up = on_up;
    options.on_down = on_down;
    options.context = epoch;
    const enum status status = mesh_open(&epoch->mesh, &options, ret_error, NODE_ERROR_BYTES);
    free(peers);
    return status;
}

static void open_parts(struct epoch *epoch)
{
    const struct worker_options options = {
        .committee = &epoch->file.committee,
        .self = epoch->seat.self,
        .base = epoch->node->base,
        .mesh = epoch->mesh,
        .tickets = epoch->node->tickets,
        .storage = epoch->client,
        .on_stored = on_stored,
        .is_useless = is_useless,
        .on_repaired = on_repaired,
        .context = epoch,
    };

    epoch->worker = worker_open(&options);
    epoch->serve = serve_open(epoch->mesh, epoch->client, &epoch->file.committee);
    epoch->outbox = outbox_open();
    epoch->timer = evtimer_new(epoch->node->base, on_timer, epoch);
    in_time_open(epoch);
    epoch->hush_timer = evtimer_new(epoch->node->base, on_hush_timer, epoch);
    epoch->turn_end = evtimer_new(epoch->node->base, on_turn_end, epoch);
}

/* What there is for subscribers. After a start from a checkpoint none may be here, though the next is not the first. */
static void read_tip(struct epoch *epoch)
{
    struct storage_stats stats;
    struct core_status status = {0};

    storage_get_stats(epoch->storage, &stats);
    if (epoch->core != NULL) {
        core_get_status(epoch->core, &status);
    } else {
        status.preblock_index =
            epoch->begin != NULL ? epoch->begin->last.index : migrator_target(epoch->node, NULL);
        status.certified_index = status.preblock_index = u64_max(
            status.preblock_index, store_number(storage_store(epoch->storage), META_CERTIFIED));
    }
    epoch->oldest = stats.oldest_index > 0 ? stats.oldest_index : status.preblock_index + 1;
    epoch->made = status.preblock_index;
    epoch->certified = status.certified_index;
    epoch->last = status.handover_index;
}

enum status epoch_open(struct epoch *epoch, enum store_mode mode, bool runs, char *ret_error)
{
    const struct storage_options options = {
        .store = {.directory = epoch->directory,
                  .mode = mode,
                  .sync =
                      migrator_is_waiting(epoch->node) ? SYNC_ALWAYS : epoch->node->options.sync,
                  .committee = &epoch->file.committee,
                  .self = epoch->seat.self,
                  .of_anybody = !runs},
        .found = runs ? epoch_found_batch : NULL,
        .context = epoch,
    };
    enum status status = storage_open(&epoch->storage, ret_error, &options);

    if (status != OK) return status;
    CHECK(storage_client_open(&epoch->client, epoch->storage, STORAGE_REQUESTS) == OK);
    epoch->storage_in = event_new(epoch->node->base, storage_client_fd(epoch->client),
                                  EV_READ | EV_PERSIST, on_storage, epoch);
    CHECK(epoch->storage_in != NULL);
    event_add(epoch->storage_in, NULL);
    epoch->batch = store_batch_new();
    epoch->token = 1;
    if (runs) status = rules_keep(epoch, ret_error);
    if (runs && status == OK) status = open_core(epoch, ret_error);
    if (status == OK) read_tip(epoch);
    if (runs && status == OK) history_open_backfill(epoch);
    if (runs && status == OK) gaps_open(epoch);
    return status;
}

enum status epoch_start(struct epoch *epoch, char *ret_error)
{
    const enum status status = open_mesh(epoch, ret_error);

    if (status != OK) return status;
    open_parts(epoch);
    epoch_feed(epoch, &(struct core_event){.kind = CORE_EVENT_START});
    epoch_restore_batches(epoch);
    return OK;
}

void epoch_turn(struct epoch *epoch)
{
    if (migrator_is_waiting(epoch->node)) return;
    worker_set_tempo(epoch->worker, node_stretched_beat_us(epoch->node),
                     epoch->node->tempo.is_starved);
    worker_turn(epoch->worker);
    motions_turn(epoch);
    gaps_turn(epoch);
    on_turn_end(-1, 0, epoch);
}

void epoch_stop(struct epoch *epoch)
{
    if (epoch->core == NULL) return;
    mesh_close(epoch->mesh);
    if (epoch->worker != NULL && epoch->node->result == OK && store_batch_count(epoch->batch) > 0 &&
        storage_submit_commit(epoch->client, epoch->batch, epoch->token))
        epoch->batch = store_batch_new();
    store_batch_clear(epoch->batch);
    timer_free(epoch->timer);
    in_time_close(epoch);
    timer_free(epoch->hush_timer);
    timer_free(epoch->turn_end);
    worker_close(epoch->worker);
    serve_close(epoch->serve);
    gaps_close(epoch);
    backfill_close(epoch->backfill);
    epoch->backfill = NULL;
    outbox_close(epoch->outbox);
    free(epoch->outcome);
    epoch->outcome = NULL;
    signer_line_close(epoch->signer);
    epoch->signer = NULL;
    (void)munmap(epoch->core_memory, epoch->core_bytes);
    storage_drop_ring(epoch->storage);
    epoch->core = NULL;
    epoch->mesh = NULL;
}

void epoch_close(struct epoch *epoch)
{
    epoch_stop(epoch);
    free(epoch->own);
    epoch->own = NULL;
    if (epoch->storage == NULL) return;
    event_free(epoch->storage_in);
    storage_close(epoch->storage);
    storage_client_close(epoch->client);
    store_batch_free(epoch->batch);
    epoch->storage = NULL;
}
