#include "observer/watch.h"

#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>

#include "clients/grpc/members/members.h"
#include "common/clock.h"
#include "common/election/election.h"
#include "common/json_fields.h"
#include "common/json_parse.h"
#include "common/log.h"
#include "common/membership/member_access.h"

#define ANSWER_MS_MAX    3000u
#define ANSWER_BYTES_MAX (256u * 1024u)

#define REASONS_MAX      32u
#define REASON_BYTES_MAX 32u

static const struct timeval second = {.tv_sec = 1};

/* The place of its question, behind those to members. */
#define SEQUENCER AUTHORITIES_MAX

struct question {
    struct watch *watch;
    struct http_call *call; /* NULL: none under way */
    uint64_t asked_us;
    struct log_change foreign_logged;
};

struct watch {
    struct watch_options options;
    struct event_base *base;
    struct event *tick;
    uint32_t members;
    struct member_access access[AUTHORITIES_MAX];
    struct question questions[AUTHORITIES_MAX + 1];
    struct watch_member member[AUTHORITIES_MAX];
    struct watch_rollup rollup;
    struct watch_sequencer sequencer;
    struct http_call *outcomes_call; /* NULL: none under way */
    struct log_change namespace_logged;
    bool is_info_forbidden; /* by the sequencer, since it last failed to answer */
};

static uint64_t number(const json_t *json, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(json, name));
}

/* Of what a member says only numbers are passed on, and only so many. */
static json_t *read_submissions(const json_t *json)
{
    json_t *refused = json_object(), *count;
    const char *reason;

    json_object_foreach(json_object_get(json, "refused"), reason, count)
    {
        if (json_is_integer(count) && strlen(reason) <= REASON_BYTES_MAX &&
            json_object_size(refused) < REASONS_MAX)
            json_object_set(refused, reason, count);
    }
    return json_pack("{s:I, s:o}", "accepted", (json_int_t)number(json, "accepted"), "refused",
                     refused);
}

/* A member may learn of a replacement some seconds after the sequencer. */
#define DENIALS_MIN 5u

static void read_member(struct watch_member *member,
                        const json_t *json,
                        namespace_t ns,
                        uint64_t epoch,
                        uint64_t taken_us,
                        bool has_replaced)
{
    const json_t *chain = member_status_chain(json, ns);
    const bool is_up = json != NULL;

    if (is_up != member->is_up || member->since_ms == 0) member->since_ms = clock_wall_ms();
    member->is_up = is_up;
    member->is_ready = json_is_true(json_object_get(json, "ready"));
    member->lacks_namespace = member->is_ready && chain == NULL;
    if (!is_up) return;
    member->round = number(json, "epoch") == epoch ? number(json, "round") : 0;
    member->certified = number(chain, "certified_index");
    member->is_replaced = json_has_text(chain, "rollup_node", "replaced");
    member->denials += json_has_text(chain, "rollup_node", "ok");
    if (!has_replaced || member->is_replaced) member->denials = 0;
    member->rtt_us = taken_us;
    json_decref(member->submissions);
    member->submissions = read_submissions(json_object_get(json, "submissions"));
}

static void read_rollup(struct watch_rollup *rollup, const json_t *json)
{
    const char *waits_for = json_string_value(json_object_get(json, "waits_for"));
    const json_t *halt = json_object_get(json, "halt");
    const json_t *reason = json_object_get(halt, "reason");

    rollup->is_up = json != NULL && number(json, "rollup_up") != 0;
    rollup->is_ready = rollup->is_up && !json_is_string(json_object_get(json, "unready"));
    if (json == NULL) return;
    rollup->has_replaced = json_is_true(json_object_get(json, "replaced"));
    rollup->level = (uint32_t)number(json, "level");
    rollup->level_seconds = json_number_value(json_object_get(json, "level_seconds"));
    rollup->accepted = number(json, "accepted_index");
    rollup->applied = number(json, "applied_index");
    rollup->finalized = number(json, "finalized_index");
    upgrade_reason_decode(rollup->halt, (struct bytes){(const uint8_t *)json_string_value(reason),
                                                       json_string_length(reason)});
    rollup->exits_work = json_is_true(json_object_get(halt, "exits_work"));
    rollup->waiting_max = number(json, "waiting_requests_limit");
    const char *ticket = json_string_value(json_object_get(json, "ticket"));
    uint8_t prefix[RESENDS_PREFIX_DIGITS / 2];
    rollup->ticket[0] = '\0';
    if (ticket != NULL && hex_decode(prefix, sizeof prefix, ticket, strlen(ticket)))
        hex_encode(rollup->ticket, prefix, sizeof prefix);
    snprintf(rollup->waits_for, sizeof rollup->waits_for, "%s", waits_for == NULL ? "" : waits_for);
}

