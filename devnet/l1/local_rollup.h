/* A local rollup node that runs on an event loop: it makes a level each block time, runs the kernel on it, and serves
 * its RPC. dsn-rollup is one, and dsn-sequencer --mock-rollup has one in itself and talks to it as to any other. */
#ifndef DEVNET_L1_LOCAL_ROLLUP_H
#define DEVNET_L1_LOCAL_ROLLUP_H

#include "devnet/l1/rollup_node.h"

struct event_base;
struct local_rollup;

struct local_rollup_options {
    struct rollup_node_options node;
    struct address address; /* of the RPC; port 0: a free one */
    bool any_host;          /* as in struct http_server_options */
    uint64_t block_time_us;
    const char *committee_path; /* for seats_open; NULL: no election is simulated */
    bool asks_members;          /* as in past_upgrades_options, */
    const char *upgrades;       /* and its directory; NULL: the rollup gets no history again */
    struct digest network;
    void (*on_failed)(
        void *context); /* after a line in the log: it makes no more levels; or NULL */
    void *context;
};

/* ERR_CONFIG, ERR_IO or ERR_CORRUPT with a line. */
enum status local_rollup_open(struct local_rollup **ret_rollup,
                              struct event_base *base,
                              const struct local_rollup_options *options,
                              struct error_line *error);
void local_rollup_close(struct local_rollup *rollup); /* NULL is fine */

/* Makes the next level now, unless the kernel is running. The block time begins again. */
void local_rollup_tick(struct local_rollup *rollup);

struct rollup_node *local_rollup_node(const struct local_rollup *rollup);
uint16_t local_rollup_port(const struct local_rollup *rollup);

#endif
