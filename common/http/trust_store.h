/* The system's certificate authorities (common/access/system_roots.h) for libcurl.
 *
 * OpenSSL 3.0 takes 50 ms to parse a bundle, on the event loop. libcurl caches the result only within one multi handle, and
 * only without a directory, but each POST has a handle of its own. All connections therefore share one parsed store, which is
 * loaded again when its files have changed. */
#ifndef COMMON_HTTP_TRUST_STORE_H
#define COMMON_HTTP_TRUST_STORE_H

#include <curl/curl.h>

/* Makes the handle trust only the certificates in `pem`, or with NULL only the system's. Any thread. */
void trust_store_apply(CURL *easy, char *pem);

#endif
