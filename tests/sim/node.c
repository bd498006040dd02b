#include "tests/sim/node.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "consensus/core/wire.h"
#include "tests/sim/perform.h"
#include "tests/sim/quotas.h"
#include "tests/sim/restore.h"
#include "tests/sim/rot.h"
#include "tests/sim/world.h"

/* Steps of a node at one instant of simulated time; more means that it spins. */
#define STEPS_AT_ONCE_MAX 200000u

/* Simulated time as a clock that drifts counts it. */
static uint64_t drifted_us(const struct sim_node *node)
{
    uint64_t now_us = node->world->now_us;

    return (uint64_t)((int64_t)now_us + (int64_t)now_us * node->drift_ppm / 1000000);
}

uint64_t node_wall_ms(const struct sim_node *node)
{
    int64_t now = (int64_t)(WORLD_WALL_MS + drifted_us(node) / 1000) + node->wall_skew_ms;

    return (uint64_t)now;
}

uint64_t node_now_us(const struct sim_node *node)
{
    return drifted_us(node) + node->clock_us;
}

/* The first instant of simulated time at which node_now_us is this or later. */
static uint64_t instant_of(const struct sim_node *node, uint64_t clock_us)
{
    uint64_t drifted = u64_minus(clock_us, node->clock_us);
    uint64_t rate = (uint64_t)(1000000 + (int64_t)node->drift_ppm);

    return (drifted * 1000000 + rate - 1) / rate + (node->drift_ppm != 0);
}

static bool is_traced(const struct sim_node *node)
{
    return node->index < SIM_FAULTY_NODES_MAX &&
           (node->world->options.trace_nodes >> node->index & 1);
}

static void on_trace(void *context, const struct core_trace *trace)
{
    struct sim_node *node = context;
    char text[256];

    world_note(node->world, (uint64_t)trace->kind << 56 ^ trace->round << 16 ^ trace->value);
    if (!is_traced(node)) return;
    struct core_trace shown = *trace;
    shown.now_us = node->world->now_us;
    core_trace_text(text, sizeof text, &shown);
    printf("node %u: %s\n", node->index, text);
}

void node_note_life(const struct sim_node *node, const char *what)
{
    uint64_t now_us = node->world->now_us;

    if (!is_traced(node)) return;
    printf("node %u: %llu.%03llu ---- %s, life %u\n", node->index,
           (unsigned long long)(now_us / 1000), (unsigned long long)(now_us % 1000), what,
           node->life);
}

/* ---- the pacer's driver ---------------------------------------------------------------------- */

/* One sync takes all writes that were begun since the last. */
static void begin_sync(struct sim_node *node)
{
    struct world *world = node->world;
    struct sim_event done = {.kind = SIM_SYNC, .node = (uint8_t)node->index, .life = node->life};

    if (node->syncing.number > 0 || node->written.number == node->pacer.durable) return;
    node->syncing = node->written;
    done.value = disk_begin_sync(&node->disk, node->syncing.unit);
    if (world->model != NULL) {
        world->model->write(world, done);
        return;
    }
    uint64_t delay =
        world->options.steady
            ? 0
            : world->options.sync_us_mean / 2 +
                  random_exponential(&world->random, world->options.sync_us_mean / 2 + 1);
    done.time_us = world->now_us + delay * node->slow_disk;
    queue_push(&world->queue, done);
}

static void finish_sync(struct sim_node *node, uint64_t unit)
{
    if (unit > 0) disk_finish_sync(&node->disk, unit);
    pacer_note_durable(&node->pacer, node->syncing.number, node_now_us(node));
    node->syncing.number = 0;
    check_agreement_durable(node);
    begin_sync(node);
    node_arm_timer(node);
}

static bool on_write(void *context, uint64_t number)
{
    struct sim_node *node = context;

    node->written = (struct sim_write){number, disk_last_unit(&node->disk)};
    begin_sync(node);
    return true;
}

static void on_perform(void *context, const struct core_action *action)
{
    const struct sim_node *node = context;

    if (node->world->model != NULL) node->world->model->perform(node->world, node->index, action);
    node_perform(context, action);
}

/* Without a model, clients seal their batches on a schedule of their own. */
static void on_seal(void *context)
{
    const struct sim_node *node = context;

    if (node->world->model != NULL) node->world->model->seal(node->world, node->index);
}

