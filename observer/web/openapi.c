#include "observer/web/openapi.h"

#include <ctype.h>
#include <stdio.h>

#include "common/json_parse.h"
#include "common/served/served.h"
#include "observer/embedded.h"

/* A name with a second meaning has a suffix after a colon, which the description omits. */
static const struct parameter {
    const char *name;
    const char *text;
    const char *pattern; /* NULL: a number, */
    json_int_t max;      /* from 0 to this */
} parameters[] = {
    {"preblock", "index or digest", "^([0-9]{1,18}|[0-9a-f]{64})$", 0},
    {"hash", "BLAKE2b-256 of the transaction's bytes", "^[0-9a-f]{64}$", 0},
    {"ticket",
     "the header DSN-Ticket of /readyz and 32 random hex digits, the same for each resend; none: "
     "this is no resend",
     "^([0-9a-f]{64}|none)$", 0},
    {"before", "the pre-blocks before this index, the newest first", NULL, INT64_MAX},
    {"after", "only what is after this pre-block; of lists the oldest first", NULL, INT64_MAX},
    {"time", "up to the first one of this time or later, ms since the Unix epoch", NULL, INT64_MAX},
    {"limit", "items of a page", NULL, 100},
    {"position", "from this place in the pre-block on", NULL, INT32_MAX},
    {"position:evidence", "from this item on", NULL, INT32_MAX},
    {"preblock:guest", "its index", "^[1-9][0-9]{0,17}$", 0},
    {"position:guest", "of the transaction in its pre-block, from 0", NULL, INT32_MAX},
    {"data", "1: with the bytes", NULL, 1},
    {"linked", "1: with the headers up to the handover, if at most 10,000", NULL, 1},
    {"link_after", "adds `link`, a page of the headers after this pre-block", NULL, INT64_MAX},
    {"known_epoch", "omits the handovers that lead to this epoch's committee", NULL, INT64_MAX},
    {"seen", "the highest DSN-Seen header of earlier answers", "^[0-9a-f]{8}\\.[0-9]{1,18}$", 0},
    {"history", "the header DSN-History of the answer that gave an index; 409 if it has changed",
     "^[0-9a-f]{32}(\\.[0-9]{1,10})?$", 0},
    {"digest", "of pre-block `after`; 409 if the chain has changed", "^[0-9a-f]{64}$", 0},
    {"dag", "1: with news of the DAG, before it is ordered", NULL, 1},
    {"id", "a transaction's hash, item-N, withdrawal-N, end-N or timer-N-K",
     "^([0-9a-f]{64}|(item|withdrawal|end|timer-[0-9]{1,18})-[0-9]{1,18})$", 0},
    {"wait", "optimistic: until it exists; final: until it is final", "^(optimistic|final)$", 0},
    {"timeout_ms", "the longest wait; default 10,000", NULL, 20000},
    {"account", "the sender, a receiver, or an address in an event",
     "^((tz[1-57a]|KT1)[1-9A-HJ-NP-Za-km-z]{33}|0x[0-9a-fA-F]{40})$", 0},
    {"token", "in a deposit, a withdrawal or an event",
     "^KT1[1-9A-HJ-NP-Za-km-z]{33}:([0-9]{1,37}|ticket:[0-9a-f]{40})$", 0},
    {"event", "the name of one of its events", "^[ -~]+$", 0},
    {"kind", "transaction, forced, deposit, end_block, timer or migration",
     "^(transaction|forced|deposit|end_block|timer|migration)$", 0},
    {"rows", "true: with the rows of tables that each outcome has changed", "^(true|false)$", 0},
    {"part", "`more_rows` of an outcome, or of the part before", "^[0-9a-f]{112}$", 0},
    {"preblock:filter", "only this pre-block; not for streams", NULL, INT64_MAX},
    {"after:cursor", "a cursor, or the index of a pre-block", "^[0-9][0-9.]*$", 0},
    {"order", "asc or desc; not for streams", "^(asc|desc)$", 0},
    {"limit:outcomes", "outcomes of a page, from 1; default 100", NULL, 1000},
    {"path", "in the durable storage, such as /state/app", "^(/|(/[A-Za-z0-9._-]+)+)$", 0},
    {"after_key", "only the names after this one", "^[A-Za-z0-9._-]*$", 0},
    {"limit:subkeys", "names of a page, from 1; without it, the answer has all", NULL, 10000},
    {"table", "the name of a table", "^[A-Za-z0-9_-]{1,24}$", 0},
    {"key", "all fields of a key, joined by commas or as a JSON array", "^.*$", 0},
    {"prefix", "only keys with these first fields, written as `key` is", "^.*$", 0},
    {"from", "the first fields of the lowest key", "^.*$", 0},
    {"to", "the first fields of the highest key", "^.*$", 0},
    {"order:rows", "asc or desc", "^(asc|desc)$", 0},
    {"limit:rows", "rows of a page, from 1; default 100", NULL, 1000},
    {"cursor", "`cursor` of the page before; 409 if the history has changed",
     "^([0-9a-f]{2})+([.][0-9a-f.]+)?$", 0},
    {"after:state", "waits until the state has this pre-block", NULL, INT64_MAX},
    {"final", "true: the state of the finalized L1 block", "^(true|false)$", 0},
    {"block", "head (optimistic), finalized, cemented, a level or a hash", "^[A-Za-z0-9]+$", 0},
    {"key:durable", "a path as the guest names it; empty: the root", "^(/[A-Za-z0-9._-]+)*$", 0},
    {"message", "an id that an injection returned", "^scmsg[1-9A-HJ-NP-Za-km-z]{50}$", 0},
    {"drop_duplicate", "true: omits the messages that such a request has ordered before",
     "^(true|false|yes|no|)$", 0},
    {"order:injection", "has no effect", NULL, INT64_MAX},
};

