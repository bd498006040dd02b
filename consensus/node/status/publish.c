#include "consensus/node/status/publish.h"

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/log.h"
#include "consensus/node/internal.h"
#include "consensus/node/preblocks/retention.h"

/* Headers that wait for our clock (core_status.clock_waits). */
struct clock_watch {
    uint64_t waits;     /* seen */
    uint64_t seen_us;   /* when there was a new one */
    uint64_t logged_us; /* 0: never */
};

struct publisher {
    const struct node *node;
    bool serving; /* what the gRPC health service was told last */
    struct clock_watch clock;
    struct halt_watch halt;
    uint64_t
        handover_us; /* when a handover without a certificate was first seen; 0: there is none */
};

static const char *on_off(bool on)
{
    return on ? "on" : "off";
}

static unsigned mesh_port(const struct node *node, enum mesh_link link)
{
    struct sockaddr_storage address = *gate_address(node->knocks.gate, link);
    return ntohs(address.ss_family == AF_INET6 ? ((struct sockaddr_in6 *)&address)->sin6_port
                                               : ((struct sockaddr_in *)&address)->sin_port);
}

void node_announce(const struct node *node)
{
    const struct node_options *options = &node->runtime.options;
    const struct committee_file *file = &node->runtime.network->newest;
    char hex[17], place[32] = "no member";

    if (epochs_present(&node->epochs) != NULL)
        snprintf(place, sizeof place, "member %u of %u", node->epochs.newest->seat.self + 1u,
                 file->committee.count);

    hex_encode(hex, file->committee.digest.bytes, 8);
    const struct api_access *access = &node->runtime.options.api.access;
    log_info(
        "node: dsn-node %s is %s, %s of committee %s...; mesh ports %u and %u, "
        "pre-blocks "
        "%s, transactions %s, HTTP %s; TLS %s, tokens %s, list of submitters %s, sync=%s",
        DSN_VERSION, options->entry.name, place, hex, mesh_port(node, MESH_CONTROL),
        mesh_port(node, MESH_BULK), options->api.export_address, options->api.transactions_address,
        options->http_address == NULL ? "off" : options->http_address,
        on_off(access->tls != NULL || access->member_tls != NULL), on_off(access->tokens != NULL),
        on_off(access->allow != NULL), options->sync == SYNC_ALWAYS ? "always" : "process");
}

/* A handover gets its certificates within a round. */
#define HANDOVER_STUCK_US 5000000u

static bool is_handover_stuck(struct publisher *publisher, const struct epoch *epoch)
{
    const uint64_t now_us = clock_now_us();
    bool waits = false;

    for (namespace_t ns = 0; epoch->core != NULL && ns <= epoch->file.last_namespace; ns++) {
        const struct chain_status chain = core_chain_status(epoch->core, ns);

        waits |= chain.handover > chain.certified;
    }
    if (!waits || publisher->handover_us == 0) publisher->handover_us = waits ? now_us : 0;
    return waits && now_us - publisher->handover_us >= HANDOVER_STUCK_US;
}

/* What a node that is in step with its peers still cannot do. */
static enum readiness_kind judge_signing(struct publisher *publisher, const struct epoch *epoch)
{
    const bool is_stuck = is_handover_stuck(publisher, epoch);

    if (epoch_is_signer_outdated(epoch)) return READINESS_OLD_SIGNER;
    return is_stuck ? READINESS_STUCK_HANDOVER : READINESS_READY;
}

/* A wait alone may be a slow link. A start notices only the loss of batches that are in stored pre-blocks. */
static bool is_halted_by_loss(struct publisher *publisher, const struct snapshot *snapshot)
{
    uint64_t certified = 0;

    for (namespace_t ns = 0; ns < snapshot->namespaces_count; ns++)
        certified += snapshot->namespaces[ns].chain.certified;
    return readiness_is_halted(&publisher->halt, &snapshot->core, certified, snapshot->taken_us) &&
           (publisher->node->history.stores.lost_found > 0 ||
            core_suspects_loss(snapshot->epoch->core));
}

