/* Where something listens: "host:port", with a host name, an IPv4 address or an IPv6 address in
 * brackets. */
#ifndef COMMON_CONFIG_ADDRESS_H
#define COMMON_CONFIG_ADDRESS_H

#include <sys/socket.h>

#include "common/config/error_line.h"

#define ADDRESS_HOST_BYTES_MAX 254u /* longest DNS name, with the final 0 */
#define ADDRESS_TEXT_BYTES_MAX (ADDRESS_HOST_BYTES_MAX + 2u + 6u)

struct address {
    char host[ADDRESS_HOST_BYTES_MAX]; /* without brackets */
    uint16_t port;                     /* 0 asks the system for a free port when listening */
};

/* ERR_MALFORMED for anything else than the forms above. */
enum status address_parse(struct address *ret, const char *text);

/* From a host without a port, in which an IPv6 address may have brackets. False if it is too long. */
bool address_of_host(struct address *ret, const char *host, uint16_t port);

/* True for 127.0.0.0/8, ::1 and "localhost". */
bool address_is_loopback(const struct address *address);

/* "host:port"; `ret` takes ADDRESS_TEXT_BYTES_MAX bytes. */
void address_format(char *ret, const struct address *address);

#define ADDRESS_FAMILY_RESULTS_MAX 8u
#define ADDRESS_RESULTS_MAX        (2 * ADDRESS_FAMILY_RESULTS_MAX)

struct address_list {
    size_t count;
    struct sockaddr_storage items[ADDRESS_RESULTS_MAX]; /* IPv4 first; unused bytes are 0 */
};

socklen_t address_socket_len(const struct sockaddr_storage *address);

/* The socket addresses to try when connecting. Asks the resolver when the host is a name, so not
 * for the event loop's busy hours. ERR_NOT_FOUND, and an empty list, when the name does not resolve. */
enum status address_resolve_all(struct address_list *ret, const struct address *address);

/* The one to listen on: the first of them that this machine has, else the first. */
enum status address_resolve(struct sockaddr_storage *ret,
                            socklen_t *ret_len,
                            const struct address *address);

/* The same for an IP address, without asking anybody; ERR_NOT_FOUND: it is a name. */
enum status address_of_number(struct sockaddr_storage *ret, const struct address *address);

/* Listens, without blocking later. ERR_IO with a line that names the address. */
enum status address_listen(int *ret_fd, const struct address *address, struct error_line *error);

#endif
