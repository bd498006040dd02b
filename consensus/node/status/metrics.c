#include "consensus/node/status/metrics.h"

#include <stdio.h>

#include "common/metrics.h"

static void gauge(FILE *out, const char *name, double value, const char *help)
{
    metrics_write(out, "", &(struct metric){name, "gauge", value, help}, 1);
}

static void counter(FILE *out, const char *name, uint64_t value, const char *help)
{
    metrics_write(out, "", &(struct metric){name, "counter", (double)value, help}, 1);
}

static void by_reason(FILE *out,
                      const char *name,
                      const char *const *reasons,
                      const uint64_t *values,
                      size_t count,
                      const char *help)
{
    metrics_head(out, name, "counter", help);
    for (size_t i = 0; i < count; i++)
        fprintf(out, "%s{reason=\"%s\"} %llu\n", name, reasons[i], (unsigned long long)values[i]);
}

/* One of a histogram's series; `label` is empty, or as in stage="accepted". */
static void series(FILE *out, const char *name, const char *label, const struct latency *latency)
{
    const char *comma = *label == '\0' ? "" : ",";
    const char *open = *label == '\0' ? "" : "{";
    const char *close = *label == '\0' ? "" : "}";
    uint64_t count = 0;

    for (size_t i = 0; i < LATENCY_BUCKETS; i++) {
        count += latency->counts[i];
        fprintf(out, "%s_bucket{%s%sle=\"%g\"} %llu\n", name, label, comma,
                (double)(LATENCY_FIRST_US << i) / 1e6, (unsigned long long)count);
    }
    fprintf(out, "%s_bucket{%s%sle=\"+Inf\"} %llu\n", name, label, comma,
            (unsigned long long)latency->count);
    fprintf(out, "%s_sum%s%s%s %.17g\n", name, open, label, close, (double)latency->sum_us / 1e6);
    fprintf(out, "%s_count%s%s%s %llu\n", name, open, label, close,
            (unsigned long long)latency->count);
}

static void write_rounds(FILE *out, const struct core_status *status)
{
    gauge(out, "narwhal_primary_current_round", (double)status->round,
          "Round of the newest own header.");
    gauge(out, "narwhal_primary_highest_processed_round", (double)status->quorum_round,
          "Highest round with certificates of a quorum.");
    gauge(out, "narwhal_primary_last_committed_round", (double)status->anchor_round,
          "Last round that was ordered.");
    gauge(out, "narwhal_primary_gc_round", (double)status->gc_round,
          "Highest garbage-collected round.");
    /* The only counter without _total: dashboards know it by Narwhal's name. */
    counter(out, "narwhal_primary_certificates_processed", status->certificates,
            "Certificates taken in since the start.");
    gauge(out, "narwhal_primary_certificates_suspended", (double)status->suspended,
          "Certificates that wait for their parents.");
    counter(out, "dsn_vote_lists_total", status->vote_lists, "Own vote lists signed.");
    counter(out, "dsn_vote_checks_total", status->vote_checks,
            "Signatures checked to make certificates of vertices.");
    counter(out, "dsn_anchors_direct_total", status->slots[COMMIT_DIRECT],
            "Anchors ordered by certified children.");
    counter(out, "dsn_anchors_fast_total", status->slots[COMMIT_FAST],
            "Anchors ordered by first headers.");
    counter(out, "dsn_anchors_indirect_total", status->slots[COMMIT_INDIRECT],
            "Anchors ordered through later ones.");
    counter(out, "dsn_anchors_skipped_total", status->slots[COMMIT_SKIPPED], "Anchors skipped.");
}