static const struct parameter *find(const char *name, int len)
{
    for (size_t i = 0; i < sizeof parameters / sizeof parameters[0]; i++)
        if (strncmp(parameters[i].name, name, (size_t)len) == 0 && parameters[i].name[len] == '\0')
            return &parameters[i];
    CHECK(false);
    return NULL;
}

static json_t *parameter_json(const struct parameter *parameter, bool in_path)
{
    json_t *schema = parameter->pattern != NULL
                         ? json_pack("{s:s, s:s}", "type", "string", "pattern", parameter->pattern)
                         : json_pack("{s:s, s:i, s:I}", "type", "integer", "minimum", 0, "maximum",
                                     parameter->max);

    return json_pack("{s:s%, s:s, s:b, s:s, s:o}", "name", parameter->name,
                     strcspn(parameter->name, ":"), "in", in_path ? "path" : "query", "required",
                     in_path || strcmp(parameter->name, "path") == 0 ||
                         strcmp(parameter->name, "part") == 0,
                     "description", parameter->text, "schema", schema);
}

/* Takes the next word off `*names`; its length, 0 at the end. */
static int next_name(const char **ret, const char **names)
{
    *names += strspn(*names, " ");
    *ret = *names;
    const int len = (int)strcspn(*names, " ");
    *names += len;
    return len;
}

/* "/v1/preblocks/{preblock}", and the parameters. */
static json_t *name_stars(char *ret_path, size_t size, const struct openapi_route *route)
{
    const char *names = route->names, *name;
    json_t *list = json_array();
    size_t at = 0;
    int len;

    for (const char *from = route->http.path; *from != '\0' && at + 64 < size; from++) {
        if (*from != '*') {
            ret_path[at++] = *from;
            continue;
        }
        len = next_name(&name, &names);
        CHECK(len > 0);
        at += (size_t)snprintf(ret_path + at, size - at, "{%.*s}", len, name);
        json_array_append_new(list, parameter_json(find(name, len), true));
    }
    ret_path[at] = '\0';
    while ((len = next_name(&name, &names)) > 0)
        json_array_append_new(list, parameter_json(find(name, len), false));
    return list;
}

static json_t *content(const char *type, json_t *schema)
{
    return json_pack("{s:{s:o}}", type, "schema", schema);
}

static json_t *reference(const char *schema)
{
    char path[80];

    snprintf(path, sizeof path, "#/components/schemas/%s", schema);
    return json_pack("{s:s}", "$ref", path);
}

