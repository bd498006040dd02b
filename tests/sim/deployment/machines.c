/* What a member's loop and disk cost. */
#include <stdlib.h>

#include "consensus/core/short_refs.h"
#include "tests/sim/deployment/deployment.h"

/* Costs on the reference machine, fitted to the CPU time of each thread of dsn-node in scripts/bench.py. */
#define STEP_NS        15000u  /* a step of the core, */
#define STEP_MEMBER_NS 2000u   /* and more for each member */
#define WRITE_NS       100000u /* to begin and to finish a synced write */
#define RECORD_NS      10000u
#define APPEND_KB_NS   100u

/* ---- the disk -------------------------------------------------------------------------------- */

static void on_write(struct world *world, struct sim_event done)
{
    struct deployment *deployment = deployment_of(world);
    struct host *member = &deployment->members[done.node];

    if (done.kind == SIM_SYNC) {
        member->commit = done;
        cpus_post(deployment, done.node, JOB_COMMIT, 0, 0);
        return;
    }
    if (member->appends.count == 0) cpus_post(deployment, done.node, JOB_APPEND, 0, 0);
    queue_push(&member->appends, done);
}

static void begin_write(struct deployment *deployment,
                        authority_t node,
                        uint64_t bytes,
                        enum job end)
{
    struct machine *machine = deployment->members[node].machine;

    cpus_spend_reference_ns(deployment, WRITE_NS / 2);
    machine->disk_us =
        u64_max(machine->disk_us, cpus_now_us(deployment)) + bytes / deployment->settings.disk;
    cpus_post(deployment, node, end, 0, machine->disk_us + deployment->settings.sync_us);
    deployment->totals.writes++;
}

static void begin_commit(struct deployment *deployment, authority_t node)
{
    const struct disk *disk = &deployment->world.nodes[node].disk;
    uint64_t bytes = 0;

    for (size_t i = 0; i < disk->operations_count && disk->operations[i].unit <= disk->syncing;
         i++) {
        bytes += disk->operations[i].key_len + disk->operations[i].value_len;
        cpus_spend_reference_ns(deployment, RECORD_NS);
    }
    begin_write(deployment, node, bytes, JOB_COMMITTED_RECORDS);
}

static void begin_append(struct deployment *deployment, authority_t node)
{
    struct host *member = &deployment->members[node];
    uint64_t bytes = 0;

    member->appending = member->appends.count;
    for (size_t i = 0; i < member->appending; i++)
        bytes += registry_batch(&deployment->world.registry, member->appends.items[i].value)->bytes;
    cpus_spend_reference_ns(deployment, bytes * APPEND_KB_NS / 1000);
    begin_write(deployment, node, bytes, JOB_APPENDED);
}

static void answer(struct deployment *deployment, struct sim_event done)
{
    done.time_us = cpus_now_us(deployment);
    queue_push(&deployment->world.queue, done);
}

static void finish_write(struct deployment *deployment, authority_t node, enum job job)
{
    struct host *member = &deployment->members[node];
    struct sim_event done;

    cpus_spend_reference_ns(deployment, WRITE_NS / 2);
    if (job == JOB_COMMITTED_RECORDS) {
        answer(deployment, member->commit);
        return;
    }
    for (; member->appending > 0 && queue_pop(&done, &member->appends); member->appending--)
        answer(deployment, done);
    if (member->appends.count > 0) cpus_post(deployment, node, JOB_APPEND, 0, 0);
}

/* ---- the loop -------------------------------------------------------------------------------- */

static void on_perform(struct world *world, authority_t node, const struct core_action *action)
{
    if (action->kind == CORE_ACTION_DELIVER) intake_deliver(deployment_of(world), node, action);
}

static void on_seal(struct world *world, authority_t node)
{
    cpus_post(deployment_of(world), node, JOB_SEAL, 0, 0);
}

static void on_hold(struct world *world, authority_t node, uint64_t until_us)
{
    cpus_post(deployment_of(world), node, JOB_HOLD, until_us, 0);
}

static uint64_t next_batch_us(struct world *world, authority_t node)
{
    const struct intake *intake = &deployment_of(world)->members[node].intake;

    return intake->posted > 0 ? 0 : batch_maker_deadline_us(&intake->maker);
}

static void keep_house(struct deployment *deployment, const struct thread *loop)
{
    struct sim_node *node = &deployment->world.nodes[loop->node];
    struct intake *intake = &deployment->members[loop->node].intake;

    cpus_post(deployment, loop->node, JOB_SECOND, 0, deployment->world.now_us + 1000000);
    if (!node->up) return;
    intake->allowance.share_rate = node->pacer.ordered_bytes / node->pacer.members;
    links_throttle(deployment, loop->node);
    pacer_note_usage(&node->pacer,
                     (struct pacer_usage){node_now_us(node), loop->run_us, loop->wait_us});
    intake->maker.doublings = node->pacer.doublings;
    node_arm_timer(node);
}

static void handle(struct deployment *deployment, const struct sim_event *event)
{
    const struct settings *settings = &deployment->settings;
    struct sim_node *node = &deployment->world.nodes[event->node];
    const uint64_t steps = node->steps;
    uint64_t checks[2], signatures[2];

    if (event->kind == SIM_CONTROL || event->kind == SIM_BULK) links_read(deployment, event);
    check_work_signatures(&checks[0], &signatures[0]);
    if (event->kind == SIM_CONTROL && deployment->world.options.short_links)
        short_links_receive(&deployment->world, event);
    else
        node_handle(node, event);
    check_work_signatures(&checks[1], &signatures[1]);
    /* To sign, or to check with a key table, takes a third of the yardstick's check. */
    cpus_spend_ns(deployment, (checks[1] - checks[0] + signatures[1] - signatures[0]) *
                                  settings->check_us * 1000 / 3);
    cpus_spend_reference_ns(deployment,
                            (node->steps - steps) * (STEP_NS + settings->nodes * STEP_MEMBER_NS));
}

