#include "cli/committee/bridge_check.h"

#include "cli/ask.h"
#include "cli/bridge/whitelist.h"
#include "common/tezos/tezos.h"

static struct bridge_finding check_contract(const struct l1_node *l1, const uint8_t *hash)
{
    struct bridge_finding found = {.what = "bridge"};
    enum origination_verdict verdict = ORIGINATION_UNKNOWN;
    char address[BASE58_TEXT_MAX];

    base58_encode(address, BASE58_CONTRACT, hash);
    if (l1->server->url[0] == '\0')
        (void)error_line_set(&found.finding.line, OK,
                             "could not check that %s started empty: that needs --l1-node-url",
                             address);
    else
        verdict = origination_inspect(&found.finding.line, l1, address, CONTRACT_BRIDGE);
    found.is_note = verdict != ORIGINATION_EMPTY && verdict != ORIGINATION_PLANTED;
    if (verdict == ORIGINATION_PLANTED || verdict == ORIGINATION_FOREIGN)
        found.finding.remedy = "tell users to withdraw, and start a rollup with a new bridge";
    if (verdict == ORIGINATION_UNKNOWN && l1->server->url[0] != '\0') {
        found.is_note = false;
        found.finding.remedy = "name an octez-node of the rollup's chain that can show this";
    }
    return found;
}

static struct bridge_finding check_whitelist(const struct l1_node *l1, const struct server *node)
{
    struct bridge_finding found = {.what = "stakers",
                                   .finding.line = {"the rollup node names no rollup"}};
    json_t *address = ask(node, "/global/smart_rollup_address", NULL, &found.finding.line);
    enum whitelist_verdict verdict = WHITELIST_UNKNOWN;
    uint8_t hash[L1_HASH_BYTES];

    if (rollup_read_address(hash, address))
        verdict = whitelist_inspect(&found.finding.line, l1, json_string_value(address));
    json_decref(address);
    found.is_note = verdict == WHITELIST_SET;
    if (verdict == WHITELIST_UNKNOWN)
        found.finding.remedy =
            "name an octez-node that allows the routes below context/smart_rollups";
    if (verdict == WHITELIST_SET)
        found.finding.remedy = "tell users to withdraw, and originate a rollup without a whitelist";
    return found;
}

size_t bridge_check(struct bridge_finding ret_findings[BRIDGE_FINDINGS_MAX],
                    const struct rollup_case *rollup,
                    const char *l1_url,
                    const char *tls_ca)
{
    const struct server server = {"--l1-node-url", l1_url, tls_ca, "", rollup->timeout_us};
    const struct l1_node l1 = {.server = &server};
    char url[ROLLUP_URL_BYTES];
    const struct server node = {url, url, "", "", rollup->timeout_us};
    struct rollup_read read;
    size_t count = 0;

    if (rollup->node.port == 0) return 0;
    rollup_case_url(url, rollup);
    (void)ask_values(&read, &node, &(struct rollup_source){.prefix = rollup->prefix}, "head",
                     ROLLUP_BRIDGE);
    if (read.values.present == 0) return 0;
    if (!read.is_wrapped) /* a wrapper has no contract */
        ret_findings[count++] = check_contract(&l1, read.values.bridge);
    if (l1_url[0] != '\0')
        ret_findings[count++] = check_whitelist(&l1, &node);
    else
        ret_findings[count++] = (struct bridge_finding){
            "stakers", true, {.line = {"not checked: who may stake; that needs --l1-node-url"}}};
    return count;
}
