/* Hosts, and the delays between them. */
#include "tests/system/machine/host.h"

#include <arpa/inet.h>
#include <signal.h>
#include <stdio.h>

#include "tests/system/disk/tree.h"
#include "tests/system/machine/process.h"

#define DEFAULT_LEAST_US  200u
#define DEFAULT_JITTER_US 50u
#define PROC_BYTES        (1u << 20)

/* One direction between two hosts. */
struct route {
    uint64_t least;
    uint64_t jitter;
    bool is_cut;
    struct random random;
};

static struct sim_host *hosts[SIM_HOSTS_MAX];
static uint32_t hosts_count;
static struct route *routes[SIM_HOSTS_MAX][SIM_HOSTS_MAX];

/* ---- hosts ----------------------------------------------------------------------------------- */

/* A store that does not sync uses the boot's identifier to tell a crash from a loss of power. */
static void boot(struct sim_host *host)
{
    char id[64];
    const int len = snprintf(id, sizeof id, "%08x-0000-4000-8000-0000%08x\n",
                             ntohl(host->ip.s_addr), host->boots++);

    tree_write_file(host->proc, "/proc/sys/kernel/random/boot_id",
                    (struct bytes){(const uint8_t *)id, (size_t)len});
}

struct sim_host *sim_host_create(const char *name, const char *address, uint64_t disk_bytes)
{
    struct sim_host *host = sim_allocate(sizeof *host);

    CHECK(hosts_count < SIM_HOSTS_MAX);
    CHECK(inet_pton(AF_INET, address, &host->ip) == 1);
    host->name = strdup(name);
    host->address = strdup(address);
    host->index = hosts_count;
    host->disk = tree_new_disk(name, disk_bytes);
    host->proc = tree_new_disk("proc", PROC_BYTES);
    hosts[hosts_count++] = host;
    boot(host);
    return host;
}

const char *sim_host_name(const struct sim_host *host)
{
    return host->name;
}

const char *sim_host_address(const struct sim_host *host)
{
    return host->address;
}

struct sim_host *host_of_ip(struct sim_host *from, struct in_addr ip)
{
    if (ip.s_addr == INADDR_ANY || ntohl(ip.s_addr) >> 24 == IN_LOOPBACKNET) return from;
    for (uint32_t i = 0; i < hosts_count; i++) {
        if (hosts[i]->ip.s_addr == ip.s_addr) return hosts[i];
    }
    return NULL;
}

struct sim_host *sim_host_find(struct sim_host *from, const char *name_or_address)
{
    struct in_addr ip;

    if (inet_pton(AF_INET, name_or_address, &ip) == 1) return host_of_ip(from, ip);
    if (strcmp(name_or_address, "localhost") == 0) return from;
    for (uint32_t i = 0; i < hosts_count; i++) {
        if (strcmp(hosts[i]->name, name_or_address) == 0) return hosts[i];
    }
    return NULL;
}

void sim_host_cut_power(struct sim_host *host)
{
    while (host->processes != NULL) {
        host->processes->has_lost_power = true;
        process_end(host->processes, 128 + SIGKILL);
    }
    tree_cut_power(host->disk);
    boot(host);
    task_leave_if_ended();
}

void sim_host_skew_clock(struct sim_host *host, int64_t skew)
{
    host->clock_skew = skew;
}

/* ---- the network ----------------------------------------------------------------------------- */

static struct route *route_of(const struct sim_host *from, const struct sim_host *to)
{
    struct route **route = &routes[from->index][to->index];
    const uint64_t divisor = from == to ? 10 : 1;
    char purpose[256];

    if (*route != NULL) return *route;
    (void)snprintf(purpose, sizeof purpose, "route from %s to %s", from->name, to->name);
    *route = sim_allocate(sizeof **route);
    **route = (struct route){.least = DEFAULT_LEAST_US / divisor,
                             .jitter = DEFAULT_JITTER_US / divisor,
                             .random = sim_random(purpose)};
    return *route;
}

uint64_t sim_network_delay(const struct sim_host *from, const struct sim_host *to)
{
    struct route *route = route_of(from, to);

    if (route->is_cut) return SIM_NEVER;
    return route->least +
           (route->jitter > 0 ? random_exponential(&route->random, route->jitter) : 0);
}

void sim_network_set_delay(struct sim_host *from,
                           struct sim_host *to,
                           uint64_t least,
                           uint64_t jitter)
{
    route_of(from, to)->least = least;
    route_of(from, to)->jitter = jitter;
}

void sim_network_set_cut(struct sim_host *from, struct sim_host *to, bool is_cut)
{
    route_of(from, to)->is_cut = is_cut;
}
