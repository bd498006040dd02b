/* A node: the core and everything that performs its actions, on one event loop.
 *
 *     mesh, timers, storage answers --> core_step --> actions --> mesh, storage, worker, API
 *
 *   loop thread      this file, mesh, worker, HTTP; the only one that touches the core
 *   storage thread   batch log and RocksDB commits, reads (consensus/store/storage.h)
 *   gRPC thread      clients and subscribers (consensus/api/api.h)
 *
 * A turn: every PERSIST of the loop turn goes into one store batch, which the storage thread makes
 * durable while the loop goes on; every action after a PERSIST waits in the outbox until its batch
 * is durable. So nothing leaves the machine before what it rests on is on disk, and the loop never
 * waits for the disk. Any failed write stops the process.
 *
 * Each epoch has a core, a store and a mesh of its own; ports, clients and subscribers stay (succession.c). */
#ifndef CONSENSUS_NODE_NODE_H
#define CONSENSUS_NODE_NODE_H

#include "common/access/access.h"
#include "common/config/config.h"
#include "consensus/api/api.h"
#include "consensus/core/core.h"
#include "consensus/mesh/mesh.h"
#include "consensus/node/epochs/keyring.h"
#include "consensus/node/l1/hold.h"
#include "consensus/store/storage.h"

#define NODE_ERROR_BYTES 512u

/* The default of --retain-early, which no disk reaches. */
#define RETAIN_EARLY_ALL (UINT64_C(1000) << 40)

struct node_options {
    struct network *network; /* outlives the node, which adds handovers to it */
    struct keyring keyring;
    struct authority_entry
        entry; /* this member's name and addresses, as they were last or are to be */
    const char *data_directory;
    enum store_mode mode;
    bool only_checks;     /* check.h: nothing is written, here or by the signer */
    bool has_rejoin_flag; /* also once the node has started again by itself, with another mode */
    struct authority_set migrate_without; /* other members of the first committee */
    enum sync_mode sync;
    struct core_parameters parameters; /* but the rule, */
    const char *commit_rule;           /* which is this where a committee names none */
    struct api_options api;            /* of `access` only the limits: the node fills the rest */
    struct access_files access_files;  /* read at the start and at SIGHUP */
    const char *admitted_file;         /* access.h; NULL: none */
    struct mesh_options mesh;       /* listen addresses and congestion; the node fills the rest */
    bool follows_entry[MESH_LINKS]; /* no flag says where to listen */
    uint64_t old_keys_us;           /* old_keys.c */
    uint32_t delays_us[AUTHORITIES_MAX]; /* mesh_peer_options */
    const char *http_address;            /* "127.0.0.1:64014"; NULL: none */
    bool http_any_host;
    uint64_t retain_preblocks;               /* newest pre-blocks kept; 0: all */
    uint64_t retain_bytes;                   /* bound on the history's bytes; 0: none */
    uint64_t retain_early_bytes;             /* of a namespace without a rollup node yet */
    struct url retain_for[HOLD_ROLLUPS_MAX]; /* all that are named for namespace 0 (hold.h) */
    size_t retain_for_count;
    bool has_no_rollup;     /* in namespace 0: --retain-for none */
    struct url bridge_node; /* bridge_watch.h */
    const char *bridge_log;
    struct url l1_node;                      /* for elections and constants; port 0: none */
    struct url rollup_nodes[NAMESPACES_MAX]; /* rollups.h; port 0: none */
    struct bytes rollup_prefix;              /* of the kernel's paths in namespace 0 */
    struct pressure_options pressure;
    bool allows_absent_rollup; /* no backlog limit before a rollup node's first answer */
    int argc;                  /* of the process, to read the configuration again */
    char *const *argv;
};

struct node;

/* Opens everything and recovers from the store. On failure nothing is left open and `ret_error`
 * (NODE_ERROR_BYTES) holds one line. ERR_CONFIG and the store's refusals are the operator's to
 * mend. */
enum status node_open(struct node **ret_node, char *ret_error, const struct node_options *options);

/* Runs until SIGTERM or SIGINT (OK), or until the node had to stop itself (ERR_IO, ERR_CONFLICT,
 * ERR_CORRUPT; logged). */
enum status node_run(struct node *node);

/* True after node_run when the node stopped only to start again, with STORE_EXISTING: its store begins with a
 * checkpoint now. */
bool node_restarts(const struct node *node);

/* Flushes and closes everything, within five seconds. NULL is fine. */
void node_close(struct node *node);

#endif
