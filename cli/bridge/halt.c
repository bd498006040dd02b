#include "cli/bridge/halt.h"

#include "common/wallet/wallet.h"

enum status halt_check(const struct server *node,
                       const char *block,
                       const char *prefix,
                       struct error_line *error)
{
    struct writer none = writer_make((uint8_t[1]){0}, 0);
    const enum status status = ask_stored(&none, node, block, prefix, MIGRATION_FAULT_PATH, error);

    if (status == ERR_IO || status == ERR_MISSING) return status == ERR_IO ? ERR_IO : OK;
    return error_line_set(error, ERR_CONFIG,
                          "the rollup is halted, and pays no exit (dsn upgrade status says why)");
}
