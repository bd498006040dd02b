/* What a member's links cost, and when they deliver.
 *
 * Control messages have a connection of their own, so they take bandwidth but do not queue behind batches. Without TCP, a
 * message arrives after the link's delay and its time at the interface. With TCP, the messages of a turn of the loop are
 * written together at its end, as the mesh writes them. Either way the receiver reads within the mesh's budget. */
#include <stdlib.h>

#include "common/congestion.h"
#include "tests/sim/deployment/deployment.h"
#include "tests/sim/deployment/mesh_rules.h"

/* Costs on the reference machine (machines.c). */
#define SOCKET_WRITE_NS    45000u
#define SOCKET_READ_NS     25000u
#define SOCKET_KB_NS       1100u /* the kernel's copies, on both sides */

#define TLS_RECORD_BYTES   16384u
#define TLS_OVERHEAD_BYTES 22u

/* A message that TCP has not yet brought. */
struct frame {
    struct frame *next;
    struct packet *packet;
    uint64_t end; /* in the stream */
};

/* One direction of a connection. */
struct stream {
    struct deployment *deployment; /* NULL while it is closed */
    authority_t from;
    authority_t to;
    bool bulk;
    uint64_t connection; /* its number in the world's network */
    uint64_t queued;     /* bytes, in all */
    uint64_t record;     /* of them, in the last TLS record */
    uint64_t wake_us;    /* of the JOB_TCP that counts; UINT64_MAX: none */
    struct frame *first;
    struct frame *last;
    struct tcp tcp;
};

static uint64_t packet_bytes(struct world *world, const struct packet *packet, bool bulk)
{
    if (!bulk || packet->batch == UINT64_MAX) return packet->len;
    return registry_batch(&world->registry, packet->batch)->bytes;
}

static uint64_t delay_us(const struct settings *settings, authority_t from, authority_t to)
{
    const bool is_slow = from == settings->faulty || to == settings->faulty;

    return regions_delay_us(settings, from, to) + (is_slow ? 1000 * settings->slow : 0);
}

/* ---- TCP ------------------------------------------------------------------------------------- */

static struct stream *stream_of(struct deployment *deployment,
                                authority_t from,
                                authority_t to,
                                bool bulk)
{
    return &deployment->streams[(from * deployment->settings.nodes + to) * 2 + bulk];
}

static void drop_first(struct stream *stream)
{
    struct frame *frame = stream->first;

    stream->first = frame->next;
    packet_unref(frame->packet);
    free(frame);
}

static void close_stream(struct stream *stream)
{
    while (stream->first != NULL)
        drop_first(stream);
    tcp_close(&stream->tcp);
    *stream = (struct stream){0};
}

/* Closes a stream whose connection has ended. */
static bool stays_open(struct stream *stream)
{
    if (stream->deployment == NULL) return false;
    const struct link *link = &stream->deployment->world.network.links[stream->from][stream->to];
    if (link->seen_up && link->seen == stream->connection) return true;
    close_stream(stream);
    return false;
}

static void on_arrival(void *context, uint64_t bytes, uint64_t at_us)
{
    struct stream *stream = context;

    for (; stream->first != NULL && stream->first->end <= bytes; drop_first(stream))
        network_deliver(&stream->deployment->world, stream->from, stream->to,
                        packet_ref(stream->first->packet), stream->bulk, at_us);
}

static void open_stream(struct deployment *deployment, authority_t from, authority_t to, bool bulk)
{
    struct stream *stream = stream_of(deployment, from, to, bulk);
    struct tcp_path *path = &deployment->members[from].paths[to];
    const bool is_near = path->delay_us + path->back_us < CONGESTION_NEAR_RTT_US;
    const struct tcp_options options = {
        .control = deployment->settings.tcp == TCP_BBR && !is_near ? &tcp_bbr : &tcp_cubic,
        .path = path,
        .counts = &deployment->totals.sent[bulk],
        .jumps_queue = !bulk,
        .arrive = on_arrival,
        .context = stream,
    };

    *stream = (struct stream){.deployment = deployment,
                              .from = from,
                              .to = to,
                              .bulk = bulk,
                              .connection = deployment->world.network.links[from][to].seen,
                              .wake_us = UINT64_MAX};
    tcp_open(&stream->tcp, &options, deployment->world.now_us);
}