static void on_hold(void *context, uint64_t until_us)
{
    const struct sim_node *node = context;

    if (node->world->model != NULL)
        node->world->model->hold(node->world, node->index, instant_of(node, until_us));
}

static uint64_t next_batch_us(const struct sim_node *node)
{
    const struct world_model *model = node->world->model;
    const uint64_t at_us =
        model == NULL ? UINT64_MAX : model->next_batch_us(node->world, node->index);

    return at_us == UINT64_MAX ? at_us : node_now_us(node) + u64_minus(at_us, node->world->now_us);
}

void node_arm_timer(struct sim_node *node)
{
    uint64_t deadline = u64_min(core_deadline_us(node->core), pacer_deadline_us(&node->pacer));

    if (deadline == UINT64_MAX) return;
    uint64_t at_us = u64_max(instant_of(node, deadline), node->world->now_us);
    if (at_us >= node->timer_us) return;
    node->timer_us = at_us;
    queue_push(&node->world->queue, (struct sim_event){.time_us = at_us,
                                                       .kind = SIM_TIMER,
                                                       .node = (uint8_t)node->index,
                                                       .life = node->life});
}

/* One record towards the disk. The checkers see ordering records and pre-blocks when they are made.
 */
static void on_record(void *context, const struct core_action *action)
{
    struct sim_node *node = context;
    enum disk_operation_kind kind = action->kind == CORE_ACTION_PERSIST ? DISK_PUT
                                    : action->kind == CORE_ACTION_ERASE ? DISK_ERASE
                                                                        : DISK_ERASE_BELOW;
    CHECK(action->key.len <= CORE_KEY_BYTES_MAX);
    if (kind == DISK_PUT && action->table == TABLE_ORDERING)
        check_agreement_made(node, action->key, action->value);
    if (kind == DISK_PUT && node->restored) check_memory_record(node, action);
    disk_write(&node->disk, kind, action->table, action->key, action->value);
    if (kind == DISK_PUT && action->table == TABLE_CHECKPOINTS && node->world->options.prune > 0)
        node_prune(node, action->value);
}

/* ---- steps ----------------------------------------------------------------------------------- */

static void take_actions(struct sim_node *node, struct core_actions actions)
{
    const struct world *world = node->world;
    /* A scenario that seals batches itself would only make headers wait. */
    const bool seals_in_time =
        world->model != NULL || !(world->options.steady || world->clients.stopped);
    const struct pacer_facts facts = {
        .round = core_quorum_round(node->core),
        .header_us = seals_in_time ? core_header_expected_us(node->core) : UINT64_MAX,
    };

    for (size_t i = 0; i < actions.count; i++) {
        const struct core_action *action = &actions.items[i];

        if (action->kind == CORE_ACTION_ALARM) node->alarmed = true;
        world_note(node->world, (uint64_t)action->kind << 48 ^ action->round << 8 ^ action->index);
    }
    pacer_after_step(&node->pacer, actions, facts, node_now_us(node));
    disk_commit(&node->disk);
}

/* With slow nodes, each member's loop is busy for two seconds in eight, so members differ in their batch interval. */
static void feign_usage(struct sim_node *node)
{
    const uint64_t now_us = node_now_us(node);
    struct pacer_usage usage = node->pacer.usage;

    if (now_us < usage.at_us + 1000000) return;
    if ((node->world->now_us / 1000000 + node->index) % 8 < 2) usage.run_us += now_us - usage.at_us;
    usage.at_us = now_us;
    pacer_note_usage(&node->pacer, usage);
}

static void count_step(struct sim_node *node)
{
    if (node->stuck_us != node->world->now_us) node->stuck_steps = 0;
    node->stuck_us = node->world->now_us;
    if (++node->stuck_steps > STEPS_AT_ONCE_MAX)
        world_fail(node->world, FAILURE_CRASH, "node %u spins: its deadline stays in the past",
                   node->index);
    node->steps++;
    node->world->steps++;
}

