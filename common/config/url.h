/* Where an HTTP or gRPC server is called. libcurl parses the text, and DSN refuses the parts that it cannot use. */
#ifndef COMMON_CONFIG_URL_H
#define COMMON_CONFIG_URL_H

#include "common/config/address.h"
#include "common/config/error_line.h"

#define URL_PATH_BYTES_MAX 251u /* with the final 0 */

struct url {
    char host[ADDRESS_HOST_BYTES_MAX]; /* without brackets */
    uint16_t port;
    bool is_https;
    char path[URL_PATH_BYTES_MAX]; /* the prefix of each request's path: "" or "/a/b" */
};

/* "http://host[:port][/path]", the same with https, or "host:port[/path]". The port defaults to the scheme's. ERR_MALFORMED. */
enum status url_parse(struct url *ret, const char *text);

/* The same as the value of a flag. ERR_CONFIG with a line that names it and the cause. */
enum status url_read_flag(struct url *ret,
                          const char *flag,
                          const char *text,
                          struct error_line *error);

/* "http://host:port". */
struct url url_of_address(const struct address *address);

/* "host:port"; `ret` takes ADDRESS_TEXT_BYTES_MAX bytes. */
void url_format_address(char *ret, const struct url *url);

bool url_is_same(const struct url *a, const struct url *b);

#endif
