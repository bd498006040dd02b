#include "cli/committee/bridge_check.h"

#include "cli/ask.h"
#include "common/tezos/tezos.h"

static bool ask_contract(char ret_address[BASE58_TEXT_MAX], const struct rollup_case *rollup)
{
    char url[ROLLUP_URL_BYTES];
    const struct server node = {url, url, "", "", rollup->timeout_us};
    struct rollup_read read;

    rollup_case_url(url, rollup);
    (void)ask_values(&read, &node, &(struct rollup_source){.prefix = rollup->prefix}, "head",
                     ROLLUP_BRIDGE);
    if (read.values.present == 0 || read.is_wrapped) return false; /* a wrapper has no contract */
    base58_encode(ret_address, BASE58_CONTRACT, read.values.bridge);
    return true;
}

bool bridge_check(struct bridge_finding *ret_finding,
                  const struct rollup_case *rollup,
                  const char *l1_url,
                  const char *tls_ca)
{
    const struct server server = {"--l1-node-url", l1_url, tls_ca, "", rollup->timeout_us};
    const struct l1_node l1 = {.server = &server};
    char address[BASE58_TEXT_MAX];

    if (rollup->node.port == 0 || !ask_contract(address, rollup)) return false;
    ret_finding->verdict = ORIGINATION_UNKNOWN;
    if (l1_url[0] == '\0')
        (void)error_line_set(&ret_finding->line, OK,
                             "could not check that %s started empty: that needs --l1-node-url",
                             address);
    else
        ret_finding->verdict =
            origination_inspect(&ret_finding->line, &l1, address, CONTRACT_BRIDGE);
    return true;
}