/* A schema can have `x-media-type`, if it is not JSON, and `x-events`, the schema of a stream that the route also serves. */
static json_t *success(const struct openapi_route *route, const json_t *schemas)
{
    if (route->answer == NULL)
        return content("text/event-stream", json_pack("{s:s}", "type", "string"));
    const json_t *schema = json_object_get(schemas, route->answer);
    const char *type = json_string_value(json_object_get(schema, "x-media-type"));
    const char *events = json_string_value(json_object_get(schema, "x-events"));
    json_t *done = content(type != NULL ? type : "application/json", reference(route->answer));

    if (events != NULL)
        json_object_update_new(done, content("text/event-stream", reference(events)));
    return done;
}

static json_t *answers(const struct openapi_route *route, const json_t *schemas)
{
    json_t *done = success(route, schemas);
    const bool is_octez = served_is_node_path(route->http.path);
    json_t *refused = content("application/json", reference(is_octez ? "OctezErrors" : "Error"));

    if (is_octez)
        json_object_update_new(refused,
                               content("text/plain", json_pack("{s:s}", "type", "string")));
    return json_pack("{s:{s:s, s:o}, s:{s:s, s:o}}", "200", "description", "done", "content", done,
                     "default", "description", "refused", "content", refused);
}

static json_t *operation(const struct openapi_route *route, json_t *list, const json_t *schemas)
{
    json_t *json = json_pack("{s:s, s:o, s:o}", "summary", route->summary, "parameters", list,
                             "responses", answers(route, schemas));
    /* The answer's schema has `x-request` if the request's body is JSON. */
    json_t *body = json_object_get(json_object_get(schemas, route->answer), "x-request");

    if (body != NULL)
        json_object_set_new(json, "requestBody",
                            json_pack("{s:b, s:o}", "required", 1, "content",
                                      content("application/json", json_incref(body))));
    else if (route->http.body_bytes_max > 0)
        json_object_set_new(
            json, "requestBody",
            json_pack("{s:b, s:o}", "required", 1, "content",
                      content("application/octet-stream",
                              json_pack("{s:s, s:s, s:i, s:I}", "type", "string", "format",
                                        "binary", "minLength", 1, "maxLength",
                                        (json_int_t)route->http.body_bytes_max))));
    return json;
}

void openapi_add_to_all(json_t *description, const char *name)
{
    const struct parameter *parameter = find(name, (int)strlen(name));
    const char *path, *method;
    json_t *methods, *described;

    json_object_foreach(json_object_get(description, "paths"), path, methods)
    {
        json_object_foreach(methods, method, described)
        {
            json_array_append_new(json_object_get(described, "parameters"),
                                  parameter_json(parameter, false));
        }
    }
}

static bool needs_guest(const struct openapi_route *route)
{
    return served_is_node_path(route->http.path) ||
           strncmp(route->http.path, SERVED_GUEST_STATUS, strlen(SERVED_GUEST_STATUS)) == 0;
}

json_t *openapi_make(const struct openapi_route *routes, size_t count, bool is_wrapped)
{
    json_t *paths = json_object(), *schemas = json_parse(NULL, embedded_schemas(), JSON_DENSE);

    CHECK(schemas != NULL);
    for (size_t i = 0; i < count; i++) {
        const struct openapi_route *route = &routes[i];
        char path[256], method[8] = "";
        if (route->summary == NULL || (!is_wrapped && needs_guest(route))) continue;
        CHECK(route->answer == NULL || json_object_get(schemas, route->answer) != NULL);
        for (size_t c = 0; c + 1 < sizeof method && route->http.method[c] != '\0'; c++)
            method[c] = (char)tolower(route->http.method[c]);
        json_t *list = name_stars(path, sizeof path, route);
        if (json_object_get(paths, path) == NULL) json_object_set_new(paths, path, json_object());
        json_object_set_new(json_object_get(paths, path), method, operation(route, list, schemas));
    }
    return json_pack("{s:s, s:{s:s, s:s, s:s}, s:o, s:{s:o}}", "openapi", "3.0.3", "info", "title",
                     "DSN observer", "version", DSN_VERSION, "description",
                     "Submits transactions to a DSN committee, and serves its pre-blocks and its "
                     "rollup's outcomes and state.",
                     "paths", paths, "components", "schemas", schemas);
}
