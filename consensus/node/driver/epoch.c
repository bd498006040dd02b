/* Opens, starts and stops one epoch's store, core and worker. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "common/clock.h"
#include "common/election/election.h"
#include "common/format/lanes.h"
#include "common/log.h"
#include "common/timer.h"
#include "consensus/node/driver/internal.h"
#include "consensus/node/preblocks/retention.h"

static void on_timer(evutil_socket_t fd, short what, void *context)
{
    struct core_event event = {.kind = CORE_EVENT_TIMER};
    (void)fd;
    (void)what;
    epoch_feed(context, &event);
}

static void on_found(void *context, const struct batch_record *record)
{
    struct epoch *epoch = context;

    own_batches_add(&epoch->own, record);
}

static void check_room(struct epoch *epoch)
{
    epoch->may_skip = retention_may_skip(&epoch->driver->node->history, epoch);
}

static void on_stored(void *context, const struct batch_record *record, enum worker_stored how)
{
    struct core_event event = {.kind = CORE_EVENT_BATCH_STORED};

    event.batch.info = (struct batch_info){record->digest, record->id};
    event.batch.bytes = record->bytes;
    event.batch.transactions = record->transactions;
    event.batch.namespace = record->namespace;
    event.batch.streamed = how == WORKER_STREAMED || how == WORKER_NEEDLESS;
    event.batch.written = how == WORKER_STREAMED || how == WORKER_FETCHED;
    event.batch.sealed = record->own;
    if (how != WORKER_FOUND) on_found(context, record);
    if (how == WORKER_FETCHED) check_room(context);
    epoch_feed(context, &event);
}

static void on_sealed(void *context, uint64_t number)
{
    const struct epoch *epoch = context;

    pacer_note_sealed(&epoch->driver->journal->pacer, number, clock_now_us());
}

static bool is_useless(void *context, const struct batch_record *record)
{
    const struct epoch *epoch = context;

    return core_is_useless(epoch->core, &(struct batch_info){record->digest, record->id});
}

static bool may_store(void *context, const struct batch_record *record, bool streamed)
{
    const struct epoch *epoch = context;

    return core_may_store(epoch->core, &(struct batch_info){record->digest, record->id},
                          record->bytes, streamed);
}

static void on_repaired(void *context, const struct digest *digest, bool back)
{
    struct epoch *epoch = context;
    struct core_event event = {.kind = CORE_EVENT_BATCH_LOST, .batch.info.digest = *digest};

    exports_repaired(epoch->driver->node->history.exports, digest, back);
    if (!back) epoch_feed(epoch, &event);
}

/* Every decision, for who asks for that much. */
static void log_decision(void *context, const struct core_trace *trace)
{
    char text[200];

    (void)context;
    if (trace->kind == TRACE_FORGOTTEN)
        log_warn("node: rejoining: peers hold a signature of our key in round %llu that the store "
                 "lacks. The store was lost or is an old copy, or the key has run elsewhere",
                 (unsigned long long)trace->round);
    if (!log_is_on(LOG_LEVEL_TRACE)) return;
    core_trace_text(text, sizeof text, trace);
    log_trace("core: %s", text);
}

/* Zero-filled in the first epoch of the namespace. */
static struct preblock handover_before(const struct epoch *epoch, namespace_t ns)
{
    const struct handover *begin =
        lineage_end_of(epoch->runtime->network->lineage, epoch->number - 1, ns);

    return begin != NULL ? begin->last : (struct preblock){0};
}

static void set_quotas(struct core_parameters *parameters, const struct epoch *epoch)
{
    const struct seat_quotas seats =
        seat_quotas_of_epoch(&epoch->file, epoch->runtime->network->lineage);

    parameters->seats.members = seats.members;
    if (seats.are_capped) parameters->seats.capped = seats.members;
    for (namespace_t ns = 0; ns <= epoch->file.last_namespace; ns++) {
        const struct quota *quota = &epoch->file.quotas[ns];

        parameters->quotas[ns] = (struct core_quota){quota->daily_bytes, quota_burst_bytes(quota)};
        parameters->seats.quotas[ns] =
            (struct core_quota){seats.of[ns].daily_bytes, seats.of[ns].burst_bytes};
    }
}

static enum status open_core(struct epoch *epoch, struct store *store, char *ret_error)
{
    struct driver *driver = epoch->driver;
    struct core_options options = {
        .committee = &epoch->file.committee,
        .self = epoch->seat.self,
        .key = epoch->seat.key,
        .has_signer = epoch->runtime->options.keyring.signer != NULL,
        .parameters = epoch->runtime->options.parameters,
        .last_namespace = epoch->file.last_namespace,
        .network = epoch->runtime->network->first.committee.digest,
        .tracer = log_decision,
        .rejoin = store_is_rejoined(store),
        .checks_store = true,
    };

