/* Which query parameters a route refuses; http.h has the rules. */
#include <strings.h>

#include "common/http/exchange.h"
#include "common/typo.h"

#define NAME_BYTES_SHOWN 40u

typedef bool word_test(const char *word, size_t len, const char *name);

/* Ignores case, as http_query does. */
static bool is_same(const char *word, size_t len, const char *name)
{
    return len == strlen(name) && strncasecmp(word, name, len) == 0;
}

/* Tests the words up to the end or to a star. */
static bool any_word(const char *words, word_test *test, const char *name)
{
    for (const char *at = words; at != NULL && *at != '\0' && *at != '*'; at += strspn(at, " ")) {
        const size_t len = strcspn(at, " ");

        if (len > 0 && test(at, len, name)) return true;
        at += len;
    }
    return false;
}

static bool is_ignored(const char *query, const char *name, const char *value)
{
    const char *star = strchr(query, '*');

    if (strcmp(name, "_") == 0 || (name[0] == '\0' && (value == NULL || value[0] == '\0')))
        return true;
    return star != NULL && !any_word(query, typo_matches, name) &&
           !any_word(star + 1, is_same, name);
}

static bool has_value(const struct http_request *request, const char *name, const char *value)
{
    const char *found = http_query(request, name);

    return any_word(request->exchange->route->query, is_same, name) && found != NULL &&
           strcmp(found, value) == 0;
}

/* An answer has the field `finality`, and outcomes take `wait=final`, so users guess those names for `final`. True if such a
 * guess asks for a final answer, and the request gets an optimistic one. */
static bool guesses_finality(const struct http_request *request,
                             const char *name,
                             const char *value)
{
    const char *query = request->exchange->route->query, *star = strchr(query, '*');
    const bool is_final =
        has_value(request, "final", "true") || has_value(request, "wait", "final");

    if (is_final || star == NULL ||
        (!any_word(query, is_same, "final") && !any_word(star + 1, is_same, "final")))
        return false;
    if (strcasecmp(name, "wait") == 0)
        return value != NULL && any_word("final finalized", is_same, value);
    return any_word("finality finalized is_final", is_same, name) &&
           (value == NULL || any_word("final finalized true yes on 1", is_same, value));
}

/* Replies and ends the iteration at the first parameter that the route refuses. */
static enum MHD_Result check_parameter(void *context,
                                       enum MHD_ValueKind kind,
                                       const char *name,
                                       const char *value)
{
    struct exchange *exchange = context;
    struct http_request *request = &exchange->request;
    const struct http_server_options *options = &exchange->server->options;
    const char *query = exchange->route->query, *first = http_query(request, name);
    const char *star = strstr(query, " *");
    char shown[NAME_BYTES_SHOWN + 1] = "";

    (void)kind;
    for (size_t i = 0; i < NAME_BYTES_SHOWN && name[i] != '\0'; i++)
        shown[i] = name[i] >= ' ' && name[i] <= '~' ? name[i] : '?';
    if (!any_word(query, is_same, name) && !any_word(options->common_query, is_same, name)) {
        if (is_ignored(query, name, value) && !guesses_finality(request, name, value))
            return MHD_YES;
        http_fail(request, 400, "bad_request", "%s: unknown query parameter; expected %s%.*s",
                  shown, query[0] == '\0' ? "none" : "one of: ",
                  (int)(star != NULL ? (size_t)(star - query) : strlen(query)), query);
        return MHD_NO;
    }
    if (strcmp(first != NULL ? first : "", value != NULL ? value : "") == 0 ||
        (options->may_repeat != NULL && options->may_repeat(request, name)))
        return MHD_YES;
    http_fail(request, 400, "bad_request", "%s: repeated query parameter; expected one value",
              shown);
    return MHD_NO;
}

struct flag {
    const char *name;
    const char *value;
};

static enum MHD_Result match_flag(void *context,
                                  enum MHD_ValueKind kind,
                                  const char *name,
                                  const char *value)
{
    struct flag *flag = context;

    (void)kind;
    if (strcasecmp(name, flag->name) != 0) return MHD_YES;
    flag->value = value != NULL ? value : "";
    return MHD_NO;
}

const char *http_query_flag(const struct http_request *request, const char *name)
{
    struct flag flag = {name, NULL};

    (void)MHD_get_connection_values(request->exchange->connection, MHD_GET_ARGUMENT_KIND,
                                    match_flag, &flag);
    return flag.value;
}

void exchange_check_query(struct exchange *exchange)
{
    if (exchange->route->query != HTTP_ANY_QUERY)
        (void)MHD_get_connection_values(exchange->connection, MHD_GET_ARGUMENT_KIND,
                                        check_parameter, exchange);
}
