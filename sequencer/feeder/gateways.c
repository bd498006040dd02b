#include "sequencer/feeder/gateways.h"

#include <stdlib.h>

#include "common/cid.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/timer.h"

/* The largest preimage that Tezos reveals. */
#define PREIMAGE_BYTES_MAX 4096u

/* A gateway may have to search the network. A round must still end within the two minutes that a request waits. */
#define ANSWER_MS_MAX 30000u
#define ROUND_MS_MAX  100000u
#define CONNECT_MS    3000u

/* Between rounds. It doubles, because a gateway searches the network for each request. */
#define PAUSE_US     1000000u
#define PAUSE_US_MAX 8000000u

#define QUIET_US     10000000u

#define PREFIX       "/ipfs"

struct gateways_fetch {
    struct gateways *gateways;
    struct digest digest;
    char cid[CID_TEXT_BYTES];
    uint32_t first; /* gateway of each round */
    uint32_t current;
    bool had_prefix; /* of the request under way */
    uint64_t pause_us;
    struct event *timer;
    struct http_call *call;
    void (*on_page)(void *context, struct bytes page);
    void *context;
};

enum status gateways_init(struct gateways *gateways,
                          struct event_base *base,
                          const struct config_list *urls,
                          const struct tls_roots *roots,
                          struct error_line *error)
{
    enum status status = OK;

    if (urls->count > GATEWAYS_MAX)
        return error_line_set(error, ERR_CONFIG, "--ipfs-gateway: expected at most %u",
                              GATEWAYS_MAX);
    *gateways = (struct gateways){.base = base, .roots = roots, .count = (uint32_t)urls->count};
    for (size_t i = 0; i < urls->count && status == OK; i++) {
        status = url_read_flag(&gateways->items[i].url, "--ipfs-gateway", urls->items[i], error);
        const char *last = strrchr(gateways->items[i].url.path, '/');
        gateways->items[i].is_ambiguous = last != NULL && strcmp(last, PREFIX) == 0;
        gateways->items[i].has_prefix = gateways->items[i].is_ambiguous;
    }
    return status;
}

static void log_failure(const struct gateways_fetch *fetch, const struct http_response *response)
{
    uint64_t *quiet_until_us = &fetch->gateways->items[fetch->current].quiet_until_us;
    const struct url *url = &fetch->gateways->items[fetch->current].url;
    char host[ADDRESS_TEXT_BYTES_MAX], status[64 + ADDRESS_HOST_BYTES_MAX];
    const char *cause = status;

    if (clock_now_us() < *quiet_until_us) return;
    *quiet_until_us = clock_now_us() + QUIET_US;
    (void)snprintf(status, sizeof status, "status %d for %s%s/CID", response->code, url->path,
                   fetch->had_prefix ? "" : PREFIX);
    if (response->code == 0) cause = response->failure;
    if (response->is_busy) cause = "it is busy (status 429 or 503), and is asked again later";
    if (response->code == 200) cause = "refused bytes with another hash";
    if (response->code / 100 == 3)
        cause = "a redirect, which is not followed; for a local Kubo use 127.0.0.1, not localhost";
    url_format_address(host, url);
    log_warn("feeder: --ipfs-gateway %s: page %s: %s", host, fetch->cid, cause);
}

static bool is_page(const struct http_response *response, const struct digest *wanted)
{
    struct digest digest;

    if (response->code != 200 || response->body.len == 0) return false;
    crypto_hash_one(&digest, response->body.data, response->body.len);
    return digest_equal(&digest, wanted);
}

static void ask_next(struct gateways_fetch *fetch)
{
    fetch->current = (fetch->current + 1) % fetch->gateways->count;
    const bool is_new_round = fetch->current == fetch->first;

    timer_arm(fetch->timer, clock_now_us() + (is_new_round ? fetch->pause_us : 0));
    if (is_new_round) fetch->pause_us = u64_min(2 * fetch->pause_us, PAUSE_US_MAX);
}

static void on_answer(void *context, const struct http_response *response)
{
    struct gateways_fetch *fetch = context;
    struct gateways *gateways = fetch->gateways;
    struct http_backoff *backoff = &gateways->items[fetch->current].backoff;

    fetch->call = NULL;
    http_backoff_note(backoff, response, clock_now_us());
    if (is_page(response, &fetch->digest)) {
        backoff->pause_us = 0;
        gateways->items[fetch->current].is_ambiguous = false;
        gateways->items[fetch->current].has_prefix = fetch->had_prefix;
        gateways->pages++;
        gateways->preferred = fetch->current;
        fetch->on_page(fetch->context, response->body);
        gateways_cancel(fetch);
        return;
    }
    if (gateways->items[fetch->current].is_ambiguous &&
        (response->code == 400 || response->code == 404))
        gateways->items[fetch->current].has_prefix = !fetch->had_prefix;
    gateways->refused += response->code == 200;
    gateways->failures += response->code != 200;
    log_failure(fetch, response);
    ask_next(fetch);
}

static void on_timer(evutil_socket_t fd, short what, void *context)
{
    struct gateways_fetch *fetch = context;
    const struct gateways *gateways = fetch->gateways;
    const struct url *url = &gateways->items[fetch->current].url;
    char path[32 + CID_TEXT_BYTES];

    (void)fd;
    (void)what;
    if (clock_now_us() < gateways->items[fetch->current].backoff.until_us) {
        ask_next(fetch);
        return;
    }
    fetch->had_prefix = gateways->items[fetch->current].has_prefix;
    (void)snprintf(path, sizeof path, "%s/%s?format=raw", fetch->had_prefix ? "" : PREFIX,
                   fetch->cid);
    const struct http_call_options options = {
        .url = *url,
        .tls = url->is_https ? gateways->roots : NULL,
        .method = "GET",
        .path = path,
        .headers = (const char *const[]){"Accept: application/vnd.ipld.raw", NULL},
        .timeout_ms = (uint32_t)u64_min(ANSWER_MS_MAX, ROUND_MS_MAX / gateways->count),
        .connect_timeout_ms = CONNECT_MS,
        .response_bytes_max = PREIMAGE_BYTES_MAX,
        .on_done = on_answer,
        .context = fetch,
    };
    fetch->call = http_call_start(gateways->base, &options);
}

struct gateways_fetch *gateways_fetch(struct gateways *gateways,
                                      const struct digest *digest,
                                      void (*on_page)(void *context, struct bytes page),
                                      void *context)
{
    struct gateways_fetch *fetch = calloc(1, sizeof *fetch);

    CHECK(gateways->count > 0);
    CHECK(fetch != NULL);
    *fetch = (struct gateways_fetch){
        .gateways = gateways,
        .digest = *digest,
        .first = gateways->preferred,
        .current = gateways->preferred,
        .pause_us = PAUSE_US,
        .timer = event_new(gateways->base, -1, 0, on_timer, fetch),
        .on_page = on_page,
        .context = context,
    };
    CHECK(fetch->timer != NULL);
    cid_format(fetch->cid, CID_RAW, digest);
    event_active(fetch->timer, 0, 0);
    return fetch;
}

void gateways_cancel(struct gateways_fetch *fetch)
{
    if (fetch == NULL) return;
    http_call_cancel(fetch->call);
    timer_free(fetch->timer);
    free(fetch);
}