/* Is it ready now? A node that lost its peers must not look well. The gRPC health service is told when that changed. */
static struct readiness judge(struct publisher *publisher,
                              const struct snapshot *snapshot,
                              uint64_t fetching)
{
    const struct node *node = publisher->node;
    const bool is_halted = is_halted_by_loss(publisher, snapshot);
    struct readiness readiness =
        epochs_present(&node->epochs) == NULL || node->epochs.newest->is_leaving
            ? (struct readiness){READINESS_NO_MEMBER, 0}
        : epoch_is_signer_stalled(node->epochs.newest)
            ? (struct readiness){READINESS_NO_SIGNER, 0}
            : readiness_judge(&snapshot->core,
                              submissions_taker(node->submissions) == node->epochs.newest,
                              snapshot->spare_members >= 0);
    if (readiness.kind == READINESS_READY)
        readiness.kind = judge_signing(publisher, node->epochs.newest);
    if (readiness.kind == READINESS_READY && is_halted) readiness.kind = READINESS_LOST_BATCHES;
    if (readiness.kind == READINESS_READY && fetching > 0)
        readiness = (struct readiness){READINESS_FETCHING_HISTORY, fetching};
    if (node->rollups.is_contradicted) readiness = (struct readiness){READINESS_OTHER_HISTORY, 0};
    if (rollups_have_all_left(&node->rollups))
        readiness = (struct readiness){READINESS_REPLACED, 0};
    if (migrator_is_waiting(node->history.migrator))
        readiness = (struct readiness){READINESS_MIGRATING, 0};
    const bool serving = readiness.kind == READINESS_READY;

    if (serving != publisher->serving) api_set_serving(node->runtime.api, serving);
    publisher->serving = serving;
    return readiness;
}

/* A clock differs as long as headers go on to wait; each of them costs its round that time. */
#define CLOCK_LASTS_US 10000000u
#define CLOCK_LOG_US   60000000u

static bool may_log_clock(struct clock_watch *watch, uint64_t now_us)
{
    if (watch->logged_us != 0 && now_us - watch->logged_us <= CLOCK_LOG_US) return false;
    watch->logged_us = now_us;
    return true;
}

/* How far our clock is behind; 0 while no header waits for it. */
static uint64_t watch_clock(struct publisher *publisher, const struct core_status *status)
{
    struct clock_watch *watch = &publisher->clock;
    const uint64_t now_us = clock_now_us();

    if (status->clock_waits != watch->waits) watch->seen_us = now_us;
    watch->waits = status->clock_waits;
    if (status->clock_fast_ms > 0 && may_log_clock(watch, now_us))
        log_warn(
            "node: this machine's clock is %.1f s ahead of the other members'; is NTP running?",
            (double)status->clock_fast_ms / 1000);
    if (watch->seen_us == 0 || now_us - watch->seen_us > CLOCK_LASTS_US) return 0;
    if (may_log_clock(watch, now_us))
        log_warn(
            "node: headers wait for this machine's clock: it is %.1f s behind that of %s; is NTP "
            "running on both?",
            (double)status->clock_ahead_ms / 1000,
            publisher->node->epochs.newest->file.entries[status->clock_author].name);
    return status->clock_ahead_ms;
}

/* From which on the node can serve every pre-block. */
static uint64_t oldest_whole(const struct node *node, namespace_t ns)
{
    const struct ranges lost = stores_lost(&node->history.stores, ns);

    return u64_max(stores_oldest(&node->history.stores, ns),
                   lost.count > 0 ? lost.items[lost.count - 1].end : 0);
}

static void look_at_namespaces(const struct node *node, struct snapshot *snapshot)
{
    const struct catalog_bytes bytes = retention_bytes(&node->history);

    snapshot->namespaces_count = snapshot->epoch->file.last_namespace + 1u;
    for (namespace_t ns = 0; ns < snapshot->namespaces_count; ns++)
        snapshot->namespaces[ns] = (struct namespace_status){
            .chain = core_chain_status(snapshot->epoch->core, ns),
            .oldest_index = tagged_number(oldest_whole(node, ns)),
            .retained_bytes = bytes.of[ns],
            .held_bytes = node->quotas.of[ns].bytes,
            .held_limit_bytes = node->quotas.of[ns].limit_bytes,
            .quota = node->quotas.of[ns].told.state,
            .quota_refusals = node->quotas.of[ns].refusals.count,
            .is_over_daily_quota =
                quota_refusals_is_over_daily(&node->quotas.of[ns].refusals, clock_now_us()),
            .report = node->rollups.bridges[ns].count,
            .pressure = node->rollups.backlogs[ns].view,
            .rollup_node = rollups_node_state(&node->rollups, ns),
        };
}

