/* Real rollups of examples/payments. Each has its own dsn-rollup, which is both L1 and the rollup node, and its sequencers. */
#ifndef TESTS_SYSTEM_ROLLUPS_ROLLUPS_H
#define TESTS_SYSTEM_ROLLUPS_ROLLUPS_H

#include "common/wallet/wallet.h"
#include "rollup-kernel/host/durable.h"
#include "tests/system/world/machines.h"
#include "tests/system/world/plan.h"

#define ROLLUPS_MAX    3u
#define SEQUENCERS_MAX 3u

#define L1_PORT        8932u
#define FEEDER_PORT    8090u
#define SEQUENCER_PORT 8080u

/* On a sequencer's host. The second is the default of --export-url, so streams fail over to it. */
#define OWN_LIAR_ADDRESS    "127.0.0.1:64111"
#define OTHER_LIAR_ADDRESS  "127.0.0.1:64011"

#define L1_DIRECTORY        "/var/lib/rollup"
#define PAGES_DIRECTORY     L1_DIRECTORY "/preimages"
#define SEQUENCER_DIRECTORY "/var/lib/sequencer"
#define SERVER_DISK_BYTES   (4096 * MIB)

/* Blocks between L1's head and its finalized block. */
#define FINALITY 2u

/* And its cemented block, for which dsn-rollup gives the oldest one that it keeps. */
#define CEMENTED_DEPTH 100u

enum mode { MODE_INBOX, MODE_DAL, MODE_REVEAL, MODES };

struct rollup_settings {
    uint64_t block_us, batching_keys, timeout_levels, cement_levels;
    uint64_t sequencers, outcome_bytes, backlog_levels;
    uint64_t own_members;     /* in each sequencer's --own-node-url, before its liar */
    const char *member_flags; /* that name members to each sequencer, with a space first; or NULL */
    uint64_t wallets, wallet_interval, lifetime_s;
};

struct payments;

/* A program that a service manager keeps running. */
struct server {
    struct payments *rollup;
    struct sim_host *host; /* NULL: the rollup has no such server */
    uint16_t port;
    const char *(*command)(const struct server *server);
    struct service service;
    uint64_t may_fail_until; /* a fault allows it to exit with an error */
    uint64_t highest_index;  /* that its kernel has applied */
    uint64_t run_delay;      /* that each run of the kernel takes */
    bool has_liar;
    bool has_caught_liar; /* its process has raised that alarm */
};

/* The states of L1's newest levels. */
struct l1_chain {
    uint32_t highest; /* level that ever ran */
    struct durable *states[FINALITY + 1];
    struct durable *final; /* never NULL */
};

struct payments {
    uint32_t number; /* from 0 */
    namespace_t ns;
    enum mode mode;
    bool has_bridge;         /* mode reveal allows none, so there every call fails for its fee */
    bool has_lost_preblocks; /* that a rebuild needs */
    bool was_lied_to;
    char address[BASE58_TEXT_MAX];
    struct server l1, feeder, sequencers[SEQUENCERS_MAX];
    struct l1_chain chain;
    uint64_t deposited;   /* mutez that wallets have sent, of which L1 may lose any */
    uint64_t withdrawals; /* in the final state */
    uint64_t changes;     /* of its settings */
    uint64_t burnt;       /* mutez, by those withdrawals */
};

extern struct rollup_settings rollup_settings;
extern struct payments rollups[ROLLUPS_MAX];
extern uint32_t rollups_count;

/* The rollup of the step's parameter `rollup`. NULL unless it runs. */
struct payments *rollup_of(const struct step *step);

/* ---- faults.c ---- */

/* That of the step's parameters `rollup` and `sequencer`; or NULL. */
struct server *sequencer_of(const struct step *step);

/* `side` has a bit for each machine. */
void set_cut_from_members(struct sim_host *host, uint64_t side, bool is_cut);

/* ---- servers.c ---- */

void server_start(struct server *server);

/* Sends the signal, and keeps the server down for `duration`. */
void server_stop(struct server *server, int signal, uint64_t duration);

/* ---- l1.c ---- */

/* Begins to watch the runs of every kernel. */
void l1_watch(void);

/* The n-th little-endian u64 of a value in the final state; 0 if it is absent. */
uint64_t l1_field(const struct payments *rollup, const char *path, size_t n);

/* A value of the final state that is one big-endian u64; 0 if it is absent. */
uint64_t l1_number(const struct payments *rollup, const char *path);

/* A backlog can take longer than the world's patience, so a wait counts only the time in which neither L1 nor a sequencer
 * applies more of the pre-blocks that existed at its start. */
struct patience {
    const struct payments *rollup;
    uint64_t backlog_end, applied, since;
};

struct patience l1_patience(const struct payments *rollup);
uint64_t l1_last_progress(struct patience *patience);

/* ---- requests.c ---- */

struct reply {
    int code; /* 0: no answer */
    json_t *json;
};

/* These block. The caller frees the JSON, which may be NULL. */
struct reply request_get(const struct server *server, const char *path);
struct reply request_post(const struct server *server, const char *path, struct bytes body);

/* Posts a text to dsn-rollup from its own machine, as its routes for L1 demand. Returns the status. */
int request_l1(struct payments *rollup, const char *path, const char *body);

/* "" if the field is no string. */
const char *field_text(const json_t *object, const char *name);
bool field_is(const json_t *object, const char *name, const char *value);

/* A JSON number, or a decimal string. */
uint64_t field_number(const json_t *object, const char *name);

const char *hex_text(const void *data, size_t len);
const char *address_text(const struct dsn_address *address);

#endif
