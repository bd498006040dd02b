#include "cli/committee/protocol_check.h"

#include <stdarg.h>

#include "cli/ask.h"
#include "common/clock.h"
#include "common/tezos/tezos.h"
#include "rollup-kernel/host/host.h"

/* In the place of a remedy. */
static const char *const good = NULL;
static const char note[] = "";

static const char upgrade_nodes[] =
    "upgrade every rollup node, also the one in the operator's image";

static void say(const struct protocol_case *check, const char *remedy, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
static void say(const struct protocol_case *check, const char *remedy, const char *format, ...)
{
    struct rollup_finding finding = {.remedy = remedy == note ? NULL : remedy};
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(finding.line.text, sizeof finding.line.text, format, arguments);
    va_end(arguments);
    check->report(check->context, &finding, remedy == note);
}

static enum status ask_outlook(struct tezos_outlook *ret,
                               const struct protocol_case *check,
                               struct error_line *error)
{
    const struct server l1 = {"--l1-node-url", check->l1_url, check->tls_ca, "", check->timeout_us};
    enum status status = OK;

    for (tezos_outlook_begin(ret); status == OK && ret->path[0] != '\0';) {
        struct error_line failure = {""};
        int code = 0;
        json_t *json = ask_with_code(&code, &l1, ret->path, NULL, &failure);

        status = tezos_outlook_take(
            ret, &(struct tezos_reply){.json = json, .code = code, .failure = failure.text}, error);
        json_decref(json);
    }
    return status;
}

static enum tezos_support ask_support(const struct protocol_case *check,
                                      const char *url,
                                      const char *protocol,
                                      struct error_line *error)
{
    const struct server node = {url, url, check->tls_ca, "", check->timeout_us};
    struct answer answer;
    char path[TEZOS_PATH_BYTES];

    (void)snprintf(path, sizeof path, TEZOS_SUPPORT_PATH, protocol);
    (void)ask_bytes(&answer, &node, path, (struct bytes){NULL, 0}, error);
    const enum tezos_support support = tezos_read_support(answer.code, answer.json);
    json_decref(answer.json);
    return support;
}

/* A rollup node that lacks it is behind L1, which rollup_check reports. This adds the cause. */
static void check_running(const struct protocol_case *check, const char *protocol)
{
    struct error_line unused;

    if (tezos_is_tested(protocol))
        say(check, good, "Tezos runs %s, with which DSN %s was tested", protocol, DSN_VERSION);
    else
        say(check, note, "warning: Tezos runs %s, with which DSN %s was not tested; upgrade DSN",
            protocol, DSN_VERSION);
    for (size_t i = 0; i < check->nodes_count; i++)
        if (ask_support(check, check->nodes[i], protocol, &unused) == TEZOS_SUPPORT_LACKS)
            say(check, upgrade_nodes, "the rollup node %s lacks %.8s", check->nodes[i], protocol);
}

static void check_rollup_node(const struct protocol_case *check,
                              const char *url,
                              const char *protocol)
{
    struct error_line error = {""};
    const enum tezos_support support = ask_support(check, url, protocol, &error);

    if (support == TEZOS_SUPPORT_HAS)
        say(check, good, "the rollup node %s has %.8s", url, protocol);
    else if (support == TEZOS_SUPPORT_LACKS)
        say(check, upgrade_nodes, "the rollup node %s lacks %.8s", url, protocol);
    else
        say(check, "name an Octez rollup node that answers GET /openapi",
            "cannot tell whether a rollup node has %.8s: %s", protocol, error.text);
}

static void check_change(const struct protocol_case *check, const struct tezos_change *change)
{
    const char *protocol = change->protocol;
    char text[TEZOS_CHANGE_TEXT_BYTES];

    say(check, note, "%s", tezos_change_text(text, change, clock_wall_ms() / 1000));
    if (tezos_is_tested(protocol))
        say(check, good, "DSN %s was tested with %.8s", DSN_VERSION, protocol);
    else
        say(check, "upgrade DSN, and then the kernel, which takes about three weeks",
            "DSN %s was not tested with %.8s", DSN_VERSION, protocol);
    if (change->is_in_l1_node)
        say(check, good, "the L1 node has %.8s", protocol);
    else
        say(check,
            "upgrade Octez: the L1 node, the DAL node, and octez-client in the operator's image",
            "the L1 node lacks %.8s", protocol);
    for (size_t i = 0; i < check->nodes_count; i++)
        check_rollup_node(check, check->nodes[i], protocol);
    say(check, note, "not checked: %sthe DAL node and octez-client, which must have %.8s too",
        check->nodes_count == 0 ? "the rollup nodes, " : "", protocol);
    say(check, note,
        "not checked: whether the kernel is from a release that was tested with %.8s; its "
        "upgrade takes about three weeks",
        protocol);
}

static void check_kernel(const struct protocol_case *check, size_t index, const char *protocol)
{
    const char *url = check->nodes[index];
    const struct server node = {url, url, check->tls_ca, "", check->timeout_us};
    const struct rollup_source source = {.prefix = check->prefixes[index]};
    struct rollup_read read;
    bool is_old = false;
    enum status status = ask_values(&read, &node, &source, "head", ROLLUP_BRIDGE);

    if (status == OK && (read.is_wrapped || (read.values.present & ROLLUP_BRIDGE) == 0)) return;
    if (status == OK)
        status = ask_kernel(&is_old, pack_lacks_new_kinds, &node, "head", &read.error);
    if (status != OK)
        say(check, "name a rollup node that shows the rollup's storage",
            "cannot tell whether the kernel refunds tza accounts: %s", read.error.text);
    else if (is_old)
        say(check, "upgrade the kernel, which takes about three weeks",
            "under %.8s, the kernel at %s loses the failed deposit of a tza account", protocol,
            url);
    else
        say(check, good, "the kernel at %s refunds tza accounts", url);
}

/* Once, for the first protocol that has such accounts. */
static void check_kernels(const struct protocol_case *check, const struct tezos_outlook *outlook)
{
    const char *protocol = outlook->running;

    for (uint32_t i = 0; i < outlook->count && !tezos_has_new_kinds(protocol); i++)
        protocol = outlook->changes[i].protocol;
    if (!tezos_has_new_kinds(protocol)) return;
    for (size_t i = 0; i < check->nodes_count; i++)
        check_kernel(check, i, protocol);
}

void protocol_check(const struct protocol_case *check)
{
    struct tezos_outlook outlook;
    struct error_line error;

    if (check->l1_url[0] == '\0') {
        if (check->nodes_count > 0)
            say(check, note,
                "not checked: whether a new protocol is coming; that needs --l1-node-url");
        return;
    }
    if (ask_outlook(&outlook, check, &error) != OK) {
        say(check, "name an octez-node that answers this request, as its default ACL does",
            "cannot tell whether a new protocol is coming: %s", error.text);
        return;
    }
    check_running(check, outlook.running);
    if (outlook.count == 0)
        say(check, good, "no vote and no setting of the L1 node brings another one");
    for (uint32_t i = 0; i < outlook.count; i++)
        check_change(check, &outlook.changes[i]);
    check_kernels(check, &outlook);
}