static void write_core(FILE *out, const struct snapshot *snapshot)
{
    static const char *const reasons[] = {
#define REASON(name) #name,
        CORE_REFUSAL_TABLE(REASON)
#undef REASON
    };
    const struct core_status *status = &snapshot->core;

    gauge(out, "dsn_checkpoint_round", (double)status->checkpoint,
          "Round of the newest final checkpoint.");
    gauge(out, "dsn_checkpoint_sequence", (double)status->checkpoint,
          "The same as dsn_checkpoint_round.");
    gauge(out, "dsn_lag_rounds", (double)readiness_lag_rounds(status), "Rounds behind the peers.");
    gauge(out, "dsn_lag_preblocks", (double)readiness_lag_preblocks(status),
          "Pre-blocks that the network has made and this node has not.");
    gauge(out, "dsn_missing_batches", (double)snapshot->missing_batches,
          "Ordered batches that this node lacks.");
    gauge(out, "dsn_unnamed_bytes", (double)status->unnamed_bytes,
          "Own payload that no DAG header references yet.");
    gauge(out, "dsn_unordered_bytes", (double)status->unordered_bytes,
          "Own payload that is certified and not ordered.");
    gauge(out, "dsn_beat_seconds", (double)status->beat_ms / 1000,
          "Batch interval; it grows under CPU contention.");
    gauge(out, "dsn_ready", snapshot->readiness.kind == READINESS_READY,
          "1 when /readyz says 200.");
    gauge(out, "dsn_clock_behind_seconds", (double)snapshot->clock_behind_ms / 1000,
          "This clock behind that of a member whose headers wait for it.");
    gauge(out, "dsn_clock_ahead_seconds", (double)status->clock_fast_ms / 1000,
          "This clock ahead of the other members'.");
    counter(out, "dsn_clock_waits_total", status->clock_waits,
            "Headers that waited for this clock.");
    by_reason(out, "dsn_refused_total", reasons, status->refusals, CORE_REFUSALS,
              "Messages of peers that were refused.");
}

/* The way of a transaction by its stages: its batch is sealed, stored, certified, ordered; the pre-block gets its
 * certificate and goes to readers. */
static void write_times(FILE *out, const struct snapshot *snapshot)
{
    const struct ticket_times *times = &snapshot->worker.times;

    metrics_head(out, "dsn_batch_stage_seconds", "histogram",
                 "Steps of an own batch: sealed, accepted, certified, committed.");
    series(out, "dsn_batch_stage_seconds", "stage=\"accepted\"", &times->accepted);
    series(out, "dsn_batch_stage_seconds", "stage=\"certified\"", &times->certified);
    series(out, "dsn_batch_stage_seconds", "stage=\"committed\"", &times->committed);
    metrics_head(out, "dsn_batch_commit_seconds", "histogram",
                 "From sealing an own batch to its pre-block.");
    series(out, "dsn_batch_commit_seconds", "", &times->all);
    metrics_head(out, "dsn_preblock_certify_seconds", "histogram",
                 "From making a pre-block here to its certificate.");
    series(out, "dsn_preblock_certify_seconds", "", &snapshot->preblocks_certified);
    metrics_head(out, "dsn_exporter_read_seconds", "histogram",
                 "Time to read a pre-block for an export stream.");
    series(out, "dsn_exporter_read_seconds", "", &snapshot->handed_out);
}

static void write_batches(FILE *out, const struct worker_counters *worker)
{
    counter(out, "narwhal_worker_batches_created_total", worker->own_batches,
            "Own batches sealed.");
    counter(out, "narwhal_worker_batches_bytes_total", worker->own_bytes, "Their bytes.");
    counter(out, "dsn_peer_batches_total", worker->peer_batches, "Batches received from peers.");
    counter(out, "dsn_peer_batches_bytes_total", worker->peer_bytes, "Their bytes.");
    counter(out, "dsn_batches_fetched_total", worker->fetched,
            "Batches that came because this node asked.");
    counter(out, "dsn_batches_served_total", worker->served, "Batches given to peers that asked.");
    counter(out, "dsn_batches_refused_total", worker->refused,
            "Batches of peers that were refused.");
    counter(out, "dsn_batches_rotten_total", worker->rotten,
            "Own copies that failed their digest or were gone.");
    counter(out, "dsn_batches_repaired_total", worker->repaired, "Corrupt batches fetched again.");
    gauge(out, "dsn_appending_bytes", (double)worker->appending,
          "Peers' batches on their way to the disk.");
}

