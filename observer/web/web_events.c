/* The start of a stream of pre-blocks. One after a pre-block that does not exist would be silent, and then skip pre-blocks. */
#include <inttypes.h>
#include <stdlib.h>

#include "observer/web/json.h"
#include "observer/web/web_internal.h"

/* The members are asked each second, so they have confirmed a new pre-block by then. */
#define EARLY_WAIT_MS 3000u

/* Each holds a connection, as a waiter of session.c does. */
#define EARLY_READERS_MAX 48u

/* False with the reply made, unless the chain may have pre-block `after` with the request's `digest`. If the archive does not have
 * that index, the reader checks the next pre-block's `previous`. */
static bool check_digest(const struct web *web,
                         struct http_request *request,
                         uint64_t after,
                         bool is_ahead)
{
    const char *text = http_query(request, "digest");
    struct archive_block block;
    struct digest digest;

    if (text == NULL) return true;
    if (!hex_decode(digest.bytes, sizeof digest.bytes, text, strlen(text))) {
        http_fail(request, 400, "bad_request", "digest: expected 64 hex digits");
        return false;
    }
    const bool is_here =
        after > 0 && after >= archive_first(web->archive) && after <= archive_last(web->archive);
    const bool differs =
        is_here
            ? archive_block(web->archive, &block, after) && !digest_equal(&digest, &block.digest)
            : is_ahead && watch_lacks_preblock(observer_watch(web->observer), after);
    if (differs)
        http_fail(request, 409, "wrong_chain",
                  "the chain has changed: it has %s pre-block %" PRIu64, is_here ? "another" : "no",
                  after);
    return !differs;
}

/* With the digest of pre-block `after`, so that a reader with a bare index learns which chain it waits on. */
static json_t *first_state(const struct web *web, uint64_t after)
{
    json_t *state = json_status(web->observer, OBSERVER_SECONDS);
    struct archive_block block;

    if (after > 0 && after >= archive_first(web->archive) && after <= archive_last(web->archive) &&
        archive_block(web->archive, &block, after))
        json_object_set_new(state, "digest", json_digest(&block.digest));
    return state;
}

/* After `after` or the header that browsers send when they connect again; else from now on. False if the request must wait. */
static bool answer(void *owner, void *context, bool is_last)
{
    const struct web *web = owner;
    struct http_request *request = context;
    const uint64_t first = archive_first(web->archive), last = archive_last(web->archive);
    const uint64_t newest = u64_max(last, watch_certified(observer_watch(web->observer)));
    const char *known = http_header(request, "Last-Event-ID");
    uint64_t after, dag;

    if (!web_query_number(&after, request, "after", last, INT64_MAX) ||
        !web_query_number(&dag, request, "dag", 0, 1))
        return true;
    if (known != NULL) after = strtoull(known, NULL, 10);
    if (after > newest && !is_last) return false;
    if (known == NULL && !check_digest(web, request, after, after > newest)) return true;
    if (after > newest)
        http_fail(request, 503, "behind",
                  "after: the newest pre-block that this observer knows of is %" PRIu64
                  ", expected %" PRIu64,
                  newest, after);
    else if (after >= last && observer_has_ended(web->observer))
        http_fail(request, 409, "wrong_chain",
                  "the chain has changed: " ANSWER_REPLACED
                  ", whose last pre-block here is %" PRIu64,
                  last);
    else if (after + 1 < first)
        http_fail(request, 404, "not_found", "pre-blocks %" PRIu64 " to %" PRIu64 " are here",
                  first, last);
    else
        events_listen(web->events, request, first_state(web, after), after, dag != 0);
    return true;
}

void web_get_events(void *context, struct http_request *request)
{
    struct web *web = context;

    if (!answer(web, request, waiters_count(web->early) == EARLY_READERS_MAX))
        waiters_add(web->early, answer, request, EARLY_WAIT_MS);
}

static void refuse_at_close(void *web, void *request)
{
    (void)web;
    http_fail(request, 503, "unavailable", "the observer is stopping");
}

void web_events_close(struct web *web)
{
    waiters_close(web->early, refuse_at_close);
}
