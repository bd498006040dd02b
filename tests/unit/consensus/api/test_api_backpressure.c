/* Goal: the gRPC server delays and refuses as the backpressure policy says. Method: views of the test's own. */
#include "tests/unit/consensus/api/api_world.h"

static const struct pressure_view empty = {.limit_bytes = 456498,
                                           .level_bytes = 32607,
                                           .level_us = 6000000};

static void submit_bytes(struct world *world, size_t len)
{
    static const uint8_t zeros[TRANSACTION_BYTES_MAX + 1];

    assert_int_equal(
        client_submit(world->transactions, CLIENT_LEVEL_COMMITTED, zeros, len, PATIENCE_MS, NULL),
        OK);
}

/* A slow machine may miss every turn within the longest delay. The client then tries again. */
static int submit_until_judged(struct world *world, size_t len)
{
    int code = CLIENT_RESOURCE_EXHAUSTED;

    for (int tries = 0; tries < 10 && code == CLIENT_RESOURCE_EXHAUSTED; tries++) {
        submit_bytes(world, len);
        struct client_event *event = next_event(world);
        code = event->code;
        client_event_free(world->client, event);
    }
    return code;
}

static void a_large_transaction_waits_for_the_turn(void **state)
{
    struct world world = open_world(NULL);

    (void)state;
    for (uint32_t self = 0; self < 3; self++) {
        api_set_pressure(world.api, &empty, 4, self, 0);
        assert_int_equal(submit_until_judged(&world, TRANSACTION_BYTES_MAX), CLIENT_OK);
    }
    assert_int_equal(submit_until_judged(&world, TRANSACTION_BYTES_MAX + 1),
                     CLIENT_INVALID_ARGUMENT);
    close_world(&world);
}

static void a_refusal_has_a_reason_and_a_retry_time(void **state)
{
    struct world world = open_world(NULL);
    struct pressure_view view = empty;

    (void)state;
    view.backlog_bytes = view.limit_bytes + 2 * view.level_bytes;
    api_set_pressure(world.api, &view, 4, 0, 0);
    submit_bytes(&world, 144);
    struct client_event *event = expect(&world, CLIENT_EVENT_SUBMITTED, CLIENT_RESOURCE_EXHAUSTED);
    assert_int_equal(event->retry_ms, 18000);
    assert_non_null(strstr(event->text, "rollup backlog: "));
    client_event_free(world.client, event);
    assert_int_equal(api_counters_of(&world).transactions, 0);
    close_world(&world);
}

static bool is_throttled(const struct api_counters *counters)
{
    return counters->throttle_rate > 0;
}

static bool is_not_throttled(const struct api_counters *counters)
{
    return !is_throttled(counters);
}

static bool has_ordered_one(const struct api_counters *counters)
{
    return counters->transactions == 1 && counters->tickets == 0;
}

/* The first message overdraws the rate by the longest debt. */
static void the_throttle_ends_a_stream_and_spares_a_small_call(void **state)
{
    static const uint8_t zeros[10000];
    struct world world = open_world(NULL);
    struct api_pace pace = {.header_bytes = HEADER_PAYLOAD_BYTES_MAX, .throttle_rate = 1};
    struct client_stream *stream;

    (void)state;
    api_set_pace(world.api, pace);
    run_until(&world, is_throttled);
    assert_int_equal(client_stream_open(&stream, world.transactions, CLIENT_STREAM_SINGLE, 1u << 20,
                                        PATIENCE_MS, NULL),
                     OK);
    for (int i = 0; i < 2; i++)
        assert_int_equal(client_stream_send(stream, zeros, sizeof zeros), OK);
    struct client_event *event =
        expect(&world, CLIENT_EVENT_STREAM_DONE, CLIENT_RESOURCE_EXHAUSTED);
    assert_string_equal(event->text, "overload: the links between the members carry no more; the "
                                     "stream's first 1 transactions were taken");
    assert_in_range(event->retry_ms, 1, 10000);
    client_event_free(world.client, event);
    run_until(&world, has_ordered_one);
    assert_int_equal(submit_until_judged(&world, 100), CLIENT_OK);

    pace.throttle_rate = 0;
    api_set_pace(world.api, pace);
    run_until(&world, is_not_throttled);
    assert_int_equal(submit_until_judged(&world, sizeof zeros), CLIENT_OK);
    close_world(&world);
}

static void a_message_that_never_fits_the_quota_has_no_retry_time(void **state)
{
    static const uint8_t zeros[QUOTA_BURST_BYTES_MIN / 2];
    struct world world = open_world(NULL);
    struct quota_view view = {.daily_bytes = QUOTA_BYTES_MIN, .burst_bytes = QUOTA_BURST_BYTES_MIN};

    (void)state;
    for (view.state = QUOTA_OPEN; view.state <= QUOTA_FULL; view.state++) {
        struct client_stream *stream;

        api_set_quota(world.api, &view, 0);
        (void)api_counters_of(&world);
        assert_int_equal(client_stream_open(&stream, world.transactions, CLIENT_STREAM_BATCHED,
                                            QUOTA_BURST_BYTES_MIN, PATIENCE_MS, NULL),
                         OK);
        assert_int_equal(client_stream_send(stream, zeros, sizeof zeros), OK);
        struct client_event *event =
            expect(&world, CLIENT_EVENT_STREAM_DONE, CLIENT_INVALID_ARGUMENT);
        assert_int_equal(event->retry_ms, 0);
        assert_string_equal(event->text, "quota: send at most 327584 bytes in one message; the "
                                         "stream's first 0 transactions were taken");
        client_event_free(world.client, event);
    }
    close_world(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_large_transaction_waits_for_the_turn),
        cmocka_unit_test(a_refusal_has_a_reason_and_a_retry_time),
        cmocka_unit_test(the_throttle_ends_a_stream_and_spares_a_small_call),
        cmocka_unit_test(a_message_that_never_fits_the_quota_has_no_retry_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
