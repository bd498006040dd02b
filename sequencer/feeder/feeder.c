#include "sequencer/feeder/feeder.h"

#include <errno.h>
#include <event2/event.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/http/http.h"
#include "common/log.h"
#include "rollup-kernel/host/host.h"
#include "sequencer/feeder/gateways.h"
#include "sequencer/feeder/page_index.h"
#include "sequencer/rollup/rollup.h"

#define PAGE_BYTES 4096u

/* Requests that wait are looked at so often, and wait no longer than two minutes. */
static const struct timeval tick_time = {.tv_usec = 250000};
#define WAIT_MS 120000u

/* Requests that may wait, and how many of them may come from other machines. */
#define WAITS_MAX        64u
#define WAITS_REMOTE_MAX 48u

/* Another feeder asks for what it was told that we know: it waits for less than its own patience with us. It is asked so
 * seldom for each request. */
#define KNOWN_WAIT_MS 2500u
#define PEER_TICKS    16u

/* A stream that ended is opened again after so many; and so is the first one when the rollup node does not say where it is:
 * it may be down for want of a page. Files are made safe as often. */
#define IDLE_TICKS 40u
#define SAFE_TICKS 40u

/* Pre-blocks that are read again together: who replays asks for the next ones, too. */
#define READ_AGAIN 64u

/* Pre-blocks whose pages are looked at in a tick, to find those that may go. */
#define SWEEP_MAX 64u

/* Pages that are read in a tick after a start, to find those that are gone. */
#define CHECK_PAGES_MAX 1024u

#define PEER_ANSWER_MS  3000u

/* A request that waits for its page. */
struct wait {
    struct waiter *waiter;
    struct feeder *feeder;
    struct http_request *request;
    struct digest digest;
    uint32_t ticks;
    bool is_remote;               /* from another machine */
    bool is_gone;                 /* its pre-block is kept by no consensus node any more */
    uint32_t peer;                /* asked next */
    struct http_backoff *backoff; /* of the one asked last */
    struct http_call *call;       /* to a peer */
    struct gateways_fetch *fetch;
};

struct feeder {
    struct event_base *base;
    struct feeder_options options;
    struct rollup_client *rollup; /* NULL: none */
    struct preimages *pages;
    struct page_index *index;
    struct event *tick;
    struct http_backoff peer_backoffs[FEEDER_PEERS_MAX];

    struct consensus_stream *stream; /* what comes; NULL: not begun, or it ended */
    uint64_t last;
    uint64_t safe;        /* likewise, whatever happens to the power */
    uint64_t safe_soon;   /* once the thread is done */
    pthread_t safe_maker; /* a disk may take seconds */
    bool has_safe_maker;
    atomic_bool is_made;
    uint64_t applied;
    bool knows_applied;
    bool rollup_is_foreign;
    bool paused;
    uint64_t pages_count;
    uint64_t swept;     /* pre-block whose pages were looked at last */
    uint64_t checked;   /* the same for check_pages, */
    uint64_t check_end; /* which ends with `last` of the start */

    struct consensus_stream *again; /* what was there before */
    uint64_t again_first;
    uint64_t again_last;

    struct consensus_stream *ahead; /* headers only, while `stream` is paused */

    struct waiters *waits; /* of struct wait */
    uint32_t remote_count;
    uint64_t served;
    uint64_t read_again;
    uint32_t idle_ticks; /* since a stream ended, or none was begun */
    uint32_t safe_ticks; /* since files were made safe */
    int write_error;     /* errno of the last pages that were written; 0: none */
    struct log_change write_logged;
};

/* ---- pages in ---------------------------------------------------------------------------------- */

/* Such a feeder has no stream, index or directory. */
static bool is_ipfs_only(const struct feeder *feeder)
{
    return feeder->options.consensus == NULL;
}

static uint64_t disk_bytes(const struct feeder *feeder)
{
    return feeder->pages_count * PAGE_BYTES;
}

