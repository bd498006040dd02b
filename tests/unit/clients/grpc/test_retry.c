/* The retry rule, with scripted answers of two named servers. No connection is made. */
#include "clients/grpc/client.h"
#include "tests/unit/proto/epoch_world.h"
#include "tests/unit/unit.h"

static struct roster_options options;
static struct retry retry;

static int set_up(void **state)
{
    static char first[] = "http://127.0.0.1:1", second[] = "http://127.0.0.1:2";
    static const struct config_list urls = {.items = {first, second}, .count = 2};
    struct error_line error;

    (void)state;
    options = (struct roster_options){
        .port = ROSTER_TRANSACTIONS, .urls = &urls, .lineage = epoch_lineage(0)};
    retry = (struct retry){0};
    assert_int_equal(client_open(&options.client, 0), OK);
    return roster_open(&retry.roster, &options, &error);
}

static int tear_down(void **state)
{
    (void)state;
    roster_close(retry.roster);
    client_close(options.client);
    lineage_free(options.lineage);
    return 0;
}

static bool answer(struct client_event event)
{
    assert_non_null(retry_channel(&retry));
    return retry_judge(&retry, &event);
}

static bool first_answer(struct client_event event)
{
    retry = (struct retry){.roster = retry.roster, .place = 1};
    return answer(event);
}

static void only_a_certain_refusal_is_retried(void **state)
{
    (void)state;
    for (int code = 0; code < 20; code++) {
        const bool is_refusal = code == CLIENT_RESOURCE_EXHAUSTED || code == CLIENT_UNIMPLEMENTED ||
                                code == CLIENT_UNAUTHENTICATED ||
                                code == CLIENT_PERMISSION_DENIED || code == CLIENT_NOT_FOUND;
        assert_int_equal(first_answer((struct client_event){.code = code, .sent = true}),
                         is_refusal);
    }
    assert_true(first_answer((struct client_event){.code = CLIENT_UNAVAILABLE}));
    assert_true(first_answer(
        (struct client_event){.code = CLIENT_UNAVAILABLE, .sent = true, .text = ANSWER_NOT_READY}));
    assert_true(first_answer(
        (struct client_event){.code = CLIENT_UNAVAILABLE, .sent = true, .text = ANSWER_CLOSED}));
    assert_int_equal(RETRY_UNREACHABLE,
                     retry_classify(&(struct client_event){
                         .code = CLIENT_UNAVAILABLE, .sent = true, .text = ANSWER_REPLACED}));
}

static void busy_yields_only_to_a_final_answer_or_an_earlier_time(void **state)
{
    static const struct {
        struct client_event second;
        enum retry_outcome outcome;
        uint32_t retry_ms;
    } cases[] = {
        {{.code = CLIENT_UNAVAILABLE}, RETRY_BUSY, 50},
        {{.code = CLIENT_PERMISSION_DENIED}, RETRY_BUSY, 50},
        {{.code = CLIENT_RESOURCE_EXHAUSTED, .retry_ms = 60}, RETRY_BUSY, 50},
        {{.code = CLIENT_RESOURCE_EXHAUSTED, .retry_ms = 40}, RETRY_BUSY, 40},
        {{.code = CLIENT_UNAVAILABLE, .sent = true}, RETRY_UNCERTAIN, 0},
        {{.code = CLIENT_ALREADY_EXISTS}, RETRY_REJECTED, 0},
        {{.code = CLIENT_OK}, RETRY_ACCEPTED, 0},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_true(
            first_answer((struct client_event){.code = CLIENT_RESOURCE_EXHAUSTED, .retry_ms = 50}));
        assert_false(answer(cases[i].second));
        assert_int_equal(retry.place, 0);
        assert_int_equal(retry.outcome, cases[i].outcome);
        assert_int_equal(retry.retry_ms, cases[i].retry_ms);
        assert_string_equal(retry.url, options.urls->items[cases[i].retry_ms == 50]);
    }
}

static void a_denial_counts_only_from_a_named_server(void **state)
{
    const struct client_event denial = {.code = CLIENT_UNAUTHENTICATED};

    (void)state;
    assert_int_equal(lineage_add(options.lineage, epoch_handover(0)), OK);
    assert_true(first_answer(denial));
    assert_int_equal(retry.outcome, RETRY_DENIED);
    assert_true(answer(denial));
    assert_int_equal(retry.outcome, RETRY_UNREACHABLE);
}

static void a_server_that_is_down_does_not_hide_an_unknown_namespace(void **state)
{
    (void)state;
    assert_true(first_answer((struct client_event){.code = CLIENT_NOT_FOUND, .sent = true}));
    assert_false(answer((struct client_event){.code = CLIENT_UNAVAILABLE}));
    assert_int_equal(retry.outcome, RETRY_DENIED);
    assert_int_equal(retry.code, CLIENT_NOT_FOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_server_that_is_down_does_not_hide_an_unknown_namespace,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(only_a_certain_refusal_is_retried, set_up, tear_down),
        cmocka_unit_test_setup_teardown(busy_yields_only_to_a_final_answer_or_an_earlier_time,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_denial_counts_only_from_a_named_server, set_up,
                                        tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
