/* One question to a server of JSON over HTTP, for a command that has nothing else to do meanwhile. */
#ifndef CONSENSUS_TOOLS_ROLLUP_ASK_H
#define CONSENSUS_TOOLS_ROLLUP_ASK_H

#include <jansson.h>

#include "common/config/config.h"

struct server {
    const char *flag; /* that named it, for lines of error */
    const char *url;
    const char *tls_ca; /* "": the system's */
    const char *token_file;
    uint64_t timeout_us;
};

/* GET, or POST of `body`, which it takes. The answer of status 200; else NULL, and `error` says why. */
json_t *ask(const struct server *server, const char *path, json_t *body, struct error_line *error);

/* The same, with the HTTP status; 0: none. */
json_t *ask_with_code(int *ret_code,
                      const struct server *server,
                      const char *path,
                      json_t *body,
                      struct error_line *error);

#endif
