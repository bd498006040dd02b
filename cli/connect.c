#include "cli/connect.h"

#include "cli/ask.h"
#include "common/config/fields.h"

enum status connect_access(struct client_access *ret,
                           const struct connect_flags *flags,
                           struct error_line *error)
{
    const char *token_flag = flags->token_flag != NULL ? flags->token_flag : "--token-file";

    return client_access_load(ret, flags->tls, flags->tls_ca, token_flag, flags->token_file, error);
}

enum status connect_client(struct client **ret,
                           const struct connect_flags *flags,
                           struct error_line *error)
{
    struct client_access access;
    struct client *client = NULL;

    if (connect_access(&access, flags, error) != OK) return ERR_CONFIG;
    const bool is_open = client_open(&client, 0) == OK;
    if (is_open) client_secure(client, access.roots, access.token);
    client_access_clear(&access);
    if (!is_open) return error_line_set(error, ERR_IO, "cannot start the client");
    if (client_expect_file(client, flags->committee, error) != OK) {
        client_close(client);
        return ERR_CONFIG;
    }
    client_set_namespace(client, flags->namespace);
    *ret = client;
    return OK;
}

enum status connect_channel(struct client_channel **ret,
                            struct client *client,
                            const char *url,
                            struct error_line *error)
{
    if (client_channel_open(ret, client, url) == OK) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "--transactions-url: %s: expected http://host:port or https://host:port",
                          url);
}

bool connect_names_host(const struct config_list *urls, const char *host, bool *ret_tls)
{
    struct url url;

    for (size_t i = 0; i < urls->count; i++)
        if (url_parse(&url, urls->items[i]) == OK && strcmp(url.host, host) == 0) {
            *ret_tls = url.is_https;
            return true;
        }
    *ret_tls = client_access_any_tls(urls);
    return false;
}

enum status connect_failure(const struct server *server)
{
    struct connect_flags flags = {.tls_ca = server->tls_ca, .token_file = server->token_file};
    struct client_access access;
    struct url url;
    struct error_line ignored;

    if (url_read_flag(&url, server->flag, server->url, &ignored) != OK) return ERR_CONFIG;
    flags.tls = url.is_https;
    if (connect_access(&access, &flags, &ignored) != OK) return ERR_CONFIG;
    client_access_clear(&access);
    return ERR_IO;
}
