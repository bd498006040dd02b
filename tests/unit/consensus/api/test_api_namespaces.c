/* Goal: a call reaches its own namespace or is refused by name, and no namespace uses up the others' limits. Method: a real
 * server and client on loopback. The test plays the loop wherever indexes are tagged. */
#include "tests/unit/consensus/api/api_world.h"

#include <poll.h>
#include <stdio.h>

#include "clients/grpc/internal.h"
#include "common/wrapped/wrapped.h"
#include "consensus/api/epoch_ends.h"

/* The same server with another client. */
static struct world join(const struct world *server, namespace_t ns)
{
    struct world world = *server;
    char url[64];

    assert_int_equal(client_open(&world.client, 4096), OK);
    client_set_namespace(world.client, ns);
    (void)snprintf(url, sizeof url, "http://127.0.0.1:%u", world.transactions_port);
    assert_int_equal(client_channel_open(&world.transactions, world.client, url), OK);
    (void)snprintf(url, sizeof url, "http://127.0.0.1:%u", world.export_port);
    assert_int_equal(client_channel_open(&world.exports, world.client, url), OK);
    return world;
}

static void leave(struct world *world)
{
    client_channel_close(world->transactions);
    client_channel_close(world->exports);
    client_close(world->client);
}

static struct world open_server(void)
{
    struct world world = open_world(NULL);

    api_set_namespaces(world.api, 0, 3);
    api_set_serving(world.api, true);
    return world;
}

static struct api_request *next_request(struct world *world)
{
    for (;;) {
        api_drain_fd(world->api);
        struct api_request *request = api_take(world->api);
        if (request != NULL) return request;
        assert_int_equal(
            poll(&(struct pollfd){.fd = api_fd(world->api), .events = POLLIN}, 1, PATIENCE_MS), 1);
    }
}

static void follow(struct world *world, uint64_t from_id)
{
    struct client_export *export;

    assert_int_equal(
        client_export_open(&export, world->client, &world->exports, 1, from_id, false, NULL), OK);
}

/* Passes over reconnections. */
static struct client_event await(struct world *world, enum client_event_kind kind)
{
    for (;;) {
        struct client_event *event = next_event(world);
        const struct client_event copy = *event;

        client_event_free(world->client, event);
        if (copy.kind == kind) return copy;
        assert_true(copy.kind == CLIENT_EVENT_EXPORT_UP || copy.kind == CLIENT_EVENT_EXPORT_DOWN);
    }
}

static void answer_want(struct world *world, uint64_t index)
{
    struct buffer *item = buffer_new(16);
    struct writer writer = writer_make(item->data, 16);

    pb_write_uint(&writer, 1, tagged_number(index));
    item->len = writer.len;
    api_post_item(world->api, index, false, item);
    buffer_unref(item);
}

static void a_receipt_has_the_namespace_and_the_plain_index(void **state)
{
    struct world server = open_server(), two = join(&server, 2);

    (void)state;
    submit(&two, CLIENT_LEVEL_COMMITTED, "x");
    struct api_request *request = next_request(&server);
    assert_int_equal(request->buffer->len, 8);
    assert_memory_equal(request->buffer->data + request->buffer->begin, "\n\1xm\2\0\0\0", 8);
    api_post_committed(server.api, request->ticket, &(struct digest){{1}}, tagged(2, 7), 0);
    api_request_free(request);
    const struct client_event event = await(&two, CLIENT_EVENT_SUBMITTED);
    assert_int_equal(event.code, CLIENT_OK);
    assert_int_equal(event.receipt.namespace, 2);
    assert_int_equal(event.receipt.index, 7);
    leave(&two);
    close_world(&server);
}

static void an_export_gets_only_its_own_chain(void **state)
{
    struct world server = open_server(), two = join(&server, 2);

    (void)state;
    api_post_tip(server.api, tagged(1, 40), tagged(1, 50), tagged(1, 50));
    api_post_tip(server.api, tagged(2, 1), tagged(2, 6), tagged(2, 4));
    follow(&two, 5);
    struct api_request *request = next_request(&server);
    assert_int_equal(request->index, tagged(2, 6));
    api_request_free(request);
    assert_int_equal(await(&two, CLIENT_EVENT_EXPORT_UP).tip.certified, 4);
    answer_want(&server, tagged(1, 6));
    api_post_gone(server.api, tagged(2, 6), false, tagged(2, 9));
    assert_int_equal(await(&two, CLIENT_EVENT_EXPORT_DONE).oldest_id, 9);

    api_post_tip(server.api, tagged(2, 9), tagged(2, 9), tagged(2, 9));
    follow(&two, 8);
    api_request_free(next_request(&server));
    answer_want(&server, tagged(2, 9));
    assert_int_equal(await(&two, CLIENT_EVENT_SUBDAG).id, 9);
    api_post_last(server.api, tagged(2, 9));
    assert_int_equal(await(&two, CLIENT_EVENT_EXPORT_DOWN).code, CLIENT_UNAVAILABLE);
    leave(&two);
    close_world(&server);
}

