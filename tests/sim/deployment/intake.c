/* Clients, listeners and the gRPC thread, with the node's own batch maker and admission window.
 *
 * Like dsn-spammer, clients send a message every 2 ms, or sooner when it has 100 transactions, to one member after the
 * other. Latency runs from when a transaction was due until a member's listener has it. A member that will be away
 * has no clients. */
#include <stdlib.h>

#include "common/format/lanes.h"
#include "tests/sim/deployment/deployment.h"

#define MESSAGES_A_SECOND        500u
#define MESSAGE_TRANSACTIONS_MAX 100u

/* The links are up by then. */
#define BEGIN_US 500000u

/* The defaults of --batch-size and --batch-delay-min. */
#define BATCH_BYTES        261000u
#define BATCH_DELAY_US_MIN 2000u

/* Costs on the reference machine (machines.c). */
#define MESSAGE_NS    120000u /* a gRPC message, on either side */
#define MESSAGE_KB_NS 1000u
#define READ_NS       110000u /* to assemble a pre-block */

static uint64_t message_transactions(const struct settings *settings)
{
    const uint64_t most = u64_min(MESSAGE_TRANSACTIONS_MAX, BATCH_BYTES / settings->size);

    return u64_max(u64_min(settings->rate / MESSAGES_A_SECOND, most), 1);
}

static uint64_t message_bytes(const struct settings *settings)
{
    return message_transactions(settings) * batch_entry_bytes(settings->size);
}

/* Of the message with this number among those of all members. */
static uint64_t due_us(const struct settings *settings, uint64_t message)
{
    return BEGIN_US + message * message_transactions(settings) * 1000000 / settings->rate;
}

static uint64_t serving_members(const struct settings *settings)
{
    return live_members(settings) - (settings->away > 0);
}

/* Who gets the message with this number. */
static authority_t member_of(const struct settings *settings, uint64_t message)
{
    const uint64_t turn = message % serving_members(settings);

    return (authority_t)(turn + (settings->away > 0 && turn >= settings->faulty));
}

/* The number among all of a member's own message `own`. */
static uint64_t message_of(const struct settings *settings, authority_t node, uint64_t own)
{
    return own * serving_members(settings) + node - (settings->away > 0 && node > settings->faulty);
}

static void spend_on_message(struct deployment *deployment, uint64_t bytes)
{
    cpus_spend_reference_ns(deployment, MESSAGE_NS + bytes * MESSAGE_KB_NS / 1000);
}

void intake_open(struct deployment *deployment)
{
    for (authority_t node = 0; node < deployment->settings.nodes; node++) {
        struct intake *intake = &deployment->members[node].intake;
        const struct core_parameters *parameters = &deployment->world.nodes[node].parameters;

        CHECK(batch_maker_init(&intake->maker, BATCH_BYTES, BATCH_DELAY_US_MIN,
                               parameters->beat_us) == OK);
        batch_maker_set_clock(&intake->maker, 0, 1000 * WORLD_WALL_MS);
        intake->allowance =
            allowance_make(ALLOWANCE_HEADERS *
                           lanes_trip_bytes(parameters->header_bytes, parameters->window_scale));
    }
    cpus_post(deployment, 0, JOB_OFFER, 0, BEGIN_US);
}

void intake_offer(struct deployment *deployment)
{
    const struct settings *settings = &deployment->settings;

    cpus_post(deployment, member_of(settings, deployment->offered++), JOB_SEND, 0, 0);
    cpus_post(deployment, 0, JOB_OFFER, 0, due_us(settings, deployment->offered));
}

/* ---- batches --------------------------------------------------------------------------------- */

static void seal(struct deployment *deployment, authority_t node)
{
    struct intake *intake = &deployment->members[node].intake;

    if (intake->maker.open_bytes == 0) return;
    const uint64_t number = clients_seal(&deployment->world, node);
    struct sim_batch *batch = registry_batch(&deployment->world.registry, number);
    uint64_t *firsts = realloc(deployment->first_messages,
                               deployment->world.registry.batches_capacity * sizeof *firsts);

    CHECK(firsts != NULL);
    deployment->first_messages = firsts;
    firsts[number] = intake->sealed;
    batch->bytes = (uint32_t)intake->maker.open_bytes + BATCH_ID_BYTES;
    batch->transactions = (uint32_t)((intake->admitted - intake->sealed) *
                                     message_transactions(&deployment->settings));
    intake->sealed = intake->admitted;
    intake->in_flight += batch->bytes;
    batch_maker_seal(&intake->maker);
    intake->posted++;
    cpus_post(deployment, node, JOB_SUBMIT, number, 0);
}

/* A batch holds consecutive messages, so the open one ends here. */
static void refuse_waiting(struct deployment *deployment, authority_t node)
{
    struct intake *intake = &deployment->members[node].intake;

    seal(deployment, node);
    deployment->totals.refused +=
        (intake->received - intake->admitted) * message_transactions(&deployment->settings);
    intake->sealed = intake->admitted = intake->received;
}

