#include "consensus/node/status/http.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/crypto/hash_pages.h"
#include "common/format/format.h"
#include "common/metrics.h"
#include "common/service/service.h"
#include "common/version.h"
#include "consensus/api/api.h"
#include "consensus/core/core.h"
#include "consensus/node/disk.h"
#include "consensus/node/status/metrics.h"

/* Rounds that one /dag answer shows at the most. */
#define DAG_ROUNDS_SHOWN 32u

/* Such an answer has 100 kB and takes 2 ms to make. So there is one each so often, whoever asks; for more than this long
 * nobody waits for a turn. */
#define DAG_PERIOD_US   50000u
#define DAG_WAIT_US_MAX 1000000u

struct node_http {
    const struct runtime *runtime; /* handlers read only what is constant after startup */
    struct snapshot_board *board;
    struct access_guard *guard;
    struct http_server *server;
    pthread_mutex_t dag_lock; /* of the next line */
    uint64_t dag_turn_us;     /* when the next answer to /dag may be made */
};

static void write_metrics(void *context, FILE *out)
{
    const struct node_http *http = context;

    node_metrics(out, http->board,
                 disk_fullest((char[PATH_MAX]){0}, http->runtime->options.data_directory),
                 http->guard);
}

static void get_metrics(void *context, struct http_request *request)
{
    service_reply_metrics(request, write_metrics, context);
}

/* ---- health ---------------------------------------------------------------------------------- */

/* Reads the snapshot; false with the reply made when the loop has not turned for long. */
static bool is_alive(struct snapshot *ret, struct node_http *http, struct http_request *request)
{
    snapshot_read(ret, http->board);
    const uint64_t age_us = u64_minus(clock_now_us(), ret->taken_us);
    if (age_us <= SNAPSHOT_AGE_US_MAX) return true;
    http_fail(request, 503, "hangs", "the node has done nothing for %" PRIu64 " s",
              age_us / 1000000u);
    return false;
}

static void get_healthz(void *context, struct http_request *request)
{
    struct snapshot snapshot;

    if (is_alive(&snapshot, context, request)) http_reply(request, 200, "text/plain", "ok");
}

static void get_readyz(void *context, struct http_request *request)
{
    struct snapshot snapshot;
    char text[READINESS_TEXT_BYTES];

    if (!is_alive(&snapshot, context, request)) return;
    if (snapshot.readiness.kind == READINESS_READY) {
        http_reply(request, 200, "text/plain", "ready");
        return;
    }
    readiness_text(text, &snapshot.readiness);
    http_fail(request, 503, readiness_code(&snapshot.readiness), "%s", text);
}

/* ---- status ---------------------------------------------------------------------------------- */

static json_t *json_number(uint64_t value)
{
    return json_integer((json_int_t)value);
}

static json_t *paths_json(const struct mesh_peer_status *peer)
{
    const struct mesh_path_status *control = &peer->links[MESH_CONTROL].path;
    const struct mesh_path_status *bulk = &peer->links[MESH_BULK].path;

    return json_pack("{s:b, s:s, s:s, s:o, s:o, s:o, s:o}", "is_distant",
                     control->is_distant && bulk->is_distant, "control_congestion",
                     control->congestion, "bulk_congestion", bulk->congestion,
                     "control_retransmissions", json_number(control->retransmissions),
                     "bulk_retransmissions", json_number(bulk->retransmissions), "recent_packets",
                     json_number(control->recent_packets + bulk->recent_packets),
                     "recent_lost_packets", json_number(control->recent_lost + bulk->recent_lost));
}

