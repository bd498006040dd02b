/* A host, for the rest of the machine and for its disk. */
#ifndef TESTS_SYSTEM_MACHINE_HOST_H
#define TESTS_SYSTEM_MACHINE_HOST_H

#include <netinet/in.h>

#include "tests/system/machine/machine.h"

struct disk;
struct socket;

struct sim_host {
    char *name;
    char *address;
    struct in_addr ip;
    uint32_t index; /* in the order of creation */
    int64_t clock_skew;
    struct disk *disk;
    struct disk *proc; /* what is mounted at /proc */

    struct sim_process *processes; /* those that run */
    uint32_t spawns;
    uint32_t boots;
    struct socket *sockets; /* those that are open */
    uint16_t last_port;     /* that a socket got without asking for one */
};

/* Null unless a host has this address. */
struct sim_host *host_of_ip(struct sim_host *from, struct in_addr ip);

#endif
