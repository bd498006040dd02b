/* Goal: an overloaded sequencer answers with the refusal that clients retry, and forwards nothing that it refuses. Method: the
 * queue with a given clock, and the whole API with a consensus that holds the event loop for each submission. */
#include "tests/unit/unit.h"

#include <arpa/inet.h>
#include <event2/event.h>
#include <stdio.h>
#include <unistd.h>

#include "common/log.h"
#include "sequencer/api/internal.h"

#define REQUESTS 240u
#define NEWCOMER 3u /* a client that has none of the first open checks */

/* ---- the queue ------------------------------------------------------------------------------- */

static struct overload_view view;
static struct queued requests[REQUESTS];
static uint32_t added;
static uint32_t verdicts[VERDICT_OVERLOAD + 1];

static struct overload_view give_view(void *context, uint32_t client)
{
    struct overload_view seen = view;

    (void)context;
    seen.other_clients = client == NEWCOMER;
    seen.other_checks = client == NEWCOMER ? OVERLOAD_BURST : 0;
    return seen;
}

static void on_end(struct queued *queued, const struct verdict *verdict)
{
    (void)queued;
    verdicts[verdict->reason]++;
    view.open_checks += verdict->reason == VERDICT_ADMIT;
}

/* Returns how many were left. */
static uint32_t close_queue(struct submit_queue *queue)
{
    uint32_t left = 0;

    while (submit_queue_take(queue) != NULL)
        left++;
    submit_queue_close(queue);
    return left;
}

static struct submit_queue *open_queue(struct event_base *base)
{
    view = (struct overload_view){.now_us = 1, .open_checks = OVERLOAD_BURST};
    added = 0;
    memset(verdicts, 0, sizeof verdicts);
    return submit_queue_open(
        &(struct submit_queue_options){.base = base, .view = give_view, .end = on_end});
}

static void add(struct submit_queue *queue, uint32_t client, uint32_t count)
{
    while (count-- > 0) {
        requests[added] = (struct queued){.client = client, .arrived_us = view.now_us};
        submit_queue_add(queue, &requests[added++]);
    }
}

static void end_check(struct event_base *base, uint64_t after_us)
{
    view.now_us += after_us;
    view.open_checks--;
    while (view.open_checks < OVERLOAD_BURST)
        assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
}

static void only_the_client_with_a_standing_backlog_is_refused(void **state)
{
    struct event_base *base = event_base_new();
    struct submit_queue *queue = open_queue(base);

    (void)state;
    add(queue, 1, 100);
    end_check(base, OVERLOAD_LATE_US + 1);
    end_check(base, OVERLOAD_INTERVAL_US - 1);
    add(queue, 1, 1);
    assert_int_equal(verdicts[VERDICT_OVERLOAD], 0);
    end_check(base, 1);
    for (uint32_t i = 0; i < 100; i++)
        assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
    assert_int_equal(verdicts[VERDICT_OVERLOAD], 97);

    add(queue, 2, 3);
    view.now_us += OVERLOAD_LATE_US + 1;
    add(queue, 2, 1);
    assert_int_equal(verdicts[VERDICT_OVERLOAD], 97);
    add(queue, 1, 1);
    assert_int_equal(verdicts[VERDICT_OVERLOAD], 98); /* although the loop has not run */

    while (submit_queue_count(queue) > 0)
        end_check(base, 0);
    assert_int_equal(verdicts[VERDICT_OVERLOAD], 98);
    assert_int_equal(verdicts[VERDICT_ADMIT], 3 + 4 + 1);
    add(queue, 1, 1);
    assert_int_equal(close_queue(queue), 1);
    event_base_free(base);
}

static void a_client_gets_its_share_although_another_has_all_places(void **state)
{
    struct event_base *base = event_base_new();
    struct submit_queue *queue = open_queue(base);

    (void)state;
    add(queue, 1, 10);
    add(queue, NEWCOMER, OVERLOAD_BURST);
    for (uint32_t i = 0; i < OVERLOAD_BURST; i++)
        assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
    assert_int_equal(verdicts[VERDICT_ADMIT], OVERLOAD_BURST / 2);
    (void)close_queue(queue);
    event_base_free(base);
}

static void late_execution_holds_the_queue_and_refuses(void **state)
{
    struct event_base *base = event_base_new();
    struct submit_queue *queue = open_queue(base);

    (void)state;
    view.open_checks = 0;
    view.admitted = view.in_flight = 1000;
    for (uint32_t i = 0; i < 2; i++) {
        view.now_us += OVERLOAD_INTERVAL_US;
        view.next_wait_us += OVERLOAD_INTERVAL_US;
        view.executed++;
        submit_queue_note_execution(queue);
    }
    add(queue, 1, 1);
    assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
    assert_int_equal(submit_queue_count(queue), 1);
    view.now_us += OVERLOAD_INTERVAL_US + 1;
    assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
    assert_int_equal(verdicts[VERDICT_OVERLOAD], 1); /* although its client sent nothing more */
    add(queue, 1, 1);
    view.next_wait_us = 0;
    assert_int_equal(event_base_loop(base, EVLOOP_ONCE), 0);
    assert_int_equal(verdicts[VERDICT_ADMIT], 1);
    (void)close_queue(queue);
    event_base_free(base);
}

/* ---- the API --------------------------------------------------------------------------------- */

