/* For a test's replacement of getaddrinfo: a name with several addresses. */
#ifndef TESTS_UNIT_ADDRESSES_H
#define TESTS_UNIT_ADDRESSES_H

#include <dlfcn.h>
#include <netdb.h>
#include <string.h>

/* The C library's results for `hosts`, which ends with NULL, as one list. */
static inline int addresses_join(const char *const *hosts,
                                 const char *service,
                                 const struct addrinfo *hints,
                                 struct addrinfo **ret)
{
    int (*original)(const char *, const char *, const struct addrinfo *, struct addrinfo **);
    void *symbol = dlsym(RTLD_NEXT, "getaddrinfo");

    memcpy(&original, &symbol, sizeof original);
    for (; *hosts != NULL; hosts++) {
        const int code = original(*hosts, service, hints, ret);
        if (code != 0) return code;
        while (*ret != NULL)
            ret = &(*ret)->ai_next;
    }
    return 0;
}

#endif
