/* The loop thread's half: every function makes a command and posts it to gRPC's queue, where
 * run_command carries it out on the gRPC thread. */
#include <stdlib.h>

#include "common/clock.h"
#include "consensus/api/internal.h"

/* A message from the loop thread, posted to the queue. */
enum command_kind {
    COMMAND_EVENT,
    COMMAND_TIP,
    COMMAND_HANDOVER,
    COMMAND_LAST,
    COMMAND_FETCHING,
    COMMAND_SIGNER,
    COMMAND_ITEM,
    COMMAND_GONE,
    COMMAND_NAMESPACES,
    COMMAND_READY,
    COMMAND_SERVING,
    COMMAND_SEAL,
    COMMAND_HOLD,
    COMMAND_PRESSURE,
    COMMAND_QUOTA,
    COMMAND_WRAPPER,
    COMMAND_PACE,
    COMMAND_ACCESS,
    COMMAND_STOP,
    COMMAND_CLOSE,
};

struct command {
    struct queue_tag tag;
    enum command_kind kind;
    struct api *api;
    struct command *next; /* posted with it */
    uint64_t ticket;
    struct intake_result result;
    uint64_t index;
    uint64_t oldest;
    uint64_t after_hole;
    uint64_t made;
    uint64_t certified_tip;
    bool certified;
    struct rope *subdag;
    bool on;
    uint64_t span_us;
    struct api_pace pace;
    struct api_pressure pressure;
    struct quota_view quota;
    uint32_t wrapper;
    namespace_t ns;
    struct namespace_range served;
    struct api_door *door;
    const struct handover *handover;
    uint64_t epoch;
    uint32_t signer;
    struct secret_key key;
};

/* ---- on the gRPC thread ---------------------------------------------------------------------- */

static struct api_chain *chain_of(struct api *api, uint64_t tagged_index)
{
    CHECK(tagged_namespace(tagged_index) < NAMESPACES_MAX);
    return &api->chains[tagged_namespace(tagged_index)];
}

static void move_tip(struct api *api, const struct command *command)
{
    struct api_chain *chain = chain_of(api, command->made);

    chain->oldest = u64_max(tagged_number(command->oldest), 1);
    chain->made = u64_max(chain->made, tagged_number(command->made));
    chain->certified = u64_max(chain->certified, tagged_number(command->certified_tip));
    exports_on_tip(api);
}

static void set_last(struct api *api, uint64_t index)
{
    const uint64_t last = tagged_number(index);

    chain_of(api, index == UINT64_MAX ? 0 : index)->last =
        last == TAGGED_NUMBER_MAX ? UINT64_MAX : last;
    exports_on_tip(api);
}

static void take_gone(struct api *api, const struct command *command)
{
    struct api_chain *chain = chain_of(api, command->index);

    chain->oldest = u64_max(chain->oldest, tagged_number(command->oldest));
    exports_on_gone(api, command->index, command->certified,
                    u64_max(tagged_number(command->after_hole), chain->oldest));
}

static void set_namespaces(struct api *api, struct namespace_range served)
{
    api->served = served;
    intake_add_namespaces(api->intake, served.last);
    for (namespace_t ns = 1; ns <= served.last; ns++)
        api->chains[ns].id = namespace_chain_id(&api->options.access.network, ns);
}

static void set_signer(struct api *api, const struct command *command)
{
    api->options.epoch = command->epoch;
    api->options.signer = command->signer;
    api->signer_key = command->key;
    api->options.key = &api->signer_key;
}

static void run_stop(struct api *api)
{
    if (api->stopping) return;
    api->stopping = true;
    intake_flush(api->intake, api->now_us);
    submit_stop(api);
    health_on_change(api);
}

static void run_close(struct api *api)
{
    run_stop(api);
    api->closing = true;
    port_shutdown(&api->export_port);
    port_shutdown(&api->transactions_port);
}