static json_t *peers_json(const struct snapshot *snapshot)
{
    const struct epoch *epoch = snapshot->epoch;
    json_t *peers = json_array();

    for (uint32_t i = 0; epoch != NULL && i < epoch->file.committee.count; i++) {
        const struct mesh_peer_status *peer = &snapshot->peers[i];
        if (i == epoch->seat.self) continue;
        json_t *json =
            json_pack("{s:i, s:s, s:s, s:b, s:o, s:o, s:o}", "id", (int)i + 1, "name",
                      epoch->file.entries[i].name, "version", snapshot->versions[i], "up",
                      (int)peer->up, "rtt_us", json_number(peer->rtt_us), "control_queued_bytes",
                      json_number(peer->links[MESH_CONTROL].queued_bytes), "bulk_queued_bytes",
                      json_number(peer->links[MESH_BULK].queued_bytes));

        json_object_update_new(json, paths_json(peer));
        json_array_append_new(peers, json);
    }
    return peers;
}

static void put(json_t *object, const char *name, uint64_t value)
{
    json_object_set_new(object, name, json_number(value));
}

/* Transactions taken in since the start, and refusals for those reasons that there were. */
static json_t *submissions_json(const struct api_counters *api)
{
    const struct {
        const char *reason;
        uint64_t count;
    } refusals[] = {{"invalid", api->refused_invalid},
                    {"exhausted", api->refused_exhausted},
                    {"unavailable", api->refused_unavailable},
#define REFUSAL(name, text) {text, api->refused_access[API_REFUSED_##name]},
                    API_REFUSAL_TABLE(REFUSAL)
#undef REFUSAL
    };
    json_t *refused = json_object();

    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++)
        if (refusals[i].count > 0) put(refused, refusals[i].reason, refusals[i].count);
    return json_pack("{s:o, s:o}", "accepted", json_number(api->transactions), "refused", refused);
}

static void put_quota(json_t *json, const struct namespace_status *status)
{
    static const char *const quota_states[] = {
        [QUOTA_OPEN] = "open",
        [QUOTA_FULL] = "full",
        [QUOTA_SPENT] = "spent",
        [QUOTA_CLOSED] = "closed",
    };

    json_object_set_new(json, "quota", json_string(quota_states[status->quota]));
    put(json, "quota_refusals", status->quota_refusals);
    json_object_set_new(json, "is_over_daily_quota", json_boolean(status->is_over_daily_quota));
}

static void put_rollup_node(json_t *json, const struct namespace_status *status)
{
    static const char *const states[] = {
        [ROLLUP_NODE_NONE] = "none",
        [ROLLUP_NODE_UNREACHABLE] = "unreachable",
        [ROLLUP_NODE_WRONG_ROLLUP] = "wrong_rollup",
        [ROLLUP_NODE_BEHIND] = "behind",
        [ROLLUP_NODE_OK] = "ok",
        [ROLLUP_NODE_OTHER_HISTORY] = "other_history",
        [ROLLUP_NODE_REPLACED] = "replaced",
    };

    json_object_set_new(json, "rollup_node", json_string(states[status->rollup_node]));
}

static json_t *namespaces_json(const struct snapshot *snapshot)
{
    json_t *list = json_array();

    for (uint32_t ns = 0; ns < snapshot->namespaces_count; ns++) {
        const struct namespace_status *status = &snapshot->namespaces[ns];
        json_t *json = json_object();

        put(json, "namespace", ns);
        put(json, "preblock_index", status->chain.made);
        put(json, "certified_index", status->chain.certified);
        put(json, "oldest_index", status->oldest_index);
        put(json, "delayed", status->chain.delayed);
        put(json, "retained_bytes", status->retained_bytes);
        put(json, "held_bytes", status->held_bytes);
        put_quota(json, status);
        put(json, "backlog_bytes", status->pressure.backlog_bytes);
        put_rollup_node(json, status);
        json_array_append_new(list, json);
    }
    return list;
}