static void run_loop(struct deployment *deployment,
                     struct thread *loop,
                     const struct sim_event *job)
{
    struct host *member = &deployment->members[loop->node];

    if (member->turn_jobs == 0) member->turn_jobs = loop->jobs.count + 1;
    if (job->kind != SIM_MODEL) {
        handle(deployment, job);
    } else if (job->peer == JOB_SECOND) {
        keep_house(deployment, loop);
    } else {
        const uint64_t bytes = registry_batch(&deployment->world.registry, job->value)->bytes;

        cpus_spend_ns(deployment, bytes * deployment->settings.hash_mb_us / 1000);
        member->intake.posted--;
        node_submit(&deployment->world.nodes[loop->node], job->value);
    }
    if (--member->turn_jobs == 0) links_end_turn(deployment, loop->node);
}

/* ---- jobs ------------------------------------------------------------------------------------ */

void machines_run(struct deployment *deployment, struct thread *thread, const struct sim_event *job)
{
    if (thread->role == LOOP)
        run_loop(deployment, thread, job);
    else if (job->peer == JOB_COMMIT)
        begin_commit(deployment, thread->node);
    else if (job->peer == JOB_APPEND)
        begin_append(deployment, thread->node);
    else if (thread->role == RECORDS || thread->role == BATCHES)
        finish_write(deployment, thread->node, job->peer);
    else
        intake_run(deployment, thread->node, job->peer, job->value);
}

static void take(struct world *world, const struct sim_event *event)
{
    static const enum thread_role roles[] = {
        [JOB_SEND] = CLIENT,    [JOB_RECEIVE] = GRPC,     [JOB_BATCH_TIMER] = GRPC,
        [JOB_SEAL] = GRPC,      [JOB_HOLD] = GRPC,        [JOB_SUBMIT] = LOOP,
        [JOB_COMMITTED] = GRPC, [JOB_READ] = READS,       [JOB_EXPORT] = GRPC,
        [JOB_LISTEN] = CLIENT,  [JOB_COMMIT] = RECORDS,   [JOB_COMMITTED_RECORDS] = RECORDS,
        [JOB_APPEND] = BATCHES, [JOB_APPENDED] = BATCHES, [JOB_SECOND] = LOOP,
    };
    struct deployment *deployment = deployment_of(world);
    struct thread *threads = deployment->members[event->node].threads;

    if (event->kind == SIM_CLIENT) return; /* the world's own clients stay out */
    if (event->kind == SIM_TIMER && event->time_us != world->nodes[event->node].timer_us) return;
    if ((event->kind == SIM_CONTROL || event->kind == SIM_BULK) && links_defer(deployment, event))
        return;
    if (event->kind != SIM_MODEL)
        cpus_add_job(deployment, &threads[LOOP], *event);
    else if (event->peer == JOB_END)
        cpus_end_job(deployment, &threads[event->value]);
    else if (event->peer == JOB_TCP)
        links_wake(deployment, event->value);
    else if (event->peer == JOB_OFFER)
        intake_offer(deployment);
    else
        cpus_add_job(deployment, &threads[roles[event->peer]], *event);
}

void machines_open(struct deployment *deployment)
{
    static const struct world_model model = {take,    links_send, on_write,     on_perform,
                                             on_seal, on_hold,    next_batch_us};
    const struct settings *settings = &deployment->settings;
    struct sim_options options = sim_options_steady(1);

    options.seed = settings->seed;
    options.nodes = (uint32_t)settings->nodes;
    options.lanes = (uint32_t)settings->lanes;
    options.fixed_windows = (int)settings->fixed_windows;
    options.header_bytes = (uint32_t)settings->header_bytes;
    options.check_every = 0;
    options.short_links = settings->nodes >= SHORT_REFS_MEMBERS_MIN;
    world_open(&deployment->world, &options, NULL);
    deployment->world.model = &model;
    for (authority_t node = 0; node < settings->nodes; node++) {
        struct host *member = &deployment->members[node];

        member->machine = &deployment->machines[settings->shared_cpus > 0 ? 0 : node];
        member->machine->free_cpus =
            settings->shared_cpus > 0 ? settings->shared_cpus : settings->cpus;
        for (enum thread_role role = LOOP; role < THREAD_ROLES; role++)
            member->threads[role] = (struct thread){.node = node, .role = role};
        if (node < live_members(settings)) {
            cpus_post(deployment, node, JOB_SECOND, 0,
                      random_below(&deployment->world.random, 1000000));
        } else {
            node_crash(&deployment->world.nodes[node]);
            deployment->world.nodes[node].dead = true;
        }
    }
    links_open(deployment);
    intake_open(deployment);
}

void machines_close(struct deployment *deployment)
{
    for (authority_t node = 0; node < deployment->settings.nodes; node++) {
        for (enum thread_role role = LOOP; role < THREAD_ROLES; role++)
            queue_close(&deployment->members[node].threads[role].jobs);
        queue_close(&deployment->members[node].appends);
    }
    links_close(deployment);
    free(deployment->first_messages);
    world_close(&deployment->world);
}
