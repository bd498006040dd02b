/* The members' machines. Each has a service manager that keeps its node and signer running, and a monitor that reads the
 * node's /status. */
#ifndef TESTS_SYSTEM_WORLD_MACHINES_H
#define TESTS_SYSTEM_WORLD_MACHINES_H

#include "tests/system/world/world.h"

#define MACHINES_MAX     16u

#define KEYS_DIRECTORY   "/etc/dsn"
#define SIGNER_DIRECTORY "/etc/dsn/signer"
#define DATA_DIRECTORY   "/var/lib/dsn"

/* On the world's host, each machine has its own L1 node during an election. */
#define L1_PORT_BASE 8700u

/* Above a machine's `port_base`. */
enum { PORT_EXPORT = 1, PORT_TRANSACTIONS = 2, PORT_HTTP = 4 };

struct service {
    struct sim_process *process; /* NULL: not running */
    uint64_t down_until;
    size_t log_read; /* bytes that the checkers have seen */
};

/* Of a node's last /status. All zero while the node is down. */
struct node_status {
    uint64_t taken;
    bool is_ready;
    char reason[128];
    uint64_t epoch, round;
    uint64_t missing_preblocks, missing_batches, lag_preblocks;
    uint64_t made[NAMESPACES_MAX]; /* the newest pre-block */
    uint64_t oldest[NAMESPACES_MAX];
};

struct machine {
    uint32_t number; /* from 0 */
    uint32_t member; /* the number of the machine on which its member began */
    const char *name;
    struct sim_host *host;
    uint16_t port_base;
    bool has_signer;
    bool has_small_disk;
    bool
        has_denied_rollup; /* it has had a limit, so without a rollup node it runs with --retain-for none */
    struct retention retention;
    uint32_t follows; /* a bit for each namespace whose rollup node the node is known to ask */

    bool
        is_hostile; /* it runs hostile-node; the world then neither reads nor checks it, and never calls it a member */
    bool is_member;
    bool is_leaving;         /* a motion that takes its seat may have been submitted */
    bool is_retired;         /* it was switched off for good */
    const char *start_flag;  /* --init or --rejoin, until the node has answered; then NULL */
    uint64_t may_fail_until; /* a fault allows the node to exit with an error */
    bool is_rotten;          /* its disk has damaged files */
    uint32_t own_changes;
    uint32_t wipes;
    uint32_t checkpoint_starts;

    struct service node, signer;
    struct node_status status;
};

extern struct machine machines[MACHINES_MAX];
extern uint32_t machines_count;

/* A new host with the links and the disk of the settings. It runs nothing yet. */
struct machine *machine_create(void);

/* Starts its services, once it has its keys and the committee file. */
void machine_boot(struct machine *machine);

/* Writes the configuration file anew, for the rollups that exist now. */
void machine_configure(struct machine *machine);

/* Sends the signal, and keeps the service down for `duration`. */
void machine_stop(struct machine *machine, struct service *service, int signal, uint64_t duration);

/* For its next start. */
void machine_set_retention(struct machine *machine, struct retention retention);

void machine_set_link_delay(struct machine *machine, uint64_t delay);

uint32_t members_count(void);

/* The machine of a member, counted modulo the committee's size. */
struct machine *member_at(uint64_t position);

/* Waits until every member is ready in the newest epoch and lacks nothing, as the manual asks before a member loses its
 * data. */
void members_wait_complete(void);

/* The same, but it never holds the traffic, and fails after this time. */
void members_require_complete(uint64_t within);

#endif