static void get_status(void *context, struct http_request *request)
{
    struct node_http *http = context;
    struct snapshot snapshot;
    const struct core_status *status = &snapshot.core;
    char hex[2 * sizeof(struct digest) + 1];
    json_t *json = json_object();

    snapshot_lock_epochs(http->board);
    snapshot_read(&snapshot, http->board);
    put(json, "id", snapshot.epoch != NULL ? snapshot.epoch->seat.self + 1u : 0);
    json_t *peers = peers_json(&snapshot);
    snapshot_unlock_epochs(http->board);
    hex_encode(hex, &http->runtime->network->first.committee.digest, sizeof(struct digest));
    json_object_set_new(json, "name", json_string(http->runtime->options.entry.name));
    put(json, "epoch", snapshot.newest_epoch);
    json_object_set_new(json, "closing", json_boolean(snapshot.is_closing));
    json_object_set_new(json, "committee", json_string(hex));
    json_object_set_new(json, "version", json_string(DSN_VERSION));
    json_object_set_new(json, "commit", json_string(version_commit()));
    json_object_set_new(json, "ready", json_boolean(snapshot.readiness.kind == READINESS_READY));
    if (snapshot.readiness.kind != READINESS_READY) {
        char text[READINESS_TEXT_BYTES];
        readiness_text(text, &snapshot.readiness);
        json_object_set_new(json, "reason", json_string(text));
    }
    json_object_set_new(json, "syncing", json_boolean(status->syncing));
    put(json, "round", status->round);
    put(json, "quorum_round", status->quorum_round);
    put(json, "anchor_round", status->anchor_round);
    put(json, "gc_round", status->gc_round);
    put(json, "lanes", status->lanes);
    put(json, "schedule_window", status->schedule_window);
    put(json, "round_trip_ms", (status->trip_us + 999) / 1000);
    put(json, "batch_interval_ms", status->beat_ms);
    put(json, "preblock_index", status->preblock_index);
    put(json, "certified_index", status->certified_index);
    put(json, "checkpoint_round", status->checkpoint);
    put(json, "ordering_sequence", status->anchor_round); /* a record's number is its round */
    put(json, "checkpoint_sequence", status->checkpoint);
    put(json, "oldest_index", snapshot.oldest_index);
    put(json, "lag", readiness_lag_rounds(status));
    put(json, "lag_preblocks", readiness_lag_preblocks(status));
    put(json, "missing_batches", snapshot.missing_batches);
    put(json, "missing_preblocks", snapshot.missing_preblocks);
    put(json, "clock_behind_ms", snapshot.clock_behind_ms);
    put(json, "clock_ahead_ms", status->clock_fast_ms);
    put(json, "uptime_s", (clock_now_us() - http->runtime->started_us) / 1000000u);
    put(json, "store_bytes", snapshot.storage.store_bytes);
    put(json, "batch_log_bytes", snapshot.storage.log.bytes);
    put(json, "disk_free_bytes",
        metrics_disk_free(
            disk_fullest((char[PATH_MAX]){0}, http->runtime->options.data_directory)));
    put(json, "time_ms", clock_wall_ms());
    json_object_set_new(
        json, "sync",
        json_string(http->runtime->options.sync == SYNC_ALWAYS ? "always" : "process"));
    json_object_set_new(json, "submissions", submissions_json(&snapshot.api));
    put_quota(json, &snapshot.namespaces[0]);
    put_rollup_node(json, &snapshot.namespaces[0]);
    if (snapshot.namespaces_count > 1)
        json_object_set_new(json, "namespaces", namespaces_json(&snapshot));
    json_object_set_new(json, "peers", peers);
    http_reply_json(request, 200, json);
}

/* ---- dag ------------------------------------------------------------------------------------- */

static json_t *vertex_json(const struct certificate *certificate)
{
    struct digest digest;
    char hex[2 * sizeof digest + 1];
    json_t *parents = json_array();
    const struct header *header = &certificate->header;

    header_digest(&digest, header);
    hex_encode(hex, digest.bytes, sizeof digest.bytes);
    for (uint32_t i = 0; i < header->parents_count; i++) {
        char parent[2 * sizeof digest + 1];
        hex_encode(parent, header->parents[i].bytes, sizeof header->parents[i].bytes);
        json_array_append_new(parents, json_string(parent));
    }
    return json_pack("{s:o, s:i, s:s, s:o, s:i, s:i, s:o}", "round", json_number(header->round),
                     "author", (int)header->author + 1, "digest", hex, "created_at",
                     json_number(header->created_at), "batches", (int)header->payload_count,
                     "signers", (int)certificate->quorum.count, "parents", parents);
}

