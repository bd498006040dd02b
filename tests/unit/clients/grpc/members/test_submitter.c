/* Goal: transactions that share a call end as they would alone, and none is ordered twice. Method: two gRPC servers in this
 * process. The test has the submitter's clock, so that it decides what is gathered. */
#include <event2/event.h>
#include <grpc/grpc.h>
#include <stdio.h>

#include "clients/grpc/members/members.h"
#include "clients/grpc/members/nearest.h"
#include "common/clock.h"
#include "tests/interop/memory_loop.h"
#include "tests/unit/proto/epoch_world.h"
#include "tests/unit/unit.h"

#define SERVERS 2u
#define SENT    6u

struct answer {
    bool has_come;
    enum submitted result;
    struct receipt receipt;
    char text[100];
};

static struct world {
    struct event_base *base;
    struct api *servers[SERVERS];
    struct memory_loop *loops[SERVERS];
    char urls[SERVERS][32];
    struct config_list list;
    struct members *members;
    struct answer answers[SENT];
} world;

static _Atomic uint32_t calls, calls_of_many;
static _Thread_local uint64_t stopped_us; /* 0: the clock runs */
static uint64_t instant_us;               /* of the last submissions */
static uint32_t probes, probes_ended;
static const void *distant; /* the user of the second server's probes */

/* NOLINTBEGIN(clang-diagnostic-reserved-identifier): the linker chooses these names. */
grpc_call *__real_client_make_call(struct client_channel *channel, const char *method, uint64_t ms);
grpc_call *__wrap_client_make_call(struct client_channel *channel, const char *method, uint64_t ms);
uint64_t __real_clock_now_us(void);
uint64_t __wrap_clock_now_us(void);
__typeof__(client_stream_open) __real_client_stream_open, __wrap_client_stream_open;
__typeof__(nearest_take) __real_nearest_take, __wrap_nearest_take;
/* NOLINTEND(clang-diagnostic-reserved-identifier) */

/* Without a deadline, so that a slow machine changes nothing. */
grpc_call *__wrap_client_make_call(struct client_channel *channel, const char *method, uint64_t ms)
{
    const bool is_many = strstr(method, "Many") != NULL;

    (void)ms;
    calls++;
    calls_of_many += is_many;
    return __real_client_make_call(channel, method, 0);
}

uint64_t __wrap_clock_now_us(void)
{
    return stopped_us != 0 ? stopped_us : __real_clock_now_us();
}

enum status __wrap_client_stream_open(struct client_stream **ret_stream,
                                      struct client_channel *channel,
                                      enum client_stream_kind kind,
                                      size_t window_bytes,
                                      uint32_t timeout_ms,
                                      void *user)
{
    if (probes++ == 1) distant = user;
    return __real_client_stream_open(ret_stream, channel, kind, window_bytes, timeout_ms, user);
}

void __wrap_nearest_take(const struct client_event *event)
{
    const uint64_t delay_us = event->user == distant ? 50000 : 0;

    probes_ended++;
    stopped_us += delay_us;
    __real_nearest_take(event);
    stopped_us -= delay_us;
}

static void on_done(void *context,
                    enum submitted result,
                    const struct receipt *receipt,
                    const char *text)
{
    struct answer *answer = context;

    assert_false(answer->has_come);
    *answer = (struct answer){.has_come = true, .result = result};
    if (receipt != NULL) answer->receipt = *receipt;
    (void)snprintf(answer->text, sizeof answer->text, "%s", text);
}

/* At one instant, so the first goes alone and the others together. Number `empty` is empty. */
static void submit_all(uint32_t empty)
{
    const bool stays_stopped = stopped_us != 0;

    stopped_us = instant_us += 1000000;
    for (uint8_t i = 0; i < SENT; i++) {
        world.answers[i].has_come = false;
        members_submit(world.members, &i, i == empty ? 0 : 1,
                       &(struct submission){on_done, &world.answers[i], .committed = true});
    }
    if (!stays_stopped) stopped_us = 0;
}

static void turn(void)
{
    for (uint32_t i = 0; i < SERVERS; i++)
        memory_loop_turn(world.loops[i], 0);
    event_base_loopexit(world.base, &(struct timeval){.tv_usec = 1000});
    event_base_dispatch(world.base);
}

static void await_answers(void)
{
    for (uint32_t i = 0; i < SENT; i++)
        while (!world.answers[i].has_come)
            turn();
}

static uint32_t taken_by(uint32_t server)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < world.loops[server]->batches_count; i++)
        count += world.loops[server]->batches[i].transactions;
    return count;
}

/* The receipt must have the transaction's hash and its place in the server's batch. */
static void expect_ordered(uint8_t number, uint32_t server)
{
    const struct receipt *receipt = &world.answers[number].receipt;
    const struct memory_batch *batch = &world.loops[server]->batches[receipt->index - 1];
    struct bytes transaction;
    struct digest hash;

    assert_int_equal(world.answers[number].result, SUBMITTED_OK);
    crypto_hash_one(&hash, &number, 1);
    assert_true(digest_equal(&receipt->hash, &hash));
    assert_true(digest_equal(&receipt->digest, &batch->digest));
    assert_int_equal(receipt->position, receipt->offset);
    struct reader reader = reader_make(batch->batch->data + BUFFER_BATCH, batch->batch->len);
    for (uint32_t i = 0; i <= receipt->offset; i++)
        assert_true(batch_next(&transaction, &reader));
    assert_int_equal(transaction.data[0], number);
}