static void run_command(struct command *command)
{
    struct api *api = command->api;
    api->now_us = clock_now_us(); /* the thread may have slept long */
    switch (command->kind) {
    case COMMAND_EVENT:
        intake_event(api->intake, command->ticket, &command->result, api->now_us);
        break;
    case COMMAND_TIP:
        move_tip(api, command);
        break;
    case COMMAND_HANDOVER:
        epoch_ends_add(&api->ends, command->handover);
        break;
    case COMMAND_LAST:
        set_last(api, command->index);
        break;
    case COMMAND_FETCHING:
        chain_of(api, command->index)->fetching_end = tagged_number(command->index);
        break;
    case COMMAND_SIGNER:
        set_signer(api, command);
        break;
    case COMMAND_ITEM:
        exports_on_item(api, command->index, command->certified, command->subdag);
        rope_unref(command->subdag);
        break;
    case COMMAND_GONE:
        take_gone(api, command);
        break;
    case COMMAND_NAMESPACES:
        set_namespaces(api, command->served);
        break;
    case COMMAND_READY:
        api->ready = command->on;
        break;
    case COMMAND_SERVING:
        api->serving = command->on;
        health_on_change(api);
        break;
    case COMMAND_SEAL:
        intake_seal_for_header(api->intake, api->now_us);
        break;
    case COMMAND_HOLD:
        intake_hold(api->intake, api->now_us, api->now_us + command->span_us);
        break;
    case COMMAND_PRESSURE:
        api->chains[command->ns].pressure = command->pressure;
        if (command->pressure.view.is_replaced) exports_on_tip(api);
        break;
    case COMMAND_QUOTA:
        api->chains[command->ns].quota = command->quota;
        break;
    case COMMAND_WRAPPER:
        api->chains[command->ns].wrapper = command->wrapper;
        break;
    case COMMAND_PACE:
        intake_set_pace(api->intake, command->pace);
        break;
    case COMMAND_ACCESS:
        guard_replace_door(api, command->door);
        break;
    case COMMAND_STOP:
        run_stop(api);
        break;
    case COMMAND_CLOSE:
        run_close(api);
        break;
    }
}

static void run_commands(struct queue_tag *tag, bool ok)
{
    struct command *next;

    CHECK(ok);
    for (struct command *command = QUEUE_ITEM(tag, struct command, tag); command != NULL;
         command = next) {
        next = command->next;
        run_command(command);
        free(command);
    }
}

/* ---- from the loop --------------------------------------------------------------------------- */

static struct command *make_command(struct api *api, enum command_kind kind)
{
    struct command *command = calloc(1, sizeof *command);
    CHECK(command != NULL);
    command->tag.run = run_commands;
    command->kind = kind;
    command->api = api;
    return command;
}

static void post(struct command *command)
{
    struct api *api = command->api;

    if (api->corked_end == NULL) {
        queue_post(api->queue, &command->tag);
        return;
    }
    *api->corked_end = command;
    api->corked_end = &command->next;
}

void api_cork(struct api *api)
{
    CHECK(api->corked_end == NULL);
    api->corked_end = &api->corked;
}

void api_uncork(struct api *api)
{
    struct command *first = api->corked;

    api->corked = NULL;
    api->corked_end = NULL;
    if (first != NULL) post(first);
}

static void post_level(struct api *api,
                       uint64_t ticket,
                       const struct digest *digest,
                       enum api_level level,
                       uint64_t index,
                       uint32_t position)
{
    struct command *command = make_command(api, COMMAND_EVENT);
    command->ticket = ticket;
    command->result.level = level;
    command->result.digest = *digest;
    command->result.index = index;
    command->result.position = position;
    post(command);
}

void api_post_accepted(struct api *api, uint64_t ticket, const struct digest *digest)
{
    post_level(api, ticket, digest, API_LEVEL_ACCEPTED, 0, 0);
}

void api_post_certified(struct api *api, uint64_t ticket, const struct digest *digest)
{
    post_level(api, ticket, digest, API_LEVEL_CERTIFIED, 0, 0);
}

void api_post_committed(struct api *api,
                        uint64_t ticket,
                        const struct digest *digest,
                        uint64_t index,
                        uint32_t position)
{
    post_level(api, ticket, digest, API_LEVEL_COMMITTED, index, position);
}

void api_post_failed(struct api *api, uint64_t ticket, const char *reason)
{
    struct command *command = make_command(api, COMMAND_EVENT);
    command->ticket = ticket;
    command->result.failed = reason;
    post(command);
}

void api_post_tip(struct api *api, uint64_t oldest, uint64_t made, uint64_t certified)
{
    struct command *command = make_command(api, COMMAND_TIP);
    command->oldest = oldest;
    command->made = made;
    command->certified_tip = certified;
    post(command);
}