/* Certificates of DAG_ROUNDS_SHOWN rounds from `from` on, as the store has them. */
static json_t *dag_json(struct store *store, round_t from)
{
    struct certificate *certificate = malloc(sizeof *certificate); /* large */
    uint8_t key[CORE_KEY_BYTES_MAX];
    size_t key_len = key_of_slot(key, from, 0);
    struct store_cursor *cursor =
        store_cursor_open(store, TABLE_CERTIFICATES, (struct bytes){key, key_len});
    struct bytes row_key;
    struct bytes value;
    json_t *vertices = json_array();

    CHECK(certificate != NULL);
    while (store_cursor_next(cursor, &row_key, &value)) {
        struct reader reader = reader_make(value.data, value.len);
        (void)reader_u8(&reader);
        certificate_decode(certificate, &reader);
        if (reader.failed || certificate->header.round >= from + DAG_ROUNDS_SHOWN) break;
        json_array_append_new(vertices, vertex_json(certificate));
    }
    (void)store_cursor_close(cursor);
    free(certificate);
    return vertices;
}

static json_t *members_json(const struct authority_set *set)
{
    json_t *members = json_array();

    for (authority_t a = 0; a < AUTHORITIES_MAX; a++)
        if (authority_set_has(set, a)) json_array_append_new(members, json_integer(a + 1));
    return members;
}

/* Whose vertices of the round were ordered for themselves, in their order, and who was skipped. */
static json_t *anchors_of_round_json(const struct ordering_record *record)
{
    struct ordering_cursor cursor = ordering_record_begin(record);
    struct ordering_vertex vertex;
    json_t *authors = json_array();

    while (ordering_record_next(&cursor, &vertex))
        if (vertex.ref.round == record->round)
            json_array_append_new(authors, json_integer(vertex.ref.author + 1));
    return json_pack("{s:o, s:o, s:o}", "round", json_number(record->round), "authors", authors,
                     "skipped", members_json(&record->skipped));
}

/* What became of the same rounds, as far as they are ordered. */
static json_t *anchors_json(struct store *store, round_t from)
{
    uint8_t key[CORE_KEY_BYTES_MAX];
    struct store_cursor *cursor =
        store_cursor_open(store, TABLE_ORDERING, (struct bytes){key, key_of_number(key, from)});
    struct ordering_record record;
    struct bytes row_key, value;
    json_t *anchors = json_array();

    while (store_cursor_next(cursor, &row_key, &value) &&
           ordering_record_open(&record, value) == OK && record.round < from + DAG_ROUNDS_SHOWN)
        json_array_append_new(anchors, anchors_of_round_json(&record));
    (void)store_cursor_close(cursor);
    return anchors;
}

/* Sleeps until it is the caller's turn. False when too many wait already. */
static bool wait_for_turn(struct node_http *http)
{
    const uint64_t now_us = clock_now_us();

    pthread_mutex_lock(&http->dag_lock);
    const uint64_t turn_us = u64_max(now_us, http->dag_turn_us);
    const bool waits = turn_us - now_us <= DAG_WAIT_US_MAX;
    if (waits) http->dag_turn_us = turn_us + DAG_PERIOD_US;
    pthread_mutex_unlock(&http->dag_lock);
    if (waits) (void)usleep((useconds_t)(turn_us - now_us));
    return waits;
}

