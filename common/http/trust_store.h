/* The system's certificate authorities (common/access/system_roots.h) for libcurl.
 *
 * OpenSSL 3.0 takes 50 ms to parse a bundle, and libcurl would do that for each connection, on the event loop. All
 * connections therefore share one parsed store, which is loaded again when its files have changed. */
#ifndef COMMON_HTTP_TRUST_STORE_H
#define COMMON_HTTP_TRUST_STORE_H

#include <curl/curl.h>

/* Makes the handle trust these authorities and no others. Any thread. */
void trust_store_apply(CURL *easy);

/* The same for the certificates in `pem`, in place of the system's. */
void trust_store_apply_own(CURL *easy, char *pem);

#endif