/* Takes over the packet's reference. */
static void enqueue(struct stream *stream, struct packet *packet)
{
    struct frame *frame = malloc(sizeof *frame);
    const uint64_t bytes =
        mesh_rules_frame_bytes(packet_bytes(&stream->deployment->world, packet, stream->bulk));
    const uint64_t records = (stream->record == 0) + (stream->record + bytes) / TLS_RECORD_BYTES;

    CHECK(frame != NULL);
    stream->record = (stream->record + bytes) % TLS_RECORD_BYTES;
    stream->queued += bytes + records * TLS_OVERHEAD_BYTES;
    *frame = (struct frame){.packet = packet, .end = stream->queued};
    *(stream->first == NULL ? &stream->first : &stream->last->next) = frame;
    stream->last = frame;
}

static void arm(struct stream *stream)
{
    const uint64_t at_us = tcp_deadline_us(&stream->tcp);

    if (at_us >= stream->wake_us) return;
    stream->wake_us = u64_max(at_us, cpus_now_us(stream->deployment));
    cpus_post(stream->deployment, stream->from, JOB_TCP,
              (uint64_t)(stream - stream->deployment->streams), stream->wake_us);
}

void links_throttle(struct deployment *deployment, authority_t node)
{
    struct intake *intake = &deployment->members[node].intake;
    struct throttle_link links[SIM_NODES_MAX] = {0};

    if (deployment->settings.tcp != TCP_CUBIC) return;
    for (authority_t peer = 0; peer < deployment->settings.nodes; peer++) {
        struct stream *stream = stream_of(deployment, node, peer, true);
        const struct tcp *tcp = &stream->tcp;

        if (!stays_open(stream)) continue;
        const uint64_t trip_us = tcp->options.path->delay_us + tcp->options.path->back_us;
        links[peer] = (struct throttle_link){
            .lacks_bbr = trip_us >= CONGESTION_NEAR_RTT_US,
            .retransmissions = tcp->retransmissions,
            .rate = tcp->window * TCP_PAYLOAD_BYTES * 1000000 /
                    u64_max(u64_max(tcp->smooth_us, trip_us), 1),
            .unsent_bytes = stream->queued - tcp->sent,
        };
    }
    throttle_set_rate(&intake->bucket, throttle_judge(&deployment->world.nodes[node].pacer.throttle,
                                                      &deployment->world.committee, links,
                                                      deployment->world.now_us));
}

void links_wake(struct deployment *deployment, uint64_t number)
{
    struct stream *stream = &deployment->streams[number];

    if (!stays_open(stream) || stream->wake_us != deployment->world.now_us) return;
    stream->wake_us = UINT64_MAX;
    tcp_run(&stream->tcp, deployment->world.now_us);
    arm(stream);
}

void links_end_turn(struct deployment *deployment, authority_t node)
{
    struct host *member = &deployment->members[node];

    for (size_t bulk = 0; bulk < 2 && deployment->settings.tcp != TCP_NONE; bulk++)
        for (authority_t to = 0; to < deployment->settings.nodes; to++) {
            struct stream *stream = stream_of(deployment, node, to, bulk);

            if (!member->has_written[to][bulk] || !stays_open(stream)) continue;
            cpus_spend_reference_ns(deployment, SOCKET_WRITE_NS);
            tcp_write(&stream->tcp, stream->queued - stream->tcp.written, cpus_now_us(deployment));
            stream->record = 0;
            arm(stream);
        }
    memset(member->has_read, 0, sizeof member->has_read);
    memset(member->has_written, 0, sizeof member->has_written);
}

/* ---- sending --------------------------------------------------------------------------------- */

static uint64_t ideal_delay_us(struct deployment *deployment,
                               authority_t from,
                               authority_t to,
                               uint64_t bytes,
                               bool bulk)
{
    const struct settings *settings = &deployment->settings;
    struct host *member = &deployment->members[from];
    const uint64_t wire_us = settings->bandwidth > 0 ? 8 * bytes / settings->bandwidth : 0;
    const uint64_t now_us = cpus_now_us(deployment);

    deployment->totals.sent[bulk].bytes += bytes;
    member->link_us = u64_max(member->link_us, now_us) + wire_us;
    return (bulk ? member->link_us : now_us + wire_us) - deployment->world.now_us +
           member->paths[to].delay_us +
           (settings->jitter > 0 ? random_exponential(&deployment->chance, settings->jitter) : 0);
}

