#include "consensus/api/tls.h"

#include <pthread.h>
#include <sodium/utils.h>
#include <stdio.h>
#include <stdlib.h>

/* Credentials of one port. */
struct fetch {
    struct api_tls *tls;
    uint64_t seen; /* version that gRPC has */
};

struct api_tls {
    pthread_mutex_t lock;
    uint64_t version; /* counts the identities; from 1 */
    struct tls_identity identities[API_TLS_CERTIFICATES];
    size_t count;
    struct fetch fetches[API_TLS_PORTS];
    unsigned fetches_count;
};

static char *copy(const char *text)
{
    char *result = strdup(text);

    CHECK(result != NULL);
    return result;
}

static void drop(struct tls_identity *identity)
{
    if (identity->key != NULL) sodium_memzero(identity->key, strlen(identity->key));
    free(identity->key);
    free(identity->certificate);
}

struct api_tls *api_tls_open(const struct api_access *access)
{
    if (access->tls == NULL && access->member_tls == NULL) return NULL;
    struct api_tls *tls = calloc(1, sizeof *tls);

    CHECK(tls != NULL);
    CHECK(pthread_mutex_init(&tls->lock, NULL) == 0);
    api_tls_set(tls, access);
    return tls;
}

static void put(struct api_tls *tls, const struct tls_identity *identity)
{
    if (identity == NULL) return;
    struct tls_identity *kept = &tls->identities[tls->count++];

    if (kept->certificate == NULL || strcmp(kept->certificate, identity->certificate) != 0)
        tls->version++;
    drop(kept);
    *kept = (struct tls_identity){copy(identity->certificate), copy(identity->key)};
}

void api_tls_set(struct api_tls *tls, const struct api_access *access)
{
    CHECK(pthread_mutex_lock(&tls->lock) == 0);
    tls->count = 0;
    put(tls, access->tls);
    put(tls, access->member_tls);
    CHECK(tls->count > 0);
    CHECK(pthread_mutex_unlock(&tls->lock) == 0);
}

uint64_t api_tls_version(struct api_tls *tls)
{
    CHECK(pthread_mutex_lock(&tls->lock) == 0);
    const uint64_t version = tls->version;
    CHECK(pthread_mutex_unlock(&tls->lock) == 0);
    return version;
}

size_t api_tls_write(struct api_tls *tls,
                     const int fds[API_TLS_CERTIFICATES],
                     uint64_t *ret_version)
{
    CHECK(pthread_mutex_lock(&tls->lock) == 0);
    size_t count = tls->count;
    for (size_t i = 0; i < count; i++)
        if (dprintf(fds[i], "%s\n%s\n", tls->identities[i].certificate, tls->identities[i].key) <=
            0)
            count = 0;
    *ret_version = tls->version;
    CHECK(pthread_mutex_unlock(&tls->lock) == 0);
    return count;
}

/* Called before each handshake; gRPC keeps a copy of what it gets. No client is asked for a
 * certificate, so the roots mean nothing, but Debian's gRPC insists on some. */
static grpc_ssl_certificate_config_reload_status fetch_identity(
    void *context,
    grpc_ssl_server_certificate_config **ret)
{
    struct fetch *fetch = context;
    struct api_tls *tls = fetch->tls;

    CHECK(pthread_mutex_lock(&tls->lock) == 0);
    if (fetch->seen == tls->version) {
        CHECK(pthread_mutex_unlock(&tls->lock) == 0);
        return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_UNCHANGED;
    }
    fetch->seen = tls->version;
    grpc_ssl_pem_key_cert_pair pairs[API_TLS_CERTIFICATES];
    for (size_t i = 0; i < tls->count; i++)
        pairs[i] = (grpc_ssl_pem_key_cert_pair){.private_key = tls->identities[i].key,
                                                .cert_chain = tls->identities[i].certificate};
    *ret = grpc_ssl_server_certificate_config_create(tls->identities[0].certificate, pairs,
                                                     tls->count);
    CHECK(pthread_mutex_unlock(&tls->lock) == 0);
    CHECK(*ret != NULL);
    return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW;
}

grpc_server_credentials *api_tls_credentials(struct api_tls *tls)
{
    CHECK(tls->fetches_count < API_TLS_PORTS);
    struct fetch *fetch = &tls->fetches[tls->fetches_count++];
    fetch->tls = tls;
    grpc_ssl_server_credentials_options *options =
        grpc_ssl_server_credentials_create_options_using_config_fetcher(
            GRPC_SSL_DONT_REQUEST_CLIENT_CERTIFICATE, fetch_identity, fetch);

    CHECK(options != NULL);
    return grpc_ssl_server_credentials_create_with_options(options);
}

void api_tls_close(struct api_tls *tls)
{
    if (tls == NULL) return;
    for (size_t i = 0; i < API_TLS_CERTIFICATES; i++)
        drop(&tls->identities[i]);
    CHECK(pthread_mutex_destroy(&tls->lock) == 0);
    free(tls);
}