static void look_at_epoch(struct publisher *publisher,
                          struct snapshot *snapshot,
                          struct epoch *epoch)
{
    struct authority_set reached = {0};

    snapshot->epoch = epoch;
    snapshot->is_closing = epoch->is_closing && epoch->end == NULL;
    core_get_status(epoch->core, &snapshot->core);
    snapshot->core.certified_index =
        u64_min(snapshot->core.certified_index,
                migrator_certified_limit(publisher->node->history.migrator));
    snapshot->round_limit_bytes = core_round_limit_bytes(epoch->core);
    storage_get_stats(epoch->storage, &snapshot->storage);
    look_at_namespaces(publisher->node, snapshot);
    snapshot->namespaces[0].chain.certified = snapshot->core.certified_index;
    if (epoch->mesh == NULL) return; /* not started yet */

    memcpy(snapshot->versions, epoch->rules.versions, sizeof snapshot->versions);
    for (authority_t i = 0; i < epoch->file.committee.count; i++) {
        if (i != epoch->seat.self) mesh_get_peer(&snapshot->peers[i], epoch->mesh, i);
        if (i == epoch->seat.self || snapshot->peers[i].up) authority_set_add(&reached, i);
    }
    snapshot->spare_members = readiness_spare_members(&epoch->file.committee, &reached);
    snapshot->outbox_actions = epoch_held_actions(epoch);
    snapshot->mesh_refused += mesh_refused(epoch->mesh);
    snapshot->clock_behind_ms = watch_clock(publisher, &snapshot->core);
    worker_get_counters(epoch->worker, &snapshot->worker);
}

static void count_lost(const struct stores *stores, struct snapshot *snapshot)
{
    const uint64_t lost = stores_lost_batches(stores);

    snapshot->missing_batches = snapshot->core.missing_batches + lost;
    snapshot->worker.rotten += stores->lost_found;
    snapshot->worker.repaired += stores->lost_found - lost;
}

void publish_now(struct publisher *publisher)
{
    const struct node *node = publisher->node;
    struct snapshot snapshot = {
        .taken_us = clock_now_us(),
        .newest_epoch = node->runtime.network->newest.committee.epoch,
        .election = elector_status(node->elector),
        .spare_members = -1,
        .preblocks_certified = node->drivers.preblocks.latency,
        .handed_out = exports_handed_out(node->history.exports),
        .oldest_index = oldest_whole(node, 0),
        .mesh_refused = gate_refused(node->knocks.gate),
        .namespaces[0].pressure = node->rollups.backlogs[0].view,
        .steps = node->drivers.steps,
    };
    struct storage_stats stats;

    if (node->epochs.newest != NULL && node->epochs.newest->core != NULL)
        look_at_epoch(publisher, &snapshot, node->epochs.newest);
    for (const struct epoch *epoch = node->epochs.oldest; epoch != snapshot.epoch;
         epoch = epoch->next) {
        storage_get_stats(epoch->storage, &stats);
        snapshot.storage.store_bytes += stats.store_bytes;
        snapshot.storage.log.bytes += stats.log.bytes;
    }
    snapshot.storage.store_bytes += past_view(node->history.stores.past)->bytes.meta;
    snapshot.storage.log.bytes += past_view(node->history.stores.past)->bytes.log;
    uint64_t under_way = 0;
    for (namespace_t ns = 0; ns <= epochs_last_namespace(&node->epochs); ns++) {
        const struct transfer_status transfer = transfer_status(node->history.transfer, ns);

        snapshot.missing_preblocks += transfer.missing;
        under_way += transfer.under_way;
    }
    snapshot.readiness = judge(publisher, &snapshot, under_way);
    count_lost(&node->history.stores, &snapshot);
    api_get_counters(node->runtime.api, &snapshot.api);
    snapshot_publish(node->board, &snapshot);
}

bool publish_is_ready(const struct publisher *publisher)
{
    return publisher->serving;
}

void publish_note_epoch(struct publisher *publisher)
{
    publisher->clock.waits = 0;
    publisher->handover_us = 0;
}

struct publisher *publish_open(const struct node *node)
{
    struct publisher *publisher = calloc(1, sizeof *publisher);

    CHECK(publisher != NULL);
    publisher->node = node;
    return publisher;
}

void publish_close(struct publisher *publisher)
{
    free(publisher);
}
