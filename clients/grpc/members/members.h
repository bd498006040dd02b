/* The members of a committee, for programs that follow it with an event loop: certified pre-blocks from one node after the
 * other, and transactions to the first that takes them.
 *
 * Streams go round a list of nodes: the same index continues, without gap or repeat, and whatever a node sends is checked
 * (proto/certified.h) before it is handed on. A node that sends something wrong is left for the next, with a line in the
 * log. The list follows the committee through its handovers: clients/grpc/roster.h. */
#ifndef CLIENTS_GRPC_MEMBERS_MEMBERS_H
#define CLIENTS_GRPC_MEMBERS_MEMBERS_H

#include "common/access/access.h"
#include "common/config/config.h"
#include "common/format/format.h"
#include "common/membership/membership.h"
#include "proto/proto.h"
#include "proto/submission/submission.h"

struct event_base;
struct json_t;
struct members;
struct members_stream;

/* Where the sequencer and the feeder look for a node by default. Behind these URLs they also ask the members that
 * `network` names. */
#define MEMBERS_DEFAULT_PRIMARY "http://127.0.0.1:64011"
#define MEMBERS_DEFAULT_WORKER  "http://127.0.0.1:64012"

/* `urls`, or an empty list in place of such a default if the members need TLS or credentials. */
const struct config_list *members_named_urls(const struct config_list *urls, bool is_secured);

#define MEMBERS_OWN_MAX 4u

struct members_options {
    const struct config_list *primaries; /* URLs of pre-block ports; outlive the members */
    const struct config_list *workers;   /* URLs of transaction ports; NULL: nothing is submitted */
    const struct committee *committee;   /* outlives the members */
    bool named_only;                     /* no member stands in for those URLs */
    bool contents_only;                  /* verify_contents_only */
    bool trusts_retired;                 /* else certified_distrust_retired */
    bool skips_handovers;                /* as in roster_options */
    const struct client_access *access;  /* used while opening */
    bool checks_reading;                 /* these two: for members_refusing */
    bool checks_submitting;

    /* URLs of the pre-block ports of the operator's own members, for members_follow_own; or NULL. They outlive the members. With
     * any, transactions go to the nearest of the `workers` that is ready (nearest.h). */
    const struct config_list *own;

    /* In place of `committee`, and it outlives the members: its handovers are known from the start, those that come are added
     * to its lineage, and empty lists of URLs stand for its members. */
    const struct network *network;
    bool tls;              /* with members that no URL names; implied by one with https */
    namespace_t namespace; /* with `committee`; a network's lineage has its own */
};

/* ERR_CONFIG or ERR_IO with a line. */
enum status members_open(struct members **ret,
                         struct event_base *base,
                         const struct members_options *options,
                         struct error_line *error);

/* Leave streams first. Submissions on their way end as SUBMITTED_UNCERTAIN. NULL is fine. */
void members_close(struct members *members);

/* ---- pre-blocks ------------------------------------------------------------------------------ */

/* The nodes that answer do not give the next pre-block. */
struct stream_end {
    const char *reason;
    uint64_t oldest;       /* the first later one that a node has; 0: not known */
    bool is_pruned_by_all; /* otherwise a node that is down, or refuses this reader, may have it */
};

struct members_follow {
    uint64_t from;                 /* exclusive */
    const struct digest *previous; /* of that pre-block, copied; NULL: not known */
    bool trusts_retired;           /* as in members_options, for this stream alone */
    uint32_t skip;                 /* it begins so many nodes further in the list */
    bool
        is_auxiliary; /* it logs only wrong pre-blocks, has no on_ended, and is not in members_is_up */

    /* The next pre-block, an encoded exporter.SubDag. A verified certificate covers it: its own, or that of a later one at any
     * distance. The callee may pause or leave after any item. False: it cannot be used, and the node is left for the next. */
    bool (*on_item)(void *context, const struct verify_item *item, struct bytes subdag);

    /* The last call for this stream. */
    void (*on_ended)(void *context, const struct stream_end *end);

    void *context;
};

struct members_stream *members_follow(struct members *members,
                                      const struct members_follow *follow); /* never NULL */

/* Some auxiliary stream is open, or was left and has not ended yet. */
bool members_has_auxiliary(const struct members *members);

/* The highest index that a certified stream has delivered; 0: none. */
uint64_t members_delivered(const struct members *members);

/* The same from own member `number` alone, and without waiting for certificates: only that member vouches for an item. The
 * stream leaves out handovers, and ends at a wrong item. Never NULL. */
struct members_stream *members_follow_own(struct members *members,
                                          uint32_t number,
                                          const struct members_follow *follow);

/* Streams that are opened from now on begin one node further in the list. Nodes differ in the certificates that they have. */
void members_rotate(struct members *members);

/* The highest index that a node has sent, covered by a certificate or not; 0: none. */
uint64_t members_received(const struct members_stream *stream);

/* certified_awaits_handover */
bool members_awaits_handover(const struct members_stream *stream);

/* Takes effect at once: while paused nothing is delivered. What waits is bounded (proto/certified.h). */
void members_pause(struct members_stream *stream, bool pause);

/* Allowed from inside on_item; nothing is called afterwards. */
void members_leave(struct members_stream *stream);

/* Asks a member for handovers, and takes earlier answers. Streams do that by themselves. */
void members_scout(struct members *members);

/* For on_ended: the reason is that the servers do not serve the namespace. */
bool members_lack_namespace(const struct members *members);

/* How many members do not admit the client's credential (refusals.h). */
uint32_t members_refusing(const struct members *members);

/* Some stream of certified pre-blocks is connected. */
bool members_is_up(const struct members *members);

/* What the ready servers claim. Nothing proves it. Elected members that the user has not named count only with an index that
 * stake F + 1 of them reach. */
struct members_tip {
    uint64_t highest;   /* the newest pre-block of any, certified or not */
    uint64_t certified; /* the median, which a minority cannot move beyond the others' claims */
};

/* `tip` is NULL if no server named one. */
typedef void members_on_tip(void *context, const struct members_tip *tip);

/* Asks the pre-block ports, and calls `done` from the loop within 3 s. False, and no call, while another question is open. */
bool members_ask_tip(struct members *members, members_on_tip *done, void *context);

/* After `done`: why a server refused this client's network, namespace or token. NULL if none did. */
const char *members_tip_refusal(const struct members *members);

/* ---- transactions ---------------------------------------------------------------------------- */

/* To one node after the other, by the rule of clients/grpc/retry.h. Under load it shares a call with others
 * (submitter.h). An elected member's receipt comes only once its pre-block is certified. If that receipt is wrong in a detail,
 * the one that comes has the true place, level 0 and no signature. */
void members_submit(struct members *members,
                    const uint8_t *transaction,
                    size_t len,
                    const struct submission *submission);

/* Shows each receipt to `watch` too; NULL: no more. */
typedef void members_on_receipt(void *context, const struct receipt *receipt);
void members_watch_receipts(struct members *members, members_on_receipt *watch, void *context);

/* ---- status ---------------------------------------------------------------------------------- */

struct member_claim {
    uint64_t index;
    stake_t stake;
};

/* The highest index that claims with the stake `needed` reach. False: all of them together have less. */
bool member_claims_backed(uint64_t *ret_index,
                          const struct member_claim *claims,
                          uint32_t count,
                          stake_t needed);

/* In a member's answer to GET /status, the object with a namespace's indexes. NULL: the member does not have it. */
const struct json_t *member_status_chain(const struct json_t *status, namespace_t ns);

#endif
