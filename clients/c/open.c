#include <stdlib.h>

#include "clients/c/internal.h"

static const char *or_empty(const char *text)
{
    return text == NULL ? "" : text;
}

/* A list as the caller gave it: commas between, blanks ignored. */
static enum dsn_result read_urls(struct config_list *ret, const char *list, struct dsn_error *error)
{
    static const char between[] = ", ";
    struct url parsed;

    for (list += strspn(list, between); *list != '\0'; list += strspn(list, between)) {
        const size_t len = strcspn(list, between);
        if (len >= URL_BYTES_MAX)
            return fail(error, DSN_INVALID, "address %zu: too long", (size_t)ret->count + 1);
        if (ret->count == CLIENT_EXPORT_CHANNELS_MAX)
            return fail(error, DSN_INVALID, "more than %u addresses", CLIENT_EXPORT_CHANNELS_MAX);
        char *url = ret->items[ret->count++] = strndup(list, len);
        CHECK(url != NULL);
        if (url_parse(&parsed, url) != OK)
            return fail(error, DSN_INVALID, "%s: expected http://host:port or https://host:port",
                        url);
        list += len;
    }
    return DSN_OK;
}

static void free_urls(struct config_list *urls)
{
    while (urls->count > 0)
        free(urls->items[--urls->count]);
}

static enum dsn_result read_committee(struct dsn *dsn,
                                      const struct dsn_options *options,
                                      namespace_t ns,
                                      struct dsn_error *error)
{
    struct error_line line;
    const enum status status =
        handovers_load_network(&dsn->network, options->committee_file, ns, &line);

    return status == OK ? DSN_OK : fail(error, DSN_INVALID, "%s", line.text);
}

static enum dsn_result read_access(struct dsn *dsn,
                                   const struct dsn_options *options,
                                   const char *key_file,
                                   struct dsn_error *error)
{
    struct error_line line;

    if (client_access_load(&dsn->access, true, or_empty(options->ca_file), "--token-file",
                           or_empty(options->token_file), &line) == OK &&
        client_access_add_key(&dsn->access, key_file, &line) == OK)
        return DSN_OK;
    /* The line begins with a program's flag. */
    return fail(error, DSN_INVALID, "%s", strchr(line.text, ' ') + 1);
}

enum dsn_result dsn_open(struct dsn **ret_client,
                         const struct dsn_options *options,
                         struct dsn_error *error)
{
    return dsn_open_namespace(ret_client, options, 0, error);
}

enum dsn_result dsn_open_namespace(struct dsn **ret_client,
                                   const struct dsn_options *options,
                                   uint32_t ns,
                                   struct dsn_error *error)
{
    return dsn_open_with_key(ret_client, options, ns, NULL, error);
}

enum dsn_result dsn_open_with_key(struct dsn **ret_client,
                                  const struct dsn_options *options,
                                  uint32_t ns,
                                  const char *key_file,
                                  struct dsn_error *error)
{
    if (ns >= NAMESPACES_MAX)
        return fail(error, DSN_INVALID, "namespace %u: expected 0 to %u", ns, NAMESPACES_MAX - 1);
    if (or_empty(options->committee_file)[0] == '\0')
        return fail(error, DSN_INVALID, "options.committee_file: missing");
    struct dsn *dsn = calloc(1, sizeof *dsn);
    CHECK(dsn != NULL);
    CHECK(pthread_mutex_init(&dsn->lock, NULL) == 0);
    dsn->tls = options->tls;
    enum dsn_result result = read_urls(&dsn->preblocks, or_empty(options->preblock_urls), error);
    if (result == DSN_OK)
        result = read_urls(&dsn->transactions, or_empty(options->transaction_urls), error);
    if (result == DSN_OK) result = read_committee(dsn, options, (namespace_t)ns, error);
    if (result == DSN_OK) result = read_access(dsn, options, key_file, error);
    if (result == DSN_OK) result = link_open(&dsn->link, dsn, ROSTER_TRANSACTIONS, false, error);
    if (result != DSN_OK) {
        dsn_close(dsn);
        return result;
    }
    *ret_client = dsn;
    return DSN_OK;
}

void dsn_close(struct dsn *client)
{
    if (client == NULL) return;
    dsn_stream_close(client->confirmation.stream);
    link_close(&client->link);
    network_close(&client->network);
    (void)pthread_mutex_destroy(&client->lock);
    free_urls(&client->preblocks);
    free_urls(&client->transactions);
    client_access_clear(&client->access);
    free(client);
}
