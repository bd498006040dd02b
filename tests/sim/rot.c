#include "tests/sim/rot.h"

#include "tests/sim/perform.h"
#include "tests/sim/world.h"

/* Half of the strikes hit something this young: what others may still ask for. */
#define YOUNG_BATCHES  40u
#define YOUNG_ROUNDS   20u

#define REPAIR_TURN_US 1000000u
#define REJOIN_US_MAX  1000000u

/* ---- strikes --------------------------------------------------------------------------------- */

/* How far below the top of `count` things the strike hits. */
static size_t draw_depth(struct sim_node *node, size_t count, size_t young)
{
    struct random *random = &node->world->faults.store_random;
    bool any = random_chance(random, 500000);

    return (size_t)random_below(random, any || young > count ? count : young);
}

static void rot_batch(struct sim_node *node)
{
    struct registry *registry = &node->world->registry;
    size_t held = 0;

    for (uint64_t number = 0; number < registry->batches_count; number++)
        held += disk_has_batch(&node->disk, number);
    if (held == 0) return;
    size_t depth = draw_depth(node, held, YOUNG_BATCHES);
    uint64_t number = registry->batches_count - 1;
    for (;; number--) {
        if (!disk_has_batch(&node->disk, number)) continue;
        if (depth-- == 0) break;
    }
    disk_rot_batch(&node->disk, number);
    node->rotten = true;
    node->world->faults.rotten_batches++;
    /* If nobody else has it, it is lost. */
    struct sim_batch *batch = registry_batch(registry, number);
    if (batch->author == node->index && !batch->certified) batch->accepted = false;
}

static void rot_row(struct sim_node *node)
{
    struct table *rows = &node->disk.tables[TABLE_CERTIFICATES];
    struct random *random = &node->world->faults.store_random;

    if (rows->count == 0) return;
    size_t depth = draw_depth(node, rows->count, YOUNG_ROUNDS * node->world->options.nodes);
    size_t position = rows->count - 1 - depth;
    size_t len = table_value(rows, position).len;
    table_rot(rows, position, random_below(random, len), (uint8_t)(1u << random_below(random, 8)));
    node->rotten = true;
    node->world->faults.rotten_rows++;
}

void rot_strike(struct sim_node *node)
{
    if (random_chance(&node->world->faults.store_random, 700000))
        rot_batch(node);
    else
        rot_row(node);
}

/* ---- batches --------------------------------------------------------------------------------- */

static void on_ask(void *context, authority_t peer, const struct digest *digest)
{
    node_want_batch(context, peer, digest);
}

static void on_give_up(void *context, const struct digest *digest)
{
    struct sim_node *node = context;
    struct registry *registry = &node->world->registry;
    const uint64_t batch = registry_find_batch(registry, digest);

    check_rot_given_up(node, batch);
    authority_set_add(&registry_batch(registry, batch)->given_up_by, node->index);
    node_lose_batch(node, digest);
}

void rot_start(struct sim_node *node)
{
    node->repairs = repairs_open(&(struct repairs_options){.committee = &node->world->committee,
                                                           .self = node->index,
                                                           .ask = on_ask,
                                                           .give_up = on_give_up,
                                                           .context = node});
    node->has_repair_timer = false;
}

static void arm_repair_timer(struct sim_node *node)
{
    if (node->has_repair_timer || repairs_count(node->repairs) == 0) return;
    node->has_repair_timer = true;
    queue_push(&node->world->queue,
               (struct sim_event){.time_us = node->world->now_us + REPAIR_TURN_US,
                                  .kind = SIM_REPAIR,
                                  .node = (uint8_t)node->index,
                                  .life = node->life});
}

void rot_notice(struct sim_node *node, uint64_t batch)
{
    struct sim_batch *content = registry_batch(&node->world->registry, batch);

    authority_set_remove(&content->given_up_by, node->index);
    disk_lose_batch(&node->disk, batch);
    node->world->faults.noticed++;
    (void)repairs_begin(node->repairs, &content->digest);
    arm_repair_timer(node);
}

void rot_note_absent(struct sim_node *node, authority_t peer, const struct digest *digest)
{
    struct registry *registry = &node->world->registry;

    if (!repairs_have(node->repairs, digest)) return;
    const uint64_t batch = registry_find_batch(registry, digest);

    authority_set_add(&registry_batch(registry, batch)->deniers, peer);
    repairs_note_absent(node->repairs, peer, digest);
}

void rot_repair(struct sim_node *node)
{
    node->has_repair_timer = false;
    repairs_turn(node->repairs);
    arm_repair_timer(node);
}

/* ---- rows ------------------------------------------------------------------------------------ */

void rot_give_up_store(struct sim_node *node)
{
    struct world *world = node->world;

    node_wipe(node);
    world->faults.stores_given_up++;
    queue_push(
        &world->queue,
        (struct sim_event){.time_us = world->now_us +
                                      random_between(&world->faults.store_random, 1, REJOIN_US_MAX),
                           .kind = SIM_RESTART,
                           .node = (uint8_t)node->index,
                           .life = node->life});
}