/* The first `pages` pages of a pre-block and its header to the directory, then into the index. */
static bool write_pages(struct feeder *feeder, const struct da_preblock *preblock, uint32_t pages)
{
    struct digest *digests = calloc(pages + 1, sizeof *digests);
    uint8_t header[PREBLOCK_HEADER_BYTES];
    struct writer writer = writer_make(header, sizeof header);
    uint32_t before = 0;

    CHECK(digests != NULL);
    preblock_encode(&writer, &preblock->header);
    digests[pages] = preblock->digest;
    bool written = preimages_put(feeder->pages, header, sizeof header);
    for (uint32_t i = 0; i < pages && written; i++) {
        const struct bytes page = da_page_bytes(preblock, &preblock->pages[i]);
        digests[i] = preblock->pages[i].digest;
        written = preimages_put(feeder->pages, page.data, page.len);
    }
    const int error = written ? EIO : errno;
    written = written && page_index_add(feeder->index, &before, preblock->header.index, digests,
                                        pages + 1, clock_wall_ms());
    free(digests);
    feeder->write_error = written ? 0 : error;
    if (log_changed(&feeder->write_logged, !written) && !written)
        log_error("feeder: pages of pre-block %" PRIu64 " cannot be written: %s; trying again",
                  preblock->header.index, strerror(error));
    if (written) feeder->pages_count = u64_minus(feeder->pages_count + pages + 1, before);
    return written;
}

static void stop(struct feeder *feeder, struct consensus_stream **stream)
{
    consensus_close_stream(feeder->options.consensus, *stream);
    *stream = NULL;
    if (stream == &feeder->stream) feeder->idle_ticks = 0;
}

/* Little room is left: what was applied goes, however new it is, and a stream that was paused stays so. */
static bool is_crowded(const struct feeder *feeder)
{
    return disk_bytes(feeder) >= feeder->options.bytes_max / 8 * 7;
}

static void keep_pace(struct feeder *feeder)
{
    const bool pause =
        feeder->paused ? is_crowded(feeder) : disk_bytes(feeder) >= feeder->options.bytes_max;

    if (feeder->stream == NULL || pause == feeder->paused) return;
    feeder->paused = pause;
    consensus_pause(feeder->options.consensus, feeder->stream, pause);
    log_debug("feeder: %s", pause ? "no room for more pages" : "there is room again");
}

static void on_preblock(void *context, struct da_preblock *preblock)
{
    struct feeder *feeder = context;

    if (write_pages(feeder, preblock, preblock->pages_count)) {
        feeder->last = preblock->header.index;
        keep_pace(feeder);
        waiters_wake(feeder->waits);
    } else {
        stop(feeder, &feeder->stream);
    }
    da_preblock_free(preblock);
}

/* What is forgotten everywhere cannot be fed: whoever has to apply it is served by other feeders. */
static void on_ended(void *context, const struct stream_end *end)
{
    struct feeder *feeder = context;

    log_error("feeder: pre-blocks after %" PRIu64 " cannot be had: %s; going on %s", feeder->last,
              end->reason, end->oldest > 0 ? "with the oldest" : "in a while");
    stop(feeder, &feeder->stream);
    if (end->oldest > 0) feeder->last = u64_max(feeder->last, end->oldest - 1);
}

static void follow(struct feeder *feeder)
{
    const struct consensus_follow follow = {
        .from = feeder->last, .on_preblock = on_preblock, .on_ended = on_ended, .context = feeder};

    if (feeder->stream != NULL || is_ipfs_only(feeder)) return;
    feeder->paused = false;
    log_info("feeder: from pre-block %" PRIu64 " on", feeder->last + 1);
    feeder->stream = consensus_open_stream(feeder->options.consensus, &follow);
}

/* ---- the rollup -------------------------------------------------------------------------------- */

/* The progress of another network's rollup must neither skip nor remove pages: its values are zero. */
static void on_applied(void *context, const struct rollup_read *read)
{
    struct feeder *feeder = context;

    if (read->status == ERR_IO || read->status == ERR_MALFORMED) return;
    if (read->status == ERR_CONFIG && !feeder->rollup_is_foreign)
        log_error("feeder: --rollup-node-url: %s; its progress is ignored", read->error.text);
    feeder->rollup_is_foreign = read->status == ERR_CONFIG;
    feeder->applied = read->values.applied;
    feeder->knows_applied = true;
    /* What the rollup has applied for good without us it had from elsewhere. */
    if (feeder->applied > feeder->last) {
        stop(feeder, &feeder->stream);
        feeder->last = feeder->applied;
    }
    follow(feeder);
}

