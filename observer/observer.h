/* The observer: certified pre-blocks from several members into an archive, and from there to whoever asks.
 *
 *     members --certified stream, checked--> archive --+--> relay    exporter.Exporter, as members have it
 *        ^                                             +--> web      /v1/..., events, the page
 *        \--GET /status of each, each second ----------/
 *     sequencers --GET /status, each second-----> how far a rollup is
 *
 * It never signs, and nobody has to trust it more than a listener of his own: what it hands on carries its certificates. */
#ifndef OBSERVER_OBSERVER_H
#define OBSERVER_OBSERVER_H

#include "clients/grpc/members/members.h"
#include "observer/archive/archive.h"
#include "observer/election.h"
#include "observer/evidence/evidence.h"
#include "observer/ipfs/publisher.h"
#include "observer/relay.h"
#include "observer/watch.h"
#include "proto/submission/resends.h"

#define OBSERVER_TIP UINT64_MAX

struct observer_options {
    struct network *network; /* outlives the observer, as all below */
    struct members *members;
    struct archive *archive;
    struct evidence *evidence;
    struct relay *relay;
    struct resends *resends;
    const struct publisher *publisher; /* NULL: none */
    struct sequencer_list sequencers;  /* of a rollup, for its state */
    struct watch_members to_members;
    bool is_replica; /* one of several behind a load balancer */
    uint64_t from;   /* an empty archive begins after this pre-block, or at OBSERVER_TIP */
};

struct observer;

/* Begins to follow. Never NULL. */
struct observer *observer_open(struct event_base *base, const struct observer_options *options);
void observer_close(struct observer *observer); /* NULL is fine */

/* Who is told what happens, one at most; in place of the one before. */
struct observer_listener {
    void (*on_preblock)(void *context, uint64_t index); /* it is in the archive; NULL: not told */
    void (*on_second)(void *context);                   /* the figures are new; NULL: not told */
    void *context;
};
void observer_tell(struct observer *observer, const struct observer_listener *listener);

/* Figures of now, and of the last two minutes. */
#define OBSERVER_SECONDS 120u

struct observer_second {
    uint32_t transactions;
    uint32_t preblocks;
    uint64_t bytes;
    uint32_t p50_ms; /* from the header that names a transaction to its pre-block's arrival here */
    uint32_t p99_ms;
};

struct observer_status {
    uint64_t first;
    uint64_t last;
    uint64_t bytes;
    uint64_t transactions;                            /* since the start of the program */
    bool is_up;                                       /* some member gives pre-blocks */
    bool is_catching_up;                              /* only a replica is: observer/lag.h */
    struct observer_second seconds[OBSERVER_SECONDS]; /* the oldest first */
};
void observer_get_status(const struct observer *observer, struct observer_status *ret);

/* The committee is replaced, and the archive has all that its members still give. */
bool observer_has_ended(const struct observer *observer);

const struct election_view *observer_election(const struct observer *observer);
const struct watch *observer_watch(const struct observer *observer);
const struct observer_options *observer_parts(const struct observer *observer);

#endif
