/* Who governs the rollup and orders its transactions, how long users have to leave, and whether they can leave now. */
#include <inttypes.h>

#include "cli/bridge/halt.h"
#include "cli/committee/for_sale.h"
#include "cli/rollup/audit.h"
#include "common/format/upgrade_records.h"

/* The most that `dsn kernel pack --bridge-timeout` takes. */
#define TIMEOUT_LEVELS_MAX 25200u

static void judge_committee(struct audit *audit,
                            const struct committee *committee,
                            const char *which,
                            const char *trusts,
                            bool is_compared)
{
    const struct lineage *lineage = audit->network.lineage;
    const struct committee *known =
        lineage == NULL ? NULL : lineage_committee(lineage, committee->epoch);
    enum audit_verdict verdict = AUDIT_OK;
    const char *remark = "as in --committee";

    if (lineage == NULL) {
        verdict = AUDIT_NOTE;
        remark = "not compared without --committee";
    } else if (!is_compared) {
        verdict = AUDIT_NOTE;
        remark = "of another network than --committee, but the governance can replace it";
    } else if (known == NULL) {
        verdict = AUDIT_UNCHECKED;
        remark = "--committee lacks that epoch: dsn committee update";
    } else if (!digest_equal(&known->digest, &committee->digest)) {
        verdict = AUDIT_WRONG;
        remark = "--committee has another";
    }
    audit_report(audit, verdict, "committee", trusts,
                 "%s: epoch %" PRIu64 ", %u members, digest %s; %s", which, committee->epoch,
                 committee->count, audit_hex(&committee->digest).text, remark);
}

/* Without a rollup node, as of the origination. */
static bool is_governed(const struct audit *audit)
{
    if (audit->node_level > 0) return audit->deciders.is_governed;
    return audit->config.has_governance && pack_obeys_governance(audit_bytes(&audit->kernels[0]));
}

void audit_governance(struct audit *audit)
{
    const struct audit_file *next = audit_find_kernel(audit, &audit->values.upgrade.root);
    struct error_line line;

    if (deciders_describe(&line, &audit->deciders))
        audit_report(audit, AUDIT_NOTE, "governance", TRUSTS_NODE, "%s", line.text);
    else if (audit->node_level == 0 && is_governed(audit))
        audit_report(audit, AUDIT_NOTE, "governance", "the origination", "at first %s",
                     contract_text(audit->config.governance).text);
    if (next != NULL && next->may_run &&
        deciders_describe_upgrade(&line, &audit->deciders, audit_bytes(next)))
        audit_report(audit, AUDIT_NOTE, "governance", TRUSTS_NODE, "%s: %s", next->path, line.text);
}

/* A committee only orders, so one that a governance has replaced does not matter to a new deposit. */
void audit_committee(struct audit *audit)
{
    static struct committee current; /* large */
    const struct committee *first = &audit->config.committee;
    const struct server node = audit_node(audit);
    const bool may_be_replaced =
        is_governed(audit) || (audit->deciders.rollup.values.present & ROLLUP_GOVERNANCE) != 0;

    judge_committee(audit, first, "at first", "the origination",
                    !may_be_replaced ||
                        memcmp(first->network, audit->network.first.committee.network,
                               sizeof first->network) == 0);
    if (!audit_needs_node(audit, "committee")) return;
    if (deciders_ask_committee(&current, &node, &audit->deciders.rollup, &audit->failure))
        judge_committee(audit, &current, "now", TRUSTS_NODE, true);
    else
        audit_report_failure(audit, "committee");
}

static enum replacement replacement_of_rollup(const struct audit *audit)
{
    enum replacement worst = REPLACEMENT_NEVER;

    for (size_t i = 0; i < audit->kernels_count; i++) {
        const enum replacement replacement =
            replacement_of_kernel(audit_bytes(&audit->kernels[i]), is_governed(audit));

        if (audit->kernels[i].may_run && replacement > worst) worst = replacement;
    }
    return worst;
}

/* A kernel may lack the terms, so only the handovers show them for certain. */
void audit_election(struct audit *audit)
{
    static const struct {
        enum audit_verdict verdict;
        const char *text;
    } consequences[] = {
        [REPLACEMENT_NEVER] = {AUDIT_NOTE, "the buyers could halt or fork the network, but not "
                                           "replace the kernel"},
        [REPLACEMENT_IF_ALLOWED] = {AUDIT_UNCHECKED, SALE_DANGER_IF_ALLOWED},
        [REPLACEMENT_ALWAYS] = {AUDIT_WRONG, SALE_DANGER},
    };

    if (audit->network.lineage == NULL) {
        audit_report(audit, AUDIT_UNCHECKED, "election", NULL,
                     "only --committee shows whether the committee is for sale");
        return;
    }
    const namespace_t ns = audit->node_level > 0 ? audit->deciders.rollup.values.namespace
                                                 : audit->config.namespace.number;
    const struct sale sale = sale_of_network(&audit->network, ns);
    const enum replacement replacement = replacement_of_rollup(audit);

    if (sale.verdict == SALE_UNKNOWN)
        audit_report(audit, AUDIT_UNCHECKED, "election", NULL, "%s", sale.line.text);
    else if (sale.verdict == SALE_OPEN)
        audit_report(audit, consequences[replacement].verdict, "election", "--committee", "%s; %s",
                     sale.line.text, consequences[replacement].text);
    else if (sale.is_declared_wrapped && replacement != REPLACEMENT_NEVER)
        audit_report(audit, AUDIT_NOTE, "election", "--committee",
                     "the kernel is not wrapped; " SALE_DECLARED);
    else if (sale.verdict == SALE_GUARDED)
        audit_report(audit, AUDIT_OK, "election", "--committee", "%s", sale.line.text);
}