static void get_dag(void *context, struct http_request *request)
{
    struct node_http *http = context;
    const char *text = http_query(request, "from");
    struct snapshot snapshot;
    char *end = NULL;
    uint64_t from;

    snapshot_read(&snapshot, http->board);
    from = u64_minus(snapshot.core.quorum_round, DAG_ROUNDS_SHOWN - 1);
    if (text != NULL) {
        from = strtoull(text, &end, 10);
        if (end == text || *end != 0) {
            http_fail(request, 400, "bad_request", "from: expected a round number");
            return;
        }
    }
    if (!wait_for_turn(http)) {
        http_fail(request, 429, "busy", "too many ask for the DAG");
        return;
    }
    snapshot_lock_epochs(http->board);
    snapshot_read(&snapshot, http->board);
    const struct epoch *epoch = snapshot.epoch;
    struct store *store = epoch != NULL ? storage_store(epoch->storage) : NULL;
    json_t *json = store == NULL
                       ? NULL
                       : json_pack("{s:o, s:o, s:o, s:o, s:o, s:o}", "epoch",
                                   json_number(epoch->number), "from", json_number(from),
                                   "anchor_round", json_number(snapshot.core.anchor_round),
                                   "gc_round", json_number(snapshot.core.gc_round), "vertices",
                                   dag_json(store, from), "anchors", anchors_json(store, from));
    snapshot_unlock_epochs(http->board);
    if (json != NULL)
        http_reply_json(request, 200, json);
    else
        http_fail(request, 503, "not_ready", "no member of the present committee");
}

static const struct http_route routes[] = {
    {"GET", "/metrics", get_metrics, 0, HTTP_ANY_QUERY},
    {"GET", "/healthz", get_healthz, 0, HTTP_ANY_QUERY},
    {"GET", "/readyz", get_readyz, 0, HTTP_ANY_QUERY},
    {"GET", "/status", get_status, 0, HTTP_ANY_QUERY},
    {"GET", "/dag", get_dag, 0, "from *"},
};

static enum token_right right_of(const char *method, const char *path)
{
    (void)method;
    return strcmp(path, "/healthz") == 0 || strcmp(path, "/readyz") == 0 ? TOKEN_OPEN : TOKEN_READ;
}

static enum status open_server(struct node_http **ret_http,
                               char *ret_error,
                               struct node_http parts,
                               const char *address_text,
                               struct http_server_options options)
{
    struct node_http *http = malloc(sizeof *http);
    struct address address;
    struct error_line error = {""};

    CHECK(http != NULL);
    *http = parts;
    CHECK(pthread_mutex_init(&http->dag_lock, NULL) == 0);
    options.routes = routes;
    options.routes_count = sizeof routes / sizeof routes[0];
    options.context = http;
    options.yields = true; /* to who orders transactions */
    options.guard = http->guard;
    options.right_of = right_of;
    enum status status = address_parse(&address, address_text);
    if (status == OK) status = http_server_open(&http->server, &address, &options, &error);
    if (status == OK) {
        *ret_http = http;
        return OK;
    }
    snprintf(ret_error, NODE_ERROR_BYTES, "http_listen: %.490s", error.text);
    node_http_close(http);
    return status;
}

enum status node_http_open(struct node_http **ret_http,
                           char *ret_error,
                           const struct runtime *runtime,
                           struct snapshot_board *board,
                           const struct server_access *access)
{
    const struct node_http parts = {.runtime = runtime, .board = board, .guard = access->guard};
    const struct http_server_options options = {.any_host = runtime->options.http_any_host,
                                                .tls = access->tls};

    if (runtime->options.http_address == NULL) return OK;
    return open_server(ret_http, ret_error, parts, runtime->options.http_address, options);
}

enum status node_http_open_proxied(struct node_http **ret_http,
                                   uint16_t *ret_port,
                                   char *ret_error,
                                   const struct runtime *runtime,
                                   struct snapshot_board *board,
                                   struct access_guard *guard)
{
    const struct node_http parts = {.runtime = runtime, .board = board, .guard = guard};
    const enum status status = open_server(ret_http, ret_error, parts, "127.0.0.1:0",
                                           (struct http_server_options){.any_host = true});

    if (status == OK) *ret_port = http_server_port((*ret_http)->server);
    return status;
}

void node_http_close(struct node_http *http)
{
    if (http == NULL) return;
    http_server_close(http->server);
    pthread_mutex_destroy(&http->dag_lock);
    free(http);
}
