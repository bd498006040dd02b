#include "common/http/trust_store.h"

#include <limits.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "common/access/access.h"
#include "common/log.h"

static struct {
    pthread_mutex_t lock;
    X509_STORE *store; /* NULL: none yet */
    char *version;     /* of its files */
} shared = {.lock = PTHREAD_MUTEX_INITIALIZER};

static void describe_file(FILE *out, const char *path)
{
    struct stat found = {0};

    (void)stat(path, &found);
    (void)fprintf(out, "%s %llu %lld %lld.%ld\n", path, (unsigned long long)found.st_ino,
                  (long long)found.st_size, (long long)found.st_ctim.tv_sec, found.st_ctim.tv_nsec);
}

/* A text that changes when the files do. The caller frees it. */
static char *version_of(const struct system_roots *roots)
{
    char *text = NULL, list[PATH_MAX];
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);

    CHECK(out != NULL);
    for (const char *const *path = roots->bundles; *path != NULL; path++)
        describe_file(out, *path);
    (void)snprintf(list, sizeof list, "%s", roots->directories);
    for (char *rest = list; rest != NULL;)
        describe_file(out, strsep(&rest, ":"));
    CHECK(fclose(out) == 0);
    return text;
}

static X509_STORE *load(const struct system_roots *roots)
{
    X509_STORE *store = X509_STORE_new();

    CHECK(store != NULL);
    for (const char *const *path = roots->bundles; *path != NULL; path++)
        if (X509_STORE_load_file(store, *path) != 1 && roots->is_bundle_named)
            log_warn("tls: the certificate authorities are not loaded: %s: expected a readable "
                     "file of PEM certificates",
                     *path);
    (void)X509_STORE_load_path(store, roots->directories);
    ERR_clear_error();
    /* As in curl, an intermediate authority in the store needs no root above it. */
    CHECK(X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN) == 1);
    return store;
}

/* Before each handshake. libcurl fills the context's other store, so it never changes the shared one. */
static CURLcode on_ssl_context(CURL *easy, void *ssl_context, void *context)
{
    const struct system_roots roots = system_roots_get();
    char *version = version_of(&roots);

    (void)easy;
    (void)context;
    CHECK(pthread_mutex_lock(&shared.lock) == 0);
    if (shared.store == NULL || strcmp(version, shared.version) != 0) {
        X509_STORE_free(shared.store);
        shared.store = load(&roots);
    }
    free(shared.version);
    shared.version = version;
    CHECK(SSL_CTX_set1_verify_cert_store(ssl_context, shared.store) == 1);
    CHECK(pthread_mutex_unlock(&shared.lock) == 0);
    return CURLE_OK;
}

void trust_store_apply(CURL *easy, char *pem)
{
    /* Otherwise libcurl would also trust the paths that it was compiled with. */
    CHECK(curl_easy_setopt(easy, CURLOPT_CAINFO, NULL) == CURLE_OK);
    CHECK(curl_easy_setopt(easy, CURLOPT_CAPATH, NULL) == CURLE_OK);
    if (pem == NULL) {
        CHECK(curl_easy_setopt(easy, CURLOPT_SSL_CTX_FUNCTION, on_ssl_context) == CURLE_OK);
        return;
    }
    struct curl_blob roots = {pem, strlen(pem), CURL_BLOB_COPY};
    CHECK(curl_easy_setopt(easy, CURLOPT_CAINFO_BLOB, &roots) == CURLE_OK);
}