static void on_head(void *context, int32_t level, const char *hash)
{
    struct feeder *feeder = context;
    const struct rollup_source source = {.committee = lineage_first(feeder->options.lineage),
                                         .namespace = lineage_namespace(feeder->options.lineage),
                                         .prefix = feeder->options.prefix};

    (void)level;
    (void)hash;
    rollup_get_values(feeder->rollup, on_applied, feeder, &source, "finalized", ROLLUP_APPLIED);
}

/* ---- pages out --------------------------------------------------------------------------------- */

/* True when the pages of a pre-block are needed no longer where they are. */
static bool may_go(const struct feeder *feeder, const struct page_list *list)
{
    const bool is_old = clock_wall_ms() >= list->written_ms + feeder->options.keep_ms;

    if (feeder->rollup != NULL && (!feeder->knows_applied || list->preblock > feeder->applied))
        return false;
    return is_old || is_crowded(feeder);
}

/* A page that a later pre-block has, too, goes with that one. */
static void remove_pages(struct feeder *feeder, const struct page_list *list)
{
    page_index_clear_read_error(feeder->index);
    for (uint32_t i = 0; i < list->count; i++) {
        const uint64_t latest = page_index_find(feeder->index, &list->digests[i]);
        if (page_index_read_failed(feeder->index)) return;
        if (latest <= list->preblock) preimages_remove(feeder->pages, &list->digests[i]);
    }
    if (!page_index_drop(feeder->index, list->preblock)) return;
    feeder->pages_count = u64_minus(feeder->pages_count, list->count);
}

static void sweep(struct feeder *feeder)
{
    struct page_list list;

    for (uint32_t i = 0; i < SWEEP_MAX; i++) {
        if (!page_index_next(feeder->index, &list, feeder->swept)) {
            feeder->swept = 0;
            return;
        }
        feeder->swept = list.preblock;
        if (may_go(feeder, &list)) remove_pages(feeder, &list);
        free(list.digests);
    }
}

/* ---- what was there before --------------------------------------------------------------------- */

static void on_again(void *context, struct da_preblock *preblock)
{
    struct feeder *feeder = context;
    const uint64_t at = preblock->header.index;

    const bool written = write_pages(feeder, preblock, preblock->pages_count);

    da_preblock_free(preblock);
    feeder->read_again++;
    if (!written || at >= feeder->again_last) stop(feeder, &feeder->again);
    waiters_wake(feeder->waits);
}

static void mark_gone(void *owner, void *context)
{
    struct feeder *feeder = owner;
    struct wait *wait = context;

    if (page_index_find(feeder->index, &wait->digest) == feeder->again_first) wait->is_gone = true;
}

static void on_again_ended(void *context, const struct stream_end *end)
{
    struct feeder *feeder = context;

    log_warn("feeder: pages of pre-block %" PRIu64 " are kept by no consensus node: %s",
             feeder->again_first, end->reason);
    waiters_each(feeder->waits, mark_gone);
    stop(feeder, &feeder->again);
}

static void read_again(struct feeder *feeder, uint64_t preblock)
{
    /* The kernel asks for headers from the last one down, and for pages from the first one up. */
    const uint64_t before =
        u64_minus(preblock, preblock + 1 == feeder->again_first ? READ_AGAIN : 1);
    const struct consensus_follow follow = {
        .from = before, .on_preblock = on_again, .on_ended = on_again_ended, .context = feeder};

    if (feeder->again != NULL) return;
    feeder->again_first = before + 1;
    feeder->again_last = u64_min(before + READ_AGAIN, feeder->last);
    feeder->again = consensus_open_stream(feeder->options.consensus, &follow);
}

/* Once after a start: writes lost pages again while the members still have them. Requests go first. */
static void check_pages(struct feeder *feeder)
{
    struct page_list list;

    for (uint32_t pages = 0; pages < CHECK_PAGES_MAX && feeder->checked < feeder->check_end &&
                             feeder->again == NULL && waiters_count(feeder->waits) == 0;
         pages += list.count + 1) {
        if (!page_index_next(feeder->index, &list, feeder->checked)) {
            feeder->checked = feeder->check_end;
            return;
        }
        feeder->checked = list.preblock;
        if (list.preblock <= feeder->check_end && !may_go(feeder, &list) &&
            !page_list_is_whole(&list, feeder->pages)) {
            log_warn("feeder: %s lacks pages of pre-block %" PRIu64 "; reading it again",
                     feeder->options.pages_directory, list.preblock);
            read_again(feeder, list.preblock);
        }
        free(list.digests);
    }
}

