#include "observer/sequencers.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "common/clock.h"
#include "common/json_fields.h"
#include "common/lineage.h"
#include "common/wallet/wallet.h"
#include "observer/reports.h"

/* For which a sequencer earlier in the list must be ready before requests return to it. */
#define RETURN_S 10u

/* A sequencer lags if it lacks a pre-block that another had so many polls ago. */
#define LAG_POLLS 3u

/* A floor that no sequencer confirms ends, or reads would fail for ever after a network was created again. */
#define FLOOR_US 60000000u

/* Of a ticket, they name its issuer's run. */
#define RUN_DIGITS (RESENDS_PREFIX_DIGITS / 2)

enum health { READY, UNREADY, LAGGING, DOWN, IGNORED };

struct sequencer {
    struct sequencers *all;
    char name[ADDRESS_TEXT_BYTES_MAX + 40];
    struct http_call *poll, *kernel_poll; /* NULL: none under way */
    struct watch_rollup rollup;
    char address[HTTP_HEADER_BYTES_MAX + 1]; /* of its rollup; "": never named */
    char heard[HTTP_HEADER_BYTES_MAX + 1];   /* the same, before its network is checked */
    uint64_t reached;                        /* by its optimistic state */
    uint64_t complete_from;                  /* 0: not stated */
    bool was_polled;
    bool answers;    /* its last poll */
    bool has_failed; /* a request, since then */
    bool is_foreign;
    bool has_other_namespace;
    bool is_info_forbidden; /* since it last failed to answer */
    uint32_t ready_s;
    struct log_change foreign_logged, namespace_logged, rollup_logged;
};

struct sequencers {
    struct event_base *base;
    const struct sequencer_list *list;
    const struct lineage *lineage;
    struct sequencer each[SEQUENCERS_MAX];
    uint32_t current;
    char address[HTTP_HEADER_BYTES_MAX + 1]; /* of the rollup; "": not known */
    bool has_ended;
    uint64_t furthest[LAG_POLLS]; /* the oldest first */
    uint64_t shown, shown_us;
    struct watch_rollup rollup;
    struct watch_sequencer facts;
    char chain_line[sizeof HTTP_CHAIN_HEADER ": " + 2 * (size_t)HTTP_CHAIN_BYTES];
};

/* ---- choosing -------------------------------------------------------------------------------- */

static bool has_other_rollup(const struct sequencer *sequencer)
{
    return sequencer->address[0] != '\0' && sequencer->all->address[0] != '\0' &&
           strcmp(sequencer->address, sequencer->all->address) != 0;
}

static bool is_ours(const struct sequencer *sequencer)
{
    return !sequencer->is_foreign && !has_other_rollup(sequencer);
}

static enum health health_of(const struct sequencers *all, uint32_t at)
{
    const struct sequencer *sequencer = &all->each[at];

    if (!is_ours(sequencer) ||
        (all->has_ended && all->rollup.has_replaced && !sequencer->rollup.has_replaced))
        return IGNORED;
    /* Its rollup may turn out to be the wrong one. */
    if (sequencer->address[0] != '\0' && all->address[0] == '\0') return DOWN;
    if (!sequencer->answers || sequencer->has_failed) return DOWN;
    if (sequencer->reached < all->furthest[0]) return LAGGING;
    return sequencer->rollup.is_ready ? READY : UNREADY;
}

/* Negative if `a` is the better one. */
static int compare(const struct sequencers *all,
                   const struct sequencers_need *need,
                   uint32_t a,
                   uint32_t b)
{
    uint64_t keys[2][4];

    for (uint32_t i = 0; i < 2; i++) {
        const struct sequencer *sequencer = &all->each[i == 0 ? a : b];
        const enum health health = health_of(all, i == 0 ? a : b);
        const uint64_t from = sequencer->complete_from > 0 ? sequencer->complete_from : UINT64_MAX;

        keys[i][0] = need->ticket == NULL || health >= DOWN ||
                     strncasecmp(need->ticket, sequencer->rollup.ticket, RUN_DIGITS) != 0;
        keys[i][1] = health >= (need->takes_lag ? DOWN : LAGGING) ? health : 0;
        keys[i][2] = need->needs_history ? u64_max(from - 1, need->after) : 0;
        keys[i][3] = health;
    }
    for (uint32_t k = 0; k < 4; k++)
        if (keys[0][k] != keys[1][k]) return keys[0][k] < keys[1][k] ? -1 : 1;
    return 0;
}

