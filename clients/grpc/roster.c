#include "clients/grpc/roster.h"

#include <sodium/randombytes.h>
#include <stdio.h>
#include <stdlib.h>

#include "clients/grpc/export.h"
#include "common/access/access.h"
#include "common/clock.h"
#include "common/election/election.h"
#include "common/membership/member_access.h"
#include "common/membership/membership.h"

/* Members that are used of one committee: appointed ones, and all together. Then those that have a channel at a time. */
#define APPOINTED_MAX 16u
#define CHOSEN_MAX    24u
#define LEARNT_MAX    (EXPORT_PLACES - CLIENT_EXPORT_CHANNELS_MAX)
_Static_assert(LEARNT_MAX >= 2 * CHOSEN_MAX, "the two committees of an export keep their places");
_Static_assert(CONFIG_LIST_MAX + LEARNT_MAX == ROSTER_PLACES_MAX, "every server has a place");

#define URL_BYTES (sizeof "https://" + ADDRESS_TEXT_BYTES_MAX)

struct server {
    char url[URL_BYTES];
    struct client_channel *channel;
    struct public_key pin; /* the network key that the channel is for; zero: any */
    uint64_t used;         /* the last turn that chose it */
    struct roster_record record;
};

struct roster {
    struct roster_options options;
    struct server servers[ROSTER_PLACES_MAX]; /* the named ones first */
    uint32_t named;
    uint32_t count;
    uint64_t turn;                   /* one for each committee that was taken */
    const struct committee *taken;   /* in the last one */
    uint32_t order[AUTHORITIES_MAX]; /* in which members are chosen */
    const struct committee *parsed;  /* whose `file` it is */
    struct committee_file file;
    struct scout scout;
    bool has_elected; /* these two are of the newest committee whose file is known */
    bool is_open;
};

/* ---- members --------------------------------------------------------------------------------- */

static const struct committee *newest_committee(const struct roster *roster)
{
    return roster->options.lineage != NULL ? lineage_newest(roster->options.lineage) : NULL;
}

/* NULL: not known, or of a later version. */
static const struct committee_file *file_of(struct roster *roster,
                                            const struct committee *committee)
{
    if (committee == NULL) return NULL;
    const struct handover *begin = lineage_end(roster->options.lineage, committee->epoch - 1);
    struct error_line error;

    if (begin == NULL) return roster->options.first;
    if (roster->parsed != committee)
        roster->parsed = committee_file_of_change(&roster->file, &begin->change, &error) == OK
                             ? committee
                             : NULL;
    return roster->parsed != NULL ? &roster->file : NULL;
}

/* A new place, or that of the member that was not chosen for longest. */
static struct server *make_room(struct roster *roster)
{
    struct server *oldest = &roster->servers[roster->named];

    if (roster->count < roster->named + LEARNT_MAX) return &roster->servers[roster->count++];
    for (uint32_t i = roster->named; i < roster->count; i++)
        if (roster->servers[i].used < oldest->used) oldest = &roster->servers[i];
    client_channel_close(oldest->channel);
    return oldest;
}

static struct public_key pin_of(const struct roster *roster, const struct member *member)
{
    return client_access_knows_members(&roster->options.client->access) ? member->network_key
                                                                        : (struct public_key){0};
}

/* An elected member may have the address of a former appointed one, so it does not inherit that channel. Nor does a new key. */
static void take_member(struct roster *roster,
                        const struct committee_file *file,
                        authority_t member,
                        bool is_elected)
{
    const struct roster_options *options = &roster->options;
    const struct member_target target = {file, member, is_elected, options->urls, options->tls};
    const stake_t stake = file->committee.members[member].stake;
    struct server server = {.pin = pin_of(roster, &file->committee.members[member]),
                            .used = roster->turn,
                            .record = {.is_elected = is_elected, .stake = stake}};
    struct member_access access;
    char address[ADDRESS_TEXT_BYTES_MAX];

    member_access_get(&access, &options->client->access, &target,
                      options->port == ROSTER_PREBLOCKS ? MEMBER_EXPORT : MEMBER_TRANSACTIONS);
    address_format(address, &access.address);
    (void)snprintf(server.url, sizeof server.url, "%s://%s", access.tls != NULL ? "https" : "http",
                   address);
    for (uint32_t i = 0; i < roster->count; i++) {
        struct server *known = &roster->servers[i];

        if (strcmp(known->url, server.url) != 0) continue;
        if (i >= roster->named && (known->record.is_elected != is_elected ||
                                   memcmp(&known->pin, &server.pin, sizeof server.pin) != 0))
            continue;
        known->used = roster->turn;
        known->record.stake = stake;
        return;
    }
    if (client_channel_open_member(&server.channel, options->client, &access) == OK)
        *make_room(roster) = server;
}

