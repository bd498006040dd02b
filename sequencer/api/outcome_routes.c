/* One outcome by its id, lists of outcomes, and the start of a stream. */
#include <inttypes.h>

#include "sequencer/api/cursors.h"
#include "sequencer/api/internal.h"

#define LIST_DEFAULT 100u
#define LIST_MAX     1000u

/* A page ends once it has so many changed rows and declarations of tables. */
#define LIST_ROWS_MAX 1000u

/* For a cursor from a sequencer that is slightly ahead of this one. */
#define CURSOR_WAIT_MS 2000u

static void fail_incomplete(struct http_request *request,
                            const struct outcomes_view *view,
                            bool has_run)
{
    http_fail(request, 503, "incomplete",
              "%sthis sequencer's history is incomplete before pre-block %" PRIu64 "; %s",
              has_run ? "the call ran, but " : "", outcome_header_complete_from(view->header),
              view->header->has_gap ||
                      (view->is_rebuild_expected &&
                       view->header->complete_from > outcome_header_unpruned(view->header))
                  ? "it is replaying that range"
                  : "ask another one");
}

static bool answer_outcome(void *owner, void *context, bool is_last)
{
    struct http_api *api = owner;
    struct http_request *request = context;
    const struct outcomes_view view = ahead_outcomes(api->ahead);
    const char *reason;
    struct outcome_row row;
    struct outcome_id id;
    int wants_final = -1, has_rows = 0;

    if (!outcome_id_parse(&id, strrchr(request->path, '/') + 1)) {
        http_fail(request, 400, "bad_request", "id: expected " OUTCOME_ID_FORMS);
        return true;
    }
    if (!request_choice(&wants_final, request, "wait", "optimistic", "final") ||
        !request_choice(&has_rows, request, "rows", "false", "true"))
        return true;
    const bool may_wait = wants_final >= 0 && !is_last;
    if (may_wait && ahead_state(api->ahead, &reason) == NULL) return false;
    if (!request_outcomes(api, request)) return true;
    const bool is_found = ahead_find_outcome(&row, api->ahead, &id);
    /* An item has only one outcome, even if that is a duplicate. */
    const bool is_doubtful = (!is_found || id.type == OUTCOME_ID_HASH) &&
                             outcomes_may_lack(&view, is_found ? &row : NULL);
    if (may_wait &&
        (!is_found || is_doubtful || (wants_final && !outcomes_is_final(&view, row.place)))) {
        if (is_found && !is_doubtful)
            waits_until(api->waits, WAIT_VERIFIED, place_preblock(row.place));
        else
            waits_until_outcome(api->waits, &id);
        return false;
    }
    if (is_doubtful)
        fail_incomplete(request, &view, is_found && row.outcome.status == OUTCOME_DUPLICATE);
    else if (is_found && wants_final > 0 && !outcomes_is_final(&view, row.place))
        http_reply_json(request, 503,
                        json_pack("{s:s, s:s, s:o}", "code", "behind", "message",
                                  "the outcome is not final yet", "outcome",
                                  rows_outcome_json(&row, &view, has_rows)));
    else if (is_found)
        http_reply_json(request, 200, rows_outcome_json(&row, &view, has_rows));
    else
        http_fail(request, 404, "not_found",
                  "this sequencer has no such outcome, from pre-block %" PRIu64 " on",
                  view.header->complete_from);
    return true;
}

void api_get_outcome(void *context, struct http_request *request)
{
    request_wait(context, request, answer_outcome);
}

void api_get_outcome_rows(void *context, struct http_request *request)
{
    const struct http_api *api = context;
    const struct outcomes_view view = ahead_outcomes(api->ahead);
    const char *name = http_query(request, "part");
    json_t *part;

    if (!request_outcomes(api, request)) return;
    const enum status status = rows_part_json(&part, &view, name != NULL ? name : "");
    if (status == OK)
        http_reply_json(request, 200, part);
    else if (status == ERR_MALFORMED)
        http_fail(request, 400, "bad_request", "part: expected the more_rows of an outcome");
    else
        http_fail(request, 404, "not_found", "this sequencer has no outcome with those rows");
}

/* ---- lists and streams ----------------------------------------------------------------------- */

