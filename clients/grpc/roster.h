/* Whom a follower asks while members come and go: the servers that its user named, and behind them the members at the
 * addresses that certified handovers name. Without named servers it begins with the first committee's file.
 *
 *   transactions   named, then the newest members; above namespace 0 they begin with member (namespace mod n)
 *   an export      named, then the members that ordered what comes next (later ones do not have it), then the newest
 *
 * Appointed members come before elected ones. Unless the committee is open, transactions go to no elected member that the user
 * has not named.
 *
 * common/membership/member_access.h says which TLS and token a member gets. With named servers and a token that names no member,
 * nobody else is asked. A server keeps its place, the `channel` of events, while it is used. For the program's thread. */
#ifndef CLIENTS_GRPC_ROSTER_H
#define CLIENTS_GRPC_ROSTER_H

#include "common/config/config.h"
#include "common/membership/membership.h"

struct client;
struct client_channel;
struct client_export;
struct roster;

/* The named servers, and 48 members. */
#define ROSTER_PLACES_MAX (CONFIG_LIST_MAX + 48u)

enum roster_port { ROSTER_PREBLOCKS, ROSTER_TRANSACTIONS };

/* All of it outlives the roster. */
struct roster_options {
    struct client *client;
    enum roster_port port;
    const struct config_list *urls;
    struct lineage *lineage;            /* NULL: only the named servers are asked */
    const struct committee_file *first; /* NULL: its addresses are not known */
    const struct roster *same_order;    /* whose order of members it takes; NULL: a random one */
    bool tls;                           /* with members; implied by a URL with https */
    bool named_only;                    /* members are asked only for handovers */
    bool adds_first;                    /* the first committee is asked behind named servers too */
    bool is_uncertified;                /* exports do not wait for certificates */

    /* The client's exports ask only for the handovers that `lineage` lacks. Many of those come in pages, which are SUBDAG
     * events with id 0. Not for a stream that is saved, because its later reader needs every handover. */
    bool skips_handovers;
};

/* ERR_CONFIG with a line: a URL is none, there are too many, or nobody is known. */
enum status roster_open(struct roster **ret,
                        const struct roster_options *options,
                        struct error_line *error);
void roster_close(struct roster *roster); /* before the client; NULL is fine */

const char *roster_url(const struct roster *roster, uint32_t place);

/* ---- elected members ------------------------------------------------------------------------- */

/* What is known of the server at a place. */
struct roster_record {
    /* It has an elected member's address. In an open committee, so may any named transaction port that has no member's. */
    bool is_elected;
    stake_t stake; /* 0: it has no member's address */

    /* Written by retry.c. */
    bool is_current;
    uint32_t faults;
    uint64_t avoided_until_us;
};

struct roster_record *roster_record(struct roster *roster, uint32_t place);

/* These describe the newest committee. It is open if its appointed members have at most the stake F. Otherwise it cannot order
 * without one of them, and one of them is honest, so a client never needs an elected member. */
bool roster_has_elected(const struct roster *roster);
bool roster_is_open(const struct roster *roster);
stake_t roster_validity(const struct roster *roster); /* F + 1 */

/* An elected member that the user has not named. */
bool roster_is_unchosen(const struct roster *roster, uint32_t place);

/* The same, unless the committee is open. It is asked for pre-blocks only when others fail. */
bool roster_is_reserve(const struct roster *roster, uint32_t place);

/* Whether to believe what the servers at these places say without a proof. They must be members with more than the stake F, or
 * all named servers if none of them is a member, or several that are most of the roster. */
bool roster_are_believed(struct roster *roster, uint64_t places);

/* ---- transactions ---------------------------------------------------------------------------- */

/* The first server to ask at `*place` or behind it, going round; `*place` becomes its place. */
struct client_channel *roster_channel(struct roster *roster, uint32_t *place);

/* So many make a round. */
uint32_t roster_count(struct roster *roster);

/* A member beside named servers: that it does not let this client in says nothing about those. */
bool roster_is_extra(const struct roster *roster, uint32_t place);

/* ---- pre-blocks ------------------------------------------------------------------------------ */

/* client_export_open, beginning `skip` servers after the first. Never NULL. */
struct client_export *roster_follow(struct roster *roster,
                                    uint64_t from_id,
                                    uint32_t skip,
                                    void *user);

/* Whenever the lineage may have grown, or the reader has come further: `last` is the last index that it has. */
void roster_steer(struct roster *roster, struct client_export *export, uint64_t last);

/* ---- when nobody serves ---------------------------------------------------------------------- */

/* The usual `period_us`. */
#define ROSTER_ASK_US 100000u

/* Members that were removed still tell who came after them (common/membership/scout.h). Asks one, unless one was asked within
 * `period_us`; never waits. */
void roster_ask(struct roster *roster, uint64_t period_us);

/* Adds to the lineage what was answered. True: a question is still open. */
bool roster_hear(struct roster *roster);

#endif