/* A named server gets a new channel when its member, or that member's network key, is another one. */
static void pin_named(struct roster *roster,
                      struct server *named,
                      const struct committee_file *file,
                      authority_t member)
{
    const struct public_key pin = pin_of(roster, &file->committee.members[member]);
    struct client_channel *channel;

    if (memcmp(&named->pin, &pin, sizeof pin) == 0 ||
        client_channel_open_named(&channel, roster->options.client, named->url, file) != OK)
        return;
    client_channel_close(named->channel);
    named->channel = channel;
    named->pin = pin;
}

/* Finds out whether the newest committee is open, and which of its members the user has named. */
static void take_election(struct roster *roster,
                          const struct committee_file *file,
                          const struct authority_set *elected)
{
    const struct committee *committee = &file->committee;
    const stake_t elected_stake = committee_stake(committee, elected);
    authority_t member;

    roster->has_elected = elected_stake > 0;
    roster->is_open = committee->total - elected_stake < committee->validity;
    for (struct server *named = roster->servers; named < roster->servers + roster->named; named++) {
        named->record.is_elected = roster->is_open && roster->options.port == ROSTER_TRANSACTIONS;
        named->record.stake = 0;
        if (!member_access_find(&member, file, elected, named->url)) continue;
        named->record.is_elected = authority_set_has(elected, member);
        named->record.stake = committee->members[member].stake;
        pin_named(roster, named, file, member);
    }
}

static bool may_ask(const struct roster *roster, const struct committee *committee)
{
    if (roster->named == 0) return true;
    if (roster->options.named_only) return false;
    return (roster->options.adds_first || committee != lineage_first(roster->options.lineage)) &&
           roster->options.client->access.token[0] == '\0';
}

/* The senders of one namespace prefer the same member, so that their transactions share batches. It is an appointed one if
 * there is any. */
static void prefer_member(struct roster *roster,
                          const struct committee *committee,
                          const struct authority_set *elected)
{
    const namespace_t ns = roster->options.client->namespace;
    uint32_t appointed[AUTHORITIES_MAX], count = 0;

    if (ns == 0 || roster->options.port != ROSTER_TRANSACTIONS) return;
    for (authority_t i = 0; i < committee->count; i++)
        if (!authority_set_has(elected, i)) appointed[count++] = i;
    const uint32_t member = count > 0 ? appointed[ns % count] : ns % committee->count;
    for (uint32_t i = 1; i < AUTHORITIES_MAX; i++) {
        if (roster->order[i] != member) continue;
        roster->order[i] = roster->order[0];
        roster->order[0] = member;
    }
}

/* Takes at most `max` of the elected members, or of the appointed ones. Returns how many. */
static uint32_t take_members(struct roster *roster,
                             const struct committee_file *file,
                             bool are_elected,
                             uint32_t max)
{
    const struct authority_set elected = terms_elected(file);
    uint32_t chosen = 0;

    for (uint32_t i = 0; i < AUTHORITIES_MAX && chosen < max; i++) {
        const authority_t member = (authority_t)roster->order[i];

        if (member >= file->committee.count || authority_set_has(&elected, member) != are_elected)
            continue;
        take_member(roster, file, member, are_elected);
        chosen++;
    }
    return chosen;
}

static void take_committee(struct roster *roster, const struct committee *committee)
{
    if (roster->options.skips_handovers)
        roster->options.client->known_epoch = newest_committee(roster)->epoch;
    if (committee == roster->taken) return;
    const struct committee_file *file = file_of(roster, committee);

    roster->taken = committee;
    if (file == NULL) return;
    const struct authority_set elected = terms_elected(file);
    if (committee == newest_committee(roster)) take_election(roster, file, &elected);
    if (!may_ask(roster, committee)) return;
    roster->turn++;
    prefer_member(roster, committee, &elected);
    const uint32_t appointed = take_members(roster, file, false, APPOINTED_MAX);
    if (roster->is_open || roster->options.port == ROSTER_PREBLOCKS)
        (void)take_members(roster, file, true, CHOSEN_MAX - appointed);
}