uint32_t sequencers_choose(const struct sequencers *all, const struct sequencers_need *need)
{
    uint32_t best = SEQUENCER_NONE;

    for (uint32_t at = 0; at < all->list->count; at++) {
        if ((need->tried >> at & 1) != 0 || health_of(all, at) == IGNORED) continue;
        const int order = best == SEQUENCER_NONE ? -1 : compare(all, need, at, best);
        if (order < 0 || (order == 0 && at == all->current)) best = at;
    }
    return best;
}

bool sequencers_is_up(const struct sequencers *all, uint32_t at)
{
    return at != SEQUENCER_NONE && health_of(all, at) < DOWN;
}

bool sequencers_have_better(const struct sequencers *all,
                            const struct sequencers_need *need,
                            uint32_t at)
{
    const uint32_t best = sequencers_choose(all, need);

    return health_of(all, at) == IGNORED ||
           (sequencers_is_up(all, best) && compare(all, need, best, at) < 0);
}

bool sequencers_should_leave(const struct sequencers *all,
                             const struct sequencers_need *need,
                             uint32_t at)
{
    return ((all->each[at].was_polled && !all->each[at].answers) || !is_ours(&all->each[at])) &&
           sequencers_is_up(all, sequencers_choose(all, need));
}

bool sequencers_has_more(const struct sequencers *all, uint32_t at, uint32_t other)
{
    return all->each[at].complete_from > 0 &&
           all->each[at].complete_from < all->each[other].complete_from;
}

static void choose_rollup(struct sequencers *all)
{
    const char *first = NULL;
    bool is_early = false; /* one before it has yet to answer or fail */

    for (const struct sequencer *one = all->each; one < all->each + all->list->count; one++) {
        const bool names_one = !one->is_foreign && one->address[0] != '\0';

        if (names_one && strcmp(one->address, all->address) == 0) return;
        if (names_one && first == NULL) first = one->address;
        is_early |= first == NULL && !one->was_polled;
    }
    (void)snprintf(all->address, sizeof all->address, "%s", first == NULL || is_early ? "" : first);
}

static void choose_current(struct sequencers *all)
{
    uint32_t best = sequencers_choose(all, &(struct sequencers_need){0});

    if (best == SEQUENCER_NONE || (best != all->current && !sequencers_is_up(all, best) &&
                                   health_of(all, all->current) != IGNORED))
        return;
    for (uint32_t at = best; at-- > 0;)
        if (all->each[at].ready_s >= RETURN_S && health_of(all, at) == READY) best = at;
    if (best != all->current) log_info("observer: requests go to %s", all->each[best].name);
    all->current = best;
}

/* After anything has changed. */
static void conclude(struct sequencers *all)
{
    bool has_replaced = false;

    choose_rollup(all);
    all->facts.is_foreign = true;
    all->facts.has_other_namespace = false;
    for (struct sequencer *one = all->each; one < all->each + all->list->count; one++) {
        all->facts.is_foreign &= one->is_foreign;
        all->facts.has_other_namespace |= one->has_other_namespace;
        has_replaced |= is_ours(one) && one->rollup.has_replaced;
        const bool is_other = !one->is_foreign && has_other_rollup(one);
        if (log_changed(&one->rollup_logged, is_other) && is_other)
            log_error("observer: %s is ignored: it serves the rollup %s; expected %s", one->name,
                      one->address, all->address);
    }
    all->rollup.has_replaced = has_replaced;
    choose_current(all);
    all->rollup = all->each[all->current].rollup;
    all->rollup.has_replaced = has_replaced;
}

