#include "rollup-kernel/host/preimages.h"

#include <errno.h>
#include <event2/event.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/directory.h"
#include "common/file.h"
#include "common/format/format.h"
#include "common/http/http.h"

#define PAGE_BYTES 4096u
#define NAME_BYTES 66u

/* A feeder waits two minutes for a page before it refuses. Who asks for a page is not kept from other work for long: he
 * asks again later, and the call goes on then. */
#define ANSWER_MS_MAX 150000u
static const struct timeval patience = {.tv_usec = 50000};

struct preimages {
    char *directory;
    struct url url;
    struct event_base *base; /* for calls alone; NULL: no endpoint */
    struct event *enough;    /* of patience */
    struct http_call *call;  /* NULL: none */
    struct digest wanted;    /* by the call, or the last one */
    uint8_t page[PAGE_BYTES];
    size_t len; /* of what it gave, 0: nothing */
    bool refused;
    struct http_backoff backoff;
};

static void on_enough(evutil_socket_t fd, short what, void *context)
{
    const struct preimages *preimages = context;

    (void)fd;
    (void)what;
    event_base_loopbreak(preimages->base);
}

static enum status parse_endpoint(struct preimages *preimages,
                                  const char *endpoint,
                                  struct error_line *error)
{
    const enum status status =
        url_read_flag(&preimages->url, "--preimages-endpoint", endpoint, error);

    if (status != OK) return status;
    preimages->base = event_base_new();
    CHECK(preimages->base != NULL);
    preimages->enough = event_new(preimages->base, -1, 0, on_enough, preimages);
    CHECK(preimages->enough != NULL);
    return OK;
}

enum status preimages_open(struct preimages **ret_preimages,
                           const char *directory,
                           const char *endpoint,
                           struct error_line *error)
{
    struct preimages *preimages = calloc(1, sizeof *preimages);

    CHECK(preimages != NULL);
    preimages->directory = strdup(directory);
    CHECK(preimages->directory != NULL);
    enum status status = OK;
    if (!directory_make(directory, 0755)) {
        status = error_line_set(error, ERR_IO, "%s: %s", directory, strerror(errno));
    }
    if (status == OK && endpoint != NULL) status = parse_endpoint(preimages, endpoint, error);
    if (status != OK) {
        preimages_close(preimages);
        return status;
    }
    *ret_preimages = preimages;
    return OK;
}

void preimages_close(struct preimages *preimages)
{
    if (preimages == NULL) return;
    http_call_cancel(preimages->call);
    if (preimages->enough != NULL) event_free(preimages->enough);
    if (preimages->base != NULL) event_base_free(preimages->base);
    free(preimages->directory);
    free(preimages);
}

static void page_name(char ret[NAME_BYTES + 1], const struct digest *digest)
{
    ret[0] = ret[1] = '0';
    hex_encode(ret + 2, digest->bytes, sizeof digest->bytes);
}

static bool page_is(const uint8_t *page, size_t len, const struct digest *digest)
{
    struct digest got;

    crypto_hash_one(&got, page, len);
    return digest_equal(&got, digest);
}

static size_t read_page(const struct preimages *preimages,
                        uint8_t *ret_page,
                        const struct digest *digest)
{
    char path[4096], name[NAME_BYTES + 1];

    page_name(name, digest);
    snprintf(path, sizeof path, "%s/%s", preimages->directory, name);
    size_t len;
    if (!file_read(ret_page, &len, PAGE_BYTES, path)) return 0;
    return len > 0 && page_is(ret_page, len, digest) ? len : 0;
}

bool preimages_put(struct preimages *preimages, const uint8_t *page, size_t len)
{
    char path[4096], name[NAME_BYTES + 1];
    struct digest digest;

    crypto_hash_one(&digest, page, len);
    page_name(name, &digest);
    snprintf(path, sizeof path, "%s/%s", preimages->directory, name);
    return file_write_atomic(path, &(struct bytes){page, len}, 1, FILE_CACHE) == OK;
}

void preimages_remove(struct preimages *preimages, const struct digest *digest)
{
    char path[4096], name[NAME_BYTES + 1];

    page_name(name, digest);
    snprintf(path, sizeof path, "%s/%s", preimages->directory, name);
    unlink(path);
}

void preimages_sync(struct preimages *preimages)
{
    const int fd = open(preimages->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd < 0) return;
    (void)syncfs(fd);
    close(fd);
}

static void on_fetched(void *context, const struct http_response *response)
{
    struct preimages *preimages = context;

    preimages->call = NULL;
    http_backoff_note(&preimages->backoff, response, clock_now_us());
    if (response->code == 200 && response->body.len > 0) {
        preimages->backoff.pause_us = 0;
        memcpy(preimages->page, response->body.data, response->body.len);
        preimages->len = response->body.len;
    }
    event_base_loopbreak(preimages->base);
}

static void start_call(struct preimages *preimages, const struct digest *digest)
{
    char path[4096], name[NAME_BYTES + 1];
    const struct http_call_options options = {
        .url = preimages->url,
        .method = "GET",
        .path = path,
        .timeout_ms = ANSWER_MS_MAX,
        .response_bytes_max = PAGE_BYTES,
        .on_done = on_fetched,
        .context = preimages,
    };

    page_name(name, digest);
    snprintf(path, sizeof path, "/%s", name);
    http_call_cancel(preimages->call);
    preimages->wanted = *digest;
    preimages->len = 0;
    preimages->call = http_call_start(preimages->base, &options);
}

static size_t fetch_page(struct preimages *preimages,
                         uint8_t *ret_page,
                         const struct digest *digest)
{
    if (clock_now_us() < preimages->backoff.until_us) return 0;
    if (preimages->call == NULL || !digest_equal(&preimages->wanted, digest))
        start_call(preimages, digest);
    event_add(preimages->enough, &patience);
    event_base_dispatch(preimages->base);
    event_del(preimages->enough);
    preimages->refused = preimages->call == NULL;
    if (preimages->len == 0 || !page_is(preimages->page, preimages->len, digest)) return 0;
    memcpy(ret_page, preimages->page, preimages->len);
    preimages_put(preimages, ret_page, preimages->len); /* if not, it will be fetched again */
    return preimages->len;
}

size_t preimages_get(struct preimages *preimages, uint8_t *ret_page, const struct digest *digest)
{
    size_t len = read_page(preimages, ret_page, digest);

    preimages->refused = true;
    if (len == 0 && preimages->base != NULL) len = fetch_page(preimages, ret_page, digest);
    return len;
}

bool preimages_refused(const struct preimages *preimages)
{
    return preimages->refused;
}