static void an_unknown_namespace_is_refused_by_name(void **state)
{
    struct world server = open_server(), four = join(&server, 4);

    (void)state;
    submit(&four, CLIENT_LEVEL_PLAIN, "x");
    expect_text(&four, CLIENT_EVENT_SUBMITTED, CLIENT_NOT_FOUND, "unknown namespace 4");
    follow(&four, 0);
    assert_non_null(strstr(await(&four, CLIENT_EVENT_EXPORT_DONE).text, "unknown namespace 4"));

    /* A server that only lags does not end the export. */
    follow(&four, 0);
    struct client_event *refusal = expect(&four, CLIENT_EVENT_EXPORT_DOWN, CLIENT_NOT_FOUND);
    api_set_namespaces(server.api, 0, 4);
    client_event_free(four.client, refusal);
    (void)await(&four, CLIENT_EVENT_EXPORT_UP);
    leave(&four);
    close_world(&server);
}

static void a_server_that_ignores_the_namespace_is_detected(void **state)
{
    struct world server = open_world(NULL), one = join(&server, 1);

    (void)state;
    one.client->namespace_text[0] = '-';
    submit(&one, CLIENT_LEVEL_PLAIN, "x");
    expect_text(&one, CLIENT_EVENT_SUBMITTED, CLIENT_INVALID_ARGUMENT, METADATA_NAMESPACE);
    one.client->namespace_text[0] = '0'; /* the server answers as one of an earlier release */
    submit(&one, CLIENT_LEVEL_COMMITTED, "x");
    expect_text(&one, CLIENT_EVENT_SUBMITTED, CLIENT_FAILED_PRECONDITION, "ignores namespace 1");
    follow(&one, 0);
    assert_non_null(strstr(await(&one, CLIENT_EVENT_EXPORT_DONE).text, "ignored namespace 1"));
    leave(&one);
    close_world(&server);
}

static void a_stalled_rollup_refuses_only_its_own_submissions(void **state)
{
    const struct pressure_view stalled = {
        .limit_bytes = 456498, .level_bytes = 32607, .level_us = 6000000, .backlog_bytes = 999999};
    struct world server = open_server(), one = join(&server, 1);

    (void)state;
    api_set_pressure(server.api, &stalled, 4, 0, 1);
    submit(&server, CLIENT_LEVEL_COMMITTED, "x");
    expect_and_free(&server, CLIENT_EVENT_SUBMITTED, CLIENT_OK);
    submit(&one, CLIENT_LEVEL_COMMITTED, "x");
    expect_text(&one, CLIENT_EVENT_SUBMITTED, CLIENT_RESOURCE_EXHAUSTED, "rollup backlog");
    leave(&one);
    close_world(&server);
}

static void submit_list(struct world *world, enum client_level level, uint32_t count, int code)
{
    static uint8_t memory[TRANSACTION_BYTES_MAX];
    struct writer writer = writer_make(memory, sizeof memory);

    writer_copy(&writer, WRAPPED_LIST_PREFIX, WRAPPED_LIST_PREFIX_BYTES);
    for (uint32_t i = 0; i < count; i++)
        writer_u16(&writer, 0);
    assert_int_equal(
        client_submit(world->transactions, level, memory, writer.len, PATIENCE_MS, NULL), OK);
    expect_and_free(world, CLIENT_EVENT_SUBMITTED, code);
}

/* A list without messages is malformed. The two levels take different ways through the server. */
static void a_wrapper_refuses_only_the_lists_that_it_would_drop(void **state)
{
    static const enum client_level levels[] = {CLIENT_LEVEL_PLAIN, CLIENT_LEVEL_COMMITTED};
    struct world server = open_server(), one = join(&server, 1);

    (void)state;
    for (size_t i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        for (uint32_t version = 0; version <= 3; version++) {
            api_set_wrapper(server.api, version, 1);
            submit_list(&server, levels[i], 0, CLIENT_OK);
            submit_list(&one, levels[i], 0, version >= 2 ? CLIENT_INVALID_ARGUMENT : CLIENT_OK);
            submit_list(&one, levels[i], 256, CLIENT_OK);
            submit_list(&one, levels[i], 1201, version == 2 ? CLIENT_INVALID_ARGUMENT : CLIENT_OK);
        }
    }
    leave(&one);
    close_world(&server);
}

