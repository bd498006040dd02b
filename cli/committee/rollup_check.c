#include "cli/committee/rollup_check.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "cli/ask.h"
#include "cli/committee/for_sale.h"
#include "cli/kernel/deciders.h"
#include "common/tezos/tezos.h"

#define NAME_THE_NODE                                                                         \
    "start a rollup node of this rollup, and put N=URL into namespace_rollups of the node's " \
    "--config"
#define CORRECT_THE_URL                                                                  \
    "name a rollup node of this namespace's rollup; a new kernel needs dsn kernel pack " \
    "--namespace"

static struct rollup_finding found(const struct rollup_case *rollup,
                                   const char *remedy,
                                   const char *format,
                                   ...) __attribute__((format(printf, 3, 4)));
static struct rollup_finding found(const struct rollup_case *rollup,
                                   const char *remedy,
                                   const char *format,
                                   ...)
{
    struct rollup_finding finding = {.remedy = remedy};
    char text[sizeof finding.line.text];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    (void)error_line_set(&finding.line, OK, "namespace %u: %s", rollup->namespace, text);
    return finding;
}

static struct rollup_finding unchecked(const struct rollup_case *rollup, const char *reason)
{
    struct rollup_finding finding = found(rollup, NULL, "not checked: %s", reason);

    finding.is_unchecked = true;
    return finding;
}

/* ---- the member's node ----------------------------------------------------------------------- */

/* The namespace's entry in /status. A network with one namespace has these fields at the top. */
static const json_t *own_chain(const struct rollup_case *rollup)
{
    const json_t *chains = json_object_get(rollup->status, "namespaces");

    if (chains == NULL && rollup->namespace == 0) return rollup->status;
    return json_array_get(chains, rollup->namespace);
}

static uint64_t own_number(const struct rollup_case *rollup, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(own_chain(rollup), name));
}

/* NULL: not known. */
static const char *own_state(const struct rollup_case *rollup)
{
    return json_string_value(json_object_get(own_chain(rollup), "rollup_node"));
}

/* The node may have flags that the doctor was not given. */
static struct rollup_finding judge_unnamed(const struct rollup_case *rollup)
{
    const char *state = own_state(rollup);

    if (state != NULL && strcmp(state, "ok") == 0)
        return unchecked(rollup, "the running node follows a rollup node that these settings lack");
    if (state != NULL && strcmp(state, "none") != 0)
        return found(rollup, "give dsn doctor the node's own flags, and it shows the cause",
                     "the running node reports its rollup node as %s", state);
    if (rollup->namespace == 0) return unchecked(rollup, "these settings name no rollup node");
    return found(rollup, NAME_THE_NODE,
                 "no rollup node, so this member reports no deposits, and does not know the "
                 "rollup's backlog or what it needs");
}

/* ---- the rollup node ------------------------------------------------------------------------- */