    options.parameters.rule = rules_commit_parameters(epoch);
    options.parameters.lanes = committee_file_lanes(&epoch->file);
    options.parameters.window_scale = committee_file_window_scale(&epoch->file);
    elector_set_parameters(&options.parameters, epoch->runtime->network);
    options.parameters.header_bytes = committee_file_header_bytes(&epoch->file);
    /* A round limit would only delay the day on which the disk of a node that keeps everything is full. */
    if (retention_may_prune(&epoch->runtime->options))
        options.parameters.disk_bytes = epoch->runtime->room_bytes;
    set_quotas(&options.parameters, epoch);
    for (namespace_t ns = 0; ns <= options.last_namespace; ns++)
        options.after[ns] = handover_before(epoch, ns);
    if (epoch->begin == NULL) migrator_set_start(driver->node->history.migrator, &options);
    size_t bytes = core_bytes(&options);
    enum status status;

    /* The core wants zeroes; fresh pages are, and those it never touches cost nothing. */
    driver->core_memory =
        mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    CHECK(driver->core_memory != MAP_FAILED);
    driver->core_bytes = bytes;
    status = core_init(&epoch->core, driver->core_memory, &options);
    if (status != OK) {
        (void)munmap(driver->core_memory, bytes);
        snprintf(ret_error, NODE_ERROR_BYTES, "key: is not the committee's key of authority %u",
                 epoch->seat.self + 1u);
        return status;
    }
    return epoch_recover(epoch, store, ret_error);
}

static void open_parts(struct epoch *epoch)
{
    struct driver *driver = epoch->driver;
    const struct worker_options options = {
        .committee = &epoch->file.committee,
        .self = epoch->seat.self,
        .last_namespace = epoch->file.last_namespace,
        .mesh = epoch->mesh,
        .tickets = epoch->runtime->tickets,
        .storage = epoch->client,
        .on_sealed = on_sealed,
        .on_stored = on_stored,
        .is_useless = is_useless,
        .may_store = may_store,
        .on_repaired = on_repaired,
        .context = epoch,
    };

    epoch->worker = worker_open(&options);
    driver->serve = serve_open(epoch->mesh, epoch->client, &epoch->file.committee);
    driver->timer = evtimer_new(epoch->runtime->base, on_timer, epoch);
}

static struct chain_status read_chain(const struct epoch *epoch, namespace_t ns)
{
    uint8_t key[CORE_KEY_BYTES_MAX];

    if (ns > epoch->file.last_namespace) return (struct chain_status){0};
    if (epoch->core != NULL) return core_chain_status(epoch->core, ns);
    const uint64_t before = epoch->begin != NULL
                                ? handover_before(epoch, ns).index
                                : migrator_target(epoch->driver->node->history.migrator, NULL);
    const uint64_t certified = u64_max(
        before, store_number(storage_store(epoch->storage), meta_key_of(key, META_CERTIFIED, ns)));
    return (struct chain_status){.made = certified, .certified = certified};
}

/* The end of the last hole in the namespace of `first`; `first` if there is none. */
static uint64_t after_holes(const struct stored_holes *holes, uint64_t first)
{
    for (size_t i = 0; i < holes->count; i++)
        if (tagged_namespace(holes->items[i].begin) == tagged_namespace(first))
            first = u64_max(first, holes->items[i].end);
    return first;
}

/* What there is for subscribers. After a start from a checkpoint none may be here, though the next is not the first. */
static void read_tip(struct epoch *epoch)
{
    struct storage_stats stats;

    storage_get_stats(epoch->storage, &stats);
    for (namespace_t ns = 0; ns < NAMESPACES_MAX; ns++) {
        const struct chain_status chain = read_chain(epoch, ns);
        const uint64_t first =
            stats.chains[ns].oldest > 0 ? stats.chains[ns].oldest : tagged(ns, chain.made + 1);

        epoch->preblocks[ns] = (struct epoch_preblocks){
            .first = first,
            .oldest = after_holes(storage_holes(epoch->storage), first),
            .made = tagged(ns, chain.made),
            .certified = tagged(ns, chain.certified),
            .last = chain.handover > 0 ? tagged(ns, chain.handover) : 0,
        };
    }
}

static enum status open_journal(struct epoch *epoch, char *ret_error)
{
    struct journal *journal = journal_open(epoch, epoch->driver->node->drivers.doublings);
    const enum status status =
        rules_keep(epoch, storage_store(epoch->storage), journal->batch, ret_error);

    epoch->driver->journal = journal;
    if (store_batch_count(journal->batch) > 0)
        pacer_note_record(&journal->pacer, store_batch_bytes(journal->batch), clock_now_us());
    return status;
}

static struct store_options store_options_of(const struct epoch *epoch,
                                             const struct node *node,
                                             enum store_mode mode,
                                             bool runs)
{
    return (struct store_options){
        .directory = epoch->directory,
        .mode = mode,
        .sync = migrator_is_waiting(node->history.migrator) ? SYNC_ALWAYS
                                                            : epoch->runtime->options.sync,
        .committee = &epoch->file.committee,
        .self = epoch->seat.self,
        .of_anybody = !runs,
    };
}