static void submit_long(struct world *world, uint8_t filler, size_t len, int code)
{
    static uint8_t memory[TRANSACTION_BYTES_MAX];

    memset(memory, filler, len);
    assert_int_equal(
        client_submit(world->transactions, CLIENT_LEVEL_COMMITTED, memory, len, PATIENCE_MS, NULL),
        OK);
    expect_and_free(world, CLIENT_EVENT_SUBMITTED, code);
}

/* Bytes of 1 make a list without the prefix, whose messages have 0x0101 bytes. */
static void namespace_0_takes_a_long_transaction_that_is_no_list(void **state)
{
    struct world server = open_server(), one = join(&server, 1);

    (void)state;
    api_set_wrapper(server.api, 2, 0);
    api_set_wrapper(server.api, 2, 1);
    submit_long(&server, 'x', 5000, CLIENT_OK);
    submit_long(&one, 'x', 5000, CLIENT_INVALID_ARGUMENT);
    submit_long(&server, 1, 257 * (2 + 0x0101), CLIENT_INVALID_ARGUMENT);
    submit_list(&server, CLIENT_LEVEL_COMMITTED, 0, CLIENT_INVALID_ARGUMENT);
    leave(&one);
    close_world(&server);
}

static void one_namespace_cannot_take_all_calls_or_streams(void **state)
{
    struct world server = open_server(), one = join(&server, 1);

    (void)state;
    server.loop->level_max = API_LEVEL_ACCEPTED;
    for (uint32_t i = 0; i < API_CALLS_MAX; i++)
        submit(&server, CLIENT_LEVEL_COMMITTED, "x");
    for (uint32_t i = 0; i < API_CALLS_MAX * 3 / 8; i++)
        expect_and_free(&server, CLIENT_EVENT_SUBMITTED, CLIENT_RESOURCE_EXHAUSTED);
    submit(&one, CLIENT_LEVEL_ACCEPTED, "x");
    expect_and_free(&one, CLIENT_EVENT_SUBMITTED, CLIENT_OK);

    for (uint32_t i = 0; i < API_EXPORTS_MAX * 5 / 8 + 1; i++)
        follow(&one, 0);
    assert_int_equal(await(&one, CLIENT_EVENT_EXPORT_DOWN).code, CLIENT_RESOURCE_EXHAUSTED);
    leave(&one);
    close_world(&server);
}

static void a_stream_gets_its_own_handovers_once_its_namespace_exists(void **state)
{
    static struct handover of_zero[3], own[3];
    struct epoch_ends ends = {0};

    (void)state;
    for (uint64_t epoch = 0; epoch < 3; epoch++) {
        of_zero[epoch].last = (struct preblock){.epoch = epoch, .index = 100 + epoch};
        own[epoch].last = (struct preblock){.epoch = epoch, .index = 5 * epoch, .namespace = 1};
        epoch_ends_add(&ends, &of_zero[epoch]);
        if (epoch == 1) epoch_ends_add(&ends, &own[epoch]);
    }
    assert_null(epoch_ends_due(&ends, 0, 0, 99));
    assert_ptr_equal(epoch_ends_due(&ends, 1, 0, 1), &of_zero[0]);
    assert_null(epoch_ends_due(&ends, 1, 1, 4));
    assert_ptr_equal(epoch_ends_due(&ends, 1, 1, 5), &own[1]);
    assert_null(epoch_ends_due(&ends, 1, 2, 9));
    epoch_ends_add(&ends, &own[2]);
    assert_ptr_equal(epoch_ends_due(&ends, 1, 2, 10), &own[2]);
    epoch_ends_close(&ends);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_receipt_has_the_namespace_and_the_plain_index),
        cmocka_unit_test(an_export_gets_only_its_own_chain),
        cmocka_unit_test(an_unknown_namespace_is_refused_by_name),
        cmocka_unit_test(a_server_that_ignores_the_namespace_is_detected),
        cmocka_unit_test(a_stalled_rollup_refuses_only_its_own_submissions),
        cmocka_unit_test(a_wrapper_refuses_only_the_lists_that_it_would_drop),
        cmocka_unit_test(namespace_0_takes_a_long_transaction_that_is_no_list),
        cmocka_unit_test(one_namespace_cannot_take_all_calls_or_streams),
        cmocka_unit_test(a_stream_gets_its_own_handovers_once_its_namespace_exists),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
