/* Threads take turns on their machine's CPUs, in the order in which they became runnable. */
#include "tests/sim/deployment/deployment.h"

/* A thread with further jobs keeps its CPU for so long. */
#define SLICE_US 3000u

/* The time to hash 1 MB on the machine where the fixed costs were measured. */
#define REFERENCE_HASH_MB_US 1368u

/* For a thread to sleep and wake again. */
#define WAKE_NS 12000u

void cpus_spend_ns(struct deployment *deployment, uint64_t ns)
{
    deployment->spent_ns += ns;
}

/* The variation keeps equal members from running in lockstep. */
void cpus_spend_reference_ns(struct deployment *deployment, uint64_t ns)
{
    const uint64_t mean_ns = ns * deployment->settings.hash_mb_us / REFERENCE_HASH_MB_US;

    cpus_spend_ns(deployment,
                  random_between(&deployment->world.random, mean_ns / 2, mean_ns * 3 / 2));
}

uint64_t cpus_now_us(const struct deployment *deployment)
{
    return deployment->world.now_us + (deployment->spent_ns + 500) / 1000;
}

void cpus_post(struct deployment *deployment,
               authority_t node,
               enum job job,
               uint64_t value,
               uint64_t at_us)
{
    queue_push(&deployment->world.queue,
               (struct sim_event){.time_us = u64_max(at_us, cpus_now_us(deployment)),
                                  .kind = SIM_MODEL,
                                  .node = (uint8_t)node,
                                  .peer = (uint8_t)job,
                                  .value = value});
}

static void run_job(struct deployment *deployment, struct thread *thread)
{
    struct sim_event job;

    CHECK(queue_pop(&job, &thread->jobs));
    if (thread->was_asleep) cpus_spend_reference_ns(deployment, WAKE_NS);
    thread->was_asleep = false;
    machines_run(deployment, thread, &job);
    packet_unref(job.packet);

    const uint64_t spent_us = cpus_now_us(deployment) - deployment->world.now_us;
    thread->run_us += spent_us;
    if (thread->role != CLIENT) deployment->totals.cpu_us += spent_us;
    cpus_post(deployment, thread->node, JOB_END, thread->role, 0);
    deployment->spent_ns = 0;
}

static void enqueue(struct machine *machine, struct thread *thread, uint64_t now_us)
{
    thread->state = WAITING;
    thread->since_us = now_us;
    thread->next = NULL;
    *(machine->first == NULL ? &machine->first : &machine->last->next) = thread;
    machine->last = thread;
}

static void dispatch(struct deployment *deployment, struct machine *machine)
{
    struct thread *thread = machine->first;

    if (thread == NULL || machine->free_cpus == 0) return;
    machine->first = thread->next;
    machine->free_cpus--;
    thread->wait_us += deployment->world.now_us - thread->since_us;
    thread->state = RUNNING;
    thread->since_us = deployment->world.now_us;
    run_job(deployment, thread);
}

void cpus_add_job(struct deployment *deployment, struct thread *thread, struct sim_event job)
{
    struct machine *machine = deployment->members[thread->node].machine;

    if (job.packet != NULL) (void)packet_ref(job.packet);
    queue_push(&thread->jobs, job);
    if (thread->state != ASLEEP) return;
    thread->was_asleep = true;
    enqueue(machine, thread, deployment->world.now_us);
    dispatch(deployment, machine);
}

void cpus_end_job(struct deployment *deployment, struct thread *thread)
{
    struct machine *machine = deployment->members[thread->node].machine;
    const uint64_t now_us = deployment->world.now_us;

    if (thread->jobs.count > 0 && now_us < thread->since_us + SLICE_US) {
        run_job(deployment, thread);
        return;
    }
    machine->free_cpus++;
    thread->state = ASLEEP;
    if (thread->jobs.count > 0) enqueue(machine, thread, now_us);
    dispatch(deployment, machine);
}
