/* Follows the verified stream of pre-blocks across servers that fail, lie or fall silent. The rules are listed in
 * docs/reference/failover.md.
 *
 * The roster names the servers, the export reconnects with backoff, and proto/certified.h verifies. The follower decides
 * when to leave a server and where to resume. It has no event loop and never waits. Its owner must:
 *
 *   1. pass each event of the export to follower_take;
 *   2. call follower_step for as long as it wants pre-blocks;
 *   3. call follower_tick when no event has come by the time that the last call returned. */
#ifndef CLIENTS_GRPC_FOLLOWER_H
#define CLIENTS_GRPC_FOLLOWER_H

#include "clients/grpc/roster.h"
#include "proto/proto.h"

/* A silent server may be withholding pre-blocks, so it is left after this time, also in an idle network. */
#define FOLLOWER_SILENCE_US 10000000u

/* The same for a slow link or a single server. Once a single server has answered, it is left only with `reconnects_single`. */
#define FOLLOWER_LONG_SILENCE_US 30000000u

/* An elected member could send each pre-block just in time, and so hold its reader ever further back. After
 * FOLLOWER_SILENCE_US it is therefore left at a pre-block that is this old, and a member of the roster's reserve at any. */
#define FOLLOWER_LATE_MS 3000u

struct client_event;
struct follower;

enum follower_notice_kind {
    FOLLOWER_LOST,    /* the connection failed: `code`, `text` */
    FOLLOWER_SILENT,  /* the server is left because it sent nothing */
    FOLLOWER_LATE,    /* an elected member is left because pre-block `index` came late */
    FOLLOWER_WRONG,   /* pre-block `index` is invalid, or on_item refused it: `text` */
    FOLLOWER_RETIRED, /* once: pre-block `index` waits for a handover */
    FOLLOWER_ENDED,   /* after the last item: the servers refuse with `code` and `text` */
};

struct follower_notice {
    enum follower_notice_kind kind;
    const char *url; /* the roster's */
    const char *text;
    int code;
    uint64_t index;
    uint64_t oldest;       /* ENDED: the first later index that a server keeps; 0: unknown */
    bool is_pruned_by_all; /* ENDED: as in struct client_event */
    bool is_other_chain;   /* WRONG: it names another pre-block before it than the reader has */
    bool is_replaced; /* LOST: enough servers say that a replaced committee's chain ends here */
    uint32_t server;  /* its place in the roster */
};

struct follower_options {
    struct client *client;
    struct roster *roster;

    /* Its `context` is also on_notice's, and the `user` of the export's events. Without a `committee`, every sub-DAG must go
     * to follower_pass. */
    struct certified_options stream;
    void (*on_notice)(void *context, const struct follower_notice *notice);

    uint32_t first_server;
    bool trusts_retired;
    bool has_slow_link;
    bool reconnects_single; /* a single URL may be a load balancer with other servers behind it */
    bool is_audit;          /* stops at the first wrong item, and never reads an item again */
};

/* Never NULL. */
struct follower *follower_open(const struct follower_options *options, uint64_t now_us);

/* Call it once follower_is_stopped, or just before client_close. NULL is fine. */
void follower_close(struct follower *follower);

/* Takes ownership of the event. */
void follower_take(struct follower *follower, struct client_event *event, uint64_t now_us);

/* As follower_take, for a sub-DAG that is neither verified nor delivered. Only before the first verified one. */
void follower_pass(struct follower *follower, struct client_event *event, uint64_t now_us);

/* False if the sub-DAG names another pre-block before it than the one that was last delivered or passed. */
bool follower_is_continued_by(const struct follower *follower, const struct client_event *event);

/* Verifies or delivers one item, or reports the end. False if there was nothing to do. */
bool follower_step(struct follower *follower, uint64_t now_us);

/* Leaves a silent server. Returns the time of the next call, which is later than `now_us`. */
uint64_t follower_tick(struct follower *follower, uint64_t now_us);

/* These three may be called from the callbacks. */
void follower_pause(struct follower *follower, bool pause);
void follower_skip(struct follower *follower, uint64_t from); /* after ENDED: resumes past a gap */
void follower_stop(struct follower *follower);                /* no callback follows */

void follower_trust_retired(struct follower *follower);

uint64_t follower_last(const struct follower *follower);  /* delivered or passed */
uint64_t follower_taken(const struct follower *follower); /* including buffered items */
const char *follower_url(const struct follower *follower);
bool follower_is_up(const struct follower *follower);
bool follower_has_backlog(const struct follower *follower);
bool follower_awaits_handover(const struct follower *follower);
bool follower_is_stopped(const struct follower *follower); /* and its last event has come */

#endif
