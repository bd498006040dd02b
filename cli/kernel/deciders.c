#include "cli/kernel/deciders.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/format/seat_terms.h"
#include "rollup-kernel/host/host.h"

enum status deciders_ask_kernel(bool *ret_has_rule,
                                const struct server *node,
                                struct error_line *error)
{
    return ask_kernel(ret_has_rule, pack_counts_appointed, node, "head", error);
}

struct contract_text contract_text(const uint8_t hash[L1_HASH_BYTES])
{
    struct contract_text contract;

    base58_encode(contract.text, BASE58_CONTRACT, hash);
    return contract;
}

/* The value is valid until the next call, and empty if there is none. False, with a line, without an answer. */
static bool read_value(struct reader *ret_value,
                       const struct deciders *deciders,
                       const struct server *node,
                       const char *key,
                       struct error_line *error)
{
    static uint8_t bytes[CONFIG_BYTES_MAX];
    struct writer value = writer_make(bytes, sizeof bytes);
    const enum status status =
        ask_stored(&value, node, deciders->rollup.block, deciders->prefix, key, error);

    *ret_value = reader_make(bytes, value.len);
    return status != ERR_IO;
}

enum status deciders_ask(struct deciders *ret,
                         const struct server *node,
                         const char *block,
                         const char *prefix,
                         struct error_line *error)
{
    const struct rollup_source source = {.prefix = text_view(prefix)};
    struct reader value;
    char key[40];

    memset(ret, 0, sizeof *ret);
    if (ask_values(&ret->rollup, node, &source, block,
                   ROLLUP_EPOCH | ROLLUP_SETTINGS | ROLLUP_BRIDGE | ROLLUP_NAMESPACE |
                       ROLLUP_UPGRADE) != OK)
        *error = ret->rollup.error;
    ret->prefix = ret->rollup.is_wrapped ? WRAPPED_PREFIX : prefix;
    if (ret->rollup.status != OK) return ret->rollup.status;
    (void)snprintf(key, sizeof key, "/authorities/%" PRIu64, ret->rollup.values.epoch);
    if (!read_value(&value, ret, node, key, error)) return ERR_IO;
    if (committee_decode(&ret->committee, &value) != OK) ret->committee.count = 0;

    /* The governance stays stored if a kernel of an earlier release takes over. */
    if (!read_value(&value, ret, node, GOVERNANCE_PATH, error)) return ERR_IO;
    if (value.left != L1_HASH_BYTES) return OK;
    const enum status status =
        ask_kernel(&ret->is_governed, pack_obeys_governance, node, block, error);
    if (!ret->is_governed) return status;
    ret->governance = contract_text(value.next);
    if (!read_value(&value, ret, node, SUCCESSOR_PATH, error)) return ERR_IO;
    const uint64_t due = reader_u64(&value);
    if (successor_decode(&ret->successor, &value)) ret->due = due;
    return OK;
}

struct error_line deciders_replacement(const struct deciders *deciders)
{
    const struct successor *next = &deciders->successor;
    char chain[2 * sizeof next->chain_id + 1];
    struct error_line line;

    hex_encode(chain, &next->chain_id, sizeof next->chain_id);
    (void)error_line_set(
        &line, OK,
        "from level %" PRIu64 ", %u members of chain %s, namespace %u, replace the "
        "committee; that drops the pre-blocks not yet applied, and cancels an announced kernel",
        deciders->due, next->committee.count, chain, next->ns);
    return line;
}

struct error_line deciders_change(struct bytes wasm, bool is_governed)
{
    static struct config config; /* large */
    struct error_line line = {""};

    if (is_governed && !pack_obeys_governance(wasm))
        (void)error_line_set(&line, OK,
                             "the new kernel ignores the governance, as those of earlier "
                             "releases do, so it returns the power over kernels to the quorum");
    else if (pack_obeys_governance(wasm) && pack_read_config(&config, wasm) == OK &&
             config.has_governance)
        (void)error_line_set(&line, OK,
                             "once the new kernel has passed its trial, only the governance %s "
                             "announces kernels, and it can replace the committee",
                             contract_text(config.governance).text);
    return line;
}

/* The terms stay stored if a kernel of an earlier release takes over, so they do not show which kernel runs. */
static enum status ask_terms(struct seat_terms *ret_terms,
                             const struct server *node,
                             const struct deciders *deciders,
                             struct error_line *error)
{
    struct reader value;
    char key[64];
    bool has_rule;

    (void)snprintf(key, sizeof key, "/authorities/%" PRIu64 SEAT_TERMS_KEY,
                   deciders->rollup.values.epoch);
    if (!read_value(&value, deciders, node, key, error)) return ERR_IO;
    reader_copy(&value, ret_terms, sizeof *ret_terms);
    const enum status status = deciders_ask_kernel(&has_rule, node, error);
    if (status != OK) return status;
    if (!has_rule)
        return error_line_set(error, ERR_MISSING,
                              "the rollup's kernel is of a release before 0.5.0, and counts the "
                              "elected members too");
    if (reader_done(&value)) return OK;
    return error_line_set(error, ERR_MISSING,
                          "the rollup's kernel has not seen the election's terms; it learns them "
                          "from the next step, or when the members repeat dsn election open");
}

enum status deciders_check(const struct server *node,
                           const char *prefix,
                           uint64_t epoch,
                           struct error_line *error)
{
    static struct deciders deciders;
    const enum status status = deciders_ask(&deciders, node, "head", prefix, error);
    const struct rollup_values *values = &deciders.rollup.values;

    if (status != OK) return status;
    if ((values->present & ROLLUP_EPOCH) == 0)
        return error_line_set(error, ERR_MISSING,
                              "no kernel of DSN has run at this prefix of the rollup's storage; a "
                              "custom kernel needs --prefix");
    if (values->epoch == epoch) return ask_terms(&(struct seat_terms){0}, node, &deciders, error);
    return error_line_set(error, ERR_MISSING,
                          "the rollup is in epoch %" PRIu64
                          ", and the signers are those of epoch %" PRIu64,
                          values->epoch, epoch);
}

void deciders_print(const struct deciders *deciders, const struct server *node)
{
    static struct committee committee;
    struct error_line unused;
    struct seat_terms terms;

    if (deciders->is_governed) printf("governance %s\n", deciders->governance.text);
    if (deciders->due > 0) printf("replacement: %s\n", deciders_replacement(deciders).text);
    if (deciders->committee.count == 0 || deciders->rollup.is_wrapped) return;
    committee = deciders->committee;
    const enum status status = ask_terms(&terms, node, deciders, &unused);
    if (status != OK && status != ERR_MISSING) return;

    const stake_t quorum = committee.quorum;
    printf("signers needed in epoch %" PRIu64 ": members of stake %" PRIu64, committee.epoch,
           quorum);
    if (status == OK && seat_terms_appoint(&committee, &terms) && committee.quorum < quorum)
        printf(", or appointed members of stake %" PRIu64, committee.quorum);
    printf("\n");
}
