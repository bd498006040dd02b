/* Runs octez-client, with the node and the keys that it is configured for. */
#ifndef CLI_BRIDGE_OCTEZ_CLIENT_H
#define CLI_BRIDGE_OCTEZ_CLIENT_H

#include <jansson.h>

#include "common/config/config.h"
#include "common/wallet/wallet.h"

#define OCTEZ_CLIENT_OUTPUT_BYTES 512u

/* `words` begin with the program and end with NULL. With `ret_output`, of OCTEZ_CLIENT_OUTPUT_BYTES, the client prints there
 * and not to the user. ERR_CONFIG: it did not start. ERR_IO: it failed. */
enum status octez_client_run(char *ret_output, const char *const *words);

/* The answer of the client's node to an RPC, or NULL. `ret_has_answer` is also true for an answer that is no JSON. */
json_t *octez_client_get(bool *ret_has_answer, const char *program, const char *path);

/* The address of an account, which `name` is or has as its alias. ERR_CONFIG with a line. */
enum status octez_client_address(char ret_address[WALLET_ADDRESS_TEXT_MAX],
                                 const char *program,
                                 const char *name,
                                 struct error_line *error);

/* What the storage of a bridge's contract tells. */
struct bridge_storage {
    uint64_t paid_map; /* id of the big map `paid` */
    bool has_tokens;   /* version 3 or later */
};

/* ERR_CONFIG with a line if the client did not start, and ERR_IO if it showed no such storage. */
enum status octez_client_bridge_storage(struct bridge_storage *ret_storage,
                                        const char *program,
                                        const char *contract,
                                        struct error_line *error);

#endif