static bool is_used(const struct roster *roster, uint32_t place, uint64_t since_turn)
{
    return place < roster->named || roster->servers[place].used >= since_turn;
}

/* ---- elected members ------------------------------------------------------------------------- */

struct roster_record *roster_record(struct roster *roster, uint32_t place)
{
    CHECK(place < ROSTER_PLACES_MAX);
    return &roster->servers[place].record;
}

bool roster_has_elected(const struct roster *roster)
{
    return roster->has_elected;
}

bool roster_is_open(const struct roster *roster)
{
    return roster->is_open;
}

stake_t roster_validity(const struct roster *roster)
{
    return newest_committee(roster)->validity;
}

bool roster_is_unchosen(const struct roster *roster, uint32_t place)
{
    return place >= roster->named && roster->servers[place].record.is_elected;
}

bool roster_is_reserve(const struct roster *roster, uint32_t place)
{
    return !roster->is_open && roster_is_unchosen(roster, place);
}

bool roster_are_believed(struct roster *roster, uint64_t places)
{
    const uint32_t used = roster_count(roster);
    uint32_t chosen = 0, strangers = 0;
    stake_t stake = 0;

    for (uint32_t place = 0; place < u64_min(roster->count, 64); place++) {
        if ((places >> place & 1) == 0 || !is_used(roster, place, roster->turn)) continue;
        stake += roster->servers[place].record.stake;
        chosen += !roster_is_unchosen(roster, place);
        strangers += place < roster->named && roster->servers[place].record.stake == 0;
    }
    return (stake > 0 && stake >= roster_validity(roster)) ||
           (strangers > 0 && strangers == roster->named) || (chosen > 1 && 2 * chosen > used);
}

/* ---- transactions ---------------------------------------------------------------------------- */

struct client_channel *roster_channel(struct roster *roster, uint32_t *place)
{
    take_committee(roster, newest_committee(roster));
    *place %= roster->count;
    for (uint32_t i = 0; i < roster->count && !is_used(roster, *place, roster->turn); i++)
        *place = (*place + 1) % roster->count;
    return roster->servers[*place].channel;
}

uint32_t roster_count(struct roster *roster)
{
    uint32_t count = 0;

    take_committee(roster, newest_committee(roster));
    for (uint32_t i = 0; i < roster->count; i++)
        count += is_used(roster, i, roster->turn);
    return count;
}

bool roster_is_extra(const struct roster *roster, uint32_t place)
{
    return roster->named > 0 && place >= roster->named;
}

/* ---- pre-blocks ------------------------------------------------------------------------------ */

/* Who ordered the pre-block after `last`, as far as is known. */
static const struct committee *committee_after(const struct lineage *lineage, uint64_t last)
{
    if (lineage == NULL) return NULL;
    uint64_t epoch = lineage_newest(lineage)->epoch;
    const struct handover *begin;

    while ((begin = lineage_end_of(lineage, epoch - 1, lineage_namespace(lineage))) != NULL &&
           begin->last.index > last)
        epoch--;
    return lineage_committee(lineage, epoch);
}

static struct route make_route(struct roster *roster, const struct committee *ordering)
{
    struct route route = {0};

    take_committee(roster, ordering);
    const uint64_t since_turn = roster->turn;
    take_committee(roster, newest_committee(roster));
    CHECK(roster->count <= EXPORT_PLACES);
    for (uint32_t i = 0; i < roster->count; i++) {
        if (!is_used(roster, i, since_turn)) continue;
        route.channels[i] = roster->servers[i].channel;
        route.given |= (uint64_t)!roster_is_extra(roster, i) << i;
        route.elected |= (uint64_t)roster->servers[i].record.is_elected << i;
        route.reserve |= (uint64_t)roster_is_reserve(roster, i) << i;
        route.present |= (uint64_t)(roster->servers[i].used == roster->turn) << i;
        if (roster->servers[i].used != roster->turn &&
            (roster_is_extra(roster, i) || roster->options.adds_first))
            route.optional |= (uint64_t)1 << i;
    }
    return route;
}

/* The place that is `skip` servers after the first, not counting the reserve. */
static uint32_t first_place(const struct route *route, uint32_t skip)
{
    uint32_t places[EXPORT_PLACES], count = 0;

    for (uint32_t i = 0; i < EXPORT_PLACES; i++)
        if (route->channels[i] != NULL && (route->reserve >> i & 1) == 0) places[count++] = i;
    return count > 0 ? places[skip % count] : 0;
}

