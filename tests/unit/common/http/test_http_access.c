/* Goal: a guarded HTTP server answers 401, 403 and 429 with the header that goes with them; with TLS it speaks nothing
 * else, and a client tells a wrong certificate from an unreachable server. Method: a real server, our own client. */
#include <event2/event.h>
#include <gnutls/gnutls.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/http/http.h"
#include "tests/unit/common/access/pki.h"
#include "tests/unit/loopback.h"
#include "tests/unit/unit.h"

#define READER "reader-token-0123456789"
#define WRITER "writer-token-0123456789"

static struct pki_folder pki;
static struct http_server *server;
static struct access_guard *guard;

static void handle(void *context, struct http_request *request)
{
    const struct bytes body = request->body;

    (void)context;
    http_reply_json(
        request, 200,
        json_pack("{s:s%}", "body", body.len == 0 ? "" : (const char *)body.data, body.len));
}

static void get_client(void *context, struct http_request *request)
{
    char *client = http_client(request);

    (void)context;
    http_reply(request, 200, "text/plain", client);
    free(client);
}

static const struct http_route routes[] = {
    {"GET", "/client", get_client, 0, ""},
    {"GET", "/healthz", handle, 0, ""},
    {"GET", "/status", handle, 0, ""},
    {"POST", "/submit", handle, 400000, ""},
};

static enum token_right right_of(const char *method, const char *path)
{
    if (strcmp(path, "/healthz") == 0) return TOKEN_OPEN;
    return strcmp(method, "POST") == 0 ? TOKEN_SUBMIT : TOKEN_READ;
}

static void open_server(struct tls_holder *tls, const struct rates *rates, const char *tokens)
{
    const struct address address = {"127.0.0.1", 0};
    const struct bytes text = {(const uint8_t *)tokens, strlen(tokens)};
    struct token_table *table = NULL;
    struct error_line error;

    guard = access_guard_new(rates);
    if (text.len > 0) assert_int_equal(token_table_parse(&table, "t", text, &error), OK);
    access_guard_set_tokens(guard, table);
    const struct http_server_options options = {
        .routes = routes,
        .routes_count = sizeof routes / sizeof routes[0],
        .tls = tls,
        .guard = guard,
        .right_of = right_of,
    };
    assert_int_equal(http_server_open(&server, &address, &options, &error), OK);
}

static void close_server(void)
{
    http_server_close(server);
    access_guard_free(guard);
}

/* ---- raw requests: what comes back until the server closes ----------------------------------- */

static char reply[4096];

/* Sends a request whose connection ends with the reply; its status code. */
static int ask(const char *head, const char *body)
{
    const int fd = loopback_connect(http_server_port(server));
    size_t len = 0;
    ssize_t got;

    dprintf(fd, "%s\r\nHost: localhost\r\nConnection: close\r\n\r\n%s", head, body);
    while ((got = recv(fd, reply + len, sizeof reply - 1 - len, 0)) > 0)
        len += (size_t)got;
    reply[len] = '\0';
    (void)close(fd);
    return strncmp(reply, "HTTP/1.1 ", 9) == 0 ? atoi(reply + 9) : 0;
}

static void a_guard_asks_for_the_right_token(void **state)
{
    (void)state;
    const struct rates none = {0, 0};
    open_server(NULL, &none, "r " READER " read\nw " WRITER " submit\n");
    assert_int_equal(ask("GET /healthz HTTP/1.1", ""), 200);
    assert_int_equal(ask("GET /status HTTP/1.1", ""), 401);
    assert_non_null(strstr(reply, "\r\nWWW-Authenticate: Bearer realm=\"dsn\"\r\n"));
    assert_non_null(strstr(reply, "{\"code\":\"unauthenticated\""));
    assert_int_equal(ask("GET /status HTTP/1.1\r\nAuthorization: Bearer " WRITER "x", ""), 401);
    assert_int_equal(ask("GET /status HTTP/1.1\r\nAuthorization: Bearer " WRITER, ""), 403);
    assert_null(strstr(reply, "WWW-Authenticate"));
    assert_int_equal(ask("GET /status HTTP/1.1\r\nauthorization: bearer " READER, ""), 200);
    /* Refused before the body, which is not waited for. */
    assert_int_equal(ask("POST /submit HTTP/1.1\r\nContent-Length: 300000", "part"), 401);
    assert_int_equal(
        ask("POST /submit HTTP/1.1\r\nContent-Length: 4\r\nAuthorization: Bearer " WRITER, "body"),
        200);
    assert_int_equal(access_guard_refusals(guard).tokens, 4);
    assert_int_equal(ask("GET /nothing HTTP/1.1\r\nAuthorization: Bearer " READER, ""), 404);
    close_server();
}

