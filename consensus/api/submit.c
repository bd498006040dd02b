/* narwhal.Transactions and dsn.Transactions. Five methods submit, in two shapes: one message and an answer
 * when its batch reached a level, or a stream of messages and an answer when all batches they went
 * into did. */
#include "consensus/api/submit.h"

#include <stdlib.h>

#include "common/clock.h"

static void block(struct submit *submit)
{
    link_append(&submit->call->api->blocked, &submit->blocked);
    call_chain(submit->call)->blocked_calls++;
    if (!submit_is_unary(submit)) return;
    submit->call->api->waiting_calls.used[submit->call->namespace]++;
    call_chain(submit->call)->waiting_bytes += grpc_byte_buffer_length(submit->held);
}

static void unblock(struct submit *submit)
{
    if (link_is_alone(&submit->blocked)) return;
    link_remove(&submit->blocked);
    call_chain(submit->call)->blocked_calls--;
    if (!submit_is_unary(submit)) return;
    CHECK(submit->call->api->waiting_calls.used[submit->call->namespace] >= 1);
    submit->call->api->waiting_calls.used[submit->call->namespace]--;
    call_chain(submit->call)->waiting_bytes -= grpc_byte_buffer_length(submit->held);
}

/* Room, and nobody who came earlier waits for it. */
static bool may_go_on(const struct call *call)
{
    return intake_has_room(call_intake(call)) && call_chain(call)->blocked_calls == 0;
}

/* Large calls do not take the places of those that stay below a quarter of an equal share. Whole shares would add up to
 * 7.5 allowances (1 + 1/2 + .. + 1/1,024). */
static bool may_wait(const struct call *call, size_t len)
{
    const struct api *api = call->api;
    const uint64_t allowance = intake_get_counters(api->intake).allowance;
    const uint64_t calls = api->waiting_calls.used[call->namespace];
    uint64_t sharers = 1;

    if (!share_allows(&api->waiting_calls, api->served, call->namespace, 1, API_WAITING_CALLS_MAX))
        return false;
    for (namespace_t ns = api->served.first; ns <= api->served.last; ns++)
        sharers += ns != call->namespace && api->waiting_calls.used[ns] > 0;
    return call_chain(call)->waiting_bytes < allowance / sharers ||
           len <= allowance / sharers / (4 * (calls + 1));
}

/* True when submissions are taken; else the call is finished. */
static bool is_open(struct submit *submit)
{
    struct api *api = submit->call->api;
    if (api->stopping) {
        submit_fail(submit, GRPC_STATUS_UNAVAILABLE, ANSWER_CLOSED);
    } else if (!api->ready) {
        submit_fail(submit, GRPC_STATUS_UNAVAILABLE, ANSWER_NOT_READY);
    } else {
        return true;
    }
    return false;
}

static void refuse_for_now(struct submit *submit, grpc_byte_buffer *message)
{
    const struct api *api = submit->call->api;
    grpc_byte_buffer_destroy(message);
    submit->call->retry_ms =
        intake_retry_ms(api->intake, call_chain(submit->call)->waiting_bytes +
                                         api->held_share.used[submit->call->namespace]);
    submit_fail(submit, GRPC_STATUS_RESOURCE_EXHAUSTED, "too much is in flight, try again later");
}

static bool slow_down(struct submit *submit,
                      const struct refusal *refusal,
                      grpc_byte_buffer *message);

static void take_unary(struct submit *submit, grpc_byte_buffer *message)
{
    struct refusal refusal;
    bool good = submit_take_message(submit, &refusal, message);
    if (!good && slow_down(submit, &refusal, message)) return;
    grpc_byte_buffer_destroy(message);
    if (!good) submit_refuse(submit, &refusal);
}

static void on_unary_message(struct call *call, grpc_byte_buffer *message)
{
    struct submit *submit = call->state;
    call->api->now_us = clock_now_us();
    if (message == NULL) {
        submit_fail(submit, GRPC_STATUS_INVALID_ARGUMENT, "the call carries no message");
        return;
    }
    if (!is_open(submit)) {
        grpc_byte_buffer_destroy(message);
    } else if (may_go_on(call)) {
        take_unary(submit, message);
    } else if (may_wait(call, grpc_byte_buffer_length(message))) {
        submit->held = message;
        block(submit);
    } else {
        refuse_for_now(submit, message);
    }
}

