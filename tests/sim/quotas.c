#include "tests/sim/quotas.h"

#include "common/format/lanes.h"
#include "common/quota.h"
#include "consensus/core/step/state.h"
#include "consensus/core/wire.h"

#define RATE_BYTES     50000u /* a second */
#define BURST_BYTES    (1024u * 1024u)
#define CHANGE_US      3000000u
#define CLAIM_PPM      100000u

#define DISK_BYTES_MIN 300000000u

void quotas_set(struct core_parameters *parameters, const struct world *world)
{
    parameters->quotas[world_last_namespace(world)] =
        (struct core_quota){RATE_BYTES * UINT64_C(86400), BURST_BYTES};
    if (world->options.quotas < 2) return;

    /* Seeds differ in whether the burst or the rate binds, and in whether the largest batches fit at all. */
    struct random random = random_make(world->options.seed, 49);
    const uint64_t burst_bytes = world->options.batch_bytes * random_between(&random, 2, 40);
    const uint64_t daily_bytes = 86400 * burst_bytes / random_between(&random, 2, 20);

    for (uint32_t seat = 0; seat < (world->options.nodes - 1) / 3; seat++)
        authority_set_add(&parameters->seats.members,
                          (authority_t)random_below(&random, world->options.nodes));
    parameters->seats.capped = parameters->seats.members;
    for (namespace_t ns = 0; ns <= world_last_namespace(world); ns++)
        parameters->seats.quotas[ns] = (struct core_quota){daily_bytes, burst_bytes};
}

uint64_t quotas_disk_bytes(const struct world *world, authority_t member)
{
    struct random random = random_make(world->options.seed, 50u + member);

    return world->options.seed % 2 == 0 ? 0 : (uint64_t)DISK_BYTES_MIN << random_below(&random, 8);
}

uint32_t quotas_full(const struct sim_node *node)
{
    const struct world *world = node->world;
    const uint64_t period = u64_min(world->now_us, world->options.seconds * 1000000ull) / CHANGE_US;
    struct random random = random_make(world->options.seed, 100 + period);

    return (uint32_t)(random_u64(&random) >> node->index & 1);
}

/* Own batches that the core does not know yet. */
static uint64_t writing_bytes(const struct sim_node *node)
{
    struct world *world = node->world;
    uint64_t bytes = 0;

    if (node->append_us < world->now_us) return 0;
    for (uint64_t i = world->registry.batches_count; i-- > 0;) {
        const struct sim_batch *batch = registry_batch(&world->registry, i);

        if (batch->author != node->index) continue;
        if (batch->accepted) break;
        bytes += batch->bytes;
    }
    return bytes;
}

bool quotas_admit(const struct sim_node *node, const struct sim_batch *batch)
{
    const namespace_t ns = world_batch_namespace(node->world, batch);
    const struct batch_table *table = &node->core->batches;
    const struct batch_load named = batch_table_counted(table, node->index, ns);
    const struct quota_view view = {
        .state = core_refused_namespaces(node->core) >> ns & 1 ? QUOTA_CLOSED : QUOTA_OPEN,
        .daily_bytes = core_own_quota(node->core, ns).daily_bytes,
        .burst_bytes = core_own_quota(node->core, ns).burst_bytes,
        .used_bytes = core_used_bytes(node->core, ns),
    };
    const struct quota_request request = {
        .bytes = batch->bytes,
        .unordered_bytes = named.bytes + table->unnamed_bytes[node->index] + writing_bytes(node),
        .unordered_batches = named.batches,
    };

    return request.unordered_bytes <
               (uint64_t)ALLOWANCE_HEADERS *
                   lanes_trip_bytes(node->parameters.header_bytes, node->parameters.window_scale) &&
           quota_judge(&view, &request).retry_ms == 0;
}

void quotas_claim(struct world *world, authority_t member)
{
    struct random *random = &world->adversary.random;
    const authority_t peer = (authority_t)random_below(random, world->options.nodes);
    uint8_t body[FULLNESS_BYTES];
    struct writer writer = writer_make(body, sizeof body);

    if (peer == member || !random_chance(random, CLAIM_PPM)) return;
    writer_u8(&writer, WIRE_FULLNESS);
    writer_u64(&writer, random_u64(random));
    writer_u64(&writer, random_u64(random));
    writer_u64(&writer, random_below(random, 2 * world->registry.top_round + 1));
    struct packet *packet = packet_new(body, sizeof body);
    network_send(world, member, peer, packet, false);
    packet_unref(packet);
}
