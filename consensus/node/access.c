#include "consensus/node/access.h"

#include <stdio.h>

/* What the API needs of the set, next to the limits that are there already. */
static void fill(struct api_access *access, const struct access_set *set)
{
    access->tokens = set->tokens;
    access->allow = set->allow;
    access->tls = set->tls;
}

enum status node_access_open(struct server_access *access, struct runtime *runtime, char *ret_error)
{
    const struct rates none = {0, 0};
    const struct api_options *api = &runtime->options.api;
    struct error_line error = {""};
    const enum status status =
        server_access_open(access, &runtime->options.access_files, &none, &error);

    if (status != OK) {
        snprintf(ret_error, NODE_ERROR_BYTES, "%.500s", error.text);
        return status;
    }
    fill(&runtime->options.api.access, &access->set);
    server_access_warn(access, api->export_address);
    server_access_warn(access, api->transactions_address);
    if (runtime->options.http_address != NULL)
        server_access_warn(access, runtime->options.http_address);
    return OK;
}

void node_access_reload(struct server_access *access, struct runtime *runtime)
{
    if (!server_access_reload(access)) return;
    fill(&runtime->options.api.access, &access->set);
    api_set_access(runtime->api, &runtime->options.api.access);
}
