/* A model of machines, links and clients around the simulator's members.
 *
 *     client -> gRPC thread -> loop thread (core, pacer) -> records and batches threads -> disk
 *                                  |       \-> link -> a peer's loop thread
 *                                  \-> reads thread -> gRPC thread -> listener
 *
 * A job runs when its thread has a CPU. It then spends time, and what it causes happens after the time spent so far. */
#ifndef TESTS_SIM_DEPLOYMENT_DEPLOYMENT_H
#define TESTS_SIM_DEPLOYMENT_DEPLOYMENT_H

#include "consensus/pacing/allowance.h"
#include "consensus/pacing/batch_maker.h"
#include "consensus/pacing/throttle.h"
#include "tests/sim/deployment/tcp.h"
#include "tests/sim/world.h"

enum tcp_model { TCP_NONE, TCP_CUBIC, TCP_BBR };

struct settings {
    uint64_t nodes;
    uint64_t down;    /* of them: the last ones */
    uint64_t rate;    /* transactions a second, of all clients */
    uint64_t size;    /* of a transaction */
    uint64_t seconds; /* measured, */
    uint64_t warm_up; /* after so many */
    uint64_t seed;
    uint64_t cpus;        /* of each member */
    uint64_t shared_cpus; /* not 0: one machine with so many runs all members and clients */
    uint64_t regions;     /* members are spread over so many; 0: none */
    uint64_t link_delay;  /* ms, one way, between members that are not in different regions */
    uint64_t bandwidth;   /* Mbit/s that a member sends; 0: no limit */
    uint64_t disk;        /* MB/s that a machine writes */
    uint64_t fixed_windows;
    uint64_t header_bytes;
    uint64_t lanes;
    uint64_t tcp;    /* enum tcp_model */
    uint64_t loss;   /* packets in a million */
    uint64_t burst;  /* packets */
    uint64_t jitter; /* microseconds */
    /* One member may have faults, and 0 means that it has not this one. */
    uint64_t faulty;
    uint64_t slow;     /* ms that its links are longer */
    uint64_t fault_at; /* the second in which the rest begin */
    uint64_t silent;
    uint64_t cut;      /* links */
    uint64_t withhold; /* one header of so many */
    uint64_t away;     /* seconds */
    /* The yardstick of scripts/bench.py, in microseconds. */
    uint64_t check_us;
    uint64_t hash_mb_us;
    uint64_t encrypt_mb_us;
    uint64_t sync_us;
};

static inline uint64_t live_members(const struct settings *settings)
{
    return settings->nodes - settings->down;
}

static inline bool has_fault(const struct settings *settings)
{
    return settings->slow + settings->silent + settings->cut + settings->withhold + settings->away >
           0;
}

static inline bool is_faulty(const struct settings *settings, authority_t node)
{
    return has_fault(settings) && node == settings->faulty;
}

enum thread_role { LOOP, RECORDS, BATCHES, READS, GRPC, CLIENT, THREAD_ROLES };

/* SIM_MODEL events: `peer` is the job, and `value` its argument. */
enum job {
    JOB_END,               /* the running job of thread `value` has spent its time */
    JOB_OFFER,             /* the next message of the clients is due */
    JOB_SEND,              /* a client sends it */
    JOB_RECEIVE,           /* the gRPC thread has it */
    JOB_BATCH_TIMER,       /* the deadline of the open batch */
    JOB_SEAL,              /* the pacer asks for the open batch */
    JOB_HOLD,              /* or holds it until `value` */
    JOB_SUBMIT,            /* the loop gets the sealed batch `value` */
    JOB_COMMITTED,         /* the gRPC thread learns that it is ordered */
    JOB_READ,              /* pre-block `value` is assembled, */
    JOB_EXPORT,            /* sent, */
    JOB_LISTEN,            /* and received */
    JOB_COMMIT,            /* the records thread begins a write, */
    JOB_COMMITTED_RECORDS, /* and the disk has finished it */
    JOB_APPEND,            /* likewise for the batches thread */
    JOB_APPENDED,
    JOB_SECOND, /* the loop's housekeeping */
    JOB_TCP,    /* the deadline of stream `value`, which needs no thread */
};

struct thread {
    struct queue jobs;
    struct thread *next; /* in its machine's run queue */
    authority_t node;
    enum thread_role role;
    enum { ASLEEP, WAITING, RUNNING } state;
    bool was_asleep;
    uint64_t since_us; /* when it began to wait or to run */
    uint64_t run_us;
    uint64_t wait_us;
};

struct machine {
    uint64_t free_cpus;
    struct thread *first; /* the run queue */
    struct thread *last;
    uint64_t disk_us; /* until when the disk is busy */
};

/* A member's batch maker and admission window. Its clients' messages are numbered from 0. */
struct intake {
    struct batch_maker maker;
    struct allowance allowance;
    struct throttle_bucket bucket;
    uint64_t received; /* messages */
    uint64_t admitted;
    uint64_t sealed;
    uint64_t in_flight; /* bytes */
    uint64_t posted;    /* sealed batches that the loop has not taken yet */
    uint64_t timer_us;  /* of the JOB_BATCH_TIMER that was posted last */
};

struct host {
    struct thread threads[THREAD_ROLES];
    struct machine *machine;
    struct intake intake;
    uint64_t link_us; /* without TCP: until when its network interface is busy */
    struct tcp_interface interface;
    struct tcp_path paths[SIM_NODES_MAX]; /* to each member */
    uint64_t spent_us[SIM_NODES_MAX][2];  /* until when the read budget of each link is used up */