static void each_transaction_of_a_call_gets_its_own_receipt(void **state)
{
    (void)state;
    submit_all(SENT);
    await_answers();
    for (uint8_t i = 0; i < SENT; i++)
        expect_ordered(i, 0);
    assert_int_equal(calls, 2);
    assert_int_equal(taken_by(0), SENT);
}

static void a_bad_transaction_does_not_harm_the_others(void **state)
{
    (void)state;
    submit_all(3);
    await_answers();
    for (uint8_t i = 0; i < SENT; i++)
        if (i != 3) expect_ordered(i, 0);
    assert_int_equal(world.answers[3].result, SUBMITTED_REFUSED);
    assert_string_equal(world.answers[3].text, "a transaction is empty");
    assert_int_equal(calls_of_many, 1);
    assert_int_equal(taken_by(0), SENT - 1);
}

static void what_no_member_took_goes_to_the_next(void **state)
{
    (void)state;
    api_set_ready(world.servers[0], false);
    submit_all(SENT);
    await_answers();
    for (uint8_t i = 0; i < SENT; i++)
        expect_ordered(i, 1);
    assert_int_equal(taken_by(0), 0);
    assert_int_equal(taken_by(1), SENT);
}

static void what_a_member_may_have_taken_is_not_sent_again(void **state)
{
    (void)state;
    world.loops[0]->level_max = API_LEVEL_ACCEPTED;
    submit_all(SENT);
    while (taken_by(0) < SENT)
        turn();
    memory_loop_fail(world.loops[0], "lost");
    await_answers();
    for (uint32_t i = 0; i < SENT; i++)
        assert_int_equal(world.answers[i].result, SUBMITTED_UNCERTAIN);
    assert_int_equal(calls, 2);
}

static void closing_tells_what_was_sent_from_what_was_not(void **state)
{
    (void)state;
    submit_all(SENT);
    members_close(world.members);
    world.members = NULL;
    for (uint32_t i = 0; i < SENT; i++)
        assert_int_equal(world.answers[i].result, i == 0 ? SUBMITTED_UNCERTAIN : SUBMITTED_DOWN);
}

/* Until no probe is open, after so many further rounds. Only then may the clock move. */
static void await_probes(uint32_t rounds)
{
    const uint32_t count = probes_ended + rounds * SERVERS;

    while (probes_ended < count || probes_ended < probes)
        turn();
}

/* How many of the next transactions go to the near server. */
static uint32_t submit_after_probes(void)
{
    const uint32_t before = taken_by(0);

    await_probes(1);
    submit_all(SENT);
    await_answers();
    return taken_by(0) - before;
}

/* A member that has lost its peers answers probes, and would keep every transaction until its timeout. */
static void a_near_member_that_failed_gets_one_call_before_all(void **state)
{
    (void)state;
    await_probes(1);
    world.loops[0]->level_max = API_LEVEL_ACCEPTED;
    submit_all(SENT);
    while (taken_by(0) < SENT)
        turn();
    memory_loop_fail(world.loops[0], "lost");
    await_answers();

    world.loops[0]->level_max = API_LEVEL_COMMITTED;
    await_probes(0);
    stopped_us = instant_us += 60000000;
    assert_int_equal(submit_after_probes(), 1);
    assert_int_equal(submit_after_probes(), SENT);
}

/* With a state, the submitter prefers the nearest server, and the clock stays stopped. */
static int set_up(void **state)
{
    struct api_options api = api_options_default();
    struct error_line error;

    stopped_us = *state != NULL ? ++instant_us : 0;
    world = (struct world){.base = event_base_new()};
    calls = calls_of_many = 0;
    api.export_address = api.transactions_address = "127.0.0.1:0";
    for (uint32_t i = 0; i < SERVERS; i++) {
        assert_int_equal(api_open(&world.servers[i], &api), OK);
        world.loops[i] = memory_loop_new(world.servers[i]);
        api_set_ready(world.servers[i], true);
        (void)snprintf(world.urls[i], sizeof world.urls[i], "http://127.0.0.1:%u",
                       api_transactions_port(world.servers[i]));
        world.list.items[world.list.count++] = world.urls[i];
    }
    const struct members_options options = {.primaries = &world.list,
                                            .workers = &world.list,
                                            .own = *state,
                                            .named_only = true,
                                            .committee = epoch_committee(0),
                                            .access = &(struct client_access){0}};
    return members_open(&world.members, world.base, &options, &error);
}

static int tear_down(void **state)
{
    (void)state;
    members_close(world.members);
    for (uint32_t i = 0; i < SERVERS; i++) {
        api_close(world.servers[i]);
        memory_loop_free(world.loops[i]);
    }
    event_base_free(world.base);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(each_transaction_of_a_call_gets_its_own_receipt),
        TEST(a_bad_transaction_does_not_harm_the_others),
        TEST(what_no_member_took_goes_to_the_next),
        TEST(what_a_member_may_have_taken_is_not_sent_again),
        TEST(closing_tells_what_was_sent_from_what_was_not),
        cmocka_unit_test_prestate_setup_teardown(a_near_member_that_failed_gets_one_call_before_all,
                                                 set_up, tear_down, &world.list),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
