/* Whether the first kernel's bridge has DSN's code, started empty, and fits this rollup and its kernels. */
#include "cli/bridge/origination.h"
#include "cli/bridge/tez_text.h"
#include "cli/rollup/audit.h"
#include "common/json_fields.h"
#include "common/json_parse.h"
#include "common/wallet/wallet.h"

/* The rollup's type for version 1 of the contract, and for the later ones, as write_type gives them. */
#define TICKET_TYPE "ticket pair nat option bytes "
#define FIRST_TYPE  "or bytes pair bytes " TICKET_TYPE
#define LATER_TYPE  "or bytes or pair address pair bytes " TICKET_TYPE "nat "

#define TEZ_TICKET                                                                     \
    "{\"content\":{\"prim\":\"Pair\",\"args\":[{\"int\":\"0\"},{\"prim\":\"None\"}]}," \
    "\"content_type\":{\"prim\":\"pair\",\"args\":[{\"prim\":\"nat\"},"                \
    "{\"prim\":\"option\",\"args\":[{\"prim\":\"bytes\"}]}]}}"

#define ROLLUP_ADDRESS_TAG 3u
#define STARTED_FIELD      7u /* of version 4 */

/* In prefix notation, with pairs of two. Each level writes something, so the writer bounds the depth. An annotation could make
 * an entrypoint, and fails the writer. */
static void write_type(struct writer *writer, const json_t *type)
{
    const char *name = json_string_value(json_object_get(type, "prim"));
    const bool is_pair = json_has_text(type, "prim", "pair");

    if (name == NULL || json_object_get(type, "annots") != NULL) {
        writer->failed = true;
        return;
    }
    writer_copy(writer, name, strlen(name));
    writer_u8(writer, ' ');
    for (size_t i = 0; !writer->failed && json_argument(type, i) != NULL; i++) {
        if (is_pair && i > 0 && json_argument(type, i + 1) != NULL)
            writer_copy(writer, "pair ", strlen("pair "));
        write_type(writer, json_argument(type, i));
    }
}

static bool has_type(const json_t *origination, const char *expected)
{
    char text[sizeof LATER_TYPE] = "";
    struct writer writer = writer_make((uint8_t *)text, sizeof text - 1);

    write_type(&writer, json_object_get(origination, "parameters_ty"));
    return !writer.failed && strcmp(text, expected) == 0;
}

static bool is_address(const json_t *node, uint8_t tag, const uint8_t hash[L1_HASH_BYTES])
{
    uint8_t address[L1_ADDRESS_BYTES] = {tag};
    char hex[2 * sizeof address + 1];

    memcpy(address + 1, hash, L1_HASH_BYTES);
    hex_encode(hex, address, sizeof address);
    return json_has_text(node, "bytes", hex);
}

/* Only `bind` can give version 4 a ticket of its own. */
static bool is_bound(const struct audit *audit, const json_t *storage, struct contract_code code)
{
    const json_t *binding = json_argument(storage, 0);
    const json_t *ticket = json_argument(json_argument(storage, STARTED_FIELD), 0);

    return json_has_text(binding, "prim", "Right") &&
           is_address(json_argument(binding, 0), ROLLUP_ADDRESS_TAG, audit->address) &&
           (!code.discards_storage ||
            is_address(json_argument(ticket, 0), 1, audit->config.bridge.contract));
}

/* NULL if every kernel that may run supports that version of the contract. */
static const char *too_old_kernel(const struct audit *audit, uint32_t version)
{
    for (size_t i = 0; i < audit->kernels_count; i++)
        if (audit->kernels[i].may_run &&
            pack_bridge_version(audit_bytes(&audit->kernels[i])) < version)
            return audit->kernels[i].path;
    return NULL;
}