static void write_api(FILE *out, const struct api_counters *api)
{
    static const char *const reasons[] = {
#define REASON(name, text) text,
        API_REFUSAL_TABLE(REASON)
#undef REASON
    };

    counter(out, "narwhal_worker_transactions_total", api->transactions,
            "Transactions taken in here.");
    counter(out, "dsn_transaction_bytes_total", api->transaction_bytes, "Their bytes.");
    counter(out, "dsn_submissions_invalid_total", api->refused_invalid,
            "Empty, oversized or malformed transactions.");
    counter(out, "dsn_submissions_exhausted_total", api->refused_exhausted,
            "Calls refused: too much in flight.");
    counter(out, "dsn_submissions_unavailable_total", api->refused_unavailable,
            "Calls refused: not ready, or stopping.");
    gauge(out, "dsn_bytes_in_flight", (double)api->bytes_in_flight,
          "Submitted bytes that are not ordered.");
    gauge(out, "dsn_allowance_bytes", (double)api->allowance, "Admission window.");
    gauge(out, "dsn_throttle_bytes_per_second", (double)api->throttle_rate,
          "What the member admits because of lossy links; 0: no limit.");
    gauge(out, "dsn_exporter_clients", (double)api->exports, "Export streams.");
    gauge(out, "dsn_exporter_held_bytes", (double)api->exports_held_bytes,
          "Bytes read ahead for exports.");
    counter(out, "dsn_exported_total", api->exported, "Pre-blocks sent.");
    counter(out, "dsn_exporter_cut_total", api->exports_cut,
            "Stalled export streams that were closed.");
    counter(out, "dsn_submissions_slowed_total", api->slowed,
            "Times that a message waited for a limit.");
    by_reason(out, "dsn_access_refused_total", reasons, api->refused_access, API_REFUSALS,
              "Refusals by access control.");
}

static void write_machine(FILE *out, const struct snapshot *snapshot)
{
    const struct storage_stats *storage = &snapshot->storage;

    gauge(out, "dsn_disk_bytes", (double)(storage->store_bytes + storage->log.bytes),
          "Store and batch log.");
    gauge(out, "dsn_missing_preblocks", (double)snapshot->missing_preblocks,
          "Earlier pre-blocks that this node should keep and lacks.");
    counter(out, "dsn_commits_total", storage->commits, "Synced writes of metadata.");
    counter(out, "dsn_appends_total", storage->log.groups, "Synced writes of batches.");
    counter(out, "dsn_batch_memory_reads_total", storage->log.ring_hits,
            "Batches read from memory.");
    counter(out, "dsn_batch_disk_reads_total", storage->log.disk_reads,
            "Batches read from the disk.");
    gauge(out, "dsn_commit_seconds_max", (double)storage->commit_us_max / 1e6,
          "Longest write of metadata in about ten seconds.");
    gauge(out, "dsn_append_seconds_max", (double)storage->append_us_max / 1e6,
          "Longest write of batches in about ten seconds.");
    gauge(out, "dsn_outbox_actions", (double)snapshot->outbox_actions,
          "Actions that wait for the disk.");
    counter(out, "dsn_mesh_refused_total", snapshot->mesh_refused,
            "Connections to the mesh ports that proved no member.");
    counter(out, "dsn_connections_refused_total", api_accept_refused(),
            "gRPC connections closed at once: clients hold all they may.");
    counter(out, "dsn_core_steps_total", snapshot->steps, "Steps of the consensus core.");
}

