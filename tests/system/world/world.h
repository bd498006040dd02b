/* The world is the program that runs a plan: it starts the nodes, is their clients and their operator, injects the faults,
 * and checks the promises. It runs as a simulated process on a host that no fault touches. Its tasks switch only where they
 * block, so they share the state below without locks. */
#ifndef TESTS_SYSTEM_WORLD_WORLD_H
#define TESTS_SYSTEM_WORLD_WORLD_H

#include <inttypes.h>
#include <jansson.h>

#include "common/format/format.h"
#include "tests/system/disk/disk.h"
#include "tests/system/machine/machine.h"

#define KIB           UINT64_C(1024)
#define MIB           (1024 * KIB)

#define WORLD_ADDRESS "10.0.1.1"

/* The world's own clients have this token at every member, so that they need not follow the committee. */
#define WORLD_TOKEN "the-token-of-the-world"

#define MEMBERS_MIN 4u
#define MEMBERS_MAX 7u

/* How long anything may take once the faults have ended. */
#define PATIENCE (120 * SIM_SECOND)

/* A node's --retain and --retain-bytes. 0: no limit. */
struct retention {
    uint64_t count;
    uint64_t bytes;
};

/* What the plan's settings chose. */
struct settings {
    uint32_t members, signers;
    bool is_bonded;
    uint64_t round_us, link_us, batch_bytes;
    uint64_t segment_bytes, disk_bytes, sync_us, read_us;
    struct retention retention;
    uint64_t early_bytes; /* --retain-early; 0: the default */
    uint32_t
        small_disks; /* a bit for each machine whose disk has `small_bytes`, and is never enlarged */
    uint64_t small_bytes;
    uint32_t exceptions; /* a bit for each machine that has its `exception` as its retention */
    struct retention exception[MEMBERS_MAX];
    uint64_t backlog_levels;
};

/* What the world knows of the rollup of a namespace. Whoever runs the rollup keeps it current. */
struct rollup {
    char url[64];                   /* of its rollup node; "": there is no rollup yet */
    uint64_t unaware;               /* a bit for each machine that is not told the URL */
    uint64_t finalized;             /* no member can have been told of a higher applied index */
    uint64_t transaction_bytes_max; /* of the traffic and bursts; 0: any */
};

struct namespace
{
    struct rollup rollup;
    uint64_t held_quota; /* bytes, since the namespace began; 0: none */
};

struct world {
    struct settings settings;
    struct sim_host *host;
    struct committee first_committee;
    uint64_t epoch;
    uint32_t namespaces_count;
    struct namespace namespaces[NAMESPACES_MAX];
    uint64_t faults_end; /* when the last of the faults that have begun will end */
    uint32_t background_steps;
    bool has_sequencers; /* the plan has real rollups */
    uint64_t
        cementing_delay; /* how long members keep what a rollup in mode `reveal` has finalized */
};

extern struct world world;

/* Adds a line to the run's trace. One that begins with a space is a detail, and is shown only with the programs' logs. */
void world_note(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Starts a task of the world. */
void world_start(sim_callback *main, void *argument);

/* Returns the end of a fault that begins now. */
uint64_t world_fault_lasts(uint64_t duration);

/* For a loop that waits for something since `since`. Sleeps a little, or fails the run once it has waited PATIENCE without
 * faults. The text says what has not happened. */
void world_keep_waiting(uint64_t since, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* ---- commands.c ---- */

/* A formatted text that is never freed. */
char *text(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Starts a command whose words are separated by single spaces. */
struct sim_process *command_start(struct sim_host *host, const char *line);

/* Runs it to its end. */
struct sim_process *command_run(struct sim_host *host, const char *line);

/* Repeats it until it succeeds, for a command that faults can interrupt. */
struct sim_process *command_insist(struct sim_host *host, const char *line);

const char *command_last_line(const struct sim_process *process);

/* These block. NULL unless the answer has status 200. The caller frees it. */
char *http_get_text(const char *host, uint16_t port, const char *path);
json_t *http_get_json(const char *host, uint16_t port, const char *path);

#endif