static void read_on(struct submit *submit)
{
    if (may_go_on(submit->call)) {
        call_receive(submit->call);
    } else {
        block(submit);
    }
}

/* Keeps a message for later. False: too much is kept. */
static bool hold(struct submit *submit, grpc_byte_buffer *message)
{
    struct api *api = submit->call->api;
    size_t len = grpc_byte_buffer_length(message);
    if (!share_allows(&api->held_share, api->served, submit->call->namespace, len,
                      API_HELD_BYTES_MAX))
        return false;
    api->held_bytes += len;
    api->held_share.used[submit->call->namespace] += len;
    submit->held = message;
    return true;
}

/* The message that was kept, of any call; NULL when there is none. */
static grpc_byte_buffer *release(struct submit *submit)
{
    struct api *api = submit->call->api;
    grpc_byte_buffer *message = submit->held;
    const bool is_counted = !submit_is_unary(submit) || !link_is_alone(&submit->slowed);
    link_remove(&submit->slowed);
    submit->held = NULL;
    if (message == NULL || !is_counted) return message;
    CHECK(api->held_bytes >= grpc_byte_buffer_length(message));
    api->held_bytes -= grpc_byte_buffer_length(message);
    api->held_share.used[submit->call->namespace] -= grpc_byte_buffer_length(message);
    return message;
}

/* A stream's message over a rate limit waits for its time instead of ending the stream, if there is
 * room. So does any message that backpressure delays. True when it is kept. */
static bool slow_down(struct submit *submit,
                      const struct refusal *refusal,
                      grpc_byte_buffer *message)
{
    struct api *api = submit->call->api;
    const bool is_limited =
        refusal->verdict == VERDICT_ADMIT && refusal->retry_ms > 0 && !submit_is_unary(submit);
    if (!is_limited && refusal->verdict != VERDICT_DELAY) return false;
    if (!hold(submit, message)) return false;
    api->counters.slowed += is_limited;
    submit->resume_us = api->now_us + (uint64_t)refusal->retry_ms * 1000u;
    link_append(&api->slowed, &submit->slowed);
    return true;
}

static void take_of_stream(struct submit *submit, grpc_byte_buffer *message)
{
    struct refusal refusal;
    bool good = is_open(submit);
    /* The room that there was when it was asked for may have gone to others. */
    if (good && !intake_has_room(call_intake(submit->call))) {
        if (hold(submit, message))
            block(submit);
        else
            refuse_for_now(submit, message);
        return;
    }
    if (good) {
        good = submit_take_message(submit, &refusal, message);
        if (!good && slow_down(submit, &refusal, message)) return;
        if (!good) submit_refuse(submit, &refusal);
    }
    grpc_byte_buffer_destroy(message);
    if (good) read_on(submit);
}

static void on_stream_message(struct call *call, grpc_byte_buffer *message)
{
    struct submit *submit = call->state;
    call->api->now_us = clock_now_us();
    if (message != NULL) {
        take_of_stream(submit, message);
        return;
    }
    submit->closed = true;
    submit_answer_stream(submit);
}

static void on_end(struct call *call)
{
    struct submit *submit = call->state;
    unblock(submit);
    grpc_byte_buffer_destroy(release(submit));
    submit_unwait(submit);
    recover_leave(submit, false);
    if (!submit_is_unary(submit)) call->api->streams--;
    free(submit->hashes);
    free(submit);
}

static struct submit *submit_start(struct call *call, enum submit_kind kind)
{
    struct submit *submit = calloc(1, sizeof *submit);
    CHECK(submit != NULL);
    submit->call = call;
    submit->kind = kind;
    submit->level = call->api->options.level;
    link_init(&submit->blocked);
    link_init(&submit->slowed);
    link_init(&submit->waiter.link);
    link_init(&submit->waits);
    call->state = submit;
    call->end = on_end;
    if (!submit_is_unary(submit)) call->api->streams++;
    guard_submit(submit);
    call->received = submit_is_unary(submit) ? on_unary_message : on_stream_message;
    return submit;
}

static void start_unary(struct call *call)
{
    struct submit *submit = submit_start(call, SUBMIT_UNARY);
    if (is_open(submit)) call_receive(call);
}

/* It may wait long for `committed`: notice a client that gave up. */
static void start_watched(struct call *call, enum submit_kind kind)
{
    struct submit *submit = submit_start(call, kind);
    if (!is_open(submit)) return;
    call_watch(call);
    call_receive(call);
}