void api_post_handover(struct api *api, const struct handover *handover)
{
    struct command *command = make_command(api, COMMAND_HANDOVER);
    command->handover = handover;
    post(command);
}

void api_post_last(struct api *api, uint64_t index)
{
    struct command *command = make_command(api, COMMAND_LAST);
    command->index = index;
    post(command);
}

void api_post_fetching(struct api *api, uint64_t end)
{
    struct command *command = make_command(api, COMMAND_FETCHING);
    command->index = end;
    post(command);
}

void api_set_signer(struct api *api, uint64_t epoch, uint32_t signer, const struct secret_key *key)
{
    struct command *command = make_command(api, COMMAND_SIGNER);
    command->epoch = epoch;
    command->signer = signer;
    command->key = *key;
    post(command);
}

void api_post_pieces(struct api *api, uint64_t index, bool certified, struct rope *subdag)
{
    struct command *command = make_command(api, COMMAND_ITEM);
    command->index = index;
    command->certified = certified;
    command->subdag = rope_ref(subdag);
    post(command);
}

void api_post_item(struct api *api, uint64_t index, bool certified, struct buffer *subdag)
{
    struct rope *rope = rope_of(subdag);

    api_post_pieces(api, index, certified, rope);
    rope_unref(rope);
}

void api_post_gone(struct api *api, uint64_t index, bool certified, uint64_t oldest)
{
    struct command *command = make_command(api, COMMAND_GONE);
    command->index = index;
    command->certified = certified;
    command->oldest = oldest;
    post(command);
}

void api_post_hole(struct api *api, uint64_t index, bool certified, uint64_t next)
{
    struct command *command = make_command(api, COMMAND_GONE);
    command->index = index;
    command->certified = certified;
    command->after_hole = next;
    post(command);
}

void api_set_namespaces(struct api *api, namespace_t first, namespace_t last)
{
    CHECK(first <= last);
    CHECK(last < NAMESPACES_MAX);
    struct command *command = make_command(api, COMMAND_NAMESPACES);
    command->served = (struct namespace_range){first, last};
    post(command);
}

void api_set_ready(struct api *api, bool ready)
{
    struct command *command = make_command(api, COMMAND_READY);
    command->on = ready;
    post(command);
}

void api_set_serving(struct api *api, bool serving)
{
    struct command *command = make_command(api, COMMAND_SERVING);
    command->on = serving;
    post(command);
}

void api_post_seal(struct api *api)
{
    post(make_command(api, COMMAND_SEAL));
}

void api_post_hold(struct api *api, uint64_t span_us)
{
    struct command *command = make_command(api, COMMAND_HOLD);
    command->span_us = span_us;
    post(command);
}

void api_set_pressure(struct api *api,
                      const struct pressure_view *view,
                      uint32_t members,
                      uint32_t self,
                      namespace_t ns)
{
    CHECK(ns < NAMESPACES_MAX);
    struct command *command = make_command(api, COMMAND_PRESSURE);
    command->pressure = (struct api_pressure){*view, members, self};
    command->ns = ns;
    post(command);
}

void api_set_wrapper(struct api *api, uint32_t version, namespace_t ns)
{
    CHECK(ns < NAMESPACES_MAX);
    struct command *command = make_command(api, COMMAND_WRAPPER);
    command->wrapper = version;
    command->ns = ns;
    post(command);
}

void api_set_quota(struct api *api, const struct quota_view *view, namespace_t ns)
{
    CHECK(ns < NAMESPACES_MAX);
    struct command *command = make_command(api, COMMAND_QUOTA);
    command->quota = *view;
    command->ns = ns;
    post(command);
}

void api_set_pace(struct api *api, struct api_pace pace)
{
    struct command *command = make_command(api, COMMAND_PACE);
    command->pace = pace;
    post(command);
}

void api_set_access(struct api *api, const struct api_access *access)
{
    CHECK((api->tls == NULL) == (access->tls == NULL && access->member_tls == NULL));
    if (api->tls != NULL) api_tls_set(api->tls, access);
    struct api_door *door = api_door_new(access);
    if (door == NULL) return;
    struct command *command = make_command(api, COMMAND_ACCESS);
    command->door = door;
    post(command);
}

void api_stop(struct api *api)
{
    post(make_command(api, COMMAND_STOP));
}

void api_post_close(struct api *api)
{
    post(make_command(api, COMMAND_CLOSE));
}