/* Of the right rollup, at a node that follows L1. */
static struct rollup_finding judge_progress(const struct rollup_case *rollup,
                                            const struct rollup_read *read,
                                            const char *url)
{
    const struct rollup_values *values = &read->values;
    const uint64_t applied = values->applied;
    const uint64_t oldest = own_number(rollup, "oldest_index");
    const uint64_t certified = own_number(rollup, "certified_index");
    const char *state = own_state(rollup);

    if (state != NULL && strcmp(state, "other_history") == 0)
        return found(rollup, "see docs/operate/runbook.md#safety-alarms",
                     "%s has applied %" PRIu64 " pre-blocks, and the committee has another history "
                     "of %" PRIu64 ", so this member signs nothing",
                     url, applied, certified);
    if (rollup->namespace > 0 && state != NULL && strcmp(state, "ok") != 0)
        return found(rollup, "restart the node with these settings; a flag overrides its --config",
                     "%s works, but the running node reports its rollup node as %s", url, state);
    if (rollup->lacks_bridge && (values->present & ROLLUP_BRIDGE) != 0)
        return found(rollup, "set --rollup-node-url to this member's own rollup node",
                     "the rollup has %s, and this member reports none of its deposits",
                     read->is_wrapped ? "a wrapped kernel" : "a bridge");
    if (own_chain(rollup) != NULL && applied > certified &&
        !json_is_true(json_object_get(rollup->status, "ready")))
        return found(rollup, "wait until the node has caught up; else read its log",
                     "%s has applied %" PRIu64 " pre-blocks, and this member has only %" PRIu64,
                     url, applied, certified);
    if (oldest > applied + 1)
        return found(rollup, "give the sequencer a member or an observer that still has it",
                     "the rollup needs pre-block %" PRIu64 ", and this member's oldest is %" PRIu64,
                     applied + 1, oldest);
    if (applied == 0 && certified > 0)
        return found(rollup, "start a sequencer with this --namespace, or wait for its first post",
                     "the rollup has applied none of %" PRIu64 " pre-blocks", certified);
    const uint32_t wrapper = read->progress.options.version;
    if (read->is_wrapped && wrapped_known_fault(wrapper) != NULL)
        return found(rollup, "wrap the guest again: docs/operate/upgrading.md#a-wrapped-rollup",
                     "%s has applied %" PRIu64 " pre-blocks to a wrapped kernel of version %u, "
                     "%sunder which %s",
                     url, applied, wrapper,
                     wrapper == 1 ? "which can lose deposits and transactions, and " : "",
                     wrapped_known_fault(wrapper));
    if (rollup->is_for_sale &&
        !deciders_exclude_quorum(&(struct server){url, url, "", "", rollup->timeout_us}, read))
        return found(rollup, "reduce the seats with dsn election open",
                     "%s has applied %" PRIu64 " pre-blocks; the committee is for sale "
                     "and the kernel is not wrapped, so " SALE_DANGER,
                     url, applied);
    return found(rollup, NULL, "%s has applied %" PRIu64 " pre-blocks%s%s", url, applied,
                 read->is_wrapped ? " to a wrapped kernel" : "",
                 own_chain(rollup) == NULL ? "; this member's history was not checked" : "");
}

static struct rollup_finding judge(const struct rollup_case *rollup, const char *url)
{
    const struct server server = {url, url, "", "", rollup->timeout_us};
    const struct rollup_source source = {.committee = rollup->first,
                                         .namespace = rollup->namespace,
                                         .prefix = rollup->prefix,
                                         .or_no_prefix = rollup->or_no_prefix,
                                         .asks_if_replaced = true};
    struct rollup_read read = {.status = ERR_IO};
    json_t *json = ask(&server, "/health", NULL, &read.error);
    const struct rollup_health health = rollup_health_read(json);

    if (json != NULL)
        (void)ask_values(&read, &server, &source, "head",
                         ROLLUP_APPLIED | ROLLUP_BRIDGE |
                             (rollup->is_for_sale ? ROLLUP_GOVERNANCE : 0));
    json_decref(json);
    if (read.status == ERR_IO)
        return found(rollup, "start the rollup node, or correct its URL", "%s", read.error.text);
    if (read.has_replaced)
        return found(rollup, "see docs/operate/lost-committee.md",
                     "%s: the rollup has replaced this committee", url);
    if (read.status == ERR_CONFIG || read.status == ERR_MALFORMED)
        return found(rollup, CORRECT_THE_URL, "%s: %s", url, read.error.text);
    if (health.is_degraded)
        return found(rollup, "read the rollup node's log, and restart it",
                     "%s has stopped following L1 after an error", url);
    if (health.blocks_late > ROLLUP_HEALTH_LATE_MAX)
        return found(rollup, "wait until it has caught up; else check its L1 node",
                     "%s is %" PRId32 " blocks behind L1", url, health.blocks_late);
    if (read.status != OK && read.is_wrapped)
        return found(rollup, "wait for a level; else its guest must upgrade to a packed kernel",
                     "%s: %s", url, read.error.text);
    if (read.status != OK)
        return found(rollup, "give the rollup node the pages that are beside installer.wasm",
                     "%s: no DSN kernel has run in this rollup", url);
    return judge_progress(rollup, &read, url);
}

void rollup_case_url(char ret_url[ROLLUP_URL_BYTES], const struct rollup_case *rollup)
{
    char host[ADDRESS_TEXT_BYTES_MAX];

    url_format_address(host, &rollup->node);
    (void)snprintf(ret_url, ROLLUP_URL_BYTES, "%s://%s%.250s",
                   rollup->node.is_https ? "https" : "http", host, rollup->node.path);
}

struct rollup_finding rollup_check(const struct rollup_case *rollup)
{
    char url[ROLLUP_URL_BYTES];

    if (rollup->node.port == 0) return judge_unnamed(rollup);
    rollup_case_url(url, rollup);
    return judge(rollup, url);
}