static void start_wait(struct call *call)
{
    start_watched(call, SUBMIT_WAIT);
}

static void start_many(struct call *call)
{
    start_watched(call, SUBMIT_MANY);
}

static void on_recover_message(struct call *call, grpc_byte_buffer *message)
{
    struct submit *submit = call->state;
    struct refusal refusal = {.code = GRPC_STATUS_INVALID_ARGUMENT,
                              .text = "the call carries no message"};
    const bool good = message != NULL && submit_read_id(submit, &refusal, message);

    grpc_byte_buffer_destroy(message);
    if (!good)
        submit_refuse(submit, &refusal);
    else if (call->api->stopping)
        submit_fail(submit, GRPC_STATUS_UNAVAILABLE, "the node is stopping");
    else
        recover_answer(submit);
}

/* It takes nothing in, so the node need not be ready. */
static void start_recover(struct call *call)
{
    (void)submit_start(call, SUBMIT_WAIT);
    call->received = on_recover_message;
    call_watch(call);
    call_receive(call);
}

static void start_stream(struct call *call)
{
    struct submit *submit = submit_start(call, SUBMIT_STREAM);
    if (!is_open(submit)) return;
    call_watch(call);
    read_on(submit);
}

static void start_batches(struct call *call)
{
    struct submit *submit = submit_start(call, SUBMIT_BATCHES);
    if (!is_open(submit)) return;
    call_watch(call);
    read_on(submit);
}

/* True if it resumed a call. */
static bool resume_namespace(struct api *api, namespace_t ns)
{
    struct link *passed = &api->blocked; /* up to here, all calls are of other namespaces */
    bool any = false;

    while (api->chains[ns].blocked_calls > 0 && intake_has_room(intake_of(api->intake, ns))) {
        struct submit *submit = LINK_ITEM(passed->next, struct submit, blocked);
        if (submit->call->namespace != ns) {
            passed = passed->next;
            continue;
        }
        any = true;
        unblock(submit);
        grpc_byte_buffer *message = release(submit);
        if (message == NULL)
            call_receive(submit->call);
        else if (submit_is_unary(submit))
            take_unary(submit, message);
        else
            take_of_stream(submit, message);
    }
    return any;
}

/* A message of one namespace can seal another's batch, and so make room there. */
void submit_resume(struct api *api)
{
    for (bool any = true; any && !link_is_alone(&api->blocked);) {
        any = false;
        for (namespace_t ns = api->served.first; ns <= api->served.last; ns++)
            any |= resume_namespace(api, ns);
    }
}

void submit_tick(struct api *api)
{
    struct link *link = api->slowed.next;
    while (link != &api->slowed) {
        struct submit *submit = LINK_ITEM(link, struct submit, slowed);
        link = link->next;
        if (submit->resume_us > api->now_us) continue;
        submit->call->received(submit->call, release(submit));
    }
}

uint64_t submit_deadline_us(const struct api *api)
{
    uint64_t deadline_us = UINT64_MAX;
    for (struct link *link = api->slowed.next; link != &api->slowed; link = link->next)
        deadline_us = u64_min(deadline_us, LINK_ITEM(link, struct submit, slowed)->resume_us);
    return deadline_us;
}

void submit_stop(struct api *api)
{
    while (!link_is_alone(&api->slowed)) {
        struct submit *submit = LINK_ITEM(api->slowed.next, struct submit, slowed);
        submit_fail(submit, GRPC_STATUS_UNAVAILABLE, "the node is stopping");
    }
    while (!link_is_alone(&api->blocked)) {
        struct submit *submit = LINK_ITEM(api->blocked.next, struct submit, blocked);
        submit_fail(submit, GRPC_STATUS_UNAVAILABLE, "the node is stopping");
    }
}

const struct method transactions_methods[] = {
    {"/narwhal.Transactions/SubmitTransaction", start_unary, TOKEN_SUBMIT},
    {"/narwhal.Transactions/SubmitTransactionStream", start_stream, TOKEN_SUBMIT},
    {"/dsn.Transactions/SubmitBatch", start_batches, TOKEN_SUBMIT},
    {"/dsn.Transactions/SubmitAndWait", start_wait, TOKEN_SUBMIT},
    {"/dsn.Transactions/SubmitManyAndWait", start_many, TOKEN_SUBMIT},
    {"/dsn.Transactions/Recover", start_recover, TOKEN_SUBMIT},
    {NULL, NULL, TOKEN_ADMIN},
};
