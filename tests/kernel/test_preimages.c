/* Goal: a page that the directory does not have comes from the endpoint, once, and nothing comes from there that is not
 * the page; an endpoint that takes its time keeps nobody waiting. Method: an endpoint in a child process that gives one
 * answer after the other. */
#include <arpa/inet.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "rollup-kernel/host/preimages.h"
#include "tests/unit/unit.h"

#define OK_HEAD "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n"

static char directory[] = "/tmp/dsn-preimages-XXXXXX";

static const char *const answers[] = {
    "HTTP/1.1 404 Not Found\r\nContent-Length: 4\r\n\r\npage",
    OK_HEAD "another page",
    OK_HEAD,
    "page",
    OK_HEAD "page",
};

/* Answers a request each, and names the path that it expects; the first when `told` so. */
static void be_endpoint(int listener, const char *expected, int told)
{
    char request[4096];

    for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++) {
        int fd = accept(listener, NULL, NULL);
        ssize_t len = recv(fd, request, sizeof request - 1, 0);
        if (i == 0 && read(told, &(char){0}, 1) != 1) _exit(1);
        if (len < 0 || strncmp(request, expected, strlen(expected)) != 0) _exit(1);
        if (send(fd, answers[i], strlen(answers[i]), 0) < 0) _exit(1);
        close(fd);
    }
    _exit(0);
}

static void a_missing_page_is_fetched_and_kept(void **state)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t address_len = sizeof address;
    struct preimages *preimages;
    struct error_line error;
    struct digest digest;
    uint8_t page[4096];
    char name[65], text[128];
    int status, pipes[2];

    (void)state;
    crypto_hash_one(&digest, (const uint8_t *)"page", 4);
    hex_encode(name, digest.bytes, sizeof digest.bytes);
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(listener, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(listener, 8), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &address_len), 0);
    snprintf(text, sizeof text, "GET /reveal/00%s HTTP/1.1\r\n", name);
    assert_int_equal(pipe(pipes), 0);
    pid_t endpoint = fork();
    if (endpoint == 0) be_endpoint(listener, text, pipes[0]);
    close(listener);

    assert_int_equal(preimages_open(&preimages, directory, "https://localhost/pages", &error), OK);
    preimages_close(preimages);
    snprintf(text, sizeof text, "http://127.0.0.1:%u/reveal/", ntohs(address.sin_port));
    assert_int_equal(preimages_open(&preimages, directory, text, &error), OK);
    assert_int_equal(preimages_get(preimages, page, &digest), 0);
    assert_int_equal(write(pipes[1], "", 1), 1);
    assert_false(preimages_refused(preimages)); /* its answer may still come */
    size_t len = 0, tries = 1, refused = 0;
    while (len == 0 && tries < 1000) {
        len = preimages_get(preimages, page, &digest);
        refused += len == 0 && preimages_refused(preimages);
        tries++;
    }
    assert_int_equal(len, 4);
    assert_int_equal(refused, sizeof answers / sizeof answers[0] - 1);
    assert_true(tries >= sizeof answers / sizeof answers[0]);
    assert_memory_equal(page, "page", 4);
    assert_int_equal(waitpid(endpoint, &status, 0), endpoint);
    assert_int_equal(status, 0);

    memset(page, 0, sizeof page);
    assert_int_equal(preimages_get(preimages, page, &digest), 4); /* the endpoint is gone */
    assert_memory_equal(page, "page", 4);
    crypto_hash_one(&digest, (const uint8_t *)"none", 4);
    assert_int_equal(preimages_get(preimages, page, &digest), 0);
    assert_true(preimages_refused(preimages));
    preimages_close(preimages);
    snprintf(text, sizeof text, "%s/00%s", directory, name);
    assert_int_equal(unlink(text), 0);
}

static int open_directory(void **state)
{
    (void)state;
    return mkdtemp(directory) == NULL ? -1 : 0;
}

static int close_directory(void **state)
{
    (void)state;
    return rmdir(directory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_missing_page_is_fetched_and_kept)};

    return cmocka_run_group_tests(tests, open_directory, close_directory);
}