static void a_guard_limits_an_address(void **state)
{
    (void)state;
    const struct rates rates = {0, 1};
    open_server(NULL, &rates, "");
    assert_int_equal(ask("POST /submit HTTP/1.1\r\nContent-Length: 20", "twenty bytes or more"),
                     200);
    assert_int_equal(ask("POST /submit HTTP/1.1\r\nContent-Length: 4", "more"), 429);
    const char *hint = strstr(reply, "\r\nRetry-After: ");
    assert_non_null(hint);
    assert_in_range(atoi(hint + 15), 1, 20);
    assert_non_null(strstr(reply, "{\"code\":\"resource_exhausted\""));
    assert_int_equal(ask("GET /status HTTP/1.1", ""), 200);
    assert_int_equal(access_guard_refusals(guard).limits, 1);
    close_server();
}

static int submit_for(const char *headers)
{
    char head[256];

    snprintf(head, sizeof head, "POST /submit HTTP/1.1\r\nContent-Length: 1000\r\n%s", headers);
    static char body[1001];
    return ask(head, memset(body, 'x', sizeof body - 1));
}

static void only_a_trusted_proxy_names_the_client(void **state)
{
    (void)state;
    const struct rates rates = {0, 1};
    open_server(NULL, &rates, "");
    assert_false(access_guard_trust_proxy(guard, "proxy.example"));
    assert_true(access_guard_trust_proxy(guard, "127.0.0.2"));
    assert_int_equal(submit_for("X-Forwarded-For: 192.0.2.1"), 200);
    assert_int_equal(submit_for("X-Forwarded-For: 192.0.2.2"), 429);

    assert_true(access_guard_trust_proxy(guard, "127.0.0.1"));
    assert_int_equal(submit_for("X-Forwarded-For: 192.0.2.1"), 200);
    assert_int_equal(submit_for("X-Forwarded-For: 2001:db8::1\r\nOrigin: https://dsn.example"),
                     200);
    /* The proxy appends the last address; the client wrote the others. */
    assert_int_equal(submit_for("X-Forwarded-For: 192.0.2.3, 192.0.2.1"), 429);
    assert_int_equal(submit_for("X-Forwarded-For: 192.0.2.3\r\nx-forwarded-for: 192.0.2.1"), 429);
    /* Without a usable address the request counts as the proxy's. */
    assert_int_equal(submit_for("X-Forwarded-For: unknown"), 429);
    assert_int_equal(submit_for("X-Forwarded-For: 192.0.2.1,192.0.2.3"), 200);

    assert_false(access_guard_trust_proxy(guard, "127.0.0.0/"));
    assert_false(access_guard_trust_proxy(guard, "127.0.0.0/33"));
    assert_false(access_guard_trust_proxy(guard, "127.0.0.0/8x"));
    close_server();

    open_server(NULL, &rates, "");
    assert_true(access_guard_trust_proxy(guard, "127.0.0.2/31"));
    assert_true(access_guard_trust_proxy(guard, "fd00::/8"));
    assert_int_equal(submit_for("X-Forwarded-For: 192.0.2.3"), 200);
    assert_int_equal(submit_for("X-Forwarded-For: 192.0.2.4"), 429);
    assert_true(access_guard_trust_proxy(guard, "127.0.0.2/30"));
    assert_int_equal(submit_for("X-Forwarded-For: 192.0.2.4"), 200);
    close_server();
}

static void expect_client(const char *header, const char *client)
{
    char head[256], body[80];

    snprintf(head, sizeof head, "GET /client HTTP/1.1\r\nX-Forwarded-For: %s", header);
    snprintf(body, sizeof body, "\r\n\r\n%s\n", client);
    if (ask(head, "") != 200 || strstr(reply, body) == NULL) fail_msg("%s: %s", header, reply);
}

