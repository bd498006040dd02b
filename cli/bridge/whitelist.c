#include "cli/bridge/whitelist.h"

enum whitelist_verdict whitelist_inspect(struct error_line *ret_line,
                                         const struct l1_node *l1,
                                         const char *rollup)
{
    json_t *list = l1_node_get(l1, "head/context/smart_rollups/smart_rollup/%s/whitelist", rollup);

    if (list == NULL) {
        (void)error_line_set(ret_line, OK,
                             "could not check who may stake on %s: the L1 node does not show its "
                             "whitelist",
                             rollup);
        return WHITELIST_UNKNOWN;
    }
    const bool is_public = json_is_null(list);
    json_decref(list);
    (void)error_line_set(ret_line, OK, "%s %s", rollup,
                         is_public ? "has no whitelist, so anyone can stake"
                                   : "has a whitelist of stakers, who can take all deposits");
    return is_public ? WHITELIST_NONE : WHITELIST_SET;
}