/* ---- headers ahead ----------------------------------------------------------------------------- */

static void on_ahead(void *context, struct da_preblock *preblock)
{
    struct feeder *feeder = context;
    const uint64_t at = preblock->header.index;

    if (page_index_find(feeder->index, &preblock->digest) == 0)
        (void)write_pages(feeder, preblock, 0);
    da_preblock_free(preblock);
    waiters_wake(feeder->waits);
    if (waiters_count(feeder->waits) == 0 || at >= feeder->last + REVEAL_HEADERS_MAX)
        stop(feeder, &feeder->ahead);
}

static void on_ahead_ended(void *context, const struct stream_end *end)
{
    struct feeder *feeder = context;

    (void)end;
    stop(feeder, &feeder->ahead);
}

/* Anybody can post a certificate ahead of a full feeder. The kernel then asks for the headers before
 * it, and applies nothing that would make room until it has them. */
static void read_headers_ahead(struct feeder *feeder)
{
    const struct consensus_follow follow = {.from = feeder->last,
                                            .on_preblock = on_ahead,
                                            .on_ended = on_ahead_ended,
                                            .context = feeder};

    if (feeder->ahead == NULL)
        feeder->ahead = consensus_open_stream(feeder->options.consensus, &follow);
}

/* ---- requests ---------------------------------------------------------------------------------- */

static void reply(struct feeder *feeder, struct http_request *request, const void *page, size_t len)
{
    const int fd = http_reply_stream(request, "application/octet-stream");

    if (fd < 0) return;
    feeder->served += write(fd, page, len) == (ssize_t)len;
    close(fd);
}

/* True when the page was there, and is the answer. */
static bool serve(struct feeder *feeder, struct http_request *request, const struct digest *digest)
{
    uint8_t page[PAGE_BYTES];
    const size_t len = is_ipfs_only(feeder) ? 0 : preimages_get(feeder->pages, page, digest);

    if (len > 0) reply(feeder, request, page, len);
    return len > 0;
}

static void wait_free(struct wait *wait)
{
    wait->feeder->remote_count -= wait->is_remote;
    http_call_cancel(wait->call);
    gateways_cancel(wait->fetch);
    free(wait);
}

static bool serve_wait(void *feeder, void *context, bool is_last)
{
    struct wait *wait = context;

    if (!serve(feeder, wait->request, &wait->digest)) {
        if (!is_last) return false;
        http_fail(wait->request, 504, "timeout", "nobody has this page yet");
    }
    wait_free(wait);
    return true;
}

static void refuse_at_close(void *feeder, void *context)
{
    struct wait *wait = context;

    (void)feeder;
    http_fail(wait->request, 503, "closing", "the feeder ends");
    wait_free(wait);
}

static void wait_answer(struct wait *wait, struct bytes page)
{
    reply(wait->feeder, wait->request, page.data, page.len);
    waiters_remove(wait->waiter);
    wait_free(wait);
}

static void on_gateway(void *context, struct bytes page)
{
    struct wait *wait = context;

    wait->fetch = NULL;
    wait_answer(wait, page);
}

static void on_peer(void *context, const struct http_response *response)
{
    struct wait *wait = context;
    struct digest digest;

    wait->call = NULL;
    http_backoff_note(wait->backoff, response, clock_now_us());
    if (response->code != 200) return;
    wait->backoff->pause_us = 0;
    crypto_hash_one(&digest, response->body.data, response->body.len);
    if (!digest_equal(&digest, &wait->digest)) return;
    wait_answer(wait, response->body);
}