static uint32_t forwarded;

/* The first 40 take two intervals or more, on any machine. */
static void submit(struct consensus *consensus,
                   const uint8_t *transaction,
                   size_t len,
                   const struct submission *submission)
{
    (void)consensus;
    (void)transaction;
    (void)len;
    if (forwarded < 40) (void)usleep(OVERLOAD_INTERVAL_US / 20);
    forwarded++;
    submission->done(submission->context, SUBMITTED_OK, &(struct receipt){.index = 1}, "");
}

static bool is_up(const struct consensus *consensus)
{
    (void)consensus;
    return true;
}

/* Without a body it is a GET. */
static int ask(const struct http_api *api, const char *path, const char *body)
{
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons(http_api_port(api)),
                                        .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int fd = socket(AF_INET, SOCK_STREAM, 0);

    assert_int_equal(connect(fd, (const struct sockaddr *)&address, sizeof address), 0);
    assert_true(dprintf(fd,
                        "%s %s HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
                        "Content-Length: %zu\r\n\r\n%s",
                        body[0] == '\0' ? "GET" : "POST", path, strlen(body), body) > 0);
    return fd;
}

/* Valid until the next call. Without `base` no handler runs meanwhile. */
static const char *answer(struct event_base *base, int fd)
{
    static char text[65536];
    size_t len = 0;

    for (ssize_t got; (got = recv(fd, text + len, sizeof text - 1 - len, MSG_DONTWAIT)) != 0;) {
        if (got > 0)
            len += (size_t)got;
        else if (base == NULL || event_base_loop(base, EVLOOP_NONBLOCK) >= 0)
            (void)usleep(1000);
    }
    (void)close(fd);
    text[len] = '\0';
    return text;
}

static void expect_text(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) fail_msg("expected %s in %s", part, text);
}

#define RPC(method) "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"" method "\",\"params\":[\"00\"]}"

static void overflow(struct http_api *api)
{
    static const char *const forms[][2] = {
        {"/v1/transactions", "x"},
        {"/broadcast", "{\"data\":\"00\"}"},
        {"/", "[" RPC("sequencer_append") "," RPC("sequencer_info") "]"}};
    uint32_t refused[3] = {0};
    int fds[REQUESTS];
    char metric[64];

    for (uint32_t i = 0; i < REQUESTS; i++)
        fds[i] = ask(api, forms[i % 3][0], forms[i % 3][1]);
    expect_text(answer(NULL, ask(api, "/nothing", "")), " 404 "); /* all have arrived */
    for (uint32_t i = 0; i < REQUESTS; i++) {
        const char *text = answer(api->base, fds[i]);
        const bool is_refused = strstr(text, OVERLOAD_TEXT) != NULL;

        refused[i % 3] += is_refused;
        expect_text(text, is_refused && i % 3 != 2 ? " 429 " : " 200 ");
        if (i % 3 == 2) expect_text(text, "\"chain_id\"");
        if (!is_refused) continue;
        expect_text(text, "\"retry_after_ms\":1000");
        expect_text(text, i % 3 == 2 ? "\"code\":-32002" : "\"code\":\"busy\"");
        if (i % 3 != 2) expect_text(text, "Retry-After: 1\r\n");
    }
    assert_true(refused[0] > 0 && refused[1] > 0 && refused[2] > 0);
    assert_int_equal(refused[0] + refused[1] + refused[2] + forwarded, REQUESTS);
    assert_true(forwarded >= OVERLOAD_BURST);
    (void)snprintf(metric, sizeof metric, "\ndsn_sequencer_overload_refusals_total %u\n",
                   REQUESTS - forwarded);
    expect_text(answer(api->base, ask(api, "/metrics", "")), metric);
    expect_text(answer(api->base, ask(api, "/v1/transactions", "x")), " 200 ");
}

static void every_route_refuses_as_busy_and_forwards_nothing_then(void **state)
{
    static const struct consensus_ops ops = {.submit = submit, .is_up = is_up};
    static const struct committee committee = {.count = 1};
    struct consensus consensus = {&ops};
    const struct sequencer_options options = {.committee = &committee,
                                              .consensus = &consensus,
                                              .rollup_node = {.host = "127.0.0.1", .port = 0},
                                              .batching_keys = 1,
                                              .sequencers = 1};
    struct event_base *base = event_base_new();
    struct sequencer *sequencer = sequencer_open(base, &options);
    struct server_access access;
    struct error_line error;
    struct http_api *api;

    (void)state;
    assert_int_equal(server_access_open(&access, &(struct access_files){.token_file = ""},
                                        &(struct rates){0, 0}, &error),
                     OK);
    assert_int_equal(http_api_open(&api, base, &(struct address){"127.0.0.1", 0}, sequencer,
                                   &access, (struct http_api_options){0}, &error),
                     OK);
    overflow(api);
    http_api_close(api);
    sequencer_close(sequencer);
    server_access_close(&access);
    event_base_free(base);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_client_with_a_standing_backlog_is_refused),
        cmocka_unit_test(a_client_gets_its_share_although_another_has_all_places),
        cmocka_unit_test(late_execution_holds_the_queue_and_refuses),
        cmocka_unit_test(every_route_refuses_as_busy_and_forwards_nothing_then),
    };

    log_set_level(LOG_LEVEL_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
