#include "cli/bridge/halt.h"

#include "common/wallet/wallet.h"

enum status halt_check(const struct server *node,
                       const char *block,
                       const char *prefix,
                       struct error_line *error)
{
    char path[TEZOS_PATH_BYTES];

    tezos_durable_path(path, TEZOS_VALUE, block, "%.100s" MIGRATION_FAULT_PATH, prefix);
    json_t *fault = ask(node, path, NULL, error);
    if (fault == NULL) return ERR_IO;
    const bool is_halted = !json_is_null(fault);
    json_decref(fault);
    if (!is_halted) return OK;
    return error_line_set(error, ERR_CONFIG,
                          "the rollup is halted, and pays no exit (dsn upgrade status says why)");
}
