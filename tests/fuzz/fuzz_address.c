#include "tests/fuzz/fuzz.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/access/rate_limit.h"
#include "common/config/url.h"

/* URLs of servers and what gRPC calls a client's address. */
static void check_url(const char *text)
{
    struct url parsed;
    struct url again;
    char plain[ADDRESS_TEXT_BYTES_MAX];
    char url[ADDRESS_TEXT_BYTES_MAX + 16];

    if (url_parse(&parsed, text) != OK) return;
    CHECK(parsed.is_https == (strncmp(text, "https://", 8) == 0));
    CHECK(strlen(parsed.host) >= 1);
    CHECK(strlen(parsed.host) < ADDRESS_HOST_BYTES_MAX);
    /* The host goes into headers of requests. */
    CHECK(strpbrk(parsed.host, "/?#@ \r\n") == NULL);
    CHECK(strpbrk(parsed.path, "?# \r\n") == NULL);
    url_format_address(plain, &parsed);
    (void)snprintf(url, sizeof url, "%s%s/", parsed.is_https ? "https://" : "http://", plain);
    CHECK(url_parse(&again, url) == OK);
    CHECK(again.is_https == parsed.is_https);
    CHECK(strcmp(again.host, parsed.host) == 0);
    CHECK(again.port == parsed.port);
}

/* The text ends where the address ends; what is none is the client without an address. */
static void check_peer(const char *text)
{
    static const struct rate_address nobody;
    struct rate_address address = rate_address_parse(text);

    if (strncmp(text, "ipv4:", 5) != 0 && strncmp(text, "ipv6:", 5) != 0)
        CHECK(memcmp(&address, &nobody, sizeof address) == 0);
    if (strncmp(text, "ipv4:", 5) == 0 && memcmp(&address, &nobody, sizeof address) != 0)
        CHECK(address.bytes[10] == 0xff && address.bytes[11] == 0xff);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup((const char *)data, size);

    CHECK(text != NULL);
    check_url(text);
    check_peer(text);
    free(text);
    return 0;
}