/* Seals what is due, and admits the messages that the window has room for. A throttled member refuses the rest. */
static void admit(struct deployment *deployment, authority_t node)
{
    struct intake *intake = &deployment->members[node].intake;
    struct batch_maker *maker = &intake->maker;
    const uint64_t bytes = message_bytes(&deployment->settings);
    const uint64_t now_us = deployment->world.now_us;

    if (batch_maker_is_due(maker, now_us)) seal(deployment, node);
    while (intake->admitted < intake->received && intake->in_flight < intake->allowance.bytes &&
           throttle_wait_ms(&intake->bucket, now_us) == 0) {
        throttle_spend(&intake->bucket, bytes, now_us);
        spend_on_message(deployment, bytes);
        if (batch_maker_would_overflow(maker, bytes)) seal(deployment, node);
        batch_maker_add(maker, now_us, bytes);
        intake->admitted++;
        if (batch_maker_is_due(maker, now_us)) seal(deployment, node);
    }
    if (intake->admitted < intake->received && throttle_wait_ms(&intake->bucket, now_us) > 0)
        refuse_waiting(deployment, node);
    if (maker->open_bytes == 0 || intake->timer_us == batch_maker_deadline_us(maker)) return;
    intake->timer_us = batch_maker_deadline_us(maker);
    cpus_post(deployment, node, JOB_BATCH_TIMER, 0, intake->timer_us);
}

static void note_committed(struct deployment *deployment, authority_t node, uint64_t number)
{
    const struct sim_batch *batch = registry_batch(&deployment->world.registry, number);
    struct intake *intake = &deployment->members[node].intake;

    allowance_note_ordered(&intake->allowance, batch->sealed_us, deployment->world.now_us,
                           intake->in_flight);
    intake->in_flight -= batch->bytes;
}

/* ---- pre-blocks ------------------------------------------------------------------------------ */

static uint64_t batch_number(const struct deployment *deployment,
                             const struct preblock_record *record,
                             uint32_t i)
{
    const struct preblock_batch batch = preblock_record_batch(record, i);

    return registry_find_batch(&deployment->world.registry, &batch.digest);
}

void intake_deliver(struct deployment *deployment,
                    authority_t node,
                    const struct core_action *action)
{
    struct preblock_record record;

    CHECK(preblock_record_open(&record, action->record) == OK);
    for (uint32_t i = 0; i < record.batches_count; i++) {
        const uint64_t number = batch_number(deployment, &record, i);

        if (registry_batch(&deployment->world.registry, number)->author == node)
            cpus_post(deployment, node, JOB_COMMITTED, number, 0);
    }
    cpus_post(deployment, node, JOB_READ, action->index, 0);
}

static struct preblock_record read_preblock(struct deployment *deployment,
                                            authority_t node,
                                            uint64_t index)
{
    const struct table *table = &deployment->world.nodes[node].disk.tables[TABLE_PREBLOCKS];
    struct preblock_record record;
    uint8_t key[CORE_KEY_BYTES_MAX];

    CHECK(preblock_record_open(
              &record, table_get(table, (struct bytes){key, key_of_number(key, index)})) == OK);
    return record;
}

static void count_latencies(struct deployment *deployment, uint64_t number)
{
    const struct settings *settings = &deployment->settings;
    const struct sim_batch *batch = registry_batch(&deployment->world.registry, number);
    const uint64_t each = message_transactions(settings);

    deployment->totals.transactions += batch->transactions;
    if (is_faulty(settings, batch->author)) return;
    for (uint64_t i = 0; i < batch->transactions / each; i++) {
        const uint64_t message =
            message_of(settings, batch->author, deployment->first_messages[number] + i);
        const uint64_t took_us = cpus_now_us(deployment) - due_us(settings, message);

        deployment->totals.latencies[u64_min(took_us / LATENCY_STEP_US, LATENCY_STEPS - 1)] += each;
        deployment->totals.latency_us += took_us * each;
    }
    deployment->totals.timed += batch->transactions;
}

static void pass_preblock(struct deployment *deployment,
                          authority_t node,
                          enum job job,
                          uint64_t index)
{
    const struct preblock_record record = read_preblock(deployment, node, index);

    if (job == JOB_READ)
        cpus_spend_reference_ns(deployment, READ_NS);
    else
        spend_on_message(deployment, record.header.bytes);
    if (job != JOB_LISTEN) {
        cpus_post(deployment, node, job == JOB_READ ? JOB_EXPORT : JOB_LISTEN, index, 0);
        return;
    }
    if (is_faulty(&deployment->settings, node)) return;
    for (uint32_t i = 0; i < record.batches_count; i++)
        count_latencies(deployment, batch_number(deployment, &record, i));
}

void intake_run(struct deployment *deployment, authority_t node, enum job job, uint64_t value)
{
    struct intake *intake = &deployment->members[node].intake;

    if (job == JOB_READ || job == JOB_EXPORT || job == JOB_LISTEN) {
        pass_preblock(deployment, node, job, value);
    } else if (job == JOB_SEND) {
        spend_on_message(deployment, message_bytes(&deployment->settings));
        cpus_post(deployment, node, JOB_RECEIVE, 0, 0);
    } else {
        if (job == JOB_RECEIVE) intake->received++;
        if (job == JOB_SEAL) seal(deployment, node);
        if (job == JOB_HOLD) batch_maker_hold(&intake->maker, deployment->world.now_us, value, 1);
        if (job == JOB_COMMITTED) note_committed(deployment, node, value);
        admit(deployment, node);
    }
}