static void check_binding(struct audit *audit, const char *contract)
{
    char path[128];

    (void)snprintf(path, sizeof path, "context/contracts/%s/script", contract);
    json_t *script = audit_ask_l1(audit, audit->final_level, path);
    const struct contract_code code = contract_code_of(script);
    const char *too_old = too_old_kernel(audit, code.version);

    if (code.kind != CONTRACT_BRIDGE)
        audit_report_failure(audit, "binding");
    else if (code.version > 1 && !is_bound(audit, json_object_get(script, "storage"), code))
        audit_report(audit, AUDIT_WRONG, "binding", TRUSTS_L1, "%s is not bound to this rollup",
                     contract);
    else if (too_old != NULL)
        audit_report(audit, AUDIT_WRONG, "binding", TRUSTS_L1,
                     "%s is too old for version %u of the contract, and would lose deposits",
                     too_old, code.version);
    else if (audit->origination == NULL)
        audit_report(audit, AUDIT_UNCHECKED, "binding", NULL,
                     "only the origination shows the rollup's type");
    else if (!has_type(audit->origination, code.version > 1 ? LATER_TYPE : FIRST_TYPE))
        audit_report(audit, AUDIT_WRONG, "binding", TRUSTS_L1,
                     "the rollup has another type than version %u of the contract needs",
                     code.version);
    else
        audit_report(audit, AUDIT_OK, "binding", TRUSTS_L1, "the contract serves this rollup");
    json_decref(script);
}

/* A false state that was cemented long ago may have taken tickets, although the later commitments are true. */
static void check_backing(struct audit *audit, const char *contract)
{
    const struct server l1 = audit_l1(audit);
    char path[TEZOS_PATH_BYTES];
    uint8_t value[sizeof(uint64_t)] = {0};
    uint64_t held;

    if (!audit_needs_node(audit, "backing")) return;
    (void)snprintf(path, sizeof path, "durable/wasm_2_0_0/value?key=%.100s/state/locked",
                   audit->settings.prefix);
    json_t *json = audit_ask_node(audit, audit->node_level, path);
    bool is_read = json_is_null(json) || hex_decode(value, sizeof value, json_string_value(json),
                                                    json_string_length(json));
    json_decref(json);
    if (is_read) {
        json_t *ticket = json_parse(NULL, text_view(TEZ_TICKET), 0);

        json_object_set_new(ticket, "ticketer", json_string(contract));
        (void)snprintf(
            path, sizeof path,
            "/chains/main/blocks/%d/context/smart_rollups/smart_rollup/%s/ticket_balance",
            audit->node_level, audit->settings.rollup);
        (void)error_line_set(&audit->failure, OK, "--l1-node-url: expected a number of tickets");
        json = ask(&l1, path, ticket, &audit->failure);
        is_read =
            json_is_string(json) && text_read_decimal(&held, text_view(json_string_value(json)), 0);
        json_decref(json);
    }
    struct reader reader = reader_make(value, sizeof value);
    const uint64_t owed = reader_u64_be(&reader);
    if (is_read)
        audit_report(audit, held >= owed ? AUDIT_OK : AUDIT_WRONG, "backing", TRUSTS_NODES,
                     "the rollup owes %s tez, and has tickets for %s", tez_of(owed).text,
                     tez_of(held).text);
    else
        audit_report_failure(audit, "backing");
}

void audit_bridge(struct audit *audit)
{
    const struct server server = audit_l1(audit);
    char contract[BASE58_TEXT_MAX];
    struct error_line line;

    base58_encode(contract, BASE58_CONTRACT, audit->config.bridge.contract);
    const enum origination_verdict verdict =
        origination_inspect(&line, &(struct l1_node){.server = &server}, contract, CONTRACT_BRIDGE);

    if (verdict == ORIGINATION_UNKNOWN)
        audit_report(audit, AUDIT_UNCHECKED, "bridge", NULL, "%s", line.text);
    else
        audit_report(audit, verdict == ORIGINATION_EMPTY ? AUDIT_OK : AUDIT_WRONG, "bridge",
                     TRUSTS_L1, "%s", line.text);
    if (verdict == ORIGINATION_FOREIGN) return;
    check_binding(audit, contract);
    check_backing(audit, contract);
}