static const char *text(const json_t *json, const char *name)
{
    return json_string_value(json_object_get(json, name));
}

/* Whether an answer names another network, by its id or by its committee. Logged when that begins. */
static bool is_foreign(struct question *question, const json_t *json, const char *who)
{
    const struct lineage *lineage = question->watch->options.lineage;
    const struct committee *first = lineage_first(lineage);
    const char *network = text(json, "network"), *committee = text(json, "committee");
    char own[2 * sizeof first->network + 1];

    hex_encode(own, first->network, sizeof first->network);
    const bool foreign = (network != NULL && strcmp(network, own) != 0) ||
                         committee_hex_is_foreign(lineage, committee);
    if (log_changed(&question->foreign_logged, foreign) && foreign) {
        hex_encode(own, first->digest.bytes, sizeof first->digest.bytes);
        log_error("observer: %s belongs to another network and is ignored: its committee is "
                  "%.16s, and --committee is %.16s",
                  who, committee != NULL ? committee : "unknown", own);
    }
    return foreign;
}

static json_t *read_body(const struct http_response *response)
{
    if (response->code != 200) return NULL;
    return json_parse(NULL, response->body, 0);
}

static void on_answer(void *context, const struct http_response *response)
{
    struct question *question = context;
    struct watch *watch = question->watch;
    const size_t at = (size_t)(question - watch->questions);
    json_t *json = read_body(response);

    question->call = NULL;
    if (at == SEQUENCER && json == NULL) watch->is_info_forbidden = false;
    if (at != SEQUENCER && json != NULL && is_foreign(question, json, watch->member[at].name)) {
        json_decref(json);
        json = NULL;
    }
    if (at == SEQUENCER)
        read_rollup(&watch->rollup, json);
    else
        read_member(&watch->member[at], json, lineage_namespace(watch->options.lineage),
                    watch->options.committee->committee.epoch, clock_now_us() - question->asked_us,
                    watch->rollup.has_replaced);
    json_decref(json);
}

static void ask(struct question *question, const struct url *url, const struct watch_access *access)
{
    const struct http_call_options options = {
        .url = *url,
        .tls = access->tls,
        .token = access->token,
        .method = "GET",
        .path = "/status",
        .timeout_ms = ANSWER_MS_MAX,
        .response_bytes_max = ANSWER_BYTES_MAX,
        .on_done = on_answer,
        .context = question,
    };

    if (question->call != NULL) return;
    question->asked_us = clock_now_us();
    question->call = http_call_start(question->watch->base, &options);
}

static void on_outcomes(void *context, const struct http_response *response)
{
    struct watch *watch = context;
    json_t *json = read_body(response);
    const json_t *outcomes = json_object_get(json, "outcomes");

    watch->outcomes_call = NULL;
    if (json_is_boolean(outcomes)) {
        watch->sequencer.outcomes = json_is_true(outcomes) ? WATCH_OUTCOMES_YES : WATCH_OUTCOMES_NO;
        watch->sequencer.is_wrapped = json_is_true(json_object_get(json, "wrapped"));
        watch->sequencer.wrapper =
            (uint32_t)json_integer_value(json_object_get(json, "wrapper_version"));
    }
    json_decref(json);
}