static void the_client_is_the_last_address_that_is_not_trusted(void **state)
{
    static const char *const cases[][2] = {
        {"192.0.2.1:4711", "::ffff:192.0.2.1"},
        {"[2001:db8::1]:443", "2001:db8::1"},
        {"[2001:db8::1]", "2001:db8::1"},
        {"2001:db8::1:443", "2001:db8::1:443"},
        {"192.0.2.1, 127.0.0.1", "::ffff:192.0.2.1"},
        {"192.0.2.1:1 ,\t10.1.2.3:2,, [::1]:3,", "::ffff:192.0.2.1"},
        {"192.0.2.1\r\nx-forwarded-for: 10.0.0.1\r\nX-Forwarded-For: ::1", "::ffff:192.0.2.1"},
        {"10.0.0.1, 10.0.0.2", "::ffff:10.0.0.1"},
        /* The client wrote what precedes its address. */
        {"192.0.2.9, 10.0.0.9, 192.0.2.1, 10.0.0.1", "::ffff:192.0.2.1"},
        {"nonsense\r\nX-Forwarded-For: 192.0.2.1", "::ffff:192.0.2.1"},
        {"192.0.2.9, unknown, 10.0.0.1", "::ffff:10.0.0.1"},
        {"192.0.2.9, 192.0.2.1:99999", "127.0.0.1"},
        {"192.0.2.9 192.0.2.1", "127.0.0.1"},
    };

    (void)state;
    open_server(NULL, &(struct rates){0, 0}, "");
    assert_true(access_guard_trust_proxy(guard, "127.0.0.1:8080"));
    assert_true(access_guard_skip_proxy(guard, "10.0.0.0/8"));
    assert_true(access_guard_trust_proxy(guard, "[::1]"));
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        expect_client(cases[i][0], cases[i][1]);
    assert_true(access_guard_trust_proxy(guard, "0.0.0.0/0"));
    expect_client("2001:db8::9, 192.0.2.9, 192.0.2.1", "::ffff:192.0.2.1");
    close_server();
}

static void a_trusted_subnet_may_have_users(void **state)
{
    static const struct {
        const char *proxies[2], *client;
    } cases[] = {
        {{"127.0.0.0/8"}, "::ffff:127.0.0.9"},
        {{"127.0.0.0/8", "127.0.0.1/8"}, "::ffff:127.0.0.9"},
        {{"127.0.0.1"}, "::ffff:127.0.0.9"},
        {{"127.0.0.1", "127.0.0.9"}, "::ffff:192.0.2.1"},
        {{"127.0.0.0/8", "127.0.0.9"}, "::ffff:192.0.2.1"},
        {{"127.0.0.0/8", "10.0.0.0/8"}, "::ffff:127.0.0.9"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        open_server(NULL, &(struct rates){0, 0}, "");
        for (size_t j = 0; j < 2 && cases[i].proxies[j] != NULL; j++)
            assert_true(access_guard_trust_proxy(guard, cases[i].proxies[j]));
        expect_client("192.0.2.1, 127.0.0.9", cases[i].client);
        expect_client("192.0.2.1\r\nX-Forwarded-For: 127.0.0.9", cases[i].client);
        expect_client("127.0.0.9, 192.0.2.2", "::ffff:192.0.2.2");
        close_server();
    }
    open_server(NULL, &(struct rates){0, 0}, "");
    assert_true(access_guard_trust_proxy(guard, "127.0.0.1/32"));
    expect_client("192.0.2.1, 127.0.0.1", "::ffff:192.0.2.1");
    assert_false(access_guard_skip_proxy(guard, "0.0.0.0/0"));
    assert_false(access_guard_skip_proxy(guard, "::/0"));
    assert_true(access_guard_skip_proxy(guard, "fd00::/8"));
    close_server();
}

/* ---- TLS ------------------------------------------------------------------------------------- */

static struct {
    int code;
    char failure[128];
    size_t len;
    char body[400000];
} result;

static void on_done(void *context, const struct http_response *response)
{
    (void)context;
    result.code = response->code;
    result.len = response->body.len;
    if (response->body.len > 0) memcpy(result.body, response->body.data, response->body.len);
    if (response->failure != NULL)
        snprintf(result.failure, sizeof result.failure, "%s", response->failure);
}

static int call(const struct tls_roots *roots,
                const char *host,
                const char *token,
                struct bytes body)
{
    struct http_call_options options = {
        .url = {.port = http_server_port(server)},
        .tls = roots,
        .token = token,
        .method = body.len > 0 ? "POST" : "GET",
        .path = body.len > 0 ? "/submit" : "/status",
        .body = body,
        .timeout_ms = 5000,
        .response_bytes_max = sizeof result.body,
        .on_done = on_done,
    };
    struct event_base *base = event_base_new();

    snprintf(options.url.host, sizeof options.url.host, "%s", host);
    memset(&result, 0, sizeof result);
    http_call_start(base, &options);
    event_base_dispatch(base); /* until the call has ended */
    event_base_free(base);
    return result.code;
}

static bool is_untrusted(const char *failure)
{
    return strstr(failure, "self-signed certificate") != NULL;
}

static void tls_carries_requests_and_nothing_else_does(void **state)
{
    (void)state;
    static char body[350000];
    const struct bytes none = {NULL, 0};
    const struct rates rates = {0, 0};
    struct tls_identity *identity[3];
    struct tls_roots *roots[3], *system_roots;
    struct error_line error;

    for (int i = 0; i < 3; i++) {
        assert_int_equal(tls_identity_load(&identity[i], pki.certificate[i], pki.key[i], &error),
                         OK);
        assert_int_equal(tls_roots_load(&roots[i], pki.certificate[i], &error), OK);
    }
    assert_int_equal(tls_roots_load(&system_roots, "", &error), OK);
    struct tls_holder *holder = tls_holder_new(identity[0]);
    open_server(holder, &rates, "w " WRITER " submit read\n");
    assert_int_equal(call(roots[0], "127.0.0.1", WRITER, none), 200);
    assert_int_equal(call(roots[0], "127.0.0.1", NULL, none), 401);
    memset(body, 'x', sizeof body);
    assert_int_equal(
        call(roots[0], "127.0.0.1", WRITER, (struct bytes){(uint8_t *)body, sizeof body}), 200);
    assert_non_null(memmem(result.body, result.len, body, sizeof body));
    /* Other roots; a name that the certificate does not have; no TLS. */
    assert_int_equal(call(roots[1], "127.0.0.1", WRITER, none), 0);
    assert_true(is_untrusted(result.failure));
    assert_int_equal(call(system_roots, "127.0.0.1", WRITER, none), 0);
    assert_true(is_untrusted(result.failure));
    assert_int_equal(call(roots[0], "localhost", WRITER, none), 0);
    assert_non_null(strstr(result.failure, "subject name"));
    assert_int_equal(call(NULL, "127.0.0.1", WRITER, none), 0);
    assert_non_null(strstr(result.failure, "does it speak TLS?"));
    assert_int_equal(ask("GET /healthz HTTP/1.1", ""), 0);

    tls_holder_set(holder, identity[1]);
    assert_int_equal(call(roots[1], "127.0.0.1", WRITER, none), 200);
    assert_int_equal(call(roots[0], "127.0.0.1", WRITER, none), 0);
    tls_holder_set(holder, identity[2]); /* of another address */
    assert_int_equal(call(roots[2], "127.0.0.1", WRITER, none), 0);
    assert_non_null(strstr(result.failure, "subject name"));
    close_server();

    open_server(NULL, &rates, "");
    assert_int_equal(call(roots[0], "127.0.0.1", WRITER, none), 0);
    assert_true(result.failure[0] != '\0');
    close_server();
    tls_holder_free(holder);
    tls_roots_free(system_roots);
    for (int i = 0; i < 3; i++) {
        tls_identity_free(identity[i]);
        tls_roots_free(roots[i]);
    }
}

/* True if a client that offers only this version completes a handshake. */
static bool shakes_hands(const char *version)
{
    const int fd = loopback_connect(http_server_port(server));
    gnutls_certificate_credentials_t credentials;
    gnutls_session_t session;
    char priorities[64];
    int status;

    snprintf(priorities, sizeof priorities, "NORMAL:-VERS-ALL:+VERS-TLS%s", version);
    assert_int_equal(gnutls_certificate_allocate_credentials(&credentials), 0);
    assert_int_equal(gnutls_init(&session, GNUTLS_CLIENT), 0);
    assert_int_equal(gnutls_priority_set_direct(session, priorities, NULL), 0);
    assert_int_equal(gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, credentials), 0);
    gnutls_transport_set_int(session, fd);
    do {
        status = gnutls_handshake(session);
    } while (status < 0 && !gnutls_error_is_fatal(status));
    gnutls_deinit(session);
    gnutls_certificate_free_credentials(credentials);
    (void)close(fd);
    return status == 0;
}

