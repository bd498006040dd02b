/* One question to a server of JSON over HTTP, for a command that has nothing else to do meanwhile. */
#ifndef CLI_ASK_H
#define CLI_ASK_H

#include <jansson.h>

#include "common/config/config.h"
#include "common/rollup/rollup.h"

struct server {
    const char *flag; /* that named it, for lines of error */
    const char *url;
    const char *tls_ca; /* "": the system's */
    const char *token_file;
    uint64_t timeout_us;
};

/* From now on the command talks to one rollup: the one of this flag's value, or if that is empty, the first one that a server names. An answer
 * of another rollup counts as none, and makes ask_bytes return ERR_CONFIG. Returns ERR_CONFIG with a line for a bad address. */
enum status ask_expect_rollup(const char *address, struct error_line *error);
#define ASK_ROLLUP_HELP                                                                         \
    "address (sr1...) of the rollup; answers of another one are refused; empty: the first one " \
    "that answers"

/* GET, or POST of `body`, which it takes. The answer of status 200; else NULL, and `error` says why. */
json_t *ask(const struct server *server, const char *path, json_t *body, struct error_line *error);

/* The same, with the HTTP status; 0: none. */
json_t *ask_with_code(int *ret_code,
                      const struct server *server,
                      const char *path,
                      json_t *body,
                      struct error_line *error);

/* Runs a whole rollup_read at a rollup node, and returns its status. */
enum status ask_values(struct rollup_read *ret_read,
                       const struct server *node,
                       const struct rollup_source *source,
                       const char *block,
                       uint32_t keys);

/* Appends a value of the rollup's storage. ERR_IO with a line. Without one: ERR_MISSING, or ERR_MALFORMED if it does not fit. */
enum status ask_stored(struct writer *value,
                       const struct server *node,
                       const char *block,
                       const char *prefix,
                       const char *key,
                       struct error_line *error);

/* The hash of the node's rollup. ERR_IO with a line. */
enum status ask_address(uint8_t ret_rollup[L1_HASH_BYTES],
                        const struct server *node,
                        struct error_line *error);

/* OK if it is a rollup node of the rollup with this hash. ERR_IO or ERR_CONFIG, with a line. */
enum status ask_is_node_of(const struct server *node,
                           const uint8_t *rollup,
                           struct error_line *error);

/* Applies `test` to the running kernel's file. ERR_IO or ERR_NOT_FOUND, with a line and `ret_passes` false. */
enum status ask_kernel(bool *ret_passes,
                       bool (*test)(struct bytes wasm),
                       const struct server *node,
                       const char *block,
                       struct error_line *error);

/* The header DSN-History of the last answer that had one; "": none had. */
const char *ask_history(void);

struct answer {
    int code;                /* the HTTP status; 0: none */
    json_t *json;            /* of any status, or NULL; the caller frees it */
    uint64_t retry_after_us; /* the pause that the server or a proxy asks for; 0: none */
};

/* True for a 429, and for a proxy's answer that it has no server behind it now. */
bool ask_is_passing(const struct answer *answer);

/* Sleeps before the next attempt, for as long as the answer asks. False at once if the deadline comes first. */
bool ask_pause(const struct answer *answer, uint64_t deadline_us);

/* GET, or POST of a binary body that is not empty. `error` says why, unless the answer is JSON with status 200. ERR_CONFIG:
 * the server's flags are wrong. */
enum status ask_bytes(struct answer *ret_answer,
                      const struct server *server,
                      const char *path,
                      struct bytes body,
                      struct error_line *error);

#endif