/* ---- requests -------------------------------------------------------------------------------- */

void sequencers_address(const struct sequencers *all, struct http_call_options *call, uint32_t at)
{
    call->url = all->list->urls[at];
    call->tls = call->url.is_https ? all->list->tls : NULL;
    call->token = all->list->token;
}

bool sequencers_note_response(struct sequencers *all,
                              uint32_t at,
                              const struct http_response *response)
{
    if (!(response->code == 0 && response->is_unsent) && response->code != 401 &&
        response->code != 403 && response->code != 421)
        return false;
    all->each[at].has_failed = true;
    all->each[at].ready_s = 0;
    conclude(all);
    return true;
}

void sequencers_note_shown(struct sequencers *all, uint32_t at, uint64_t index)
{
    all->each[at].reached = u64_max(all->each[at].reached, index);
    if (index < all->shown && clock_now_us() < all->shown_us + FLOOR_US) return;
    all->shown = index;
    all->shown_us = clock_now_us();
}

uint64_t sequencers_floor(const struct sequencers *all, uint32_t at)
{
    return all->list->count > 1 && all->each[at].reached < all->shown &&
                   clock_now_us() < all->shown_us + FLOOR_US
               ? all->shown
               : 0;
}

/* ---- polls ----------------------------------------------------------------------------------- */

static void read_rollup(struct watch_rollup *rollup, const json_t *json)
{
    const json_t *halt = json_object_get(json, "halt");
    const json_t *reason = json_object_get(halt, "reason");

    rollup->is_up = json != NULL && report_number(json, "rollup_up") != 0;
    rollup->is_ready = rollup->is_up && !json_is_string(json_object_get(json, "unready"));
    if (json == NULL) return;
    rollup->has_replaced = json_is_true(json_object_get(json, "replaced"));
    rollup->level = (uint32_t)report_number(json, "level");
    rollup->level_seconds = json_number_value(json_object_get(json, "level_seconds"));
    rollup->accepted = report_number(json, "accepted_index");
    rollup->applied = report_number(json, "applied_index");
    rollup->finalized = report_number(json, "finalized_index");
    upgrade_reason_decode(rollup->halt, (struct bytes){(const uint8_t *)json_string_value(reason),
                                                       json_string_length(reason)});
    rollup->exits_work = json_is_true(json_object_get(halt, "exits_work"));
    rollup->waiting_max = report_number(json, "waiting_requests_limit");
    const char *ticket = json_text_of(json, "ticket");
    uint8_t prefix[RESENDS_PREFIX_DIGITS / 2];
    rollup->ticket[0] = '\0';
    if (hex_decode(prefix, sizeof prefix, ticket, strlen(ticket)))
        hex_encode(rollup->ticket, prefix, sizeof prefix);
    (void)snprintf(rollup->waits_for, sizeof rollup->waits_for, "%s",
                   json_text_of(json, "waits_for"));
}

/* The first word of a sequencer outweighs that of later ones in the list, which were only faster. */
static void take_address(struct sequencer *sequencer)
{
    struct sequencers *all = sequencer->all;
    bool is_first = sequencer->address[0] == '\0';

    if (sequencer->heard[0] == '\0') return;
    for (const struct sequencer *one = all->each; one < sequencer; one++)
        is_first &= one->is_foreign || one->address[0] == '\0';
    if (is_first) all->address[0] = '\0';
    memcpy(sequencer->address, sequencer->heard, sizeof sequencer->address);
    choose_rollup(all);
}

/* `json` NULL: it gave no status. */
static void end_poll(struct sequencer *sequencer, const json_t *json)
{
    read_rollup(&sequencer->rollup, json);
    sequencer->was_polled = true;
    sequencer->answers = json != NULL;
    if (json != NULL) {
        take_address(sequencer);
        sequencer->has_failed = false;
        sequencer->reached = report_number(json, "optimistic_index");
        sequencer->complete_from = report_number(json, "complete_from");
    }
    conclude(sequencer->all);
}

