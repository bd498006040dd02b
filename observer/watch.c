#include "observer/watch.h"

#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>

#include "clients/grpc/members/members.h"
#include "common/clock.h"
#include "common/election/election.h"
#include "common/json_fields.h"
#include "common/log.h"
#include "common/membership/member_access.h"
#include "observer/reports.h"

#define REASONS_MAX      32u
#define REASON_BYTES_MAX 32u

static const struct timeval second = {.tv_sec = 1};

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
    struct question questions[AUTHORITIES_MAX];
    struct watch_member member[AUTHORITIES_MAX];
    struct sequencers *sequencers;
};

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
    return json_pack("{s:I, s:o}", "accepted", (json_int_t)report_number(json, "accepted"),
                     "refused", refused);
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
    member->round = report_number(json, "epoch") == epoch ? report_number(json, "round") : 0;
    member->certified = report_number(chain, "certified_index");
    member->is_replaced = json_has_text(chain, "rollup_node", "replaced");
    member->denials += json_has_text(chain, "rollup_node", "ok");
    if (!has_replaced || member->is_replaced) member->denials = 0;
    member->rtt_us = taken_us;
    json_decref(member->submissions);
    member->submissions = read_submissions(json_object_get(json, "submissions"));
}

static void on_answer(void *context, const struct http_response *response)
{
    struct question *question = context;
    struct watch *watch = question->watch;
    struct watch_member *member = &watch->member[question - watch->questions];
    const struct lineage *lineage = watch->options.lineage;
    json_t *json = report_read(response);

    question->call = NULL;
    if (json != NULL && report_is_foreign(&question->foreign_logged, json, lineage, member->name)) {
        json_decref(json);
        json = NULL;
    }
    read_member(member, json, lineage_namespace(lineage), watch->options.committee->committee.epoch,
                clock_now_us() - question->asked_us, watch_rollup(watch)->has_replaced);
    json_decref(json);
}

static void ask(struct watch *watch, authority_t member)
{
    struct question *question = &watch->questions[member];
    struct http_call_options call = {.method = "GET",
                                     .path = "/status",
                                     .timeout_ms = REPORT_MS_MAX,
                                     .response_bytes_max = REPORT_BYTES_MAX,
                                     .on_done = on_answer,
                                     .context = question};

    if (question->call != NULL) return;
    watch_address(watch, &call, member);
    question->asked_us = clock_now_us();
    question->call = http_call_start(watch->base, &call);
}

static void on_tick(evutil_socket_t fd, short what, void *context)
{
    struct watch *watch = context;
    const struct watch_options *options = &watch->options;

    (void)fd;
    (void)what;
    for (authority_t i = 0; i < watch->members; i++)
        ask(watch, i);
    sequencers_ask(watch->sequencers, watch_is_replaced(watch));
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
    watch->sequencers = sequencers_open(base, options->sequencers, options->lineage);
    watch_renew(watch);
    for (uint32_t i = 0; i < AUTHORITIES_MAX; i++)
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
    for (uint32_t i = 0; i < AUTHORITIES_MAX; i++)
        http_call_cancel(watch->questions[i].call);
    for (uint32_t i = 0; i < watch->members; i++)
        json_decref(watch->member[i].submissions);
    sequencers_close(watch->sequencers);
    event_free(watch->tick);
    free(watch);
}

const struct watch_member *watch_member(const struct watch *watch, authority_t member)
{
    return &watch->member[member];
}

struct sequencers *watch_sequencers(const struct watch *watch)
{
    return watch->sequencers;
}

const struct watch_rollup *watch_rollup(const struct watch *watch)
{
    return sequencers_rollup(watch->sequencers);
}

const struct watch_sequencer *watch_sequencer(const struct watch *watch)
{
    return sequencers_facts(watch->sequencers);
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
    return (watch_rollup(watch)->has_replaced || replaced >= committee->validity) &&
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