static void ask_peer(struct feeder *feeder, struct wait *wait)
{
    char path[80] = "/00";

    if (wait->call != NULL || feeder->options.peers_count == 0 || wait->ticks % PEER_TICKS != 1)
        return;
    const uint32_t peer = wait->peer++ % feeder->options.peers_count;
    wait->backoff = &feeder->peer_backoffs[peer];
    if (clock_now_us() < wait->backoff->until_us) return;
    hex_encode(path + 3, wait->digest.bytes, sizeof wait->digest.bytes);
    memcpy(path + strlen(path), "?known=1", sizeof "?known=1");
    const struct http_call_options options = {
        .url = feeder->options.peers[peer],
        .tls = feeder->options.peers[peer].is_https ? feeder->options.roots : NULL,
        .method = "GET",
        .path = path,
        .timeout_ms = PEER_ANSWER_MS,
        .response_bytes_max = PAGE_BYTES,
        .on_done = on_peer,
        .context = wait,
    };
    wait->call = http_call_start(feeder->base, &options);
}

void feeder_get(struct feeder *feeder,
                struct http_request *request,
                const struct digest *digest,
                bool waits)
{
    if (serve(feeder, request, digest)) return;
    if (!is_ipfs_only(feeder)) page_index_clear_read_error(feeder->index);
    if (!waits && !is_ipfs_only(feeder) && page_index_find(feeder->index, digest) == 0) {
        if (page_index_read_failed(feeder->index))
            http_fail(request, 500, "internal", "the page index cannot be read; the log says why");
        else
            http_fail(request, 404, "not_found", "no pre-block is known that has this page");
        return;
    }
    if (waiters_count(feeder->waits) == WAITS_MAX ||
        (!request->is_local && feeder->remote_count == WAITS_REMOTE_MAX)) {
        http_fail(request, 503, "busy", "too many wait for pages");
        return;
    }
    struct wait *wait = calloc(1, sizeof *wait);
    CHECK(wait != NULL);
    *wait = (struct wait){
        .feeder = feeder, .request = request, .digest = *digest, .is_remote = !request->is_local};
    wait->waiter = waiters_add(feeder->waits, serve_wait, wait, waits ? WAIT_MS : KNOWN_WAIT_MS);
    feeder->remote_count += wait->is_remote;
    if (feeder->options.gateways != NULL)
        wait->fetch = gateways_fetch(feeder->options.gateways, digest, on_gateway, wait);
}

/* What else can be done for one that waits. */
static void look_at_wait(void *owner, void *context)
{
    struct feeder *feeder = owner;
    struct wait *wait = context;
    const uint64_t preblock =
        is_ipfs_only(feeder) ? 0 : page_index_find(feeder->index, &wait->digest);

    wait->ticks++;
    if (preblock == 0 && wait->ticks == 1 && feeder->paused && !wait->is_remote)
        read_headers_ahead(feeder);
    if (preblock == 0 || wait->is_gone)
        ask_peer(feeder, wait);
    else if (!wait->is_remote || !is_crowded(feeder)) /* the last room is for the own rollup */
        read_again(feeder, preblock);
}

static void *sync_pages(void *context)
{
    struct feeder *feeder = context;

    preimages_sync(feeder->pages);
    atomic_store(&feeder->is_made, true);
    return NULL;
}

static void end_safe(struct feeder *feeder)
{
    if (!feeder->has_safe_maker) return;
    CHECK(pthread_join(feeder->safe_maker, NULL) == 0);
    feeder->safe = feeder->safe_soon;
    feeder->has_safe_maker = false;
    page_index_set_last(feeder->index, feeder->safe);
}

/* Whatever happens to the power, what is up to here was written; known when the thread is done. */
static void begin_safe(struct feeder *feeder)
{
    if (feeder->last == feeder->safe || feeder->has_safe_maker) return;
    feeder->has_safe_maker = true;
    feeder->safe_soon = feeder->last;
    atomic_store(&feeder->is_made, false);
    CHECK(pthread_create(&feeder->safe_maker, NULL, sync_pages, feeder) == 0);
}

static void on_tick(evutil_socket_t fd, short what, void *context)
{
    struct feeder *feeder = context;

    (void)fd;
    (void)what;
    if (!is_ipfs_only(feeder)) sweep(feeder);
    keep_pace(feeder);
    waiters_wake(feeder->waits);
    waiters_each(feeder->waits, look_at_wait);
    check_pages(feeder);
    if (feeder->stream == NULL && ++feeder->idle_ticks > IDLE_TICKS) follow(feeder);
    if (atomic_load(&feeder->is_made)) end_safe(feeder);
    if (++feeder->safe_ticks <= SAFE_TICKS) return;
    feeder->safe_ticks = 0;
    begin_safe(feeder);
}

