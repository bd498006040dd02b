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

/* A value at or below /authorities/E. Errors of ask_stored. */
static enum status ask_of_epoch(struct writer *value,
                                const struct server *node,
                                const struct rollup_read *rollup,
                                const char *key,
                                struct error_line *error)
{
    const struct bytes prefix = rollup->source.prefix;
    char path[TEZOS_PATH_BYTES];

    (void)snprintf(path, sizeof path, "%.*s/authorities/%" PRIu64, (int)u64_min(prefix.len, 100),
                   (const char *)prefix.data, rollup->values.epoch);
    return ask_stored(value, node, rollup->block, path, key, error);
}

enum status deciders_ask(struct deciders *ret,
                         const struct server *node,
                         const char *block,
                         const char *prefix,
                         struct error_line *error)
{
    const struct rollup_source source = {.prefix = text_view(prefix)};

    ret->is_governed = false;
    if (ask_values(&ret->rollup, node, &source, block,
                   ROLLUP_EPOCH | ROLLUP_SETTINGS | ROLLUP_BRIDGE | ROLLUP_NAMESPACE |
                       ROLLUP_UPGRADE | ROLLUP_GOVERNANCE | ROLLUP_SUCCESSOR) != OK)
        *error = ret->rollup.error;
    if ((ret->rollup.values.present & ROLLUP_GOVERNANCE) == 0) return ret->rollup.status;
    return ask_kernel(&ret->is_governed, pack_obeys_governance, node, block, error);
}

bool deciders_exclude_quorum(const struct server *node, const struct rollup_read *rollup)
{
    struct error_line unused;
    bool is_excluded = rollup->is_wrapped;

    if (!is_excluded && (rollup->values.present & ROLLUP_GOVERNANCE) != 0)
        (void)ask_kernel(&is_excluded, pack_obeys_governance, node, rollup->block, &unused);
    return is_excluded;
}

bool deciders_ask_committee(struct committee *ret_committee,
                            const struct server *node,
                            const struct rollup_read *rollup,
                            struct error_line *error)
{
    uint8_t bytes[COMMITTEE_RECORD_BYTES_MAX];
    struct writer record = writer_make(bytes, sizeof bytes);

    (void)error_line_set(error, OK, "%s: it shows no committee of the rollup's epoch", node->flag);
    (void)ask_of_epoch(&record, node, rollup, "", error);
    struct reader reader = reader_make(bytes, record.len);
    return committee_decode(ret_committee, &reader) == OK;
}

#define IGNORES                                                                                 \
    "ignores the governance, as those of earlier releases do, and so returns the power to the " \
    "quorum"

bool deciders_describe(struct error_line *ret_line, const struct deciders *deciders)
{
    const struct rollup_values *values = &deciders->rollup.values;
    const struct contract_text governance = contract_text(values->governance);
    char chain[2 * sizeof(struct digest) + 1];

    hex_encode(chain, &values->successor.chain_id, sizeof(struct digest));
    if (!deciders->is_governed)
        (void)error_line_set(ret_line, OK, "%s, but the running kernel " IGNORES, governance.text);
    else if (values->successor.due == 0)
        (void)error_line_set(ret_line, OK, "%s; no replacement of the committee waits",
                             governance.text);
    else
        (void)error_line_set(
            ret_line, OK,
            "%s replaces the committee from level %" PRIu64 " by that of chain %s, which "
            "drops the pre-blocks that are not applied, and cancels an announced kernel",
            governance.text, values->successor.due, chain);
    return (values->present & ROLLUP_GOVERNANCE) != 0;
}

bool deciders_describe_upgrade(struct error_line *ret_line, struct bytes wasm, bool is_governed)
{
    uint8_t contract[L1_HASH_BYTES];

    (void)error_line_set(ret_line, OK, "the new kernel " IGNORES);
    if (!pack_read_governance(contract, wasm)) return is_governed && !pack_obeys_governance(wasm);
    (void)error_line_set(ret_line, OK,
                         "once the new kernel has passed its trial, only the governance %s "
                         "announces kernels, and it can replace the committee",
                         contract_text(contract).text);
    return true;
}

/* The terms stay stored if a kernel of an earlier release takes over, so they do not show which kernel runs. */
static enum status ask_terms(struct seat_terms *ret_terms,
                             const struct server *node,
                             const struct rollup_read *rollup,
                             struct error_line *error)
{
    struct writer terms = writer_make(ret_terms, sizeof *ret_terms);
    bool has_rule;

    if (ask_of_epoch(&terms, node, rollup, SEAT_TERMS_KEY, error) == ERR_IO) return ERR_IO;
    const enum status status = deciders_ask_kernel(&has_rule, node, error);
    if (status != OK) return status;
    if (!has_rule)
        return error_line_set(error, ERR_MISSING,
                              "the rollup's kernel is of a release before 0.5.0, and counts the "
                              "elected members too");
    if (terms.len == sizeof *ret_terms) return OK;
    return error_line_set(error, ERR_MISSING,
                          "the rollup's kernel has not seen the election's terms; it learns them "
                          "from the next step, or when the members repeat dsn election open");
}

enum status deciders_check(const struct server *node,
                           const char *prefix,
                           uint64_t epoch,
                           struct error_line *error)
{
    const struct rollup_source source = {.prefix = text_view(prefix)};
    struct rollup_read rollup;

    if (ask_values(&rollup, node, &source, "head", ROLLUP_EPOCH) != OK)
        return error_line_set(error, rollup.status, "%s", rollup.error.text);
    if ((rollup.values.present & ROLLUP_EPOCH) == 0)
        return error_line_set(error, ERR_MISSING,
                              "no kernel of DSN has run at this prefix of the rollup's storage; a "
                              "custom kernel needs --prefix");
    if (rollup.values.epoch == epoch)
        return ask_terms(&(struct seat_terms){0}, node, &rollup, error);
    return error_line_set(error, ERR_MISSING,
                          "the rollup is in epoch %" PRIu64
                          ", and the signers are those of epoch %" PRIu64,
                          rollup.values.epoch, epoch);
}

void deciders_print(const struct deciders *deciders, const struct server *node)
{
    static struct committee committee;
    struct error_line line;
    struct seat_terms terms;

    if (deciders_describe(&line, deciders)) printf("governance %s\n", line.text);
    if (deciders->rollup.is_wrapped ||
        !deciders_ask_committee(&committee, node, &deciders->rollup, &line))
        return;
    const enum status status = ask_terms(&terms, node, &deciders->rollup, &line);
    if (status != OK && status != ERR_MISSING) return;

    const stake_t quorum = committee.quorum;
    printf("signers needed in epoch %" PRIu64 ": members of stake %" PRIu64, committee.epoch,
           quorum);
    if (status == OK && seat_terms_appoint(&committee, &terms) && committee.quorum < quorum)
        printf(", or appointed members of stake %" PRIu64, committee.quorum);
    printf("\n");
}
