/* OpenAPI 3 out of the table that routes: what is not described is not served under /v1, and the other way round. */
#ifndef OBSERVER_WEB_OPENAPI_H
#define OBSERVER_WEB_OPENAPI_H

#include "common/http/http.h"

#define OPENAPI_ROUTES_MAX 80u

struct openapi_route {
    struct http_route http;
    const char *summary; /* NULL: not part of the API */
    const char *
        names; /* of its parameters, with spaces between: first one for each star of the path, then the query's */
    const char *answer; /* a schema of schemas.json; NULL: a stream of events */
};

/* The description; the caller's. Only a wrapped rollup has the rollup node's routes. */
json_t *openapi_make(const struct openapi_route *routes, size_t count, bool is_wrapped);

/* Gives every operation of a description one more query parameter. */
void openapi_add_to_all(json_t *description, const char *name);

#endif