static void write_peers(FILE *out, const struct snapshot *snapshot, const struct epoch *epoch)
{
    const uint32_t count = epoch->file.committee.count;

    gauge(out, "dsn_spare_members", snapshot->spare_members,
          "Members in reach that can still be lost; -1: there is no quorum.");
    metrics_head(out, "dsn_peer_up", "gauge", "1 when both links to the peer are up.");
    for (uint32_t i = 0; i < count; i++)
        if (i != epoch->seat.self)
            fprintf(out, "dsn_peer_up{peer=\"%u\"} %d\n", i + 1, snapshot->peers[i].up);
    metrics_head(out, "dsn_peer_rests_total", "counter",
                 "Times that the peer exceeded its rate limit.");
    for (uint32_t i = 0; i < count; i++) {
        const struct mesh_link_status *links = snapshot->peers[i].links;

        if (i != epoch->seat.self)
            fprintf(out, "dsn_peer_rests_total{peer=\"%u\"} %llu\n", i + 1,
                    (unsigned long long)(links[MESH_CONTROL].rests + links[MESH_BULK].rests));
    }
    metrics_head(out, "dsn_peer_rtt_seconds", "gauge", "Round trip to the peer.");
    for (uint32_t i = 0; i < count; i++)
        if (i != epoch->seat.self)
            fprintf(out, "dsn_peer_rtt_seconds{peer=\"%u\"} %g\n", i + 1,
                    (double)snapshot->peers[i].rtt_us / 1e6);

    uint64_t shorts = 0, missed = 0;
    for (uint32_t i = 0; i < count; i++) {
        shorts += snapshot->peers[i].links[MESH_CONTROL].shorts_in;
        missed += snapshot->peers[i].links[MESH_CONTROL].shorts_missed;
    }
    counter(out, "dsn_short_messages_total", shorts, "Messages received with short references.");
    counter(out, "dsn_short_messages_missed_total", missed, "Those that were requested in full.");
}

enum link_metric { LINK_CONGESTION, LINK_PACKETS, LINK_RETRANSMISSIONS, LINK_METRICS };

static void write_links(FILE *out, const struct snapshot *snapshot, const struct epoch *epoch)
{
    static const struct metric metrics[LINK_METRICS] = {
        {"dsn_link_congestion", "gauge", 0,
         "1 for the TCP congestion control of a link that is up."},
        {"dsn_link_packets_total", "counter", 0, "TCP packets with data sent on the link."},
        {"dsn_link_retransmissions_total", "counter", 0, "Those that were retransmissions."},
    };

    for (uint32_t m = 0; m < LINK_METRICS; m++) {
        metrics_head(out, metrics[m].name, metrics[m].kind, metrics[m].help);
        for (uint32_t i = 0; i < epoch->file.committee.count * MESH_LINKS; i++) {
            const uint32_t peer = i / MESH_LINKS, link = i % MESH_LINKS;
            const struct mesh_path_status *path = &snapshot->peers[peer].links[link].path;

            if (peer == epoch->seat.self) continue;
            if (m == LINK_CONGESTION && path->congestion[0] == '\0') continue;
            fprintf(out, "%s{peer=\"%u\",link=\"%s\"", metrics[m].name, peer + 1,
                    link == MESH_BULK ? "bulk" : "control");
            if (m == LINK_CONGESTION)
                fprintf(out, ",algorithm=\"%s\",distant=\"%d\"} 1\n", path->congestion,
                        path->is_distant);
            else
                fprintf(out, "} %llu\n",
                        (unsigned long long)(m == LINK_PACKETS ? path->packets
                                                               : path->retransmissions));
        }
    }
}

static void write_backpressure(FILE *out, const struct snapshot *snapshot)
{
    counter(out, "dsn_backlog_refusals_total", snapshot->api.refused_backlog,
            "Calls refused because of the backlog.");
    counter(out, "dsn_fee_refusals_total", snapshot->api.refused_budget,
            "Calls refused because of the fee budget.");
    counter(out, "dsn_quota_refusals_total", snapshot->api.refused_quota,
            "Calls refused because of a quota.");
    counter(out, "dsn_quota_waits_total", snapshot->core.quota_waits,
            "DAG headers that exceeded a quota and got no vote at once.");
    counter(out, "dsn_quota_batches_total", snapshot->worker.over_quota,
            "Peers' batches that exceeded a quota and were not stored.");
    gauge(out, "dsn_round_limit_bytes", (double)snapshot->round_limit_bytes,
          "What the member may order in an average round, because disks are small; 0: no limit.");
}

