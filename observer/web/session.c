#include "observer/web/session.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define CHAIN_DIGITS     8u
#define INDEX_DIGITS_MAX 18u

/* Each pre-block asks them all. */
#define WAITERS_MAX 48u

/* After this time, another replica is likely to answer sooner. */
#define WAIT_MS 1000u

struct sessions {
    struct archive *archive;
    char chain[CHAIN_DIGITS + 1];
    struct waiters *waiters;
    struct session_counters counters;
};

static bool is_token(const char *text)
{
    if (strspn(text, "0123456789abcdef") != CHAIN_DIGITS || text[CHAIN_DIGITS] != '.') return false;
    const char *index = text + CHAIN_DIGITS + 1;
    const size_t digits = strspn(index, "0123456789");
    return digits > 0 && digits <= INDEX_DIGITS_MAX && index[digits] == '\0';
}

uint64_t sessions_seen(const struct sessions *sessions, const struct http_request *request)
{
    const char *token = sessions != NULL ? http_query(request, "seen") : NULL;

    if (token == NULL || !is_token(token) || strncmp(token, sessions->chain, CHAIN_DIGITS) != 0)
        return 0;
    return strtoull(token + CHAIN_DIGITS + 1, NULL, 10);
}

void sessions_stamp(const struct sessions *sessions, struct http_request *request, uint64_t index)
{
    char token[32];

    if (sessions == NULL) return;
    (void)snprintf(token, sizeof token, "%s.%" PRIu64, sessions->chain,
                   u64_max(index, sessions_seen(sessions, request)));
    http_set_header(request, "DSN-Seen", token);
}

static void refuse(void *owner, void *context)
{
    struct sessions *sessions = owner;
    struct http_request *request = context;

    sessions->counters.refused++;
    http_close_after(request);
    http_fail(request, 503, "replica_behind",
              "this replica has pre-block %" PRIu64 ", and you have seen %" PRIu64 "; ask again",
              archive_last(sessions->archive), sessions_seen(sessions, request));
}

static bool answer(void *owner, void *context, bool is_last)
{
    struct sessions *sessions = owner;
    struct http_request *request = context;
    const uint64_t last = archive_last(sessions->archive);

    if (last < sessions_seen(sessions, request)) {
        if (is_last) refuse(sessions, request);
        return is_last;
    }
    archive_clear_read_error(sessions->archive);
    sessions_stamp(sessions, request, last);
    http_handle(request);
    return true;
}

static void begin_wait(struct sessions *sessions, struct http_request *request)
{
    if (waiters_count(sessions->waiters) == WAITERS_MAX) {
        refuse(sessions, request);
        return;
    }
    waiters_add(sessions->waiters, answer, request, WAIT_MS);
    sessions->counters.waited++;
}

static bool reads_archive(const struct http_request *request)
{
    static const char *const prefixes[] = {"/v1/status", "/v1/preblocks", "/v1/transactions/",
                                           "/v1/events"};

    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++)
        if (strncmp(request->path, prefixes[i], strlen(prefixes[i])) == 0) return true;
    return false;
}

bool sessions_intercept(struct sessions *sessions, struct http_request *request)
{
    if (sessions == NULL) return false;
    const char *token = http_query(request, "seen");
    if (token != NULL && !is_token(token)) {
        http_fail(request, 400, "bad_request",
                  "seen: expected the header DSN-Seen of an earlier answer, such as 0a1b2c3d.41");
        return true;
    }
    if (!reads_archive(request)) return false;
    const uint64_t seen = sessions_seen(sessions, request), last = archive_last(sessions->archive);
    if (seen > last) {
        begin_wait(sessions, request);
        return true;
    }
    sessions_stamp(sessions, request, last);
    return false;
}

/* The handlers run in a later callback, when the pre-blocks under the same certificate are archived too. */
void sessions_wake(struct sessions *sessions)
{
    if (sessions != NULL) waiters_wake_later(sessions->waiters);
}

struct session_counters sessions_counters(const struct sessions *sessions)
{
    return sessions != NULL ? sessions->counters : (struct session_counters){0};
}

struct sessions *sessions_open(struct event_base *base,
                               struct archive *archive,
                               const struct digest *chain)
{
    struct sessions *sessions = calloc(1, sizeof *sessions);

    CHECK(sessions != NULL);
    sessions->archive = archive;
    hex_encode(sessions->chain, chain->bytes, CHAIN_DIGITS / 2);
    sessions->waiters = waiters_new(base, sessions);
    return sessions;
}

void sessions_close(struct sessions *sessions)
{
    if (sessions != NULL) waiters_close(sessions->waiters, refuse);
    free(sessions);
}
