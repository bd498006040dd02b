#include "observer/relay.h"

#include <event2/event.h>
#include <stdlib.h>

struct relay {
    struct api *api;
    struct archive *archive;
    struct event *readable;
    namespace_t namespace;
    bool serves_empty;
};

static void answer(struct relay *relay, const struct api_request *request)
{
    struct buffer *subdag = archive_get(relay->archive, tagged_number(request->index));

    if (subdag == NULL)
        api_post_gone(relay->api, request->index, request->certified,
                      tagged(relay->namespace, archive_first(relay->archive)));
    else
        api_post_item(relay->api, request->index, request->certified, subdag);
    buffer_unref(subdag);
}

static void on_readable(evutil_socket_t fd, short what, void *context)
{
    struct relay *relay = context;
    struct api_request *request;

    (void)fd;
    (void)what;
    api_drain_fd(relay->api);
    while ((request = api_take(relay->api)) != NULL) {
        if (request->kind == API_REQUEST_WANT) answer(relay, request);
        api_request_free(request);
    }
}

enum status relay_open(struct relay **ret,
                       struct event_base *base,
                       struct archive *archive,
                       const struct lineage *lineage,
                       const char *address,
                       struct config_switch proxy,
                       uint32_t readers_max,
                       const struct api_access *access,
                       struct error_line *error)
{
    struct relay *relay = calloc(1, sizeof *relay);
    struct api_options options = api_options_default();
    struct address parsed;

    CHECK(relay != NULL);
    relay->archive = archive;
    relay->namespace = lineage_namespace(lineage);
    options.export_address = address;
    options.has_proxy = config_switch_or(proxy, address_parse(&parsed, address) == OK &&
                                                    !address_is_loopback(&parsed));
    options.exports_max = readers_max;
    options.access = *access;
    options.network = network_name_of(lineage_first(lineage));
    if (options.has_proxy && api_check_proxy(error) != OK) {
        free(relay);
        return ERR_CONFIG;
    }
    const enum status status = api_open(&relay->api, &options);
    if (status != OK) {
        free(relay);
        return error_line_set(error, status, "--export-listen: %s: %s", address,
                              status == ERR_CONFIG ? "expected host:port" : "cannot listen");
    }
    api_set_namespaces(relay->api, relay->namespace, relay->namespace);
    relay->readable = event_new(base, api_fd(relay->api), EV_READ | EV_PERSIST, on_readable, relay);
    CHECK(relay->readable != NULL);
    event_add(relay->readable, NULL);
    *ret = relay;
    return OK;
}

void relay_close(struct relay *relay)
{
    if (relay == NULL) return;
    event_free(relay->readable);
    api_close(relay->api);
    free(relay);
}

uint16_t relay_port(const struct relay *relay)
{
    return api_export_port(relay->api);
}

void relay_handover(struct relay *relay, const struct handover *handover)
{
    api_post_handover(relay->api, handover);
}

void relay_tip(struct relay *relay, uint64_t certified)
{
    const uint64_t first = archive_first(relay->archive);
    const uint64_t tip = tagged(relay->namespace, certified);

    api_post_tip(relay->api, tagged(relay->namespace, first == 0 ? 1 : first), tip, tip);
    api_set_serving(relay->api, certified > 0 || relay->serves_empty);
}

void relay_serve_empty(struct relay *relay)
{
    relay->serves_empty = true;
}

void relay_set_current(struct relay *relay, bool is_current)
{
    api_set_ready(relay->api, is_current);
}

void relay_set_ended(struct relay *relay, bool has_ended)
{
    api_set_pressure(relay->api, &(struct pressure_view){.is_replaced = has_ended}, 0, 0,
                     relay->namespace);
}

struct api_counters relay_counters(const struct relay *relay)
{
    struct api_counters counters;

    api_get_counters(relay->api, &counters);
    return counters;
}

void relay_set_access(struct relay *relay, const struct api_access *access)
{
    api_set_access(relay->api, access);
}