/* Of a sequencer that is not known to be foreign. */
static void ask_about_rollup(struct watch *watch)
{
    const struct http_call_options options = {
        .url = *watch->options.sequencer,
        .tls = watch->options.to_sequencer.tls,
        .token = watch->options.to_sequencer.token,
        .method = "GET",
        .path = "/v1/rollup",
        .timeout_ms = ANSWER_MS_MAX,
        .response_bytes_max = ANSWER_BYTES_MAX,
        .on_done = on_outcomes,
        .context = watch,
    };

    ask(&watch->questions[SEQUENCER], watch->options.sequencer, &watch->options.to_sequencer);
    if (watch->outcomes_call == NULL && watch->sequencer.outcomes != WATCH_OUTCOMES_YES)
        watch->outcomes_call = http_call_start(watch->base, &options);
}

static bool has_other_namespace(struct watch *watch, const json_t *info)
{
    const unsigned long long theirs = number(info, "namespace");
    const namespace_t ns = lineage_namespace(watch->options.lineage);

    if (log_changed(&watch->namespace_logged, theirs != ns) && theirs != ns)
        log_error("observer: the sequencer of --sequencer-url is ignored: it serves namespace "
                  "%llu; expected namespace %u",
                  theirs, ns);
    watch->sequencer.has_other_namespace = theirs != ns;
    return theirs != ns;
}

static void on_info(void *context, const struct http_response *response)
{
    struct question *question = context;
    struct watch *watch = question->watch;
    json_t *json = read_body(response);
    const json_t *info = json_object_get(json, "result");

    question->call = NULL;
    watch->is_info_forbidden = response->code == 403;
    if (watch->is_info_forbidden)
        log_warn("observer: the network of --sequencer-url is not checked: sequencer_info needs "
                 "a token with the right to submit");
    if (info != NULL || watch->is_info_forbidden)
        watch->sequencer.is_foreign =
            info != NULL && (is_foreign(question, info, "the sequencer of --sequencer-url") ||
                             has_other_namespace(watch, info));
    if (watch->sequencer.is_foreign)
        watch->rollup = (struct watch_rollup){0};
    else if (info != NULL || watch->is_info_forbidden)
        ask_about_rollup(watch);
    else
        read_rollup(&watch->rollup, NULL);
    json_decref(json);
}

/* Its network first, and each time: another sequencer may have taken the port. */
static void ask_sequencer(struct watch *watch)
{
    static const char body[] = "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"sequencer_info\"}";
    struct question *question = &watch->questions[SEQUENCER];
    const struct http_call_options options = {
        .url = *watch->options.sequencer,
        .tls = watch->options.to_sequencer.tls,
        .token = watch->options.to_sequencer.token,
        .method = "POST",
        .path = "/",
        .body = {(const uint8_t *)body, sizeof body - 1},
        .timeout_ms = ANSWER_MS_MAX,
        .response_bytes_max = ANSWER_BYTES_MAX,
        .on_done = on_info,
        .context = question,
    };

    if (watch->is_info_forbidden)
        ask_about_rollup(watch);
    else if (question->call == NULL)
        question->call = http_call_start(watch->base, &options);
}

static void on_tick(evutil_socket_t fd, short what, void *context)
{
    struct watch *watch = context;
    const struct watch_options *options = &watch->options;

    (void)fd;
    (void)what;
    for (authority_t i = 0; i < watch->members; i++) {
        const struct member_access *member = &watch->access[i];
        const struct url url = url_of_address(&member->address);

        ask(&watch->questions[i], &url, &(struct watch_access){member->tls, member->token});
    }
    if (options->sequencer != NULL) ask_sequencer(watch);
    options->on_second(options->context);
}

void watch_renew(struct watch *watch)
{
    const struct committee_file *file = watch->options.committee;
    const struct watch_members *to = &watch->options.to_members;
    const struct authority_set elected = terms_elected(file);
    struct watch_member next[AUTHORITIES_MAX] = {0};
    authority_t place;

    for (uint32_t i = 0; i < watch->members; i++) {
        http_call_cancel(watch->questions[i].call);
        watch->questions[i].call = NULL;
        watch->member[i].round = 0;
        if (committee_file_named(&place, file, watch->member[i].name) == OK)
            next[place] = watch->member[i];
        else
            json_decref(watch->member[i].submissions);
    }
    watch->members = file->committee.count;
    for (authority_t i = 0; i < watch->members; i++) {
        const struct member_target target = {file, i, authority_set_has(&elected, i), to->urls,
                                             to->tls};

        memcpy(next[i].name, file->entries[i].name, sizeof next[i].name);
        member_access_get(&watch->access[i], to->access, &target, MEMBER_STATUS);
    }
    memcpy(watch->member, next, sizeof next);
}