static void tls_below_1_2_is_refused(void **state)
{
    (void)state;
    struct tls_identity *identity;
    struct error_line error;

    assert_int_equal(tls_identity_load(&identity, pki.certificate[0], pki.key[0], &error), OK);
    struct tls_holder *holder = tls_holder_new(identity);
    open_server(holder, &(struct rates){0, 0}, "");
    assert_true(shakes_hands("1.3"));
    assert_true(shakes_hands("1.2"));
    assert_false(shakes_hands("1.1"));
    assert_false(shakes_hands("1.0"));
    close_server();
    tls_holder_free(holder);
    tls_identity_free(identity);
}

static int set_up(void **state)
{
    (void)state;
    return pki_folder_open(&pki);
}

static int tear_down(void **state)
{
    (void)state;
    return pki_folder_close(&pki);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_guard_asks_for_the_right_token),
        cmocka_unit_test(a_guard_limits_an_address),
        cmocka_unit_test(only_a_trusted_proxy_names_the_client),
        cmocka_unit_test(a_trusted_subnet_may_have_users),
        cmocka_unit_test(the_client_is_the_last_address_that_is_not_trusted),
        cmocka_unit_test(tls_carries_requests_and_nothing_else_does),
        cmocka_unit_test(tls_below_1_2_is_refused),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