static void on_header(void *context, const char *name, const char *value)
{
    struct sequencer *sequencer = context;
    uint8_t address[BASE58_TEXT_MAX];

    if (strcasecmp(name, HTTP_ROLLUP_HEADER) == 0 &&
        base58_decode(address, BASE58_ROLLUP, value) == OK)
        (void)snprintf(sequencer->heard, sizeof sequencer->heard, "%s", value);
}

/* With a body it is a POST. */
static struct http_call *ask(struct sequencer *sequencer,
                             const char *path,
                             const char *body,
                             void (*on_done)(void *context, const struct http_response *response))
{
    struct http_call_options call = {.method = body != NULL ? "POST" : "GET",
                                     .path = path,
                                     .body = text_view(body != NULL ? body : ""),
                                     .timeout_ms = REPORT_MS_MAX,
                                     .response_bytes_max = REPORT_BYTES_MAX,
                                     .on_header = on_header,
                                     .on_done = on_done,
                                     .context = sequencer};

    sequencers_address(sequencer->all, &call, (uint32_t)(sequencer - sequencer->all->each));
    return http_call_start(sequencer->all->base, &call);
}

static void on_status(void *context, const struct http_response *response)
{
    struct sequencer *sequencer = context;
    json_t *json = report_read(response);

    sequencer->poll = NULL;
    if (json == NULL) sequencer->is_info_forbidden = false;
    end_poll(sequencer, json);
    json_decref(json);
}

static void on_kernel(void *context, const struct http_response *response)
{
    struct sequencer *sequencer = context;
    struct sequencers *all = sequencer->all;
    json_t *json = report_read(response);
    const json_t *outcomes = json_object_get(json, "outcomes");

    sequencer->kernel_poll = NULL;
    if (json_is_boolean(outcomes) && is_ours(sequencer) &&
        strcmp(sequencer->address, all->address) == 0 &&
        (json_is_true(outcomes) || all->facts.outcomes != WATCH_OUTCOMES_YES)) {
        all->facts.outcomes = json_is_true(outcomes) ? WATCH_OUTCOMES_YES : WATCH_OUTCOMES_NO;
        all->facts.takes_calls = json_array_size(json_object_get(json, "wallets")) > 0;
        all->facts.is_wrapped = json_is_true(json_object_get(json, "wrapped"));
        all->facts.wrapper = (uint32_t)report_number(json, "wrapper_version");
    }
    json_decref(json);
}

/* Of a sequencer that is not known to be foreign. Only a second sequencer makes `takes_calls` matter. */
static void ask_about_rollup(struct sequencer *sequencer)
{
    struct sequencers *all = sequencer->all;

    sequencer->poll = ask(sequencer, "/status", NULL, on_status);
    take_address(sequencer);
    if (sequencer->kernel_poll == NULL && sequencer == &all->each[all->current] &&
        (all->facts.outcomes != WATCH_OUTCOMES_YES || all->list->count > 1))
        sequencer->kernel_poll = ask(sequencer, "/v1/rollup", NULL, on_kernel);
}

static bool has_other_namespace(struct sequencer *sequencer, const json_t *info)
{
    const unsigned long long theirs = report_number(info, "namespace");
    const namespace_t ns = lineage_namespace(sequencer->all->lineage);

    if (log_changed(&sequencer->namespace_logged, theirs != ns) && theirs != ns)
        log_error("observer: %s is ignored: it serves namespace %llu; expected namespace %u",
                  sequencer->name, theirs, ns);
    return sequencer->has_other_namespace = theirs != ns;
}