/* False when there is no gauge of that number. */
static bool namespace_gauge(struct metric *ret,
                            const struct namespace_status *status,
                            size_t number)
{
    const struct pressure_view *view = &status->pressure;
    const struct metric gauges[] = {
        {"dsn_preblock_index", "gauge", (double)status->chain.made, "Newest pre-block made here."},
        {"dsn_preblock_certified_index", "gauge", (double)status->chain.certified,
         "Newest pre-block with a certificate."},
        {"dsn_bridge_items_seen", "gauge", (double)status->report,
         "Items of the bridge's log that are final at --bridge-node-url."},
        {"dsn_bridge_items_ordered", "gauge", (double)status->chain.delayed,
         "Bridge items that the committee has ordered."},
        {"dsn_backlog_bytes", "gauge", (double)view->backlog_bytes,
         "Ordered bytes that the rollup has not applied."},
        {"dsn_backlog_limit_bytes", "gauge", (double)view->limit_bytes,
         "Limit of the backlog; 0: none."},
        {"dsn_backlog_stale", "gauge", view->is_stale,
         "1 while the member's rollup node is down or behind L1."},
        {"dsn_held_bytes", "gauge", (double)status->held_bytes,
         "Stored bytes that the rollup may still need."},
        {"dsn_held_limit_bytes", "gauge", (double)status->held_limit_bytes,
         "Their limit at this member."},
        {"dsn_quota_closed", "gauge", status->quota != QUOTA_OPEN,
         "1 while held bytes or the fee budget make the member refuse all submissions."},
        {"dsn_quota_daily_exceeded", "gauge", status->is_over_daily_quota,
         "1 for five minutes after the daily quota has refused a submission."},
        {"dsn_fee_budget_tez", "gauge", (double)view->budget_mutez / 1e6,
         "Daily fee budget; 0: none."},
        {"dsn_fee_spent_tez", "gauge", (double)view->spent_mutez / 1e6,
         "Estimated L1 fees of the last 24 hours."},
    };

    if (number == sizeof gauges / sizeof gauges[0]) return false;
    *ret = gauges[number];
    return true;
}

/* The series of namespace 0 has no label. Kubernetes sets a label `namespace` of its own. */
static void write_namespaces(FILE *out, const struct snapshot *snapshot)
{
    struct metric metric;

    for (size_t i = 0; namespace_gauge(&metric, &snapshot->namespaces[0], i); i++) {
        gauge(out, metric.name, metric.value, metric.help);
        for (uint32_t ns = 1; ns < snapshot->namespaces_count; ns++) {
            CHECK(namespace_gauge(&metric, &snapshot->namespaces[ns], i));
            fprintf(out, "%s{chain=\"%u\"} %.15g\n", metric.name, ns, metric.value);
        }
    }
}

static void write_election(FILE *out, const struct elector_status *status)
{
    gauge(out, "dsn_election_seats", status->seats, "Seats of the election; 0: there is none.");
    gauge(out, "dsn_election_overdue", status->is_overdue,
          "1 if a seat should have changed 15 minutes ago.");
    gauge(out, "dsn_election_unable", status->is_unable,
          "1 while the member cannot vote in this period, mostly because it has not read L1.");
}

void node_metrics(FILE *out,
                  struct snapshot_board *board,
                  const char *data_directory,
                  struct access_guard *guard)
{
    struct snapshot snapshot;

    metrics_write_process(out, data_directory);
    snapshot_lock_epochs(board);
    snapshot_read(&snapshot, board);
    write_rounds(out, &snapshot.core);
    write_core(out, &snapshot);
    write_batches(out, &snapshot.worker);
    write_times(out, &snapshot);
    write_api(out, &snapshot.api);
    write_backpressure(out, &snapshot);
    write_namespaces(out, &snapshot);
    write_machine(out, &snapshot);
    write_election(out, &snapshot.election);
    gauge(out, "dsn_epoch", (double)snapshot.newest_epoch, "The newest epoch that is known here.");
    gauge(out, "dsn_epoch_closing", snapshot.is_closing,
          "1 from the decision to end it until the handover.");
    /* Who has left would tell of another committee, by numbers that now mean other members. */
    const bool is_member =
        snapshot.epoch != NULL && snapshot.epoch->number == snapshot.newest_epoch;
    gauge(out, "dsn_member", is_member, "1 when the committee of that epoch has this node's keys.");
    if (is_member) write_peers(out, &snapshot, snapshot.epoch);
    if (is_member) write_links(out, &snapshot, snapshot.epoch);
    snapshot_unlock_epochs(board);
    counter(out, "dsn_http_refused_total", access_guard_refusals(guard).tokens,
            "HTTP requests without the right token.");
}