/* ---- life -------------------------------------------------------------------------------------- */

/* False for a pre-block that was written by a release whose feeder served no headers. */
static bool has_header(struct feeder *feeder, uint64_t preblock)
{
    uint8_t page[PAGE_BYTES];
    struct page_list list;

    if (!page_index_next(feeder->index, &list, preblock - 1)) return true;
    const size_t len =
        list.count > 0 ? preimages_get(feeder->pages, page, &list.digests[list.count - 1]) : 0;
    free(list.digests);
    return len == PREBLOCK_HEADER_BYTES &&
           (page[0] == PREBLOCK_VERSION || page[0] == PREBLOCK_VERSION_NAMESPACE);
}

/* Where it was when it ended, and what is on disk since then. */
static void resume(struct feeder *feeder)
{
    struct page_list list = {.preblock = 0};
    uint64_t first = UINT64_MAX;

    feeder->last = feeder->safe = page_index_last(feeder->index);
    while (page_index_next(feeder->index, &list, list.preblock)) {
        first = u64_min(first, list.preblock);
        feeder->pages_count += list.count;
        free(list.digests);
    }
    if (first <= feeder->last && !has_header(feeder, feeder->last)) feeder->last = first - 1;
    feeder->check_end = feeder->last;
}

static enum status open_storage(struct feeder *feeder, struct error_line *error)
{
    const struct feeder_options *options = &feeder->options;

    enum status status = preimages_open(&feeder->pages, options->pages_directory, NULL, error);
    if (status == OK)
        status = page_index_open(&feeder->index, options->data_directory, options->lineage, error);
    if (status == OK) resume(feeder);
    if (status == OK && page_index_read_failed(feeder->index))
        status =
            error_line_set(error, ERR_IO, "%s: the page index cannot be read; the log says why",
                           options->data_directory);
    return status;
}

enum status feeder_open(struct feeder **ret,
                        struct event_base *base,
                        const struct feeder_options *options,
                        struct error_line *error)
{
    struct feeder *feeder = calloc(1, sizeof *feeder);

    CHECK(feeder != NULL);
    feeder->base = base;
    feeder->options = *options;
    const enum status status = is_ipfs_only(feeder) ? OK : open_storage(feeder, error);
    if (status != OK) {
        page_index_close(feeder->index);
        preimages_close(feeder->pages);
        free(feeder);
        return status;
    }
    feeder->waits = waiters_new(base, feeder);
    feeder->tick = event_new(base, -1, EV_PERSIST, on_tick, feeder);
    CHECK(feeder->tick != NULL);
    event_add(feeder->tick, &tick_time);
    if (options->node == NULL) {
        follow(feeder);
    } else {
        const struct rollup_client_options client = {
            .node = *options->node,
            .node_tls = options->node->is_https ? options->roots : NULL,
            .on_head = on_head,
            .context = feeder,
        };
        feeder->rollup = rollup_client_open(base, &client);
    }
    *ret = feeder;
    return OK;
}

void feeder_close(struct feeder *feeder)
{
    if (feeder == NULL) return;
    waiters_close(feeder->waits, refuse_at_close);
    stop(feeder, &feeder->stream);
    stop(feeder, &feeder->again);
    stop(feeder, &feeder->ahead);
    rollup_client_close(feeder->rollup);
    event_free(feeder->tick);
    end_safe(feeder);
    begin_safe(feeder);
    end_safe(feeder);
    page_index_close(feeder->index);
    preimages_close(feeder->pages);
    free(feeder);
}

struct feeder_status feeder_get_status(const struct feeder *feeder)
{
    return (struct feeder_status){
        .last = feeder->last,
        .applied = feeder->applied,
        .pages = feeder->pages_count,
        .bytes = disk_bytes(feeder),
        .served = feeder->served,
        .read_again = feeder->read_again,
        .waiting = waiters_count(feeder->waits),
        .consensus_up = is_ipfs_only(feeder) || consensus_is_up(feeder->options.consensus),
        .rollup_up = feeder->rollup == NULL || rollup_client_is_up(feeder->rollup),
        .rollup_is_foreign = feeder->rollup_is_foreign,
        .full = feeder->paused,
        .write_error = feeder->write_error,
    };
}