enum status epoch_check(struct epoch *epoch,
                        struct node *node,
                        enum store_mode mode,
                        bool runs,
                        char *ret_error)
{
    const struct store_options options = store_options_of(epoch, node, mode, runs);
    const bool is_in_use = store_is_in_use(epoch->directory);
    struct driver driver = {.node = node};
    struct store *store;
    enum status status = store_check(&store, ret_error, &options, is_in_use);

    if (store == NULL) return status;
    struct store_batch *unwritten = store_batch_new();
    epoch->driver = &driver;
    if (!is_in_use) status = storage_check(store, &epoch->lost, ret_error, epoch->directory);
    if (status == OK && runs) status = rules_keep(epoch, store, unwritten, ret_error);
    if (status == OK && runs && !is_in_use) status = open_core(epoch, store, ret_error);
    if (epoch->core != NULL) (void)munmap(driver.core_memory, driver.core_bytes);
    epoch->core = NULL;
    epoch->driver = NULL;
    store_batch_free(unwritten);
    store_close(store);
    return status;
}

enum status epoch_open(struct epoch *epoch,
                       struct node *node,
                       enum store_mode mode,
                       bool runs,
                       char *ret_error)
{
    const struct storage_options options = {
        .store = store_options_of(epoch, node, mode, runs),
        .segment_bytes = epoch->runtime->segment_bytes,
        .found = runs ? on_found : NULL,
        .context = epoch,
    };
    enum status status = storage_open(&epoch->storage, ret_error, &options);

    if (status != OK) return status;
    struct driver *driver = calloc(1, sizeof *driver);
    CHECK(driver != NULL);
    driver->node = node;
    epoch->driver = driver;
    epoch->lost = lost_ref(storage_lost(epoch->storage));
    answers_open(epoch);
    if (runs) status = open_journal(epoch, ret_error);
    if (runs && status == OK) status = open_core(epoch, storage_store(epoch->storage), ret_error);
    if (status == OK) read_tip(epoch);
    return status;
}

enum status epoch_start(struct epoch *epoch, char *ret_error)
{
    const enum status status = links_open(epoch, ret_error);

    if (status != OK) return status;
    open_parts(epoch);
    check_room(epoch);
    rollups_begin_epoch(&epoch->driver->node->rollups);
    (void)quotas_turn(&epoch->driver->node->quotas);
    epoch_feed(epoch, &(struct core_event){.kind = CORE_EVENT_START});
    /* Only now does the core know the time, and so how much of each burst is used. */
    (void)quotas_turn(&epoch->driver->node->quotas);
    epoch_restore_batches(epoch);
    journal_measure(epoch->driver->journal);
    return OK;
}

/* The gRPC thread, and the next epoch at its start, follow the newest epoch. */
static void adapt_interval(struct epoch *epoch)
{
    struct drivers *drivers = &epoch->driver->node->drivers;
    const struct pacer *pacer = &epoch->driver->journal->pacer;
    const uint64_t share_bytes = pacer->ordered_bytes / pacer->members;
    const uint32_t trip_bytes = lanes_trip_bytes(committee_file_header_bytes(&epoch->file),
                                                 committee_file_window_scale(&epoch->file));

    journal_measure(epoch->driver->journal);
    if (epoch->next != NULL) return;
    drivers->doublings = pacer->doublings;
    api_set_pace(epoch->runtime->api, (struct api_pace){share_bytes, pacer->doublings, trip_bytes,
                                                        links_throttle(epoch)});
}

void epoch_turn(struct epoch *epoch)
{
    struct node *node = epoch->driver->node;

    if (migrator_is_waiting(node->history.migrator)) return;
    adapt_interval(epoch);
    check_room(epoch);
    worker_turn(epoch->worker);
    motions_turn(node->motions, epoch);
}

bool epoch_is_signer_stalled(const struct epoch *epoch)
{
    return signer_line_is_stalled(epoch->driver->signer);
}

bool epoch_is_signer_outdated(const struct epoch *epoch)
{
    return signer_line_is_outdated(epoch->driver->signer);
}

void epoch_stop(struct epoch *epoch)
{
    struct driver *driver = epoch->driver;

    if (epoch->core == NULL) return;
    mesh_close(epoch->mesh);
    if (epoch->worker != NULL && epoch->runtime->result == OK) journal_flush(driver->journal);
    journal_close(driver->journal);
    timer_free(driver->timer);
    worker_close(epoch->worker);
    serve_close(driver->serve);
    carry_close(epoch);
    signer_line_close(driver->signer);
    (void)munmap(driver->core_memory, driver->core_bytes);
    storage_drop_ring(epoch->storage);
    *driver = (struct driver){.node = driver->node, .storage_in = driver->storage_in};
    epoch->core = NULL;
    epoch->mesh = NULL;
    epoch->worker = NULL;
}

void epoch_close(struct epoch *epoch)
{
    epoch_stop(epoch);
    own_batches_close(&epoch->own);
    lost_unref(epoch->lost);
    epoch->lost = NULL;
    if (epoch->storage == NULL) return;
    journal_close(epoch->driver->journal); /* still open if the core failed to open */
    event_free(epoch->driver->storage_in);
    storage_close(epoch->storage);
    storage_client_close(epoch->client);
    free(epoch->driver);
    epoch->driver = NULL;
    epoch->storage = NULL;
}