static void on_info(void *context, const struct http_response *response)
{
    struct sequencer *sequencer = context;
    json_t *json = report_read(response);
    const json_t *info = json_object_get(json, "result");

    sequencer->poll = NULL;
    sequencer->is_info_forbidden = response->code == 403;
    if (sequencer->is_info_forbidden)
        log_warn("observer: the network of --sequencer-url is not checked: sequencer_info needs "
                 "a token with the right to submit");
    if (info != NULL || sequencer->is_info_forbidden)
        sequencer->is_foreign =
            info != NULL && (report_is_foreign(&sequencer->foreign_logged, info,
                                               sequencer->all->lineage, sequencer->name) ||
                             has_other_namespace(sequencer, info));
    if (sequencer->is_foreign) sequencer->rollup = (struct watch_rollup){0};
    if (!sequencer->is_foreign && (info != NULL || sequencer->is_info_forbidden))
        ask_about_rollup(sequencer);
    else
        end_poll(sequencer, NULL);
    json_decref(json);
}

/* Its network first, and each time: another sequencer may have taken the port. */
void sequencers_ask(struct sequencers *all, bool has_ended)
{
    static const char body[] = "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"sequencer_info\"}";
    uint64_t furthest = 0;

    all->has_ended = has_ended;
    for (uint32_t at = 0; at < all->list->count; at++) {
        struct sequencer *sequencer = &all->each[at];

        sequencer->ready_s = health_of(all, at) == READY ? sequencer->ready_s + 1 : 0;
        if (sequencers_is_up(all, at)) furthest = u64_max(furthest, sequencer->reached);
        if (sequencer->poll != NULL) continue;
        sequencer->heard[0] = '\0';
        if (sequencer->is_info_forbidden)
            ask_about_rollup(sequencer);
        else
            sequencer->poll = ask(sequencer, "/", body, on_info);
    }
    memmove(all->furthest, all->furthest + 1, sizeof all->furthest - sizeof furthest);
    all->furthest[LAG_POLLS - 1] = furthest;
}

/* ---- life ------------------------------------------------------------------------------------ */

struct sequencers *sequencers_open(struct event_base *base,
                                   const struct sequencer_list *list,
                                   const struct lineage *lineage)
{
    struct sequencers *all = calloc(1, sizeof *all);
    const struct digest chain =
        namespace_chain_id(&lineage_first(lineage)->digest, lineage_namespace(lineage));
    char text[ADDRESS_TEXT_BYTES_MAX];

    CHECK(all != NULL && list->count <= SEQUENCERS_MAX);
    all->base = base;
    all->list = list;
    all->lineage = lineage;
    memcpy(all->chain_line, HTTP_CHAIN_HEADER ": ", sizeof HTTP_CHAIN_HEADER ": ");
    hex_encode(all->chain_line + strlen(all->chain_line), chain.bytes, HTTP_CHAIN_BYTES);
    for (uint32_t at = 0; at < list->count; at++) {
        url_format_address(text, &list->urls[at]);
        all->each[at].all = all;
        (void)snprintf(all->each[at].name, sizeof all->each[at].name, "the sequencer %s%s",
                       list->count == 1 ? "of --sequencer-url" : "at ",
                       list->count == 1 ? "" : text);
    }
    return all;
}

void sequencers_close(struct sequencers *all)
{
    for (uint32_t at = 0; at < all->list->count; at++) {
        http_call_cancel(all->each[at].poll);
        http_call_cancel(all->each[at].kernel_poll);
    }
    free(all);
}

const struct watch_rollup *sequencers_rollup(const struct sequencers *all)
{
    return &all->rollup;
}

const struct watch_sequencer *sequencers_facts(const struct sequencers *all)
{
    return &all->facts;
}

uint32_t sequencers_count(const struct sequencers *all)
{
    return all->list->count;
}

uint32_t sequencers_ready(const struct sequencers *all)
{
    uint32_t ready = 0;

    for (uint32_t at = 0; at < all->list->count; at++)
        ready += health_of(all, at) == READY;
    return ready;
}

const char *sequencers_chain(const struct sequencers *all)
{
    return all->chain_line + strlen(HTTP_CHAIN_HEADER ": ");
}

const char *sequencers_chain_line(const struct sequencers *all)
{
    return all->chain_line;
}
