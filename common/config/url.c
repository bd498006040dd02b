/* The URLs of address.h and config.h. libcurl parses them; this file refuses the parts that DSN cannot use. */
#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/config/config.h"

#define URL_BYTES_MAX 512u

/* A URL fills `host` with: the host, 0, one of these bytes, the path, 0. No host contains them. Scheme and path thus go
 * wherever the address is copied, and the 500 addresses of a committee take no room for them. */
enum { MARK_HTTP = 1, MARK_HTTPS = 2 };

/* The mark and the path; "" if the address is not of a URL. */
static const char *tail_of(const struct address *address)
{
    const size_t at = strlen(address->host) + 1;

    if (at + 1 >= sizeof address->host) return "";
    const char *tail = address->host + at;
    return *tail == MARK_HTTP || *tail == MARK_HTTPS ? tail : "";
}

const char *address_path(const struct address *address)
{
    const char *tail = tail_of(address);

    return *tail == '\0' ? tail : tail + 1;
}

bool address_is_https(const struct address *address)
{
    return *tail_of(address) == MARK_HTTPS;
}

static bool set_tail(struct address *address, bool tls, const char *path)
{
    const size_t at = strlen(address->host) + 1;
    size_t len = strlen(path);

    while (len > 0 && path[len - 1] == '/')
        len--;
    if (at + len + 2 > sizeof address->host) return !tls && len == 0;
    address->host[at] = tls ? MARK_HTTPS : MARK_HTTP;
    memcpy(address->host + at + 1, path, len);
    address->host[at + 1 + len] = '\0';
    return true;
}

/* False if the URL has no such part, or it does not fit. */
static bool get_part(char *ret, size_t capacity, CURLU *url, CURLUPart what)
{
    char *part = NULL;
    const bool fits = curl_url_get(url, what, &part, CURLU_DEFAULT_PORT) == CURLUE_OK &&
                      (size_t)snprintf(ret, capacity, "%s", part) < capacity;

    curl_free(part);
    return fits;
}

static const char *read_parts(struct address *ret, CURLU *url, bool tls)
{
    char host[ADDRESS_TEXT_BYTES_MAX], zone[32], port[8], text[URL_BYTES_MAX];

    if (!get_part(host, sizeof host, url, CURLUPART_HOST) ||
        !get_part(port, sizeof port, url, CURLUPART_PORT))
        return "the host is too long";
    if (get_part(zone, sizeof zone, url, CURLUPART_ZONEID))
        snprintf(text, sizeof text, "%.*s%%%s]:%s", (int)strlen(host) - 1, host, zone, port);
    else
        snprintf(text, sizeof text, "%s:%s", host, port);
    if (address_parse(ret, text) != OK) return "the host is not a name or an IP address";
    if (!get_part(text, sizeof text, url, CURLUPART_PATH) || !set_tail(ret, tls, text))
        return "host and path are longer than 251 bytes";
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
static const char *read_url(struct address *ret, const char *text)
{
    const bool tls = strncmp(text, "https://", 8) == 0;
    const size_t scheme_len = tls ? 8 : strncmp(text, "http://", 7) == 0 ? 7 : 0;
    char whole[URL_BYTES_MAX];
    struct address address;
    size_t len = (size_t)snprintf(whole, sizeof whole, "%s%s", scheme_len ? "" : "http://", text);

    if (len >= sizeof whole) return "it is too long";
    while (strchr(" \t\r\n", whole[len - 1]) != NULL)
        whole[--len] = '\0';
    const char *problem = check_form(whole + (tls ? 8 : 7), scheme_len > 0);
    if (problem != NULL) return problem;

    CURLU *url = curl_url();
    CHECK(url != NULL);
    const CURLUcode code = curl_url_set(url, CURLUPART_URL, whole, 0);
    problem = code == CURLUE_OK ? read_parts(&address, url, tls) : curl_url_strerror(code);
    curl_url_cleanup(url);
    if (problem != NULL) return problem;
    *ret = address;
    return NULL;
}

enum status address_parse_url(struct address *ret, bool *ret_tls, const char *text)
{
    if (read_url(ret, text) != NULL) return ERR_MALFORMED;
    *ret_tls = address_is_https(ret);
    return OK;
}

enum status address_read_flag(struct address *ret,
                              bool *ret_tls,
                              const char *flag,
                              const char *url,
                              struct error_line *error)
{
    const char *problem = read_url(ret, url);
    const char *user_end = strrchr(url, '@');
    const char *shown = user_end == NULL ? url : user_end; /* passwords stay out of logs */
    const int shown_len = (int)u64_min(strcspn(shown, "?"), 200);

    if (problem == NULL && ret->port == 0) problem = "the port is 0";
    *ret_tls = problem == NULL && address_is_https(ret);
    if (problem == NULL) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "%s: %s%.*s: expected http://host[:port][/path] or https://...; %s", flag,
                          user_end == NULL ? "" : "...", shown_len, shown, problem);
}

bool address_is_same(const struct address *a, const struct address *b)
{
    return a->port == b->port && strcmp(a->host, b->host) == 0 &&
           address_is_https(a) == address_is_https(b) &&
           strcmp(address_path(a), address_path(b)) == 0;
}

enum status config_read_rollup_nodes(struct address ret[NAMESPACES_MAX],
                                     const struct config_list *entries,
                                     struct error_line *error)
{
    for (size_t i = 0; i < entries->count; i++) {
        char *rest;
        const unsigned long ns = strtoul(entries->items[i], &rest, 10);
        const bool has_number = rest != entries->items[i];
        bool tls;

        rest += strspn(rest, " ");
        if (*rest != '=' || !has_number || ns >= NAMESPACES_MAX || ret[ns].port != 0)
            return error_line_set(error, ERR_CONFIG,
                                  "--namespace-rollups: entry %zu: expected N=URL, with each N "
                                  "from 0 to %u at most once",
                                  i + 1, NAMESPACES_MAX - 1);
        if (address_read_flag(&ret[ns], &tls, "--namespace-rollups",
                              rest + 1 + strspn(rest + 1, " "), error) != OK)
            return ERR_CONFIG;
    }
    return OK;
}
