#include "common/config/url.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/config/config.h"

#define URL_BYTES_MAX 512u

/* False if the URL has no such part, or it does not fit. */
static bool get_part(char *ret, size_t capacity, CURLU *url, CURLUPart what)
{
    char *part = NULL;
    const bool fits = curl_url_get(url, what, &part, CURLU_DEFAULT_PORT) == CURLUE_OK &&
                      (size_t)snprintf(ret, capacity, "%s", part) < capacity;

    curl_free(part);
    return fits;
}

static const char *read_parts(struct url *ret, CURLU *url, bool tls)
{
    char host[ADDRESS_TEXT_BYTES_MAX], zone[32], port[8], text[URL_BYTES_MAX];
    struct address address;

    if (!get_part(host, sizeof host, url, CURLUPART_HOST) ||
        !get_part(port, sizeof port, url, CURLUPART_PORT))
        return "the host is too long";
    if (get_part(zone, sizeof zone, url, CURLUPART_ZONEID))
        snprintf(text, sizeof text, "%.*s%%%s]:%s", (int)strlen(host) - 1, host, zone, port);
    else
        snprintf(text, sizeof text, "%s:%s", host, port);
    if (address_parse(&address, text) != OK) return "the host is not a name or an IP address";
    size_t len = get_part(text, sizeof text, url, CURLUPART_PATH) ? strlen(text) : sizeof text;
    while (len > 0 && len < sizeof text && text[len - 1] == '/')
        len--;
    if (len >= sizeof ret->path) return "the path is longer than 250 bytes";
    *ret = url_of_address(&address);
    ret->is_https = tls;
    memcpy(ret->path, text, len);
    return NULL;
}

/* Refuses what libcurl would complete with a guess or accept as a part that no request carries. */
static const char *check_form(const char *rest, bool has_scheme)
{
    const size_t len = strcspn(rest, "/");

    if (memchr(rest, '@', len) != NULL) return "a user name or password is not supported";
    if (strpbrk(rest, "?#") != NULL) return "a query or fragment is not supported";
    if (strpbrk(rest, " \t") != NULL) return "it contains a space";
    if (!has_scheme && strstr(rest, "://") != NULL) return "the scheme is not http or https";
    if (len == 0) return "the host is missing";
    if (rest[len - 1] == ':') return "the port after the colon is missing";
    if (rest[0] != '[' && memchr(rest, '%', len) != NULL)
        return "the host is not a name or an IP address";
    if (!has_scheme && (memchr(rest, ':', len) == NULL || rest[len - 1] == ']'))
        return "it has neither a scheme nor a port";
    return NULL;
}

/* NULL, or what is wrong with the text. */
static const char *read_url(struct url *ret, const char *text)
{
    const bool tls = strncmp(text, "https://", 8) == 0;
    const size_t scheme_len = tls ? 8 : strncmp(text, "http://", 7) == 0 ? 7 : 0;
    char whole[URL_BYTES_MAX];
    size_t len = (size_t)snprintf(whole, sizeof whole, "%s%s", scheme_len ? "" : "http://", text);

    if (len >= sizeof whole) return "it is too long";
    while (strchr(" \t\r\n", whole[len - 1]) != NULL)
        whole[--len] = '\0';
    const char *problem = check_form(whole + (tls ? 8 : 7), scheme_len > 0);
    if (problem != NULL) return problem;

    CURLU *url = curl_url();
    CHECK(url != NULL);
    const CURLUcode code = curl_url_set(url, CURLUPART_URL, whole, 0);
    problem = code == CURLUE_OK ? read_parts(ret, url, tls) : curl_url_strerror(code);
    curl_url_cleanup(url);
    return problem;
}

enum status url_parse(struct url *ret, const char *text)
{
    return read_url(ret, text) == NULL ? OK : ERR_MALFORMED;
}

enum status url_read_flag(struct url *ret,
                          const char *flag,
                          const char *text,
                          struct error_line *error)
{
    const char *problem = read_url(ret, text);
    const char *user_end = strrchr(text, '@');
    const char *shown = user_end == NULL ? text : user_end; /* passwords stay out of logs */
    const int shown_len = (int)u64_min(strcspn(shown, "?"), 200);

    if (problem == NULL && ret->port == 0) problem = "the port is 0";
    if (problem == NULL) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "%s: %s%.*s: expected http://host[:port][/path] or https://...; %s", flag,
                          user_end == NULL ? "" : "...", shown_len, shown, problem);
}

struct url url_of_address(const struct address *address)
{
    struct url url = {.port = address->port};

    memcpy(url.host, address->host, sizeof url.host);
    return url;
}

void url_format_address(char *ret, const struct url *url)
{
    struct address address = {.port = url->port};

    memcpy(address.host, url->host, sizeof address.host);
    address_format(ret, &address);
}

bool url_is_same(const struct url *a, const struct url *b)
{
    return a->port == b->port && strcmp(a->host, b->host) == 0 && a->is_https == b->is_https &&
           strcmp(a->path, b->path) == 0;
}

enum status config_read_rollup_nodes(struct url ret[NAMESPACES_MAX],
                                     const struct config_list *entries,
                                     struct error_line *error)
{
    for (size_t i = 0; i < entries->count; i++) {
        char *rest;
        const unsigned long ns = strtoul(entries->items[i], &rest, 10);
        const bool has_number = rest != entries->items[i];

        rest += strspn(rest, " ");
        if (*rest != '=' || !has_number || ns >= NAMESPACES_MAX || ret[ns].port != 0)
            return error_line_set(error, ERR_CONFIG,
                                  "--namespace-rollups: entry %zu: expected N=URL, with each N "
                                  "from 0 to %u at most once",
                                  i + 1, NAMESPACES_MAX - 1);
        if (url_read_flag(&ret[ns], "--namespace-rollups", rest + 1 + strspn(rest + 1, " "),
                          error) != OK)
            return ERR_CONFIG;
    }
    return OK;
}