static void node_step(struct sim_node *node, struct core_event *event)
{
    uint32_t every = node->world->options.check_every;

    CHECK(node->up);
    count_step(node);
    event->now_us = node_now_us(node);
    event->wall_ms = node_wall_ms(node);
    for (namespace_t ns = 0; ns <= world_last_namespace(node->world); ns++)
        node->reports[ns] = world_namespace_items(node->world, ns, node->index * 90000u);
    event->reports = node->reports;
    event->wish = world_wish(node->world, node->index);
    event->approved = core_closing(node->core)->change;
    event->may_skip = node->world->options.skip > 0;
    if (node->world->options.quotas) event->full = quotas_full(node);
    if (node->world->edit_event != NULL) node->world->edit_event(node, event);
    if (sim_options_has(&node->world->options, FAULT_SLOW_NODE)) feign_usage(node);
    pacer_before_step(&node->pacer, event, next_batch_us(node));
    struct work_step work = check_work_begin(node, event);
    struct core_actions actions = core_step(node->core, event);
    check_work_end(node, &work);
    take_actions(node, actions);
    if (every > 0 && node->steps % every == 0) core_check(node->core);
    if (node->steps % 256 == 0) check_bounds_node(node);
    node_arm_timer(node);
}

/* ---- life ------------------------------------------------------------------------------------ */

/* False when a row that is read has rotted. */
static bool recover_table(struct sim_node *node, enum core_table table)
{
    uint8_t key[CORE_KEY_BYTES_MAX];
    const struct table *records = &node->disk.tables[table];
    size_t len = core_recover_first(node->core, table, key);

    if (len == SIZE_MAX) return true;
    CHECK(len <= sizeof key);
    size_t position = len == 0 ? 0 : table_seek(records, (struct bytes){key, len});
    for (; position < records->count; position++) {
        if (table_is_rotten(records, position)) return false;
        enum status status = core_recover(node->core, table, table_key(records, position),
                                          table_value(records, position));
        if (status != OK)
            world_fail(node->world, FAILURE_SAFETY,
                       "node %u cannot recover record %zu of table %d: %s", node->index, position,
                       (int)table, status_text(status));
    }
    return true;
}

/* What a driver reads for its clients at start: pre-blocks that became durable just before a crash.
 */
static void read_delivered(struct sim_node *node)
{
    const struct table *records = &node->disk.tables[TABLE_PREBLOCKS];

    for (size_t i = 0; i < records->count; i++) {
        struct reader reader = reader_make(table_key(records, i).data, table_key(records, i).len);
        uint64_t index = reader_u64_be(&reader);
        if (tagged_number(index) > node->delivered[tagged_namespace(index)])
            check_agreement_preblock(node, index, table_value(records, i));
    }
}

/* The batch log names what it holds; own batches that were not executed are offered to the core again, in order. */
static void offer_own_batches(struct sim_node *node)
{
    for (uint64_t number = 0; number < node->disk.batches_capacity; number++) {
        if (!disk_has_batch(&node->disk, number)) continue;
        if (disk_batch_author(&node->disk, number) != node->index) continue;
        if (!core_is_open(node->core, &registry_batch(&node->world->registry, number)->id))
            continue;
        node_post_batch(node, number, node->index, false);
    }
}

/* The highest number that the log or the core knows of. A record whose batch has rotted still tells its number: the log
 * lists it when it is opened (epoch_found_batch). */
static uint64_t last_number(const struct sim_node *node)
{
    uint64_t last = core_last_number(node->core);

    if (node->world->options.bug == BUG_NUMBERS) return last;
    for (uint64_t number = 0; number < node->disk.batches_capacity; number++) {
        if (!disk_has_batch(&node->disk, number) && !disk_batch_is_lost(&node->disk, number))
            continue;
        if (disk_batch_author(&node->disk, number) != node->index) continue;
        last = u64_max(last, registry_batch(&node->world->registry, number)->id.number);
    }
    return last;
}

void node_ready(struct sim_node *node)
{
    node->wiped = false;
    node->ready = true;
    clients_number_after(node->world, node->index, last_number(node));
}

/* Fresh zeroed pages for every life, so that a start costs what it uses. */
static void map_memory(struct sim_node *node, size_t len)
{
    if (node->memory != NULL) munmap(node->memory, node->memory_len);
    node->memory = mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    CHECK(node->memory != MAP_FAILED);
    node->memory_len = len;
}

