#include "cli/committee/constants_check.h"

#include <inttypes.h>

#include "cli/ask.h"
#include "rollup-kernel/host/host.h"

/* Levels that are searched for the sizes of slots, without an L1 node: more than a publisher with traffic leaves between two. */
#define INBOX_LEVELS 20

struct inquiry {
    const struct rollup_case *rollup;
    struct server node;
    char block[ROLLUP_HASH_BYTES];
    bool lacks_value; /* a request for one of the kernel's failed */
    struct error_line error;
};

static struct tezos_rollup ask_needs(struct inquiry *inquiry)
{
    const struct rollup_source source = {.prefix = inquiry->rollup->prefix};
    struct tezos_rollup needs = {.uses_dal = false};
    struct rollup_read read;

    inquiry->lacks_value = ask_values(&read, &inquiry->node, &source, inquiry->block,
                                      ROLLUP_SETTINGS | ROLLUP_FORMAT) == ERR_IO;
    inquiry->error = read.error;
    if (read.values.settings.mode != CONFIG_MODE_DAL) return needs;
    needs.uses_dal = true;
    memcpy(needs.indexes, read.values.settings.slots, sizeof needs.indexes);
    needs.format = read.values.format;
    return needs;
}

static void ask_pvm(struct tezos_constants *constants, struct inquiry *inquiry)
{
    char path[TEZOS_PATH_BYTES];

    tezos_durable_path(path, TEZOS_VALUE, inquiry->block, TEZOS_PVM_KEY);
    json_t *json = ask(&inquiry->node, path, NULL, &inquiry->error);
    (void)tezos_constants_read_pvm(constants, json);
    json_decref(json);
}

/* From the head back, until a level states the sizes. */
static void ask_inbox(struct tezos_constants *constants, struct inquiry *inquiry)
{
    char path[TEZOS_PATH_BYTES], block[ROLLUP_HASH_BYTES];
    bool goes_on = true;

    memcpy(block, inquiry->block, sizeof block);
    for (int i = 0; i < INBOX_LEVELS && goes_on; i++) {
        (void)snprintf(path, sizeof path, "/global/block/%s", block);
        json_t *json = ask(&inquiry->node, path, NULL, &inquiry->error);
        goes_on = tezos_constants_read_block(constants, json) &&
                  constants->origins[TEZOS_SLOT_SIZE] == TEZOS_ASSUMED &&
                  rollup_read_hash(block, json_object_get(json, "predecessor"));
        json_decref(json);
    }
}

static bool ask_l1(struct tezos_constants *constants,
                   struct inquiry *inquiry,
                   const struct server *l1)
{
    char path[TEZOS_PATH_BYTES];

    (void)snprintf(path, sizeof path, TEZOS_CONSTANTS_PATH, inquiry->block);
    json_t *json = ask(l1, path, NULL, &inquiry->error);
    const bool is_read = tezos_constants_read_l1(constants, json);
    if (json != NULL && !is_read)
        (void)error_line_set(&inquiry->error, OK, "%s: the answer has no constants of Tezos",
                             l1->flag);
    json_decref(json);
    if (!is_read) return false;
    (void)snprintf(path, sizeof path, TEZOS_METADATA_PATH, inquiry->block);
    json = ask(l1, path, NULL, &inquiry->error);
    (void)tezos_constants_read_metadata(constants, json);
    json_decref(json);
    return true;
}

static void add(struct constants_findings *findings,
                namespace_t ns,
                const char *text,
                const char *remedy)
{
    CHECK(findings->count < sizeof findings->items / sizeof findings->items[0]);
    struct rollup_finding *finding = &findings->items[findings->count++];

    (void)error_line_set(&finding->line, OK, "namespace %u: %s", ns, text);
    finding->remedy = remedy;
}

void constants_check(struct constants_findings *ret_findings,
                     const struct rollup_case *rollup,
                     const char *l1_url,
                     const char *tls_ca)
{
    const struct server l1 = {"--l1-node-url", l1_url, tls_ca, "", rollup->timeout_us};
    struct tezos_constants constants = tezos_constants_assumed();
    char url[ROLLUP_URL_BYTES], summary[80];
    struct inquiry inquiry = {.rollup = rollup, .node = {url, url, "", "", rollup->timeout_us}};
    uint32_t reported = 0;

    ret_findings->count = 0;
    if (rollup->node.port == 0) {
        if (l1_url[0] != '\0')
            add(ret_findings, rollup->namespace,
                "the constants are not checked without a rollup node",
                "name one, as the node's settings do");
        return;
    }
    rollup_case_url(url, rollup);
    json_t *head = ask(&inquiry.node, "/global/block/head/hash", NULL, &inquiry.error);
    const bool has_head = rollup_read_hash(inquiry.block, head);
    json_decref(head);
    if (!has_head) return;
    const struct tezos_rollup needs = ask_needs(&inquiry);
    if (inquiry.lacks_value) {
        add(ret_findings, rollup->namespace, inquiry.error.text,
            "run dsn doctor again, with a longer --timeout");
        return;
    }
    ask_pvm(&constants, &inquiry);
    const bool has_l1 = l1_url[0] != '\0' && ask_l1(&constants, &inquiry, &l1);
    if (l1_url[0] != '\0' && !has_l1)
        add(ret_findings, rollup->namespace, inquiry.error.text,
            "name an octez-node of the rollup's chain");
    if (!has_l1 && needs.uses_dal) ask_inbox(&constants, &inquiry);
    for (enum tezos_constant i = 0; i < TEZOS_CONSTANTS; i++) {
        const struct tezos_verdict verdict = tezos_judge(&constants, &needs, i);

        reported += constants.origins[i] == TEZOS_REPORTED;
        if (verdict.effect != TEZOS_UNCHANGED)
            add(ret_findings, rollup->namespace, verdict.text,
                verdict.effect >= TEZOS_WARNING ? verdict.remedy : NULL);
    }
    (void)snprintf(summary, sizeof summary, "read %" PRIu32 " of %d constants%s", reported,
                   TEZOS_CONSTANTS, l1_url[0] == '\0' ? "; --l1-node-url gives the others" : "");
    add(ret_findings, rollup->namespace, summary, NULL);
    ret_findings->items[ret_findings->count - 1].is_unchecked = reported < TEZOS_CONSTANTS;
}
