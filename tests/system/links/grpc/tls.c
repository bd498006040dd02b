/* What TLS decides, without encryption. A server with credentials begins each connection with its certificate. A client with
 * credentials sends nothing before that, and hangs up unless it equals its roots. Without roots it takes any. */
#include <grpc/grpc_security.h>
#if __has_include(<grpc/credentials.h>)
#include <grpc/credentials.h>
#endif
#include <stdio.h>
#include <stdlib.h>

#include "tests/system/links/grpc/internal.h"

struct grpc_channel_credentials {
    struct tls_client tls;
};

struct grpc_ssl_server_certificate_config {
    char certificate[CERTIFICATE_BYTES];
};

struct grpc_ssl_server_credentials_options {
    grpc_ssl_server_certificate_config_callback fetch;
    void *context;
};

struct grpc_server_credentials {
    grpc_ssl_server_credentials_options options;
    grpc_ssl_server_certificate_config config;
};

static void *allocate(size_t bytes)
{
    void *memory = calloc(1, bytes);

    CHECK(memory != NULL);
    return memory;
}

/* ---- the client ------------------------------------------------------------------------------ */

/* gRPC's declaration is no prototype. */
grpc_channel_credentials *grpc_insecure_credentials_create(void);
grpc_channel_credentials *grpc_insecure_credentials_create(void)
{
    return allocate(sizeof(grpc_channel_credentials));
}

grpc_channel_credentials *grpc_ssl_credentials_create(const char *pem_root_certs,
                                                      grpc_ssl_pem_key_cert_pair *pem_key_cert_pair,
                                                      const verify_peer_options *verify_options,
                                                      void *reserved)
{
    grpc_channel_credentials *credentials = allocate(sizeof *credentials);

    (void)pem_key_cert_pair, (void)verify_options, (void)reserved;
    credentials->tls.is_on = true;
    (void)snprintf(credentials->tls.roots, sizeof credentials->tls.roots, "%s",
                   pem_root_certs != NULL ? pem_root_certs : "");
    return credentials;
}

void grpc_channel_credentials_release(grpc_channel_credentials *creds)
{
    free(creds);
}

struct tls_client tls_of_client(const grpc_channel_credentials *credentials)
{
    return credentials->tls;
}

void tls_take_certificate(struct connection *connection, struct bytes certificate)
{
    const char *roots = connection->tls.roots;

    connection->awaits_certificate = false;
    connection->is_distrusted =
        !connection->tls.is_on ||
        (roots[0] != '\0' && (certificate.len != strlen(roots) ||
                              memcmp(certificate.data, roots, certificate.len) != 0));
}

/* ---- the server ------------------------------------------------------------------------------ */

grpc_ssl_server_certificate_config *grpc_ssl_server_certificate_config_create(
    const char *pem_root_certs,
    const grpc_ssl_pem_key_cert_pair *pem_key_cert_pairs,
    size_t num_key_cert_pairs)
{
    grpc_ssl_server_certificate_config *config = allocate(sizeof *config);

    (void)pem_root_certs;
    CHECK(num_key_cert_pairs == 1);
    (void)snprintf(config->certificate, sizeof config->certificate, "%s",
                   pem_key_cert_pairs[0].cert_chain);
    return config;
}

grpc_ssl_server_credentials_options *
grpc_ssl_server_credentials_create_options_using_config_fetcher(
    grpc_ssl_client_certificate_request_type client_certificate_request,
    grpc_ssl_server_certificate_config_callback cb,
    void *user_data)
{
    grpc_ssl_server_credentials_options *options = allocate(sizeof *options);

    (void)client_certificate_request;
    *options = (grpc_ssl_server_credentials_options){cb, user_data};
    return options;
}

grpc_server_credentials *grpc_ssl_server_credentials_create_with_options(
    grpc_ssl_server_credentials_options *options)
{
    grpc_server_credentials *credentials = allocate(sizeof *credentials);

    credentials->options = *options;
    free(options);
    return credentials;
}

void tls_send_certificate(struct connection *connection, grpc_server_credentials *credentials)
{
    grpc_ssl_server_certificate_config *fresh;
    const char *text = credentials->config.certificate;

    if (credentials->options.fetch(credentials->options.context, &fresh) ==
        GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW) {
        credentials->config = *fresh;
        free(fresh);
    }
    connection_write(connection->link.output,
                     (struct frame){.type = FRAME_CERTIFICATE, .len = (uint32_t)strlen(text)},
                     text);
}