struct client_export *roster_follow(struct roster *roster,
                                    uint64_t from_id,
                                    uint32_t skip,
                                    void *user)
{
    const struct route route =
        make_route(roster, committee_after(roster->options.lineage, from_id));
    struct client_export *export;

    CHECK(export_open(&export, roster->options.client, &route, first_place(&route, skip), from_id,
                      !roster->options.is_uncertified, user) == OK);
    return export;
}

void roster_steer(struct roster *roster, struct client_export *export, uint64_t last)
{
    const struct committee *ordering = committee_after(roster->options.lineage, last);
    const struct committee *newest = newest_committee(roster);

    if (ordering == export->ordering && newest == export->newest) return;
    const struct route route = make_route(roster, ordering);
    export->ordering = ordering;
    export->newest = newest;
    export_reroute(export, &route);
}

/* ---- when nobody serves ---------------------------------------------------------------------- */

void roster_ask(struct roster *roster, uint64_t period_us)
{
    const struct committee_file *file = file_of(roster, newest_committee(roster));

    if (file != NULL) scout_ask(&roster->scout, file, clock_now_us(), period_us);
}

bool roster_hear(struct roster *roster)
{
    scout_collect(&roster->scout, roster->options.lineage);
    for (uint32_t i = 0; i < SCOUT_QUESTIONS_MAX; i++)
        if (roster->scout.questions[i] != NULL) return true;
    return false;
}

/* ---- life ------------------------------------------------------------------------------------ */

/* Members in random order: their readers spread, and no group of them can foresee that it will be asked alone. */
static void shuffle(uint32_t order[AUTHORITIES_MAX])
{
    for (uint32_t i = 0; i < AUTHORITIES_MAX; i++) {
        const uint32_t other = randombytes_uniform(i + 1);
        order[i] = order[other];
        order[other] = i;
    }
}

static enum status take_named(struct roster *roster, struct error_line *error)
{
    const struct config_list *urls = roster->options.urls;
    const uint32_t max =
        roster->options.port == ROSTER_PREBLOCKS ? CLIENT_EXPORT_CHANNELS_MAX : CONFIG_LIST_MAX;

    for (size_t i = 0; i < urls->count; i++) {
        struct server *server = &roster->servers[i];
        if (client_channel_open(&server->channel, roster->options.client, urls->items[i]) != OK)
            return error_line_set(error, ERR_CONFIG,
                                  "%s: expected http://host:port or https://host:port",
                                  urls->items[i]);
        (void)snprintf(server->url, sizeof server->url, "%s", urls->items[i]);
        roster->count = ++roster->named;
    }
    if (urls->count == 0 && roster->options.first != NULL &&
        member_access_check_token(&roster->options.client->access, roster->options.first,
                                  "no URL is given", error) != OK)
        return ERR_CONFIG;
    if (urls->count > max || roster_count(roster) == 0)
        return error_line_set(error, ERR_CONFIG, "expected 1 to %u URLs", max);
    return OK;
}

enum status roster_open(struct roster **ret,
                        const struct roster_options *options,
                        struct error_line *error)
{
    struct roster *roster = calloc(1, sizeof *roster);

    CHECK(roster != NULL);
    roster->options = *options;
    roster->options.tls = options->tls || client_access_any_tls(options->urls);
    if (options->lineage != NULL && lineage_namespace(options->lineage) > 0)
        client_set_namespace(options->client, lineage_namespace(options->lineage));
    if (options->skips_handovers) options->client->skips_handovers = true;
    if (options->same_order != NULL)
        memcpy(roster->order, options->same_order->order, sizeof roster->order);
    else
        shuffle(roster->order);
    const enum status status = take_named(roster, error);
    if (status == OK)
        *ret = roster;
    else
        roster_close(roster);
    return status;
}

void roster_close(struct roster *roster)
{
    if (roster == NULL) return;
    for (uint32_t i = 0; i < roster->count; i++)
        client_channel_close(roster->servers[i].channel);
    scout_close(&roster->scout);
    free(roster);
}

const char *roster_url(const struct roster *roster, uint32_t place)
{
    CHECK(place < roster->count);
    return roster->servers[place].url;
}
