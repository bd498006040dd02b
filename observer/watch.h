/* What members and sequencers (sequencers.h) say of themselves, asked each second. Nothing here is signed: it is shown, and no pre-block rests on
 * it. The answers of a member or sequencer that names another network are dropped. */
#ifndef OBSERVER_WATCH_H
#define OBSERVER_WATCH_H

#include <jansson.h>

#include "common/access/access.h"
#include "common/config/config.h"
#include "common/http/http.h"
#include "common/membership/membership.h"
#include "observer/sequencers.h"

struct event_base;
struct lineage;
struct watch;

struct watch_member {
    char name[AUTHORITY_NAME_BYTES_MAX];
    bool is_up; /* it answered the last question */
    bool lacks_namespace;
    bool is_replaced; /* by every rollup of the namespace, as it last said */
    /* Its answers that a rollup follows the committee, since the sequencer's has replaced it. An outage keeps them. */
    uint32_t denials;
    bool is_ready;
    uint64_t since_ms;  /* when that changed last; 0: never */
    uint64_t round;     /* 0 while it is in another epoch */
    uint64_t certified; /* its last pre-block with a certificate */
    uint64_t rtt_us;    /* of the question */
    json_t
        *submissions; /* {"accepted": transactions, "refused": {reason: calls}}; NULL: never told */
};

/* What it takes to ask members, by the rules of common/membership/member_access.h. All of it outlives the watch. */
struct watch_members {
    const struct client_access *access;
    const struct config_list *urls;
    bool tls;
};

struct watch_options {
    const struct committee_file *committee;  /* outlives the watch */
    const struct lineage *lineage;           /* outlives the watch */
    const struct sequencer_list *sequencers; /* outlives the watch */
    struct watch_members to_members;

    /* After each round of questions. */
    void (*on_second)(void *context);
    void *context;
};

struct watch *watch_open(struct event_base *base,
                         const struct watch_options *options); /* never NULL */
void watch_close(struct watch *watch);                         /* NULL is fine */

/* The committee's file is that of another epoch now. Members that stay are remembered, but for their rounds. */
void watch_renew(struct watch *watch);

const struct watch_member *watch_member(const struct watch *watch, authority_t member);
struct sequencers *watch_sequencers(const struct watch *watch);
const struct watch_rollup *watch_rollup(const struct watch *watch);
const struct watch_sequencer *watch_sequencer(const struct watch *watch);

/* The highest round, and certified pre-block, that members of stake V claim, so that an honest one has it; 0: too few answer. */
uint64_t watch_round(const struct watch *watch);
uint64_t watch_certified(const struct watch *watch);

/* True if a quorum is ready, and has no certificate for this pre-block. */
bool watch_lacks_preblock(const struct watch *watch, uint64_t index);

/* A sequencer, or members of stake V, say that the rollup has replaced the committee. False while members of stake V go on,
 * as they do for another rollup of the chain. So a faulty member can neither cause nor prevent it. */
bool watch_is_replaced(const struct watch *watch);

/* Ready members with a quorum of the stake do not list the observer's namespace. */
bool watch_lacks_namespace(const struct watch *watch);

/* Sets address, TLS and token of a call to a member. */
void watch_address(const struct watch *watch, struct http_call_options *call, authority_t member);

#endif