struct watch *watch_open(struct event_base *base, const struct watch_options *options)
{
    struct watch *watch = calloc(1, sizeof *watch);

    CHECK(watch != NULL);
    watch->options = *options;
    watch->base = base;
    watch_renew(watch);
    for (uint32_t i = 0; i <= SEQUENCER; i++)
        watch->questions[i].watch = watch;
    watch->tick = event_new(base, -1, EV_PERSIST, on_tick, watch);
    CHECK(watch->tick != NULL);
    event_add(watch->tick, &second);
    event_active(watch->tick, 0, 0);
    return watch;
}

void watch_close(struct watch *watch)
{
    if (watch == NULL) return;
    for (uint32_t i = 0; i <= SEQUENCER; i++)
        http_call_cancel(watch->questions[i].call);
    for (uint32_t i = 0; i < watch->members; i++)
        json_decref(watch->member[i].submissions);
    http_call_cancel(watch->outcomes_call);
    event_free(watch->tick);
    free(watch);
}

const struct watch_member *watch_member(const struct watch *watch, authority_t member)
{
    return &watch->member[member];
}

const struct watch_rollup *watch_rollup(const struct watch *watch)
{
    return &watch->rollup;
}

const struct watch_sequencer *watch_sequencer(const struct watch *watch)
{
    return &watch->sequencer;
}

static uint64_t highest_backed(const struct watch *watch,
                               uint64_t (*claim)(const struct watch_member *member))
{
    const struct committee *committee = &watch->options.committee->committee;
    uint64_t highest = 0;

    for (uint32_t i = 0; i < watch->members; i++) {
        const uint64_t value = claim(&watch->member[i]);
        uint64_t stake = 0;
        for (uint32_t other = 0; other < watch->members; other++)
            if (claim(&watch->member[other]) >= value) stake += committee->members[other].stake;
        if (stake >= committee->validity) highest = u64_max(highest, value);
    }
    return highest;
}

static uint64_t round_of(const struct watch_member *member)
{
    return member->round;
}

static uint64_t certified_of(const struct watch_member *member)
{
    return member->certified;
}

uint64_t watch_round(const struct watch *watch)
{
    return highest_backed(watch, round_of);
}

uint64_t watch_certified(const struct watch *watch)
{
    return highest_backed(watch, certified_of);
}

bool watch_lacks_preblock(const struct watch *watch, uint64_t index)
{
    const struct committee *committee = &watch->options.committee->committee;
    uint64_t stake = 0;

    for (uint32_t i = 0; i < watch->members; i++)
        if (watch->member[i].is_ready && watch->member[i].certified < index)
            stake += committee->members[i].stake;
    return stake >= committee->quorum;
}

bool watch_is_replaced(const struct watch *watch)
{
    const struct committee *committee = &watch->options.committee->committee;
    uint64_t replaced = 0, going_on = 0;

    for (uint32_t i = 0; i < watch->members; i++) {
        if (watch->member[i].is_replaced)
            replaced += committee->members[i].stake;
        else if (watch->member[i].is_ready || watch->member[i].denials >= DENIALS_MIN)
            going_on += committee->members[i].stake;
    }
    return (watch->rollup.has_replaced || replaced >= committee->validity) &&
           going_on < committee->validity;
}

bool watch_lacks_namespace(const struct watch *watch)
{
    const struct committee *committee = &watch->options.committee->committee;
    uint64_t stake = 0;

    for (uint32_t i = 0; i < watch->members; i++)
        if (watch->member[i].lacks_namespace) stake += committee->members[i].stake;
    return stake >= committee->quorum;
}

void watch_address(const struct watch *watch, struct http_call_options *call, authority_t member)
{
    call->url = url_of_address(&watch->access[member].address);
    call->tls = watch->access[member].tls;
    call->token = watch->access[member].token;
}