    /* An iteration of the loop reads and writes each socket once. */
    uint64_t turn_jobs; /* that remain of it */
    bool has_read[SIM_NODES_MAX][2];
    bool has_written[SIM_NODES_MAX][2];

    struct sim_event commit; /* the SIM_SYNC of the running write */
    struct queue appends;    /* SIM_BATCH_SYNC events that wait, */
    size_t appending;        /* and how many of them are being written */
};

#define LATENCY_STEP_US 100u
#define LATENCY_STEPS   200000u

/* Counters that run from the start. The store and the slots are those of member 0. */
struct readings {
    round_t round;
    uint64_t slow_slots;
    uint64_t certificate_bytes;
    uint64_t preblock_bytes;
    uint64_t batch_bytes;
    uint64_t fetches;
    uint64_t loop_us[SIM_NODES_MAX];
};

/* Sums over all members, since the warm-up. The faulty member's listener does not count. */
struct totals {
    uint64_t transactions;  /* that listeners received */
    uint64_t refused;       /* transactions */
    uint64_t timed;         /* of them: those that did not come through the faulty member */
    uint64_t latency_us;    /* of those */
    uint64_t cpu_us;        /* without the clients' */
    uint64_t control_bytes; /* without short references */
    uint64_t writes;
    uint64_t deferred; /* frames that waited for a link's read budget */
    struct tcp_counts
        sent[2]; /* control and bulk; without TCP only bytes, before short references */
    struct authority_set excluded; /* at any time */
    struct readings first;
    uint64_t
        latencies[LATENCY_STEPS]; /* timed transactions; the last step has all that took longer */
};

/* The quorum rounds of member 0 and of the member that was away. */
struct standing {
    uint64_t at_us;
    round_t committee;
    round_t own;
};

struct absence {
    struct standing left;
    struct standing back;
    struct standing end; /* when it had caught up, or else the latest */
    bool has_caught_up;
    uint64_t delivered_us; /* when it also had the pre-blocks; 0: not yet */
};

struct deployment {
    struct world world; /* first, so that deployment_of can find the rest */
    struct settings settings;
    struct host members[SIM_NODES_MAX];
    struct machine machines[SIM_NODES_MAX];
    uint64_t spent_ns;        /* by the running job */
    uint64_t offered;         /* messages */
    uint64_t *first_messages; /* by batch */
    struct stream *streams;   /* links.c */
    struct random chance;     /* of losses and jitter */
    struct absence absence;
    struct totals totals;
};

static inline struct deployment *deployment_of(struct world *world)
{
    return (struct deployment *)world;
}

/* ---- cpus.c ---- */

/* Gives the thread a job now. Takes a reference of its own to the packet. */
void cpus_add_job(struct deployment *deployment, struct thread *thread, struct sim_event job);

/* JOB_END. */
void cpus_end_job(struct deployment *deployment, struct thread *thread);

/* The running job spends so long. */
void cpus_spend_ns(struct deployment *deployment, uint64_t ns);

/* Or so long on the reference machine. Other machines scale by their time to hash. */
void cpus_spend_reference_ns(struct deployment *deployment, uint64_t ns);

/* The time that the running job has reached. */
uint64_t cpus_now_us(const struct deployment *deployment);

/* Queues a job for that time, or for `at_us` if that is later. */
void cpus_post(struct deployment *deployment,
               authority_t node,
               enum job job,
               uint64_t value,
               uint64_t at_us);

/* ---- machines.c ---- */

/* Opens the world with the model in it. `settings` is set, and the rest is zero. */
void machines_open(struct deployment *deployment);
void machines_close(struct deployment *deployment);

/* Does a job whose thread has got a CPU. */
void machines_run(struct deployment *deployment,
                  struct thread *thread,
                  const struct sim_event *job);

/* ---- links.c ---- */

void links_open(struct deployment *deployment);
void links_close(struct deployment *deployment);

/* For world_model. */
uint64_t links_send(struct world *world,
                    authority_t from,
                    authority_t to,
                    struct packet *packet,
                    bool bulk);

/* The member's loop has ended an iteration. */
void links_end_turn(struct deployment *deployment, authority_t node);

/* JOB_TCP. */
void links_wake(struct deployment *deployment, uint64_t number);

/* Sets the rate that the member's throttle allows. */
void links_throttle(struct deployment *deployment, authority_t node);

/* A message has arrived. True when its link is beyond its read budget: the event then comes again later. */
bool links_defer(struct deployment *deployment, const struct sim_event *event);

/* The running job reads the message. */
void links_read(struct deployment *deployment, const struct sim_event *event);

/* ---- faulty.c ---- */

bool faulty_drops(const struct deployment *deployment,
                  authority_t from,
                  const struct packet *packet,
                  bool bulk);

/* Call it at every whole second, and often in between. */
void faulty_tick(struct deployment *deployment);

/* ---- report.c ---- */

/* The warm-up has ended. */
void report_begin(struct deployment *deployment);
void report_tick(struct deployment *deployment);
void report_print(struct deployment *deployment);

/* ---- intake.c ---- */

void intake_open(struct deployment *deployment);

/* JOB_OFFER. */
void intake_offer(struct deployment *deployment);

/* A job of a member's gRPC thread or its clients, or JOB_READ. */
void intake_run(struct deployment *deployment, authority_t node, enum job job, uint64_t value);

/* The member has made a pre-block. */
void intake_deliver(struct deployment *deployment,
                    authority_t node,
                    const struct core_action *action);

/* ---- regions.c ---- */

#define REGIONS 10u

uint64_t regions_delay_us(const struct settings *settings, authority_t from, authority_t to);

#endif