uint64_t links_send(struct world *world,
                    authority_t from,
                    authority_t to,
                    struct packet *packet,
                    bool bulk)
{
    struct deployment *deployment = deployment_of(world);
    const struct settings *settings = &deployment->settings;
    bool *has_written = &deployment->members[from].has_written[to][bulk];
    const uint64_t bytes = packet_bytes(world, packet, bulk);

    if (faulty_drops(deployment, from, packet, bulk)) return ROUTE_DROP;
    if (!*has_written && settings->tcp == TCP_NONE)
        cpus_spend_reference_ns(deployment, SOCKET_WRITE_NS);
    *has_written = true;
    cpus_spend_reference_ns(deployment, bytes * SOCKET_KB_NS / 1000);
    cpus_spend_ns(deployment, bytes * settings->encrypt_mb_us / 1000);
    if (!bulk) deployment->totals.control_bytes += bytes;
    if (settings->tcp == TCP_NONE) return ideal_delay_us(deployment, from, to, bytes, bulk);

    struct stream *stream = stream_of(deployment, from, to, bulk);
    if (!stays_open(stream)) open_stream(deployment, from, to, bulk);
    enqueue(stream, bulk ? packet_ref(packet) : short_links_send(world, from, to, packet));
    return ROUTE_MODEL;
}

/* ---- receiving ------------------------------------------------------------------------------- */

bool links_defer(struct deployment *deployment, const struct sim_event *event)
{
    const bool bulk = event->kind == SIM_BULK;
    const uint64_t now_us = deployment->world.now_us;
    uint64_t *spent_us = &deployment->members[event->node].spent_us[event->peer][bulk];
    struct sim_event later = *event;

    if (event->flag) return false; /* it has waited already */
    later.time_us = mesh_rules_read_us(spent_us, now_us, event->packet->len, bulk);
    if (later.time_us == now_us) return false;
    later.flag = true;
    later.packet = packet_ref(event->packet);
    queue_push(&deployment->world.queue, later);
    deployment->totals.deferred++;
    return true;
}

void links_read(struct deployment *deployment, const struct sim_event *event)
{
    const struct settings *settings = &deployment->settings;
    const bool bulk = event->kind == SIM_BULK;
    bool *has_read = &deployment->members[event->node].has_read[event->peer][bulk];

    if (!*has_read) cpus_spend_reference_ns(deployment, SOCKET_READ_NS);
    *has_read = true;
    cpus_spend_ns(deployment, packet_bytes(&deployment->world, event->packet, bulk) *
                                  (settings->encrypt_mb_us + settings->hash_mb_us) / 1000);
}

/* ---- opening --------------------------------------------------------------------------------- */

void links_open(struct deployment *deployment)
{
    const struct settings *settings = &deployment->settings;

    deployment->chance = random_make(settings->seed, 20);
    deployment->streams = calloc(settings->nodes * settings->nodes * 2, sizeof(struct stream));
    CHECK(deployment->streams != NULL);
    for (authority_t from = 0; from < settings->nodes; from++) {
        struct host *member = &deployment->members[from];

        member->interface.mbit = settings->bandwidth;
        for (authority_t to = 0; to < settings->nodes; to++)
            member->paths[to] = (struct tcp_path){
                .interface = &member->interface,
                .random = &deployment->chance,
                .delay_us = delay_us(settings, from, to),
                .back_us = delay_us(settings, to, from),
                .jitter_us = settings->jitter,
                .loss_ppm = delay_us(settings, from, to) > 0 ? settings->loss : 0,
                .burst = settings->burst,
            };
    }
}

void links_close(struct deployment *deployment)
{
    for (size_t i = 0; i < deployment->settings.nodes * deployment->settings.nodes * 2; i++)
        close_stream(&deployment->streams[i]);
    free(deployment->streams);
}
