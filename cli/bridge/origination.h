/* Whether a bridge or bond contract started with empty big maps (docs/spec/old-formats.md).
 *
 * An originator chooses the initial storage, and can take everything in a contract whose maps it has filled. Version 4 of the
 * bridge and version 2 of the bonds discard that storage themselves. For earlier versions only the origination's receipt tells. */
#ifndef CLI_BRIDGE_ORIGINATION_H
#define CLI_BRIDGE_ORIGINATION_H

#include <jansson.h>

#include "common/config/config.h"

struct server;

/* An L1 node: that of `octez_client`, or `server` if that is NULL. */
struct l1_node {
    const char *octez_client;
    const struct server *server;
};

/* `format` is a path below /chains/main/blocks. NULL if there is no answer. */
json_t *l1_node_get(const struct l1_node *l1, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

enum contract_kind {
    CONTRACT_UNREAD,
    CONTRACT_OTHER,
    CONTRACT_BRIDGE,
    CONTRACT_BONDS,
    CONTRACT_SEATS,
    CONTRACT_EVM_BRIDGE /* examples/evm/bridge.tz */
};

struct contract_code {
    enum contract_kind kind;
    uint32_t version;
    bool discards_storage;
    bool
        is_unanswered; /* CONTRACT_UNREAD because the request failed, and not because of the answer */
};

struct contract_code contract_code_of(const json_t *script);

/* Repeats a request that gives no code. */
struct contract_code contract_code_read(const struct l1_node *l1, const char *address);

enum origination_verdict {
    ORIGINATION_EMPTY,
    ORIGINATION_PLANTED,
    ORIGINATION_FOREIGN, /* L1 shows other code than expected */
    ORIGINATION_UNKNOWN,
};

/* Before a deposit. `ret_line` gives the verdict and its reason. An earlier version is ORIGINATION_FOREIGN.
 * clients/python/dsn/origination.py, clients/js/origination.js and docker/operator/bridge.sh follow the same steps. */
enum origination_verdict origination_inspect_code(struct error_line *ret_line,
                                                  const struct l1_node *l1,
                                                  const char *address,
                                                  enum contract_kind expected);

/* The same, but it judges an earlier version by its origination, which takes about log2(level) requests. */
enum origination_verdict origination_inspect(struct error_line *ret_line,
                                             const struct l1_node *l1,
                                             const char *address,
                                             enum contract_kind expected);

/* As origination_inspect. ERR_IO if the verdict is unknown, and ERR_CONFIG for any other but ORIGINATION_EMPTY. */
enum status origination_require(const char *octez_client,
                                const char *address,
                                enum contract_kind expected,
                                struct error_line *error);

#endif