/* False with the reply made, here and below. */
static bool read_filter(struct outcome_filter *filter, struct http_request *request)
{
    const char *account = http_query(request, "account");
    const char *asset = http_query(request, "token");
    const char *event = http_query(request, "event");
    const char *kind = http_query(request, "kind");
    const char *problem = NULL;
    struct dsn_address address;
    struct dsn_token token;
    int has_rows = 0;

    if (!request_choice(&has_rows, request, "rows", "false", "true")) return false;
    filter->has_rows = has_rows;
    filter->is_migration = kind != NULL && strcmp(kind, "migration") == 0;
    if (filter->is_migration) kind = outcome_kind_name(OUTCOME_END_BLOCK);
    if (account != NULL && wallet_address_parse(&address, text_view(account)))
        filter->tags[filter->count++] =
            tag_make(TAG_ACCOUNT, (struct bytes){address.bytes, sizeof address.bytes});
    else if (account != NULL)
        problem =
            "account: expected an address such as tz1..., KT1... or 0x..., with a valid checksum";
    if (asset != NULL && token_parse(&token, text_view(asset)))
        filter->tags[filter->count++] = tag_of_token(&token);
    else if (asset != NULL)
        problem = "token: expected KT1...:ID or KT1...:ticket:HEX";
    if (event != NULL) filter->tags[filter->count++] = tag_make(TAG_EVENT, text_view(event));
    if (event != NULL && event[0] == '\0') problem = "event: expected the name of an event";
    filter->has_kind = kind != NULL;
    while (kind != NULL && filter->kind < OUTCOME_KINDS &&
           strcmp(kind, outcome_kind_name(filter->kind)) != 0)
        filter->kind++;
    if (filter->kind == OUTCOME_KINDS)
        problem = "kind: expected transaction, forced, deposit, end_block, timer or migration";
    if (problem != NULL) http_fail(request, 400, "bad_request", "%s", problem);
    return problem == NULL;
}

/* Leaves the cursor as it is if `text` is NULL. A cursor that is ahead is never moved back, so its reader can lose nothing. */
static enum request_progress read_cursor(struct outcome_cursor *cursor,
                                         const struct http_api *api,
                                         struct http_request *request,
                                         const char *text,
                                         bool is_descending,
                                         bool is_last)
{
    const struct outcomes_view view = ahead_outcomes(api->ahead);
    uint64_t index;

    if (text == NULL) return REQUEST_READY;
    const enum cursor_origin origin = cursor_parse(cursor, api->sequencer, text);
    if (origin == CURSOR_FOREIGN) {
        http_fail(request, 409, "bad_cursor",
                  "after: the cursor is of another rollup or an earlier network, or is damaged");
        return REQUEST_FAILED;
    }
    if (origin == CURSOR_MALFORMED) {
        if (!text_read_decimal(&index, text_view(text), 0)) {
            http_fail(request, 400, "bad_request",
                      "after: expected a cursor or a pre-block's index");
            return REQUEST_FAILED;
        }
        *cursor = outcomes_cursor_after(&view, index);
        if (is_descending) cursor->final = cursor->seen = place_before(index);
    }
    /* A descending list can begin at any index, and its cursor stays there until it finds an outcome. */
    const bool is_bound =
        is_descending && (origin == CURSOR_MALFORMED || cursor->seen.preblock == UINT64_MAX);
    if (is_bound || !cursor_is_ahead(api->sequencer, cursor)) return REQUEST_READY;
    waits_until(api->waits, WAIT_APPLIED, cursor->seen.preblock);
    if (!is_last) return REQUEST_WAITS;
    const bool is_unknown = origin != CURSOR_OURS && cursor_is_unknown(api->sequencer, cursor);
    http_fail(
        request, is_unknown ? 409 : 503, is_unknown ? "bad_cursor" : "behind",
        "after: is beyond the newest outcome of this sequencer, which is at pre-block %" PRIu64,
        ahead_figures(api->ahead).optimistic);
    return REQUEST_FAILED;
}

struct page {
    json_t *outcomes;
    uint64_t limit;
    const struct outcomes_view *view;
    bool has_rows;
    size_t rows;
};

static bool add_to_page(void *context, const struct outcome_row *row, enum outcome_news news)
{
    struct page *page = context;
    json_t *outcome = rows_outcome_json(row, page->view, page->has_rows);

    (void)news;
    page->rows += json_array_size(json_object_get(outcome, "rows")) +
                  json_array_size(json_object_get(outcome, "tables"));
    json_array_append_new(page->outcomes, outcome);
    return json_array_size(page->outcomes) < page->limit && page->rows < LIST_ROWS_MAX;
}