/* A kernel that stretches its periods stores L1's time. Without a rollup node, any of the given kernels may be running, and those
 * of earlier releases run no trial. False if the node does not answer. */
static bool find_stretching(struct audit *audit, bool *ret_stretches)
{
    char path[TEZOS_PATH_BYTES];

    *ret_stretches = true;
    for (size_t i = 0; i < audit->kernels_count; i++)
        if (audit->kernels[i].may_run && !pack_runs_trial(audit_bytes(&audit->kernels[i])))
            *ret_stretches = false;
    if (audit->node_level == 0) return true;
    (void)snprintf(path, sizeof path, "durable/wasm_2_0_0/value?key=%.100s" L1_TIME_PATH,
                   audit->settings.prefix);
    json_t *hex = audit_ask_node(audit, audit->node_level, path);
    const bool has_answer = hex != NULL;
    *ret_stretches = json_string_length(hex) == 2 * sizeof(struct l1_time);
    json_decref(hex);
    return has_answer;
}

void audit_notice(struct audit *audit)
{
    const uint32_t timeout = audit->config.bridge.timeout;
    struct tezos_constants constants = tezos_constants_assumed();

    if (timeout == 0 || timeout > TIMEOUT_LEVELS_MAX) {
        audit_report(audit, AUDIT_WRONG, "notice", "the origination",
                     "the bridge's timeout is %u levels, so an exit may never be forced; expected "
                     "1 to %u",
                     timeout, TIMEOUT_LEVELS_MAX);
        return;
    }
    json_t *json = audit_ask_l1(audit, audit->final_level, "context/constants");
    (void)tezos_constants_read_l1(&constants, json);
    json_decref(json);
    const uint64_t block_seconds = constants.values[TEZOS_BLOCK_TIME];
    bool stretches = false;
    if (constants.origins[TEZOS_BLOCK_TIME] != TEZOS_REPORTED ||
        (block_seconds < L1_TIME_LEVEL_SECONDS && timeout >= BRIDGE_TIMEOUT_MIN &&
         !find_stretching(audit, &stretches))) {
        audit_report_failure(audit, "notice");
        return;
    }
    const uint64_t least = config_upgrade_levels(&audit->config.bridge);
    /* Settings that wait may lower the notice at any time. With a test's timeout, the kernel hardly waits for exits, so a raised
     * notice protects nobody. */
    const bool counts_settings = timeout >= BRIDGE_TIMEOUT_MIN &&
                                 audit->values.settings.notice > least &&
                                 (audit->values.present & ROLLUP_NEXT_SETTINGS) == 0;
    const struct l1_time time = {.block_seconds = stretches ? (uint32_t)block_seconds : 0};
    const uint64_t levels =
        l1_time_scale(&time, counts_settings ? audit->values.settings.notice : least);
    const double seconds = (double)levels * (double)block_seconds;
    const bool is_enough = seconds * 1e6 >= (double)audit->settings.min_notice;

    audit_report(audit, is_enough ? AUDIT_OK : AUDIT_WRONG, "notice",
                 counts_settings || (stretches && audit->node_level > 0) ? TRUSTS_NODES : TRUSTS_L1,
                 "a new kernel waits at least %" PRIu64 " levels (%.1f hours)%s", levels,
                 seconds / 3600, is_enough ? "" : "; expected --min-notice");
}

void audit_halt(struct audit *audit)
{
    const struct server node = audit_node(audit);
    struct error_line line;
    char block[16];

    if (!audit_needs_node(audit, "halt")) return;
    (void)snprintf(block, sizeof block, "%d", audit->node_level);
    const enum status status = halt_check(&node, block, audit->settings.prefix, &line);

    if (status == OK)
        audit_report(audit, AUDIT_OK, "halt", TRUSTS_NODE, "the rollup is not halted");
    else if (status == ERR_CONFIG)
        audit_report(audit, AUDIT_WRONG, "halt", TRUSTS_NODE, "%s", line.text);
    else
        audit_report(audit, AUDIT_UNCHECKED, "halt", NULL, "%s", line.text);
}
