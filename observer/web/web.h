/* The observer over HTTP: /v1/... in JSON, described by /openapi.json, events, and the page at /. */
#ifndef OBSERVER_WEB_WEB_H
#define OBSERVER_WEB_WEB_H

#include "observer/observer.h"

struct web;

struct web_options {
    bool any_host;               /* as in http_server_options */
    bool requires_sequencer;     /* no stranger's submission goes straight to the members */
    bool has_tokens;             /* so no client is a stranger */
    const char *rollup_node_url; /* published in /v1/rollup; "": none. Outlives the web */
};

/* The observer outlives it. ERR_CONFIG or ERR_IO with a line. */
enum status web_open(struct web **ret,
                     struct event_base *base,
                     const struct address *address,
                     struct observer *observer,
                     const struct server_access *access,
                     struct web_options web_options,
                     struct error_line *error);
void web_close(struct web *web); /* NULL is fine; before the observer and what it is made of */

uint16_t web_port(const struct web *web);

#endif