void node_start(struct sim_node *node)
{
    struct world *world = node->world;
    struct core_options options = {.committee = &world->committee,
                                   .self = node->index,
                                   .key = world->keys[node->index],
                                   .has_signer = world->options.signer,
                                   .parameters = node->parameters,
                                   .last_namespace = world_last_namespace(world),
                                   .network = world->committee.digest,
                                   .rejoin = node->wiped,
                                   .checks_store = node->life > 0 && !node->skips_check,
                                   .tracer = on_trace,
                                   .tracer_context = node};

    CHECK(!node->byzantine);
    CHECK(!node->up);
    memcpy(options.after, world->after, sizeof world->after);
    map_memory(node, core_bytes(&options));
    if (core_init(&node->core, node->memory, &options) != OK)
        world_fail(world, FAILURE_CRASH, "node %u: core_init refused", node->index);
    node->pacer = (struct pacer){
        .driver = {on_record, on_write, on_perform, on_seal, on_hold, node},
        .members = world->committee.count,
        .interval_us_min = node->parameters.beat_us,
    };
    node->written = node->syncing = (struct sim_write){0};
    rot_start(node);
    node->life++;
    node->up = true;
    node->ready = false;
    node_note_life(node, node->wiped ? "starts to rejoin" : "starts");
    node->timer_us = UINT64_MAX;
    node->clock_us = 1000000 + world->now_us / 7 * node->life;
    for (int table = 0; table < CORE_TABLES; table++)
        if (!recover_table(node, (enum core_table)table)) {
            rot_give_up_store(node);
            return;
        }
    read_delivered(node);
    node->alarmed = false;
    if (node->restored) check_memory_start(node);
    struct core_event event = {.kind = CORE_EVENT_START, .peer = node->index};
    node_step(node, &event);
    offer_own_batches(node);
    network_node_up(world, node->index);
}

static void drop_held(struct sim_node *node)
{
    pacer_close(&node->pacer);
    repairs_close(node->repairs);
    node->repairs = NULL;
}

void node_crash(struct sim_node *node)
{
    CHECK(node->up);
    node_note_life(node, "crashes");
    node->up = false;
    node->life++;
    drop_held(node);
    disk_crash(&node->disk, &node->world->random);
    check_agreement_durable(node);
    network_node_down(node->world, node->index);
}

void node_wipe(struct sim_node *node)
{
    if (node->up) node_crash(node);
    disk_wipe(&node->disk);
    memmove(&node->wiped_us[1], &node->wiped_us[0],
            sizeof node->wiped_us - sizeof node->wiped_us[0]);
    node->wiped_us[0] = node->world->now_us;
    node->ordered = 0;
    node->wiped = true;
    node->read_again = true;
}

bool node_owes(const struct sim_node *node, const struct sim_batch *batch)
{
    if (batch->sealed_us < node->wiped_us[EXECUTED_RUNS - 1]) return false;
    return !node->restored || !registry_number_is_used(&node->world->registry, batch);
}

/* ---- events ---------------------------------------------------------------------------------- */

static void on_link(struct sim_node *node, const struct sim_event *event)
{
    struct link *link = &node->world->network.links[node->index][event->peer];
    struct core_event step = {.peer = event->peer};

    if (event->flag == link->seen_up && link->seen == event->value) return;
    if (link->seen_up) {
        step.kind = CORE_EVENT_PEER_DOWN;
        link->seen_up = false;
        node_step(node, &step);
    }
    link->seen = event->value;
    if (!event->flag) return;
    link->seen_up = true;
    step.kind = CORE_EVENT_PEER_UP;
    node_step(node, &step);
}

static void on_timer(struct sim_node *node)
{
    struct core_event step = {.kind = CORE_EVENT_TIMER, .peer = node->index};

    node->timer_us = UINT64_MAX;
    if (core_deadline_us(node->core) <= node_now_us(node)) node_step(node, &step);
    pacer_tick(&node->pacer, node_now_us(node));
    node_arm_timer(node);
}

static void on_batch_stored(struct sim_node *node, const struct sim_event *event)
{
    const struct sim_batch *batch = registry_batch(&node->world->registry, event->value);
    struct core_event step = {.kind = CORE_EVENT_BATCH_STORED};

    step.batch.info = (struct batch_info){batch->digest, batch->id};
    step.batch.bytes = batch->bytes;
    step.batch.transactions = batch->transactions;
    step.batch.namespace = world_batch_namespace(node->world, batch);
    step.batch.streamed = event->flag && event->peer != node->index;
    step.batch.written = event->is_written;
    step.batch.sealed = event->peer == node->index;
    node_step(node, &step);
}

