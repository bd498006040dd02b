#include "common/config/address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <unistd.h>

/* Letters, digits, '.', '-', '_' for names and IPv4; hexadecimal digits, ':', '.' and a scope for
 * IPv6. */
static bool host_is_plain(const char *host, size_t len, bool brackets)
{
    static const char name[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789.-_";
    static const char ip6[] = "ABCDEFabcdef0123456789:.%";

    if (len == 0 || len >= ADDRESS_HOST_BYTES_MAX) return false;
    if (brackets && memchr(host, ':', len) == NULL) return false;
    for (size_t i = 0; i < len; i++) {
        if (strchr(brackets ? ip6 : name, host[i]) == NULL) return false;
    }
    return true;
}

static bool port_parse(uint16_t *ret_port, const char *text, size_t len)
{
    uint32_t port = 0;

    if (len == 0 || len > 5) return false;
    for (size_t i = 0; i < len; i++) {
        if (text[i] < '0' || text[i] > '9') return false;
        port = port * 10 + (uint32_t)(text[i] - '0');
    }
    if (port > UINT16_MAX) return false;
    *ret_port = (uint16_t)port;
    return true;
}

enum status address_parse(struct address *ret, const char *text)
{
    static const char scheme[] = "http://";
    size_t len;
    bool brackets;
    const char *colon;
    struct address address = {.port = 0};

    if (strncmp(text, scheme, sizeof scheme - 1) == 0) {
        text += sizeof scheme - 1;
        len = strlen(text);
        if (len > 0 && text[len - 1] == '/') len--;
    } else {
        len = strlen(text);
    }

    brackets = text[0] == '[';
    if (brackets) {
        const char *close = memchr(text, ']', len);
        if (close == NULL) return ERR_MALFORMED;
        colon = close + 1;
        text++;
        len--;
        if (!host_is_plain(text, (size_t)(close - text), true)) return ERR_MALFORMED;
        memcpy(address.host, text, (size_t)(close - text));
        address.host[close - text] = '\0';
    } else {
        colon = memchr(text, ':', len);
        if (colon == NULL) return ERR_MALFORMED;
        if (!host_is_plain(text, (size_t)(colon - text), false)) return ERR_MALFORMED;
        memcpy(address.host, text, (size_t)(colon - text));
        address.host[colon - text] = '\0';
    }
    const char *end = text + len;
    if (colon == end || *colon != ':') return ERR_MALFORMED;
    if (!port_parse(&address.port, colon + 1, (size_t)(end - colon) - 1)) return ERR_MALFORMED;
    *ret = address;
    return OK;
}

bool address_of_host(struct address *ret, const char *host, uint16_t port)
{
    size_t len = strlen(host);

    if (host[0] == '[' && host[len - 1] == ']' && strchr(host, ':') != NULL) {
        host++;
        len -= 2;
    }
    if (len >= sizeof ret->host) return false;
    *ret = (struct address){.port = port};
    memcpy(ret->host, host, len);
    return true;
}

bool address_is_loopback(const struct address *address)
{
    struct in_addr ip4;
    struct in6_addr ip6;

    if (strcmp(address->host, "localhost") == 0) return true;
    if (inet_pton(AF_INET, address->host, &ip4) == 1) return ntohl(ip4.s_addr) >> 24 == 127;
    return inet_pton(AF_INET6, address->host, &ip6) == 1 && IN6_IS_ADDR_LOOPBACK(&ip6);
}

void address_format(char *ret, const struct address *address)
{
    bool brackets = strchr(address->host, ':') != NULL;
    snprintf(ret, ADDRESS_TEXT_BYTES_MAX, brackets ? "[%s]:%u" : "%s:%u", address->host,
             address->port);
}

socklen_t address_socket_len(const struct sockaddr_storage *address)
{
    return address->ss_family == AF_INET6 ? sizeof(struct sockaddr_in6)
                                          : sizeof(struct sockaddr_in);
}

static void add_family(struct address_list *list, const struct addrinfo *found, int family)
{
    const size_t end = list->count + ADDRESS_FAMILY_RESULTS_MAX;

    for (; found != NULL && list->count < end; found = found->ai_next) {
        if (found->ai_family != family) continue;
        CHECK(found->ai_addrlen <= sizeof list->items[0]);
        memcpy(&list->items[list->count++], found->ai_addr, found->ai_addrlen);
    }
}

static enum status resolve(struct address_list *ret, const struct address *address, int flags)
{
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM, .ai_flags = flags};
    struct addrinfo *found;
    char port[8];

    memset(ret, 0, sizeof *ret);
    snprintf(port, sizeof port, "%u", address->port);
    if (getaddrinfo(address->host, port, &hints, &found) != 0) return ERR_NOT_FOUND;

    /* IPv4 first: a local cluster listens on 127.0.0.1, and "localhost" may name ::1 too. */
    add_family(ret, found, AF_INET);
    add_family(ret, found, AF_INET6);
    freeaddrinfo(found);
    return ret->count > 0 ? OK : ERR_NOT_FOUND;
}

enum status address_resolve_all(struct address_list *ret, const struct address *address)
{
    return resolve(ret, address, 0);
}

static bool is_of_this_machine(struct sockaddr_storage address)
{
    const int fd = socket(address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0) return false;
    ((struct sockaddr_in *)&address)->sin_port = 0; /* the same place in both families */
    const bool is_bound = bind(fd, (struct sockaddr *)&address, address_socket_len(&address)) == 0;
    (void)close(fd);
    return is_bound;
}

enum status address_resolve(struct sockaddr_storage *ret,
                            socklen_t *ret_len,
                            const struct address *address)
{
    struct address_list list;
    size_t at = 0;

    if (resolve(&list, address, 0) != OK) return ERR_NOT_FOUND;
    while (list.count > 1 && at < list.count && !is_of_this_machine(list.items[at]))
        at++;
    *ret = list.items[at < list.count ? at : 0];
    *ret_len = address_socket_len(ret);
    return OK;
}

enum status address_of_number(struct sockaddr_storage *ret, const struct address *address)
{
    struct address_list list;
    const enum status status = resolve(&list, address, AI_NUMERICHOST);

    if (status == OK) *ret = list.items[0];
    return status;
}

enum status address_listen(int *ret_fd, const struct address *address, struct error_line *error)
{
    struct sockaddr_storage resolved;
    socklen_t len;
    char text[ADDRESS_TEXT_BYTES_MAX];
    const int one = 1;

    address_format(text, address);
    if (address_resolve(&resolved, &len, address) != OK)
        return error_line_set(error, ERR_IO, "%s: the host is not known", text);
    int fd = socket(resolved.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd >= 0) (void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
    if (fd >= 0 &&
        resolved.ss_family == AF_INET6) /* [::] also takes IPv4, whatever the sysctl says */
        (void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int));
    if (fd < 0 || bind(fd, (struct sockaddr *)&resolved, len) != 0 || listen(fd, SOMAXCONN) != 0) {
        enum status status =
            error_line_set(error, ERR_IO, "%s: cannot listen: %s", text, strerror(errno));
        if (fd >= 0) (void)close(fd);
        return status;
    }
    *ret_fd = fd;
    return OK;
}