/* False: it waits. */
static bool reply_list(const struct http_api *api,
                       struct http_request *request,
                       struct outcome_reader *reader,
                       bool is_descending,
                       bool is_last)
{
    const struct outcomes_view view = ahead_outcomes(api->ahead);
    struct page page = {.limit = LIST_DEFAULT, .view = &view, .has_rows = reader->filter.has_rows};
    struct outcome_cursor *cursor = &reader->cursor;
    struct place after = {0}, until = place_last(UINT64_MAX);
    char text[CURSOR_TEXT_MAX];
    uint64_t preblock = UINT64_MAX;

    if (!request_number(&page.limit, request, "limit", 1, LIST_MAX) ||
        !request_number(&preblock, request, "preblock", 0, INT64_MAX))
        return true;
    if (preblock != UINT64_MAX) {
        after = place_before(preblock);
        until = place_last(preblock);
        cursor->seen =
            is_descending ? place_min(cursor->seen, until) : place_max(cursor->seen, after);
        cursor->final = cursor->seen;
    }
    if (!is_descending && outcomes_must_wait(reader, &view)) {
        if (is_last)
            http_fail(request, 503, "incomplete",
                      "this sequencer is rebuilding the outcomes before pre-block %" PRIu64,
                      outcomes_complete_from(reader, &view));
        return is_last;
    }
    page.outcomes = json_array();
    reader->take = add_to_page;
    reader->context = &page;
    const bool has_more = is_descending ? outcomes_list_back(reader, &view, after)
                                        : outcomes_list(reader, &view, until);
    cursor_text(text, api->sequencer, cursor);
    json_t *answer = outcome_head_json(api->ahead);
    json_object_set_new(answer, "complete_from",
                        json_integer((json_int_t)u64_max(outcome_header_complete_from(view.header),
                                                         outcomes_complete_from(reader, &view))));
    json_object_set_new(answer, "outcomes", page.outcomes);
    json_object_set_new(answer, "cursor", json_string(text));
    json_object_set_new(answer, "more", json_boolean(has_more));
    http_reply_json(request, 200, answer);
    return true;
}

static bool answer_outcomes(void *owner, void *context, bool is_last)
{
    struct http_api *api = owner;
    struct http_request *request = context;
    const struct outcomes_view view = ahead_outcomes(api->ahead);
    const char *accept = http_header(request, "Accept");
    const bool is_stream = strcmp(request->path, "/v1/outcomes") != 0 || /* an observer's */
                           (accept != NULL && strstr(accept, "text/event-stream") != NULL);
    const char *after = is_stream ? http_header(request, "Last-Event-ID") : NULL;
    struct outcome_reader reader = {0};
    int is_descending = 0;

    if (!read_filter(&reader.filter, request) || !request_outcomes(api, request) ||
        (!is_stream && !request_choice(&is_descending, request, "order", "asc", "desc")))
        return true;
    reader.cursor = is_stream ? outcomes_cursor_now(&view)
                              : outcomes_cursor_after(&view, is_descending ? UINT64_MAX : 0);
    if (is_stream && reader.filter.has_rows &&
        reader.cursor.final.preblock + 1 < view.header->rows_from)
        reader.cursor = outcomes_cursor_after(&view, view.header->rows_from - 1);
    if (after == NULL || after[0] == '\0') after = http_query(request, "after");
    struct outcome_cursor given;
    const enum cursor_origin origin =
        after != NULL ? cursor_parse(&given, api->sequencer, after) : CURSOR_MALFORMED;
    const bool is_replayed = is_stream && (origin == CURSOR_REPLAYED || origin == CURSOR_REWOUND);

    if (origin == CURSOR_REWOUND && !is_stream) { /* a list cannot tell of a gap */
        http_fail(request, 409, "bad_cursor",
                  "after: dsn rewind has deleted the cursor's pre-block");
        return true;
    }
    /* After a rewind, the stream continues where the history ends now. */
    if (is_replayed && is_last && cursor_is_unknown(api->sequencer, &given)) after = NULL;
    const enum request_progress progress =
        read_cursor(&reader.cursor, api, request, after, is_descending, is_last);
    if (progress != REQUEST_READY) return progress == REQUEST_FAILED;
    if (!is_stream) return reply_list(api, request, &reader, is_descending, is_last);
    outcome_streams_add(api->streams, request, &reader, is_replayed);
    return true;
}

void api_get_outcomes(void *context, struct http_request *request)
{
    request_wait_for(context, request, answer_outcomes, CURSOR_WAIT_MS);
}

void api_get_outcome_page(void *context, struct http_request *request)
{
    const struct http_api *api = context;

    if (!waits_ask(api->waits, answer_outcomes, request, http_query(request, "last") != NULL))
        http_reply_json(request, 202, json_object());
}