void node_lose_batch(struct sim_node *node, const struct digest *digest)
{
    struct core_event step = {.kind = CORE_EVENT_BATCH_LOST, .batch.info.digest = *digest};

    node_step(node, &step);
}

/* The simulator's bulk packets have a flag before the digest. */
static void on_no_batch(struct sim_node *node, const struct sim_event *event)
{
    uint8_t body[33] = {WIRE_NO_BATCH};
    struct core_event step = {
        .kind = CORE_EVENT_MESSAGE, .peer = event->peer, .message = {body, sizeof body}};
    struct digest digest;

    CHECK(event->packet->len == 34);
    memcpy(body + 1, event->packet->data + 2, 32);
    memcpy(digest.bytes, body + 1, 32);
    rot_note_absent(node, event->peer, &digest);
    node_step(node, &step);
}

void node_sign(struct sim_node *node, const struct core_action *action)
{
    struct world *world = node->world;
    uint8_t memory[64 + 1 + HEADER_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);
    struct signature signature;

    check_signing_request(node, action);
    crypto_sign(&signature, action->message.data[0], &action->digest, &world->keys[node->index]);
    writer_copy(&writer, &signature, sizeof signature);
    writer_copy(&writer, action->message.data, action->message.len);
    queue_push(
        &world->queue,
        (struct sim_event){.time_us = world->now_us + world->options.sync_us_mean * node->slow_disk,
                           .kind = SIM_SIGNED,
                           .node = (uint8_t)node->index,
                           .life = node->life,
                           .packet = packet_new(memory, writer.len)});
}

static void on_signed(struct sim_node *node, const struct packet *packet)
{
    struct core_event step = {.kind = CORE_EVENT_SIGNED,
                              .signature = (const struct signature *)packet->data,
                              .message = {packet->data + 64, packet->len - 64u}};

    node_step(node, &step);
}

static void on_stop(struct sim_node *node, const struct sim_event *event)
{
    if (!event->flag) {
        rot_give_up_store(node);
        return;
    }
    node_crash(node);
    node->dead = true;
    node->world->faults.alarms++;
}

void node_handle(struct sim_node *node, const struct sim_event *event)
{
    if (!node->up || event->life != node->life) return;
    struct core_event step = {.peer = event->peer};

    switch (event->kind) {
    case SIM_CONTROL:
        if (!network_accepts(node->world, event)) return;
        node->world->network.delivered++;
        step.kind = CORE_EVENT_MESSAGE;
        step.message = (struct bytes){event->packet->data, event->packet->len};
        node_step(node, &step);
        return;
    case SIM_BULK:
        if (!network_accepts(node->world, event)) return;
        if (event->packet->data[0] == WIRE_NO_BATCH)
            on_no_batch(node, event);
        else
            node_take_bulk(node, event);
        return;
    case SIM_SIGNED:
        on_signed(node, event->packet);
        return;
    case SIM_TIMER:
        if (event->time_us == node->timer_us) on_timer(node);
        return;
    case SIM_STEP:
        on_batch_stored(node, event);
        return;
    case SIM_SYNC:
        finish_sync(node, event->value);
        return;
    case SIM_BATCH_SYNC:
        node_batch_synced(node, event);
        return;
    case SIM_LINK:
        on_link(node, event);
        return;
    case SIM_RESTORE:
        node_restore(node);
        return;
    case SIM_STOP:
        on_stop(node, event);
        return;
    case SIM_REPAIR:
        rot_repair(node);
        return;
    case SIM_CLIENT:
    case SIM_FAULT:
    case SIM_RESTART:
    case SIM_STORE_FAULT:
    case SIM_ADVERSARY:
    case SIM_MODEL:
        CHECK(false);
    }
}

void node_close(struct sim_node *node)
{
    drop_held(node);
    disk_close(&node->disk);
    disk_close(&node->old_copy.disk);
    if (node->memory != NULL) munmap(node->memory, node->memory_len);
}
