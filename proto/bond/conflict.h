/* Evidence against one key, as observers store and serve it:
 *
 *   {"version": 1, "key": HEX, "namespace": N, "statements": [{"bytes": HEX, "signature": HEX}, {...}]} */
#ifndef PROTO_BOND_CONFLICT_H
#define PROTO_BOND_CONFLICT_H

#include <jansson.h>

#include "common/config/config.h"
#include "proto/bond/statement.h"

#define CONFLICT_VERSION 1u

/* Keys that a program keeps evidence against. One member cannot reach this by replacing its key. */
#define CONFLICTS_MAX (2 * LINEAGE_HANDOVERS_MAX)

struct conflict {
    struct public_key key;
    uint8_t namespace;
    struct statement statements[2];
};

json_t *conflict_json(const struct conflict *conflict); /* a new reference */

/* Reads it, and checks what the contract of that network would. ERR_MALFORMED or ERR_SIGNATURE with a line. */
enum status conflict_read(struct conflict *ret,
                          json_t *json,
                          const struct digest *network,
                          struct error_line *error);

#endif
