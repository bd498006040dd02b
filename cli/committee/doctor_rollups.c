#include "cli/committee/bridge_check.h"
#include "cli/committee/constants_check.h"
#include "cli/committee/doctor.h"
#include "cli/committee/for_sale.h"
#include "cli/committee/protocol_check.h"
#include "cli/committee/rollup_check.h"
#include "common/config/fields.h"

static void report(struct doctor *doctor, const char *what, const struct rollup_finding *finding)
{
    if (finding->remedy == NULL)
        (finding->is_unchecked ? note : good)(what, "%s", finding->line.text);
    else
        wrong(doctor, what, finding->remedy, "%s", finding->line.text);
}

static void report_protocol(void *doctor, const struct rollup_finding *finding, bool is_note)
{
    if (is_note)
        note("protocol", "%s", finding->line.text);
    else
        report(doctor, "protocol", finding);
}

static void check_bridge(struct doctor *doctor, const struct rollup_case *rollup)
{
    struct bridge_finding found[BRIDGE_FINDINGS_MAX];
    const size_t count =
        bridge_check(found, rollup, doctor->settings.l1_node_url, doctor->settings.tls_ca);

    for (size_t i = 0; i < count; i++) {
        const struct rollup_finding *finding = &found[i].finding;

        if (!found[i].is_note)
            report(doctor, found[i].what, finding);
        else if (finding->remedy == NULL)
            note(found[i].what, "%s", finding->line.text);
        else
            note(found[i].what, "warning: %s; %s", finding->line.text, finding->remedy);
    }
}

static void check_rollup(struct doctor *doctor,
                         struct protocol_case *protocol,
                         namespace_t ns,
                         const struct url *node,
                         struct bytes prefix,
                         bool or_no_prefix,
                         bool lacks_bridge)
{
    const struct sale sale = sale_of_network(&doctor->network, ns);
    const struct rollup_case rollup = {
        .first = &doctor->network.first.committee,
        .namespace = ns,
        .node = *node,
        .prefix = prefix,
        .or_no_prefix = or_no_prefix,
        .lacks_bridge = lacks_bridge,
        .is_for_sale = sale.verdict == SALE_OPEN,
        .status = doctor->self < AUTHORITIES_MAX ? doctor->answers[doctor->self].json : NULL,
        .timeout_us = doctor->settings.timeout,
    };
    const struct rollup_finding finding = rollup_check(&rollup);
    struct constants_findings constants;

    if (node->port != 0) {
        protocol->prefixes[protocol->nodes_count] = prefix;
        rollup_case_url(protocol->nodes[protocol->nodes_count++], &rollup);
    }
    report(doctor, "rollup", &finding);
    if (sale.verdict == SALE_UNKNOWN) note("rollup", "%s", sale.line.text);
    check_bridge(doctor, &rollup);
    constants_check(&constants, &rollup, doctor->settings.l1_node_url, doctor->settings.tls_ca);
    for (size_t i = 0; i < constants.count; i++)
        report(doctor, "tezos", &constants.items[i]);
}

/* Three flags and `entry` of --namespace-rollups name the rollup nodes of namespace 0. Each different URL is asked once. */
static void check_first_namespace(struct doctor *doctor,
                                  struct protocol_case *protocol,
                                  const struct url *entry)
{
    const struct doctor_settings *settings = &doctor->settings;
    const char *log = settings->bridge_log, *slash = strrchr(log, '/');
    const char *const flags[] = {"--bridge-node-url", "--rollup-node-url", "--retain-for"};
    const char *urls[2 + CONFIG_LIST_MAX] = {settings->bridge_node_url, settings->rollup_node_url};
    struct bytes prefix = {(const uint8_t *)log, slash == NULL ? 0 : (size_t)(slash - log)};
    struct url node = {.port = 0};
    struct error_line error;
    const bool lacks_bridge = settings->bridge_node_url[0] == '\0' &&
                              settings->rollup_node_url[0] == '\0' && entry->port == 0;
    bool is_named = entry->port != 0, has_none = false;

    if (is_named) check_rollup(doctor, protocol, 0, entry, prefix, false, false);
    memcpy(urls + 2, settings->retain_for.items, settings->retain_for.count * sizeof urls[0]);
    for (size_t i = 0; i < 2 + settings->retain_for.count; i++) {
        size_t first = 0;

        while (strcmp(urls[first], urls[i]) != 0)
            first++;
        has_none |= i >= 2 && strcmp(urls[i], "none") == 0;
        if (first < i || urls[i][0] == '\0' || (i >= 2 && strcmp(urls[i], "none") == 0)) continue;
        is_named = true;
        if (url_read_flag(&node, flags[u64_min(i, 2)], urls[i], &error) != OK)
            wrong(doctor, "rollup", "correct the setting", "%s", error.text);
        else if (!url_is_same(&node, entry)) /* retention also tries the root */
            check_rollup(doctor, protocol, 0, &node, prefix, i >= 2, lacks_bridge);
    }
    if (!is_named && has_none)
        good("rollup", "namespace 0: these settings say that it has no rollup");
    else if (!is_named)
        check_rollup(doctor, protocol, 0, &node, prefix, false, true);
}

void doctor_check_rollups(struct doctor *doctor)
{
    struct url nodes[NAMESPACES_MAX] = {0};
    struct protocol_case protocol = {.l1_url = doctor->settings.l1_node_url,
                                     .tls_ca = doctor->settings.tls_ca,
                                     .timeout_us = doctor->settings.timeout,
                                     .report = report_protocol,
                                     .context = doctor};
    struct error_line error;

    if (config_read_rollup_nodes(nodes, &doctor->settings.namespace_rollups, &error) != OK) {
        wrong(doctor, "rollup", "correct the setting", "%s", error.text);
        return;
    }
    check_first_namespace(doctor, &protocol, &nodes[0]);
    for (namespace_t ns = 1; ns < NAMESPACES_MAX; ns++) {
        if (ns <= doctor->network.newest.last_namespace)
            check_rollup(doctor, &protocol, ns, &nodes[ns], (struct bytes){(const uint8_t *)"", 0},
                         false, false);
        else if (nodes[ns].port != 0)
            wrong(doctor, "rollup", "a quorum adds it with dsn committee next --namespaces",
                  "namespace %u: a rollup node is named, but the committee has no such namespace",
                  ns);
    }
    protocol_check(&protocol);
}
